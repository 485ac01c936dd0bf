/* SPDX-License-Identifier: MIT */
#include "app/backup/manifest.h"

#include <inttypes.h>
#include <stdio.h>

#include "app/backup/metadata.h"
#include "app/options/console.h"
#include "base/number.h"
#include "log/json_string.h"
#include "log/line_reader.h"
#include "log/record.h"

/* ---- Reading ---- */

/* OUT has room for all of *REST. */
static bool take_string(struct ary_bytes *rest, const char *before, struct ary_buf *out)
{
	if (!ary_backup_metadata_take_text(rest, before))
		return false;
	const struct ary_bytes escaped = {rest->data, ary_json_string_span(*rest)};
	*rest = ary_bytes_skip(*rest, escaped.size);
	return ary_json_string_unescape(escaped, out->data, &out->size) &&
	       ary_buf_append_nul(out) && ary_backup_metadata_take_text(rest, "\"");
}

/* Takes a JSON array that no other array follows in *REST. */
static bool take_array(struct ary_bytes *rest, const char *before, struct ary_buf *out)
{
	const uint8_t *end = ary_backup_metadata_take_text(rest, before)
				     ? memrchr(rest->data, ']', rest->size)
				     : NULL;

	if (end == NULL)
		return false;
	const struct ary_bytes array = {rest->data, (size_t)(end - rest->data) + 1};
	*rest = ary_bytes_skip(*rest, array.size);
	return ary_buf_append(out, array) && ary_buf_append_nul(out);
}

/* Reads REST, the end of line LINE, which counts from 1. Sets *LINES_OUT if REST states it. */
static bool take_numbering(struct ary_bytes rest, size_t line, uint64_t *lines_out)
{
	uint64_t stated;

	return rest.size == 0 ||
	       (ary_backup_metadata_take_number(&rest, ",\"line\":", &stated) && stated == line &&
		ary_backup_metadata_take_number(&rest, ",\"lines\":", lines_out) &&
		*lines_out >= line);
}

/* Adds the shard of LINE to MANIFEST, even after a failure. Sets *LINES_OUT if LINE says how many
 * lines the manifest has. */
static enum ary_status read_shard(struct ary_bytes line, struct ary_backup_manifest *manifest,
				  uint64_t *lines_out)
{
	if (manifest->count == ARY_TOPOLOGY_SHARDS_MAX || !ary_record_intact(line))
		return ARY_CORRUPT;
	struct ary_backup_shard *shard = &manifest->shards[manifest->count++];
	struct ary_bytes rest = {line.data, line.size - ARY_RECORD_TRAILER_BYTES};

	if (!ary_buf_reserve(&shard->file, line.size) ||
	    !ary_buf_reserve(&shard->urls, line.size) || !ary_buf_reserve(&shard->owns, line.size))
		return ARY_NO_MEMORY;
	bool is_valid = ary_backup_metadata_take_number(&rest, "{\"shard\":", &shard->id) &&
			ary_backup_metadata_take_number(&rest, ",\"store\":", &shard->store) &&
			ary_backup_metadata_take_number(&rest, ",\"seq\":", &shard->seq) &&
			take_string(&rest, ",\"file\":\"", &shard->file) &&
			take_string(&rest, ",\"urls\":\"", &shard->urls) &&
			take_array(&rest, ",\"owns\":", &shard->owns) &&
			take_numbering(rest, manifest->count, lines_out);
	return is_valid ? ARY_OK : ARY_CORRUPT;
}

/* Whether MANIFEST lacks no line. LINES is the number that it states; 0: none. The lines without
 * that number are those of released versions, and those of shards without keys. */
static bool is_complete(const struct ary_backup_manifest *manifest, uint64_t lines)
{
	for (size_t i = 0; i < manifest->count; i++)
		if (ary_backup_shard_owns_keys(&manifest->shards[i]))
			return lines == 0 || lines == manifest->count;
	return false;
}

static enum ary_status read_shards(struct ary_line_reader *reader, struct ary_backup_manifest *out,
				   struct ary_error *err)
{
	uint64_t lines = 0;

	for (;;) {
		struct ary_line line;
		enum ary_status status = ary_line_reader_next(reader, &line, err);

		if (status != ARY_OK || (line.kind == ARY_LINE_NONE && is_complete(out, lines)))
			return status;
		status = line.kind == ARY_LINE_WHOLE ? read_shard(line.bytes, out, &lines)
						     : ARY_CORRUPT;
		if (status != ARY_OK)
			return ary_fail(err, status,
					status == ARY_CORRUPT ? "%s is damaged"
							      : "no memory for %s",
					ARY_BACKUP_MANIFEST);
	}
}

enum ary_status ary_backup_manifest_read(struct ary_dir *dir, struct ary_backup_manifest *out,
					 struct ary_error *err)
{
	struct ary_line_reader reader;
	struct ary_file *file;
	uint64_t size;
	enum ary_status status = ary_gzip_file_open(dir, ARY_BACKUP_MANIFEST, 0, &file, err);

	if (status == ARY_NOT_FOUND)
		status =
			ary_gzip_file_open(dir, ARY_BACKUP_MANIFEST ARY_GZIP_SUFFIX, 0, &file, err);
	if (status != ARY_OK)
		return status;
	status = ary_file_size(file, &size, err);
	if (status == ARY_OK)
		status = ary_line_reader_open(&reader, file, ARY_BACKUP_MANIFEST, 0, size, err);
	if (status == ARY_OK) {
		status = read_shards(&reader, out, err);
		ary_line_reader_close(&reader);
	}
	(void)ary_file_close(file, NULL);
	if (status != ARY_OK)
		ary_backup_manifest_release(out);
	return status;
}

/* ---- Writing ---- */

/* Released versions take all that follows "owns" as its value. They only print it, and compare it
 * with "[]". So the numbering stands last, and a shard without keys has none. */
static bool append_shard(const struct ary_backup_manifest *manifest, size_t i, struct ary_buf *out)
{
	const struct ary_backup_shard *shard = &manifest->shards[i];
	size_t start = out->size;

	return ary_buf_printf(out,
			      "{\"shard\":%" PRIu64 ",\"store\":%" PRIu64 ",\"seq\":%" PRIu64
			      ",\"file\":\"%s\",",
			      shard->id, shard->store, shard->seq,
			      (const char *)shard->file.data) &&
	       ary_json_string_append_member(out, "urls",
					     ary_bytes_of((const char *)shard->urls.data)) &&
	       ary_buf_printf(out, ",\"owns\":%s", (const char *)shard->owns.data) &&
	       (!ary_backup_shard_owns_keys(shard) ||
		ary_buf_printf(out, ",\"line\":%zu,\"lines\":%zu", i + 1, manifest->count)) &&
	       ary_backup_metadata_end_line(out, start);
}

enum ary_status ary_backup_manifest_write(struct ary_dir *dir,
					  const struct ary_backup_manifest *manifest,
					  struct ary_error *err)
{
	struct ary_buf text = {.size = 0};
	bool done = true;

	for (size_t i = 0; done && i < manifest->count; i++)
		done = append_shard(manifest, i, &text);
	enum ary_status status =
		done ? ary_backup_metadata_stage(dir, ary_buf_view(&text), err)
		     : ary_fail(err, ARY_NO_MEMORY, "no memory for " ARY_BACKUP_MANIFEST);
	ary_buf_release(&text);
	return status == ARY_OK ? ary_backup_metadata_commit(dir, ARY_BACKUP_MANIFEST, err)
				: status;
}

/* ---- The shards ---- */

const struct ary_backup_shard *ary_backup_manifest_find(const struct ary_backup_manifest *manifest,
							uint64_t id)
{
	for (size_t i = 0; i < manifest->count; i++)
		if (manifest->shards[i].id == id)
			return &manifest->shards[i];
	return NULL;
}

void ary_backup_manifest_release(struct ary_backup_manifest *manifest)
{
	while (manifest->count > 0) {
		struct ary_backup_shard *shard = &manifest->shards[--manifest->count];

		ary_buf_release(&shard->file);
		ary_buf_release(&shard->urls);
		ary_buf_release(&shard->owns);
	}
}

enum ary_status ary_backup_shard_open(const struct ary_config *config,
				      const struct ary_backup_shard *shard, bool is_for_writing,
				      struct ary_backup_folder *out, struct ary_error *err)
{
	char name[sizeof("shard-18446744073709551615-18446744073709551615")];
	const struct ary_backup_folder_options options = {
		.env = ary_env_posix(),
		.path = config->arguments[0],
		.subfolder = name,
		.is_for_writing = is_for_writing,
		.wait_ms = config->timeout_ms,
	};

	if (shard->store == shard->id)
		snprintf(name, sizeof(name), "shard-%" PRIu64, shard->id);
	else
		snprintf(name, sizeof(name), "shard-%" PRIu64 "-%" PRIu64, shard->id, shard->store);
	return ary_backup_folder_open(&options, out, err);
}

bool ary_backup_shard_owns_keys(const struct ary_backup_shard *shard)
{
	return strcmp((const char *)shard->owns.data, "[]") != 0;
}

static bool is_same_address(const char *a, const char *b, bool any_scheme)
{
	return any_scheme ? strcmp(a + strcspn(a, ":"), b + strcspn(b, ":")) == 0
			  : strcmp(a, b) == 0;
}

bool ary_backup_shard_was_at(const struct ary_backup_shard *shard, const char *urls,
			     bool any_scheme)
{
	struct ary_address_set a = {.count = 0};
	struct ary_address_set b = {.count = 0};
	bool is_found = false;

	if (ary_address_set_parse(urls, &a, NULL) == ARY_OK &&
	    ary_address_set_parse((const char *)shard->urls.data, &b, NULL) == ARY_OK)
		for (size_t i = 0; i < a.count * b.count && !is_found; i++)
			is_found = is_same_address(a.urls[i / b.count].base,
						   b.urls[i % b.count].base, any_scheme);
	ary_address_set_release(&a);
	ary_address_set_release(&b);
	return is_found;
}

void ary_backup_shard_show(const struct ary_backup_shard *shard)
{
	struct ary_error line;

	/* ary_fail makes the text safe to print on a terminal. */
	(void)ary_fail(&line, ARY_NOT_FOUND, "shard %" PRIu64 " was at %s, and owned %s", shard->id,
		       (const char *)shard->urls.data, (const char *)shard->owns.data);
	ary_warn("%s", line.text);
}

/* ---- Successors ---- */

struct search {
	const struct ary_config *config;
	const struct ary_backup_shard *shard;
	const struct ary_backup_folder *own;
	uint64_t successor;
	enum ary_status status;
	struct ary_error *err;
};

/* Whether the restored store with the folder OTHER came after the store of SEARCH. */
static bool is_successor(const struct search *search, const struct ary_backup_folder *other)
{
	const struct ary_backup_file *own = search->own->files;

	if (other->count == 0)
		return false;
	/* Only the first store of a shard has the shard ID as its store ID. */
	if (search->shard->store == search->shard->id)
		return true;
	if (search->own->count == 0)
		return false;
	/* The times in the names are all from this host's clock, but have only seconds. */
	return other->files->begun_ms != own->begun_ms
		       ? other->files->begun_ms > own->begun_ms
		       : other->files->last.time_ms > own->last.time_ms;
}

static bool consider(void *context, const char *name)
{
	struct search *search = context;
	struct ary_backup_shard other = {.id = search->shard->id};
	char start[sizeof("shard--") + ARY_U64_DIGITS_MAX];
	size_t size = (size_t)snprintf(start, sizeof(start), "shard-%" PRIu64 "-", other.id);
	struct ary_backup_folder folder = {0};

	if (strncmp(name, start, size) != 0 ||
	    !ary_parse_u64(ary_bytes_of(name + size), &other.store) ||
	    other.store == search->shard->store)
		return true;
	search->status = ary_backup_shard_open(search->config, &other, false, &folder, search->err);
	if (search->status != ARY_OK)
		return false;
	if (is_successor(search, &folder))
		search->successor = other.store;
	ary_backup_folder_close(&folder);
	return search->successor == 0;
}

enum ary_status ary_backup_shard_find_successor(const struct ary_config *config,
						struct ary_dir *dir,
						const struct ary_backup_shard *shard,
						const struct ary_backup_folder *own,
						uint64_t *store_out, struct ary_error *err)
{
	struct search search = {.config = config, .shard = shard, .own = own, .err = err};
	enum ary_status status = ary_dir_list(dir, consider, &search, err);

	*store_out = search.successor;
	return search.status != ARY_OK ? search.status : status;
}
