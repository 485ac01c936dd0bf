/* SPDX-License-Identifier: MIT */
/* The table of subjects: what each rate-limited caller has used. A subject is a name, so all tokens
 * with that name share one entry, and a reload of the token file changes no entry.
 *
 * Leaky bucket: each write adds 1 to the subject's level, which sinks at the subject's rate. Writes
 * pass while the bucket has room for one more. So one batch may overfill the bucket.
 *
 * A subject without open requests is idle. A hash chain keeps ARY_SUBJECTS_IDLE_MAX idle subjects,
 * and evicts the one with the lowest level, which is usually 0. The hash is keyed. So to get a
 * level forgotten, a client must fill most of the table with higher ones. While memory is short,
 * a group of chains shares these idle subjects.
 *
 * Threads: any.
 * Limits: about 65,000 subjects, beside those with open requests. They have the cap
 * ARY_MEMORY_SUBJECTS. */
#ifndef ARY_API_RATE_SUBJECTS_H
#define ARY_API_RATE_SUBJECTS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "env/env.h"

enum {
	ARY_SUBJECTS_CHAINS = 8192,
	ARY_SUBJECTS_IDLE_MAX = 8,
	/* The writes that may come at once. A higher rate allows the writes of one second. */
	ARY_SUBJECTS_BURST = 100,
};

struct ary_subjects;

struct ary_subject {
	uint64_t id; /* the keyed hash of the name; constant, and no client can guess it */
	/* Open requests and streams. The table keeps the subject while there are any. */
	_Atomic uint64_t requests;
	_Atomic uint64_t streams;
	_Atomic uint64_t bytes; /* the memory of large bodies and of imports */
	/* A leaky bucket of 429s: when it will be empty, by the monotonic clock. */
	_Atomic uint64_t refusals_until_ms;
	/* The rest is private, and guarded by the lock of the table. */
	struct ary_subject *next;
	double level; /* at `level_ns` */
	uint64_t level_ns;
	uint64_t writes_per_second; /* of the last write */
	bool is_user;
	size_t name_size;
	uint8_t name[];
};

/* Creates an empty table. Borrows ENV. Returns owned. */
struct ary_subjects *ary_subjects_create(struct ary_env *env);

/* Takes SUBJECTS. No subject may have an open request. */
void ary_subjects_destroy(struct ary_subjects *subjects);

/* Adapts SUBJECTS to the memory cap, and evicts the idle subjects that exceed it. */
void ary_subjects_fit_memory(struct ary_subjects *subjects);

/* Finds or adds the subject NAME, and adds 1 to its `requests`. A user (JWT) and a token of the
 * file are different subjects, even with the same NAME. Returns borrowed until the caller subtracts
 * that 1. NULL: out of memory. */
ARY_MUST_CHECK struct ary_subject *ary_subjects_enter(struct ary_subjects *subjects,
						      struct ary_bytes name, bool is_user);

/* Writes to be counted at a rate, which is not 0. */
struct ary_subjects_writes {
	uint64_t count;
	uint64_t per_second;
	bool are_done; /* they are counted even if the bucket is full */
};

/* Counts WRITES for SUBJECT, and returns 0. If its bucket is full, returns the milliseconds until
 * there is room. */
uint64_t ary_subjects_add_writes(struct ary_subjects *subjects, struct ary_subject *subject,
				 struct ary_subjects_writes writes);

/* How many subjects the table has. */
uint64_t ary_subjects_count(struct ary_subjects *subjects);

#endif
