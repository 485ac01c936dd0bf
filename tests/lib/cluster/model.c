/* SPDX-License-Identifier: MIT */
#include "lib/cluster/model.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"
#include "log/filename.h"
#include "store/core/upload.h"
#include "store/raftlog/read.h"

void model_release(struct model *model)
{
	free(model->records);
	ary_buf_release(&model->lines);
	*model = (struct model){.count = 0};
}

void model_copy(const struct model *model, struct model *out)
{
	*out = *model;
	out->capacity = model->count + 16;
	out->records = ary_alloc(out->capacity * sizeof(*out->records));
	if (model->count > 0)
		memcpy(out->records, model->records, model->count * sizeof(*out->records));
	out->lines = (struct ary_buf){0};
	ARY_CHECK(ary_buf_append(&out->lines, ary_buf_view(&model->lines)));
}

struct ary_bytes model_key(int number)
{
	static const char names[] = "abcdefghijklmnopqrstuvwxyz";

	return (struct ary_bytes){(const uint8_t *)names + number, 1};
}

uint64_t model_last(const struct model *model)
{
	return model->count > 0 ? model->records[model->count - 1].seq : 0;
}

uint64_t model_last_term(const struct model *model)
{
	return model->count > 0 ? model->records[model->count - 1].term : 0;
}

uint64_t model_next_term(const struct model *model)
{
	return ary_max_u64(model->vote.term, model_last_term(model)) + 1;
}

uint64_t model_count_after(const struct model *model, uint64_t seq)
{
	size_t i = model->count;

	while (i > 0 && model->records[i - 1].seq > seq)
		i--;
	return model->count - i;
}

uint64_t model_nth_after(const struct model *model, uint64_t seq, uint64_t n)
{
	uint64_t count = model_count_after(model, seq);

	return n == 0 || n > count ? seq + n : model->records[model->count - count + n - 1].seq;
}

bool model_has_jump_after(const struct model *model, uint64_t seq)
{
	for (size_t i = model->count; i > 0 && model->records[i - 1].seq > seq; i--) {
		if (model->records[i - 1].op == ARY_OP_JUMP)
			return true;
	}
	return false;
}

const struct model_record *model_find(const struct model *model, uint64_t seq)
{
	for (size_t i = model->count; i > 0 && model->records[i - 1].seq >= seq; i--) {
		if (model->records[i - 1].seq == seq)
			return &model->records[i - 1];
	}
	return NULL;
}

struct ary_bytes model_line(const struct model *model, const struct model_record *record)
{
	return (struct ary_bytes){model->lines.data + record->offset, record->size};
}

/* ---- Records ---- */

/* A line without data follows the last record. */
static void note_own(struct model *model, const struct ary_record *record)
{
	uint64_t stated = record->op == ARY_OP_MARK ? record->committed : record->seq;
	bool is_replicated = record->op != ARY_OP_LOG ||
			     record->version >= ARY_FORMAT_VERSION_REPLICATED;

	if (model->count == 0 || !is_replicated)
		return;
	struct model_record *last = &model->records[model->count - 1];
	last->stated = ary_max_u64(last->stated, stated);
}

static void add_record(struct model *model, const struct ary_record *record, struct ary_bytes line)
{
	uint64_t term = record->op == ARY_OP_TERM ? record->term : model_last_term(model);

	if (model->count == model->capacity) {
		model->capacity = model->capacity * 2 + 16;
		model->records =
			ary_try_realloc(model->records, model->capacity * sizeof(*model->records));
		ARY_CHECK(model->records != NULL);
	}
	model->records[model->count++] = (struct model_record){
		.seq = record->seq,
		.term = ary_max_u64(term, 1),
		.batch = record->batch,
		.op = record->op,
		.key = record->key.size > 0 ? record->key.data[0] - 'a' : -1,
		.upload = record->upload,
		.part = record->part,
		.large = record->large,
		.ends = record->attributes.expires_ms != 0,
		.offset = model->lines.size,
		.size = line.size,
	};
	ARY_CHECK(ary_buf_append(&model->lines, line));
}

void model_add_lines(struct model *model, struct ary_bytes lines)
{
	struct ary_buf scratch = {0};
	struct ary_record record;

	while (lines.size > 0) {
		const uint8_t *newline = memchr(lines.data, '\n', lines.size);
		size_t size = newline != NULL ? (size_t)(newline - lines.data) + 1 : lines.size;
		const struct ary_bytes line = {lines.data, size};

		lines = (struct ary_bytes){lines.data + size, lines.size - size};
		/* Newlines are preallocated. */
		if (ary_record_decode_head(line, &scratch, &record, NULL) != ARY_OK)
			continue;
		if (ary_record_is_local(record.op))
			note_own(model, &record);
		else
			add_record(model, &record, line);
	}
	ary_buf_release(&scratch);
}

void model_note_call(struct model *model, const struct sim_call *call)
{
	uint64_t log;

	if (call->op != SIM_OP_WRITE || call->recovering ||
	    ary_filename_parse(call->name, &log) != ARY_FILENAME_SEGMENT)
		return;
	model_cut_void(model);
	model_add_lines(model, call->data);
}

void model_cut(struct model *model, uint64_t seq)
{
	while (model_last(model) >= seq && model->count > 0)
		model->lines.size = model->records[--model->count].offset;
	model->synced = ary_min_u64(model->synced, seq - 1);
}

void model_cut_void(struct model *model)
{
	if (model->void_from != 0)
		model_cut(model, model->void_from);
	model->void_from = 0;
}

void model_lose(struct model *model, const struct ary_replicated_log *log)
{
	model_cut(model, log->last + 1);
	model->void_from = 0;
	model->synced = log->last;
	/* Lines without data after the last record may be lost, too. */
	if (model->count > 0)
		model->records[model->count - 1].stated = log->committed;
}

uint64_t model_stated(const struct model *model)
{
	uint64_t stated = model->stated;

	/* A line is durable if the next record is, which is in the same write. */
	for (size_t i = 0; i + 1 < model->count && model->records[i + 1].seq <= model->synced; i++)
		stated = ary_max_u64(stated, model->records[i].stated);
	return stated;
}

/* The size of the part in RECORD. */
static uint64_t part_size(const struct model *model, const struct model_record *record)
{
	struct ary_buf scratch = {0};
	struct ary_record part;

	ARY_CHECK(ary_record_decode(model_line(model, record), &scratch, &part, NULL) == ARY_OK);
	uint64_t size = part.value.size;
	ary_buf_release(&scratch);
	return size;
}

bool model_upload(const struct model *model, uint64_t part_bytes, uint64_t *upload_out,
		  uint64_t *count_out)
{
	for (size_t i = model->count; i > 0; i--) {
		const struct model_record *record = &model->records[i - 1];

		if (record->op == ARY_OP_TERM || record->op == ARY_OP_DROP ||
		    record->large.count > 0)
			return false;
		if (record->op == ARY_OP_PART) {
			*upload_out = record->upload;
			*count_out = record->part + 1;
			return part_size(model, record) == part_bytes;
		}
	}
	return false;
}

bool model_splits_batch(const struct model *model, uint64_t seq)
{
	const struct model_record *record = model_find(model, seq);

	return record != NULL && record->batch > seq;
}

const struct model_record *model_value(const struct model *model, int number, uint64_t seq)
{
	for (size_t i = model->count; i > 0; i--) {
		const struct model_record *record = &model->records[i - 1];

		if (record->seq <= seq && record->key == number)
			return record->op == ARY_OP_SET ? record : NULL;
	}
	return NULL;
}

/* ---- The log ---- */

static bool differ(char why[MODEL_WHY_BYTES], uint64_t seq, const char *what)
{
	snprintf(why, MODEL_WHY_BYTES, "seq %" PRIu64 " %s", seq, what);
	return false;
}

/* Compares LINES, which follow *SEQ, and moves on to the last of them. */
static bool check_lines(const struct model *model, const struct ary_replicated_log *log,
			struct ary_bytes lines, uint64_t *seq, char why[MODEL_WHY_BYTES])
{
	while (lines.size > 0) {
		size_t size = (size_t)((const uint8_t *)memchr(lines.data, '\n', lines.size) -
				       lines.data) +
			      1;
		const struct ary_bytes line = {lines.data, size};
		uint64_t before = *seq;

		*seq = model_nth_after(model, before, 1);
		const struct model_record *record = model_find(model, *seq);
		lines = (struct ary_bytes){lines.data + size, lines.size - size};
		if (record == NULL)
			return differ(why, *seq, "is there, and was cut or never written");
		if (!ary_bytes_equal(line, model_line(model, record)))
			return differ(why, *seq, "has other contents");
		if (ary_replicator_log_term(log, *seq) != record->term)
			return differ(why, *seq, "has another term");
		if (record->op == ARY_OP_JUMP && ary_replicator_log_term(log, before + 1) != 0)
			return differ(why, *seq, "is a Jump, and the table of terms has no gap");
	}
	return true;
}

bool model_check_log(const struct model *model, struct ary_store *store,
		     const struct ary_replicated_log *log, char why[MODEL_WHY_BYTES])
{
	struct ary_raft_log_reader reader = {.seq = 0};
	uint64_t seq = log->base;
	bool is_correct = true;

	while (is_correct && seq < log->last) {
		struct ary_raft_log_chunk chunk = {.count_max = 1000, .bytes_max = 1 << 20};
		struct ary_error err;

		if (ary_raft_log_read(store, &reader, seq, &chunk, &err) != ARY_OK)
			is_correct = differ(why, seq + 1, err.text);
		else if (chunk.count == 0)
			is_correct = differ(why, seq + 1, "is missing");
		else
			is_correct = check_lines(model, log, ary_buf_view(&chunk.lines), &seq, why);
		ary_buf_release(&chunk.lines);
	}
	return is_correct;
}

/* ---- The keys ---- */

/* Appends the value of RECORD, a Set, to OUT. False: it names parts that are not there. */
static bool put_value(const struct model *model, const struct model_record *set,
		      struct ary_buf *out)
{
	struct ary_buf scratch = {0};
	struct ary_record record;
	uint64_t parts = 0;

	for (const struct model_record *at = model->records; at <= set; at++) {
		bool is_part = at->op == ARY_OP_PART && set->large.count > 0 &&
			       at->upload == set->large.upload && at->part == parts;

		/* A new term ends the uploads. */
		if (at->op == ARY_OP_TERM && at->seq > set->large.upload)
			parts = 0;
		if (!is_part && (at != set || set->large.count > 0))
			continue;
		ARY_CHECK(ary_record_decode(model_line(model, at), &scratch, &record, NULL) ==
			  ARY_OK);
		ARY_CHECK(ary_buf_append(out, record.value));
		parts += is_part;
	}
	ary_buf_release(&scratch);
	return parts == set->large.count;
}

static bool read_value(struct ary_value *value, struct ary_buf *out, struct ary_error *err)
{
	struct ary_bytes chunk;

	while (out->size < value->size) {
		if (ary_value_read(value, out->size, &chunk, err) != ARY_OK)
			return false;
		ARY_CHECK(ary_buf_append(out, chunk));
	}
	return true;
}

/* Compares the value of key NUMBER with that of RECORD; NULL: it has none. */
static bool check_key(const struct model *model, struct ary_store *store, int number,
		      const struct model_record *record, char why[MODEL_WHY_BYTES])
{
	struct ary_buf expected = {0};
	struct ary_buf found = {0};
	struct ary_value value;
	struct ary_error err = {.status = ARY_OK};

	enum ary_status status = ary_store_get(store, model_key(number), &value, &err);
	if (status == ARY_NOT_FOUND && (record == NULL || record->ends))
		return true;
	if (status == ARY_NOT_FOUND)
		return differ(why, record->seq, "is committed, and its value is missing");
	if (status != ARY_OK)
		return differ(why, record != NULL ? record->seq : 0, err.text);
	bool is_correct = record != NULL && value.seq == record->seq;
	if (!is_correct)
		differ(why, value.seq, "is a key's value, and should not be");
	else if (!put_value(model, record, &expected))
		is_correct = differ(why, record->seq, "names parts that were not written");
	else if (!read_value(&value, &found, &err))
		is_correct = differ(why, record->seq, err.text);
	else if (!ary_bytes_equal(ary_buf_view(&expected), ary_buf_view(&found)))
		is_correct = differ(why, record->seq, "has another value");
	ary_value_release(&value);
	ary_buf_release(&expected);
	ary_buf_release(&found);
	return is_correct;
}

bool model_check_keys(const struct model *model, struct ary_store *store, uint64_t committed,
		      char why[MODEL_WHY_BYTES])
{
	uint64_t count = 0;
	struct ary_stats stats;

	for (int number = 0; number < MODEL_KEYS; number++) {
		const struct model_record *record = model_value(model, number, committed);

		count += record != NULL;
		if (!check_key(model, store, number, record, why))
			return false;
	}
	ary_store_stats(store, &stats);
	return stats.keys == count || differ(why, committed, "left other keys, too");
}
