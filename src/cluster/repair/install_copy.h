/* SPDX-License-Identifier: MIT */
/* Replaces the logs of a machine in a cluster by a copy of another machine's. If that is
 * interrupted at any moment, the next start finds either the old logs, or in NODE that a copy must
 * be made, and in KEPT (cluster/repair/surviving_tail.h) what the copy may lack.
 *
 * Threads: one at a time. The caller has locked the store. */
#ifndef ARY_CLUSTER_REPAIR_INSTALL_COPY_H
#define ARY_CLUSTER_REPAIR_INSTALL_COPY_H

#include "cluster/repair/surviving_tail.h"
#include "store/datadir/node_file.h"

/* Removes the old logs. The copy will have all records up to seq HEAD, or more. Unless an earlier
 * copy was interrupted, this first keeps what is in TAIL; `first` 0: nothing. NODE and TAIL
 * are changed as soon as the files are, also if this fails later. IO, NO_SPACE, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_install_copy_begin(struct ary_dir *root, struct ary_dir *logs,
						      uint64_t head, struct ary_node *node,
						      struct ary_surviving_tail *tail,
						      struct ary_error *err);

/* The copy is in LOGS, and all of its files are synced. Adds what was kept, and notes in NODE that
 * the machine belongs to CLUSTER and has a whole store. *NODE is unchanged if this fails.
 * CONFLICT, CORRUPT, IO, NO_SPACE, NO_MEMORY: the copy must be made anew. */
ARY_MUST_CHECK enum ary_status ary_install_copy_finish(struct ary_dir *root, struct ary_dir *logs,
						       uint64_t cluster, struct ary_node *node,
						       struct ary_error *err);

#endif
