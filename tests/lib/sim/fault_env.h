/* SPDX-License-Identifier: MIT */
/* Fault injection: an env that wraps another env and counts its calls. It fails the n-th call of a
 * kind that the test chooses, once or from then on.
 *
 * Threads: any, also with handles in use; faults may be set at any time. At most FAULT_RULES_MAX
 * faults at once. Close all handles before fault_env_destroy. */
#ifndef ARY_TESTS_LIB_SIM_FAULT_ENV_H
#define ARY_TESTS_LIB_SIM_FAULT_ENV_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "env/env.h"

enum { FAULT_RULES_MAX = 8 };

enum fault_kind {
	FAULT_DIR_OPEN,
	FAULT_DIR_OPEN_CHILD,
	FAULT_DIR_LIST,
	FAULT_DIR_SYNC,
	FAULT_DIR_RENAME,
	FAULT_DIR_UNLINK,
	FAULT_DIR_LOCK,
	FAULT_DIR_LOCK_SHARED,
	FAULT_DIR_SPACE,
	FAULT_FILE_OPEN,   /* of a file that exists */
	FAULT_FILE_CREATE, /* with ARY_OPEN_CREATE_NEW */
	FAULT_FILE_CLOSE,
	FAULT_FILE_SIZE,
	FAULT_FILE_READ,
	FAULT_FILE_WRITE,
	FAULT_FILE_TRUNCATE,
	FAULT_FILE_SYNC,
	FAULT_FILE_WRITE_BACK,
	FAULT_RANDOM,
	FAULT_KINDS, /* the number of kinds that can fail; as a `kind`: any of them */
	/* These cannot fail; they are counted only. */
	FAULT_DIR_CLOSE = FAULT_KINDS + 1,
	FAULT_WALL_MS,
	FAULT_MONOTONIC_NS,
	FAULT_COUNTS, /* the size of an array with a counter for each kind */
};

/* A fault to inject: which call fails, and how. */
struct fault {
	enum fault_kind kind;
	/* Only calls with this name count: the file's name, the old name in a rename, or the path
	 * of a directory that is opened. NULL: every call counts. Borrowed until
	 * fault_env_reset. */
	const char *name;
	unsigned long nth; /* which matching call fails; 1 is the next one */
	bool forever;	   /* all later matching calls fail, too */
	int os_errno;	   /* 0: EIO */
	/* A failing write still writes this many bytes. With `short_read`, a failing read returns
	 * OK with this many bytes, as at the end of a file. */
	size_t short_bytes;
	bool short_read;
	/* The call is made, but an error is returned, as if its result was lost. */
	bool after;
};

struct fault_env;

/* Called before each call is made, on the thread that makes it, with no lock held: it may wait, and
 * may set faults. NAME as in struct fault. */
typedef void (*fault_hook)(void *context, enum fault_kind kind, const char *name);

/* Wraps INNER, borrowed until destroy. Returns owned. */
struct fault_env *fault_env_create(struct ary_env *inner);
void fault_env_destroy(struct fault_env *fault_env);

/* Returns the env to give to the code under test; borrowed until fault_env_destroy. */
struct ary_env *fault_env_env(struct fault_env *fault_env);

/* Makes syncs return OK without being made, unless a fault hits them. For tests that sync very
 * often and cut no power. Call it before anything is opened. fault_env_reset does not undo it. */
void fault_env_skip_syncs(struct fault_env *fault_env);

/* While IS_COLD, the page cache seems empty: ary_file_read_cached returns WOULD_BLOCK, and is not
 * counted. Otherwise that call counts as a FAULT_FILE_READ. fault_env_reset does not undo it. */
void fault_env_set_cold(struct fault_env *fault_env, bool is_cold);

/* Adds FAULT to the pending faults. */
void fault_env_fail(struct fault_env *fault_env, struct fault fault);

/* Removes all faults, the hook, and the overrides of disk space and clocks. Resets the counters. */
void fault_env_reset(struct fault_env *fault_env);

/* fault_env_calls counts the calls of KIND since the reset (FAULT_KINDS: all calls that can fail).
 * fault_env_fired counts the calls that a fault has hit. */
unsigned long fault_env_calls(struct fault_env *fault_env, enum fault_kind kind);
unsigned long fault_env_fired(struct fault_env *fault_env);

/* Sets the hook that is called before each call. NULL removes it. */
void fault_env_set_hook(struct fault_env *fault_env, fault_hook hook, void *context);

/* From now on ary_dir_space and ary_dir_space_exact report FREE_BYTES and TOTAL_BYTES. */
void fault_env_set_space(struct fault_env *fault_env, uint64_t free_bytes, uint64_t total_bytes);

/* Makes only ary_dir_space_exact report FREE_BYTES, as on a file system that counts freed space
 * late. Call it after fault_env_set_space. */
void fault_env_set_exact_space(struct fault_env *fault_env, uint64_t free_bytes);

/* Advances ary_monotonic_ns by NS. fault_env_reset does not undo it. */
void fault_env_pass_time(struct fault_env *fault_env, uint64_t ns);

/* From now on ary_wall_ms returns WALL_MS. */
void fault_env_set_wall_ms(struct fault_env *fault_env, uint64_t wall_ms);

/* Stops the monotonic clock if HOLD. Otherwise lets it run again, from the real time. Timed waits
 * are not affected. */
void fault_env_hold_clock(struct fault_env *fault_env, bool hold);

#endif
