/* SPDX-License-Identifier: MIT */
/* The change feed of a directory, in the lines that change_stream.h gets from a server. */
#ifndef ARY_APP_CLIENT_LOCAL_FEED_H
#define ARY_APP_CLIENT_LOCAL_FEED_H

#include "app/client/change_stream.h"

/* Calls VISIT for each line that a server with STORE would send for QUERY, which is neither a watch
 * nor a history query. CANCELLED, without a text in ERR, if VISIT returns false. Other errors are
 * those of ary_store_check_resume and ary_feed_next. */
ARY_MUST_CHECK enum ary_status ary_local_feed_get(struct ary_store *store,
						  const struct ary_change_query *query,
						  ary_change_visit visit, void *context,
						  struct ary_error *err);

#endif
