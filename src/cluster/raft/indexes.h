/* SPDX-License-Identifier: MIT */
/* Translates between seqs and Raft log indexes. libraft numbers entries without gaps, but seqs have
 * a gap before each Jump entry. An index has a meaning only for the libraft of this process. It is
 * never stored or sent, and two nodes may have different indexes for the same entry.
 *
 * Threads: one. Memory: up to 32 bytes for each Jump, until ary_indexes_trim passes it. */
#ifndef ARY_CLUSTER_RAFT_INDEXES_H
#define ARY_CLUSTER_RAFT_INDEXES_H

#include <stddef.h>
#include <stdint.h>

#include "cluster/raft/raft.h"

/* All zero: the log has no Jump, and each index equals its seq. */
struct ary_indexes {
	struct ary_indexed_jump *jumps; /* in log order; owned */
	size_t count;
	size_t capacity;
};

void ary_indexes_release(struct ary_indexes *indexes);

/* A seq in a gap gets the index of the Jump after that gap. Beyond the end of the log, seqs and
 * indexes rise in step. */
uint64_t ary_indexes_index(const struct ary_indexes *indexes, uint64_t seq);
uint64_t ary_indexes_seq(const struct ary_indexes *indexes, uint64_t index);

/* Notes that the Jump with SEQ follows the log's last entry, which has the seq PREV. Aborts if
 * memory is out. */
void ary_indexes_add(struct ary_indexes *indexes, uint64_t prev, uint64_t seq);

/* Notes that the entries from SEQ on were truncated. */
void ary_indexes_truncate(struct ary_indexes *indexes, uint64_t seq);

/* Forgets the Jump entries that no translation from INDEX on needs. Earlier seqs may then get wrong
 * indexes, but these stay below INDEX. */
void ary_indexes_trim(struct ary_indexes *indexes, uint64_t index);

/* Returns the received MESSAGE with indexes in place of seqs. If the sender has an entry in a gap
 * of this log, libraft compares that entry with the Jump. Their terms differ, because no leader
 * writes both. */
struct ary_raft_message ary_indexes_to_lib(const struct ary_indexes *indexes,
					   const struct ary_raft_message *message);

/* Replaces the indexes in MESSAGE, which libraft wants to send, by seqs. RECEIVED is the message
 * that caused it, with seqs, or NULL. */
void ary_indexes_from_lib(const struct ary_indexes *indexes, struct ary_raft_message *message,
			  const struct ary_raft_message *received);

#endif
