/* SPDX-License-Identifier: MIT */
#include "api/jwt/jwt.h"

#include <string.h>

#include "api/jwt/claim.h"
#include "api/jwt/member.h"
#include "api/message/date.h"
#include "base/base64.h"
#include "base/charclass.h"

static enum ary_status refuse(struct ary_jwt *jwt, enum ary_jwt_reason reason, const char *text,
			      struct ary_error *err)
{
	jwt->reason = reason;
	return ary_fail(err, ARY_DENIED, "%s", text);
}

/* ---- Decoding ---- */

bool ary_jwt_has_shape(struct ary_bytes token)
{
	size_t dots = 0;

	for (size_t i = 0; i < token.size; i++)
		dots += token.data[i] == '.';
	return dots == 2;
}

/* Decodes TEXT, the part NAME of a JWT, to OUT. Only the canonical encoding is accepted, so that
 * nobody can make a second token from a valid one by spelling its signature differently. */
static enum ary_status decode(struct ary_bytes text, const char *name, struct ary_buf *out,
			      struct ary_error *err)
{
	enum ary_status status = ARY_INVALID;

	if (text.size == 0)
		return ary_fail(err, ARY_DENIED, "the JWT has no %s", name);
	if (text.data[text.size - 1] != '=')
		status = ary_base64url_decode(text, out);
	if (status == ARY_NO_MEMORY)
		return ary_fail(err, status, "no memory for the JWT");
	return status == ARY_OK ? ARY_OK
				: ary_fail(err, ARY_DENIED,
					   "the JWT's %s is not base64url without padding", name);
}

/* Reads TEXT, the part NAME of a JWT, into *OUT. The caller releases *OUT also after a failure. */
static enum ary_status read_object(struct ary_bytes text, const char *name, json_t **out,
				   struct ary_error *err)
{
	struct ary_buf json = {0};
	enum ary_status status = decode(text, name, &json, err);
	bool has_memory = true;
	json_error_t error;

	if (status == ARY_OK)
		*out = ary_member_load(ary_buf_view(&json), &error, &has_memory);
	ary_buf_release(&json);
	if (status != ARY_OK || json_is_object(*out))
		return status;
	if (!has_memory)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the JWT");
	if (*out == NULL && json_error_code(&error) == json_error_duplicate_key)
		return ary_fail(err, ARY_DENIED, "the JWT's %s repeats a member", name);
	return ary_fail(err, ARY_DENIED, "the JWT's %s is not a JSON object", name);
}

static enum ary_status check_header(struct ary_jwt *jwt, struct ary_error *err)
{
	const json_t *id = json_object_get(jwt->header, "kid");

	jwt->algorithm =
		ary_jwk_find_algorithm(ary_member_text(json_object_get(jwt->header, "alg")));
	if (jwt->algorithm == NULL)
		return refuse(
			jwt, ARY_JWT_ALGORITHM,
			"the JWT's alg must be RS256, RS384, RS512, PS256, PS384, PS512, ES256, "
			"ES384, ES512, EdDSA, Ed25519 or HS256",
			err);
	if (json_object_get(jwt->header, "crit") != NULL)
		return ary_fail(err, ARY_DENIED,
				"the JWT has crit, and the server supports no extension");
	if (id != NULL && !json_is_string(id))
		return ary_fail(err, ARY_DENIED, "the JWT's kid is not a string");
	return ARY_OK;
}

enum ary_status ary_jwt_init(struct ary_jwt *jwt, struct ary_bytes token, struct ary_error *err)
{
	struct ary_jws *parts = &jwt->parts;
	struct ary_buf signature = {0};
	enum ary_status status;

	*jwt = (struct ary_jwt){.reason = ARY_JWT_MALFORMED};
	if (token.size > ARY_JWT_BYTES_MAX)
		return ary_fail(err, ARY_DENIED, "the JWT has more than %d bytes",
				ARY_JWT_BYTES_MAX);
	parts->header = ary_bytes_cut(token, '.', &token);
	parts->payload = ary_bytes_cut(token, '.', &parts->signature);
	status = read_object(parts->header, "header", &jwt->header, err);
	if (status == ARY_OK)
		status = check_header(jwt, err);
	if (status == ARY_OK)
		status = read_object(parts->payload, "payload", &jwt->claims, err);
	if (status == ARY_OK)
		status = decode(parts->signature, "signature", &signature, err);
	ary_buf_release(&signature);
	if (status != ARY_OK)
		ary_jwt_release(jwt);
	return status;
}

void ary_jwt_release(struct ary_jwt *jwt)
{
	json_decref(jwt->header);
	json_decref(jwt->claims);
}

/* ---- Whole numbers ---- */

/* The size of the string or the number with which the valid JSON in TEXT goes on; or else 1. Sets
 * *IS_WHOLE for a number without fraction and exponent. */
static size_t measure(struct ary_bytes text, bool *is_whole)
{
	size_t size = 1;

	*is_whole = text.data[0] == '-' || ary_byte_is_digit(text.data[0]);
	if (text.data[0] == '"') {
		while (size < text.size && text.data[size] != '"')
			size += text.data[size] == '\\' ? 2 : 1;
		return size < text.size ? size + 1 : text.size;
	}
	if (!*is_whole)
		return size;
	for (; size < text.size && strchr("0123456789+-.eE", text.data[size]) != NULL; size++)
		*is_whole = *is_whole && ary_byte_is_digit(text.data[size]);
	return size;
}

bool ary_jwt_quote_numbers(struct ary_jwt *jwt)
{
	struct ary_buf json = {0}, quoted = {0};
	bool fits = ary_base64url_decode(jwt->parts.payload, &json) == ARY_OK;
	json_t *claims = NULL;
	json_error_t error;

	for (struct ary_bytes rest = ary_buf_view(&json); fits && rest.size > 0;) {
		bool is_whole;
		struct ary_bytes part = {rest.data, measure(rest, &is_whole)};
		struct ary_bytes quote = ary_bytes_of(is_whole ? "\"" : "");

		fits = ary_buf_append(&quoted, quote) && ary_buf_append(&quoted, part) &&
		       ary_buf_append(&quoted, quote);
		rest = ary_bytes_skip(rest, part.size);
	}
	if (fits)
		claims = ary_member_load(ary_buf_view(&quoted), &error, &fits);
	ary_buf_release(&json);
	ary_buf_release(&quoted);
	if (claims == NULL)
		return false;
	json_decref(jwt->claims);
	jwt->claims = claims;
	return true;
}

/* ---- Verifying ---- */

bool ary_jwt_is_from(const struct ary_jwt *jwt, struct ary_bytes issuer)
{
	return ary_member_is(json_object_get(jwt->claims, "iss"), issuer);
}

bool ary_jwt_has_audience(const struct ary_jwt *jwt)
{
	return json_object_get(jwt->claims, "aud") != NULL;
}

bool ary_jwt_is_for(const struct ary_jwt *jwt, struct ary_bytes audience,
		    struct ary_bytes substitute)
{
	const json_t *claim = json_object_get(jwt->claims, "aud");

	if (claim == NULL && substitute.size > 0)
		claim = ary_claim_find(jwt->claims, substitute);
	return ary_member_has(claim, audience);
}

#define LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

/* Whether TEXT is a scheme, a colon, and only characters that a URI may have (RFC 3986, 2 and
 * 3.1). */
static bool is_uri(const char *text)
{
	const char *at = text + strspn(text, LETTERS "0123456789+-.");

	if (strspn(text, LETTERS) == 0 || *at != ':')
		return false;
	for (; *at != '\0'; at++) {
		if (!ary_byte_is((uint8_t)*at, ARY_BYTE_HOST) && strchr(":/?#[]@", *at) == NULL)
			return false;
		if (*at == '%' && (ary_byte_hex_value((uint8_t)at[1]) < 0 ||
				   ary_byte_hex_value((uint8_t)at[2]) < 0))
			return false;
	}
	return true;
}

/* A URI names each event of a logout token or a security event (RFC 8417, 2.2). An app's own claim
 * `events` has other names. */
static bool has_security_event(json_t *claims)
{
	json_t *events = json_object_get(claims, "events");

	for (void *member = json_object_iter(events); member != NULL;
	     member = json_object_iter_next(events, member)) {
		if (is_uri(json_object_iter_key(member)))
			return true;
	}
	return false;
}

/* Providers sign logout tokens and security events with the same keys, `iss`, `aud` and `sub` as
 * the tokens that give access (RFC 8725, 3.11; RFC 8417, 4). */
static enum ary_status check_type(struct ary_jwt *jwt, struct ary_error *err)
{
	struct ary_bytes subtype, type = ary_member_text(json_object_get(jwt->header, "typ"));

	if (type.size > 0 &&
	    ary_bytes_are_caseless(ary_bytes_cut(type, '/', &subtype), "application"))
		type = subtype;
	if (ary_bytes_are_caseless(type, "logout+jwt") ||
	    ary_bytes_are_caseless(type, "secevent+jwt"))
		return refuse(
			jwt, ARY_JWT_TYPE,
			"the JWT's typ is that of a logout token or a security event; send an "
			"access token",
			err);
	if (has_security_event(jwt->claims))
		return refuse(
			jwt, ARY_JWT_TYPE,
			"the JWT has events that a URI names, as a logout token or a security "
			"event has; send an access token",
			err);
	return ARY_OK;
}

static enum ary_status check_signature(struct ary_jwt *jwt, const struct ary_jwk_set *keys,
				       struct ary_error *err)
{
	struct ary_bytes id = ary_member_text(json_object_get(jwt->header, "kid"));
	bool has_id = false;
	size_t tries = 0;

	for (size_t i = 0; i < keys->count && tries < ARY_JWT_TRIES_MAX; i++) {
		const struct ary_jwk *key = &keys->keys[i];
		bool is_named = id.size > 0 && ary_bytes_equal(id, ary_buf_view(&key->id));
		enum ary_status status;

		has_id = has_id || is_named;
		if (jwt->algorithm != key->algorithm ||
		    (id.size > 0 && key->id.size > 0 && !is_named))
			continue;
		tries++;
		status = ary_jwk_verify(key, &jwt->parts);
		if (status == ARY_NO_MEMORY)
			return ary_fail(err, status, "no memory for the JWT");
		if (status == ARY_OK) {
			jwt->key_index = i;
			return ARY_OK;
		}
	}
	/* A provider with one key need not name it, and may still replace it. */
	jwt->lacks_key = !has_id;
	if (tries == ARY_JWT_TRIES_MAX)
		return refuse(
			jwt, ARY_JWT_SIGNATURE,
			"the JWT's signature matches none of the first 32 keys; it needs a kid "
			"of its own",
			err);
	if (tries > 0)
		return refuse(jwt, ARY_JWT_SIGNATURE, "the JWT's signature is wrong", err);
	return refuse(jwt, has_id ? ARY_JWT_ALGORITHM : ARY_JWT_UNKNOWN_KEY,
		      "the issuer's JWK set has no key for the JWT's kid and alg", err);
}

/* Converts SECONDS, a NumericDate, which may have a fraction. */
static uint64_t to_ms(const json_t *seconds)
{
	double ms = json_number_value(seconds) * 1000;

	if (ms <= 0)
		return 0;
	return ms < (double)ARY_DATE_MS_MAX ? (uint64_t)ms : ARY_DATE_MS_MAX;
}

static enum ary_status check_times(struct ary_jwt *jwt, uint64_t now_ms, struct ary_error *err)
{
	const json_t *expires = json_object_get(jwt->claims, "exp");
	const json_t *begins = json_object_get(jwt->claims, "nbf");

	if (!json_is_number(expires))
		return ary_fail(err, ARY_DENIED, "the JWT's exp is missing, or is not a number");
	jwt->expires_ms = to_ms(expires);
	/* In milliseconds, today is after the year 50000, so such a JWT would never expire. */
	if (jwt->expires_ms == ARY_DATE_MS_MAX)
		return ary_fail(err, ARY_DENIED,
				"the JWT's exp is after the year 9999; it must count seconds");
	if (jwt->expires_ms <= now_ms)
		return refuse(jwt, ARY_JWT_EXPIRED, "the JWT has expired (exp); get a new one",
			      err);
	if (begins != NULL && !json_is_number(begins))
		return ary_fail(err, ARY_DENIED, "the JWT's nbf is not a number");
	if (begins != NULL && to_ms(begins) > now_ms + ARY_JWT_NBF_LEEWAY_MS)
		return refuse(jwt, ARY_JWT_NOT_YET_VALID, "the JWT is not valid yet (nbf)", err);
	return ARY_OK;
}

static enum ary_status check_subject(struct ary_jwt *jwt, struct ary_error *err)
{
	const json_t *subject = json_object_get(jwt->claims, "sub");

	jwt->subject = ary_member_text(subject);
	if (jwt->subject.size > 0 && jwt->subject.size <= ARY_JWT_SUBJECT_BYTES_MAX)
		return ARY_OK;
	return ary_fail(err, ARY_DENIED, "the JWT's sub must be a string of 1 to %d bytes%s",
			ARY_JWT_SUBJECT_BYTES_MAX,
			json_is_number(subject)
				? ", or a whole number if the issuer line has numbers=true"
				: "");
}

enum ary_status ary_jwt_verify(struct ary_jwt *jwt, const struct ary_jwk_set *keys, uint64_t now_ms,
			       struct ary_error *err)
{
	enum ary_status status = check_type(jwt, err);

	/* An expired JWT often has a retired key, and must not count as one with an unknown key. */
	if (status == ARY_OK)
		status = check_times(jwt, now_ms, err);
	jwt->lacks_key = status == ARY_OK && keys == NULL;
	if (jwt->lacks_key)
		return refuse(jwt, ARY_JWT_KEYS_UNAVAILABLE,
			      "the server has no JWK set of the JWT's issuer", err);
	if (status == ARY_OK)
		status = check_signature(jwt, keys, err);
	if (status == ARY_OK && jwt->takes_numbers && !ary_jwt_quote_numbers(jwt))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the JWT");
	return status == ARY_OK ? check_subject(jwt, err) : status;
}
