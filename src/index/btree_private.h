/* SPDX-License-Identifier: MIT */
/* The nodes of the tree, for the files that implement it.
 *
 * A node has a sorted run of handles. For each handle, the run stores the position at which its key
 * first differs from the key before. These positions are enough to find the one key that shares
 * most with a wanted key. Comparing the two keys then gives the place of the wanted key. A binary
 * search would look at five keys, each a cache miss. Storing pieces of the keys would cost more
 * memory, and help little if keys share prefixes.
 *
 * An inner node also stores a word for each of its keys: the four bytes that follow the bytes
 * shared by all keys of the node. Comparing all words takes a few instructions. It nearly always
 * finds the child, without a look at any key. The keys themselves are compared, as in a leaf, if a
 * word is equal to that of the wanted key, or if the wanted key does not begin with the shared
 * bytes. Leaves have no words, because these would cost four bytes a key.
 * Threads: as btree.h. */
#ifndef ARY_INDEX_BTREE_PRIVATE_H
#define ARY_INDEX_BTREE_PRIVATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "index/arena.h"
#include "index/btree.h"

/* A position in a key counts 16 for each byte before it. Added to this are 0 for whether the byte
 * exists at all (a key that ends is before those that go on), or 1 to 8 for one of its bits, from
 * the highest. Positions that do not fit into 16 bits are all UNKNOWN; a run that ever had one is
 * searched by comparing keys. */
enum {
	ARY_RUN_KEYS_MAX = 32,
	ARY_RUN_POSITIONS_PER_BYTE = 16,
	ARY_RUN_UNKNOWN = UINT16_MAX,
};

struct ary_run {
	uint16_t count;
	uint16_t farthest;		  /* no position is larger */
	uint16_t diffs[ARY_RUN_KEYS_MAX]; /* the first one has no meaning */
	uint32_t handles[ARY_RUN_KEYS_MAX];
};

struct ary_leaf {
	struct ary_run run;
	uint32_t next; /* the leaf after it, or 0 */
};

/* run.handles[i] is the first key below children[i + 1]. */
struct ary_inner {
	struct ary_run run;
	uint32_t skip; /* the words begin after so many bytes, which all keys of the run share */
	int32_t words[ARY_RUN_KEYS_MAX]; /* INT32_MAX if there is no key */
	uint32_t children[ARY_RUN_KEYS_MAX + 1];
};

/* Creates an empty leaf. Room must have been ensured. */
uint32_t ary_tree_new_leaf(struct ary_tree *tree);

/* Where a key is or belongs, and where it differs from its neighbours there. */
struct ary_run_slot {
	unsigned index; /* of the key, or of the first larger one */
	bool found;
	uint16_t before; /* these two are set only if not found */
	uint16_t after;
};

/* Finds KEY in RUN. */
void ary_run_find(const struct ary_arena *arena, const struct ary_run *run, struct ary_bytes key,
		  struct ary_run_slot *out);

/* The index in RUN of the key that shares most with KEY, found without looking at any key. 0 if
 * only the keys can tell. */
unsigned ary_run_guess(const struct ary_run *run, struct ary_bytes key);

/* Inserts HANDLE at SLOT; RUN must not be full. */
void ary_run_insert(struct ary_run *run, const struct ary_run_slot *slot, uint32_t handle);

/* As ary_run_insert, at INDEX. Compares HANDLE's key with its neighbours. */
void ary_run_insert_at(const struct ary_arena *arena, struct ary_run *run, unsigned index,
		       uint32_t handle);

/* Creates an empty inner node. Room must have been ensured. */
uint32_t ary_inner_new(struct ary_tree *tree);

/* The word of KEY after SKIP bytes, which KEY has, as if zeros followed it. */
int32_t ary_inner_word(struct ary_bytes key, size_t skip);

/* Computes the words of NODE again. Needed after a direct change of its run. */
void ary_inner_update_words(const struct ary_tree *tree, struct ary_inner *node);

/* Inserts the key of HANDLE at INDEX, where it must belong. The caller must update the children. */
void ary_inner_insert_key(const struct ary_tree *tree, struct ary_inner *node, unsigned index,
			  uint32_t handle);

void ary_inner_remove_key(struct ary_inner *node, unsigned index);

/* The child of NODE that holds KEY, if any does. *SHARED: how many bytes of KEY are known to be the
 * same in all keys below NODE; 0 at the root. It is updated for the child. */
unsigned ary_inner_child_of(const struct ary_tree *tree, const struct ary_inner *node,
			    struct ary_bytes key, size_t *shared);

/* As ary_inner_child_of, but compares only the words. False: they do not decide, and nothing
 * changed. */
bool ary_inner_child_by_words(const struct ary_tree *tree, const struct ary_inner *node,
			      struct ary_bytes key, size_t *shared, unsigned *child_out);

/* As ary_inner_child_of, but compares the keys. GUESS is the result of ary_run_guess. */
unsigned ary_inner_child_near(const struct ary_tree *tree, const struct ary_inner *node,
			      struct ary_bytes key, unsigned guess, size_t *shared);

#endif
