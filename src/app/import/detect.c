/* SPDX-License-Identifier: MIT */
#include "app/import/detect.h"

#include "app/formats/change_lines.h"
#include "app/formats/cloudflare.h"
#include "app/formats/compose.h"
#include "app/formats/consul.h"
#include "app/formats/csv.h"
#include "app/formats/env.h"
#include "app/formats/etcd.h"
#include "app/formats/folder.h"
#include "app/formats/json.h"
#include "app/formats/json_detect.h"
#include "app/import/import_text.h"
#include "app/options/console.h"
#include "base/charclass.h"
#include "change/format_hint.h"
#include "env/env.h"
#include "log/filename.h"

enum { HEAD_BYTES = 64 * 1024 };

static const char *const csv_suffixes[] = {"csv", "tsv", NULL};
static const char *const env_suffixes[] = {"env", NULL};
static const char *const json_suffixes[] = {"json", NULL};
static const char *const lines_suffixes[] = {"jsonl", "ndjson", NULL};
static const char *const yaml_suffixes[] = {"yaml", "yml", NULL};
/* These have NAME=VALUE too, but their own rules for quotes and escapes. */
static const char *const unlike_env_suffixes[] = {"properties", "ini", "toml",	"tfvars", "conf",
						  "cfg",	"sh",  "envrc", NULL};

static uint8_t buffer[HEAD_BYTES];

const struct ary_format *ary_detect_named(const char *name)
{
	static const struct ary_format *(*const formats[])(void) = {
		ary_env_format,	   ary_compose_format, ary_csv_format,	  ary_json_format,
		ary_folder_format, ary_etcd_format,    ary_consul_format, ary_cloudflare_format,
	};

	for (size_t i = 0; i < sizeof(formats) / sizeof(formats[0]); i++) {
		if (ary_bytes_are_caseless(ary_bytes_of(name), formats[i]()->name))
			return formats[i]();
	}
	return NULL;
}

/* Whether FILE is blank, or its first object is a change. That object may be longer than any
 * head. */
static bool begins_with_change(struct ary_import_file *file)
{
	struct ary_change_lines lines = {.lines_before = 0};
	struct ary_bytes chunk = {.size = 0};
	struct ary_import_text text;
	struct ary_error err;
	enum ary_status status = ary_import_text_open(file, &text, &err);
	bool has_ended = false;

	while (status == ARY_OK && !has_ended && ary_bytes_skip_space(lines.line).size == 0) {
		if (chunk.size == 0) {
			chunk.data = buffer;
			status = ary_import_text_read(&text, buffer, HEAD_BYTES, &chunk.size, &err);
			has_ended = chunk.size == 0;
		}
		if (status == ARY_OK)
			status = ary_change_lines_next(&lines, &chunk, &err);
	}
	ary_change_lines_release(&lines);
	ary_import_text_release(&text);
	return status == ARY_OK;
}

/* Returns the start of FILE, with `?` for bytes that are not UTF-8. The check reports all
 * errors. */
static struct ary_bytes read_head(struct ary_import_file *file)
{
	struct ary_bytes head = {buffer, 0};
	struct ary_import_text text;
	struct ary_error err;
	size_t got = ary_import_text_open(file, &text, &err) == ARY_OK;

	while (got > 0 && head.size < HEAD_BYTES &&
	       ary_import_text_read(&text, buffer + head.size, HEAD_BYTES - head.size, &got,
				    &err) == ARY_OK)
		head.size += got;
	ary_import_text_release(&text);
	for (size_t at = ary_utf8_span(head, ARY_STOPS_NONE); at < head.size;
	     at += ary_utf8_span(ary_bytes_skip(head, at), ARY_STOPS_NONE))
		buffer[at] = '?';
	return head;
}

/* Whether one of WORDS, which end with NULL, follows a dot in the last name of PATH, as "env" does
 * in .env.local. */
static bool has_suffix(const char *path, const char *const *words)
{
	const char *slash = strrchr(path, '/');
	struct ary_bytes rest;

	(void)ary_bytes_cut(ary_bytes_of(slash != NULL ? slash : path), '.', &rest);
	while (rest.size > 0) {
		const struct ary_bytes suffix = ary_bytes_cut(rest, '.', &rest);

		for (size_t i = 0; words[i] != NULL; i++) {
			if (ary_bytes_are_caseless(suffix, words[i]))
				return true;
		}
	}
	return false;
}

static enum ary_status detect_json(struct ary_import_file *file, struct ary_bytes head,
				   bool has_names, struct ary_error *err)
{
	enum ary_status status = ary_json_detect_format(head, has_names, &file->format, err);

	if (file->format == ary_json_format() && !has_names &&
	    has_suffix(file->path, lines_suffixes))
		return ary_fail(err, ARY_INVALID,
				"the file has one record; add --key FIELD to store it, "
				"or --format json to store its members");
	return status;
}

/* Whether NAME may be a backup or a segment. */
static bool is_store_file(const char *name)
{
	uint64_t segment;

	return has_suffix(name, lines_suffixes) ||
	       ary_filename_parse(name, &segment) == ARY_FILENAME_SEGMENT;
}

/* Returns what the file PATH of no known format seems to be, and what to do, or NULL. */
static const char *guess(const char *path, struct ary_bytes head)
{
	if (has_suffix(path, yaml_suffixes))
		return "YAML; convert it to JSON first";
	if (has_suffix(path, unlike_env_suffixes))
		return "a file with its own rules for quotes; if all lines are plain NAME=VALUE, "
		       "add --format env";
	return head.data[0] == '[' ? NULL : ary_format_hint(ary_bytes_cut(head, '\n', &head));
}

/* UNSUPPORTED: FILE has no known format, and ERR says what it seems to be. */
static enum ary_status detect_text(const struct ary_import_files *files,
				   struct ary_import_file *file, struct ary_error *err)
{
	const bool has_names = files->key_name != NULL || files->value_name != NULL;
	const bool is_named_table = has_suffix(file->path, csv_suffixes);
	const char *slash = strrchr(file->path, '/');
	const char *name = slash != NULL ? slash + 1 : file->path;

	if (!has_names && begins_with_change(file))
		return ARY_OK;
	file->is_foreign = true;

	const struct ary_bytes head = read_head(file);
	const struct ary_bytes start = ary_bytes_skip_space(head);
	if (!is_named_table && start.size > 0 && memchr("{[/", start.data[0], 3) != NULL) {
		enum ary_status status = detect_json(file, head, has_names, err);

		if (status != ARY_OK || file->format != NULL)
			return status;
	}
	if (!is_named_table && (has_suffix(file->path, json_suffixes) ||
				(has_names && has_suffix(file->path, lines_suffixes))))
		file->format = ary_json_format();
	else if (!is_named_table && has_suffix(file->path, env_suffixes))
		file->format = ary_env_format();
	else if (is_named_table || has_names || ary_csv_is_table(head, NULL, NULL))
		file->format = ary_csv_format();
	else if (!has_suffix(file->path, unlike_env_suffixes) &&
		 (ary_env_detect(head) ||
		  ary_bytes_start_with(ary_bytes_of(name), ary_bytes_of(".env"))))
		file->format = ary_env_format();
	/* The check of change lines reports an unreadable file, and a damaged backup or segment. */
	if (file->format != NULL || start.size == 0 || is_store_file(name))
		return ARY_OK;

	const char *hint = guess(file->path, start);
	return ary_fail(err, ARY_UNSUPPORTED, "not a known format%s%s",
			hint != NULL ? ", but " : "", hint != NULL ? hint : "");
}

/* Notes whether NAME may be a backup or a segment. */
static bool note_store_file(void *context, const char *name)
{
	bool *has_store_files = context;

	*has_store_files = is_store_file(name);
	return !*has_store_files;
}

static enum ary_status detect(const struct ary_import_files *files, struct ary_import_file *file,
			      struct ary_error *err)
{
	char *path = ary_input_resolve(file->path);
	bool has_store_files = false;
	struct ary_dir *dir;
	bool is_folder = !file->is_copied &&
			 ary_dir_open(ary_env_posix(), path, false, &dir, err) == ARY_OK;

	free(path);
	if (!is_folder)
		return detect_text(files, file, err);
	enum ary_status status = ary_dir_list(dir, note_store_file, &has_store_files, err);
	ary_dir_close(dir);
	if (status == ARY_OK && has_store_files)
		return ary_fail(
			err, ARY_INVALID,
			"this directory may hold backups or segments; use 'aryavarth restore', "
			"or name the files, or type --format folder to store each file as a value");
	/* `import *` is meant for the files. */
	if (status == ARY_OK && files->count > 1)
		return ary_fail(err, ARY_INVALID,
				"this is a directory; import it alone, or type --format folder");
	file->format = ary_folder_format();
	return status;
}

enum ary_exit ary_detect_format(const struct ary_import_files *files, struct ary_import_file *file)
{
	enum ary_status status = ARY_OK;
	struct ary_error err;

	file->format = ary_detect_named(files->config->import_format);
	if (file->format == NULL && !file->is_stream)
		status = detect(files, file, &err);
	if (status == ARY_UNSUPPORTED) {
		ary_warn("%s, line 1: %s; nothing was applied", file->path, err.text);
		return ary_complain(ARY_EXIT_STORE, "to name the format, " ARY_DETECT_HINT);
	}
	if (status != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s: %s; nothing was applied", file->path,
				    err.text);
	if (file->format == ary_change_lines_format())
		file->format = NULL;
	file->is_foreign = file->format != NULL;
	if ((files->key_name != NULL || files->value_name != NULL) &&
	    file->format != ary_csv_format() && file->format != ary_json_format())
		return ary_complain(ARY_EXIT_USAGE,
				    "%s: --key and --value need --format csv or --format json",
				    file->path);
	if (!file->is_foreign && ary_import_files_are_rewritten(files->config))
		file->format = ary_change_lines_format();
	return ARY_EXIT_OK;
}
