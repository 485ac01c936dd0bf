/* SPDX-License-Identifier: MIT */
#include "api/keys/digest.h"

#include <string.h>

#include "api/keys/upload.h"
#include "api/message/negotiate.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "base/base64.h"
#include "base/charclass.h"
#include "base/number.h"
#include "store/core/upload.h"

enum {
	DIGEST_BYTES_MAX = ARY_SHA512_BYTES,
	DIGEST_TEXT_MAX = 96, /* enough for any digest in base64 */
	WEIGHT_MAX = 10,
};

struct algorithm {
	const char *name;
	size_t bytes;
	void (*digest)(struct ary_bytes bytes, uint8_t *out);
};

static const struct algorithm algorithms[] = {
	{"sha-256", ARY_SHA256_BYTES, ary_sha256},
	{"sha-512", ARY_SHA512_BYTES, ary_sha512},
};

enum { ALGORITHMS = sizeof(algorithms) / sizeof(algorithms[0]) };

static const struct algorithm *find_algorithm(struct ary_bytes name)
{
	for (size_t i = 0; i < ALGORITHMS; i++)
		if (ary_bytes_equal(name, ary_bytes_of(algorithms[i].name)))
			return &algorithms[i];
	return NULL;
}

/* ---- Dictionaries of structured fields (RFC 8941 section 3.2) ---- */

struct member {
	struct ary_bytes name;
	/* the value of the structured field member, without the `;` parameters after it */
	struct ary_bytes value;
};

static bool is_key(struct ary_bytes name)
{
	for (size_t i = 0; i < name.size; i++) {
		uint8_t byte = name.data[i];

		if (!(byte >= 'a' && byte <= 'z') && !ary_byte_is_digit(byte) &&
		    memchr("_-.*", byte, 4) == NULL)
			return false;
	}
	return name.size > 0;
}

/* *TEXT is the non-empty rest of a digest header, a list of `algorithm=digest` items (a Structured
 * Fields dictionary). Moves the first item from *TEXT to OUT. Returns false if the syntax is wrong.
 * The caller validates the digest. */
static bool take_member(struct ary_bytes *text, struct member *out)
{
	bool has_trailing_comma = text->data[text->size - 1] == ',';
	struct ary_bytes member = ary_parameter_take(text, ',');

	member = ary_parameter_take(&member, ';');
	out->name = ary_bytes_cut(member, '=', &out->value);
	return !has_trailing_comma && is_key(out->name);
}

/* ---- Verifying the digests of a PUT ---- */

/* A visitor that is called for each digest in a request's headers. Digests with an unknown
 * algorithm are skipped. */
struct visit {
	enum ary_step (*visit)(struct visit *visit, const struct algorithm *algorithm,
			       const uint8_t *digest);
	struct ary_call *call;
	const char *field;
	/* for the visitor begin(): where it puts the hashers that it creates; else NULL */
	struct ary_digests *made;
	const struct ary_digests *digests; /* the hashes for the visitor compare(); or NULL */
};

static enum ary_step refuse(struct ary_call *call, const char *field)
{
	return ary_problem_respond(call, ARY_PROBLEM_BAD_DIGEST,
				   "%s must be sha-256=:...:, with base64 between the colons",
				   field);
}

/* Decodes VALUE, a digest of ALGORITHM in base64 between colons, into OUT. Some or all of the
 * padding may be missing (RFC 8941 section 4.2.7). */
static enum ary_status decode(struct ary_bytes value, const struct algorithm *algorithm,
			      uint8_t out[DIGEST_BYTES_MAX])
{
	uint8_t text[DIGEST_TEXT_MAX];
	size_t size = ary_base64_size(algorithm->bytes);
	struct ary_buf decoded = {0};
	enum ary_status status;

	if (value.size < 2 || value.data[0] != ':' || value.data[value.size - 1] != ':' ||
	    value.size - 2 > size)
		return ARY_INVALID;
	memset(text, '=', size);
	memcpy(text, value.data + 1, value.size - 2);
	status = ary_base64_decode((struct ary_bytes){text, size}, &decoded);
	if (status == ARY_OK && decoded.size != algorithm->bytes)
		status = ARY_INVALID;
	if (status == ARY_OK)
		memcpy(out, decoded.data, decoded.size);
	ary_buf_release(&decoded);
	return status;
}

static enum ary_step visit_member(struct visit *visit, const struct member *member)
{
	const struct algorithm *algorithm = find_algorithm(member->name);
	uint8_t digest[DIGEST_BYTES_MAX];
	enum ary_status status;

	if (algorithm == NULL)
		return ARY_STEP_GO_ON;
	status = decode(member->value, algorithm, digest);
	if (status == ARY_INVALID)
		return refuse(visit->call, visit->field);
	if (status != ARY_OK)
		return ary_problem_respond_status(visit->call, status, NULL);
	return visit->visit(visit, algorithm, digest);
}

static enum ary_step visit_field(struct visit *visit, const char *field, struct ary_bytes text)
{
	struct member member;
	enum ary_step step = ARY_STEP_GO_ON;

	visit->field = field;
	text = ary_bytes_trim(text);
	while (step == ARY_STEP_GO_ON && text.size > 0)
		step = take_member(&text, &member) ? visit_member(visit, &member)
						   : refuse(visit->call, field);
	return step;
}

/* Visits the digests in all Content-Digest and Repr-Digest fields, because each must match. */
static enum ary_step visit_digests(struct visit *visit)
{
	struct ary_call *call = visit->call;
	enum ary_step step = ARY_STEP_GO_ON;

	for (size_t i = 0; i < call->request.field_count && step == ARY_STEP_GO_ON; i++) {
		const struct ary_field *field = &call->request.fields[i];

		if (field->id == ARY_FIELD_CONTENT_DIGEST)
			step = visit_field(visit, "Content-Digest", field->value);
		if (field->id == ARY_FIELD_REPR_DIGEST)
			step = visit_field(visit, "Repr-Digest", field->value);
	}
	return step;
}

static enum ary_step accept_digest(struct visit *visit, const struct algorithm *algorithm,
				   const uint8_t *digest)
{
	(void)visit;
	(void)algorithm;
	(void)digest;
	return ARY_STEP_GO_ON;
}

enum ary_step ary_digest_check(struct ary_call *call)
{
	return visit_digests(&(struct visit){.visit = accept_digest, .call = call});
}

/* Returns the member of DIGESTS that holds the hash for ALGORITHM. */
static struct ary_sha2 *const *find_hasher(const struct ary_digests *digests,
					   const struct algorithm *algorithm)
{
	return algorithm->bytes == ARY_SHA256_BYTES ? &digests->sha256 : &digests->sha512;
}

static enum ary_step begin(struct visit *visit, const struct algorithm *algorithm,
			   const uint8_t *digest)
{
	struct ary_digests *made = visit->made;
	struct ary_sha2 **slot = algorithm->bytes == ARY_SHA256_BYTES ? &made->sha256
								      : &made->sha512;

	(void)digest;
	if (*slot == NULL)
		*slot = ary_sha2_create(algorithm->bytes);
	return *slot != NULL ? ARY_STEP_GO_ON
			     : ary_problem_respond_status(visit->call, ARY_NO_MEMORY, NULL);
}

enum ary_step ary_digests_begin(struct ary_call *call, struct ary_digests *digests)
{
	return visit_digests(&(struct visit){.visit = begin, .call = call, .made = digests});
}

void ary_digests_release(struct ary_digests *digests)
{
	ary_sha2_destroy(digests->sha256);
	ary_sha2_destroy(digests->sha512);
	*digests = (struct ary_digests){NULL, NULL};
}

void ary_digests_add(struct ary_digests *digests, struct ary_bytes bytes)
{
	if (digests->sha256 != NULL)
		ary_sha2_add(digests->sha256, bytes);
	if (digests->sha512 != NULL)
		ary_sha2_add(digests->sha512, bytes);
}

/* Adds SHA256, the body's verified digest, to CALL's write, so that it is stored with the value. */
static void store(struct ary_call *call, const uint8_t sha256[ARY_SHA256_BYTES])
{
	memcpy(call->put.sha256, sha256, ARY_SHA256_BYTES);
	call->write.attributes.sha256 = (struct ary_bytes){call->put.sha256, ARY_SHA256_BYTES};
}

static enum ary_step compare(struct visit *visit, const struct algorithm *algorithm,
			     const uint8_t *digest)
{
	struct ary_call *call = visit->call;
	uint8_t own[DIGEST_BYTES_MAX];

	if (visit->digests != NULL)
		ary_sha2_digest(*find_hasher(visit->digests, algorithm), own);
	else
		algorithm->digest(ary_buf_view(&call->body), own);
	if (memcmp(own, digest, algorithm->bytes) == 0) {
		if (algorithm->bytes == ARY_SHA256_BYTES)
			store(call, own);
		return ARY_STEP_GO_ON;
	}
	return ary_problem_respond(call, ARY_PROBLEM_DIGEST_MISMATCH,
				   "the %llu bytes received do not have the %s in %s",
				   (unsigned long long)ary_keys_body_bytes(call), algorithm->name,
				   visit->field);
}

enum ary_step ary_digest_compare(struct ary_call *call, const struct ary_digests *digests)
{
	return visit_digests(&(struct visit){.visit = compare, .call = call, .digests = digests});
}

/* ---- Adding digests to a response ---- */

/* Parses the weight of an algorithm in Want-Content-Digest or Want-Repr-Digest: 0 (not wanted) to
 * 10. Returns false if VALUE is not such a weight. */
static bool parse_weight(struct ary_bytes value, uint64_t *out)
{
	return ary_parse_u64(value, out) && *out <= WEIGHT_MAX;
}

/* Parses TEXT, a Want- header's list of digest algorithms with weights. Sets *BEST to the algorithm
 * with the highest weight, if that is above *BEST_WEIGHT. Returns false if TEXT is invalid. */
static bool read_preference(struct ary_bytes text, const struct algorithm **best,
			    uint64_t *best_weight)
{
	struct member member;

	text = ary_bytes_trim(text);
	while (text.size > 0) {
		const struct algorithm *algorithm;
		uint64_t weight;

		if (!take_member(&text, &member) || !parse_weight(member.value, &weight))
			return false;
		algorithm = find_algorithm(member.name);
		if (algorithm == NULL || weight <= *best_weight)
			continue;
		*best = algorithm;
		*best_weight = weight;
	}
	return true;
}

/* Returns the algorithm with the highest weight in field ID of CALL; the first one wins a tie. NULL
 * if none is wanted, or the field is malformed. */
static const struct algorithm *wanted(const struct ary_call *call, enum ary_field_id id)
{
	const struct algorithm *best = NULL;
	uint64_t best_weight = 0;

	for (size_t i = 0; i < call->request.field_count; i++) {
		const struct ary_field *field = &call->request.fields[i];

		if (field->id == id && !read_preference(field->value, &best, &best_weight))
			return NULL;
	}
	return best;
}

static void add(struct ary_response *response, const char *name, const struct algorithm *algorithm,
		const uint8_t *digest)
{
	char text[DIGEST_TEXT_MAX];
	size_t size = ary_base64_size(algorithm->bytes);

	ary_base64_encode((struct ary_bytes){digest, algorithm->bytes}, (uint8_t *)text);
	ary_response_field(response, name, "%s=:%.*s:", algorithm->name, (int)size, text);
}

static void add_of(struct ary_response *response, const char *name,
		   const struct algorithm *algorithm, struct ary_bytes bytes)
{
	uint8_t digest[DIGEST_BYTES_MAX];

	algorithm->digest(bytes, digest);
	add(response, name, algorithm, digest);
}

void ary_digest_add(struct ary_call *call, const struct ary_value *value)
{
	struct ary_response *response = &call->response;
	const struct algorithm *of_whole = NULL, *of_content = NULL;

	/* Want-Repr-Digest and Want-Content-Digest are only preferences. They are ignored for a
	 * large value, which the server would have to read completely before it could reply. */
	if (ary_call_has_any(call, ARY_DIGEST_WANT_BITS) && !ary_value_is_large(value)) {
		of_whole = wanted(call, ARY_FIELD_WANT_REPR_DIGEST);
		of_content = wanted(call, ARY_FIELD_WANT_CONTENT_DIGEST);
	}
	if (value->attributes.sha256.size > 0 && (of_whole == NULL || of_whole == &algorithms[0]))
		add(response, "Repr-Digest", &algorithms[0], value->attributes.sha256.data);
	else if (of_whole != NULL)
		add_of(response, "Repr-Digest", of_whole, value->value);
	if (of_content != NULL)
		add_of(response, "Content-Digest", of_content, response->body);
}
