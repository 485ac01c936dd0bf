/* SPDX-License-Identifier: MIT */
#include "app/backup/succession.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/number.h"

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
	struct ary_buf path = {.size = 0};
	struct ary_backup_folder folder;

	if (strncmp(name, start, size) != 0 ||
	    !ary_parse_u64(ary_bytes_of(name + size), &other.store) ||
	    other.store == search->shard->store)
		return true;
	search->status =
		ary_backup_shard_open(search->config, &other, false, &path, &folder, search->err);
	ary_buf_release(&path);
	if (search->status != ARY_OK)
		return false;
	if (is_successor(search, &folder))
		search->successor = other.store;
	ary_backup_folder_close(&folder);
	return search->successor == 0;
}

enum ary_status ary_backup_succession_find(const struct ary_config *config, struct ary_dir *dir,
					   const struct ary_backup_shard *shard,
					   const struct ary_backup_folder *own, uint64_t *store_out,
					   struct ary_error *err)
{
	struct search search = {.config = config, .shard = shard, .own = own, .err = err};
	enum ary_status status = ary_dir_list(dir, consider, &search, err);

	*store_out = search.successor;
	return search.status != ARY_OK ? search.status : status;
}
