/* SPDX-License-Identifier: MIT */
/* The writes of `import --sync`, each a compare-and-swap. A plan keeps them in two forms: as one
 * transaction, while they fit, and as change lines in temporary files. The lines are sent if there
 * is no transaction, or if the server refuses it for its size or for its shards.
 *
 * Threads: one. Limits: a transaction has 4 MiB, which is a server's default limit. */
#ifndef ARY_APP_IMPORT_SYNC_PLAN_H
#define ARY_APP_IMPORT_SYNC_PLAN_H

#include "app/client/connection.h"
#include "app/client/temp_file.h"

struct ary_sync_plan {
	/* Private. */
	struct ary_temp_file lines;   /* the Sets and their Parts */
	struct ary_temp_file removes; /* sent only after all of `lines` */
	uint64_t kept_bytes;	      /* of `lines`: all but the Parts that await their Set */
	uint64_t count;		      /* of the Sets and Rms */
	struct ary_buf line;
	struct ary_buf parts; /* the values of those Parts, while a transaction could hold them */
	struct ary_buf array; /* the transaction */
	bool is_too_large;    /* for a transaction */
};

/* Close OUT only after OK. Fails like ary_temp_file_open. */
ARY_MUST_CHECK enum ary_status ary_sync_plan_open(struct ary_sync_plan *out, struct ary_error *err);

/* Copies CHANGE: a Set, an Rm, or a Part of the next Set. NO_SPACE, NO_MEMORY, IO. */
ARY_MUST_CHECK enum ary_status ary_sync_plan_add(struct ary_sync_plan *plan,
						 const struct ary_change *change,
						 struct ary_error *err);

/* Forgets the Parts since the last Set, because their value is not needed. IO. */
ARY_MUST_CHECK enum ary_status ary_sync_plan_drop_parts(struct ary_sync_plan *plan,
							struct ary_error *err);

/* Writes PLAN to the server of REMOTE, and prints errors. SPANS_SHARDS: other shards own a part of
 * the prefix. Returns ARY_EXIT_MISS if a key has changed since it was read. */
enum ary_exit ary_sync_plan_apply(struct ary_sync_plan *plan, struct ary_connection *remote,
				  bool spans_shards);

void ary_sync_plan_close(struct ary_sync_plan *plan);

#endif
