/* SPDX-License-Identifier: MIT */
#include "store/commit/precondition.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"
#include "change/restoring.h"
#include "log/placement_map.h"
#include "store/commit/disk_check.h"
#include "store/commit/key_memory.h"
#include "store/commit/pending_private.h"
#include "store/commit/quota.h"
#include "store/commit/seq_jump.h"
#include "store/core/hooks.h"
#include "store/core/upload.h"

/* The prefetch distance: the commit thread fetches index slots for this many writes ahead. */
enum { PREFETCH_WRITES = 8 };

/* ---- Validating a write ---- */

uint64_t ary_store_batch_bytes_max(const struct ary_store *store)
{
	return store->options.batch_bytes_max;
}

/* Validates the attributes and the TTL of WRITE's value. */
static enum ary_status validate_attributes(const struct ary_write *write, struct ary_error *err)
{
	enum ary_status status = ary_attributes_check(&write->attributes, err);
	if (status != ARY_OK)
		return status;
	if (write->attributes.expires_ms > 0 && write->ttl_ms > 0)
		return ary_fail(err, ARY_INVALID, "a value has an expiry time or a TTL, not both");
	if (write->attributes.expires_ms > ARY_SEQ_MAX || write->ttl_ms > ARY_SEQ_MAX)
		return ary_fail(err, ARY_INVALID, "the expiry time of a value is out of range");
	return ARY_OK;
}

/* Validates WRITE by itself, without the rules for batches. */
static enum ary_status validate_write(const struct ary_store_options *options,
				      const struct ary_write *write, struct ary_error *err)
{
	uint64_t value_max = ary_min_u64(options->value_bytes_max, ARY_VALUE_INLINE_BYTES_MAX);
	if (write->op == ARY_WRITE_PART) {
		if (write->value.size > 0 && write->value.size <= options->part_bytes)
			return ARY_OK;
		return ary_fail(err, ARY_INVALID, "a part has 1 to %" PRIu64 " bytes",
				options->part_bytes);
	}
	if (write->key.size == 0)
		return ary_fail(err, ARY_INVALID, "the key is empty");
	if (write->op == ARY_WRITE_SET && !write->may_restore &&
	    ary_restoring_is_flag(write->key, write->value))
		return ary_fail(err, ARY_DENIED, "only the command restore sets the restore flag");
	if (write->key.size > options->key_bytes_max)
		return ary_fail(err, ARY_TOO_LARGE, "the key has %zu bytes, more than %" PRIu64,
				write->key.size, options->key_bytes_max);
	if (write->value.size > value_max)
		return ary_fail(err, ARY_TOO_LARGE, "the value has %zu bytes, more than %" PRIu64,
				write->value.size, value_max);
	return validate_attributes(write, err);
}

static uint64_t bytes_of(const struct ary_write *write)
{
	return write->key.size + write->value.size + ary_attributes_size(&write->attributes);
}

/* Returns the first write of the batch FIRST that repeats an earlier key, or NULL. HEADS is an
 * empty hash table of COUNT buckets (a power of two), chained by `next`. */
static struct ary_write *find_duplicate(struct ary_write *first, struct ary_write **heads,
					size_t count)
{
	for (struct ary_write *write = first; write != NULL; write = write->batch_next) {
		struct ary_write **head = &heads[write->key_hash & (count - 1)];
		for (const struct ary_write *other = *head; other != NULL; other = other->next) {
			if (other->key_hash == write->key_hash &&
			    ary_bytes_equal(other->key, write->key))
				return write;
		}
		write->next = *head;
		*head = write;
	}
	return NULL;
}

static enum ary_status check_duplicates(struct ary_write *first)
{
	size_t count = 1;
	while (count < first->batch_count)
		count *= 2;
	struct ary_write **heads = ary_try_alloc_zeroed(count * sizeof(struct ary_write *));
	if (heads == NULL)
		return ary_fail(&first->error, ARY_NO_MEMORY, "no memory for a batch");
	first->batch_failed = find_duplicate(first, heads, count);
	free(heads);
	return first->batch_failed == NULL
		       ? ARY_OK
		       : ary_fail(&first->error, ARY_INVALID,
				  "an earlier change of the batch has the same key");
}

/* Whether the batch FIRST is a fenced Set: one Set, guarded by one Check of another key, such as a
 * lock. Such a batch needs only one record. */
static bool is_fenced_set(const struct ary_write *first)
{
	const struct ary_write *second = first->batch_next;
	return first->op == ARY_WRITE_SET && second != NULL && second->op == ARY_WRITE_CHECK &&
	       second->upload == NULL && second->batch_next == NULL;
}

static enum ary_status validate_batch(struct ary_store *store, struct ary_write *first)
{
	const struct ary_store_options *options = &store->options;
	struct ary_error *err = &first->error;
	uint64_t bytes = 0;
	uint32_t count = 0;
	struct ary_write *write = first;
	bool is_fenced = is_fenced_set(first);
	do {
		enum ary_status status = validate_write(options, write, err);
		bytes += bytes_of(write);
		if (status == ARY_OK && (write->op == ARY_WRITE_PART || write->source_seq != 0 ||
					 (write->upload != NULL && !is_fenced)))
			status = ary_fail(err, ARY_INVALID,
					  "a batch has no values in parts, and restores nothing");
		if (status == ARY_OK && ++count > ARY_BATCH_WRITES_MAX)
			status = ary_fail(err, ARY_TOO_LARGE, "a batch has at most %d changes",
					  ARY_BATCH_WRITES_MAX);
		if (status == ARY_OK && bytes > options->batch_bytes_max && !is_fenced)
			status = ary_fail(err, ARY_TOO_LARGE,
					  "the batch has more than %" PRIu64 " bytes",
					  options->batch_bytes_max);
		if (status != ARY_OK) {
			first->batch_failed = write;
			return status;
		}
		write->key_hash = ary_index_hash(store->index, write->key);
		write = write->batch_next;
	} while (write != NULL);
	first->batch_count = count;
	first->queue_bytes = bytes + count * (uint64_t)ARY_QUEUE_OVERHEAD_BYTES;
	return check_duplicates(first);
}

enum ary_status ary_commit_validate(struct ary_store *store, struct ary_write *write)
{
	write->batch_failed = NULL;
	if (write->is_batch)
		return validate_batch(store, write);
	enum ary_status status = validate_write(&store->options, write, &write->error);
	if (status == ARY_OK && (write->op == ARY_WRITE_CHECK || write->batch_next != NULL))
		status = ary_fail(&write->error, ARY_INVALID,
				  "this kind of write is allowed only in a batch");
	if (status != ARY_OK)
		return status;
	if (write->step != NULL && !atomic_load(&store->is_sharded))
		atomic_store(&store->wants_sharding, true);
	write->batch_count = 1;
	write->queue_bytes = bytes_of(write) + ARY_QUEUE_OVERHEAD_BYTES;
	if (write->op != ARY_WRITE_PART)
		write->key_hash = ary_index_hash(store->index, write->key);
	return ARY_OK;
}

/* ---- The state of a key ---- */

/* Whether WRITE must be checked against the placement table (sharding). */
static bool sharding_applies(const struct ary_store *store, const struct ary_write *write)
{
	return (atomic_load_explicit(&store->is_sharded, memory_order_relaxed) ||
		write->step != NULL || write->move != 0) &&
	       write->op != ARY_WRITE_PART;
}

struct ary_key_state ary_precondition_key_state(struct ary_store *store,
						const struct ary_write *write, uint64_t now_ms)
{
	const struct ary_pending *pending =
		ary_group_find(store->committer.group, write->key, write->key_hash);
	if (pending != NULL) {
		uint64_t expiry_ms = pending->expiry.ms[ARY_CLOCK_STORE];
		bool exists = pending->write->op == ARY_WRITE_SET &&
			      (expiry_ms == 0 || expiry_ms > now_ms);
		return (struct ary_key_state){.exists = exists, .seq = exists ? pending->seq : 0};
	}
	struct ary_entry entry;
	if (!ary_index_get_unlocked(store->index, write->key, write->key_hash, &entry))
		return (struct ary_key_state){.exists = false};
	const struct ary_instant now = {
		{now_ms, entry.has_ttl ? ary_monotonic_ms(store->options.env) : 0}};
	if (entry.has_ttl && ary_instant_is_reached(entry.expiry, now) &&
	    ary_index_expire(store->index, write->key, entry.seq, now) == ARY_TTL_EXPIRED)
		return (struct ary_key_state){.exists = false};
	return (struct ary_key_state){.exists = true, .seq = entry.seq};
}

bool ary_match_set_has(const struct ary_match_set *set, uint64_t seq)
{
	if (set->kind == ARY_MATCH_ANY)
		return true;
	for (size_t i = 0; i < set->count; i++) {
		if (set->seqs[i] == seq)
			return true;
	}
	return false;
}

static bool is_in(const struct ary_match_set *set, struct ary_key_state state)
{
	return state.exists && ary_match_set_has(set, state.seq);
}

enum ary_status ary_precondition_check(const struct ary_write *write, struct ary_key_state state)
{
	if (write->if_match.kind != ARY_MATCH_NONE && !is_in(&write->if_match, state))
		return ARY_CONFLICT;
	if (write->if_none_match.kind != ARY_MATCH_NONE && is_in(&write->if_none_match, state))
		return ARY_CONFLICT;
	if (write->op == ARY_WRITE_REMOVE && !state.exists)
		return ARY_NOT_FOUND;
	return ARY_OK;
}

/* ---- Encoding a write ---- */

/* Returns when the value of WRITE expires if it is written at TIME_MS. */
static uint64_t expires_ms(const struct ary_write *write, uint64_t time_ms)
{
	if (write->ttl_ms == 0)
		return write->attributes.expires_ms;
	return time_ms < ARY_SEQ_MAX - write->ttl_ms ? time_ms + write->ttl_ms : ARY_SEQ_MAX;
}

/* Returns the record of WRITE, without the fields that describe its upload. */
static struct ary_record record_of(const struct ary_append *append, const struct ary_write *write)
{
	if (write->op == ARY_WRITE_REMOVE)
		return (struct ary_record){.op = ARY_OP_RM, .key = write->key, .by = write->by};
	if (write->op == ARY_WRITE_PART)
		return (struct ary_record){.op = ARY_OP_PART, .value = write->value};
	struct ary_attributes attributes = write->attributes;
	attributes.expires_ms = expires_ms(write, append->time_ms);
	return (struct ary_record){
		.op = ARY_OP_SET,
		.key = write->key,
		.value = write->value,
		.attributes = attributes,
		.by = write->by,
	};
}

static enum ary_status append_record(struct ary_store *store, struct ary_append *append,
				     const struct ary_write *write, struct ary_record *record,
				     struct ary_error *err)
{
	if (write->upload == NULL)
		return ary_append_line(store, append, record, err);
	uint64_t seq = store->committer.seq + 1;
	if (ary_upload_fill(store, write, seq, record) != ARY_OK)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the parts of a value");
	enum ary_status status = ary_append_line(store, append, record, err);
	if (status == ARY_OK)
		ary_upload_note_accepted(store, write, seq);
	return status;
}

/* Reserves the index memory that applying WRITE will need, and then appends its RECORD. So a lack
 * of memory cannot lose a write that is already in the log. */
static enum ary_status reserve_and_append(struct ary_store *store, struct ary_append *append,
					  const struct ary_write *write, struct ary_record *record,
					  struct ary_error *err)
{
	if (record->op == ARY_OP_SET &&
	    ary_index_reserve(store->index, write->key, write->key_hash) != ARY_OK)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for another key");
	if (record->attributes.expires_ms != 0 && ary_index_reserve_timer(store->index) != ARY_OK)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for another TTL");
	return append_record(store, append, write, record, err);
}

/* A write gets the durability that it asks for, or the store's if that is stronger. The whole group
 * gets the strongest of its writes. */
static void raise_durability(const struct ary_store *store, struct ary_append *append,
			     struct ary_write *write)
{
	if (write->durability < store->options.durability)
		write->durability = store->options.durability;
	if (append->durability < write->durability)
		append->durability = write->durability;
}

/* ---- Accepting or refusing a write ---- */

/* Encodes the accepted WRITE, whose `replaced` must be set, and adds it to the group. BATCH is the
 * seq of the last record of its batch; 0 if it is in no batch, or the batch has one record. */
static enum ary_status put_write(struct ary_store *store, struct ary_append *append,
				 struct ary_write *write, uint64_t batch, struct ary_error *err)
{
	struct ary_committer *committer = &store->committer;
	struct ary_record record = record_of(append, write);
	record.batch = batch;
	size_t before = committer->lines.size;
	enum ary_status status = reserve_and_append(store, append, write, &record, err);
	if (status != ARY_OK)
		return status;
	const struct ary_pending pending = {
		.write = write,
		.seq = committer->seq,
		.location =
			{
				.offset = append->offset + before,
				/* cppcheck-suppress duplicateExpression ; `lines` has grown */
				.size = (uint32_t)(committer->lines.size - before),
				.slot = append->active->slot,
			},
		.expiry = ary_clock_expiry(store, record.attributes.expires_ms, append->time_ms),
		.replaced = write->replaced,
	};
	ary_group_add(committer->group, &pending);
	write->time_ms = append->time_ms;
	if (sharding_applies(store, write))
		ary_placements_note_write(store, write);
	return ARY_OK;
}

/* Checks WRITE's preconditions, counting the group's earlier writes. Sets `replaced` (the key
 * exists) and `seq` (the key's seq) in WRITE. NOT_FOUND if WRITE removes a missing key. */
static enum ary_status check_key(struct ary_store *store, const struct ary_append *append,
				 struct ary_write *write, struct ary_error *err)
{
	struct ary_key_state state = ary_precondition_key_state(store, write, append->time_ms);
	write->replaced = state.exists;
	write->seq = state.seq;
	enum ary_status status = ary_precondition_check(write, state);
	return status == ARY_CONFLICT ? ary_fail(err, status, "%s", ary_status_text(status))
				      : status;
}

/* Returns an upper bound of the disk space that WRITE's record needs. Returns 0 for a removal,
 * because removals may use the disk space that is reserved for them. */
static uint64_t space_of(const struct ary_append *append, const struct ary_write *write)
{
	if (write->op != ARY_WRITE_SET && write->op != ARY_WRITE_PART)
		return 0;
	const struct ary_record record = record_of(append, write);
	return ary_record_line_bytes_max(&record);
}

/* Refuses the first PART of an upload whose Set would be refused now, so that no part takes the
 * history's space in vain. If another shard owns the key, only the Set says so. */
static enum ary_status check_coming_set(struct ary_store *store, struct ary_append *append,
					struct ary_write *part)
{
	struct ary_write set = *part;
	set.op = ARY_WRITE_SET;
	set.value.size = 0;
	set.key_hash = ary_index_hash(store->index, set.key);
	if (sharding_applies(store, &set) &&
	    ary_placements_check_write(store, &set, NULL) != ARY_OK)
		return ARY_OK;
	enum ary_status status = validate_write(&store->options, &set, &set.error);
	if (status == ARY_OK)
		status = check_key(store, append, &set, &set.error);
	if (status == ARY_OK && set.quota.size > 0)
		status = ary_quota_check(store, &set);
	if (status == ARY_OK)
		status = ary_key_memory_take(store, append, &set);
	part->seq = set.seq;
	part->error = set.error;
	return status;
}

/* Checks WRITE and, if it is accepted, adds it to the group. Returns the status of WRITE. */
static enum ary_status try_write(struct ary_store *store, struct ary_append *append,
				 struct ary_write *write)
{
	struct ary_error *err = &write->error;
	enum ary_status status = ARY_OK;
	write->replaced = false;
	if (sharding_applies(store, write))
		status = ary_placements_check_write(store, write, err);
	if (status != ARY_OK)
		return status;
	if (write->op != ARY_WRITE_PART)
		status = check_key(store, append, write, err);
	else if (write->key.size > 0)
		status = check_coming_set(store, append, write);
	if (status == ARY_NOT_FOUND && ary_commit_is_restore_marker(write))
		status = ARY_OK;
	if (status == ARY_NOT_FOUND) {
		write->seq = store->committer.seq;
		return ary_fail(err, status, "%s", ary_status_text(status));
	}
	if (status == ARY_OK && write->upload != NULL)
		status = ary_upload_check(store, write, err);
	if (status == ARY_OK && write->quota.size > 0)
		status = ary_quota_check(store, write);
	if (status == ARY_OK)
		status = ary_key_memory_take(store, append, write);
	if (status == ARY_OK)
		status = ary_disk_check_write(store, write, space_of(append, write));
	if (status == ARY_OK && write->source_seq != 0)
		status = ary_seq_jump_before(store, append, write, err);
	if (status == ARY_OK && write->step != NULL)
		status = ary_placements_fill_step(store, write, err);
	if (status == ARY_OK)
		status = put_write(store, append, write, 0, err);
	if (status == ARY_OK)
		raise_durability(store, append, write);
	return status;
}

void ary_commit_note_failure(_Atomic uint64_t *failed_position, uint64_t position)
{
	uint64_t lowest = atomic_load(failed_position);
	while ((lowest == 0 || position < lowest) &&
	       !atomic_compare_exchange_weak(failed_position, &lowest, position))
		continue;
}

struct ary_write ary_commit_restore_marker(uint64_t source_seq)
{
	return (struct ary_write){
		.op = ARY_WRITE_REMOVE,
		.key = ary_bytes_of(ARY_PLACEMENT_KEY),
		.if_none_match = {.kind = ARY_MATCH_ANY},
		.source_seq = source_seq,
	};
}

bool ary_commit_is_restore_marker(const struct ary_write *write)
{
	return write->op == ARY_WRITE_REMOVE && write->source_seq > 0 &&
	       write->if_none_match.kind == ARY_MATCH_ANY &&
	       ary_bytes_equal(write->key, ary_bytes_of(ARY_PLACEMENT_KEY));
}

bool ary_precondition_has_failed(const struct ary_write *write, enum ary_status status)
{
	bool has_condition = write->if_match.kind != ARY_MATCH_NONE ||
			     write->if_none_match.kind != ARY_MATCH_NONE;
	return status == ARY_CONFLICT && has_condition;
}

/* Calls try_write, unless WRITE is one of an ordered series (as in an import) in which an earlier
 * write has failed (`failed_position`). Then fails with CANCELLED. */
static enum ary_status try_in_order(struct ary_store *store, struct ary_append *append,
				    struct ary_write *write)
{
	if (write->failed_position == NULL)
		return try_write(store, append, write);
	uint64_t failed = atomic_load(write->failed_position);
	if (failed > 0 && failed < write->position)
		return ary_fail(&write->error, ARY_CANCELLED, "a change before it has failed");
	enum ary_status status = try_write(store, append, write);
	if (status != ARY_OK && status != ARY_NOT_FOUND &&
	    !ary_precondition_has_failed(write, status))
		ary_commit_note_failure(write->failed_position, write->position);
	else if (failed == write->position)
		/* The group is being retried after a full disk. WRITE failed in the first attempt
		 * but not now, so clear its recorded failure. */
		(void)atomic_compare_exchange_strong(write->failed_position, &failed, 0);
	return status;
}

static void prefetch(const struct ary_store *store, const struct ary_write *write)
{
	if (write != NULL)
		ary_index_prefetch(store->index, write->key_hash);
}

/* ---- Batches ----
 * Each record of a batch also stores the seq of the batch's last record, so the records must be
 * counted first. A batch therefore takes two passes: check, then encode. No key occurs twice in a
 * batch, so each write can be checked against the state before the batch. */

/* Whether WRITE, after check_key, changes its key and so needs a record. */
static bool has_record(const struct ary_write *write)
{
	return write->op == ARY_WRITE_SET || (write->op == ARY_WRITE_REMOVE && write->replaced);
}

/* Prefetches the index entries of WRITE and the next writes. Returns the write after those. */
static struct ary_write *prefetch_batch(const struct ary_store *store, struct ary_write *write)
{
	uint64_t hashes[ARY_INDEX_PUTS_MAX];
	size_t count = 0;
	for (; write != NULL && count < ARY_INDEX_PUTS_MAX; write = write->batch_next)
		hashes[count++] = write->key_hash;
	ary_index_prefetch_many(store->index, hashes, count);
	return write;
}

/* Checks the batch that begins with write FIRST. *RECORDS_OUT is how many records it needs. */
static enum ary_status check_batch(struct ary_store *store, struct ary_append *append,
				   struct ary_write *first, uint64_t *records_out)
{
	const struct ary_write *ahead = first;
	uint64_t space = 0;
	bool has_quota = false;
	*records_out = 0;
	for (struct ary_write *write = first; write != NULL; write = write->batch_next) {
		if (write == ahead)
			ahead = prefetch_batch(store, write);
		enum ary_status status = ARY_OK;
		if (sharding_applies(store, write))
			status = ary_placements_check_write(store, write, &first->error);
		if (status == ARY_OK)
			status = check_key(store, append, write, &first->error);
		if (status == ARY_OK && write->upload != NULL)
			status = ary_upload_check(store, write, &first->error);
		if (status != ARY_OK && status != ARY_NOT_FOUND) {
			first->batch_failed = write;
			return status;
		}
		write->seq = 0;
		*records_out += has_record(write);
		space += space_of(append, write);
		has_quota = has_quota || write->quota.size > 0;
	}
	enum ary_status status = has_quota ? ary_quota_check(store, first) : ARY_OK;
	if (status == ARY_OK)
		status = ary_key_memory_take(store, append, first);
	return status == ARY_OK ? ary_disk_check_batch(store, first, space) : status;
}

/* Removes a batch that cannot be stored as a whole from the group. Restores the state from before
 * the batch: BEFORE is a copy of APPEND from then, BYTES was the size of the encoded records, and
 * COUNT was the number of pending writes. */
static void roll_back_batch(struct ary_store *store, struct ary_append *append,
			    const struct ary_append *before, size_t bytes, size_t count)
{
	struct ary_committer *committer = &store->committer;
	ary_group_truncate(committer->group, count);
	committer->seq -= append->lines - before->lines;
	committer->lines.size = bytes;
	*append = *before;
}

/* Checks the batch FIRST and, if all its writes are accepted, adds it to the group. */
static enum ary_status try_batch(struct ary_store *store, struct ary_append *append,
				 struct ary_write *first)
{
	struct ary_committer *committer = &store->committer;
	const struct ary_append before = *append;
	size_t bytes = committer->lines.size;
	size_t count = committer->group->count;
	uint64_t records;
	enum ary_status status = check_batch(store, append, first, &records);
	if (status != ARY_OK)
		return status;
	uint64_t last = records > 1 ? committer->seq + records : 0;
	for (struct ary_write *write = first; write != NULL; write = write->batch_next) {
		if (!has_record(write))
			continue;
		status = put_write(store, append, write, last, &first->error);
		if (status != ARY_OK) {
			roll_back_batch(store, append, &before, bytes, count);
			return status;
		}
	}
	/* Recovery would take a batch that ends at another seq for a torn tail. */
	ARY_CHECK(last == 0 || committer->seq == last);
	raise_durability(store, append, first);
	append->has_batch = append->has_batch || records > 1;
	return ARY_OK;
}

void ary_commit_accept_writes(struct ary_store *store, struct ary_append *append,
			      struct ary_write *writes)
{
	const struct ary_write *ahead = writes;
	for (unsigned i = 0; ahead != NULL && i < PREFETCH_WRITES; i++, ahead = ahead->next)
		prefetch(store, ahead);
	for (struct ary_write *write = writes; write != NULL; write = write->next) {
		prefetch(store, ahead);
		ahead = ahead != NULL ? ahead->next : NULL;
		write->batch_failed = NULL;
		write->status = write->is_batch ? try_batch(store, append, write)
						: try_in_order(store, append, write);
	}
}
