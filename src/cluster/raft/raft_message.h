/* SPDX-License-Identifier: MIT */
/* Messages between machines, and members, in the form that libraft has for them. */
#ifndef ARY_CLUSTER_RAFT_RAFT_MESSAGE_H
#define ARY_CLUSTER_RAFT_RAFT_MESSAGE_H

#ifdef ARY_HAS_CLUSTER

#include <raft.h>
#include <stdbool.h>

#include "cluster/raft/raft.h"

/* Fills OUT, which belongs to libraft afterwards. False: no memory. */
bool ary_raft_fill_members(const struct ary_members *members, struct raft_configuration *out);

/* Makes ENTRY one that changes the members. The caller frees its buffer. False: no memory. */
bool ary_raft_fill_change(const struct ary_members *members, struct raft_entry *entry);

/* Writes a message that libraft wants to send to OUT. */
void ary_raft_message_from_lib(const struct raft_message *from, struct ary_raft_message *out);

/* Gives libraft MESSAGE, an APPEND. Each entry gets BATCH. The caller frees OUT->entries.
 * False: no memory. */
bool ary_raft_entries_to_lib(const struct ary_raft_message *message, void *batch,
			     struct raft_append_entries *out);

/* Gives libraft MESSAGE, of any other kind. */
void ary_raft_message_to_lib(const struct ary_raft_message *message, struct raft_message *out);

#endif

#endif
