/* SPDX-License-Identifier: MIT */
/* Every error that this server reports: one table of slugs, statuses, titles and explanations, and
 * one mapping from ary_status to it. The bodies are application/problem+json (RFC 9457), and
 * /problems/{slug} explains each error from the same table.
 *
 * Threads: any. */
#ifndef ARY_API_MESSAGE_PROBLEM_H
#define ARY_API_MESSAGE_PROBLEM_H

#include "api/api.h"

enum ary_problem_kind {
	/* HTTP status 400 */
	ARY_PROBLEM_BAD_REQUEST,
	ARY_PROBLEM_BAD_TARGET,
	ARY_PROBLEM_BAD_PERCENT_ENCODING,
	ARY_PROBLEM_BAD_KEY_ENCODING,
	ARY_PROBLEM_DOT_SEGMENT,
	ARY_PROBLEM_UNKNOWN_PARAMETER,
	ARY_PROBLEM_REPEATED_PARAMETER,
	ARY_PROBLEM_INVALID_PARAMETER,
	ARY_PROBLEM_UNEXPECTED_BODY,
	ARY_PROBLEM_BAD_CONDITION,
	ARY_PROBLEM_BAD_CONTENT_TYPE,
	ARY_PROBLEM_BAD_CONTENT_ENCODING,
	ARY_PROBLEM_BAD_METADATA,
	ARY_PROBLEM_BAD_TTL,
	ARY_PROBLEM_BAD_DURABILITY,
	ARY_PROBLEM_CONTENT_RANGE,
	ARY_PROBLEM_BAD_DIGEST,
	ARY_PROBLEM_DIGEST_MISMATCH,
	ARY_PROBLEM_BAD_CHANGE,
	ARY_PROBLEM_BAD_FORM,
	ARY_PROBLEM_BAD_PATCH,
	/* HTTP statuses 401 to 431 */
	ARY_PROBLEM_TOKEN_REQUIRED,
	ARY_PROBLEM_NOT_ALLOWED,
	ARY_PROBLEM_FOREIGN_ORIGIN,
	ARY_PROBLEM_QUOTA_EXCEEDED,
	ARY_PROBLEM_KEY_NOT_FOUND,
	ARY_PROBLEM_NO_SUCH_RESOURCE,
	ARY_PROBLEM_METHOD_NOT_ALLOWED,
	ARY_PROBLEM_COMPACTION_CANCELLED,
	ARY_PROBLEM_FOREIGN_BACKUP,
	ARY_PROBLEM_OTHER_STORE,
	ARY_PROBLEM_CHANGES_PURGED,
	ARY_PROBLEM_MEMBERS_UNCHANGED,
	ARY_PROBLEM_PLACEMENT_UNCHANGED,
	ARY_PROBLEM_NOT_COPIED,
	ARY_PROBLEM_CROSS_SHARD,
	ARY_PROBLEM_NOT_A_LOCK,
	ARY_PROBLEM_LOCK_LOST,
	ARY_PROBLEM_NOT_A_NUMBER,
	ARY_PROBLEM_OUT_OF_RANGE,
	ARY_PROBLEM_NOT_JSON,
	ARY_PROBLEM_HISTORY_NOT_RETAINED,
	ARY_PROBLEM_PRECONDITION_FAILED,
	ARY_PROBLEM_VALUE_TOO_LARGE,
	ARY_PROBLEM_BATCH_TOO_LARGE,
	ARY_PROBLEM_RESPONSE_TOO_LARGE,
	ARY_PROBLEM_TARGET_TOO_LONG,
	ARY_PROBLEM_KEY_TOO_LONG,
	ARY_PROBLEM_UNUSABLE_FORM,
	ARY_PROBLEM_UNSUPPORTED_PATCH,
	ARY_PROBLEM_RANGE_NOT_SATISFIABLE,
	ARY_PROBLEM_EXPECTATION_FAILED,
	ARY_PROBLEM_HOST_NOT_SERVED,
	ARY_PROBLEM_PORT_FOR_PROBES,
	ARY_PROBLEM_TOO_MANY_REQUESTS,
	ARY_PROBLEM_HEADERS_TOO_LARGE,
	ARY_PROBLEM_METADATA_TOO_LARGE,
	/* HTTP statuses 500 and up */
	ARY_PROBLEM_OUTCOME_UNKNOWN,
	ARY_PROBLEM_RECORD_CORRUPT,
	ARY_PROBLEM_IO_ERROR,
	ARY_PROBLEM_INTERNAL_ERROR,
	ARY_PROBLEM_UNKNOWN_METHOD,
	ARY_PROBLEM_TRANSFER_CODING,
	ARY_PROBLEM_STARTING,
	ARY_PROBLEM_SHUTTING_DOWN,
	ARY_PROBLEM_NO_LEADER,
	ARY_PROBLEM_LEADER_TOO_OLD,
	ARY_PROBLEM_KEY_MOVING,
	ARY_PROBLEM_PLACEMENT_UNKNOWN,
	ARY_PROBLEM_SHARD_UNREACHABLE,
	ARY_PROBLEM_AWAITING_DATA,
	ARY_PROBLEM_JWKS_UNAVAILABLE,
	ARY_PROBLEM_OVERLOADED,
	ARY_PROBLEM_TOO_MANY_BYTES,
	ARY_PROBLEM_TOO_MANY_CONNECTIONS,
	ARY_PROBLEM_TOO_MANY_WATCHERS,
	ARY_PROBLEM_READ_ONLY,
	ARY_PROBLEM_OUT_OF_MEMORY,
	ARY_PROBLEM_NO_SPACE,
	ARY_PROBLEM_MEMORY_FULL,
	ARY_PROBLEM_COUNT,
};

/* One row of the problem table. All strings are literals. */
struct ary_problem {
	const char *slug;
	unsigned status;
	unsigned retry_after_seconds; /* 0: no Retry-After */
	const char *title;
	const char *cause; /* why the error happens, in a sentence or a few */
	const char *fix;   /* what to do about it, in a sentence or a few */
};

/* Returns the description of the problem KIND, from a static table. */
const struct ary_problem *ary_problem(enum ary_problem_kind kind);

/* Finds the problem with SLUG. False: there is none. */
ARY_MUST_CHECK bool ary_problem_find(struct ary_bytes slug, enum ary_problem_kind *out);

/* Maps a STATUS of the store to the problem that an HTTP client gets. */
enum ary_problem_kind ary_problem_of(enum ary_status status);

/* Maps problem KIND to the status that a client program reports, which is never OK. INVALID and
 * TOO_LARGE mean that the request itself is wrong. UNSUPPORTED means that the server does not have
 * the path, method or feature, or does not serve that host or port. */
enum ary_status ary_problem_status(enum ary_problem_kind kind);

/* Makes problem KIND the response to CALL, with a detail made from FORMAT. If CALL has a key, the
 * problem names the key, unless it is too long. Returns ARY_STEP_RESPOND, so that a handler can
 * return the result. */
ARY_COLD enum ary_step ary_problem_respond(struct ary_call *call, enum ary_problem_kind kind,
					   const char *format, ...) ARY_PRINTF(3, 4);

/* As ary_problem_respond, with a DETAIL of any length. */
ARY_COLD enum ary_step ary_problem_respond_text(struct ary_call *call, enum ary_problem_kind kind,
						const char *detail);

/* As ary_problem_respond_text, with a Retry-After of SECONDS instead of the one of KIND. */
enum ary_step ary_problem_respond_later(struct ary_call *call, enum ary_problem_kind kind,
					uint64_t seconds, const char *detail);

/* Makes the problem that matches STATUS, an error of the store, the response to CALL. The problem's
 * detail comes from ERR, which may be NULL. Otherwise as ary_problem_respond. */
ARY_COLD enum ary_step ary_problem_respond_status(struct ary_call *call, enum ary_status status,
						  const struct ary_error *err);

/* As ary_problem_respond_status, but the problem names KEY instead of the key of CALL. */
enum ary_step ary_problem_respond_key(struct ary_call *call, enum ary_status status,
				      struct ary_bytes key, const struct ary_error *err);

/* Refuses a history query with 410 and DETAIL, because the retained history begins only at
 * SINCE_MS. */
enum ary_step ary_problem_respond_history(struct ary_call *call, uint64_t since_ms,
					  const char *detail);

/* Refuses to resume a change feed, with 409 and DETAIL, because the client's revision belongs to
 * TIMELINE in this store. 0: that timeline is unknown. */
enum ary_step ary_problem_respond_diverged(struct ary_call *call, uint64_t timeline,
					   const char *detail);

/* As ary_problem_respond_status, for a prefix delete that failed after it had removed DELETED
 * keys. */
enum ary_step ary_problem_respond_deleted(struct ary_call *call, enum ary_status status,
					  uint64_t deleted, const struct ary_error *err);

/* Identifies the change in a batch or import that caused a problem. */
struct ary_problem_change {
	uint64_t line;	      /* line number in the body, from 1; 0: the body is an array */
	uint64_t index;	      /* position in an array body, from 0 */
	struct ary_bytes key; /* the key of the change; borrowed; empty: none */
	bool has_seq;	      /* `seq` is known */
	uint64_t seq;	      /* the key's current revision; 0: the key has no value */
};

/* As ary_problem_respond, for a batch or an import. The response also says which CHANGE caused the
 * problem. DETAIL may be empty. */
ARY_COLD enum ary_step ary_problem_respond_change(struct ary_call *call, enum ary_problem_kind kind,
						  const struct ary_problem_change *change,
						  const char *detail);

#endif
