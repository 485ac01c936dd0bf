/* SPDX-License-Identifier: MIT */
#include "lib/jwt.h"

#include <gnutls/abstract.h>
#include <gnutls/crypto.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "api/auth/jwks_source.h"
#include "api/jwt/jwk_set.h"
#include "base/alloc.h"
#include "base/base64.h"
#include "base/check.h"

enum { COORDINATE_BYTES = 32 };

struct jwt_key {
	gnutls_privkey_t pair;
	unsigned bits;
};

static char *finish_text(struct ary_buf *text)
{
	ARY_CHECK(ary_buf_append_nul(text));
	return (char *)text->data;
}

static struct ary_buf begin_token(const char *header, const char *claims)
{
	struct ary_buf token = {0};

	ARY_CHECK(ary_base64url_encode(ary_bytes_of(header), &token) &&
		  ary_buf_append(&token, ary_bytes_of(".")) &&
		  ary_base64url_encode(ary_bytes_of(claims), &token));
	return token;
}

static char *finish_token(struct ary_buf *token, const uint8_t *signature, size_t size)
{
	ARY_CHECK(ary_buf_append(token, ary_bytes_of(".")) &&
		  ary_base64url_encode((struct ary_bytes){signature, size}, token));
	return finish_text(token);
}

char *jwt_sign(const char *header, const char *claims, const char *secret)
{
	struct ary_buf token = begin_token(header, claims);
	uint8_t mac[ARY_SHA256_BYTES];

	ARY_CHECK(gnutls_hmac_fast(GNUTLS_MAC_SHA256, secret, strlen(secret), token.data,
				   token.size, mac) == 0);
	return finish_token(&token, mac, sizeof(mac));
}

char *jwt_with(const char *format, ...)
{
	struct ary_buf claims = {0};
	char *members, *token;
	va_list values;

	va_start(values, format);
	ARY_CHECK(vasprintf(&members, format, values) >= 0);
	va_end(values);
	ARY_CHECK(ary_buf_printf(&claims, "{" JWT_FROM_APP ",%s}", members));
	token = jwt_sign(JWT_HS256, finish_text(&claims), JWT_SECRET);
	ary_buf_release(&claims);
	free(members);
	return token;
}

char *jwt_for(const char *subject)
{
	return jwt_with(JWT_FAR_EXP ",\"sub\":\"%s\"", subject);
}

static enum ary_status load_keys(void *context, const struct ary_key_location *location,
				 struct ary_issuer_keys *out, struct ary_error *err)
{
	(void)location;
	out->source = ary_jwks_source_create(ary_env_posix());
	return ary_jwk_set_parse(*(struct ary_bytes *)context, NULL, NULL, &out->set, err);
}

enum ary_status jwt_parse_tokens(const char *text, const char *jwks, struct ary_tokens **out,
				 struct ary_error *err)
{
	struct ary_bytes set = ary_bytes_of(jwks);
	const struct ary_key_loader source = {load_keys, &set};

	return ary_tokens_parse_with_keys(ary_bytes_of(text), &source, out, err);
}

void jwt_write_file(const struct tmpdir *dir, const char *name, const char *text)
{
	char temporary[TMPDIR_PATH_BYTES], path[TMPDIR_PATH_BYTES];
	FILE *file = fopen(tmpdir_join(dir, "new-file", temporary), "w");

	ARY_CHECK(file != NULL && fputs(text, file) >= 0 && fclose(file) == 0);
	ARY_CHECK(rename(temporary, tmpdir_join(dir, name, path)) == 0);
}

/* ---- Key pairs ---- */

struct jwt_key *jwt_key_create(unsigned bits)
{
	struct jwt_key *key = ARY_NEW(struct jwt_key);

	key->bits = bits;
	ARY_CHECK(gnutls_privkey_init(&key->pair) == 0);
	ARY_CHECK(gnutls_privkey_generate(
			  key->pair, bits > 0 ? GNUTLS_PK_RSA : GNUTLS_PK_ECDSA,
			  bits > 0 ? bits : GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1),
			  0) == 0);
	return key;
}

void jwt_key_destroy(struct jwt_key *key)
{
	gnutls_privkey_deinit(key->pair);
	free(key);
}

/* Writes NUMBER (taken) to OUT, with as many leading zeros as COORDINATE_BYTES need. */
static void pad(gnutls_datum_t number, uint8_t *out)
{
	for (size_t i = 1; i <= COORDINATE_BYTES; i++)
		out[COORDINATE_BYTES - i] = i <= number.size ? number.data[number.size - i] : 0;
	gnutls_free(number.data);
}

/* Appends NUMBER (taken), a part of KEY, as the member NAME. */
static void append_number(const struct jwt_key *key, const char *name, gnutls_datum_t number,
			  struct ary_buf *out)
{
	uint8_t coordinate[COORDINATE_BYTES];

	ARY_CHECK(ary_buf_printf(out, ",\"%s\":\"", name));
	if (key->bits > 0) {
		ARY_CHECK(ary_base64url_encode((struct ary_bytes){number.data, number.size}, out));
		gnutls_free(number.data);
	} else {
		pad(number, coordinate);
		ARY_CHECK(ary_base64url_encode((struct ary_bytes){coordinate, sizeof(coordinate)},
					       out));
	}
	ARY_CHECK(ary_buf_append(out, ary_bytes_of("\"")));
}

char *jwt_key_jwk(const struct jwt_key *key, const char *more)
{
	struct ary_buf jwk = {0};
	gnutls_datum_t first, second;
	gnutls_ecc_curve_t curve;

	if (key->bits > 0)
		ARY_CHECK(gnutls_privkey_export_rsa_raw2(key->pair, &first, &second, NULL, NULL,
							 NULL, NULL, NULL, NULL,
							 GNUTLS_EXPORT_FLAG_NO_LZ) == 0);
	else
		ARY_CHECK(gnutls_privkey_export_ecc_raw(key->pair, &curve, &first, &second, NULL) ==
			  0);
	ARY_CHECK(ary_buf_printf(&jwk, "{\"kty\":%s",
				 key->bits > 0 ? "\"RSA\"" : "\"EC\",\"crv\":\"P-256\""));
	append_number(key, key->bits > 0 ? "n" : "x", first, &jwk);
	append_number(key, key->bits > 0 ? "e" : "y", second, &jwk);
	ARY_CHECK(ary_buf_printf(&jwk, "%s}", more));
	return finish_text(&jwk);
}

char *jwt_key_sign(const struct jwt_key *key, const char *header, const char *claims)
{
	struct ary_buf token = begin_token(header, claims);
	const gnutls_datum_t input = {token.data, (unsigned)token.size};
	uint8_t pair[2 * COORDINATE_BYTES];
	gnutls_datum_t signature, r, s;
	char *text;

	ARY_CHECK(gnutls_privkey_sign_data(key->pair, GNUTLS_DIG_SHA256, 0, &input, &signature) ==
		  0);
	if (key->bits > 0) {
		text = finish_token(&token, signature.data, signature.size);
	} else {
		ARY_CHECK(gnutls_decode_rs_value(&signature, &r, &s) == 0);
		pad(r, pair);
		pad(s, pair + COORDINATE_BYTES);
		text = finish_token(&token, pair, sizeof(pair));
	}
	gnutls_free(signature.data);
	return text;
}
