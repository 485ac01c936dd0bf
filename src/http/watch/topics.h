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
	bool is_key; /* the topic is one key, for long polls, and not a prefix */
	/* true: Server-Sent Events; false: JSON lines (api/changes/feed_format.h) */
	bool are_events;
	bool is_chunked;
	bool is_gzip;
	struct ary_grant *grant; /* the permissions of the topic's clients; or NULL */
};

struct ary_topic {
	struct ary_topic *next; /* private: in the same hash bucket */
	uint64_t hash;		/* private */
	size_t refs;		/* private: reference count */
	struct ary_topic_kind kind;
	struct ary_watcher_list members; /* the topic's watchers that have caught up */
	/* for a topic that is a single key: the long polls that wait for it */
	struct ary_key_wait_list waits;
	/* The fields below, up to `text`, describe the changes for this topic that were read from
	 * the log since the last Mark. */
	struct ary_topic *next_changed;
	bool has_changed; /* the topic is in `changed` of struct ary_watchers */
	bool has_line;	  /* a key of this topic has changed since the last Mark */
	/* `text` was dropped, so the topic's watchers must read these changes from the log */
	bool is_too_long;
	struct ary_buf text;
	size_t size; /* of the name */
	uint8_t name[];
};

/* A length of topic names (keys or prefixes), and how many topics have a name of that length. */
struct ary_topic_length {
	size_t size;
	size_t topics;
};

struct ary_topics {
	struct ary_hash_secret secret;
	struct ary_topic **table;
	size_t capacity; /* a power of two, or 0 */
	size_t count;
	struct ary_topic_length *lengths; /* the distinct lengths of the topics' names, ascending */
	size_t length_count;
	size_t length_capacity;
};

/* Initializes TOPICS with a random hash secret. That prevents hash flooding by clients, who choose
 * the topic names. Fails with IO if the system gives no random bytes. */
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

/* Drops a reference to TOPIC. Dropping the last one frees TOPIC. By then it must have no watchers
 * (`members`) and no waiting requests (`waits`), and must not be in the list of changed topics. */
void ary_topics_unref(struct ary_topics *topics, struct ary_topic *topic);

struct ary_bytes ary_topic_name(const struct ary_topic *topic);

/* Calls VISIT for each topic that matches KEY. VISIT must not acquire or unref topics. */
void ary_topics_visit(const struct ary_topics *topics, struct ary_bytes key,
		      void (*visit)(void *context, struct ary_topic *topic), void *context);

/* Calls VISIT for each topic. VISIT must not acquire or unref topics. */
void ary_topics_each(const struct ary_topics *topics,
		     void (*visit)(void *context, struct ary_topic *topic), void *context);

#endif
