/* SPDX-License-Identifier: MIT */
/* What was written to a store, by seq, and readers of its changes who are held against it: each
 * line must be one that was written, and the state at each Mark that of the store at that seq.
 *
 * A value that has expired counts as gone, whether or not its Expire line has come.
 * Whatever is wrong fails the test. Threads: any for the history; one for each follower. */
#ifndef ARY_TESTS_LIB_STORE_FOLLOWER_H
#define ARY_TESTS_LIB_STORE_FOLLOWER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "env/thread.h"
#include "log/record.h"

enum { FOLLOWER_KEYS = 24, FOLLOWER_KEY_BYTES = 16, FOLLOWER_VALUE_BYTES_MAX = 900 };

/* The name of key NUMBER: half of them begin with "a/", the others with "b/". */
const char *follower_key(unsigned number, char out[FOLLOWER_KEY_BYTES]);

/* The bytes of value ID, in OUT; answers how many. IS_LARGE: of one that is written in parts. */
size_t follower_value(uint64_t id, bool is_large, uint8_t out[FOLLOWER_VALUE_BYTES_MAX]);

struct change {
	uint64_t seq;
	unsigned key;
	uint64_t id;	     /* of the value; 0: the key was removed */
	uint64_t expires_ms; /* 0: never */
	uint64_t batch;	     /* the seq of the last change of its batch; 0: it has none */
	size_t before;	     /* the change of the same key before this one, counted from 1; or 0 */
};

struct history {
	struct ary_mutex lock;
	struct ary_cond changed;
	struct change *changes; /* in the order of their seqs; owned */
	size_t count;
	size_t capacity;
	size_t last[FOLLOWER_KEYS]; /* the latest change of each key, counted from 1; or 0 */
};

void history_init(struct history *history);
void history_release(struct history *history);

/* Adds CHANGE, which has a higher seq than those before. */
void history_add(struct history *history, const struct change *change);

/* Forgets all changes after SEQ: the store has lost them. */
void history_cut(struct history *history, uint64_t seq);

/* What a follower holds for a key. */
struct follower_key {
	uint64_t id;
	uint64_t expires_ms;
};

struct follower {
	struct history *history;
	const char *prefix;
	bool stops_in_parts; /* after a part it goes on from there, even if it has lines with
				* higher seqs; otherwise always from the highest one */
	struct follower_key keys[FOLLOWER_KEYS];
	uint64_t seq;	      /* from there it can go on */
	uint64_t order;	      /* the same, but for parts: seqs rise */
	struct ary_buf parts; /* of the value that is coming */
	uint64_t upload;
	uint64_t part_count;
	uint64_t lines;
	uint64_t marks;
	uint64_t resets;
};

/* All that it held before is gone. */
void follower_begin(struct follower *follower, struct history *history, const char *prefix);
void follower_release(struct follower *follower);

/* The connection was lost; another one goes on from `seq`. */
void follower_resume(struct follower *follower);

/* Takes a line of the log, NOW_MS. */
void follower_take(struct follower *follower, struct ary_bytes line, uint64_t now_ms);
void follower_reset(struct follower *follower);
/* The follower must have the state of the store at SEQ, which is in the middle of no batch. */
void follower_mark(struct follower *follower, uint64_t seq, uint64_t now_ms);

#endif
