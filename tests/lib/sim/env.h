/* SPDX-License-Identifier: MIT */
/* A simulated env: it runs over a disk in memory, with a clock and random bytes that are the same
 * in every run.
 *
 * It has three folders, which always exist: `DIR/logs` for the segments, `DIR/history` for the
 * archive, and DIR itself. All paths DIR mean the same folder. Only one directory lock can be held
 * at a time.
 * Threads: any. The env carries out one call at a time. It calls the hook with no lock held, so the
 * hook may use the store that made the call. Close all handles before sim_env_release. */
#ifndef ARY_TESTS_LIB_SIM_ENV_H
#define ARY_TESTS_LIB_SIM_ENV_H

#include <stdatomic.h>

#include "env/env.h"
#include "env/thread.h"
#include "lib/sim/disk.h"

/* The calls that the hook sees: those that change the disk, and opening a file for writing. */
enum sim_op {
	SIM_OP_OPEN,
	SIM_OP_CREATE,
	SIM_OP_WRITE,
	SIM_OP_TRUNCATE,
	SIM_OP_SYNC,
	SIM_OP_DIR_SYNC,
	SIM_OP_RENAME,
	SIM_OP_UNLINK,
};

/* A call that is about to be made. */
struct sim_call {
	enum sim_op op;
	struct sim_env *sim;
	struct sim_disk *disk; /* the hook may change the disk */
	/* The file's name on the disk when it was opened. For DIR_SYNC the folder: "", SIM_OUTER or
	 * SIM_ARCHIVE. */
	const char *name;
	const char *to;	       /* RENAME: the new name */
	int inode;	       /* OPEN, WRITE, TRUNCATE, SYNC */
	uint64_t offset;       /* WRITE; the new size of a TRUNCATE */
	struct ary_bytes data; /* WRITE: the bytes */
	bool recovering;       /* a store is being opened, see struct sim_env */
	bool fails;	       /* set by a hook, to tell a seeded bug that the call will fail */
	size_t short_bytes;    /* set by a hook that fails a WRITE: bytes still written */
};

enum sim_verdict {
	SIM_DO,
	SIM_SKIP, /* the call returns OK, but is not made */
	SIM_FAIL_IO,
	SIM_FAIL_SPACE,
};

typedef enum sim_verdict (*sim_hook)(void *context, struct sim_call *call);

/* A simulated page cache, which the test controls. Both functions are called with no lock held. */
struct sim_cache {
	/* is the range cached, in any file? */
	bool (*has)(void *context, uint64_t offset, size_t size);
	void (*on_blocking_read)(void *context); /* before each ary_file_read_at; may wait */
	void *context;
};

struct sim_env {
	struct ary_env env;
	struct sim_disk disk;
	struct ary_mutex lock; /* guards the disk while a call is carried out */
	sim_hook hook;	       /* may be NULL; not to be changed during a call */
	void *hook_context;
	const struct sim_cache *_Atomic cache; /* borrowed; NULL: everything is cached */
	_Atomic bool frozen; /* the power is off: changes return OK, but are not made */
	bool locked;
	_Atomic bool recovering; /* set by the test while a store is being opened */
	bool ticks;		 /* each reading of a clock advances it a little */
	_Atomic uint64_t wall_ms;
	_Atomic uint64_t monotonic_ns;
	uint64_t random_state;
	uint64_t volume_bytes; /* a write beyond this size fails; 0: there is always room */
	_Atomic uint64_t foreign_bytes; /* what other programs take of the volume */
	/* The files may take this much, which the free space does not show. As on btrfs, a write
	 * beyond it may be partial, and even a truncation needs a little. 0: no quota. */
	_Atomic uint64_t quota_bytes;
	bool can_allocate; /* ary_file_allocate is supported; the hook sees a TRUNCATE */
};

/* Initializes SIM with an empty disk whose power can be cut, and clocks that only the test
 * advances. */
void sim_env_init(struct sim_env *sim);
/* For tests that open very many stores and cut no power: the disk is always durable, and the clocks
 * tick. */
void sim_env_init_durable(struct sim_env *sim);
void sim_env_release(struct sim_env *sim);

/* Returns the free space of SIM. */
uint64_t sim_env_free_bytes(struct sim_env *sim);

/* Copies the present disk of SIM to OUT (all zero). A store may be running on SIM. */
void sim_env_copy_disk(struct sim_env *sim, struct sim_disk *out);

#endif
