/* SPDX-License-Identifier: MIT */
/* The file KEPT, once it is there. cluster/repair/surviving_tail.h says what it is for.
 *
 * Threads: one at a time. The caller has locked the store. */
#ifndef ARY_CLUSTER_REPAIR_KEPT_FILE_H
#define ARY_CLUSTER_REPAIR_KEPT_FILE_H

#include "cluster/repair/surviving_tail.h"

/* Describes KEPT: only `first`, which is after `last` if no record is there, and `last`. They are 0
 * if there is no such file. CORRUPT: it is damaged. IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_kept_file_find(struct ary_dir *root,
						  struct ary_surviving_tail *out,
						  struct ary_error *err);

/* Completes LOGS, a copy of another machine's logs, durably: says in them that all of their records
 * are committed, and adds those of KEPT that they lack. These are not known as committed. If the
 * others have agreed on other records, the leader lets this machine cut them off. If the copy shows
 * that they already have, nothing is added.
 * CONFLICT: the copy ends too early. CORRUPT, IO, NO_SPACE, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_kept_file_restore(struct ary_dir *root, struct ary_dir *logs,
						     struct ary_error *err);

/* Removes KEPT, if there is one, durably. */
ARY_MUST_CHECK enum ary_status ary_kept_file_remove(struct ary_dir *root, struct ary_error *err);

#endif
