/* SPDX-License-Identifier: MIT */
/* Reference model for the change feed. A struct history records the writes to a store by seq. A
 * struct follower is a watcher (not a Raft follower) that is checked against the history: each line
 * must match a write, and at each Mark the follower must have the store's state at that seq.
 *
 * An expired value counts as gone, whether or not its Expire line has come.
 * Any mismatch fails the test. Threads: any for the history; one for each follower. */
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

/* Generates the value with ID into OUT, and returns its size. IS_LARGE: the value is written in
 * parts. */
size_t follower_value(uint64_t id, bool is_large, uint8_t out[FOLLOWER_VALUE_BYTES_MAX]);

struct change {
	uint64_t seq;
	unsigned key;
	uint64_t id;	     /* of the value; 0: the key was removed */
	uint64_t expires_ms; /* 0: never */
	uint64_t batch;	     /* the seq of the last change of its batch; 0: it has none */
	size_t before;	     /* 1-based index of the key's previous change; 0: none */
};

struct history {
	struct ary_mutex lock;
	struct ary_cond changed;
	struct change *changes; /* in the order of their seqs; owned */
	size_t count;
	size_t capacity;
	size_t last[FOLLOWER_KEYS]; /* 1-based index of each key's latest change; 0: none */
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
	/* After a Part, resume from its seq even if higher seqs were seen. If false, always resume
	 * from the highest seq. */
	bool stops_in_parts;
	struct follower_key keys[FOLLOWER_KEYS];
	uint64_t seq;	      /* the seq after which a new connection resumes */
	uint64_t order;	      /* of the last line other than a Part, to check that seqs rise */
	struct ary_buf parts; /* the parts of a large value that have come so far */
	uint64_t upload;
	uint64_t part_count;
	uint64_t lines;
	uint64_t marks;
	uint64_t resets;
};

/* Starts FOLLOWER without keys, to watch PREFIX. Drops its earlier state. */
void follower_begin(struct follower *follower, struct history *history, const char *prefix);
void follower_release(struct follower *follower);

/* Tells FOLLOWER that its connection was lost, and that a new one resumes after `seq`. */
void follower_resume(struct follower *follower);

/* Checks LINE of the change feed against the history, and applies it. NOW_MS is the present
 * time. */
void follower_take(struct follower *follower, struct ary_bytes line, uint64_t now_ms);
void follower_reset(struct follower *follower);
/* Handles a Mark: fails the test unless FOLLOWER has the store's state at SEQ, and SEQ splits no
 * batch. */
void follower_mark(struct follower *follower, uint64_t seq, uint64_t now_ms);

#endif
