/* SPDX-License-Identifier: MIT */
/* The node layout of the B+-tree, for the files that implement it.
 *
 * Nodes are searched like a Patricia trie ("blind search"). A node has a "run": an array of entry
 * handles, sorted by key. For each handle, the run stores the bit position at which its key first
 * differs from the previous key. These positions are enough to find the key that has the longest
 * common prefix with a search key. One comparison of these two keys then gives the slot of the
 * search key. A binary search would read five keys, each a cache miss. Storing fragments of the
 * keys would cost more memory, and help little if keys share prefixes.
 *
 * An inner node also stores a "word" for each of its keys: the four bytes after the common prefix
 * of all keys of the node. Comparing all words takes a few instructions, and nearly always finds
 * the child without reading a key. The search falls back to a blind search if a word equals that of
 * the search key, or if the search key lacks the common prefix. Leaves have no words, because these
 * would cost four bytes a key.
 * Threads: as btree.h. */
#ifndef ARY_INDEX_BTREE_PRIVATE_H
#define ARY_INDEX_BTREE_PRIVATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "index/arena.h"
#include "index/btree.h"

/* A bit position in a key is 16 * B + N, where B is the index of a byte. N from 1 to 8 is a bit of
 * that byte, the highest first. N = 0 is a virtual bit that says whether the byte exists, so that a
 * key sorts before its extensions. Positions that do not fit into 16 bits are all ARY_RUN_UNKNOWN.
 * A node that ever had such a position uses binary search. */
enum {
	ARY_RUN_KEYS_MAX = 32,
	ARY_RUN_POSITIONS_PER_BYTE = 16,
	ARY_RUN_UNKNOWN = UINT16_MAX,
};

/* 2^32 keys in nodes of at least 8 children need 11 levels. */
enum { ARY_TREE_LEVELS_MAX = 12 };

struct ary_run {
	uint16_t count;
	uint16_t farthest; /* no value in `diffs` is higher than this */
	/* For each key: the first bit position where it differs from the previous key. diffs[0] has
	 * no meaning. */
	uint16_t diffs[ARY_RUN_KEYS_MAX];
	uint32_t handles[ARY_RUN_KEYS_MAX];
};

struct ary_leaf {
	struct ary_run run;
	uint32_t next; /* the next leaf in key order, or 0 */
};

/* An inner node. The separator run.handles[i] is the lowest key in the subtree children[i + 1]. */
struct ary_inner {
	struct ary_run run;
	uint32_t skip; /* length of the common prefix of the node's keys */
	/* the keys in the subtree; 0: unknown. Only the writer uses it (btree_count.c) */
	uint32_t keys;
	/* for each key, its 4 bytes after the common prefix; INT32_MAX: an unused item */
	int32_t words[ARY_RUN_KEYS_MAX];
	uint32_t children[ARY_RUN_KEYS_MAX + 1];
};

/* The inner nodes from the root down to a leaf, and which child was taken. */
struct ary_tree_path {
	struct ary_inner *nodes[ARY_TREE_LEVELS_MAX];
	unsigned children[ARY_TREE_LEVELS_MAX];
};

/* Returns the leaf that has KEY, or would hold it, and fills PATH. TREE must have a root. */
uint32_t ary_tree_descend(const struct ary_tree *tree, struct ary_bytes key,
			  struct ary_tree_path *path);

/* Allocates an empty leaf. The caller must have reserved room with ary_arena_ensure. */
uint32_t ary_tree_new_leaf(struct ary_tree *tree);

/* The result of a search among the keys of one node: where the key is, or would be inserted. */
struct ary_run_slot {
	unsigned index; /* index of the key, or else of the first larger key */
	bool found;
	/* Only if not `found`: the first bit position at which the searched key differs from the
	 * previous key of the node, and from the next one. */
	uint16_t before;
	uint16_t after;
};

/* Searches RUN, a node's sorted keys, for KEY. OUT says where KEY is, or would be inserted. */
void ary_run_find(const struct ary_arena *arena, const struct ary_run *run, struct ary_bytes key,
		  struct ary_run_slot *out);

/* Blind search, as in a Patricia trie: returns the index of the key in RUN that has the longest
 * common prefix with KEY. Uses only `diffs`, and reads no key of RUN. Returns 0 if `diffs` are not
 * enough, so that keys must be compared. */
unsigned ary_run_guess(const struct ary_run *run, struct ary_bytes key);

/* Inserts the entry HANDLE into RUN, a node's sorted keys, at SLOT. RUN must not be full. */
void ary_run_insert(struct ary_run *run, const struct ary_run_slot *slot, uint32_t handle);

/* Inserts the entry HANDLE at position INDEX of RUN, a node's sorted array of keys, which must not
 * be full. Compares the new key with its neighbours to update `run->diffs`. */
void ary_run_insert_at(const struct ary_arena *arena, struct ary_run *run, unsigned index,
		       uint32_t handle);

/* Allocates an empty inner node. The caller must have reserved room with ary_arena_ensure. */
uint32_t ary_inner_new(struct ary_tree *tree);

/* The four bytes of KEY after its first SKIP bytes, padded with zeros, as a comparable word. KEY
 * must have at least SKIP bytes. */
int32_t ary_inner_word(struct ary_bytes key, size_t skip);

/* Recomputes the common prefix (`skip`) and the key fragments (`words`) of NODE. Call it after
 * changing NODE's `run` directly. */
void ary_inner_update_words(const struct ary_tree *tree, struct ary_inner *node);

/* Inserts the key of entry HANDLE into NODE at INDEX, which must be the key's sorted position. The
 * caller must update NODE's `children`. */
void ary_inner_insert_key(const struct ary_tree *tree, struct ary_inner *node, unsigned index,
			  uint32_t handle);

void ary_inner_remove_key(struct ary_inner *node, unsigned index);

/* The index of the child of NODE whose subtree would hold KEY. *SHARED: how many leading bytes of
 * KEY are known to match all keys below NODE; 0 at the root. The call updates it for the child. */
unsigned ary_inner_child_of(const struct ary_tree *tree, const struct ary_inner *node,
			    struct ary_bytes key, size_t *shared);

/* Finds the child of NODE for KEY as ary_inner_child_of does, but compares only the 4-byte key
 * fragments in NODE's `words`. Returns false, and changes nothing, if the fragments are not enough
 * to decide. */
bool ary_inner_child_by_words(const struct ary_tree *tree, const struct ary_inner *node,
			      struct ary_bytes key, size_t *shared, unsigned *child_out);

/* Returns the index of the child of NODE whose subtree would hold KEY, by comparing whole keys. The
 * search starts at GUESS, the estimate of ary_run_guess. SHARED is as for ary_inner_child_of. */
unsigned ary_inner_child_near(const struct ary_tree *tree, const struct ary_inner *node,
			      struct ary_bytes key, unsigned guess, size_t *shared);

#endif
