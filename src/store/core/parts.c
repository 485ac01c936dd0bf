/* SPDX-License-Identifier: MIT */
#include "store/core/parts.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"
#include "store/core/hooks.h"
#include "store/core/state.h"
#include "store/datadir/except_list.h"

enum { BUCKETS_MIN = 16, LOCATIONS_MIN = 4 };

/* The hash table shrinks when it has more than this many buckets for each link. */
enum { BUCKETS_PER_LINK_MAX = 8 };

void ary_parts_init(struct ary_parts *parts)
{
	ary_mutex_init(&parts->lock);
	ary_mutex_init(&parts->pins_lock);
	parts->bucket_count = BUCKETS_MIN;
	parts->buckets = ary_alloc(BUCKETS_MIN * sizeof(struct ary_parts_link *));
	parts->omitted = ary_alloc(ARY_PARTS_OMITTED_MAX * sizeof(*parts->omitted));
}

/* The memory of an upload with room for CAPACITY parts, with its buckets and malloc's headers. */
static uint64_t memory_of(uint64_t capacity)
{
	return capacity == 0 ? 0
			     : sizeof(struct ary_upload) + 8 * sizeof(void *) +
				       capacity * sizeof(struct ary_location);
}

static void free_upload(struct ary_upload *upload)
{
	atomic_fetch_sub(&upload->store->parts.memory_bytes, memory_of(upload->location_capacity));
	free(upload->locations);
	free(upload);
}

/* Returns the bucket of NUMBER. The low bits of a seq are a good enough hash. */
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

/* Returns the upload of the Set with SEQ, or NULL if that Set is no longer its key's value. */
static struct ary_upload *find_by_set_locked(const struct ary_parts *parts, uint64_t seq)
	ARY_REQUIRES(&parts->lock)
{
	struct ary_parts_link *link = *bucket_locked(parts, seq);
	while (link != NULL && (link->number != seq || link != &link->upload->by_set))
		link = link->next;
	return link != NULL && link->upload->is_current ? link->upload : NULL;
}

static void push_locked(struct ary_parts *parts, struct ary_parts_link *link)
	ARY_REQUIRES(&parts->lock)
{
	struct ary_parts_link **bucket = bucket_locked(parts, link->number);
	link->next = *bucket;
	*bucket = link;
}

/* Rehashes into COUNT buckets, a power of two. If memory is out, the old buckets stay. */
static void resize_locked(struct ary_parts *parts, uint64_t count) ARY_REQUIRES(&parts->lock)
{
	struct ary_parts old = {.buckets = parts->buckets, .bucket_count = parts->bucket_count};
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

/* Inserts LINK, which belongs to UPLOAD, into the hash table under the key NUMBER. */
static void add_locked(struct ary_parts *parts, struct ary_upload *upload,
		       struct ary_parts_link *link, uint64_t number) ARY_REQUIRES(&parts->lock)
{
	if (atomic_load(&parts->link_count) >= parts->bucket_count)
		resize_locked(parts, parts->bucket_count * 2);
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

/* Remembers UPLOAD, which is being dropped, if the archive does not need its parts. A Part has no
 * key, so a merge could not tell. */
static void note_omitted_locked(struct ary_parts *parts, const struct ary_upload *upload)
	ARY_REQUIRES(&parts->lock)
{
	bool is_abandoned = upload->by_set.number == 0 && !upload->is_recovered;
	if (upload->location_count == 0 || (!is_abandoned && upload->except_bit == 0))
		return;
	parts->omitted[parts->omitted_count++ % ARY_PARTS_OMITTED_MAX] = (struct ary_parts_omitted){
		.upload = upload->by_upload.number,
		.dropped_seq = atomic_load(&upload->store->counters.seq),
		.except_bit = upload->except_bit,
	};
}

static void unlink_locked(struct ary_parts *parts, struct ary_upload *upload)
	ARY_REQUIRES(&parts->lock)
{
	note_omitted_locked(parts, upload);
	remove_locked(parts, &upload->by_upload);
	remove_locked(parts, &upload->by_set);
	if (parts->bucket_count > BUCKETS_MIN &&
	    parts->bucket_count / BUCKETS_PER_LINK_MAX > atomic_load(&parts->link_count))
		resize_locked(parts, parts->bucket_count / 2);
}

void ary_parts_release(struct ary_parts *parts)
{
	struct ary_upload *upload;
	ary_mutex_lock(&parts->lock);
	/* Free `due` first: uploads without parts are in this list, but not in the hash table. */
	while ((upload = parts->due) != NULL) {
		parts->due = upload->due_next;
		unlink_locked(parts, upload);
		free_upload(upload);
	}
	for (uint64_t i = 0; i < parts->bucket_count; i++) {
		while (parts->buckets[i] != NULL) {
			upload = parts->buckets[i]->upload;
			/* Not unlink_locked, which may rehash. */
			remove_locked(parts, &upload->by_upload);
			remove_locked(parts, &upload->by_set);
			free_upload(upload);
		}
	}
	ary_mutex_unlock(&parts->lock);
	free(parts->buckets);
	free(parts->omitted);
	ary_mutex_release(&parts->pins_lock);
	ary_mutex_release(&parts->lock);
}

struct ary_upload *ary_parts_new(struct ary_store *store, uint64_t seq)
{
	struct ary_upload *upload = ary_try_alloc(sizeof(*upload));
	if (upload == NULL)
		return NULL;
	*upload = (struct ary_upload){.store = store, .refs = 1};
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
	if (number < upload->location_capacity)
		return ARY_OK;
	uint64_t capacity = upload->location_capacity == 0 ? LOCATIONS_MIN
							   : upload->location_capacity * 2;
	if (capacity <= number)
		capacity = number + 1;
	ary_mutex_lock(&parts->lock);
	struct ary_location *locations =
		ary_try_realloc(upload->locations, (size_t)capacity * sizeof(*locations));
	if (locations != NULL) {
		atomic_fetch_add(&parts->memory_bytes,
				 memory_of(capacity) - memory_of(upload->location_capacity));
		upload->locations = locations;
		upload->location_capacity = capacity;
	}
	ary_mutex_unlock(&parts->lock);
	return locations != NULL ? ARY_OK : ARY_NO_MEMORY;
}

bool ary_parts_put(struct ary_upload *upload, uint64_t seq, uint64_t number,
		   const struct ary_location *location)
{
	struct ary_parts *parts = &upload->store->parts;
	ARY_CHECK(number < upload->location_capacity);
	ary_mutex_lock(&parts->lock);
	if (upload->by_upload.number == 0)
		add_locked(parts, upload, &upload->by_upload, seq);
	while (upload->location_count <= number)
		upload->locations[upload->location_count++] = (struct ary_location){.size = 0};
	bool is_new = upload->locations[number].size == 0;
	if (is_new)
		upload->locations[number] = *location;
	ary_mutex_unlock(&parts->lock);
	return is_new;
}

void ary_parts_attach(struct ary_upload *upload, uint64_t seq, struct ary_bytes key,
		      const struct ary_record_large *large)
{
	struct ary_parts *parts = &upload->store->parts;
	ary_mutex_lock(&parts->lock);
	add_locked(parts, upload, &upload->by_set, seq);
	upload->large = *large;
	upload->except_bit = ary_except_list_match(upload->store->options.history_except, key);
	upload->is_current = true;
	upload->refs++;
	ary_mutex_unlock(&parts->lock);
}

/* Frees UPLOAD, which is unreferenced and not in the hash table, and counts its parts as stale. */
static void drop(struct ary_upload *upload)
{
	for (uint64_t i = 0; i < upload->location_count; i++) {
		const struct ary_location *location = &upload->locations[i];
		if (location->size > 0)
			ary_segment_table_count_stale(&upload->store->segments, location->slot,
						      location->size);
	}
	free_upload(upload);
}

/* Releases a reference to UPLOAD. Returns true if it was the last: the caller then drops UPLOAD. */
static bool unref_locked(struct ary_parts *parts, struct ary_upload *upload)
	ARY_REQUIRES(&parts->lock)
{
	ARY_CHECK(upload->refs > 0);
	if (--upload->refs > 0)
		return false;
	unlink_locked(parts, upload);
	return true;
}

void ary_parts_ref(struct ary_upload *upload)
{
	struct ary_parts *parts = &upload->store->parts;
	ary_mutex_lock(&parts->lock);
	ARY_CHECK(upload->refs > 0);
	upload->refs++;
	ary_mutex_unlock(&parts->lock);
}

void ary_parts_unref_now(struct ary_upload *upload)
{
	struct ary_parts *parts = &upload->store->parts;
	ary_mutex_lock(&parts->lock);
	bool last = unref_locked(parts, upload);
	ary_mutex_unlock(&parts->lock);
	if (last)
		drop(upload);
}

void ary_parts_retire(struct ary_store *store, uint64_t seq)
{
	struct ary_parts *parts = &store->parts;
	ary_mutex_lock(&parts->lock);
	struct ary_upload *upload = find_by_set_locked(parts, seq);
	ary_mutex_unlock(&parts->lock);
	if (upload == NULL)
		return;
	ary_part_pins_offer(upload, seq);
	ary_mutex_lock(&parts->lock);
	upload->is_current = false;
	upload->retired_seq = atomic_load(&store->counters.seq);
	bool last = unref_locked(parts, upload);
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
	/* Remove each upload from the hash table. While an upload is in the table, its parts count
	 * as live, and a compaction copies them. */
	for (struct ary_upload *each = upload; each != NULL; each = each->due_next) {
		if (store->is_replicated && each->large.count == 0 && each->by_upload.number > 0)
			ary_raft_log_queue_drop(store, each->by_upload.number);
		unlink_locked(parts, each);
	}
	ary_mutex_unlock(&parts->lock);
	bool any = upload != NULL;
	const struct ary_replicator *replicator = store->options.replicator;
	while (upload != NULL) {
		struct ary_upload *next = upload->due_next;
		if (upload->tag != 0 && replicator != NULL && replicator->upload_closed != NULL)
			replicator->upload_closed(replicator->context, upload);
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

void ary_parts_unref(struct ary_upload *upload)
{
	struct ary_store *store = upload->store;
	struct ary_parts *parts = &store->parts;
	ary_mutex_lock(&parts->lock);
	ARY_CHECK(upload->refs > 0);
	bool last = --upload->refs == 0;
	if (last) {
		/* Defer the drop: only the commit thread may change the segments' counters. */
		upload->due_next = parts->due;
		parts->due = upload;
	}
	ary_mutex_unlock(&parts->lock);
	if (last)
		wake_committer(store);
}

static const struct ary_location *location_locked(const struct ary_upload *upload, uint64_t number)
{
	if (upload == NULL || number >= upload->location_count ||
	    upload->locations[number].size == 0)
		return NULL;
	return &upload->locations[number];
}

bool ary_parts_relocate(struct ary_parts *parts, uint64_t seq, uint64_t number,
			const struct ary_location *location)
{
	ary_mutex_lock(&parts->lock);
	struct ary_upload *upload = find_locked(parts, seq);
	bool is_live = location_locked(upload, number) != NULL;
	if (is_live)
		upload->locations[number] = *location;
	ary_mutex_unlock(&parts->lock);
	return is_live;
}

bool ary_parts_is_live(struct ary_parts *parts, uint64_t seq, uint64_t number)
{
	ary_mutex_lock(&parts->lock);
	bool is_live = location_locked(find_locked(parts, seq), number) != NULL;
	ary_mutex_unlock(&parts->lock);
	return is_live;
}

bool ary_parts_is_omitted(struct ary_parts *parts, uint64_t seq, uint32_t *except_bit_out)
{
	uint64_t i = 0;
	ary_mutex_lock(&parts->lock);
	uint64_t count = ary_min_u64(parts->omitted_count, ARY_PARTS_OMITTED_MAX);
	while (i < count && parts->omitted[i].upload != seq)
		i++;
	if (i < count)
		*except_bit_out = parts->omitted[i].except_bit;
	ary_mutex_unlock(&parts->lock);
	return i < count;
}

uint64_t ary_parts_first_omitted(struct ary_parts *parts, uint64_t dropped_seq)
{
	uint64_t first = UINT64_MAX;
	ary_mutex_lock(&parts->lock);
	for (uint64_t i = 0; i < ary_min_u64(parts->omitted_count, ARY_PARTS_OMITTED_MAX); i++) {
		if (parts->omitted[i].dropped_seq >= dropped_seq)
			first = ary_min_u64(first, parts->omitted[i].upload);
	}
	ary_mutex_unlock(&parts->lock);
	return first;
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
	bool more = true;
	ary_mutex_lock(&parts->lock);
	for (uint64_t i = 0; more && i < parts->bucket_count; i++) {
		for (struct ary_parts_link *link = parts->buckets[i]; more && link != NULL;
		     link = link->next)
			more = link != &link->upload->by_upload || visit(context, link->upload);
	}
	ary_mutex_unlock(&parts->lock);
	return more;
}

struct ary_upload *ary_parts_acquire(struct ary_parts *parts, uint64_t seq)
{
	ary_mutex_lock(&parts->lock);
	struct ary_upload *upload = find_by_set_locked(parts, seq);
	if (upload != NULL)
		upload->refs++;
	ary_mutex_unlock(&parts->lock);
	return upload;
}

bool ary_parts_measure(struct ary_parts *parts, uint64_t seq, uint64_t *bytes_out)
{
	*bytes_out = 0;
	ary_mutex_lock(&parts->lock);
	const struct ary_upload *upload = find_by_set_locked(parts, seq);
	bool is_unused = upload == NULL || upload->refs == 1;
	for (uint64_t i = 0; upload != NULL && i < upload->location_count; i++)
		*bytes_out += upload->locations[i].size;
	ary_mutex_unlock(&parts->lock);
	return is_unused;
}

/* Copies the location of part NUMBER of UPLOAD. False: no such part. */
static bool find_location(struct ary_upload *upload, uint64_t number, struct ary_location *out)
{
	struct ary_parts *parts = &upload->store->parts;
	ary_mutex_lock(&parts->lock);
	const struct ary_location *location = location_locked(upload, number);
	if (location != NULL)
		*out = *location;
	ary_mutex_unlock(&parts->lock);
	return location != NULL;
}

bool ary_parts_open(struct ary_upload *upload, uint64_t number, struct ary_location *location_out,
		    struct ary_segment **segment_out)
{
	struct ary_segment *segment;
	/* If the segment is gone, a compaction has merged it. The part got its new location before
	 * that, so a retry finds it. */
	do {
		if (!find_location(upload, number, location_out))
			return false;
		segment = ary_segment_table_ref(&upload->store->segments, location_out->slot);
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
	upload->is_recovered = true;
	upload->due_next = *held;
	*held = upload;
	return upload;
}

/* Takes the upload at *LINK out of recovery's list, and releases it. */
static void release_held(struct ary_upload **link)
{
	struct ary_upload *upload = *link;
	*link = upload->due_next;
	upload->due_next = NULL;
	ary_parts_unref_now(upload);
}

void ary_parts_drop_retired_held(struct ary_upload **held, uint64_t seq)
{
	while (*held != NULL) {
		struct ary_upload *upload = *held;
		if (upload->large.count > 0 && !upload->is_current && upload->by_set.number <= seq)
			release_held(held);
		else
			held = &upload->due_next;
	}
}

void ary_parts_abort_held(struct ary_upload **held, uint64_t first, uint64_t last)
{
	struct ary_upload **at = held;
	/* HELD has every large value of the log, newest first. So the search for a single upload
	 * must not go through the whole list. */
	bool is_single = first == last;
	if (is_single && *held != NULL && ary_parts_find(&(*held)->store->parts, first) == NULL)
		return;
	while (*at != NULL) {
		struct ary_upload *upload = *at;
		uint64_t seq = upload->by_upload.number;
		if (seq < first || seq > last) {
			at = &upload->due_next;
			continue;
		}
		release_held(at);
		if (is_single)
			return;
	}
}

/* Fails with CORRUPT if UPLOAD is a key's current value and lacks a part. This needs a separate
 * check, because loading the hint file SNAPSHOT attaches an upload to its Set before all parts are
 * found. */
static enum ary_status check_complete(const struct ary_upload *upload, struct ary_error *err)
{
	uint64_t part = 0;
	while (part < upload->large.count && part < upload->location_count &&
	       upload->locations[part].size > 0)
		part++;
	if (!upload->is_current || part == upload->large.count)
		return ARY_OK;
	return ary_fail(err, ARY_CORRUPT, "the value with seq %" PRIu64 " lacks part %" PRIu64,
			upload->by_set.number, part);
}

enum ary_status ary_parts_finalize_held(struct ary_store *store, struct ary_upload **held,
					struct ary_error *err)
{
	struct ary_upload *unfinished = NULL;
	while (*held != NULL) {
		struct ary_upload *upload = *held;
		enum ary_status status = check_complete(upload, err);
		if (status != ARY_OK)
			return status;
		*held = upload->due_next;
		upload->due_next = NULL;
		if (store->is_replicated && upload->large.count == 0) {
			upload->due_next = unfinished;
			unfinished = upload;
		} else {
			ary_parts_unref_now(upload);
		}
	}
	*held = unfinished;
	return ARY_OK;
}
