/* SPDX-License-Identifier: MIT */
/* Reference model of what a store may hold after a crash, derived from its contract alone: the
 * state after the first n issued writes, without the expired values. n is at least the number of
 * durable writes. Each value is identified by a number, its serial.
 *
 * Threads: one at a time.
 * Limits: ORACLE_WRITES_MAX writes, to ORACLE_KEYS keys and the key ORACLE_PROBE. */
#ifndef ARY_TESTS_LIB_CRASH_ORACLE_H
#define ARY_TESTS_LIB_CRASH_ORACLE_H

#include "store/core/upload.h"

enum {
	ORACLE_KEYS = 8,
	ORACLE_PROBE = ORACLE_KEYS, /* the key that is written after a crash */
	ORACLE_WRITES_MAX = 500,
	ORACLE_VALUE_BYTES_MAX = 2048,
	ORACLE_KEY_BYTES = 8,
	ORACLE_WHY_BYTES = 400,
};

/* The contents of a store: the serial of each key's value. 0: the key has no value. */
struct oracle_state {
	uint32_t serials[ORACLE_KEYS + 1];
};

struct oracle {
	uint64_t seed;					   /* decides the bytes of the values */
	struct oracle_state states[ORACLE_WRITES_MAX + 1]; /* [n]: after n writes */
	/* Expiry time of each value in `states`; 0: none. */
	uint64_t ends_ms[ORACLE_WRITES_MAX + 1][ORACLE_KEYS + 1];
	/* [n][key]: the seq with which write n changed the key. 0: write n did not change the key,
	 * or was not acknowledged. */
	uint64_t seqs[ORACLE_WRITES_MAX + 1][ORACLE_KEYS + 1];
	uint64_t since_max; /* the store must have the history after this seq */
	uint64_t now_ms;    /* the wall clock; only oracle_set_back lowers it */
	size_t issued;
	size_t acked;
	size_t durable; /* the number of writes that must survive a power failure */
	uint32_t serial_last;
	uint64_t seq_max; /* the highest seq that the store has ever returned */
};

/* Key NUMBER's name. */
struct ary_bytes oracle_key(unsigned number, char out[ORACLE_KEY_BYTES]);
/* Returns the value with SERIAL, which is generated into OUT. */
struct ary_bytes oracle_value(const struct oracle *oracle, uint32_t serial,
			      uint8_t out[ORACLE_VALUE_BYTES_MAX]);

/* Whether key NUMBER has an unexpired value after all issued writes. */
bool oracle_has(const struct oracle *oracle, unsigned number);
/* Records that a write of key NUMBER is issued: a removal if REMOVE, otherwise a Set. Returns its
 * serial. */
uint32_t oracle_issue(struct oracle *oracle, unsigned number, bool remove);
/* Reserves a serial for an upload, whose parts are written before its key is chosen. */
uint32_t oracle_reserve(struct oracle *oracle);
/* Records that a write is issued which gives key NUMBER the value with SERIAL. */
void oracle_issue_as(struct oracle *oracle, unsigned number, uint32_t serial);
/* Records that the last issued value of key NUMBER expires at ENDS_MS. */
void oracle_end(struct oracle *oracle, unsigned number, uint64_t ends_ms);
/* Sets the clock back by MS. Expired values stay expired. */
void oracle_set_back(struct oracle *oracle, uint64_t ms);
/* Makes the last two writes one atomic batch: there is no state between them. */
void oracle_join(struct oracle *oracle);
/* Drops all writes but the first COUNT, because they were refused or lost. */
void oracle_forget(struct oracle *oracle, size_t count);

/* Whether the history of STORE has each of the first COUNT writes that is after its history horizon
 * `since`. STORE holds the state after COUNT writes. False: WHY says what is missing. */
bool oracle_knows(const struct oracle *oracle, size_t count, struct ary_store *store,
		  char why[ORACLE_WHY_BYTES]);

/* Reads all of VALUE, large or not, into OUT. Returns its size. 0: it could not be read; see
 * ERR. */
size_t oracle_read_value(struct ary_value *value, uint8_t out[ORACLE_VALUE_BYTES_MAX],
			 struct ary_error *err);

/* Reads all keys of STORE into OUT. False if STORE has data that was never written, or cannot be
 * read; WHY has the reason. */
bool oracle_read(const struct oracle *oracle, struct ary_store *store, struct oracle_state *out,
		 char why[ORACLE_WHY_BYTES]);
/* Whether STATE is the state after n writes at the present time, for some n from LOW to HIGH. *OUT
 * is the least such n. */
bool oracle_find(const struct oracle *oracle, size_t low, size_t high,
		 const struct oracle_state *state, size_t *out);

#endif
