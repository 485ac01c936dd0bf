/* SPDX-License-Identifier: MIT */
/* Promise: a JWK set keeps exactly the keys that are safe for a supported algorithm, and says why
 * it skips each other key. A malformed JWK set is refused, and no message repeats a secret. */
/* Tier: asan */
#include <stdio.h>
#include <string.h>

#include "api/jwt/jwk_set.h"
#include "base/base64.h"
#include "lib/jwt.h"
#include "lib/test.h"

#if !defined(HAVE_JOSE)
SKIP_FILE("built without libjose");
#endif

#define SECRET "\"kty\":\"oct\",\"k\":\"YSBzZWNyZXQgb2YgMzIgYnl0ZXMsIGZvciB0ZXN0cy4\""
#define ONES "\"AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE\""

static void note_reason(void *context, size_t position, const char *reason)
{
	assert_int_equal(position, 2);
	*(const char **)context = reason;
}

/* A set with the key JWK and another one keeps JWK for ALGORITHM, or skips it with REASON. */
static void expect_key(const char *jwk, const char *algorithm, const char *reason)
{
	struct ary_buf text = {0};
	struct ary_jwk_set *set;
	const char *found = NULL;

	assert_true(ary_buf_printf(&text, "{\"keys\":[{" SECRET "},%s]}", jwk));
	assert_int_equal(ary_jwk_set_parse(ary_buf_view(&text), note_reason, &found, &set, NULL),
			 ARY_OK);
	if (reason != NULL ? found == NULL || strstr(found, reason) == NULL : found != NULL)
		fail_msg("%s: %s", jwk, found != NULL ? found : "is kept");
	assert_int_equal(set->count, reason != NULL ? 1 : 2);
	if (reason == NULL)
		assert_string_equal(set->keys[1].algorithm, algorithm);
	ary_jwk_set_unref(set);
	ary_buf_release(&text);
}

/* As expect_key, for a key that begins with START and ends with a number: ZEROS zero bytes, and
 * SIZE more bytes that begin with FIRST. */
static void expect_number(const char *start, size_t zeros, uint8_t first, size_t size,
			  const char *reason)
{
	uint8_t number[1100] = {0};
	struct ary_buf jwk = {0};

	memset(number + zeros, 0xff, size);
	number[zeros] = first;
	assert_true(ary_buf_printf(&jwk, "{%s:\"", start) &&
		    ary_base64url_encode((struct ary_bytes){number, zeros + size}, &jwk) &&
		    ary_buf_printf(&jwk, "\"}") && ary_buf_append_nul(&jwk));
	expect_key((const char *)jwk.data, strstr(start, "RSA") != NULL ? "RS256" : "HS256",
		   reason);
	ary_buf_release(&jwk);
}

#define RSA(exponent) "\"kty\":\"RSA\",\"e\":\"" exponent "\",\"n\""
#define OCT "\"kty\":\"oct\",\"k\""

TEST(weak_and_huge_keys_are_skipped)
{
	expect_number(RSA("AQAB"), 0, 0x80, 256, NULL);
	expect_number(RSA("AQAB"), 1, 0x80, 256, NULL);
	expect_number(RSA("Aw"), 0, 0xff, 1024, NULL);
	expect_number(RSA("AQAB"), 0, 0x7f, 256, "2048 to 8192 bits");
	expect_number(RSA("AQAB"), 128, 0xff, 128, "2048 to 8192 bits");
	expect_number(RSA("AQAB"), 0, 1, 1025, "2048 to 8192 bits");
	expect_number(RSA("AQ"), 0, 0x80, 256, "exponent");
	expect_number(RSA("AAAB"), 0, 0x80, 256, "exponent");
	expect_number(RSA("AA"), 0, 0x80, 256, "exponent");
	expect_number(RSA("AQAA"), 0, 0x80, 256, "exponent");
	expect_number(RSA("AQEBAQEBAQEB"), 0, 0x80, 256, "exponent");
	expect_number(OCT, 0, 1, 32, NULL);
	expect_number(OCT, 0, 1, 1024, NULL);
	expect_number(OCT, 0, 1, 31, "32 to 1024 bytes");
	expect_number(OCT, 0, 1, 1025, "32 to 1024 bytes");
}

TEST(jwks_parser_skips_non_signing_unsupported_and_malformed_keys)
{
	struct jwt_key *key = jwt_key_create(0);
	char *point = jwt_key_jwk(key, ",\"d\":\"private members are not read\"");

	expect_key(point, "ES256", NULL);
	expect_key("{" SECRET ",\"use\":\"sig\",\"alg\":\"HS256\",\"kid\":\"a\",\"x5c\":[1]}",
		   "HS256", NULL);
	expect_key("{" SECRET ",\"key_ops\":[\"sign\",\"verify\"]}", "HS256", NULL);
	expect_key("{" SECRET ",\"use\":\"enc\"}", NULL, "use");
	expect_key("{" SECRET ",\"key_ops\":[\"encrypt\"]}", NULL, "key_ops");
	expect_key("{" SECRET ",\"alg\":\"RS256\"}", NULL, "alg");
	expect_key("{" SECRET ",\"alg\":\"HS256\\u0000\"}", NULL, "alg");
	expect_key("{" SECRET ",\"kid\":7}", NULL, "kid");
	expect_key("{}", NULL, "not an RSA");
	expect_key("{" SECRET ",\"key_ops\":[]}", "HS256", NULL);
	expect_key("{" SECRET ",\"key_ops\":{}}", NULL, "key_ops");
	expect_key("{" SECRET ",\"key_ops\":[],\"use\":\"enc\"}", NULL, "use");
	expect_key("{" SECRET ",\"alg\":\"HS512\"}", NULL, "alg");
	expect_key("{\"kty\":\"OKP\",\"crv\":\"X25519\",\"x\":" ONES "}", NULL, "not an RSA");
	expect_key("{\"kty\":\"OKP\",\"crv\":\"Ed448\",\"x\":" ONES "}", NULL, "not an RSA");
	expect_key("{\"kty\":\"EC\",\"crv\":\"secp256k1\",\"x\":" ONES ",\"y\":" ONES "}", NULL,
		   "not an RSA");
	expect_key("{\"kty\":\"EC\",\"crv\":\"P-384\",\"x\":" ONES ",\"y\":" ONES "}", NULL,
		   "48 bytes");
	expect_key("{\"kty\":\"EC\",\"crv\":\"P-521\",\"x\":" ONES ",\"y\":" ONES "}", NULL,
		   "66 bytes");
	expect_key("{\"kty\":\"EC\",\"crv\":\"P-256\",\"x\":" ONES ",\"y\":" ONES "}", NULL,
		   "libjose");
	expect_key("{\"kty\":\"EC\",\"crv\":\"P-256\",\"x\":" ONES ",\"y\":\"AQ\"}", NULL,
		   "32 bytes");
	expect_key("{\"kty\":\"EC\",\"crv\":\"P-256\",\"x\":" ONES "}", NULL, "missing");
	expect_key("{\"kty\":\"oct\",\"k\":\"not base64!\"}", NULL, "base64url");
	free(point);
	jwt_key_destroy(key);
}

#define ED25519 "\"kty\":\"OKP\",\"crv\":\"Ed25519\""

/* As expect_key, for KEY with the member `alg`. */
static void expect_alg(const struct jwt_key *key, const char *name, bool is_kept)
{
	char member[32], *jwk;

	(void)snprintf(member, sizeof(member), ",\"alg\":\"%s\"", name);
	jwk = jwt_key_jwk(key, member);
	expect_key(jwk, name, is_kept ? NULL : "alg");
	free(jwk);
}

TEST(key_is_skipped_if_its_alg_does_not_match_its_key_type)
{
	static const char *const names[] = {"RS256",   "RS384", "RS512",    "PS256", "PS384",
					    "PS512",   "ES256", "ES384",    "ES512", "EdDSA",
					    "Ed25519", "HS256", "RSA-OAEP", "none",  ""};
	struct jwt_key *rsa = jwt_key_create(2048), *ec = jwt_key_create(0);

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		expect_alg(rsa, names[i], i < 6);
		expect_alg(ec, names[i], i == 6);
	}
	expect_key("{" ED25519 ",\"x\":" ONES "}", "EdDSA", NULL);
	expect_key("{" ED25519 ",\"x\":" ONES ",\"alg\":\"EdDSA\"}", "EdDSA", NULL);
	expect_key("{" ED25519 ",\"x\":" ONES ",\"alg\":\"Ed25519\"}", "EdDSA", NULL);
	expect_key("{" ED25519 ",\"x\":" ONES ",\"alg\":\"ES256\"}", NULL, "alg");
	expect_key("{" ED25519 ",\"x\":\"AQ\"}", NULL, "32 bytes");
	jwt_key_destroy(rsa);
	jwt_key_destroy(ec);
}

TEST(ed25519_keys_of_small_order_are_skipped)
{
	static const char *const points[] = {
		"AQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
		"AQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAIA",
		"7v_______________________________________38",
		"7v________________________________________8",
		"7P_______________________________________38",
		"7P________________________________________8",
		"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
		"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAIA",
		"7f_______________________________________38",
		"7f________________________________________8",
		"JuiVj8KyJ7BFw_SJ8u-Y8NXfrAXTxjM5sTgCiG1T_AU",
		"JuiVj8KyJ7BFw_SJ8u-Y8NXfrAXTxjM5sTgCiG1T_IU",
		"xxdqcD1N2E-6PAt2DRBnDyogU_osOczGTsf9d5KsA3o",
		"xxdqcD1N2E-6PAt2DRBnDyogU_osOczGTsf9d5KsA_o",
	};

	for (size_t i = 0; i < sizeof(points) / sizeof(points[0]); i++) {
		char jwk[128];

		(void)snprintf(jwk, sizeof(jwk), "{" ED25519 ",\"x\":\"%s\"}", points[i]);
		expect_key(jwk, NULL, "small order");
	}
}

TEST(malformed_set_is_refused_without_echoing_secrets)
{
	static const char *const texts[] = {
		"",
		"<html>SECRET",
		"[]",
		"{\"SECRET\":1}",
		"{\"keys\":{}}",
		"{\"keys\":[\"SECRET\"]}",
		"{\"keys\":[{\"k\":\"SECRET",
		"{\"keys\":[]}SECRET",
		"{\"keys\":[],\"keys\":[]}",
		"{\"keys\":[{\"SECRET\":1,\"SECRET\":1}]}",
	};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		struct ary_jwk_set *set;
		struct ary_error err;

		if (ary_jwk_set_parse(ary_bytes_of(texts[i]), NULL, NULL, &set, &err) !=
		    ARY_INVALID)
			fail_msg("'%s' is taken", texts[i]);
		assert_null(strstr(err.text, "SECRET"));
	}
}

TEST(jwks_parser_accepts_0_to_256_keys_and_refuses_257)
{
	for (size_t count = 0; count <= 257; count += count == 1 ? 255 : 1) {
		struct ary_buf text = {0};
		struct ary_jwk_set *set = NULL;

		assert_true(ary_buf_printf(&text, "\xef\xbb\xbf{\"keys\":["));
		for (size_t i = 0; i < count; i++)
			assert_true(ary_buf_printf(&text, "{" SECRET "},"));
		assert_true(ary_buf_printf(&text, "{\"use\":\"enc\"}]}"));
		assert_int_equal(ary_jwk_set_parse(ary_buf_view(&text), NULL, NULL, &set, NULL),
				 count <= 256 ? ARY_OK : ARY_INVALID);
		assert_true(set == NULL || set->count == count);
		ary_jwk_set_unref(set);
		ary_buf_release(&text);
	}
}
