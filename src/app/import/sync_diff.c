/* SPDX-License-Identifier: MIT */
#include "app/import/sync_diff.h"

#include <inttypes.h>
#include <stdio.h>

#include "app/formats/change_lines.h"
#include "app/formats/folder.h"
#include "app/formats/json.h"
#include "app/formats/value_kind.h"
#include "app/import/conversion.h"
#include "app/import/stored_keys.h"
#include "app/options/console.h"
#include "base/alloc.h"
#include "base/charclass.h"
#include "log/lock_mark.h"
#include "store/update/holder.h"

enum { DIGEST_BYTES = 16 };

/* What the store has under a key of the files. All zero: nothing. */
struct old_key {
	uint64_t seq;
	uint64_t size;
	uint8_t digest[DIGEST_BYTES]; /* the start of the value's SHA-256 */
	uint64_t attributes;	      /* from hash_attributes */
	uint64_t expires_ms;
	uint32_t ttl_s; /* from the key's last write to its expiry */
	bool has_digest;
	bool is_lock;
	char json_kind; /* from json_kind_of, if the type is JSON */
};

struct diff {
	struct ary_import_files *files;
	struct ary_connection *remote;
	struct ary_sync_plan *plan;	 /* NULL: a dry run */
	const struct ary_format *format; /* of the file that is being read */
	struct ary_sync_diff_counts counts;
	struct ary_hash_secret secret;
	struct old_key *old; /* by the number of the key's last Set */
	/* The Parts since the last Set: */
	struct ary_record_large parts;
	struct ary_sha2 *parts_sha; /* NULL: there are none */
};

/* ---- Digests ---- */

static uint64_t hash_attributes(const struct diff *diff, const struct ary_attributes *attributes)
{
	const uint64_t hashes[] = {ary_hash(&diff->secret, attributes->type),
				   ary_hash(&diff->secret, attributes->encoding),
				   ary_hash(&diff->secret, attributes->meta)};

	return ary_hash(&diff->secret, (struct ary_bytes){(const uint8_t *)hashes, sizeof(hashes)});
}

static bool hash_chunk(void *context, struct ary_bytes bytes)
{
	ary_sha2_add(context, bytes);
	return true;
}

/* Downloads the large value of KEY for the digest of OLD. OLD gets none if the key is gone. */
static enum ary_status fetch_digest(const struct diff *diff, struct ary_bytes key,
				    struct old_key *old, struct ary_error *err)
{
	struct ary_sha2 *sha = ary_sha2_create(ARY_SHA256_BYTES);
	const struct ary_transfer_request request = {.method = ARY_GET,
						     .sink = hash_chunk,
						     .sink_context = sha};
	uint8_t digest[ARY_SHA256_BYTES];

	if (sha == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a digest");
	enum ary_status status = ary_connection_request_key(diff->remote, key, &request, err);
	ary_sha2_digest(sha, digest);
	ary_sha2_destroy(sha);
	memcpy(old->digest, digest, DIGEST_BYTES);
	old->has_digest = status == ARY_OK;
	return status == ARY_NOT_FOUND ? ARY_OK : status;
}

/* ---- Types ---- */

/* Returns one character for each kind of JSON value, such as a boolean or a number. 0: TEXT is not
 * JSON. */
static char json_kind_of(struct ary_bytes text)
{
	if (text.size == 0 || ary_value_kind_check(ARY_VALUE_KIND_JSON, text, NULL) != ARY_OK)
		return 0;
	const uint8_t first = ary_bytes_skip_space(ary_bytes_skip_bom(text)).data[0];
	if (first == '-' || ary_byte_is_digit(first))
		return '0';
	return (char)(first == 'f' ? 't' : first);
}

/* Whether SET keeps the JSON type of OLD. `export --format` prints every value as text, so a sync
 * of that file would turn the boolean false into a string, which is truthy. Only change lines and
 * the extensions in a folder state that a value is text. */
static bool stays_json(const struct diff *diff, const struct old_key *old,
		       const struct ary_change *set)
{
	return old->json_kind != 0 && diff->format != ary_change_lines_format() &&
	       diff->format != ary_folder_format() &&
	       ary_bytes_equal(set->attributes.type, ary_bytes_of(ARY_READER_TEXT_TYPE)) &&
	       json_kind_of(set->value) == old->json_kind;
}

/* ---- A dry run ---- */

static void print_key(const char *verb, struct ary_bytes key, const char *note)
{
	printf("would %s ", verb);
	ary_console_show(key);
	printf("%s\n", note);
}

/* VALUE is NULL if it is large. */
static void print_value(char sign, const struct ary_bytes *value, uint64_t size)
{
	printf("  %c ", sign);
	if (value != NULL && ary_utf8_span(*value, ARY_STOPS_NUL) == value->size)
		ary_console_show(*value);
	else
		printf("(%s, %" PRIu64 " byte%s)", value != NULL ? "binary" : "large", size,
		       size == 1 ? "" : "s");
	putchar('\n');
}

static enum ary_status print_old_value(void *context, const struct ary_stored_key *stored,
				       struct ary_error *err)
{
	(void)context;
	(void)err;
	print_value('-', stored->has_value ? &stored->value : NULL, stored->size);
	return ARY_OK;
}

static enum ary_status print_set(const struct diff *diff, const struct ary_change *set,
				 bool is_same_value, struct ary_error *err)
{
	const bool is_large = set->large.count > 0;
	enum ary_status status = ARY_OK;

	print_key(set->if_seq == 0 ? "add" : "change", set->key,
		  is_same_value ? "\t(only its type, encoding, metadata or TTL)" : "");
	if (!diff->files->config->import_values || is_same_value)
		return ARY_OK;
	if (set->if_seq != 0)
		status = ary_stored_keys_get(diff->remote, set->key, print_old_value, NULL, err);
	print_value('+', is_large ? NULL : &set->value,
		    is_large ? set->large.size : set->value.size);
	return status;
}

/* ---- The stored keys ---- */

static bool is_lock(const struct ary_stored_key *stored)
{
	const struct ary_value value = {.value = stored->value, .attributes = stored->attributes};

	return ary_lock_mark_has_suffix(stored->key) && ary_holder_exists(stored->key, &value);
}

static void note_old(const struct diff *diff, const struct ary_stored_key *stored,
		     struct old_key *out)
{
	const uint64_t expires_ms = stored->attributes.expires_ms;
	const uint64_t ttl_ms = expires_ms - ary_min_u64(stored->modified_ms, expires_ms);
	uint8_t digest[ARY_SHA256_BYTES];

	*out = (struct old_key){
		.seq = stored->seq,
		.size = stored->size,
		.attributes = hash_attributes(diff, &stored->attributes),
		.expires_ms = expires_ms,
		.ttl_s = (uint32_t)ary_min_u64((ttl_ms + 500) / 1000, UINT32_MAX),
		.has_digest = stored->has_value,
		.is_lock = is_lock(stored),
	};
	/* The type is a member of a reply, so it is a C string. */
	if (ary_value_kind_of((const char *)stored->attributes.type.data) == ARY_VALUE_KIND_JSON)
		out->json_kind = json_kind_of(stored->value);
	ary_sha256(stored->value, digest);
	memcpy(out->digest, digest, DIGEST_BYTES);
}

static enum ary_status take_stored(void *context, const struct ary_stored_key *stored,
				   struct ary_error *err)
{
	struct diff *diff = context;
	const struct ary_change rm = {.op = ARY_CHANGE_RM,
				      .key = stored->key,
				      .has_if_seq = true,
				      .if_seq = stored->seq};
	struct ary_entry last;

	if (ary_index_get(diff->files->keys, stored->key, &last))
		note_old(diff, stored, &diff->old[last.seq]);
	if (!ary_import_files_lack(diff->files, stored->key) || is_lock(stored))
		return ARY_OK;
	diff->counts.removes++;
	if (diff->plan != NULL)
		return ary_sync_plan_add(diff->plan, &rm, err);
	print_key("delete", stored->key, "");
	return diff->files->config->import_values ? print_old_value(NULL, stored, err) : ARY_OK;
}

/* ---- The files ---- */

static enum ary_status drop_parts(struct diff *diff, struct ary_error *err)
{
	ary_sha2_destroy(diff->parts_sha);
	diff->parts_sha = NULL;
	diff->parts = (struct ary_record_large){.count = 0};
	return diff->plan != NULL ? ary_sync_plan_drop_parts(diff->plan, err) : ARY_OK;
}

static enum ary_status take_part(struct diff *diff, const struct ary_change *part,
				 struct ary_error *err)
{
	enum ary_status status = part->part == 0 ? drop_parts(diff, err) : ARY_OK;

	if (status != ARY_OK)
		return status;
	if (part->part == 0) {
		diff->parts.upload = part->upload;
		diff->parts_sha = ary_sha2_create(ARY_SHA256_BYTES);
		if (diff->parts_sha == NULL)
			return ary_fail(err, ARY_NO_MEMORY, "no memory for a digest");
	}
	/* The Set of a stray Part fails. */
	if (part->upload != diff->parts.upload || part->part != diff->parts.count)
		return ARY_OK;
	diff->parts.count++;
	diff->parts.size += part->value.size;
	ary_sha2_add(diff->parts_sha, part->value);
	return diff->plan != NULL ? ary_sync_plan_add(diff->plan, part, err) : ARY_OK;
}

/* Sets *OUT to whether OLD has the value of SET. */
static enum ary_status compare_value(const struct diff *diff, const struct ary_change *set,
				     struct old_key *old, bool *out, struct ary_error *err)
{
	const bool is_large = set->large.count > 0;
	uint8_t digest[ARY_SHA256_BYTES];

	*out = false;
	if (is_large &&
	    (set->large.upload != diff->parts.upload || set->large.count != diff->parts.count ||
	     set->large.size != diff->parts.size))
		return ary_fail(err, ARY_INVALID,
				"--sync needs the Part lines directly before their Set, as "
				"'aryavarth export' writes them");
	if (old->seq == 0 || old->size != (is_large ? set->large.size : set->value.size))
		return ARY_OK;
	if (is_large)
		ary_sha2_digest(diff->parts_sha, digest);
	else
		ary_sha256(set->value, digest);
	enum ary_status status = old->has_digest ? ARY_OK : fetch_digest(diff, set->key, old, err);
	*out = old->has_digest && memcmp(old->digest, digest, DIGEST_BYTES) == 0;
	return status;
}

static bool has_attributes(const struct diff *diff, const struct old_key *old,
			   const struct ary_change *set)
{
	return old->attributes == hash_attributes(diff, &set->attributes) &&
	       (set->ttl_s > 0 ? old->ttl_s == set->ttl_s
			       : old->expires_ms == set->attributes.expires_ms);
}

/* Returns why SET is not written, whatever its value, or NULL. */
static const char *judge(const struct diff *diff, const struct old_key *old,
			 const struct ary_change *set)
{
	const uint64_t expires_ms = set->attributes.expires_ms;

	if (old->is_lock || ary_lock_mark_is_set(set->key, set->attributes.meta))
		return "locks";
	return expires_ms > 0 && expires_ms <= diff->files->now_ms ? "expired keys" : NULL;
}

/* CHANGE is the last Set of its key. */
static enum ary_status take_set(struct diff *diff, const struct ary_change *change,
				struct old_key *old, struct ary_error *err)
{
	struct ary_change set = *change;
	bool is_same_value;
	enum ary_status status = compare_value(diff, &set, old, &is_same_value, err);
	const char *skipped = judge(diff, old, &set);

	if (status != ARY_OK)
		return status;
	if (stays_json(diff, old, &set)) {
		set.attributes.type = ary_bytes_of(ARY_READER_JSON_TYPE);
		/* The quotes in a JSON file may be meant. */
		if (diff->format == ary_json_format())
			ary_console_name("aryavarth: stays JSON, although the file has a string "
					 "('aryavarth set --text' changes the type)",
					 set.key);
	}
	if (is_same_value && has_attributes(diff, old, &set)) {
		diff->counts.unchanged++;
		return ARY_OK;
	}
	if (skipped != NULL) {
		ary_omissions_add(&diff->files->omissions, skipped, set.key);
		return ARY_OK;
	}
	diff->counts.sets++;
	set.has_if_seq = true;
	set.if_seq = old->seq;
	return diff->plan != NULL ? ary_sync_plan_add(diff->plan, &set, err)
				  : print_set(diff, &set, is_same_value, err);
}

static enum ary_status take_change(void *context, const struct ary_change *change, uint64_t number,
				   struct ary_error *err)
{
	struct diff *diff = context;
	struct ary_entry last;

	if (change->op == ARY_CHANGE_PART)
		return take_part(diff, change, err);
	enum ary_status status = change->large.count == 0 ? drop_parts(diff, err) : ARY_OK;
	if (status == ARY_OK && ary_index_get(diff->files->keys, change->key, &last) &&
	    last.seq == number)
		status = take_set(diff, change, &diff->old[number], err);
	return status == ARY_OK ? drop_parts(diff, err) : status;
}

enum ary_status ary_sync_diff_run(struct ary_import_files *files, struct ary_connection *remote,
				  struct ary_sync_plan *plan, struct ary_sync_diff_counts *out,
				  struct ary_error *err)
{
	struct diff diff = {.files = files, .remote = remote, .plan = plan};
	enum ary_status status =
		ary_random(ary_env_posix(), diff.secret.bytes, sizeof(diff.secret.bytes), err);

	if (status != ARY_OK)
		return status;
	diff.old = ary_try_alloc_zeroed((size_t)(files->sets + 1) * sizeof(*diff.old));
	if (diff.old == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for so many keys");
	status = ary_stored_keys_list(remote, files, take_stored, &diff, err);
	for (size_t i = 0; i < files->count && status == ARY_OK; i++) {
		diff.format = files->all[i].format;
		status = ary_conversion_visit(files, &files->all[i], take_change, &diff, err);
	}
	if (status == ARY_OK)
		status = drop_parts(&diff, err);
	if (status == ARY_OK)
		*out = diff.counts;
	ary_sha2_destroy(diff.parts_sha);
	free(diff.old);
	return status;
}
