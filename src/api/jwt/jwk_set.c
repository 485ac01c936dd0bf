/* SPDX-License-Identifier: MIT */
#include "api/jwt/jwk_set.h"

#include <string.h>

#include "api/jwt/member.h"
#include "api/jwt/signature.h"
#include "base/alloc.h"
#include "base/base64.h"

enum {
	MODULUS_BYTES_MIN = 2048 / 8,
	MODULUS_BYTES_MAX = 8192 / 8,
	EXPONENT_BYTES_MAX = 8,
	SECRET_BYTES_MIN = 32,
	SECRET_BYTES_MAX = 1024, /* libjose's limit */
	NUMBERS_MAX = 2,
};

/* ---- The types of keys ---- */

static struct ary_bytes without_leading_zeros(struct ary_bytes number)
{
	while (number.size > 0 && number.data[0] == 0)
		number = ary_bytes_skip(number, 1);
	return number;
}

static const char *check_rsa(const struct ary_buf numbers[NUMBERS_MAX])
{
	struct ary_bytes n = without_leading_zeros(ary_buf_view(&numbers[0]));
	struct ary_bytes e = without_leading_zeros(ary_buf_view(&numbers[1]));

	if (n.size < MODULUS_BYTES_MIN || n.size > MODULUS_BYTES_MAX ||
	    (n.size == MODULUS_BYTES_MIN && n.data[0] < 0x80))
		return "an RSA key must have 2048 to 8192 bits";
	/* With the exponent 1, everybody could sign. */
	if (e.size == 0 || e.size > EXPONENT_BYTES_MAX || e.data[e.size - 1] % 2 == 0 ||
	    (e.size == 1 && e.data[0] == 1))
		return "the RSA exponent must be odd, at least 3, and of at most 64 bits";
	return NULL;
}

static bool is_point(const struct ary_buf numbers[NUMBERS_MAX], size_t coordinate_bytes)
{
	return numbers[0].size == coordinate_bytes && numbers[1].size == coordinate_bytes;
}

static const char *check_p256(const struct ary_buf numbers[NUMBERS_MAX])
{
	return is_point(numbers, 32) ? NULL : "x and y must have 32 bytes each";
}

static const char *check_p384(const struct ary_buf numbers[NUMBERS_MAX])
{
	return is_point(numbers, 48) ? NULL : "x and y must have 48 bytes each";
}

static const char *check_p521(const struct ary_buf numbers[NUMBERS_MAX])
{
	return is_point(numbers, 66) ? NULL : "x and y must have 66 bytes each";
}

static const char *check_ed25519(const struct ary_buf numbers[NUMBERS_MAX])
{
	if (numbers[0].size != ARY_ED25519_KEY_BYTES)
		return "x must have 32 bytes";
	return ary_ed25519_has_small_order(numbers[0].data)
		       ? "x is a point of small order, for which anybody could sign"
		       : NULL;
}

static const char *check_secret(const struct ary_buf numbers[NUMBERS_MAX])
{
	return numbers[0].size >= SECRET_BYTES_MIN && numbers[0].size <= SECRET_BYTES_MAX
		       ? NULL
		       : "a secret must have 32 to 1024 bytes";
}

static const char eddsa[] = "EdDSA";

/* One row for each algorithm. A key without `alg` has the first row that fits. */
static const struct key_type {
	const char *name;  /* `kty` */
	const char *curve; /* `crv`, or NULL */
	const char *algorithm;
	const char *members[NUMBERS_MAX]; /* those that hold the key, in base64url */
	/* Says why the decoded members are not a usable key; NULL: they are one. */
	const char *(*check)(const struct ary_buf numbers[NUMBERS_MAX]);
} key_types[] = {
	{"RSA", NULL, "RS256", {"n", "e"}, check_rsa},
	{"RSA", NULL, "RS384", {"n", "e"}, check_rsa},
	{"RSA", NULL, "RS512", {"n", "e"}, check_rsa},
	{"RSA", NULL, "PS256", {"n", "e"}, check_rsa},
	{"RSA", NULL, "PS384", {"n", "e"}, check_rsa},
	{"RSA", NULL, "PS512", {"n", "e"}, check_rsa},
	{"EC", "P-256", "ES256", {"x", "y"}, check_p256},
	{"EC", "P-384", "ES384", {"x", "y"}, check_p384},
	{"EC", "P-521", "ES512", {"x", "y"}, check_p521},
	{"OKP", "Ed25519", eddsa, {"x", NULL}, check_ed25519},
	{"oct", NULL, "HS256", {"k", NULL}, check_secret},
};

enum { TYPE_COUNT = sizeof(key_types) / sizeof(key_types[0]) };

const char *ary_jwk_find_algorithm(struct ary_bytes name)
{
	for (size_t i = 0; i < TYPE_COUNT; i++) {
		if (ary_bytes_equal(name, ary_bytes_of(key_types[i].algorithm)))
			return key_types[i].algorithm;
	}
	return ary_bytes_equal(name, ary_bytes_of("Ed25519")) ? eddsa : NULL;
}

/* The first row for the type and curve of JWK, and for ALGORITHM (NULL: any); or NULL. */
static const struct key_type *find_row(const json_t *jwk, const char *algorithm)
{
	for (size_t i = 0; i < TYPE_COUNT; i++) {
		const struct key_type *type = &key_types[i];

		if (ary_member_is(json_object_get(jwk, "kty"), ary_bytes_of(type->name)) &&
		    (type->curve == NULL ||
		     ary_member_is(json_object_get(jwk, "crv"), ary_bytes_of(type->curve))) &&
		    (algorithm == NULL || algorithm == type->algorithm))
			return type;
	}
	return NULL;
}

static const struct key_type *find_type(const json_t *jwk)
{
	const json_t *name = json_object_get(jwk, "alg");
	const char *algorithm = ary_jwk_find_algorithm(ary_member_text(name));

	return name == NULL || algorithm != NULL ? find_row(jwk, algorithm) : NULL;
}

/* ---- One key ---- */

/* .NET writes `"key_ops":[]` for a key without restrictions. */
static bool has_empty_operations(const json_t *jwk)
{
	const json_t *operations = json_object_get(jwk, "key_ops");

	return json_is_array(operations) && json_array_size(operations) == 0;
}

/* Says why JWK, of TYPE (or NULL), is not meant for our signatures; NULL: it is. */
static const char *check_purpose(const json_t *jwk, const struct key_type *type)
{
	const json_t *use = json_object_get(jwk, "use");
	const json_t *operations = json_object_get(jwk, "key_ops");
	const json_t *id = json_object_get(jwk, "kid");

	if ((use != NULL && !ary_member_is(use, ary_bytes_of("sig"))) ||
	    (operations != NULL && !has_empty_operations(jwk) &&
	     !ary_member_has(operations, ary_bytes_of("verify"))))
		return "its use or key_ops is not for verifying signatures";
	if (find_row(jwk, NULL) == NULL)
		return "it is not an RSA, P-256, P-384, P-521, Ed25519 or oct key";
	if (type == NULL)
		return "its alg is not supported for its kty and crv";
	return id != NULL && !json_is_string(id) ? "its kid is not a string" : NULL;
}

/* Writes the JSON for libjose to OUT. Private members, such as `d`, stay behind. */
static bool write_key(const struct key_type *type, const struct ary_buf numbers[NUMBERS_MAX],
		      struct ary_buf *out)
{
	bool fits =
		ary_buf_printf(out, "{\"kty\":\"%s\",\"alg\":\"%s", type->name, type->algorithm) &&
		(type->curve == NULL || ary_buf_printf(out, "\",\"crv\":\"%s", type->curve));

	for (size_t i = 0; fits && i < NUMBERS_MAX && type->members[i] != NULL; i++)
		fits = ary_buf_printf(out, "\",\"%s\":\"", type->members[i]) &&
		       ary_base64url_encode(ary_buf_view(&numbers[i]), out);
	return fits && ary_buf_append(out, ary_bytes_of("\"}"));
}

/* Reads JWK, of TYPE, into KEY, which the caller releases. Sets *REASON if the key is unusable.
 * False: out of memory. */
static bool read_key(const json_t *jwk, const struct key_type *type, struct ary_jwk *key,
		     const char **reason)
{
	struct ary_buf numbers[NUMBERS_MAX] = {{.size = 0}};
	enum ary_status status = ARY_OK;

	for (size_t i = 0; status == ARY_OK && i < NUMBERS_MAX && type->members[i] != NULL; i++) {
		struct ary_bytes text = ary_member_text(json_object_get(jwk, type->members[i]));

		status = text.size > 0 ? ary_base64url_decode(text, &numbers[i]) : ARY_INVALID;
	}
	*reason = status == ARY_OK ? type->check(numbers)
				   : "its n, e, x, y or k is missing, or is not base64url";
	key->algorithm = type->algorithm;
	if (*reason == NULL &&
	    !(write_key(type, numbers, &key->text) &&
	      ary_buf_append(&key->id, ary_member_text(json_object_get(jwk, "kid")))))
		status = ARY_NO_MEMORY;
	else if (*reason == NULL && key->algorithm == eddsa)
		memcpy(key->ed25519, numbers[0].data, sizeof(key->ed25519));
	else if (*reason == NULL)
		status = ary_signature_check_key(ary_buf_view(&key->text));
	if (status == ARY_DENIED)
		*reason = "libjose does not accept it";
	for (size_t i = 0; i < NUMBERS_MAX; i++)
		ary_buf_release(&numbers[i]);
	return status != ARY_NO_MEMORY;
}

static void release_key(struct ary_jwk *key)
{
	ary_buf_release(&key->id);
	ary_buf_release(&key->text);
}

enum ary_status ary_jwk_verify(const struct ary_jwk *key, const struct ary_jws *jws)
{
	return key->algorithm == eddsa ? ary_ed25519_verify(jws, key->ed25519)
				       : ary_signature_verify(jws, ary_buf_view(&key->text));
}

/* ---- The set ---- */

struct parser {
	bool is_public;
	ary_jwk_set_skipped skipped;
	void *context;
};

static bool has_secret(const json_t *jwk)
{
	static const char *const members[] = {"k", "d", "p", "q", "dp", "dq", "qi", "oth"};

	for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
		const json_t *value = json_object_get(jwk, members[i]);

		/* Some libraries write every member, and leave the private ones empty. */
		if (json_string_length(value) > 0 || json_array_size(value) > 0)
			return true;
	}
	return false;
}

/* Adds JWK to SET, or sets *REASON. */
static enum ary_status add_key(struct ary_jwk_set *set, const json_t *jwk, const char **reason,
			       struct ary_error *err)
{
	const struct key_type *type = find_type(jwk);
	struct ary_jwk key = {.algorithm = NULL};
	bool fits;

	*reason = check_purpose(jwk, type);
	if (*reason != NULL)
		return ARY_OK;
	fits = read_key(jwk, type, &key, reason);
	if (fits && *reason == NULL && set->count < ARY_JWK_SET_KEYS_MAX) {
		set->keys[set->count++] = key;
		return ARY_OK;
	}
	release_key(&key);
	if (!fits)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the JWK set");
	return *reason != NULL ? ARY_OK
			       : ary_fail(err, ARY_INVALID, "the JWK set has more than %d keys",
					  ARY_JWK_SET_KEYS_MAX);
}

static enum ary_status add_keys(struct ary_jwk_set *set, const json_t *keys,
				const struct parser *parser, struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	if (!json_is_array(keys))
		return ary_fail(
			err, ARY_INVALID,
			"this is not a JWK set, which is an object with the array \"keys\"");
	for (size_t i = 0; status == ARY_OK && i < json_array_size(keys); i++) {
		const char *reason = NULL;

		if (!json_is_object(json_array_get(keys, i)))
			return ary_fail(err, ARY_INVALID, "key %zu of the JWK set is not an object",
					i + 1);
		if (parser->is_public && has_secret(json_array_get(keys, i)))
			reason = "it is a secret or a private key, and has been published";
		else
			status = add_key(set, json_array_get(keys, i), &reason, err);
		if (status == ARY_OK && reason != NULL && parser->skipped != NULL)
			parser->skipped(parser->context, i + 1, reason);
	}
	return status;
}

static enum ary_status fail_json(const json_error_t *error, struct ary_error *err)
{
	return ary_fail(err, ARY_INVALID, "line %d, column %d: the JWK set %s", error->line,
			error->column,
			json_error_code(error) == json_error_duplicate_key ? "repeats a member"
									   : "is not valid JSON");
}

static enum ary_status parse(struct ary_bytes text, const struct parser *parser,
			     struct ary_jwk_set **out, struct ary_error *err)
{
	json_error_t error;
	struct ary_jwk_set *set;
	enum ary_status status;
	bool has_memory;
	json_t *root;

	text = ary_bytes_skip_bom(text);
	if (text.size == 0)
		return ary_fail(err, ARY_INVALID,
				"the file is empty; a JWK set without keys is {\"keys\":[]}");
	root = ary_member_load(text, &error, &has_memory);
	if (!has_memory)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the JWK set");
	if (root == NULL)
		return fail_json(&error, err);
	set = ARY_NEW(struct ary_jwk_set);
	atomic_init(&set->refs, 1);
	status = add_keys(set, json_object_get(root, "keys"), parser, err);
	json_decref(root);
	if (status == ARY_OK)
		*out = set;
	else
		ary_jwk_set_unref(set);
	return status;
}

enum ary_status ary_jwk_set_parse(struct ary_bytes text, ary_jwk_set_skipped skipped, void *context,
				  struct ary_jwk_set **out, struct ary_error *err)
{
	return parse(text, &(struct parser){false, skipped, context}, out, err);
}

enum ary_status ary_jwk_set_parse_public(struct ary_bytes text, ary_jwk_set_skipped skipped,
					 void *context, struct ary_jwk_set **out,
					 struct ary_error *err)
{
	return parse(text, &(struct parser){true, skipped, context}, out, err);
}

struct ary_jwk_set *ary_jwk_set_ref(struct ary_jwk_set *set)
{
	atomic_fetch_add_explicit(&set->refs, 1, memory_order_relaxed);
	return set;
}

void ary_jwk_set_unref(struct ary_jwk_set *set)
{
	if (set == NULL || atomic_fetch_sub(&set->refs, 1) > 1)
		return;
	for (size_t i = 0; i < set->count; i++)
		release_key(&set->keys[i]);
	free(set);
}
