/* SPDX-License-Identifier: MIT */
/* Lets the layer above decide which records of the log are committed, for a store that several
 * machines share. A store on one machine has no such owner: there a record is committed as soon as
 * it is as durable as promised.
 *
 * All machines have the same records of data (Set, Rm, Expire, Part, Term, Members, Drop, Places),
 * with the same seqs and bytes. The others (Log, Mark, Seal, Base, Merge) are each machine's own.
 *
 * Only the machine that leads writes. It sends the records of each group to the others, and waits
 * until most machines have stored them. Only then the group goes into its index, and its writes are
 * answered. The other machines append what they get (store/raftlog/raft_log.h), and put it into
 * their index when they hear that it is committed.
 *
 * Threads: all functions are called on the commit thread, except for `damaged` and
 * ary_replicator_wake. */
#ifndef ARY_STORE_CORE_REPLICATOR_H
#define ARY_STORE_CORE_REPLICATOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "log/members.h"

struct ary_store;
struct ary_upload;

/* The records from seq FIRST on, up to the next run, belong to TERM. */
struct ary_term_run {
	uint64_t first;
	uint64_t term;
};

/* What a log has that several machines share. */
struct ary_replicated_log {
	uint64_t base;	    /* all records after it can be read one by one; it is committed */
	uint64_t committed; /* all records up to it are known to be committed */
	uint64_t last;
	const struct ary_members *members; /* as of `committed`; borrowed */
	/* Right after the open: the members that the record NEXT_SEQ names, which is not known to
	 * be committed. 0: there is none. */
	const struct ary_members *next;
	uint64_t next_seq;
	const struct ary_term_run *terms; /* the first one begins at `base` or before; borrowed */
	size_t term_count;
};

/* Returns the term of the record with SEQ; 0: not known. */
uint64_t ary_replicator_term_of(const struct ary_term_run *terms, size_t count, uint64_t seq);

/* Records that this machine adds as the leader. */
struct ary_replicator_group {
	uint64_t last;		/* the seq of the last one */
	struct ary_bytes lines; /* borrowed until the group is settled */
	bool has_batch;		/* so it may not be divided between any two lines */
};

struct ary_replicator {
	void *context;
	/* Called once, before all others, after the store is open. */
	void (*start)(void *context, struct ary_store *store);
	/* Takes messages and looks at the clock. Returns for how many milliseconds it need not be
	 * called again, unless ary_replicator_wake is. If the store has become read-only, this
	 * machine can take no part any more. */
	uint64_t (*run)(void *context);
	/* Whether this machine may write a group now. If so, every record in the log is committed,
	 * and in the index. */
	bool (*may_write)(void *context);
	/* The records of GROUP are in the log, and are about to be synced. CANCELLED: this machine
	 * does not lead any more, and nobody has got them. They must be cut off. */
	enum ary_status (*submit)(void *context, const struct ary_replicator_group *group,
				  struct ary_error *err);
	/* They are synced here. Waits until they are committed. UNCERTAIN: another machine leads,
	 * and nobody knows what will become of them. */
	enum ary_status (*wait_for_quorum)(void *context, struct ary_error *err);
	/* UPLOAD was closed. Another machine may have parts of it. NULL: none can. */
	void (*upload_closed)(void *context, const struct ary_upload *upload);
	/* The log is damaged, as ERR says. Threads: any. NULL: nobody wants to know. */
	void (*damaged)(void *context, const struct ary_error *err);
	/* Called once, after all others. */
	void (*stop)(void *context);
};

/* Whether this machine may write: it is the only one, or it leads. */
bool ary_replicator_may_write(const struct ary_store *store);

/* As ary_replicator_may_write. NOT_LEADER: this node may not write. */
ARY_MUST_CHECK enum ary_status ary_replicator_check_leader(const struct ary_store *store,
							   struct ary_error *err);

/* Makes the commit thread call `run` soon. Threads: any. */
void ary_replicator_wake(struct ary_store *store);

/* A line was read that is damaged, as ERR (may be NULL) says. Another machine may have it. The next
 * open will find the damage, too.
 * Threads: any. */
void ary_replicator_report_damage(struct ary_store *store, const struct ary_error *err);

/* Makes the store read-only because of ERR, so that this machine takes no part any more. */
void ary_replicator_fail(struct ary_store *store, const struct ary_error *err);

/* Waits for ary_replicator_wake, for at most TIMEOUT_MS. For `wait_for_quorum`. */
void ary_replicator_wait(struct ary_store *store, uint64_t timeout_ms);

#endif
