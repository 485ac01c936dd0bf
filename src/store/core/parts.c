/* SPDX-License-Identifier: MIT */
#include "store/core/parts.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "store/core/hooks.h"
#include "store/core/state.h"

enum { BUCKETS_MIN = 16, PLACES_MIN = 4 };

void ary_parts_init(struct ary_parts *parts)
{
	ary_mutex_init(&parts->lock);
	parts->bucket_count = BUCKETS_MIN;
	parts->buckets = ary_alloc(BUCKETS_MIN * sizeof(struct ary_parts_link *));
}

static void free_upload(struct ary_upload *upload)
{
	free(upload->places);
	free(upload);
}

/* Returns any upload in the table, or NULL. */
static struct ary_upload *any_locked(const struct ary_parts *parts) ARY_REQUIRES(&parts->lock)
{
	for (uint64_t i = 0; i < parts->bucket_count; i++) {
		if (parts->buckets[i] != NULL)
			return parts->buckets[i]->upload;
	}
	return NULL;
}

/* Returns the chain of NUMBER. The last bits of seqs distribute them well enough. */
static struct ary_parts_link **bucket_locked(const struct ary_parts *parts, uint64_t number)
	ARY_REQUIRES(&parts->lock)
{
	return &parts->buckets[number & (parts->bucket_count - 1)];
}

/* Returns the upload whose first part has SEQ, or NULL. */
static struct ary_upload *find_locked(const struct ary_parts *parts, uint64_t seq)
	ARY_REQUIRES(&parts->lock)
{
	struct ary_parts_link *link = *bucket_locked(parts, seq);
	while (link != NULL && (link->number != seq || link != &link->upload->by_upload))
		link = link->next;
	return link == NULL ? NULL : link->upload;
}

/* Returns the upload that the Set with SEQ names, or NULL if that Set is not present any more. */
static struct ary_upload *find_named_locked(const struct ary_parts *parts, uint64_t seq)
	ARY_REQUIRES(&parts->lock)
{
	struct ary_parts_link *link = *bucket_locked(parts, seq);
	while (link != NULL && (link->number != seq || link != &link->upload->by_set))
		link = link->next;
	return link != NULL && link->upload->present ? link->upload : NULL;
}

static void push_locked(struct ary_parts *parts, struct ary_parts_link *link)
	ARY_REQUIRES(&parts->lock)
{
	struct ary_parts_link **bucket = bucket_locked(parts, link->number);
	link->next = *bucket;
	*bucket = link;
}

/* Doubles the number of chains. Without memory for that they become longer. */
static void grow_locked(struct ary_parts *parts) ARY_REQUIRES(&parts->lock)
{
	struct ary_parts old = {.buckets = parts->buckets, .bucket_count = parts->bucket_count};
	uint64_t count = old.bucket_count * 2;
	struct ary_parts_link **buckets = ary_try_alloc((size_t)count * sizeof(*buckets));
	if (buckets == NULL)
		return;
	memset(buckets, 0, (size_t)count * sizeof(*buckets));
	parts->buckets = buckets;
	parts->bucket_count = count;
	for (uint64_t i = 0; i < old.bucket_count; i++) {
		struct ary_parts_link *next;
		for (struct ary_parts_link *link = old.buckets[i]; link != NULL; link = next) {
			next = link->next;
			push_locked(parts, link);
		}
	}
	free(old.buckets);
}

/* Adds LINK, one of UPLOAD's, so that UPLOAD is found by NUMBER. */
static void add_locked(struct ary_parts *parts, struct ary_upload *upload,
		       struct ary_parts_link *link, uint64_t number) ARY_REQUIRES(&parts->lock)
{
	if (atomic_load(&parts->link_count) >= parts->bucket_count)
		grow_locked(parts);
	link->number = number;
	link->upload = upload;
	push_locked(parts, link);
	atomic_fetch_add(&parts->link_count, 1);
}

static void remove_locked(struct ary_parts *parts, struct ary_parts_link *link)
	ARY_REQUIRES(&parts->lock)
{
	if (link->number == 0)
		return;
	struct ary_parts_link **at = bucket_locked(parts, link->number);
	while (*at != link)
		at = &(*at)->next;
	*at = link->next;
	atomic_fetch_sub(&parts->link_count, 1);
	link->number = 0;
}

static void forget_locked(struct ary_parts *parts, struct ary_upload *upload)
	ARY_REQUIRES(&parts->lock)
{
	remove_locked(parts, &upload->by_upload);
	remove_locked(parts, &upload->by_set);
}

void ary_parts_release(struct ary_parts *parts)
{
	struct ary_upload *upload;
	ary_mutex_lock(&parts->lock);
	/* Uploads without parts are not in the table. */
	while ((upload = parts->due) != NULL) {
		parts->due = upload->due_next;
		forget_locked(parts, upload);
		free_upload(upload);
	}
	while ((upload = any_locked(parts)) != NULL) {
		forget_locked(parts, upload);
		free_upload(upload);
	}
	ary_mutex_unlock(&parts->lock);
	free(parts->buckets);
	ary_mutex_release(&parts->lock);
}

struct ary_upload *ary_parts_new(struct ary_store *store, uint64_t seq)
{
	struct ary_upload *upload = ary_try_alloc(sizeof(*upload));
	if (upload == NULL)
		return NULL;
	*upload = (struct ary_upload){.store = store, .holders = 1};
	if (seq == 0)
		return upload;
	ary_mutex_lock(&store->parts.lock);
	add_locked(&store->parts, upload, &upload->by_upload, seq);
	ary_mutex_unlock(&store->parts.lock);
	return upload;
}

enum ary_status ary_parts_reserve(struct ary_upload *upload, uint64_t number)
{
	struct ary_parts *parts = &upload->store->parts;
	if (number < upload->place_capacity)
		return ARY_OK;
	uint64_t capacity = upload->place_capacity == 0 ? PLACES_MIN : upload->place_capacity * 2;
	if (capacity <= number)
		capacity = number + 1;
	ary_mutex_lock(&parts->lock);
	struct ary_location *places =
		ary_try_realloc(upload->places, (size_t)capacity * sizeof(*places));
	if (places != NULL) {
		upload->places = places;
		upload->place_capacity = capacity;
	}
	ary_mutex_unlock(&parts->lock);
	return places != NULL ? ARY_OK : ARY_NO_MEMORY;
}

bool ary_parts_put(struct ary_upload *upload, uint64_t seq, uint64_t number,
		   const struct ary_location *location)
{
	struct ary_parts *parts = &upload->store->parts;
	ARY_CHECK(number < upload->place_capacity);
	ary_mutex_lock(&parts->lock);
	if (upload->by_upload.number == 0)
		add_locked(parts, upload, &upload->by_upload, seq);
	while (upload->place_count <= number)
		upload->places[upload->place_count++] = (struct ary_location){.size = 0};
	bool is_new = upload->places[number].size == 0;
	if (is_new)
		upload->places[number] = *location;
	ary_mutex_unlock(&parts->lock);
	return is_new;
}

void ary_parts_name(struct ary_upload *upload, uint64_t seq, const struct ary_record_large *large)
{
	struct ary_parts *parts = &upload->store->parts;
	ary_mutex_lock(&parts->lock);
	add_locked(parts, upload, &upload->by_set, seq);
	upload->large = *large;
	upload->present = true;
	upload->holders++;
	ary_mutex_unlock(&parts->lock);
}

/* Frees UPLOAD, which has no holder and is not in the table, and counts its parts as stale. */
static void drop(struct ary_upload *upload)
{
	for (uint64_t i = 0; i < upload->place_count; i++) {
		const struct ary_location *place = &upload->places[i];
		if (place->size > 0)
			ary_logs_count_stale(&upload->store->logs, place->slot, place->size);
	}
	free_upload(upload);
}

/* Releases UPLOAD once. Returns whether that was the last holder. The caller then drops it. */
static bool let_go_locked(struct ary_parts *parts, struct ary_upload *upload)
	ARY_REQUIRES(&parts->lock)
{
	ARY_CHECK(upload->holders > 0);
	if (--upload->holders > 0)
		return false;
	forget_locked(parts, upload);
	return true;
}

void ary_parts_hold_again(struct ary_upload *upload)
{
	struct ary_parts *parts = &upload->store->parts;
	ary_mutex_lock(&parts->lock);
	ARY_CHECK(upload->holders > 0);
	upload->holders++;
	ary_mutex_unlock(&parts->lock);
}

void ary_parts_let_go(struct ary_upload *upload)
{
	struct ary_parts *parts = &upload->store->parts;
	ary_mutex_lock(&parts->lock);
	bool last = let_go_locked(parts, upload);
	ary_mutex_unlock(&parts->lock);
	if (last)
		drop(upload);
}

void ary_parts_retire(struct ary_store *store, uint64_t seq)
{
	struct ary_parts *parts = &store->parts;
	ary_mutex_lock(&parts->lock);
	struct ary_upload *upload = find_named_locked(parts, seq);
	bool last = false;
	if (upload != NULL) {
		upload->present = false;
		upload->retired_seq = atomic_load(&store->counters.seq);
		last = let_go_locked(parts, upload);
	}
	ary_mutex_unlock(&parts->lock);
	if (last)
		drop(upload);
}

bool ary_parts_has_retired(struct ary_parts *parts, uint64_t seq)
{
	bool is_found = false;
	ary_mutex_lock(&parts->lock);
	for (uint64_t i = 0; i < parts->bucket_count && !is_found; i++) {
		for (const struct ary_parts_link *link = parts->buckets[i];
		     link != NULL && !is_found; link = link->next)
			is_found = link->upload->retired_seq != 0 &&
				   link->upload->retired_seq <= seq;
	}
	ary_mutex_unlock(&parts->lock);
	return is_found;
}

bool ary_parts_drop_due(struct ary_store *store)
{
	struct ary_parts *parts = &store->parts;
	ary_mutex_lock(&parts->lock);
	struct ary_upload *upload = parts->due;
	parts->due = NULL;
	/* Until now a compaction would have copied its parts. */
	for (struct ary_upload *each = upload; each != NULL; each = each->due_next) {
		if (store->is_shared && each->large.count == 0 && each->by_upload.number > 0)
			ary_tail_note_drop(store, each->by_upload.number);
		forget_locked(parts, each);
	}
	ary_mutex_unlock(&parts->lock);
	bool any = upload != NULL;
	const struct ary_order *order = store->options.order;
	while (upload != NULL) {
		struct ary_upload *next = upload->due_next;
		if (upload->tag != 0 && order != NULL && order->end_upload != NULL)
			order->end_upload(order->context, upload);
		drop(upload);
		upload = next;
	}
	return any;
}

/* Tells the commit thread that there are uploads to drop. */
static void wake_committer(struct ary_store *store)
{
	struct ary_queue *queue = &store->queue;
	ary_mutex_lock(&queue->lock);
	queue->parts_due = true;
	ary_cond_signal(&queue->work);
	ary_mutex_unlock(&queue->lock);
}

void ary_parts_unhold(struct ary_upload *upload)
{
	struct ary_store *store = upload->store;
	struct ary_parts *parts = &store->parts;
	ary_mutex_lock(&parts->lock);
	ARY_CHECK(upload->holders > 0);
	bool last = --upload->holders == 0;
	if (last) {
		/* Only the commit thread may change the counters of the logs. */
		upload->due_next = parts->due;
		parts->due = upload;
	}
	ary_mutex_unlock(&parts->lock);
	if (last)
		wake_committer(store);
}

static const struct ary_location *place_locked(const struct ary_upload *upload, uint64_t number)
{
	if (upload == NULL || number >= upload->place_count || upload->places[number].size == 0)
		return NULL;
	return &upload->places[number];
}

bool ary_parts_relocate(struct ary_parts *parts, uint64_t seq, uint64_t number,
			const struct ary_location *location)
{
	ary_mutex_lock(&parts->lock);
	struct ary_upload *upload = find_locked(parts, seq);
	bool counts = place_locked(upload, number) != NULL;
	if (counts)
		upload->places[number] = *location;
	ary_mutex_unlock(&parts->lock);
	return counts;
}

bool ary_parts_counts(struct ary_parts *parts, uint64_t seq, uint64_t number)
{
	ary_mutex_lock(&parts->lock);
	bool counts = place_locked(find_locked(parts, seq), number) != NULL;
	ary_mutex_unlock(&parts->lock);
	return counts;
}

struct ary_upload *ary_parts_find(struct ary_parts *parts, uint64_t seq)
{
	ary_mutex_lock(&parts->lock);
	struct ary_upload *upload = find_locked(parts, seq);
	ary_mutex_unlock(&parts->lock);
	return upload;
}

bool ary_parts_visit(struct ary_parts *parts, ary_parts_visitor visit, void *context)
{
	bool going_on = true;
	ary_mutex_lock(&parts->lock);
	for (uint64_t i = 0; going_on && i < parts->bucket_count; i++) {
		for (struct ary_parts_link *link = parts->buckets[i]; going_on && link != NULL;
		     link = link->next)
			going_on = link != &link->upload->by_upload || visit(context, link->upload);
	}
	ary_mutex_unlock(&parts->lock);
	return going_on;
}

struct ary_upload *ary_parts_hold(struct ary_parts *parts, uint64_t seq)
{
	ary_mutex_lock(&parts->lock);
	struct ary_upload *upload = find_named_locked(parts, seq);
	if (upload != NULL)
		upload->holders++;
	ary_mutex_unlock(&parts->lock);
	return upload;
}

/* Copies the location of part NUMBER of UPLOAD. False: no such part. */
static bool find_place(struct ary_upload *upload, uint64_t number, struct ary_location *out)
{
	struct ary_parts *parts = &upload->store->parts;
	ary_mutex_lock(&parts->lock);
	const struct ary_location *place = place_locked(upload, number);
	if (place != NULL)
		*out = *place;
	ary_mutex_unlock(&parts->lock);
	return place != NULL;
}

bool ary_parts_open(struct ary_upload *upload, uint64_t number, struct ary_location *place_out,
		    struct ary_segment **segment_out)
{
	struct ary_segment *segment;
	/* If the segment is gone, a compaction has merged it. The part got its new place before
	 * that, so looking again finds it. */
	do {
		if (!find_place(upload, number, place_out))
			return false;
		segment = ary_logs_ref(&upload->store->logs, place_out->slot);
	} while (segment == NULL);
	*segment_out = segment;
	return true;
}

/* ---- For opening a store ---- */

struct ary_upload *ary_parts_hold_new(struct ary_store *store, struct ary_upload **held,
				      uint64_t seq)
{
	struct ary_upload *upload = ary_parts_find(&store->parts, seq);
	if (upload != NULL)
		return upload;
	upload = ary_parts_new(store, seq);
	if (upload == NULL)
		return NULL;
	upload->due_next = *held;
	*held = upload;
	return upload;
}

void ary_parts_end_held(struct ary_upload **held, uint64_t first, uint64_t last)
{
	struct ary_upload **at = held;
	while (*at != NULL) {
		struct ary_upload *upload = *at;
		uint64_t seq = upload->by_upload.number;
		if (seq < first || seq > last) {
			at = &upload->due_next;
			continue;
		}
		*at = upload->due_next;
		upload->due_next = NULL;
		ary_parts_let_go(upload);
	}
}

/* Checks a value that SNAPSHOT may have named before all its parts were found. */
static enum ary_status check_whole(const struct ary_upload *upload, struct ary_error *err)
{
	uint64_t part = 0;
	while (part < upload->large.count && part < upload->place_count &&
	       upload->places[part].size > 0)
		part++;
	if (!upload->present || part == upload->large.count)
		return ARY_OK;
	return ary_fail(err, ARY_CORRUPT, "the value with seq %" PRIu64 " lacks part %" PRIu64,
			upload->by_set.number, part);
}

enum ary_status ary_parts_settle_held(struct ary_store *store, struct ary_upload **held,
				      struct ary_error *err)
{
	struct ary_upload *unfinished = NULL;
	while (*held != NULL) {
		struct ary_upload *upload = *held;
		enum ary_status status = check_whole(upload, err);
		if (status != ARY_OK)
			return status;
		*held = upload->due_next;
		upload->due_next = NULL;
		if (store->is_shared && upload->large.count == 0) {
			upload->due_next = unfinished;
			unfinished = upload;
		} else {
			ary_parts_let_go(upload);
		}
	}
	*held = unfinished;
	return ARY_OK;
}
