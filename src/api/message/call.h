/* SPDX-License-Identifier: MIT */
/* A call is one HTTP request and its response, without sockets. The http layer owns the call, and
 * the api layer fills in the response. This folder has the HTTP semantics that all handlers share:
 * headers, URIs, conditional requests, content negotiation and errors.
 *
 * The http layer drives a call through these steps (see api/api.h):
 * - Fill `request` and call ary_api_admit.
 * - Append the body to `body`. Whenever `body` holds a full chunk and more has arrived, call
 *   ary_api_begin_chunk.
 * - Call ary_api_begin when the body is complete.
 * - If the result is PARK, suspend the request, and call ary_api_launch. After `wake`, call
 *   ary_api_finish, which may park the call again.
 *
 * Threads: one at a time. `wake` hands the call back to the http layer. */
#ifndef ARY_API_MESSAGE_CALL_H
#define ARY_API_MESSAGE_CALL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/charclass.h"
#include "base/hash.h"
#include "base/memory/charge.h"
#include "cluster/read_index.h"
#include "store/core/read.h"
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
	ARY_FIELD_ARYAVARTH_PASSES,	 /* proxy hop count; see api/proxy/proxy.h */
	ARY_FIELD_ARYAVARTH_PERMISSIONS, /* see api/auth/proxy_access.h */
	ARY_FIELD_ARYAVARTH_RATE,	 /* see api/rate/throttle.h */
	ARY_FIELD_ARYAVARTH_STORE,	 /* see api/proxy/identity.h */
	ARY_FIELD_ARYAVARTH_STORE_PASSES,
	ARY_FIELD_AUTHORIZATION,
	ARY_FIELD_CONTENT_DIGEST,
	ARY_FIELD_CONTENT_ENCODING,
	ARY_FIELD_CONTENT_LENGTH,
	ARY_FIELD_CONTENT_RANGE,
	ARY_FIELD_CONTENT_TYPE,
	ARY_FIELD_EXPECT,
	ARY_FIELD_FORWARDED,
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
	ARY_FIELD_VIA,
	ARY_FIELD_WANT_CONTENT_DIGEST,
	ARY_FIELD_WANT_REPR_DIGEST,
	ARY_FIELD_X_FORWARDED_FOR,
	ARY_FIELD_X_FORWARDED_HOST,
	ARY_FIELD_X_FORWARDED_PREFIX,
	ARY_FIELD_X_FORWARDED_PROTO,
	ARY_FIELD_X_REAL_IP,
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

/* Makes a header field from NAME and VALUE, and borrows both. Looks up the id of NAME, ignoring
 * case. */
struct ary_field ary_field_of(struct ary_bytes name, struct ary_bytes value);

/* Whether TEXT is an HTTP token, the syntax of header names and methods (RFC 9110 section
 * 5.6.2). */
bool ary_field_is_token(struct ary_bytes text);

/* The first of COUNT FIELDS that has ID, or NULL; returns borrowed. FIELDS may be NULL when COUNT
 * is 0. */
const struct ary_field *ary_field_find(const struct ary_field *fields, size_t count,
				       enum ary_field_id id);

/* Content sniffing: detects whether a value is text, while its bytes arrive. Starts all zero. */
struct ary_sniff {
	struct ary_utf8 utf8;
	bool is_binary; /* a byte was seen that cannot occur in text */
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
	bool has_body; /* Content-Length > 0, or a chunked body (maybe empty) */
	bool has_length;
	uint64_t length; /* Content-Length */
};

/* A response has inline room for ARY_RESPONSE_FIELDS_MAX headers, and can allocate room for
 * ARY_RESPONSE_MORE_MAX more, for example for user metadata. */
enum { ARY_RESPONSE_FIELDS_MAX = 24, ARY_RESPONSE_MORE_MAX = 64 };

enum { ARY_GENERATED_ID_BYTES_MAX = 37 }; /* size limit of a generated request id */

enum { ARY_GENERATED_KEY_BYTES = 36 }; /* the UUID after the prefix of a key that POST creates */

enum { ARY_CALL_PROXY_GRANTS_MAX = 4 }; /* one for each shard that may proxy a request */

/* A response header. Its name and value are literals, or are in the response's `text`. */
struct ary_response_field {
	/* a literal name. If NULL, the name is at `offset` in the response's `text`, and the value
	 * follows it */
	const char *name;
	const char *constant; /* a literal value; NULL: the value is in `text` */
	size_t offset;
};

/* The value of `body.size` in a struct ary_response whose body is streamed and has no known size.
 *
 * Any other response body is a constant that outlives all calls, or is held by the response's
 * `owned` or `value`. The http layer takes ownership of these two fields with the response.
 *
 * If the response's `value` is large, `body` has its size but no bytes. The http layer reads the
 * bytes, one Part record at a time, while it sends them.
 *
 * The response to a HEAD holds the body that a GET would get, and a 304 may hold the body of the
 * 200. For both, the http layer sends the size but not the bytes. A 204 has no body. */
#define ARY_BODY_SIZE_UNKNOWN SIZE_MAX

/* Produces the rest of a streamed response body while the http layer sends it. All zero: there is
 * no source. */
struct ary_body_source {
	/* Replaces the bytes in OUT with the next bytes of the body, which may be none yet. Sets
	 * *IS_END_OUT if no more follow. Returns false if the body must be aborted. */
	bool (*next)(void *context, struct ary_buf *out, bool *is_end_out);
	void (*destroy)(void *context); /* frees CONTEXT */
	void *context;
	/* Optional. Prepares the next bytes on another thread. The http layer calls this before
	 * `next`, and waits for WAKE, which is called once, on any thread. */
	void (*prepare)(void *context, void (*wake)(void *wake_context), void *wake_context);
};

struct ary_response {
	unsigned status; /* 0: not set yet */
	size_t field_count;
	struct ary_buf text; /* non-literal header names and values, each NUL-terminated */
	struct ary_response_field *more; /* owned: the headers that do not fit in `fields` */
	struct ary_bytes body;
	struct ary_buf owned; /* holds `body` if the server generated it */
	/* Streams the rest of the body; owned. If it is set, `owned` has only the beginning of the
	 * body, and the size of `body` may be ARY_BODY_SIZE_UNKNOWN. */
	struct ary_body_source source;
	struct ary_value value; /* the stored value that `body` points into, if `has_value` */
	bool has_value;
	uint64_t body_offset; /* offset of `body` within a large value */
	/* All responses with the same value and the same variant have the same headers, so the
	 * reply cache may keep this head. 0: the head is for this request alone. */
	uint32_t head_variant;
	bool has_last_modified; /* the result of ary_date_may_send for the value */
	/* The http layer sends its cached head for `head_variant`, with the cached value. Besides,
	 * only `status` and the size of `body` are set. */
	bool is_cached;
	bool close;	 /* the connection must be closed after this response */
	bool incomplete; /* private: memory ran out while the response was composed */
	/* Must be last, because ary_response_release clears only the members before it. */
	struct ary_response_field fields[ARY_RESPONSE_FIELDS_MAX];
};

/* The methods that HTTP itself defines, in the order in which `Allow` names them, and then two of
 * WebDAV (api/webdav/webdav.h). */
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
	ARY_PROPFIND,
	ARY_MKCOL,
	ARY_METHOD_COUNT, /* also stands for any other method */
};

/* A client's subscription to the change feed; see api/changes/feed.h. */
struct ary_changes {
	struct ary_store *store; /* borrowed until the store is closed */
	uint64_t after;		 /* the client has all changes up to this seq */
	bool begins_now;	 /* `after` is the seq at which the request came (`after=now`) */
	bool wants_all;		 /* the client asked for all keys, so it may get a Reset */
	bool allows_resync;	 /* the client accepts a Reset in place of a long resume */
	/* The ID of the store that the client's earlier changes came from, or 0 if the client gave
	 * none. A client that gave an ID gets an error instead of a full resync (Reset) if it
	 * cannot resume. */
	uint64_t store_id;
	uint64_t timeline;	 /* private to api: that of the Mark with `after`; 0: not given */
	struct ary_bytes prefix; /* key prefix filter; borrows from the call */
	bool follows;		 /* the stream stays open after it has caught up */
	bool is_sse;		 /* the client wants Server-Sent Events */
	bool is_gzip;		 /* the response is a stream of gzip frames (base/gzip.h) */
	uint64_t wait_ms;	 /* long poll: how long to wait for a change after `after` */
	struct ary_grant *grant; /* limits the keys that the client may read; NULL: all */
	/* The stream ends once this node is cut off from this cluster (borrowed). NULL for a single
	 * server, and for a stale read. */
	struct ary_cluster *cluster;
};

/* A deadline in the past, for a long poll whose client has left, or whose server shuts down. */
enum { ARY_LONG_POLL_ABANDONED = 1 };

/* The state of a long poll: a request that waits until a key changes. */
struct ary_long_poll {
	struct ary_store *store; /* borrowed until the store is closed */
	uint64_t seq;		 /* the key's seq just before the GET read its value */
	uint64_t until_ms;	 /* monotonic deadline; 0: the request has not waited yet */
	bool is_pause;		 /* it waits for the deadline, whatever happens to the key */
};

/* What the http layer must do next with a call. */
enum ary_step {
	/* The request is fine so far. Read the body, if any, up to call->body_bytes_max. Give a
	 * body longer than one chunk to ary_api_begin_chunk. Then call ary_api_begin. */
	ARY_STEP_GO_ON,
	ARY_STEP_RESPOND, /* send call->response */
	ARY_STEP_PARK,	  /* suspend the request, then call ary_api_launch */
	/* Hijack the socket for a change feed. Send the head of call->response, and then the
	 * changes that call->changes describes. The call has taken one slot of the budget
	 * ary_api_watchers; give it back when the feed ends. If hijacking fails, give the slot back
	 * at once, and call ary_api_refuse_watcher. Only ary_api_begin and ary_api_finish return
	 * this. */
	ARY_STEP_HIJACK,
};

/* A cold read: the part of a call that runs on a reader thread after a page cache miss; see
 * api/keys/cold_read.h. All zero: there is none. */
struct ary_cold {
	enum ary_step (*resume)(struct ary_api *api, struct ary_call *call);
	struct ary_api *api;
	struct ary_charge charge; /* for the longest record that the job has read */
	struct ary_read_job job;
	uint64_t launched_ms; /* when `job` was submitted, by the monotonic clock */
	bool was_brief;	      /* the call's `is_brief`, restored after the cold read */
	bool has_slot;	      /* `job` was started, and still holds its read pool slot */
};

struct ary_subject;

/* What a request holds of its caller's limits; see api/rate/rate.h. */
struct ary_rate_usage {
	struct ary_api *api;
	struct ary_subject *subject; /* NULL: the request holds nothing */
	uint64_t proxied_rate;	     /* writes a second, from Aryavarth-Rate; 0: none */
	uint64_t owner_rate;  /* for the Aryavarth-Rate of a proxied write; 0: none is sent */
	uint64_t subject_id;  /* for the same header */
	uint64_t streams_max; /* 0: the caller has no concurrency limits */
	uint64_t bytes;
	bool is_stream;
	bool is_excess; /* refused as one open request too many; its connection ends at once */
	bool is_paused; /* the call is parked to be throttled; see api/rate/throttle.h */
};

/* Whether a JWT with an unknown key may wait for a fetch of its issuer's JWK set, or why not; see
 * api/auth/jwks_source.h. */
enum ary_jwks_wait {
	ARY_JWKS_WAIT_ALLOWED,
	ARY_JWKS_WAIT_OVER,	 /* the set is fresh, or the request is past its admission */
	ARY_JWKS_WAIT_FAILED,	 /* the fetch has failed */
	ARY_JWKS_WAIT_NO_ROOM,	 /* too many requests wait */
	ARY_JWKS_WAIT_CANCELLED, /* the client cannot wait longer, or the set is no longer in use */
};

/* Owned buffers that one call leaves to the next, so that a warm GET of a small value allocates
 * nothing. All zero: there are none. */
struct ary_call_spares {
	struct ary_read_buffers value;
	struct ary_buf text; /* for the `text` of a response */
};

/* The reply cache of the http layer. Only the thread of the call's event loop may use it. CONTEXT
 * is the call's `http_context`. */
struct ary_call_cache {
	/* As `find` of struct ary_read_reuse. Returns borrowed until the call is parked or ends, or
	 * until the next `find`. */
	const struct ary_value *(*find)(void *context, uint64_t seq);
	/* Whether `find` has returned the value with SEQ, and its head for VARIANT can be sent. */
	bool (*has_head)(void *context, uint64_t seq, uint32_t variant);
};

struct ary_form;

/* The attributes of the value that a PUT stores. The call's `write` borrows from them. */
struct ary_put_state {
	struct ary_bytes type;		  /* the Content-Type */
	bool sniffs_type;		  /* `type` is guessed; see api/keys/value_headers.h */
	struct ary_sniff sniff;		  /* sniffs the type from the body */
	struct ary_form *form;		  /* owned: parses a multipart body; see api/keys/form.h */
	struct ary_bytes encoding;	  /* the Content-Encoding */
	struct ary_buf meta;		  /* see log/meta.h */
	struct ary_buf marked_meta;	  /* `meta` plus the entry that marks a lock */
	struct ary_buf copies;		  /* holds copied strings, such as the content type */
	uint8_t sha256[ARY_SHA256_BYTES]; /* the verified digest, if `write` has one */
};

struct ary_fence;

/* What a write keeps between its tries; see api/keys/pin.h. */
struct ary_retry_state {
	unsigned pins; /* how often the write was tried with a pin */
	uint64_t pinned_seq;
	struct ary_fence *fence; /* owned: fencing of a write with a lock ID */
	/* How often the call was retried because another client's write came first; see
	 * api/keys/create.c and api/lock/lock.c. */
	unsigned tries;
};

/* ReadIndex: the wait before a linearizable read in a cluster; see api/keys/consistency.h. */
struct ary_read_index_state {
	struct ary_read request;
	bool is_pending;      /* `request` is in progress */
	bool is_second;	      /* the wait precedes the retry of a failed compare-and-swap */
	uint64_t visible_seq; /* this node's visible seq before the call read data */
};

struct ary_jwks_source;
struct ary_route;
struct ary_action;
struct ary_grant;
struct ary_shed_queue;

struct ary_call {
	struct ary_request request;
	bool is_over_limit;  /* above the connection limit: only health probes are answered */
	bool is_waiter;	     /* it waits for a change once it is parked, here or at another shard */
	bool is_inner;	     /* as in the API's options */
	bool is_for_probes;  /* arrived on the probe port, which answers only probes */
	struct ary_buf body; /* the request body; the http layer appends to it */
	/* limit of the whole body, set by ary_api_admit; 0: no body is allowed */
	uint64_t body_bytes_max;
	/* Set by ary_api_admit: a body longer than this is stored in chunks of this size; see
	 * ary_api_begin_chunk. 0: the body is never split. */
	uint64_t chunk_bytes;
	/* Set by api: the body may have any length, and the http layer gives it to ary_api_take as
	 * it arrives. `body` stays empty. */
	bool is_streamed;

	struct ary_call_spares *spares; /* set by http, or NULL; borrowed */
	struct ary_shed_queue *queue;	/* likewise; see api/rate/shed.h */

	void *http_context; /* private to the http layer */
	/* Set by http: the socket of the client. 0: there is none. -1: the connection has ended. */
	_Atomic int client_fd;
	/* Set by the api layer when it returns ARY_STEP_PARK: the wait is short, only for a commit,
	 * a ReadIndex or a proxied read. The api layer does not read `request` before `wake`, so
	 * the connection may close meanwhile. */
	bool is_brief;
	const struct ary_call_cache *cache; /* set by http, or NULL */
	/* Resumes the suspended call. The http layer sets this before ary_api_launch. It is called
	 * exactly once for each launch, on any thread. */
	void (*wake)(struct ary_call *call);
	/* Set by the http layer; NULL disables long polls. Starts a long poll: calls `wake` as soon
	 * as call->key may have changed since `long_poll` was filled in, or at the poll's
	 * deadline. */
	void (*await_key)(struct ary_call *call);
	struct ary_long_poll long_poll; /* set by api before it calls await_key */

	/* The fields from here on are private to the api layer. Only call->method and call->key may
	 * be read by the http layer, after ary_api_admit. */
	struct ary_grant *grant; /* the caller's permissions, a reference; NULL: all */
	bool has_password;	 /* Basic authentication, which browsers resend unasked */
	enum ary_jwks_wait jwks_wait;
	struct ary_jwks_source *awaited_keys; /* a reference, while the call waits for a fetch */
	/* the caller's limits on the proxying shards, references; see api/quota/proxy_limits.h */
	struct ary_grant *proxy_grants[ARY_CALL_PROXY_GRANTS_MAX];
	size_t proxy_grant_count;
	struct ary_buf quota; /* holds the `quota` of `write`, or of an import's current line */
	struct ary_request_ids *request_ids; /* the server's generator of request ids; borrowed */
	/* when the call was admitted, for Server-Timing; 0: the client did not ask for timing */
	uint64_t begun_ns;
	struct ary_write_timing write_timing; /* how long `write` took, if the call is timed */
	struct ary_bytes request_id; /* from the client, or generated on demand; else empty */
	uint8_t generated_id[ARY_GENERATED_ID_BYTES_MAX];
	const struct ary_route *route; /* NULL: none was found, or the target is `*` */
	const struct ary_action *action;
	const struct ary_action *proxied_action; /* what `action` was before the call was proxied */
	/* what `grant` was then, a reference; the upstream request borrows it */
	struct ary_grant *proxied_grant;
	enum ary_method method;
	bool is_read_post; /* as in the action that the request has selected */
	/* bit mask of the request's headers, by enum ary_field_id; set before the request is
	 * checked */
	uint64_t fields_seen;
	struct ary_buf path; /* the decoded path, if it had to be decoded */
	/* Holds the bytes of call->key if the key was decoded or generated, or got the suffix of a
	 * lock. */
	struct ary_buf key_storage;
	/* The key of /keys/{key}. Borrows from `key_storage`, `path` or the request target. */
	struct ary_bytes key;
	/* the request path is /keys/{key}, percent-encoded exactly as this server would write it */
	bool is_canonical;
	bool has_unknown_parameter; /* which this server ignores */
	bool is_lock;		    /* call->key names a lock; see api/lock/lock.h */
	bool is_proxied; /* the response came from another shard; see api/proxy/proxy.h */
	struct ary_bytes authority; /* host and port in the request; empty: there are none */
	bool has_forwarded_prefix;  /* the response depends on X-Forwarded-Prefix */
	struct ary_bytes query;	    /* still encoded, without the question mark */
	struct ary_put_state put;
	struct ary_match_set if_match;
	struct ary_match_set if_none_match;
	/* owned; the lists of seqs in `if_match` and `if_none_match` point into it */
	uint64_t *match_seqs;
	struct ary_retry_state retry;
	/* The action's own state between steps (NULL: none), and its destructor. */
	void *work;
	void (*free_work)(void *work);
	bool asks_durability; /* the request sets the durability of its write, such as `always` */
	struct ary_write write;
	struct ary_compaction_request compaction;
	struct ary_read_index_state read_index;
	struct ary_cold cold;
	struct ary_changes changes;  /* the http layer reads this after HIJACK */
	struct ary_rate_usage usage; /* the http layer takes this after HIJACK */

	/* The http layer reads this. It must be last, because ary_call_init does not clear the
	 * header array at its end. */
	struct ary_response response;
};

/* Initializes CALL as empty. Free its contents with ary_api_release_call, and initialize it again
 * before reuse. */
void ary_call_init(struct ary_call *call);

/* Gives the response of CALL the spare buffer for its headers, unless it has a buffer already. */
void ary_call_use_spare_text(struct ary_call *call);

/* Moves the small buffers of CALL's response to its `spares`. CALL may only be released
 * afterwards. */
void ary_call_keep_spares(struct ary_call *call);

void ary_call_spares_release(struct ary_call_spares *spares);

/* Completion callbacks that resume a call which is suspended (parked). For ary_call_wake, CONTEXT
 * is the call. For ary_call_wake_on_write, the `context` of WRITE is the call. */
void ary_call_wake(void *context);
void ary_call_wake_on_write(struct ary_write *write);

/* Whether the client of the parked CALL has disconnected. Always false while WAITED_MS, the time
 * parked so far, is short: a client that has only half-closed looks the same. */
bool ary_call_is_abandoned(const struct ary_call *call, uint64_t waited_ms);

/* Whether CALL changes nothing. It then counts as a read, and a proxy may send it again. */
static inline bool ary_call_is_read(const struct ary_call *call)
{
	return call->method == ARY_GET || call->method == ARY_HEAD || call->is_read_post;
}

/* The value of the first field with ID, or NULL. */
const struct ary_bytes *ary_call_field(const struct ary_call *call, enum ary_field_id id);

/* The bit of ID in `fields_seen`. */
#define ARY_FIELD_BIT(id) (UINT64_C(1) << (id))

/* Records in `fields_seen` which headers the request of CALL has. */
void ary_call_note_fields(struct ary_call *call);

/* Whether CALL has any of the headers in the mask BITS. Call ary_call_note_fields first. */
static inline bool ary_call_has_any(const struct ary_call *call, uint64_t bits)
{
	return (call->fields_seen & bits) != 0;
}

/* Whether CALL has a header with ID. Call ary_call_note_fields first. */
static inline bool ary_call_has(const struct ary_call *call, enum ary_field_id id)
{
	return ary_call_has_any(call, ARY_FIELD_BIT(id));
}

/* The number of fields with ID. */
size_t ary_call_field_count(const struct ary_call *call, enum ary_field_id id);

/* Adds a response header. Its value is made from FORMAT, and must not contain line breaks. */
void ary_response_field(struct ary_response *response, const char *name, const char *format, ...)
	ARY_PRINTF(3, 4);

/* Accessors for header number I of RESPONSE, which must exist, and for a header's name and value.
 * They return borrowed until the response changes. */
const struct ary_response_field *ary_response_at(const struct ary_response *response, size_t i);
const char *ary_response_name(const struct ary_response *response,
			      const struct ary_response_field *field);
const char *ary_response_value(const struct ary_response *response,
			       const struct ary_response_field *field);

/* Frees what RESPONSE holds, and makes it empty. */
void ary_response_release(struct ary_response *response);

#endif
