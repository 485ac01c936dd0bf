/* SPDX-License-Identifier: MIT */
/* Rate limits and concurrency limits for each subject (api/rate/subjects.h), so that one caller
 * cannot use up what all callers share. A request beyond a limit gets 429 with Retry-After.
 *
 * - Writes a second: for users (JWTs), and for the tokens of the file that have `writes=N`.
 * - Streams: change feeds, long polls, history queries and slowed uploads. Only for users.
 * - Open requests, and the memory of large bodies and responses. Only for users.
 * - That memory of all users together, so that small requests always find room. This gets 503.
 *
 * A proxying shard sees neither the lines of an upload nor the keys of a prefix delete, so the
 * owning shard counts too. The owner's token file may give the caller no rate. It then uses that of
 * the header `Aryavarth-Rate: RATE ID`, where ID stands for the caller. The header can only add a
 * limit, so any client may send it.
 *
 * Invariants:
 * - The limits are those of the caller's own grant. No request header lifts them.
 * - All that a request holds is noted in its struct ary_rate_usage, which has one owner: the call,
 *   or after HIJACK the watcher. The owner calls ary_rate_release.
 * - A caller without limits never gets to the table of subjects.
 *
 * The functions that return a step return GO_ON or RESPOND. All accept a call without limits.
 * Threads: any. */
#ifndef ARY_API_RATE_RATE_H
#define ARY_API_RATE_RATE_H

#include <stdatomic.h>

#include "api/api.h"
#include "api/rate/subjects.h"
#include "api/rate/undo_reserve.h"

enum ary_rate_limit {
	ARY_RATE_WRITES,
	ARY_RATE_STREAMS,
	ARY_RATE_REQUESTS,
	ARY_RATE_BYTES,
	ARY_RATE_LIMITS,
};

/* The state of all limits of one server. */
struct ary_rate {
	struct ary_subjects *subjects; /* owned */
	_Atomic uint64_t streams;      /* of all users */
	_Atomic uint64_t bytes;	       /* the sum of the `bytes` of all subjects */
	_Atomic uint64_t refusals[ARY_RATE_LIMITS];
	struct ary_undo_reserve undo_reserve;
};

/* Borrows ENV. Returns owned. */
struct ary_rate *ary_rate_create(struct ary_env *env);
void ary_rate_destroy(struct ary_rate *rate);

/* Counts the authorized CALL for its subject, by what the head of the request asks for. The
 * handlers of POST /changes count its changes and its body. */
enum ary_step ary_rate_admit(struct ary_api *api, struct ary_call *call);

/* Gives back the stream of USAGE, if it has one. USAGE stays an open request. */
void ary_rate_end_stream(struct ary_rate_usage *usage);

/* Gives back all that USAGE holds, and zeroes USAGE. */
void ary_rate_release(struct ary_rate_usage *usage);

/* Whether the caller of CALL has had more than 100 refusals at once, or 100 a second. */
bool ary_rate_is_ignored(const struct ary_call *call);

/* Counts COUNT writes of CALL, however many, unless the caller's allowance is empty. */
enum ary_step ary_rate_take_writes(struct ary_call *call, uint64_t count);

/* Counts one write of CALL that cannot be refused any more. */
void ary_rate_charge_write(const struct ary_call *call);

/* Returns the milliseconds until the caller of CALL may write again; 0: now. */
uint64_t ary_rate_wait_ms(const struct ary_call *call);

/* Counts CALL as a stream, unless it is one already. If IS_FORCED, the limit is not checked. */
enum ary_step ary_rate_take_stream(struct ary_call *call, bool is_forced);

/* Refuses CALL if its user's share of --flight-bytes-max is used up, or that of all users. */
enum ary_step ary_rate_check_bytes(struct ary_call *call);

/* Counts BYTES of memory, however many, until CALL ends. Refuses like ary_rate_check_bytes. Small
 * amounts always pass, because the limit on open requests bounds their sum. */
enum ary_step ary_rate_take_bytes(struct ary_call *call, uint64_t bytes);

/* Changes the memory that the import of CALL counts from BEFORE to BYTES. Returns false if it has
 * grown beyond ary_rate_import_bytes_max for its user, or while the other requests have used up
 * the share of all users. BYTES are counted even then. */
bool ary_rate_resize_import(struct ary_call *call, uint64_t before, uint64_t bytes);

/* Counts the memory of the response to CALL, which a slow client may hold for long. May replace the
 * response to a read by a 429. */
void ary_rate_take_response(struct ary_call *call);

/* Returns the bytes that the user of CALL may hold while it imports long lines, which overdraw its
 * share; 0: there is no such limit. */
uint64_t ary_rate_import_bytes_max(const struct ary_call *call);

/* Returns the working memory that CALL, one of its user's streams, may hold; 0: there is no such
 * limit. It is at least 1 MiB. */
uint64_t ary_rate_stream_bytes_max(const struct ary_call *call);

#endif
