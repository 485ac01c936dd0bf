/* SPDX-License-Identifier: MIT */
#include "app/formats/folder.h"

#include <stdio.h>

#include "app/formats/file_type.h"
#include "base/alloc.h"
#include "base/charclass.h"
#include "base/check.h"
#include "base/number.h"
#include "env/subtree.h"
#include "log/filename.h"

enum { PART_BYTES = ARY_RECORD_PART_BYTES_MAX };

/* A name to visit. Owns both strings, which differ only behind a symbolic link. */
struct entry {
	char *key;
	char *path; /* in the subtree */
};

struct walk {
	struct ary_subtree *tree;
	struct ary_buf pending; /* a stack of struct entry */
	bool lacks_memory;
	struct entry entry; /* being visited */
	/* The file of `entry`, while it is read: */
	struct ary_file *file;
	struct ary_record_large parts; /* `count` is of the parts read so far */
	struct ary_buf chunk;
	struct ary_utf8 utf8;
	bool is_text;
};

static void release_entry(struct entry *entry)
{
	free(entry->key);
	free(entry->path);
	*entry = (struct entry){NULL, NULL};
}

/* Makes the top of the stack the current entry. False: the stack is empty. */
static bool pop_entry(struct walk *walk)
{
	release_entry(&walk->entry);
	if (walk->pending.size == 0)
		return false;
	walk->pending.size -= sizeof(walk->entry);
	memcpy(&walk->entry, walk->pending.data + walk->pending.size, sizeof(walk->entry));
	ARY_CHECK(walk->entry.path != NULL);
	return true;
}

/* ---- Files ---- */

static enum ary_status open_file(struct walk *walk, struct ary_error *err)
{
	const uint64_t bytes_max = (uint64_t)PART_BYTES * ARY_RECORD_PARTS_MAX;
	enum ary_status status =
		ary_subtree_open_file(walk->tree, walk->entry.path, &walk->file, err);

	walk->parts = (struct ary_record_large){.upload = walk->parts.upload + 1,
						.part_bytes = PART_BYTES};
	walk->utf8 = (struct ary_utf8){0};
	walk->is_text = true;
	if (status == ARY_OK)
		status = ary_file_size(walk->file, &walk->parts.size, err);
	if (status == ARY_OK && walk->parts.size > bytes_max)
		return ary_fail(err, ARY_TOO_LARGE, "%s has more than %d GiB, the limit of a value",
				walk->entry.key, (int)(bytes_max >> 30));
	return status;
}

/* Reads one byte more than a part, to notice a file that has grown. */
static enum ary_status read_chunk(struct walk *walk, struct ary_error *err)
{
	const uint64_t offset = walk->parts.count * PART_BYTES;
	const uint64_t left = walk->parts.size - offset;
	const size_t size = (size_t)ary_min_u64(left, PART_BYTES);
	size_t got = 0;

	walk->chunk.size = 0;
	if (!ary_buf_reserve(&walk->chunk, size + 1))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for %s", walk->entry.key);
	enum ary_status status =
		ary_file_read_at(walk->file, offset, walk->chunk.data, size + 1, &got, err);
	if (status != ARY_OK)
		return status;
	if (got != ary_min_u64(left, size + 1))
		return ary_fail(err, ARY_IO, "%s changed its size while it was read; try again",
				walk->entry.key);
	walk->chunk.size = size;
	walk->is_text = walk->is_text &&
			ary_utf8_update(&walk->utf8, ary_buf_view(&walk->chunk), ARY_STOPS_BINARY);
	return ARY_OK;
}

static enum ary_status yield_set(const struct ary_reader *reader, struct walk *walk,
				 struct ary_error *err)
{
	const bool is_text = walk->is_text && walk->utf8.more == 0;
	struct ary_change set = {
		.op = ARY_CHANGE_SET,
		.key = ary_bytes_of(walk->entry.key),
		.attributes.type = ary_bytes_of(ary_file_type_of(walk->entry.key, is_text)),
	};

	if (walk->parts.count > 0)
		set.large = walk->parts;
	else
		set.value = ary_buf_view(&walk->chunk);
	(void)ary_file_close(walk->file, NULL);
	walk->file = NULL;
	return reader->yield(reader->context, &set, err);
}

/* Yields the next change of the open file. */
static enum ary_status read_file(const struct ary_reader *reader, struct walk *walk,
				 struct ary_error *err)
{
	const bool is_large = walk->parts.size > PART_BYTES;

	if (is_large && walk->parts.count * PART_BYTES >= walk->parts.size)
		return yield_set(reader, walk, err);
	enum ary_status status = read_chunk(walk, err);
	if (status != ARY_OK)
		return status;
	if (!is_large)
		return yield_set(reader, walk, err);
	const struct ary_change part = {
		.op = ARY_CHANGE_PART,
		.value = ary_buf_view(&walk->chunk),
		.upload = walk->parts.upload,
		.part = walk->parts.count++,
	};
	return reader->yield(reader->context, &part, err);
}

/* ---- Folders ---- */

/* Returns owned; NULL: out of memory. */
static char *join(const char *folder, const char *name)
{
	const size_t size = strlen(folder) + strlen(name) + 2;
	char *path = ary_try_alloc(size);

	if (path != NULL)
		(void)snprintf(path, size, "%s%s%s", folder, folder[0] != '\0' ? "/" : "", name);
	return path;
}

static bool push_name(void *context, const char *name)
{
	struct walk *walk = context;
	struct entry entry = {join(walk->entry.key, name), join(walk->entry.path, name)};

	walk->lacks_memory = entry.key == NULL || entry.path == NULL ||
			     !ary_buf_append(&walk->pending,
					     (struct ary_bytes){(uint8_t *)&entry, sizeof(entry)});
	if (walk->lacks_memory)
		release_entry(&entry);
	return !walk->lacks_memory;
}

static int compare_descending(const void *a, const void *b)
{
	return strcmp(((const struct entry *)b)->key, ((const struct entry *)a)->key);
}

static enum ary_status list_folder(struct walk *walk, struct ary_error *err)
{
	const size_t start = walk->pending.size;
	enum ary_status status =
		ary_subtree_list(walk->tree, walk->entry.path, push_name, walk, err);

	if (walk->lacks_memory)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the names of a folder");
	if (walk->pending.size > start)
		qsort(walk->pending.data + start,
		      (walk->pending.size - start) / sizeof(struct entry), sizeof(struct entry),
		      compare_descending);
	return status;
}

/* ---- What is skipped ---- */

static bool contains(const struct walk *walk, struct ary_bytes folder, const char *name,
		     enum ary_subtree_kind kind)
{
	char path[ARY_SUBTREE_PATH_BYTES];
	enum ary_subtree_kind found;
	int size = snprintf(path, sizeof(path), "%.*s%s%s", (int)folder.size,
			    (const char *)folder.data, folder.size > 0 ? "/" : "", name);

	return (size_t)size < sizeof(path) &&
	       ary_subtree_stat(walk->tree, path, &found, NULL) == ARY_OK && found == kind;
}

static bool is_store(const struct walk *walk, struct ary_bytes folder)
{
	return contains(walk, folder, ARY_FILENAME_LOGS, ARY_SUBTREE_FOLDER) &&
	       (contains(walk, folder, ARY_FILENAME_LOCK, ARY_SUBTREE_FILE) ||
		contains(walk, folder, ARY_FILENAME_WATERMARK, ARY_SUBTREE_FILE));
}

/* Returns why the current entry is skipped for its name, or NULL. A ConfigMap or Secret volume has
 * its files in `..TIMESTAMP`, and links to them through `..data`. */
static const char *judge_name(const struct walk *walk)
{
	const char *path = walk->entry.path;
	const char *slash = strrchr(path, '/');
	const char *name = slash != NULL ? slash + 1 : path;
	const struct ary_bytes parent = {(const uint8_t *)path,
					 slash != NULL ? (size_t)(slash - path) : 0};

	if (strcmp(name, ".git") == 0)
		return "Git directories";
	if (strncmp(name, "..", 2) == 0 && contains(walk, parent, "..data", ARY_SUBTREE_LINK))
		return "internal folders of Kubernetes";
	return NULL;
}

static bool is_in_skipped_folder(const struct walk *walk, struct ary_bytes path)
{
	for (struct ary_bytes rest = path; rest.size > 0;) {
		const struct ary_bytes name = ary_bytes_cut(rest, '/', &rest);
		const size_t size = (size_t)(name.data - path.data) + name.size;

		if (ary_bytes_are_caseless(name, ".git") ||
		    is_store(walk, (struct ary_bytes){path.data, size}))
			return true;
	}
	return false;
}

/* Returns why the current entry, a link to TARGET, is skipped, or NULL. A key passes through at
 * most one link to a folder: that ends all cycles, and links cannot multiply exponentially. */
static const char *judge_link(const struct walk *walk, const char *target,
			      enum ary_subtree_kind kind)
{
	const struct entry *link = &walk->entry;
	const size_t size = strlen(target);

	if (is_in_skipped_folder(walk, ary_bytes_of(target)))
		return "links into skipped folders";
	if (size == 0 || (strncmp(link->path, target, size) == 0 && link->path[size] == '/'))
		return "links to a parent folder";
	if (kind == ARY_SUBTREE_FOLDER && strcmp(link->key, link->path) != 0)
		return "links to a folder within a linked folder";
	return NULL;
}

/* ---- The walk ---- */

/* Makes the target of the current entry its path, or sets *SKIPPED_OUT to the reason not to. */
static enum ary_status follow_link(struct walk *walk, enum ary_subtree_kind *kind_out,
				   const char **skipped_out, struct ary_error *err)
{
	char *target = NULL;
	enum ary_status status = ary_subtree_resolve(walk->tree, walk->entry.path, &target, err);

	if (status == ARY_NOT_FOUND || status == ARY_DENIED) {
		*skipped_out = status == ARY_DENIED ? "links that leave the folder"
						    : "broken links";
		return ARY_OK;
	}
	if (status != ARY_OK)
		return status;
	status = ary_subtree_stat(walk->tree, target, kind_out, err);
	if (status == ARY_OK)
		*skipped_out = judge_link(walk, target, *kind_out);
	free(walk->entry.path);
	walk->entry.path = target;
	return status;
}

static enum ary_status skip(const struct ary_reader *reader, const struct walk *walk,
			    const char *what)
{
	ary_reader_skip(reader, what, ary_bytes_of(walk->entry.key));
	return ARY_OK;
}

static enum ary_status visit(const struct ary_reader *reader, struct walk *walk,
			     struct ary_error *err)
{
	const char *skipped = judge_name(walk);
	enum ary_subtree_kind kind;

	if (skipped != NULL)
		return skip(reader, walk, skipped);
	enum ary_status status = ary_subtree_stat(walk->tree, walk->entry.path, &kind, err);
	if (status == ARY_OK && kind == ARY_SUBTREE_LINK)
		status = follow_link(walk, &kind, &skipped, err);
	if (status != ARY_OK)
		return status;
	if (skipped != NULL)
		return skip(reader, walk, skipped);
	if (kind == ARY_SUBTREE_FILE)
		return open_file(walk, err);
	if (kind != ARY_SUBTREE_FOLDER)
		return skip(reader, walk, "FIFOs, sockets and devices");
	if (is_store(walk, ary_bytes_of(walk->entry.path)))
		return skip(reader, walk, "data directories");
	return list_folder(walk, err);
}

static enum ary_status begin(const char *path, struct walk *walk, struct ary_error *err)
{
	enum ary_status status = ary_subtree_open(path, &walk->tree, err);

	if (status != ARY_OK)
		return status;
	if (is_store(walk, ary_bytes_of("")))
		return ary_fail(err, ARY_INVALID,
				"this is the data directory of a store; to copy its keys, import "
				"the output of: aryavarth export --dir %s",
				path);
	walk->entry = (struct entry){ary_strdup(""), ary_strdup("")};
	return list_folder(walk, err);
}

static enum ary_status step(struct ary_reader *reader, struct ary_error *err)
{
	struct walk *walk = reader->state;

	if (walk->tree == NULL)
		return begin(reader->path, walk, err);
	if (walk->file != NULL)
		return read_file(reader, walk, err);
	reader->is_done = !pop_entry(walk);
	return reader->is_done ? ARY_OK : visit(reader, walk, err);
}

static void release(void *state)
{
	struct walk *walk = state;

	while (pop_entry(walk))
		continue;
	ary_buf_release(&walk->pending);
	ary_buf_release(&walk->chunk);
	(void)ary_file_close(walk->file, NULL);
	ary_subtree_close(walk->tree);
}

const struct ary_format *ary_folder_format(void)
{
	static const struct ary_format format = {
		.name = "folder",
		.state_bytes = sizeof(struct walk),
		.step = step,
		.release = release,
	};

	return &format;
}
