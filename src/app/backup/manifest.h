/* SPDX-License-Identifier: MIT */
/* The manifest of the backup of a store with shards. Each shard has an ordinary backup folder
 * (folder.h) beside the manifest, and one line in it:
 *
 *     {"shard":85,"store":85,"seq":1200,"file":"backup-000003-...jsonl",
 *      "urls":"http://b1:8080,http://b2:8080","owns":["photos/"],"line":2,"lines":3,"crc":"..."}
 *
 * The folder is shard-85. A restored shard has another store ID, such as 97, and so gets another
 * folder, shard-85-97: its rotation never removes the backups from before the loss.
 *
 * Invariants: the states that a manifest names together have each key once. They are durable before
 * the manifest is renamed into place, and the rotation spares their files. So a backup that is
 * killed or fails leaves the last manifest restorable.
 *
 * Threads: one. Limits: ARY_TOPOLOGY_SHARDS_MAX shards. */
#ifndef ARY_APP_BACKUP_MANIFEST_H
#define ARY_APP_BACKUP_MANIFEST_H

#include "app/backup/folder.h"
#include "app/shards/topology.h"

/* The strings are owned, and end with a NUL. */
struct ary_backup_shard {
	uint64_t id;
	uint64_t store;
	uint64_t seq; /* the revision of the state */
	struct ary_buf file;
	struct ary_buf urls; /* divided by commas, without credentials */
	struct ary_buf
		owns; /* a JSON array of prefixes; "" stands for all keys that no other has */
};

struct ary_backup_manifest {
	/* The first is the shard that the command backup was given, if that has replied. */
	struct ary_backup_shard shards[ARY_TOPOLOGY_SHARDS_MAX];
	size_t count;
};

/* Reads the manifest in DIR into OUT, which is empty, and stays so after a failure. NOT_FOUND if
 * there is none. CORRUPT if it is damaged, or if its numbering shows a missing, doubled or moved
 * line. NO_MEMORY, or the error of a file operation. */
ARY_MUST_CHECK enum ary_status ary_backup_manifest_read(struct ary_dir *dir,
							struct ary_backup_manifest *out,
							struct ary_error *err);

/* Replaces the manifest in DIR, atomically and durably. */
ARY_MUST_CHECK enum ary_status ary_backup_manifest_write(struct ary_dir *dir,
							 const struct ary_backup_manifest *manifest,
							 struct ary_error *err);

/* Returns the shard of MANIFEST with the shard ID ID, or NULL. */
const struct ary_backup_shard *ary_backup_manifest_find(const struct ary_backup_manifest *manifest,
							uint64_t id);

/* Leaves MANIFEST empty. */
void ary_backup_manifest_release(struct ary_backup_manifest *manifest);

/* Opens the folder of SHARD, within the one that CONFIG names, as ary_backup_folder_open does. */
ARY_MUST_CHECK enum ary_status ary_backup_shard_open(const struct ary_config *config,
						     const struct ary_backup_shard *shard,
						     bool is_for_writing,
						     struct ary_backup_folder *out,
						     struct ary_error *err);

/* Sets *STORE_OUT to the ID of a restored store that has succeeded the store of SHARD, and has been
 * backed up; 0: there is none. OWN is the open folder of SHARD, and DIR the folder that CONFIG
 * names. Fails like ary_backup_shard_open. */
ARY_MUST_CHECK enum ary_status ary_backup_shard_find_successor(
	const struct ary_config *config, struct ary_dir *dir, const struct ary_backup_shard *shard,
	const struct ary_backup_folder *own, uint64_t *store_out, struct ary_error *err);

bool ary_backup_shard_owns_keys(const struct ary_backup_shard *shard);

/* Whether URLS is a valid list of addresses, of which SHARD had one. With ANY_SCHEME, http and
 * https count as the same. */
bool ary_backup_shard_was_at(const struct ary_backup_shard *shard, const char *urls,
			     bool any_scheme);

/* Describes SHARD in a line on standard error. */
void ary_backup_shard_show(const struct ary_backup_shard *shard);

#endif
