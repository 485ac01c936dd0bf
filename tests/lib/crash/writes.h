/* SPDX-License-Identifier: MIT */
/* The state of a crash script, and its writes: values, removals, batches, uploads, values with a
 * TTL.
 *
 * Threads: one, but writes complete on the store's commit thread. */
#ifndef ARY_TESTS_LIB_CRASH_WRITES_H
#define ARY_TESTS_LIB_CRASH_WRITES_H

#include "lib/crash/check.h"
#include "store/core/upload.h"

enum {
	BATCH_MAX = 6,
	CHANGES_MAX = 4,      /* of one batch, besides its first write and a precondition */
	TTL_UNITS_MAX = 1000, /* the longest TTL, and the longest step of the wall clock */
	/* So long that no value expires by the monotonic clock, which advances only by seconds. */
	TTL_UNIT_MS = 1000000,
};

/* Before which file operation of a compaction the script makes concurrent writes. */
enum beside { BESIDE_NOTHING, BESIDE_CREATE, BESIDE_RENAME, BESIDE_UNLINK };

struct script;

/* A change or precondition of a batch, after its first write. */
struct step_change {
	struct ary_write write;
	char key[ORACLE_KEY_BYTES];
	uint8_t value[ORACLE_VALUE_BYTES_MAX];
};

/* A write or a batch in progress. */
struct step_write {
	struct ary_write write;
	struct script *script;
	size_t number;	/* index of the oracle's state after this write */
	bool is_always; /* has durability `always`, by the store's mode or by request */
	char key[ORACLE_KEY_BYTES];
	uint8_t value[ORACLE_VALUE_BYTES_MAX];
	struct step_change changes[CHANGES_MAX];
	struct step_change condition;
};

/* A large value that is uploaded in parts, over many steps. */
struct script_upload {
	struct ary_upload *upload; /* NULL: no upload is in progress */
	uint32_t serial;
	struct ary_bytes value;
	uint8_t bytes[ORACLE_VALUE_BYTES_MAX];
	size_t stored;	/* bytes of `value` that are stored */
	size_t sent;	/* bytes that are stored or in flight */
	size_t pending; /* parts in flight */
	bool failed;	/* a part in flight has failed, so the later ones must fail, too */
	bool naming;	/* the Set that completes the upload is in flight */
};

/* Writes that are waited for together. */
struct step {
	struct step_write writes[BATCH_MAX];
	size_t submitted;
	size_t gated; /* writes to submit while the first is being written: the next group */
	size_t done;
	struct ary_mutex lock;
	struct ary_cond cond;
};

struct script {
	struct crash_check check;
	struct oracle oracle;
	struct sim_env sim;
	struct ary_store_options options;
	struct ary_store *store;
	struct sim_random random;
	struct step *step;   /* the step in progress; NULL: none */
	bool sync_under_way; /* a segment's sync, which makes `sync_covers` writes durable */
	size_t sync_covers;
	unsigned fail_sync;  /* countdown to a failing sync: 1 is the next one; 0: none */
	unsigned fail_write; /* countdown to a write that fails with NO_SPACE; 0: none */
	enum beside beside;
	bool compacting;
	struct script_upload large;
};

/* Whether the store has durability `always`: a write is durable when it is acknowledged. */
bool crash_writes_always(const struct script *script);

/* Notes that the first COUNT writes are on the disk. */
void crash_writes_note_durable(struct script *script, size_t count);

/* Submits the next write of the current step: a change of a random key, a batch, or the next part
 * or the final Set of the upload. */
void crash_writes_submit(struct script *script);

/* Closes the script's upload, complete or not. None of its writes may be in flight. */
void crash_writes_close_upload(struct script *script);

#endif
