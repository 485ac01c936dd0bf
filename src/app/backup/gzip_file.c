/* SPDX-License-Identifier: MIT */
#include "app/backup/gzip_file.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/gzip.h"
#include "base/number.h"

enum { READ_BYTES = 64 * 1024 };

/* One pass over the compressed bytes. Starts zeroed. */
struct pass {
	struct ary_gunzip *gunzip;
	uint64_t read_bytes;	 /* of the compressed file */
	struct ary_bytes unread; /* read, but not yet decompressed */
	struct ary_buf window;	 /* the latest output */
	uint64_t end;		 /* the decompressed offset after `window` */
	bool has_ended;
};

struct gzip_file {
	struct ary_file base;
	struct ary_file *compressed;
	const char *name;
	uint64_t size; /* decompressed; 0: unknown */
	struct pass pass;
	uint8_t input[READ_BYTES];
};

static void rewind_pass(struct pass *pass)
{
	ary_gunzip_close(pass->gunzip);
	ary_buf_release(&pass->window);
	*pass = (struct pass){.gunzip = NULL};
}

static enum ary_status read_input(struct gzip_file *file, struct ary_error *err)
{
	struct pass *pass = &file->pass;
	size_t got = 0;
	enum ary_status status = ary_file_read_at(file->compressed, pass->read_bytes, file->input,
						  READ_BYTES, &got, err);

	if (status != ARY_OK)
		return status;
	if (got == 0 && !ary_gunzip_is_complete(pass->gunzip))
		return ary_fail(err, ARY_CORRUPT, "%s: the compressed data is cut off", file->name);
	pass->read_bytes += got;
	pass->unread = (struct ary_bytes){file->input, got};
	pass->has_ended = got == 0;
	return ARY_OK;
}

/* Slides the window over the next output, or reads more input. */
static enum ary_status advance(struct gzip_file *file, struct ary_error *err)
{
	struct pass *pass = &file->pass;
	struct ary_buf *window = &pass->window;
	struct ary_bytes text;

	if (pass->gunzip == NULL) {
		pass->gunzip = ary_gunzip_open();
		return pass->gunzip != NULL ? read_input(file, err)
					    : ary_fail(err, ARY_NO_MEMORY, "no memory to unpack");
	}
	enum ary_status status = ary_gunzip_inflate(pass->gunzip, &pass->unread, &text, err);
	if (status != ARY_OK) {
		pass->end += ary_gunzip_dropped_bytes(pass->gunzip);
		return ary_error_wrap(err, status, "%s", file->name);
	}
	if (text.size == 0)
		return read_input(file, err);
	if (window->size > ARY_GZIP_FILE_BACK_BYTES) {
		memmove(window->data, window->data + window->size - ARY_GZIP_FILE_BACK_BYTES,
			ARY_GZIP_FILE_BACK_BYTES);
		window->size = ARY_GZIP_FILE_BACK_BYTES;
	}
	if (!ary_buf_append(window, text))
		return ary_fail(err, ARY_NO_MEMORY, "no memory to unpack");
	pass->end += text.size;
	return ARY_OK;
}

/* Moves the window to the byte at OFFSET, or to the end of the file if that comes first. Sets
 * *END_OUT to the offset after the window, or to that of a failure. */
static enum ary_status seek(struct gzip_file *file, uint64_t offset, uint64_t *end_out,
			    struct ary_error *err)
{
	struct pass *pass = &file->pass;
	enum ary_status status = ARY_OK;

	if (offset < pass->end - pass->window.size)
		rewind_pass(pass);
	while (status == ARY_OK && pass->end <= offset && !pass->has_ended)
		status = advance(file, err);
	*end_out = pass->end;
	/* The failed step may have dropped output. */
	if (status != ARY_OK)
		rewind_pass(pass);
	return status;
}

static enum ary_status gzip_size(struct ary_file *base, uint64_t *out, struct ary_error *err)
{
	struct gzip_file *file = (struct gzip_file *)base;

	*out = file->size;
	return file->size > 0 ? ARY_OK : seek(file, UINT64_MAX, out, err);
}

static enum ary_status gzip_read_at(struct ary_file *base, uint64_t offset, void *data, size_t size,
				    size_t *read_out, struct ary_error *err)
{
	struct gzip_file *file = (struct gzip_file *)base;
	const struct ary_buf *window = &file->pass.window;

	*read_out = 0;
	while (*read_out < size) {
		uint64_t end;
		enum ary_status status = seek(file, offset, &end, err);

		if (status != ARY_OK || end <= offset)
			return status;
		size_t left = (size_t)(end - offset);
		size_t step = (size_t)ary_min_u64(left, size - *read_out);
		memcpy((uint8_t *)data + *read_out, window->data + window->size - left, step);
		*read_out += step;
		offset += step;
	}
	return ARY_OK;
}

static enum ary_status gzip_close(struct ary_file *base, struct ary_error *err)
{
	struct gzip_file *file = (struct gzip_file *)base;
	enum ary_status status = ary_file_close(file->compressed, err);

	rewind_pass(&file->pass);
	free(file);
	return status;
}

static const struct ary_env_ops gzip_ops = {
	.file_close = gzip_close,
	.file_size = gzip_size,
	.file_read_at = gzip_read_at,
};

static struct ary_env gzip_env = {&gzip_ops};

/* Replaces *HANDLE by a file that owns it, and decompresses it. */
static enum ary_status wrap(struct ary_file **handle, const char *name, uint64_t size,
			    struct ary_error *err)
{
	struct gzip_file *file = ary_try_alloc_zeroed(sizeof(*file));

	if (file == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to unpack");
	file->base.env = &gzip_env;
	file->compressed = *handle;
	file->name = name;
	file->size = size;
	*handle = &file->base;
	return ARY_OK;
}

enum ary_status ary_gzip_file_open(struct ary_dir *dir, const char *name, uint64_t size,
				   struct ary_file **out, struct ary_error *err)
{
	struct ary_file *handle = NULL;
	uint8_t magic[2] = {0};
	size_t got;
	enum ary_status status = ary_file_open(dir, name, ARY_OPEN_READ, &handle, err);

	if (status != ARY_OK)
		return status;
	status = ary_file_read_at(handle, 0, magic, sizeof(magic), &got, err);
	if (status == ARY_OK && memcmp(magic, "\x1f\x8b", sizeof(magic)) == 0)
		status = wrap(&handle, name, size, err);
	if (status == ARY_OK)
		*out = handle;
	else
		(void)ary_file_close(handle, NULL);
	return status;
}

bool ary_gzip_file_is_compressed(const struct ary_file *file)
{
	return file->env == &gzip_env;
}

struct ary_bytes ary_gzip_file_stem(const char *name)
{
	const char *dot = strrchr(name, '.');
	struct ary_bytes stem = ary_bytes_of(name);

	if (dot != NULL && strcmp(dot, ARY_GZIP_SUFFIX) == 0)
		stem.size = (size_t)(dot - name);
	return stem;
}

bool ary_gzip_file_has_suffix(const char *name)
{
	return ary_gzip_file_stem(name).size < strlen(name);
}
