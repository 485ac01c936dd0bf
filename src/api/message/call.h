/* SPDX-License-Identifier: MIT */
/* One request and its response, without sockets: http passes it to api and gets it back.
 *
 * http takes these steps (see api/api.h):
 * - It fills `request` and calls ary_api_admit.
 * - It appends the body to `body`. Whenever that holds a full piece and more has come, it calls
 *   ary_api_begin_chunk.
 * - It calls ary_api_begin when the body is complete.
 * - If that parks the call, http calls ary_api_launch and, after `wake`, ary_api_finish. That may
 *   park the call again.
 *
 * Threads: one at a time. `wake` hands the call back to http. */
#ifndef ARY_API_MESSAGE_CALL_H
#define ARY_API_MESSAGE_CALL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/charclass.h"
#include "base/hash.h"
#include "cluster/read_index.h"
#include "store/core/read_pool.h"
#include "store/store.h"

/* The header fields that this program knows. It ignores all others. */
enum ary_field_id {
	ARY_FIELD_OTHER,
	ARY_FIELD_ACCEPT,
	ARY_FIELD_ACCEPT_ENCODING,
	ARY_FIELD_ACCESS_CONTROL_REQUEST_HEADERS,
	ARY_FIELD_ACCESS_CONTROL_REQUEST_METHOD,
	ARY_FIELD_ARYAVARTH_DURABILITY,
	ARY_FIELD_ARYAVARTH_PASSES, /* how often the request was passed on, see api/proxy/proxy.h */
	ARY_FIELD_ARYAVARTH_PERMISSIONS, /* see api/auth/proxy_access.h */
	ARY_FIELD_AUTHORIZATION,
	ARY_FIELD_CONTENT_DIGEST,
	ARY_FIELD_CONTENT_ENCODING,
	ARY_FIELD_CONTENT_LENGTH,
	ARY_FIELD_CONTENT_RANGE,
	ARY_FIELD_CONTENT_TYPE,
	ARY_FIELD_EXPECT,
	ARY_FIELD_HOST,
	ARY_FIELD_IF_MATCH,
	ARY_FIELD_IF_MODIFIED_SINCE,
	ARY_FIELD_IF_NONE_MATCH,
	ARY_FIELD_IF_RANGE,
	ARY_FIELD_IF_UNMODIFIED_SINCE,
	ARY_FIELD_LAST_EVENT_ID,
	ARY_FIELD_ORIGIN,
	ARY_FIELD_PREFER,
	ARY_FIELD_RANGE,
	ARY_FIELD_REPR_DIGEST,
	ARY_FIELD_SEC_FETCH_MODE,
	ARY_FIELD_SEC_FETCH_SITE,
	ARY_FIELD_TRANSFER_ENCODING,
	ARY_FIELD_TTL,
	ARY_FIELD_WANT_CONTENT_DIGEST,
	ARY_FIELD_WANT_REPR_DIGEST,
	ARY_FIELD_X_FORWARDED_PREFIX,
	ARY_FIELD_X_FORWARDED_PROTO,
	ARY_FIELD_X_REQUEST_ID,
	ARY_FIELD_NAMED_COUNT,
	/* Any name that begins with ARY_META_PREFIX and is longer. */
	ARY_FIELD_META = ARY_FIELD_NAMED_COUNT,
	ARY_FIELD_ID_COUNT,
};

#define ARY_META_PREFIX "Aryavarth-Meta-"

struct ary_field {
	struct ary_bytes name;
	struct ary_bytes value;
	enum ary_field_id id;
};

/* The field NAME (compared without case) with VALUE; borrows both. */
struct ary_field ary_field_of(struct ary_bytes name, struct ary_bytes value);

/* Whether TEXT is a token, as names of fields and methods are (RFC 9110 section 5.6.2). */
bool ary_field_is_token(struct ary_bytes text);

/* The first of COUNT FIELDS that has ID, or NULL; returns borrowed. FIELDS may be NULL when COUNT
 * is 0. */
const struct ary_field *ary_field_find(const struct ary_field *fields, size_t count,
				       enum ary_field_id id);

/* Finds out whether the bytes of a value are text, while they arrive. All zero at the beginning. */
struct ary_sniff {
	struct ary_utf8 utf8;
	bool is_binary; /* a byte has come that text does not have */
};

struct ary_call;
struct ary_api;
struct ary_request_ids;

/* The head of a request. Its pointers borrow until the call ends. */
struct ary_request {
	struct ary_bytes method; /* as sent; methods are case-sensitive */
	struct ary_bytes target; /* raw request target, query included */
	const struct ary_field *fields;
	size_t field_count;
	bool has_body; /* Content-Length is above 0, or it is chunked (maybe empty) */
	bool has_length;
	uint64_t length; /* Content-Length */
};

/* How many headers a response may have, and how many more if the value has metadata. */
enum { ARY_RESPONSE_FIELDS_MAX = 24, ARY_RESPONSE_MORE_MAX = 64 };

enum { ARY_GENERATED_ID_BYTES_MAX = 37 }; /* of a request id that this server generated */

/* A response header. Its name and value are literals, or are in the response's `text`. */
struct ary_response_field {
	const char *name;     /* NULL: `text` has it at `offset`, and then the value */
	const char *constant; /* the value; NULL: it is in `text` */
	size_t offset;
};

/* A response. Its body is either a constant, which outlives all calls, or it belongs to the
 * response. In that case `owned` or `value` holds it, and http takes them over with the response.
 *
 * If `value` is large, `body` has its size but no bytes. http reads the bytes, one part at a time,
 * while it sends them.
 *
 * The response to a HEAD holds the body that a GET would get, and a 304 may hold the body of the
 * 200. Of these, http sends the size but not the bytes. A 204 has no body. */
#define ARY_BODY_SIZE_UNKNOWN SIZE_MAX

/* Makes the rest of a body while http sends it. All zero: there is none. */
struct ary_body_source {
	/* Replaces the bytes in OUT by the next ones. There may be none yet; *IS_END_OUT says
	 * whether any follow. False: the body cannot be completed, and must break off. */
	bool (*next)(void *context, struct ary_buf *out, bool *is_end_out);
	void (*destroy)(void *context); /* frees CONTEXT */
	void *context;
	/* NULL, or prepares the next bytes on another thread. http calls it before `next`, and
	 * waits until WAKE is called, once, on any thread. */
	void (*prepare)(void *context, void (*wake)(void *wake_context), void *wake_context);
};

struct ary_response {
	unsigned status; /* 0: not set yet */
	size_t field_count;
	struct ary_buf text; /* composed header names and values, each with a terminator */
	struct ary_response_field *more; /* owned: the headers that do not fit in `fields` */
	struct ary_bytes body;
	struct ary_buf owned;	       /* holds `body` if we composed it */
	struct ary_body_source source; /* owned: `owned` has only the beginning of the body. The
					* size of `body` may be ARY_BODY_SIZE_UNKNOWN */
	struct ary_value value;	       /* holds `body` if it is a stored value */
	bool has_value;
	uint64_t body_offset;	/* of a large value: the offset in it at which `body` begins */
	uint64_t value_seq;	/* not 0: every plain GET of the value with this seq gets this
				      * response, so http may keep it */
	uint64_t modified_ms;	/* the Last-Modified of the value, and whether it could be */
	bool has_last_modified; /* told yet; a kept response is sent only while this is so */
	bool is_cached;		/* http has kept this response, and sends its own copy */
	bool close;		/* the connection must be closed after this response */
	bool incomplete;	/* private: memory ran out while the response was composed */
	struct ary_response_field fields[ARY_RESPONSE_FIELDS_MAX]; /* last: release skips them */
};

/* The methods that HTTP itself defines, in the order in which `Allow` names them. */
enum ary_method {
	ARY_GET,
	ARY_HEAD,
	ARY_PUT,
	ARY_POST,
	ARY_DELETE,
	ARY_OPTIONS,
	ARY_PATCH,
	ARY_TRACE,
	ARY_CONNECT,
	ARY_METHOD_COUNT, /* also stands for any other method */
};

/* The changes that a client wants; see api/changes/feed.h. */
struct ary_changes {
	struct ary_store *store; /* borrowed until the store is closed */
	uint64_t after;		 /* the seq up to which the client has them */
	bool begins_now;	 /* private to api: `after` is the last seq of all */
	bool wants_all;		 /* `after` asks for everything, so a Reset may come first */
	uint64_t store_id;	 /* the client has changes of the store with this number, and wants
				  * no Reset; 0: it does not say it */
	struct ary_bytes prefix; /* of the keys; borrows from the call */
	bool follows;		 /* the stream goes on when it is up to date */
	bool is_sse;		 /* the client is a browser that wants server-sent events */
	uint64_t wait_ms;	 /* if there is nothing after `after`: how long to wait for it */
	struct ary_grant *grant; /* says which keys the client may read; NULL: all */
};

/* How a request waits until a key changes. */
struct ary_long_poll {
	struct ary_store *store; /* borrowed until the store is closed */
	uint64_t seq;		 /* as ary_store_seq_of said before the value was read */
	uint64_t until_ms;	 /* by the monotonic clock; 0: it has not waited yet */
};

/* What http does next with a call. */
enum ary_step {
	ARY_STEP_GO_ON,	  /* The request is fine so far. Read the body, if there is one, up to
			   * call->body_bytes_max. Pass it on in pieces if it is longer than one
			   * piece. Then call ary_api_begin. */
	ARY_STEP_RESPOND, /* send call->response */
	ARY_STEP_PARK,	  /* park the request, then call ary_api_launch */
	/* Send the head of call->response, and then the changes that call->changes describes, until
	 * the client has what it wants. Then give back the place in ary_api_watchers. Only
	 * ary_api_begin and ary_api_finish return this. If it cannot be done, give back the place
	 * at once, and call ary_api_refuse_watcher. */
	ARY_STEP_HIJACK,
};

/* The part of a call that runs on a reader thread; see api/keys/cold_read.h. All zero: there is
 * none. */
struct ary_cold {
	enum ary_step (*resume)(struct ary_api *api, struct ary_call *call);
	struct ary_api *api;
	struct ary_read_job job;
	uint64_t launched_ms; /* by the monotonic clock */
	bool was_brief;	      /* `is_brief` of the call when it was deferred */
	bool has_slot;	      /* `job` runs or has run, and is not finished */
};

struct ary_route;
struct ary_action;
struct ary_fence;
struct ary_form;
struct ary_grant;

struct ary_call {
	struct ary_request request;
	bool is_over_limit;	 /* one connection too many: only probes are answered */
	bool is_for_probes;	 /* it came to the port where only probes are answered */
	struct ary_buf body;	 /* http appends to it */
	uint64_t body_bytes_max; /* set by admit, for all pieces together; 0: no body */
	/* Set by admit: the size of the pieces in which a longer body is passed on, see
	 * ary_api_begin_chunk. 0: no body is passed on in pieces. */
	uint64_t chunk_bytes;
	/* Set by api: the body may have any length, and http passes it on as it arrives, see
	 * ary_api_take. `body` stays empty. */
	bool is_streamed;

	void *http_context; /* set by http, for its own use */
	int client_fd;	    /* set by http: the socket of the client; 0: there is none */
	/* Set by api with PARK: the call waits only for a commit, and api does not read `request`
	 * before the wake. So the connection may end in the meantime. */
	bool is_brief;
	/* Set by http, or NULL. Looks for a kept response to a plain GET of the value with SEQ.
	 * Returns whether there is one that may be sent at NOW_MS. Only ary_api_begin calls it. */
	bool (*find_cached)(struct ary_call *call, uint64_t seq, uint64_t now_ms);
	/* Set by http before launch. Called exactly once for each launch, on any thread. */
	void (*wake)(struct ary_call *call);
	/* Set by http, or NULL: requests do not wait for keys. Calls `wake` when the key `key` may
	 * have changed since `long_poll` was filled, or when its time is over. */
	void (*await_key)(struct ary_call *call);
	struct ary_long_poll long_poll; /* set by api before it calls await_key */

	/* Private to api, except that http reads `method` and `key` after admission. */
	struct ary_grant *grant; /* held: what the caller may do; NULL: everything */
	bool has_password;	 /* the token came as one, which browsers send by themselves */
	struct ary_request_ids *request_ids; /* borrowed */
	uint64_t begun_ns;		     /* when the call was admitted; 0: it is not measured */
	struct ary_write_timing write_timing; /* of `write`, if the call is measured */
	struct ary_bytes request_id; /* empty: the client sent none, and none was needed yet */
	uint8_t generated_id[ARY_GENERATED_ID_BYTES_MAX];
	const struct ary_route *route; /* NULL: none was found, or the target is `*` */
	const struct ary_action *action;
	const struct ary_action *proxied_action; /* what `action` was before the call was proxied */
	enum ary_method method;
	uint64_t fields_seen;	    /* a bit for each enum ary_field_id; set before any check */
	struct ary_buf path;	    /* the decoded path, if it had to be decoded */
	struct ary_buf key_storage; /* the key, if it was sent in base64 or chosen by the server */
	struct ary_bytes key;	    /* the key of /keys/{key}; borrows from key, path or target */
	bool is_canonical;	    /* of /keys/{key}: the path is as this server writes it */
	bool is_lock;		    /* `key` is the lock of that key, see api/lock/lock.h */
	bool is_proxied; /* the response is that of another store, see api/proxy/proxy.h */
	struct ary_bytes authority; /* host and port in the request; empty: there are none */
	bool has_forwarded_prefix;  /* the response depends on a prefix, see host.h */
	struct ary_bytes query;	    /* raw, without the question mark */
	struct ary_bytes type;	    /* of a PUT: its Content-Type */
	bool sniffs_type;	    /* the bytes decide the type, see api/keys/value_headers.h */
	struct ary_sniff sniff;	    /* checks these bytes */
	struct ary_form *form;	    /* owned: of a PUT whose body is a form, see api/keys/form.h */
	struct ary_bytes encoding;  /* of a PUT: its Content-Encoding */
	struct ary_buf meta;	    /* of a PUT: its metadata, see log/meta.h */
	struct ary_buf marked_meta; /* of a PUT of a lock: its metadata with the mark */
	struct ary_buf copies;	    /* copies of `type` and `encoding`, which `write` borrows */
	uint8_t sha256[ARY_SHA256_BYTES]; /* of a PUT: its verified digest, if `write` has one */
	struct ary_match_set if_match;
	struct ary_match_set if_none_match;
	uint64_t *match_seqs; /* owned; both sets borrow from it */
	unsigned pins;	      /* how often `write` was tied to one value, see api/keys/pin.h */
	uint64_t pinned_seq;
	struct ary_fence *fence; /* owned: of a PUT with the ID of a lock, see api/keys/pin.h */
	unsigned tries; /* how often others were faster: api/keys/create.c, api/lock/lock.c */
	/* What an action keeps from step to step, and what frees it; NULL: nothing. */
	void *work;
	void (*free_work)(void *work);
	bool asks_durability; /* the client asked for the durability in `write` */
	struct ary_write write;
	struct ary_compaction_request compaction;
	struct ary_read read;	/* waits until the store can be read; see api/dispatch.c */
	bool awaits_read_index; /* `read` is in progress */
	/* it is the second one, for `finish`; see api/keys/consistency.h */
	bool is_second_read_index;
	uint64_t visible_seq; /* in a cluster: how far this machine was before it read */
	struct ary_cold cold;
	struct ary_changes changes; /* http reads it after HAND_OVER */

	struct ary_response response; /* public again; last: init skips its `fields` */
};

/* Makes CALL empty. Release it at its end (api/api.h), and init it again before you reuse it. */
void ary_call_init(struct ary_call *call);

/* Completion callbacks that wake a parked call. The call is CONTEXT, or the `context` of WRITE. */
void ary_call_wake(void *context);
void ary_call_wake_on_write(struct ary_write *write);

/* Whether the client of CALL, which has been parked for WAITED_MS, has left. */
bool ary_call_is_abandoned(const struct ary_call *call, uint64_t waited_ms);

/* The value of the first field with ID, or NULL. */
const struct ary_bytes *ary_call_field(const struct ary_call *call, enum ary_field_id id);

/* The bit of ID in `fields_seen`. */
#define ARY_FIELD_BIT(id) (UINT64_C(1) << (id))

/* Notes in `fields_seen` which fields the head of CALL has. */
void ary_call_note_fields(struct ary_call *call);

/* Whether CALL has any of the fields whose bits are set in BITS. Its fields must have been
 * noted. */
static inline bool ary_call_has_any(const struct ary_call *call, uint64_t bits)
{
	return (call->fields_seen & bits) != 0;
}

/* Whether CALL has a field with ID. Its fields must have been noted. */
static inline bool ary_call_has(const struct ary_call *call, enum ary_field_id id)
{
	return ary_call_has_any(call, ARY_FIELD_BIT(id));
}

/* The number of fields with ID. */
size_t ary_call_field_count(const struct ary_call *call, enum ary_field_id id);

/* Adds a response header. Its value is made from FORMAT, and must not contain line breaks. */
void ary_response_field(struct ary_response *response, const char *name, const char *format, ...)
	ARY_PRINTF(3, 4);

/* Header number I of RESPONSE, which must have that many; the name and the value of a header. These
 * return borrowed until the response changes. */
const struct ary_response_field *ary_response_at(const struct ary_response *response, size_t i);
const char *ary_response_name(const struct ary_response *response,
			      const struct ary_response_field *field);
const char *ary_response_value(const struct ary_response *response,
			       const struct ary_response_field *field);

/* Frees what RESPONSE holds, and makes it empty. */
void ary_response_release(struct ary_response *response);

#endif
