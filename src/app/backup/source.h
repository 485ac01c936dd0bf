/* SPDX-License-Identifier: MIT */
/* The change feed of the store that a command names: a server's, or a directory's.
 *
 * Threads: one. */
#ifndef ARY_APP_BACKUP_SOURCE_H
#define ARY_APP_BACKUP_SOURCE_H

#include <stdbool.h>

#include "app/client/change_stream.h"
#include "app/options/config.h"
#include "store/store.h"

struct ary_backup_source {
	const struct ary_config *config;
	struct ary_store *store;	   /* borrowed; NULL: a server */
	const struct ary_endpoint *server; /* borrowed; NULL: the server of `config` */
};

/* Calls VISIT for each line that QUERY selects. OK: the last line was a Mark. CANCELLED, without a
 * text in ERR, if VISIT returns false. CONFLICT if the store's ID is not that of QUERY. FORGOTTEN
 * if the store lacks changes after QUERY's revision. DIVERGED if that revision is of another
 * timeline. NOT_FOUND if the server awaits data. Other errors are those of ary_change_stream_get
 * and ary_local_feed_get. *BROKE_OFF_OUT (may be NULL) becomes true if a server's reply
 * breaks off. */
ARY_MUST_CHECK enum ary_status ary_backup_source_read(const struct ary_backup_source *source,
						      const struct ary_change_query *query,
						      ary_change_visit visit, void *context,
						      bool *broke_off_out, struct ary_error *err);

/* Sets OUT to the Mark of SOURCE's latest revision. Fails like ary_backup_source_read. */
ARY_MUST_CHECK enum ary_status ary_backup_source_read_mark(const struct ary_backup_source *source,
							   struct ary_change *out,
							   struct ary_error *err);

/* Appends the value of KEY, a short name that needs no escapes, to OUT. UNPLACED if its owner is
 * unknown, is unreachable or awaits data. Otherwise fails like ary_transfer_run or
 * ary_store_get. */
ARY_MUST_CHECK enum ary_status ary_backup_source_get(const struct ary_backup_source *source,
						     const char *key, struct ary_buf *out,
						     struct ary_error *err);

/* Appends the value of ARY_PLACEMENT_KEY to OUT, or nothing if the store lacks that key. Unlike GET
 * /places, this needs only the permission read. Fails like ary_transfer_run or ary_store_get. */
ARY_MUST_CHECK enum ary_status ary_backup_source_read_map(const struct ary_backup_source *source,
							  struct ary_buf *out,
							  struct ary_error *err);

#endif
