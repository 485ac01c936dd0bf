/* SPDX-License-Identifier: MIT */
/* Turns an ary_response into a response of the library, and queues it.
 *
 * The headers are copied. The memory of the body is handed over, and is counted while the library
 * has it.
 *
 * A loop keeps replies to GETs, to send them again, because most of the cost of a GET is to read
 * the value and to compose the head. A reply is found by the seq of its value. No other value ever
 * has the same seq, so a kept reply is never out of date. The index knows whether a key still has
 * that seq. Kept replies have a limit of their own and are not counted here. A replaced one stays
 * in memory until every client that gets it has taken it.
 *
 * Admission: a reply is cached on its second read. Most values of a large store are read once in a
 * long time, and caching their replies would evict the hot ones and miss the processor's caches.
 * Threads: the loop's. */
#ifndef ARY_HTTP_REPLY_H
#define ARY_HTTP_REPLY_H

#include <microhttpd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "api/call.h"
#include "base/budget.h"
#include "http/waiting.h"

/* The most memory that a cached reply may take, including its head and the record that holds its
 * body. Larger replies are not kept. */
enum { ARY_REPLY_CACHE_ANSWER_BYTES_MAX = 4096 };

struct ary_reply_cache_answer {
	uint64_t seq;	      /* 0: none */
	uint64_t modified_ms; /* as in struct ary_response */
	bool may_tell_modified;
	uint64_t body_bytes;
	struct MHD_Response *made;
	uint64_t candidate_seq; /* private: of the last reply that asked for this slot */
};

/* A reply is stored at its seq modulo `count`, and replaces the one that was there. */
struct ary_reply_cache {
	struct ary_reply_cache_answer *answers;
	size_t count; /* a power of two, or 0 */
};

/* Keeps replies of at most BYTES_MAX in all, rounded down to a power of two. Keeps none if
 * BYTES_MAX is less than one reply may take. Aborts if memory is out (this runs at the start). */
void ary_reply_cache_init(struct ary_reply_cache *replies, uint64_t bytes_max);

/* Whether a reply can be kept whose body and FIELD_COUNT header values take BYTES. */
bool ary_reply_cache_fits(const struct ary_reply_cache *replies, uint64_t bytes,
			  size_t field_count);

/* The cached reply for the value with SEQ. NULL: there is none, or at NOW_MS the value has a
 * Last-Modified and the reply has none, or the other way round, after the clock was set back.
 * Returns borrowed until the next ary_reply_cache_keep. */
struct MHD_Response *ary_reply_cache_find(const struct ary_reply_cache *replies, uint64_t seq,
					  uint64_t now_ms);

/* Notes a read of the value with SEQ, whose reply fits. Returns whether to cache that reply: the
 * last miss of its slot was the same value. */
bool ary_reply_cache_admit(struct ary_reply_cache *replies, uint64_t seq);

/* Copies KEPT, whose seq is not 0, and takes the reply in it. That must fit, see
 * ary_reply_cache_fits. */
void ary_reply_cache_keep(struct ary_reply_cache *replies,
			  const struct ary_reply_cache_answer *kept);

/* The size of the body of the cached reply for the value with SEQ, which must be there. */
uint64_t ary_reply_cache_body_bytes(const struct ary_reply_cache *replies, uint64_t seq);

/* Releases all replies. */
void ary_reply_cache_release(struct ary_reply_cache *replies);

/* Whether only the size of the body is sent to CALL, and not the body. */
bool ary_reply_is_size_only(const struct ary_call *call);

/* Frees RESPONSE's body and keeps its size, for a reply that states the size and sends no body (to
 * a HEAD, or a 304). Such a reply holds almost no memory, however slowly the client reads it. */
void ary_reply_drop_body(struct ary_response *response);

/* Counts the memory that holds RESPONSE's body among the bytes in FLIGHT_BYTES. False: it does not
 * fit beside what others hold, and nothing was counted. This happens only to a stored value, or to
 * a page of a listing of more than 64 KiB. Other replies are small and are always counted, even
 * beyond the limit: a refusal would only replace one of them by another. So are all that do not
 * answer a read (IS_READ), because a write has happened by now. */
ARY_MUST_CHECK bool ary_reply_charge(const struct ary_response *response, bool is_read,
				     struct ary_budget *flight_bytes);

/* Called on the loop's thread while a large value is sent, or a body whose size is not known. It is
 * read in parts: each one when the client has taken the one before. */
struct ary_reply_progress {
	void (*next_part)(void *context); /* before the next part is read */
	struct ary_waiting *waiting; /* borrowed; is told when the library gets more of a part */
	void *context;		     /* borrowed until the connection ends */
	/* Makes the connection wait until `wake` is called. Needed for a body that another thread
	 * prepares. */
	void (*wait)(void *context);
	void (*wake)(void *context); /* any thread may call this */
	/* Before the library learns that the body has ended, or that the rest is lost. */
	void (*end)(void *context, bool is_whole);
};

/* Queues RESPONSE, which was charged to FLIGHT_BYTES, on CONNECTION. Takes the memory of RESPONSE,
 * on failure too: it is empty afterwards. The charge is given back when that memory is freed, after
 * the client has taken the reply or has gone. If REPLIES keeps the reply, the charge is given back
 * at once. A response that cannot be sent is replaced by a bare 500. MHD_NO: nothing could be
 * queued, and the connection must be closed. */
enum MHD_Result ary_reply_queue(struct MHD_Connection *connection, struct ary_response *response,
				struct ary_budget *flight_bytes, struct ary_reply_cache *replies,
				struct ary_reply_progress progress);

/* Queues KEPT (borrowed), the cached reply that RESPONSE stands for. RESPONSE is not changed.
 * MHD_NO: as above. KEPT never says `Connection: close`, even if the program has begun to end
 * meanwhile. */
enum MHD_Result ary_reply_queue_kept(struct MHD_Connection *connection,
				     struct ary_response *response, struct MHD_Response *kept);

/* Sends RESPONSE before the end of a request's body, which the library cannot do. A client that
 * sends 1 GiB should learn at once that the server does not want it (RFC 9110 section 10.1.1, RFC
 * 9112 section 9.3). Only for connections that are not encrypted.
 *
 * Writes RESPONSE, with `Connection: close`, to socket FD, and then ends the sending direction of
 * FD. The library must have nothing to send on FD. IS_SIZE_ONLY: states the size of the body, but
 * does not send the body. Takes the memory of RESPONSE, which is empty afterwards. False: not all
 * of RESPONSE could be sent, and the connection is of no more use.
 *
 * After this, the caller reads on for a while: closing a socket with unread bytes could destroy the
 * reply before the client has read it. */
ARY_MUST_CHECK bool ary_reply_send_early(int fd, struct ary_response *response, bool is_size_only);

/* Appends to OUT the head of RESPONSE, a stream: its size is not known, and the connection ends
 * after it. False: out of memory. */
ARY_MUST_CHECK bool ary_reply_write_stream_head(const struct ary_response *response,
						bool is_chunked, struct ary_buf *out);

#endif
