/* SPDX-License-Identifier: MIT */
#include "app/import/import_files.h"

#include <string.h>

#include "app/options/console.h"
#include "base/alloc.h"
#include "env/input.h"
#include "log/filename.h"

enum { HEAD_BYTES = 1024 * 1024, READ_BYTES = 64 * 1024 };

bool ary_import_files_are_rewritten(const struct ary_config *config)
{
	return config->is_set[ARY_OPTION_import_prefix] ||
	       config->is_set[ARY_OPTION_strip_prefix] || config->import_if_absent;
}

static bool needs_two_passes(const struct ary_config *config)
{
	return ary_import_files_are_rewritten(config) || config->is_set[ARY_OPTION_import_format] ||
	       config->is_set[ARY_OPTION_key_name] || config->is_set[ARY_OPTION_value_name];
}

static enum ary_status append(struct ary_import_file *file, struct ary_bytes bytes,
			      struct ary_error *err)
{
	file->size += bytes.size;
	if (file->size <= HEAD_BYTES)
		return ary_buf_append(&file->head, bytes)
			       ? ARY_OK
			       : ary_fail(err, ARY_NO_MEMORY, "no memory to read a pipe");
	file->has_rest = file->has_rest || ary_temp_file_open(&file->rest, err) == ARY_OK;
	return file->has_rest ? ary_temp_file_append(&file->rest, bytes, err) : err->status;
}

static enum ary_status copy(struct ary_import_file *file, struct ary_error *err)
{
	static uint8_t buffer[READ_BYTES];
	struct ary_input *input = NULL;
	enum ary_status status = ary_input_open(file->path, &input, err);
	size_t got = 1;

	while (status == ARY_OK && got > 0) {
		status = ary_input_read(input, buffer, sizeof(buffer), &got, err);
		if (status == ARY_OK)
			status = append(file, (struct ary_bytes){buffer, got}, err);
		ary_console_progress("reading", file->size, 0);
	}
	ary_console_clear_progress();
	ary_input_close(input);
	file->is_copied = file->is_repeatable = true;
	return status;
}

static const char *name_of(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash != NULL ? slash + 1 : path;
}

/* Whether PATH is named like a segment. If so, sets *OUT to the segment's number. */
static bool is_segment(const char *path, uint64_t *out)
{
	return ary_filename_parse(name_of(path), out) == ARY_FILENAME_SEGMENT;
}

static const char *without_dot(const char *path)
{
	while (path[0] == '.' && path[1] == '/')
		path += 2;
	return path;
}

/* Whether both paths seem to be in the same folder. */
static bool are_in_same_folder(const char *path, const char *other)
{
	path = without_dot(path);
	other = without_dot(other);

	size_t folder_size = (size_t)(name_of(path) - path);
	return (size_t)(name_of(other) - other) == folder_size &&
	       memcmp(path, other, folder_size) == 0;
}

/* One step of an insertion sort: appends PATH to the COUNT FILES. A segment then moves before the
 * newer segments of its folder, but not past a segment of another folder. A shell expands *.log to
 * 10.log 2.log, and old values would replace newer ones. */
static void insert_path(struct ary_import_file *files, size_t count, const char *path)
{
	struct ary_import_file *slot = &files[count];
	uint64_t segment, other;

	for (size_t i = is_segment(path, &segment) ? count : 0; i-- > 0;) {
		if (!is_segment(files[i].path, &other))
			continue;
		if (other <= segment || !are_in_same_folder(path, files[i].path))
			break;
		slot->path = files[i].path;
		slot = &files[i];
	}
	slot->path = path;
}

enum ary_status ary_import_files_open(const struct ary_config *config, struct ary_import_files *out,
				      struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	*out = (struct ary_import_files){
		.config = config,
		.all = ary_alloc(config->argument_count * sizeof(*out->all)),
		.count = config->argument_count,
		.key_name = config->is_set[ARY_OPTION_key_name] ? config->key_name : NULL,
		.value_name = config->is_set[ARY_OPTION_value_name] ? config->value_name : NULL,
		.now_ms = ary_wall_ms(ary_env_posix()),
		.omissions.names_all = config->import_dry_run,
	};
	for (size_t i = 0; i < out->count; i++)
		insert_path(out->all, i, config->arguments[i]);
	for (size_t i = 0; i < out->count && status == ARY_OK; i++) {
		struct ary_import_file *file = &out->all[i];

		file->is_repeatable = ary_input_repeatable(file->path, &file->size);
		file->is_stream = !file->is_repeatable && !needs_two_passes(config);
		if (!file->is_repeatable && (!file->is_stream || config->import_dry_run))
			status = copy(file, err);
	}
	return status;
}

bool ary_import_files_are_env(const struct ary_import_files *files)
{
	for (size_t i = 0; i < files->count; i++) {
		if (files->all[i].format == NULL || files->all[i].format->is_variable == NULL)
			return false;
	}
	return true;
}

static bool is_skipped(const struct ary_import_files *files, struct ary_bytes key)
{
	struct ary_entry entry;

	if (files->skipped == NULL)
		return false;
	for (size_t size = strlen(files->config->import_prefix) + 1; size < key.size; size++) {
		if (key.data[size] == '/' &&
		    ary_index_get(files->skipped, (struct ary_bytes){key.data, size}, &entry) &&
		    entry.seq == 1)
			return true;
	}
	return ary_index_get(files->skipped, key, &entry);
}

bool ary_import_files_lack(const struct ary_import_files *files, struct ary_bytes key)
{
	const struct ary_bytes name = ary_bytes_skip(key, strlen(files->config->import_prefix));
	struct ary_entry entry;

	if (ary_index_get(files->keys, key, &entry) || is_skipped(files, key))
		return false;
	for (size_t i = 0; i < files->count; i++) {
		const struct ary_format *format = files->all[i].format;

		if (format->is_variable == NULL || format->is_variable(name))
			return true;
	}
	return false;
}

enum ary_status ary_import_file_read_copy(struct ary_import_file *file, uint64_t offset,
					  struct ary_span out, size_t *got_out,
					  struct ary_error *err)
{
	if (offset >= file->head.size)
		return ary_temp_file_read_some(&file->rest, offset - file->head.size, out, got_out,
					       err);
	*got_out = (size_t)ary_min_u64(file->head.size - offset, out.size);
	memcpy(out.data, file->head.data + offset, *got_out);
	return ARY_OK;
}

void ary_import_files_release(struct ary_import_files *files)
{
	for (size_t i = 0; i < files->count; i++) {
		ary_buf_release(&files->all[i].head);
		ary_buf_release(&files->all[i].large_sets);
		if (files->all[i].has_rest)
			ary_temp_file_close(&files->all[i].rest);
	}
	free(files->all);
	ary_index_destroy(files->keys);
	ary_index_destroy(files->skipped);
	ary_omissions_release(&files->omissions);
}
