/* SPDX-License-Identifier: MIT */
#include "app/client/external_sort.h"

#include <stdlib.h>
#include <string.h>

#include "base/memory/memory.h"
#include "base/number.h"

enum { WINDOW_BYTES = 2048 };

/* The records of a sorted run that are not merged yet. */
struct run {
	uint64_t offset; /* in the file */
	uint64_t end;
	struct ary_buf window; /* has the bytes at `offset` from position `at` on */
	size_t at;
};

static enum ary_status fail_memory(struct ary_error *err)
{
	return ary_fail(err, ARY_NO_MEMORY, "no memory for the keys");
}

static bool append(struct ary_buf *out, const void *data, size_t size)
{
	return ary_buf_append(out, (struct ary_bytes){data, size});
}

static struct ary_bytes key_at(const struct ary_buf *records, size_t offset)
{
	size_t size;

	memcpy(&size, records->data + offset, sizeof(size));
	return (struct ary_bytes){records->data + offset + sizeof(size), size};
}

static size_t record_bytes(const struct ary_external_sort *sort, struct ary_bytes key)
{
	return sizeof(key.size) + key.size + sort->value_bytes;
}

/* ---- In memory ---- */

/* Orders by key. Of equal keys, the later record comes first. */
static int compare(const void *a, const void *b, void *records)
{
	const size_t *one = a;
	const size_t *other = b;
	int order = ary_bytes_compare(key_at(records, *one), key_at(records, *other));

	return order != 0 ? order : (*one < *other) - (*one > *other);
}

/* Sorts `offsets`, and keeps only the last record of each key. Returns how many are left. */
static size_t sort_offsets(struct ary_external_sort *sort)
{
	size_t *offsets = (void *)sort->offsets.data;
	size_t count = sort->offsets.size / sizeof(*offsets);
	size_t kept = 1;

	if (count == 0)
		return 0;
	qsort_r(offsets, count, sizeof(*offsets), compare, &sort->records);
	for (size_t i = 1; i < count; i++) {
		if (!ary_bytes_equal(key_at(&sort->records, offsets[i]),
				     key_at(&sort->records, offsets[kept - 1])))
			offsets[kept++] = offsets[i];
	}
	return kept;
}

/* Moves `records`, which must not be empty, to a new run. */
static enum ary_status write_run(struct ary_external_sort *sort, struct ary_error *err)
{
	enum ary_status status = sort->has_file ? ARY_OK : ary_temp_file_open(&sort->file, err);
	const size_t *offsets = (const void *)sort->offsets.data;
	struct run run = {.offset = sort->file.size};
	size_t count = sort_offsets(sort);

	sort->has_file = status == ARY_OK;
	for (size_t i = 0; status == ARY_OK && i < count; i++) {
		size_t size = record_bytes(sort, key_at(&sort->records, offsets[i]));
		const struct ary_bytes record = {sort->records.data + offsets[i], size};

		status = ary_temp_file_append(&sort->file, record, err);
	}
	if (status != ARY_OK)
		return status;
	run.end = sort->file.size;
	ary_buf_release(&sort->records);
	ary_buf_release(&sort->offsets);
	return append(&sort->runs, &run, sizeof(run)) ? ARY_OK : fail_memory(err);
}

enum ary_status ary_external_sort_add(struct ary_external_sort *sort, struct ary_bytes key,
				      const void *value, struct ary_error *err)
{
	/* qsort_r copies the offsets. */
	bool is_full = sort->records.size + 2 * sort->offsets.size >
		       ary_memory_fit(ARY_MEMORY_EXPORT_SORT, ARY_EXTERNAL_SORT_BYTES);
	enum ary_status status = is_full ? write_run(sort, err) : ARY_OK;
	size_t offset = sort->records.size;

	if (status != ARY_OK)
		return status;
	if (!append(&sort->records, &key.size, sizeof(key.size)) ||
	    !ary_buf_append(&sort->records, key) ||
	    !append(&sort->records, value, sort->value_bytes) ||
	    !append(&sort->offsets, &offset, sizeof(offset)))
		return fail_memory(err);
	return ARY_OK;
}

/* ---- The merge ---- */

static bool has_ended(const struct run *run)
{
	return run->offset == run->end;
}

static struct ary_bytes first_key(const struct run *run)
{
	return key_at(&run->window, run->at);
}

/* Makes sure that the window of RUN has its next SIZE bytes. */
static enum ary_status fill(struct ary_external_sort *sort, struct run *run, size_t size,
			    struct ary_error *err)
{
	if (run->at + size <= run->window.size)
		return ARY_OK;
	size = (size_t)ary_min_u64(ary_max_u64(size, WINDOW_BYTES), run->end - run->offset);
	run->at = run->window.size = 0;
	return ary_temp_file_read(&sort->file, run->offset, size, &run->window, err);
}

/* Skips SIZE bytes of RUN, and reads the record after them, if there is one. */
static enum ary_status advance(struct ary_external_sort *sort, struct run *run, size_t size,
			       struct ary_error *err)
{
	run->offset += size;
	run->at += size;
	if (has_ended(run))
		return ARY_OK;
	enum ary_status status = fill(sort, run, sizeof(size_t), err);

	return status == ARY_OK ? fill(sort, run, record_bytes(sort, first_key(run)), err) : status;
}

/* Orders runs by their first keys. Of equal keys, that of the later run comes first. */
static bool precedes(const struct run *one, const struct run *other)
{
	if (has_ended(one) || has_ended(other))
		return !has_ended(one);
	int order = ary_bytes_compare(first_key(one), first_key(other));

	return order != 0 ? order < 0 : one->offset > other->offset;
}

/* Restores the binary min-heap of COUNT RUNS below position AT. */
static void sift_down(struct run *runs, size_t count, size_t at)
{
	const struct run run = runs[at];

	for (size_t child = 2 * at + 1; child < count; child = 2 * at + 1) {
		if (child + 1 < count && precedes(&runs[child + 1], &runs[child]))
			child++;
		if (!precedes(&runs[child], &run))
			break;
		runs[at] = runs[child];
		at = child;
	}
	runs[at] = run;
}

static enum ary_status merge(struct ary_external_sort *sort, ary_external_sort_visitor visit,
			     void *context, struct ary_error *err)
{
	enum ary_status status = write_run(sort, err);
	struct run *runs = (void *)sort->runs.data;
	size_t count = sort->runs.size / sizeof(*runs);
	struct ary_buf last = {.size = 0};

	for (size_t i = 0; status == ARY_OK && i < count; i++)
		status = advance(sort, &runs[i], 0, err);
	for (size_t i = count / 2; status == ARY_OK && i > 0; i--)
		sift_down(runs, count, i - 1);
	for (bool is_first = true; status == ARY_OK && !has_ended(&runs[0]); is_first = false) {
		struct ary_bytes key = first_key(&runs[0]);

		if (is_first || !ary_bytes_equal(key, ary_buf_view(&last))) {
			last.size = 0;
			status = ary_buf_append(&last, key) ? visit(context, key.data + key.size)
							    : fail_memory(err);
		}
		if (status == ARY_OK)
			status = advance(sort, &runs[0], record_bytes(sort, key), err);
		if (status == ARY_OK)
			sift_down(runs, count, 0);
	}
	ary_buf_release(&last);
	return status;
}

enum ary_status ary_external_sort_visit(struct ary_external_sort *sort,
					ary_external_sort_visitor visit, void *context,
					struct ary_error *err)
{
	if (sort->has_file)
		return merge(sort, visit, context, err);
	const size_t *offsets = (const void *)sort->offsets.data;
	size_t count = sort_offsets(sort);
	enum ary_status status = ARY_OK;

	for (size_t i = 0; status == ARY_OK && i < count; i++) {
		struct ary_bytes key = key_at(&sort->records, offsets[i]);

		status = visit(context, key.data + key.size);
	}
	return status;
}

void ary_external_sort_release(struct ary_external_sort *sort)
{
	struct run *runs = (void *)sort->runs.data;

	for (size_t i = 0; i < sort->runs.size / sizeof(*runs); i++)
		ary_buf_release(&runs[i].window);
	ary_buf_release(&sort->runs);
	ary_buf_release(&sort->records);
	ary_buf_release(&sort->offsets);
	if (sort->has_file)
		ary_temp_file_close(&sort->file);
	*sort = (struct ary_external_sort){.value_bytes = sort->value_bytes};
}
