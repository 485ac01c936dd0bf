/* SPDX-License-Identifier: MIT */
#include "app/import/conversion.h"

#include <inttypes.h>
#include <stdio.h>

#include "app/formats/folder.h"
#include "app/import/detect.h"
#include "app/import/import_text.h"
#include "app/options/console.h"
#include "base/alloc.h"
#include "base/charclass.h"
#include "base/hash.h"
#include "change/restoring.h"
#include "log/placement_map.h"

enum { READ_BYTES = 64 * 1024, SHOWN_KEY_BYTES = 60, WHERE_BYTES = 96 };

/* An item of a file's `large_sets`. Its key follows it. */
struct large_set {
	uint64_t number; /* as `sets` counts */
	uint64_t upload;
	size_t key_bytes;
};

struct ary_conversion {
	struct ary_import_files *files;
	struct ary_import_file *file;
	struct ary_reader reader;
	struct ary_importer *checker; /* only in the first pass */
	uint64_t wanted_line;	      /* the pass ends at the Set of this change line; 0: none */
	char where[WHERE_BYTES]; /* of an error, to follow the path; empty: the reader's line */
	/* The input. */
	struct ary_import_text text;
	bool is_open;
	struct ary_utf8 utf8;
	uint64_t newlines;
	uint64_t returns; /* old Mac files end their lines with these */
	uint8_t buffer[READ_BYTES];
	/* The output. */
	ary_conversion_visitor visit; /* NULL: `lines` gets the changes */
	void *visit_context;
	bool has_lost_skip; /* for lack of memory, `skipped` of the files is incomplete */
	struct ary_buf key;
	struct ary_buf lines;
	struct ary_bytes unread; /* of `lines` */
	uint64_t line_count;
	uint64_t value_bytes;
	uint64_t sets; /* counted through all files */
	uint32_t keys_crc;
	bool has_dialect;	     /* the reader has called `note_dialect` */
	struct ary_bytes large_sets; /* the rest of the file's; empty in the first pass */
};

/* ---- The reader's input ---- */

static void set_line(struct ary_conversion *conversion, uint64_t line)
{
	(void)snprintf(conversion->where, sizeof(conversion->where), ", line %" PRIu64, line);
}

static void count_lines(struct ary_conversion *conversion, struct ary_bytes text)
{
	uint64_t newlines = 0, returns = 0;

	for (size_t i = 0; i < text.size; i++) {
		newlines += text.data[i] == '\n';
		returns += text.data[i] == '\r';
	}
	conversion->newlines += newlines;
	conversion->returns += returns;
}

/* TEXT is the next chunk, which is not UTF-8, or the empty end inside a character. */
static enum ary_status refuse_text(struct ary_conversion *conversion, struct ary_bytes text,
				   struct ary_error *err)
{
	size_t size = 0;

	while (size < text.size &&
	       ary_utf8_update(&conversion->utf8, (struct ary_bytes){text.data + size, 1},
			       ARY_STOPS_NUL))
		size++;
	count_lines(conversion, (struct ary_bytes){text.data, size});
	if (memchr(text.data, '\0', text.size) != NULL)
		return ary_fail(err, ARY_CORRUPT,
				"the file has a NUL byte, so it is not text in UTF-8 or UTF-16; "
				"unpack an archive, or save a spreadsheet as \"CSV UTF-8\"");
	return ary_fail(err, ARY_CORRUPT,
			"the text is not UTF-8; save it as UTF-8, or convert it from its encoding, "
			"for example: iconv -f WINDOWS-1252 -t UTF-8 FILE >NEW-FILE");
}

static enum ary_status read_text(void *context, struct ary_bytes *out, struct ary_error *err)
{
	struct ary_conversion *conversion = context;
	struct ary_utf8 utf8 = conversion->utf8;
	enum ary_status status = ARY_OK;

	*out = (struct ary_bytes){conversion->buffer, 0};
	if (!conversion->is_open)
		status = ary_import_text_open(conversion->file, &conversion->text, err);
	if (status != ARY_OK)
		return status;
	conversion->is_open = true;
	status = ary_import_text_read(&conversion->text, conversion->buffer, READ_BYTES, &out->size,
				      err);
	if (status == ARY_OK &&
	    (!ary_utf8_update(&utf8, *out, ARY_STOPS_NUL) || (out->size == 0 && utf8.more > 0)))
		status = refuse_text(conversion, *out, err);
	if (status != ARY_OK) {
		set_line(conversion, ary_max_u64(conversion->newlines, conversion->returns) + 1);
		return status;
	}
	conversion->utf8 = utf8;
	count_lines(conversion, *out);
	return ARY_OK;
}

/* ---- The reader's output ---- */

static void omit(void *context, const char *what, struct ary_bytes name)
{
	struct ary_conversion *conversion = context;

	if (conversion->checker != NULL)
		ary_omissions_add(&conversion->files->omissions, what, name);
}

static void note_dialect(void *context, struct ary_bytes name)
{
	struct ary_conversion *conversion = context;

	conversion->has_dialect = true;
	if (conversion->checker != NULL)
		ary_console_name("aryavarth: Docker Compose reads this variable differently", name);
}

static enum ary_status checker_error(struct ary_conversion *conversion, struct ary_error *err)
{
	struct ary_importer_report report;

	ary_importer_report(conversion->checker, &report);
	*err = report.error;
	return err->status;
}

static enum ary_status put_line(struct ary_conversion *conversion, const struct ary_change *change,
				struct ary_error *err)
{
	enum ary_importer_state state;

	if (conversion->visit != NULL)
		return conversion->visit(conversion->visit_context, change, conversion->sets, err);
	if (!ary_change_encode(change, &conversion->lines))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a value");
	conversion->line_count++;
	conversion->value_bytes += change->value.size;
	if (conversion->checker == NULL)
		return ARY_OK;

	struct ary_bytes line = ary_buf_view(&conversion->lines);
	while ((state = ary_importer_push(conversion->checker, &line)) == ARY_IMPORTER_FULL)
		ary_importer_wait(conversion->checker);
	conversion->lines.size = 0;
	return state == ARY_IMPORTER_FAILED ? checker_error(conversion, err) : ARY_OK;
}

/* Moves the value of SET to Part lines, because a server with little memory takes no long line. */
static enum ary_status put_parts(struct ary_conversion *conversion, struct ary_change *set,
				 struct ary_error *err)
{
	struct ary_change part = {.op = ARY_CHANGE_PART, .upload = ARY_SEQ_MAX};
	enum ary_status status = ARY_OK;

	set->large = (struct ary_record_large){.upload = part.upload,
					       .part_bytes = ARY_RECORD_PART_BYTES_MAX,
					       .size = set->value.size};
	while (status == ARY_OK && set->value.size > 0) {
		part.part = set->large.count++;
		part.value.data = set->value.data;
		part.value.size = (size_t)ary_min_u64(set->value.size, ARY_RECORD_PART_BYTES_MAX);
		set->value = ary_bytes_skip(set->value, part.value.size);
		status = put_line(conversion, &part, err);
	}
	return status;
}

/* Applies --strip-prefix and --prefix to KEY, which then borrows from CONVERSION. */
static enum ary_status rename_key(struct ary_conversion *conversion, struct ary_bytes *key,
				  struct ary_error *err)
{
	const struct ary_config *config = conversion->files->config;
	const struct ary_bytes stripped = ary_bytes_of(config->strip_prefix);

	if (key->size == 0)
		return ary_fail(err, ARY_INVALID, "the key is empty");
	if (!ary_bytes_start_with(*key, stripped))
		return ary_fail(err, ARY_INVALID, "the key does not begin with --strip-prefix");
	conversion->key.size = 0;
	if (!ary_buf_append(&conversion->key, ary_bytes_of(config->import_prefix)) ||
	    !ary_buf_append(&conversion->key, ary_bytes_skip(*key, stripped.size)))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a key");
	*key = ary_buf_view(&conversion->key);
	return key->size > 0 ? ARY_OK
			     : ary_fail(err, ARY_INVALID, "--strip-prefix leaves an empty key");
}

/* The first pass of --sync: notes that the stored value of KEY must stay. */
static void skip(void *context, struct ary_bytes key)
{
	struct ary_conversion *conversion = context;
	const struct ary_entry entry = {.seq = conversion->file->format == ary_folder_format()};
	struct ary_index *skipped = conversion->files->skipped;
	struct ary_entry old;
	bool had;

	if (conversion->checker == NULL || skipped == NULL)
		return;
	enum ary_status status = rename_key(conversion, &key, NULL);
	if (status == ARY_OK && key.size <= ARY_INDEX_KEY_BYTES_MAX)
		status = ary_index_put(skipped, key, &entry, &had, &old);
	conversion->has_lost_skip = conversion->has_lost_skip || status == ARY_NO_MEMORY;
}

static bool is_reserved(const struct ary_change *set)
{
	return ary_bytes_equal(set->key, ary_bytes_of(ARY_PLACEMENT_KEY)) ||
	       ary_restoring_is_flag(set->key, set->value);
}

/* The first pass: notes that KEY has the latest Set. */
static enum ary_status note_key(struct ary_conversion *conversion, struct ary_bytes key,
				struct ary_error *err)
{
	const struct ary_entry entry = {.seq = conversion->sets,
					.location.offset = conversion->reader.line};
	const struct ary_import_file *file = conversion->file;
	struct ary_entry old;
	bool had;

	if (ary_index_put(conversion->files->keys, key, &entry, &had, &old) != ARY_OK)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for so many keys; split the file");
	if (had && old.seq > file->sets_before && !file->format->allows_repeats)
		return ary_fail(err, ARY_INVALID,
				"the key is repeated: line %" PRIu64 " has it too",
				old.location.offset);
	return ARY_OK;
}

/* The first pass: notes the key of SET for its Parts, which precede it and have no key. */
static enum ary_status note_large_set(struct ary_conversion *conversion,
				      const struct ary_change *set, struct ary_error *err)
{
	const struct large_set item = {conversion->sets, set->large.upload, set->key.size};
	struct ary_buf *all = &conversion->file->large_sets;

	if (!ary_buf_append(all, (struct ary_bytes){(const uint8_t *)&item, sizeof(item)}) ||
	    !ary_buf_append(all, set->key))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for so many keys; split the file");
	return ARY_OK;
}

/* Whether KEY has a Set after the one with NUMBER. Always false in the first pass. */
static bool is_replaced(struct ary_conversion *conversion, struct ary_bytes key, uint64_t number)
{
	struct ary_entry last;

	return conversion->checker == NULL && ary_index_get(conversion->files->keys, key, &last) &&
	       last.seq > number;
}

/* Whether PART belongs to the next large Set, and that Set will be left out. */
static bool is_part_replaced(struct ary_conversion *conversion, const struct ary_change *part)
{
	struct ary_bytes *rest = &conversion->large_sets;
	struct large_set item;

	for (; rest->size > 0; *rest = ary_bytes_skip(*rest, sizeof(item) + item.key_bytes)) {
		memcpy(&item, rest->data, sizeof(item));
		const struct ary_bytes key = {rest->data + sizeof(item), item.key_bytes};

		if (item.number > conversion->sets)
			return item.upload == part->upload &&
			       is_replaced(conversion, key, item.number);
	}
	return false;
}

static enum ary_status put_set(struct ary_conversion *conversion, const struct ary_change *change,
			       struct ary_error *err)
{
	struct ary_change set = *change;
	enum ary_status status = is_reserved(&set) ? ARY_OK : rename_key(conversion, &set.key, err);

	if (status != ARY_OK)
		return status;
	if (is_reserved(&set)) {
		ary_reader_skip(&conversion->reader, "internal keys of a store", change->key);
		return ARY_OK;
	}
	set.has_if_seq = conversion->files->config->import_if_absent;
	conversion->sets++;
	conversion->keys_crc =
		ary_crc32c_more(conversion->keys_crc + 1, set.key.data, set.key.size);
	/* The store holds memory for Parts until it gets their Set. So a large Set is left out only
	 * where it would prevent the later one, and then its Parts are left out too. */
	if ((set.large.count == 0 || set.has_if_seq) &&
	    is_replaced(conversion, set.key, conversion->sets))
		return ARY_OK;
	if (set.large.count > 0 && set.has_if_seq && conversion->checker != NULL)
		status = note_large_set(conversion, &set, err);
	else if (set.value.size > ARY_RECORD_PART_BYTES_MAX)
		status = put_parts(conversion, &set, err);
	if (status == ARY_OK)
		status = put_line(conversion, &set, err);
	if (status == ARY_OK && conversion->checker != NULL)
		status = note_key(conversion, set.key, err);
	if (conversion->wanted_line > 0 && conversion->line_count >= conversion->wanted_line)
		return ary_fail(err, ARY_CANCELLED, "the line is found");
	return status;
}

/* Returns how many leading bytes of KEY fit a message, and cannot control a terminal. */
static size_t shown_span(struct ary_bytes key)
{
	key.size = (size_t)ary_min_u64(key.size, SHOWN_KEY_BYTES);
	key.size = ary_utf8_span(key, ARY_STOPS_JSON);
	for (size_t i = 0; i < key.size; i++) {
		if (key.data[i] == 0xc2 && key.data[i + 1] < 0xa0)
			return i;
	}
	return key.size;
}

static enum ary_status yield(void *context, const struct ary_change *change, struct ary_error *err)
{
	struct ary_conversion *conversion = context;

	if (change->op == ARY_CHANGE_PART)
		return is_part_replaced(conversion, change) ? ARY_OK
							    : put_line(conversion, change, err);
	enum ary_status status = put_set(conversion, change, err);
	if (status == ARY_OK)
		return ARY_OK;
	if (conversion->reader.line > 0)
		set_line(conversion, conversion->reader.line);

	const struct ary_bytes key = change->key;
	const size_t used = strlen(conversion->where);
	const size_t shown = shown_span(key);
	if (shown > 0)
		(void)snprintf(conversion->where + used, WHERE_BYTES - used, ", key %.*s%s",
			       (int)shown, (const char *)key.data, shown < key.size ? "..." : "");
	return status;
}

/* ---- The passes ---- */

struct ary_conversion *ary_conversion_open(struct ary_import_files *files,
					   struct ary_import_file *file)
{
	struct ary_conversion *conversion = ARY_NEW(struct ary_conversion);

	conversion->files = files;
	conversion->file = file;
	conversion->sets = file->sets_before;
	conversion->large_sets = ary_buf_view(&file->large_sets);
	conversion->reader = (struct ary_reader){
		.path = file->path,
		.key_name = files->key_name,
		.value_name = files->value_name,
		.now_ms = files->now_ms,
		.read = read_text,
		.yield = yield,
		.omit = omit,
		.skip = skip,
		.note_dialect = note_dialect,
		.context = conversion,
	};
	return conversion;
}

/* Replaces `lines` by those of the reader's next step. */
static enum ary_status step(struct ary_conversion *conversion, struct ary_error *err)
{
	conversion->lines.size = 0;
	enum ary_status status =
		ary_reader_step(conversion->file->format, &conversion->reader, err);
	conversion->unread = ary_buf_view(&conversion->lines);
	if (status == ARY_OK && conversion->has_lost_skip)
		status = ary_fail(err, ARY_NO_MEMORY, "no memory for so many skipped entries");
	if (status != ARY_OK && conversion->where[0] == '\0' && conversion->is_open &&
	    conversion->reader.line > 0)
		set_line(conversion, conversion->reader.line);
	return status;
}

uint64_t ary_conversion_offset(const struct ary_conversion *conversion)
{
	return conversion->is_open ? conversion->text.offset : conversion->value_bytes;
}

static enum ary_status create_keys(struct ary_import_files *files, struct ary_error *err)
{
	struct ary_hash_secret secret;
	enum ary_status status =
		ary_random(ary_env_posix(), secret.bytes, sizeof(secret.bytes), err);

	if (status == ARY_OK) {
		files->keys = ary_index_create(&secret);
		/* The keys need no order, so the bulk load never ends. */
		ary_index_bulk_begin(files->keys, 0);
		if (files->config->import_sync)
			files->skipped = ary_index_create(&secret);
	}
	return status;
}

/* Ends the first pass. ERR is NULL if the file is valid. */
static void print_verdict(const struct ary_conversion *conversion, const struct ary_error *err)
{
	const struct ary_import_file *file = conversion->file;
	const bool is_detected = file->is_foreign && conversion->is_open &&
				 !conversion->files->config->is_set[ARY_OPTION_import_format];

	if (err != NULL)
		ary_warn("%s%s: %s; nothing was applied", file->path, conversion->where, err->text);
	if (err != NULL && is_detected)
		ary_warn("%s was read as %s; for another format, " ARY_DETECT_HINT, file->path,
			 file->format->name);
	else if (conversion->has_dialect)
		ary_warn("%s was read as npm's dotenv reads it; --format compose replaces "
			 "references and escapes as Docker Compose does",
			 file->path);
}

enum ary_exit ary_conversion_check(struct ary_import_files *files, struct ary_import_file *file,
				   const struct ary_importer_options *options)
{
	struct ary_error err;
	enum ary_status status = files->keys != NULL ? ARY_OK : create_keys(files, &err);

	file->sets_before = files->sets;
	struct ary_conversion *conversion = ary_conversion_open(files, file);
	if (status == ARY_OK)
		status = ary_importer_open(options, &conversion->checker, &err);
	while (status == ARY_OK && !conversion->reader.is_done) {
		status = step(conversion, &err);
		ary_console_progress("checking", ary_conversion_offset(conversion), file->size);
	}
	ary_console_clear_progress();
	print_verdict(conversion, status == ARY_OK ? NULL : &err);
	file->size = ary_conversion_offset(conversion);
	file->keys_crc = conversion->keys_crc;
	files->sets = conversion->sets;
	ary_conversion_close(conversion);
	return status == ARY_OK ? ARY_EXIT_OK : ARY_EXIT_STORE;
}

/* At the end of a later pass: fails unless the file had the keys of the first pass. */
static enum ary_status check_keys(const struct ary_conversion *conversion, struct ary_error *err)
{
	if (conversion->keys_crc == conversion->file->keys_crc)
		return ARY_OK;
	return ary_fail(err, ARY_IO, "%s has changed during the import: import it again",
			conversion->file->path);
}

enum ary_status ary_conversion_read(struct ary_conversion *conversion, struct ary_span out,
				    size_t *got_out, struct ary_error *err)
{
	const struct ary_import_file *file = conversion->file;
	struct ary_bytes *unread = &conversion->unread;

	*got_out = 0;
	while (*got_out < out.size && (unread->size > 0 || !conversion->reader.is_done)) {
		const size_t size = (size_t)ary_min_u64(unread->size, out.size - *got_out);

		if (size > 0) {
			memcpy(out.data + *got_out, unread->data, size);
			*unread = ary_bytes_skip(*unread, size);
			*got_out += size;
		} else if (step(conversion, err) != ARY_OK) {
			return ary_error_wrap(err, err->status, "%s%s", file->path,
					      conversion->where);
		}
	}
	return *got_out == 0 ? check_keys(conversion, err) : ARY_OK;
}

enum ary_status ary_conversion_visit(struct ary_import_files *files, struct ary_import_file *file,
				     ary_conversion_visitor visit, void *context,
				     struct ary_error *err)
{
	struct ary_conversion *conversion = ary_conversion_open(files, file);
	enum ary_status status = ARY_OK;

	conversion->visit = visit;
	conversion->visit_context = context;
	while (status == ARY_OK && !conversion->reader.is_done)
		status = step(conversion, err);
	status = status == ARY_OK
			 ? check_keys(conversion, err)
			 : ary_error_wrap(err, status, "%s%s", file->path, conversion->where);
	ary_conversion_close(conversion);
	return status;
}

void ary_conversion_locate(struct ary_import_files *files, struct ary_import_file *file,
			   uint64_t line, struct ary_error *err)
{
	struct ary_conversion *conversion = ary_conversion_open(files, file);
	enum ary_status status = ARY_OK;
	struct ary_error end;

	conversion->wanted_line = line;
	while (status == ARY_OK && !conversion->reader.is_done)
		status = step(conversion, &end);
	ary_error_wrap(err, err->status, "%s%s", file->path,
		       status == ARY_CANCELLED ? conversion->where : "");
	ary_conversion_close(conversion);
}

void ary_conversion_close(struct ary_conversion *conversion)
{
	if (conversion == NULL)
		return;
	ary_reader_release(conversion->file->format, &conversion->reader);
	ary_importer_close(conversion->checker);
	ary_import_text_release(&conversion->text);
	ary_buf_release(&conversion->key);
	ary_buf_release(&conversion->lines);
	free(conversion);
}
