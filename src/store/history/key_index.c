/* SPDX-License-Identifier: MIT */
#include "store/history/key_index.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "base/number.h"
#include "log/filename.h"
#include "store/archive/table.h"
#include "store/core/state.h"

/* The ASCII text "ary-key2", read as a big-endian number. Key indexes of another format, such as
 * the hash tables of 0.5.0, count as invalid, and are built again. */
static const uint64_t MAGIC = 0x6172792d6b657932;

/* The fingerprint that identifies an indexed file is a hash of at most this many bytes of a line.
 * These bytes include the line's seq and time. */
enum { FINGERPRINT_BYTES = 512 };

static const struct ary_hash_secret secret;

/* ---- Headers ---- */

static uint64_t hash_header(const struct ary_key_index_header *header)
{
	return ary_hash(&secret, (struct ary_bytes){(const uint8_t *)header,
						    offsetof(struct ary_key_index_header, hash)});
}

void ary_key_index_header_sign(struct ary_key_index_header *header)
{
	header->magic = MAGIC;
	header->hash = hash_header(header);
}

static enum ary_status add_line(const struct ary_line_file *file, uint64_t offset, uint64_t *hash,
				struct ary_error *err)
{
	uint8_t bytes[FINGERPRINT_BYTES];
	size_t size;
	enum ary_status status =
		ary_file_read_at(file->file, offset, bytes, sizeof(bytes), &size, err);
	if (status != ARY_OK)
		return status;
	const uint8_t *newline = memchr(bytes, '\n', size);
	if (newline != NULL)
		size = (size_t)(newline - bytes);
	*hash = *hash * 3 + ary_hash(&secret, (struct ary_bytes){bytes, size});
	return ARY_OK;
}

enum ary_status ary_key_index_fingerprint(const struct ary_line_file *file, uint64_t last,
					  uint64_t *out, struct ary_error *err)
{
	uint64_t hash = 0;
	enum ary_status status = add_line(file, 0, &hash, err);
	if (status == ARY_OK)
		status = add_line(file, last, &hash, err);
	if (status == ARY_OK)
		*out = hash;
	return status;
}

/* Reads the header of one block's table, at OFFSET of the key index FILE. Returns false if there is
 * no valid header. */
static bool read_header(struct ary_file *file, uint64_t offset, struct ary_key_index_header *out)
{
	size_t size;
	return ary_file_read_at(file, offset, out, sizeof(*out), &size, NULL) == ARY_OK &&
	       size == sizeof(*out) && out->magic == MAGIC && out->hash == hash_header(out);
}

/* ---- Tables ---- */

uint64_t ary_key_index_block_end(const struct ary_store *store, const struct ary_line_file *file,
				 size_t number)
{
	return ary_min_u64((number + 1) * store->options.key_index_block_bytes, file->end);
}

/* Appends the block that HEADER describes to the blocks of KEY_INDEX. Returns false if out of
 * memory. */
static bool add_block(struct ary_key_index *key_index, const struct ary_key_index_header *header)
{
	struct ary_key_index_block *blocks =
		ary_try_realloc(key_index->blocks, (key_index->count + 1) * sizeof(*blocks));
	if (blocks == NULL)
		return false;
	key_index->blocks = blocks;
	key_index->bytes += sizeof(*header);
	blocks[key_index->count++] =
		(struct ary_key_index_block){key_index->bytes, header->summary, header->layout};
	key_index->bytes += ary_key_table_bytes(&header->layout);
	key_index->last = header->last;
	return true;
}

/* Reads the table headers of FILE's key index into KEY_INDEX. Ignores the tables for blocks beyond
 * the end of FILE. These exist if the segment has grown since FILE was opened, or if FILE is an
 * older copy. Returns false if the key index belongs to another file. */
static bool read_blocks(const struct ary_store *store, const struct ary_line_file *file,
			struct ary_key_index *key_index)
{
	struct ary_key_index_header header;
	uint64_t end = 0;
	uint64_t fingerprint = 0;
	uint64_t expected;
	while (end < file->end && read_header(key_index->file, key_index->bytes, &header)) {
		end = ary_key_index_block_end(store, file, key_index->count);
		if (header.end != end || !add_block(key_index, &header))
			break;
		fingerprint = header.fingerprint;
	}
	return key_index->count > 0 &&
	       ary_key_index_fingerprint(file, key_index->last, &expected, NULL) == ARY_OK &&
	       expected == fingerprint;
}

void ary_key_index_open(struct ary_store *store, const struct ary_line_file *file,
			struct ary_key_index *out)
{
	struct ary_key_index key_index = {.file = NULL};
	struct ary_dir *dir;
	char name[ARY_FILENAME_BYTES];
	ary_filename_key_index(file->name, name);
	if (file->end > 0 && ary_archive_dir(store, false, &dir, NULL) == ARY_OK &&
	    ary_file_open(dir, name, ARY_OPEN_READ, &key_index.file, NULL) == ARY_OK &&
	    !read_blocks(store, file, &key_index))
		ary_key_index_close(&key_index);
	*out = key_index;
}

void ary_key_index_close(struct ary_key_index *key_index)
{
	(void)ary_file_close(key_index->file, NULL);
	free(key_index->blocks);
	*key_index = (struct ary_key_index){.file = NULL};
}

void ary_key_index_drop(struct ary_store *store, const struct ary_line_file *file)
{
	struct ary_dir *dir;
	char name[ARY_FILENAME_BYTES];
	ary_filename_key_index(file->name, name);
	if (ary_archive_dir(store, false, &dir, NULL) == ARY_OK)
		(void)ary_dir_unlink_if_there(dir, name, NULL);
	store->callbacks.wake_compactor(store);
}
