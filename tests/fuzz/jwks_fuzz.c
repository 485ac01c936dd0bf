/* SPDX-License-Identifier: MIT */
/* Promise: any bytes are a JWK set or are refused. Each key that is kept reads back unchanged, and
 * verifies no made-up signature. A published set keeps no secret. An openid-configuration gives
 * one printable URL or none, and is never also a JWK set. */
/* Tier: asan */
#include <string.h>

#include "api/jwt/discovery.h"
#include "api/jwt/jwk_set.h"
#include "api/jwt/signature.h"
#include "fuzz/fuzz.h"

const char fuzz_name[] = "jwks";
const unsigned long fuzz_runs = 3000;

static void check_key(const struct ary_jwk *key)
{
	/* For Ed25519, the neutral point and 0: a signature that fits keys of small order. */
	static const char *const signatures[] = {"AQ",
						 "AQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
						 "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"};
	struct ary_buf text = {0};
	struct ary_jwk_set *again;

	for (size_t i = 0; i < sizeof(signatures) / sizeof(signatures[0]); i++) {
		const struct ary_jws jws = {ary_bytes_of("e30"), ary_bytes_of("e30"),
					    ary_bytes_of(signatures[i])};

		ARY_CHECK(ary_jwk_verify(key, &jws) == ARY_DENIED);
	}
	ARY_CHECK(ary_buf_printf(&text, "{\"keys\":[%.*s]}", (int)key->text.size,
				 (const char *)key->text.data));
	ARY_CHECK(ary_jwk_set_parse(ary_buf_view(&text), NULL, NULL, &again, NULL) == ARY_OK);
	ARY_CHECK(again->count == 1 && again->keys[0].algorithm == key->algorithm &&
		  ary_bytes_equal(ary_buf_view(&again->keys[0].text), ary_buf_view(&key->text)));
	ary_jwk_set_unref(again);
	ary_buf_release(&text);
}

/* WHOLE is TEXT, parsed as a file; or NULL. */
static void check_public(struct ary_bytes text, const struct ary_jwk_set *whole)
{
	struct ary_jwk_set *set = NULL;
	enum ary_status status = ary_jwk_set_parse_public(text, NULL, NULL, &set, NULL);

	ARY_CHECK(status == ARY_OK || (status == ARY_INVALID && whole == NULL));
	ARY_CHECK(whole == NULL || set->count <= whole->count);
	for (size_t i = 0; set != NULL && i < set->count; i++)
		ARY_CHECK(strcmp(set->keys[i].algorithm, "HS256") != 0);
	ary_jwk_set_unref(set);
}

static void check_discovery(struct ary_bytes text, bool is_set)
{
	struct ary_buf url = {0};
	enum ary_status status =
		ary_discovery_read(text, ary_bytes_of("https://id.example/"), &url, NULL);

	ARY_CHECK(status == ARY_NOT_FOUND ||
		  (!is_set && (status == ARY_OK || status == ARY_INVALID)));
	if (status == ARY_OK) {
		ARY_CHECK(url.size > 1 && strlen((const char *)url.data) == url.size - 1);
		ARY_CHECK(ary_bytes_printable(ary_bytes_of((const char *)url.data)));
		ARY_CHECK(ary_discovery_read(text, ary_bytes_of("https://id.example"), &url,
					     NULL) == ARY_INVALID);
	}
	ary_buf_release(&url);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct ary_jwk_set *set = NULL;
	enum ary_status status =
		ary_jwk_set_parse((struct ary_bytes){data, size}, NULL, NULL, &set, NULL);

	ARY_CHECK(status == ARY_OK || status == ARY_INVALID);
	for (size_t i = 0; set != NULL && i < set->count; i++)
		check_key(&set->keys[i]);
	check_public((struct ary_bytes){data, size}, set);
	check_discovery((struct ary_bytes){data, size}, set != NULL);
	ary_jwk_set_unref(set);
	return 0;
}
