/* SPDX-License-Identifier: MIT */
/* Restores the shards of MANIFEST, which is in DIR, that CONFIG's arguments name. With AT, takes
 * each shard's last state up to that time. If AT is NULL, takes the states of MANIFEST, or the
 * newest state if there is only one shard to restore. Prints a summary, and errors. */
enum ary_exit ary_backup_restore_shards(const struct ary_config *config, struct ary_dir *dir,
					const struct ary_backup_manifest *manifest,
					const struct ary_point_in_time *at);

#endif
