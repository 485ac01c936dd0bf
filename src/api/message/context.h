/* SPDX-License-Identifier: MIT */
/* What the files of this layer share: the state of the server, and the handlers of requests.
 *
 * Threads: options are constant. The rest is atomic, so that requests take no lock here. Only
 * `encoding` and `tokens` have locks of their own. */
#ifndef ARY_API_MESSAGE_CONTEXT_H
#define ARY_API_MESSAGE_CONTEXT_H

#include <stdatomic.h>

#include "api/api.h"
#include "api/message/compress.h"
#include "api/message/trace.h"
#include "cluster/cluster.h"
#include "env/thread.h"

/* The number of parts in a piece. A value that fits in one piece is stored as one line. So it takes
 * one write, listings show it, and clients can ask for its digest. */
enum { ARY_PIECE_PARTS = 4 };

struct ary_traffic;

struct ary_api {
	struct ary_api_options options; /* its strings are the three below */
	char *version;
	char *cors_origin;
	char *host_names;
	_Atomic(struct ary_replica *) replica; /* NULL until the store is open */
	struct ary_cluster *cluster;	       /* NULL: the store is on this machine only */
	atomic_bool draining;
	atomic_bool cancels_reads;
	_Atomic uint64_t replay_done_bytes;
	_Atomic uint64_t replay_total_bytes;
	atomic_bool is_locked_out; /* another process has the directory open */
	struct ary_budget flight_bytes;
	struct ary_budget piece_bytes; /* reserved for long bodies, out of flight_bytes */
	struct ary_budget watchers;    /* connections that were handed over */
	struct ary_courier *courier;   /* to other stores; borrowed */
	_Atomic uint64_t
		last_stamp; /* of the last key that the server chose, see api/keys/create.c */
	struct ary_request_ids request_ids;
	struct ary_encoding encoding;
	_Atomic(struct ary_traffic *) traffic; /* a list; only the start of a server adds to it */
	uint64_t started_ms;		       /* by the wall clock */
	atomic_bool has_tokens;		       /* else everybody may do everything */
	struct ary_mutex tokens_lock;
	struct ary_tokens *tokens; /* owned */
};

static inline enum ary_phase ary_api_phase(struct ary_api *api)
{
	if (atomic_load(&api->draining))
		return ARY_PHASE_DRAINING;
	return atomic_load(&api->replica) != NULL ? ARY_PHASE_SERVING : ARY_PHASE_STARTING;
}

/* The store. Only routes that need the store may call this. Returns borrowed until the store is
 * closed. */
static inline struct ary_store *ary_api_store(struct ary_api *api)
{
	return ary_replica_store(atomic_load(&api->replica));
}

/* The handlers that the route table names. struct ary_action says what each of them must do. */

/* api/keys/kv.c */
enum ary_step ary_kv_check(struct ary_api *api, struct ary_call *call);
enum ary_step ary_kv_check_put(struct ary_api *api, struct ary_call *call);
enum ary_step ary_kv_check_delete(struct ary_api *api, struct ary_call *call);
enum ary_step ary_kv_get(struct ary_api *api, struct ary_call *call);
enum ary_step ary_kv_put(struct ary_api *api, struct ary_call *call);
enum ary_step ary_kv_delete(struct ary_api *api, struct ary_call *call);
void ary_kv_launch(struct ary_api *api, struct ary_call *call);
void ary_kv_finish_put(struct ary_api *api, struct ary_call *call);
void ary_kv_finish_delete(struct ary_api *api, struct ary_call *call);

/* Makes VALUE (taken) the body of RESPONSE, with the headers that say what the bytes are. */
void ary_kv_set_body(struct ary_response *response, const struct ary_value *value);

/* Responds with VALUE (taken), as the conditions and the range of CALL want. */
void ary_kv_respond(struct ary_api *api, struct ary_call *call, struct ary_value *value);

/* api/keys/long_poll.c: as ary_kv_get, for clients that may want to wait */
enum ary_step ary_kv_read(struct ary_api *api, struct ary_call *call);
void ary_kv_launch_wait(struct ary_api *api, struct ary_call *call);
void ary_kv_finish_wait(struct ary_api *api, struct ary_call *call);

/* Reserves the memory for the headers of the response to a successful write. After the commit it
 * would be too late: the response must not say that the write has failed. */
ARY_MUST_CHECK bool ary_kv_reserve_headers(struct ary_call *call);

/* Reads the durability that CALL asks for (`?durability=` or Aryavarth-Durability) into its write.
 * GO_ON. RESPOND: it is not one of the three, or it is given twice with different values. */
enum ary_step ary_durability_check(struct ary_call *call);

/* Adds the durability of CALL's write to the response, if CALL asked for one. The write must have
 * succeeded. Allocates no memory. */
void ary_durability_tell(struct ary_call *call);

/* api/list/list.c, api/list/count.c, api/keys/create.c */
enum ary_step ary_list_get(struct ary_api *api, struct ary_call *call);

struct ary_list_query;

/* Responds with the number of keys that QUERY (taken) selects. PARK: they take more than one
 * step. */
enum ary_step ary_list_count(struct ary_api *api, struct ary_call *call,
			     struct ary_list_query *query);
void ary_list_launch_count(struct ary_api *api, struct ary_call *call);
void ary_list_finish_count(struct ary_api *api, struct ary_call *call);
enum ary_step ary_list_check_add(struct ary_api *api, struct ary_call *call);
enum ary_step ary_list_add(struct ary_api *api, struct ary_call *call);
void ary_list_finish_add(struct ary_api *api, struct ary_call *call);

/* api/admin/admin.c: compaction, figures and probes */
enum ary_step ary_admin_compact_check(struct ary_api *api, struct ary_call *call);
enum ary_step ary_admin_compact(struct ary_api *api, struct ary_call *call);
void ary_admin_compact_launch(struct ary_api *api, struct ary_call *call);
void ary_admin_compact_finish(struct ary_api *api, struct ary_call *call);
enum ary_step ary_admin_compact_cancel(struct ary_api *api, struct ary_call *call);
enum ary_step ary_admin_compact_progress(struct ary_api *api, struct ary_call *call);
enum ary_step ary_admin_stats(struct ary_api *api, struct ary_call *call);
enum ary_step ary_health_live(struct ary_api *api, struct ary_call *call);
enum ary_step ary_health_ready(struct ary_api *api, struct ary_call *call);

/* api/admin/cluster.c */
enum ary_step ary_cluster_get(struct ary_api *api, struct ary_call *call);
enum ary_step ary_cluster_change(struct ary_api *api, struct ary_call *call);
void ary_cluster_launch_change(struct ary_api *api, struct ary_call *call);
void ary_cluster_finish_change(struct ary_api *api, struct ary_call *call);

/* Whether this machine can serve requests now, as far as other machines matter. BUSY: ERR says what
 * is in the way. On one machine always OK. */
enum ary_status ary_cluster_ready(struct ary_api *api, struct ary_error *err);

/* api/admin/metrics.c */
enum ary_step ary_metrics_get(struct ary_api *api, struct ary_call *call);

/* api/changes/feed.c */
enum ary_step ary_changes_check(struct ary_api *api, struct ary_call *call);
enum ary_step ary_changes_get(struct ary_api *api, struct ary_call *call);

/* api/admin/pages.c, api/admin/problem_page.c */
enum ary_step ary_pages_root(struct ary_api *api, struct ary_call *call);
enum ary_step ary_pages_openapi_yaml(struct ary_api *api, struct ary_call *call);
enum ary_step ary_pages_openapi_json(struct ary_api *api, struct ary_call *call);
enum ary_step ary_pages_docs(struct ary_api *api, struct ary_call *call);
enum ary_step ary_pages_browse(struct ary_api *api, struct ary_call *call);
enum ary_step ary_pages_style(struct ary_api *api, struct ary_call *call);
enum ary_step ary_pages_module(struct ary_api *api, struct ary_call *call);
enum ary_step ary_pages_problem(struct ary_api *api, struct ary_call *call);
enum ary_step ary_pages_problems(struct ary_api *api, struct ary_call *call);

/* api/proxy/placement.c */
enum ary_step ary_places_get(struct ary_api *api, struct ary_call *call);
enum ary_step ary_places_put(struct ary_api *api, struct ary_call *call);
void ary_places_launch_put(struct ary_api *api, struct ary_call *call);
void ary_places_finish_put(struct ary_api *api, struct ary_call *call);

/* The key of CALL was just read. GO_ON: it still lives here. Otherwise another store may have a
 * newer value. Then the response so far is dropped, and CALL is passed on (PARK) or refused. */
enum ary_step ary_places_follow_key(struct ary_api *api, struct ary_call *call);

/* The same for a request about the keys that begin with PREFIX. */
enum ary_step ary_places_follow_prefix(struct ary_api *api, struct ary_call *call,
				       struct ary_bytes prefix);

/* Refuses the parameter `move` if CALL may not write all keys. */
enum ary_step ary_places_check_move(struct ary_call *call);

/* Reads the parameter `move` of CALL into OUT: the move to which its changes belong. */
enum ary_step ary_places_read_move(struct ary_api *api, struct ary_call *call, uint64_t *out);

/* api/auth/whoami.c */
enum ary_step ary_whoami_get(struct ary_api *api, struct ary_call *call);

/* Whether a page sends CALL so that the browser asks its user for a password. */
bool ary_whoami_signs_in(const struct ary_call *call);

/* api/auth/cors.c: OPTIONS of every target. */
enum ary_step ary_options_answer(struct ary_api *api, struct ary_call *call);

#endif
