/* SPDX-License-Identifier: MIT */
/* A hash table of topics (as in publish/subscribe). A topic is a watched key prefix or a single
 * key.
 *
 * Clients that watch the same prefix in the same format share a topic, so that the text of a change
 * is formatted once for all of them. To find the topics of a changed key, the table looks up one
 * prefix of the key for each length that a topic name has. So the time does not depend on the
 * number of topics.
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
	bool are_events; /* Server-Sent Events, or else JSON lines; see api/changes/feed_format.h */
	bool is_chunked;
	struct ary_grant *grant; /* the members' permissions (api/auth/tokens.h); or NULL */
};

struct ary_topic {
	struct ary_topic *next; /* private: in the same hash bucket */
	uint64_t hash;		/* private */
	size_t refs;		/* private: reference count */
	struct ary_topic_kind kind;
	struct ary_watcher_list members; /* the synced watchers */
	struct ary_key_wait_list waits;	 /* if `is_key`: the requests that wait for the key */
	/* State of the changes that the live feed has collected for this topic since its last
	 * Mark. */
	struct ary_topic *next_changed;
	bool has_changed; /* the topic is in `changed` of struct ary_watchers */
	bool has_line;	  /* a change has matched the topic */
	bool is_too_long; /* the text was dropped; the members must read the log */
	struct ary_buf text;
	size_t size; /* of the name */
	uint8_t name[];
};

/* A name length that is in use, and how many topics have it. */
struct ary_topic_length {
	size_t size;
	size_t topics;
};

struct ary_topics {
	struct ary_hash_secret secret;
	struct ary_topic **table;
	size_t capacity; /* a power of two, or 0 */
	size_t count;
	struct ary_topic_length *lengths; /* name lengths in use, ascending */
	size_t length_count;
	size_t length_capacity;
};

/* Initializes TOPICS with a random hash secret, because clients choose the names (hash flooding).
 * IO if there are no random bytes. */
ARY_MUST_CHECK enum ary_status ary_topics_init(struct ary_topics *topics, struct ary_error *err);

/* Frees the table. No topic may be in use. */
void ary_topics_release(struct ary_topics *topics);

/* Finds or creates the topic of KIND and NAME, and takes a reference to it. The topic holds a
 * reference to the grant in KIND. NULL: out of memory. */
ARY_MUST_CHECK struct ary_topic *ary_topics_acquire(struct ary_topics *topics,
						    struct ary_topic_kind kind,
						    struct ary_bytes name);

/* Takes another reference to TOPIC. */
void ary_topic_ref(struct ary_topic *topic);

/* Drops a reference. Dropping the last one frees TOPIC, which must then have no members and no
 * waits, and must not be in the list of changed topics. */
void ary_topics_unref(struct ary_topics *topics, struct ary_topic *topic);

struct ary_bytes ary_topic_name(const struct ary_topic *topic);

/* Calls VISIT for each topic that matches KEY. VISIT must not acquire or unref topics. */
void ary_topics_visit(const struct ary_topics *topics, struct ary_bytes key,
		      void (*visit)(void *context, struct ary_topic *topic), void *context);

/* Calls VISIT for each topic. VISIT must not acquire or unref topics. */
void ary_topics_each(const struct ary_topics *topics,
		     void (*visit)(void *context, struct ary_topic *topic), void *context);

#endif
