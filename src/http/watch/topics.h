/* SPDX-License-Identifier: MIT */
/* What clients wait for: prefixes of keys, and single keys.
 *
 * Clients that want the same in the same form share a topic, so that its text is made once for all
 * of them. For a changed key, the topics that it concerns are found by a hash of its beginning, one
 * for each length that a topic has. So the time does not depend on the number of topics.
 * Threads: one. */
#ifndef ARY_HTTP_WATCH_TOPICS_H
#define ARY_HTTP_WATCH_TOPICS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "base/attr.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "base/status.h"

struct ary_grant;
struct ary_watcher;
struct ary_key_wait;

TAILQ_HEAD(ary_watcher_list, ary_watcher);
LIST_HEAD(ary_key_wait_list, ary_key_wait);

struct ary_topic_kind {
	bool is_key;	 /* the name is a whole key, for requests that wait for its change */
	bool are_events; /* the form of the text; see api/changes/feed_format.h */
	bool is_chunked;
	struct ary_grant
		*grant; /* only for clients with this one, see api/auth/tokens.h; or NULL */
};

struct ary_topic {
	struct ary_topic *next; /* private: with the same hash */
	uint64_t hash;		/* private */
	size_t refs;		/* private */
	struct ary_topic_kind kind;
	struct ary_watcher_list members; /* those that are up to date */
	struct ary_key_wait_list waits;	 /* of a key: the requests */
	/* Since the last Mark of the live feed: */
	struct ary_topic *next_changed;
	bool has_changed; /* it is in the list of changed topics */
	bool has_line;	  /* a change concerns it */
	bool is_too_long; /* the text was dropped; the members must read the log */
	struct ary_buf text;
	size_t size; /* of the name */
	uint8_t name[];
};

/* How many topics have a name of one length. */
struct ary_topic_length {
	size_t size;
	size_t topics;
};

struct ary_topics {
	struct ary_hash_secret secret;
	struct ary_topic **table;
	size_t capacity; /* a power of two, or 0 */
	size_t count;
	struct ary_topic_length *lengths; /* in use, in rising order */
	size_t length_count;
	size_t length_capacity;
};

/* Initializes TOPICS with random bytes, because clients choose the names. IO: there are none. */
ARY_MUST_CHECK enum ary_status ary_topics_init(struct ary_topics *topics, struct ary_error *err);

/* No topic may be in use. */
void ary_topics_release(struct ary_topics *topics);

/* Finds or makes the topic of KIND and NAME, and counts one more user. The topic holds the permit
 * of its kind. NULL: out of memory. */
ARY_MUST_CHECK struct ary_topic *ary_topics_acquire(struct ary_topics *topics,
						    struct ary_topic_kind kind,
						    struct ary_bytes name);

/* Counts one more user of TOPIC. */
void ary_topic_ref(struct ary_topic *topic);

/* Ends one use. The last one frees TOPIC, which must have neither members nor waits nor be in the
 * list of changed topics. */
void ary_topics_unref(struct ary_topics *topics, struct ary_topic *topic);

struct ary_bytes ary_topic_name(const struct ary_topic *topic);

/* Calls VISIT for each topic that a change of KEY concerns. VISIT must not add or end uses. */
void ary_topics_visit(const struct ary_topics *topics, struct ary_bytes key,
		      void (*visit)(void *context, struct ary_topic *topic), void *context);

/* Calls VISIT for each topic, as above. */
void ary_topics_each(const struct ary_topics *topics,
		     void (*visit)(void *context, struct ary_topic *topic), void *context);

#endif
