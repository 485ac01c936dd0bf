/* SPDX-License-Identifier: MIT */
/* Converts Raft messages and configurations between our structs and libraft's. */
#ifndef ARY_CLUSTER_RAFT_RAFT_MESSAGE_H
#define ARY_CLUSTER_RAFT_RAFT_MESSAGE_H

#ifdef ARY_HAS_CLUSTER

#include <raft.h>
#include <stdbool.h>

#include "cluster/raft/raft.h"

/* Converts MEMBERS to the configuration OUT, which belongs to libraft afterwards. False: no
 * memory. */
bool ary_raft_fill_members(const struct ary_members *members, struct raft_configuration *out);

/* Makes ENTRY a configuration entry with MEMBERS. The caller frees the entry's buffer. Returns
 * false if out of memory. */
bool ary_raft_fill_change(const struct ary_members *members, struct raft_entry *entry);

/* Converts FROM, a message that libraft wants to send, to OUT. */
void ary_raft_message_from_lib(const struct raft_message *from, struct ary_raft_message *out);

/* Converts MESSAGE, an AppendEntries, for libraft. libraft wants each entry to point to a block of
 * memory; all entries get BATCH for that. The caller frees OUT->entries. Returns false if out of
 * memory. */
bool ary_raft_entries_to_lib(const struct ary_raft_message *message, void *batch,
			     struct raft_append_entries *out);

/* Converts MESSAGE to libraft's form in OUT. Does not handle AppendEntries or InstallSnapshot. */
void ary_raft_message_to_lib(const struct ary_raft_message *message, struct raft_message *out);

#endif

#endif
