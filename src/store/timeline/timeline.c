/* SPDX-License-Identifier: MIT */
#include "store/timeline/timeline.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "base/number.h"
#include "log/filename.h"
#include "store/core/log_cursor.h"
#include "store/core/state.h"
#include "store/datadir/node_file.h"
#include "store/datadir/small_file.h"

#define FILE_START "{\"timelines\":\""

/* A timeline's text has two numbers of at most 16 digits, and two separators. */
enum { FILE_BYTES_MAX = ARY_TIMELINES_MAX * 34 + 64 };

/* ---- The list ---- */

/* Adds NEXT to LIST. It replaces the timelines that have no revision up to its `after`, so restarts
 * without a write take no room. */
static void add(struct ary_timelines *list, struct ary_timeline next)
{
	while (list->count > 0 && list->all[list->count - 1].after >= next.after)
		list->count--;
	if (list->count == ARY_TIMELINES_MAX) {
		list->count--;
		memmove(list->all, list->all + 1, list->count * sizeof(next));
	}
	list->all[list->count++] = next;
}

/* Sets LIST to the timelines in TEXT. A malformed text has none. */
static void parse(struct ary_timelines *list, struct ary_bytes text)
{
	list->count = 0;
	while (text.size > 0) {
		struct ary_timeline next;
		struct ary_bytes id;
		struct ary_bytes after = ary_bytes_cut(ary_bytes_cut(text, ' ', &text), ':', &id);
		if (!ary_parse_u64(after, &next.after) || !ary_parse_u64(id, &next.id) ||
		    ary_max_u64(next.after, next.id) > ARY_SEQ_MAX) {
			list->count = 0;
			return;
		}
		add(list, next);
	}
}

/* Appends the text of the latest COUNT timelines of LIST to OUT. */
static enum ary_status print(const struct ary_timelines *list, size_t count, struct ary_buf *out,
			     struct ary_error *err)
{
	size_t first = list->count > count ? list->count - count : 0;
	for (size_t i = first; i < list->count; i++)
		if (!ary_buf_printf(out, "%s%" PRIu64 ":%" PRIu64, i > first ? " " : "",
				    list->all[i].after, list->all[i].id))
			return ary_fail(err, ARY_NO_MEMORY, "no memory for the timelines");
	return ARY_OK;
}

uint64_t ary_timeline_find(const struct ary_timeline *all, size_t count, uint64_t seq)
{
	while (count > 0 && all[count - 1].after >= seq)
		count--;
	return count > 0 ? all[count - 1].id : 0;
}

uint64_t ary_timeline_of(struct ary_store *store, uint64_t seq)
{
	struct ary_timelines *list = &store->timelines;
	ary_mutex_lock(&list->lock);
	uint64_t id = ary_timeline_find(list->all, list->count, seq);
	ary_mutex_unlock(&list->lock);
	return id;
}

/* ---- A cluster ---- */

static void note_record(struct ary_timelines *list, const struct ary_record *record)
{
	if (record->timelines.size > 0)
		parse(list, record->timelines);
	else if (record->op == ARY_OP_TERM)
		add(list, (struct ary_timeline){.after = record->seq - 1});
}

void ary_timeline_apply(struct ary_store *store, const struct ary_record *record)
{
	ary_mutex_lock(&store->timelines.lock);
	note_record(&store->timelines, record);
	ary_mutex_unlock(&store->timelines.lock);
}

/* Updates LIST from the records FIRST to LAST of the log, committed or not. */
static enum ary_status note_records(struct ary_store *store, uint64_t first, uint64_t last,
				    struct ary_timelines *list, struct ary_error *err)
{
	struct ary_log_cursor cursor = {.count = 0};
	struct ary_bytes line;
	uint64_t announced;
	if (first == 0 || first > last)
		return ARY_OK;
	enum ary_status status = ary_log_cursor_pin(store, first - 1, ARY_CURSOR_WITH_UNCOMMITTED,
						    &cursor, &announced, err);
	for (uint64_t seq = first - 1; status == ARY_OK && seq < last; seq = cursor.record.seq) {
		status = ary_log_cursor_next(&cursor, seq, &line, err);
		if (status != ARY_OK || line.size == 0)
			break;
		note_record(list, &cursor.record);
	}
	ary_log_cursor_release(&cursor);
	return status;
}

/* Sets LIST to the timelines that STORE has once its entries up to LAST are committed. */
static enum ary_status read_up_to(struct ary_store *store, uint64_t last,
				  struct ary_timelines *list, struct ary_error *err)
{
	list->count = store->timelines.count;
	memcpy(list->all, store->timelines.all, list->count * sizeof(*list->all));
	return note_records(store, store->committer.seq_stored + 1, last, list, err);
}

static void copy_latest(const struct ary_timelines *list, struct ary_log_timelines *out)
{
	out->count = (size_t)ary_min_u64(list->count, ARY_TIMELINES_REPLICATED_MAX);
	memcpy(out->all, list->all + list->count - out->count, out->count * sizeof(*out->all));
}

void ary_timeline_list(struct ary_store *store, uint64_t last, struct ary_log_timelines *out)
{
	if (last <= store->committer.seq_stored) {
		copy_latest(&store->timelines, out);
		return;
	}
	struct ary_timelines *list = ARY_NEW(struct ary_timelines);
	if (read_up_to(store, last, list, NULL) != ARY_OK)
		list->count = 0;
	copy_latest(list, out);
	free(list);
}

enum ary_status ary_timeline_propose(struct ary_store *store, struct ary_buf *out,
				     struct ary_error *err)
{
	const struct ary_committer *committer = &store->committer;
	struct ary_timeline next = {.after = committer->seq};
	struct ary_timelines *list = ARY_NEW(struct ary_timelines);
	/* The new entry commits all earlier ones, and some of those may be Term records. */
	enum ary_status status = read_up_to(store, committer->seq, list, err);
	if (status == ARY_OK)
		status = ary_node_random_id(store->options.env, &next.id, err);
	if (status == ARY_OK) {
		add(list, next);
		status = print(list, ARY_TIMELINES_REPLICATED_MAX, out, err);
	}
	free(list);
	return status;
}

/* Reads the last Term record, and a later Members record, which may be that of a bootstrap. Merges
 * keep both. If a read fails, the list is empty. */
static void load_records(struct ary_store *store)
{
	struct ary_error err;
	uint64_t term_seq = atomic_load(&store->term_seq);
	uint64_t members_seq = atomic_load(&store->members_seq);
	enum ary_status status = note_records(store, term_seq, term_seq, &store->timelines, &err);
	if (status == ARY_OK && members_seq > term_seq)
		status = note_records(store, members_seq, members_seq, &store->timelines, &err);
	if (status == ARY_OK)
		return;
	store->timelines.count = 0;
	ary_diag_failure(ARY_DIAG_WARN, "timelines_lost", &err);
}

/* ---- A single node ---- */

static void load_file(struct ary_store *store)
{
	const struct ary_span line = {ary_alloc(FILE_BYTES_MAX), FILE_BYTES_MAX};
	const struct ary_bytes start = ary_bytes_of(FILE_START);
	struct ary_bytes text = {line.data, 0};
	struct ary_error err;
	if (ary_small_file_read_into(store->root, ARY_FILENAME_TIMELINES, line, &text.size, &err) !=
	    ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "timelines_lost", &err);
	else if (ary_bytes_start_with(text, start))
		parse(&store->timelines,
		      ary_bytes_cut(ary_bytes_skip(text, start.size), '"', &text));
	free(line.data);
}

static enum ary_status write_file(struct ary_store *store, struct ary_error *err)
{
	struct ary_buf line = {.size = 0};
	enum ary_status status = ARY_NO_MEMORY;
	if (ary_buf_append(&line, ary_bytes_of(FILE_START)) &&
	    print(&store->timelines, ARY_TIMELINES_MAX, &line, err) == ARY_OK &&
	    ary_buf_append(&line, ary_bytes_of("\"")) &&
	    ary_buf_reserve(&line, ARY_RECORD_TRAILER_BYTES))
		status = ary_small_file_replace_from(store->root, ARY_FILENAME_TIMELINES, line.data,
						     line.size, err);
	else
		(void)ary_fail(err, status, "no memory for the timelines");
	ary_buf_release(&line);
	return status;
}

/* A file without the new timeline would give its revisions to the previous one. So if TIMELINES
 * cannot be written, it is removed, which needs no space. */
static void save_file(struct ary_store *store)
{
	struct ary_error err;
	store->timelines.is_unsaved = write_file(store, &err) != ARY_OK;
	if (!store->timelines.is_unsaved)
		return;
	ary_diag_failure(ARY_DIAG_WARN, "timelines_lost", &err);
	if (ary_dir_unlink_if_there(store->root, ARY_FILENAME_TIMELINES, &err) != ARY_OK ||
	    ary_dir_sync_if_able(store->root, &err) != ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "timelines_lost", &err);
}

enum ary_status ary_timeline_open(struct ary_store *store, struct ary_error *err)
{
	struct ary_timeline next = {.after = 0};
	if (store->is_replicated) {
		load_records(store);
		return ARY_OK;
	}
	load_file(store);
	if (store->opened_read_only || store->options.no_expiry_writes)
		return ARY_OK;
	/* The first timeline also takes all revisions that the store has already. */
	if (store->timelines.count > 0)
		next.after = ary_visibility_seq(store);
	enum ary_status status = ary_node_random_id(store->options.env, &next.id, err);
	if (status != ARY_OK)
		return status;
	add(&store->timelines, next);
	save_file(store);
	return ARY_OK;
}

void ary_timeline_close(struct ary_store *store)
{
	if (store->timelines.is_unsaved && !store->is_replicated)
		save_file(store);
}
