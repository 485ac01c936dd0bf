/* SPDX-License-Identifier: MIT */
#include "http/watch/topics.h"

#include <stdlib.h>
#include <string.h>

#include "api/auth/tokens.h"
#include "base/alloc.h"
#include "base/check.h"
#include "env/env.h"

enum { CAPACITY_FIRST = 64, LENGTHS_FIRST = 8 };

enum ary_status ary_topics_init(struct ary_topics *topics, struct ary_error *err)
{
	memset(topics, 0, sizeof(*topics));
	return ary_random(ary_env_posix(), topics->secret.bytes, sizeof(topics->secret.bytes), err);
}

void ary_topics_release(struct ary_topics *topics)
{
	ARY_CHECK(topics->count == 0);
	free(topics->table);
	free(topics->lengths);
}

struct ary_bytes ary_topic_name(const struct ary_topic *topic)
{
	return (struct ary_bytes){topic->name, topic->size};
}

/* ---- The lengths of the topic names that are in use ---- */

/* `lengths` is the sorted array of the lengths that topic names have. Returns the index of the
 * length SIZE in it, or the index at which to insert SIZE. */
static size_t position_of(const struct ary_topics *topics, size_t size)
{
	size_t position = 0;

	while (position < topics->length_count && topics->lengths[position].size < size)
		position++;
	return position;
}

static bool has_length(const struct ary_topics *topics, size_t position, size_t size)
{
	return position < topics->length_count && topics->lengths[position].size == size;
}

static bool reserve_length(struct ary_topics *topics)
{
	size_t capacity = topics->length_capacity ? 2 * topics->length_capacity : LENGTHS_FIRST;
	struct ary_topic_length *lengths;

	if (topics->length_count < topics->length_capacity)
		return true;
	lengths = ary_try_realloc(topics->lengths, capacity * sizeof(*lengths));
	if (lengths == NULL)
		return false;
	topics->lengths = lengths;
	topics->length_capacity = capacity;
	return true;
}

/* Counts one more topic whose name has SIZE bytes. `lengths` must have room for one more entry. */
static void count_length(struct ary_topics *topics, size_t size)
{
	size_t position = position_of(topics, size);
	struct ary_topic_length *length = &topics->lengths[position];

	if (!has_length(topics, position, size)) {
		memmove(length + 1, length, (topics->length_count - position) * sizeof(*length));
		*length = (struct ary_topic_length){.size = size};
		topics->length_count++;
	}
	length->topics++;
}

static void uncount_length(struct ary_topics *topics, size_t size)
{
	size_t position = position_of(topics, size);
	struct ary_topic_length *length = &topics->lengths[position];

	ARY_CHECK(has_length(topics, position, size));
	if (--length->topics > 0)
		return;
	topics->length_count--;
	memmove(length, length + 1, (topics->length_count - position) * sizeof(*length));
}

/* ---- The hash table of topics ---- */

static struct ary_topic **slot_of(const struct ary_topics *topics, uint64_t hash)
{
	return &topics->table[hash & (topics->capacity - 1)];
}

/* Doubles the hash table if it is full. Returns false only if the first table cannot be allocated.
 * If a later allocation fails, the old table stays in use. */
static bool grow(struct ary_topics *topics)
{
	struct ary_topic **old = topics->table;
	size_t old_capacity = topics->capacity;
	size_t capacity = old_capacity ? 2 * old_capacity : CAPACITY_FIRST;

	if (topics->count < old_capacity)
		return true;
	struct ary_topic **table = ary_try_alloc_zeroed(capacity * sizeof(struct ary_topic *));
	if (table == NULL)
		return old_capacity > 0;
	topics->table = table;
	topics->capacity = capacity;
	for (size_t i = 0; i < old_capacity; i++) {
		while (old[i] != NULL) {
			struct ary_topic *topic = old[i];
			struct ary_topic **slot = slot_of(topics, topic->hash);

			old[i] = topic->next;
			topic->next = *slot;
			*slot = topic;
		}
	}
	free(old);
	return true;
}

static bool is_kind(const struct ary_topic *topic, struct ary_topic_kind kind)
{
	return topic->kind.is_key == kind.is_key && topic->kind.are_events == kind.are_events &&
	       topic->kind.is_chunked == kind.is_chunked && topic->kind.is_gzip == kind.is_gzip &&
	       topic->kind.grant == kind.grant;
}

static struct ary_topic *find(const struct ary_topics *topics, uint64_t hash,
			      struct ary_topic_kind kind, struct ary_bytes name)
{
	struct ary_topic *topic = topics->capacity > 0 ? *slot_of(topics, hash) : NULL;

	while (topic != NULL && (topic->hash != hash || !is_kind(topic, kind) ||
				 !ary_bytes_equal(ary_topic_name(topic), name)))
		topic = topic->next;
	return topic;
}

static struct ary_topic *create(struct ary_topics *topics, uint64_t hash, struct ary_bytes name)
{
	struct ary_topic *topic;
	struct ary_topic **slot;

	if (!grow(topics) || !reserve_length(topics))
		return NULL;
	topic = ary_try_alloc_zeroed(sizeof(*topic) + name.size);
	if (topic == NULL)
		return NULL;
	TAILQ_INIT(&topic->members);
	topic->hash = hash;
	topic->size = name.size;
	if (name.size > 0)
		memcpy(topic->name, name.data, name.size);
	slot = slot_of(topics, hash);
	topic->next = *slot;
	*slot = topic;
	topics->count++;
	count_length(topics, name.size);
	return topic;
}

struct ary_topic *ary_topics_acquire(struct ary_topics *topics, struct ary_topic_kind kind,
				     struct ary_bytes name)
{
	uint64_t hash = ary_hash(&topics->secret, name);
	struct ary_topic *topic = find(topics, hash, kind, name);

	if (topic == NULL) {
		topic = create(topics, hash, name);
		if (topic == NULL)
			return NULL;
		topic->kind = kind;
		if (kind.grant != NULL)
			(void)ary_grant_ref(kind.grant);
	}
	topic->refs++;
	return topic;
}

void ary_topic_ref(struct ary_topic *topic)
{
	topic->refs++;
}

void ary_topics_unref(struct ary_topics *topics, struct ary_topic *topic)
{
	struct ary_topic **link = slot_of(topics, topic->hash);

	if (--topic->refs > 0)
		return;
	ARY_CHECK(TAILQ_EMPTY(&topic->members) && LIST_EMPTY(&topic->waits) && !topic->has_changed);
	while (*link != topic)
		link = &(*link)->next;
	*link = topic->next;
	topics->count--;
	uncount_length(topics, topic->size);
	ary_buf_release(&topic->text);
	ary_grant_unref(topic->kind.grant);
	free(topic);
}

void ary_topics_visit(const struct ary_topics *topics, struct ary_bytes key,
		      void (*visit)(void *context, struct ary_topic *topic), void *context)
{
	for (size_t i = 0; i < topics->length_count && topics->lengths[i].size <= key.size; i++) {
		struct ary_bytes name = {key.data, topics->lengths[i].size};
		uint64_t hash = ary_hash(&topics->secret, name);

		for (struct ary_topic *topic = *slot_of(topics, hash); topic != NULL;
		     topic = topic->next) {
			if (topic->hash == hash && (!topic->kind.is_key || name.size == key.size) &&
			    ary_bytes_equal(ary_topic_name(topic), name))
				visit(context, topic);
		}
	}
}

void ary_topics_each(const struct ary_topics *topics,
		     void (*visit)(void *context, struct ary_topic *topic), void *context)
{
	for (size_t i = 0; i < topics->capacity; i++) {
		for (struct ary_topic *topic = topics->table[i]; topic != NULL; topic = topic->next)
			visit(context, topic);
	}
}
