/* SPDX-License-Identifier: MIT */
/* Promise: the leader gets forwarded writes as the clients of other nodes made them, and these
 * nodes get its results. Whatever else arrives is refused without harm.
 *
 * ARYAVARTH_SEED repeats a run. */
/* Tier: asan */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "cluster/transport/write_codec.h"
#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/test.h"

enum { RUNS = 3000, WRITES_MAX = 5, SEQS_MAX = 4, TEXT_BYTES_MAX = 40 };

/* A write, or a batch, and all that it borrows. */
struct made {
	struct ary_write writes[WRITES_MAX];
	uint64_t seqs[WRITES_MAX][2][SEQS_MAX];
	uint8_t texts[WRITES_MAX][7][TEXT_BYTES_MAX];
	uint8_t by[TEXT_BYTES_MAX];
	size_t count;
	uint64_t upload;
};

static struct sim_random chance;

static uint64_t draw(uint64_t below)
{
	return sim_draw(&chance, below);
}

static int read_seed(void **state)
{
	(void)state;
	chance.state = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)chance.state);
	return 0;
}

GROUP(read_seed, NULL);

static uint64_t draw_number(void)
{
	return draw(3) == 0 ? 0 : draw(UINT64_MAX) >> draw(64);
}

static struct ary_bytes draw_text(uint8_t out[TEXT_BYTES_MAX])
{
	size_t size = draw(3) == 0 ? 0 : (size_t)draw(TEXT_BYTES_MAX);

	for (size_t i = 0; i < size; i++)
		out[i] = (uint8_t)draw(256);
	return (struct ary_bytes){out, size};
}

static struct ary_match_set draw_set(uint64_t seqs[SEQS_MAX])
{
	struct ary_match_set set = {.kind = (enum ary_match)draw(3), .seqs = seqs};

	if (set.kind == ARY_MATCH_LIST)
		set.count = (size_t)draw(SEQS_MAX + 1);
	for (size_t i = 0; i < set.count; i++)
		seqs[i] = draw_number();
	return set;
}

static void make(struct made *out)
{
	bool is_batch = draw(2) == 0;

	out->count = is_batch ? 1 + (size_t)draw(WRITES_MAX) : 1;
	out->upload = draw_number();
	struct ary_bytes by = draw_text(out->by);
	for (size_t i = 0; i < out->count; i++) {
		out->writes[i] = (struct ary_write){
			.op = (enum ary_write_op)draw(4),
			.attributes.expires_ms = draw_number(),
			.ttl_ms = draw_number(),
			.part = draw_number(),
			.source_seq = draw_number(),
			.key = draw_text(out->texts[i][0]),
			.value = draw_text(out->texts[i][1]),
			.attributes.type = draw_text(out->texts[i][2]),
			.attributes.encoding = draw_text(out->texts[i][3]),
			.attributes.meta = draw_text(out->texts[i][4]),
			.attributes.sha256 = draw_text(out->texts[i][5]),
			.quota = draw_text(out->texts[i][6]),
			.by = by,
			.if_match = draw_set(out->seqs[i][0]),
			.if_none_match = draw_set(out->seqs[i][1]),
			.batch_next = i + 1 < out->count ? &out->writes[i + 1] : NULL,
		};
	}
	out->writes[0].is_batch = is_batch;
}

static void expect_text(struct ary_bytes actual, struct ary_bytes expected)
{
	assert_true(ary_bytes_equal(actual, expected));
}

static void expect_set(const struct ary_match_set *actual, const struct ary_match_set *expected)
{
	assert_int_equal(actual->kind, expected->kind);
	assert_int_equal(actual->count, expected->count);
	if (actual->count > 0)
		assert_memory_equal(actual->seqs, expected->seqs, actual->count * sizeof(uint64_t));
}

static void expect_write(const struct ary_write *actual, const struct ary_write *expected)
{
	assert_int_equal(actual->op, expected->op);
	assert_int_equal(actual->is_batch, expected->is_batch);
	assert_int_equal(actual->batch_next != NULL, expected->batch_next != NULL);
	assert_int_equal(actual->attributes.expires_ms, expected->attributes.expires_ms);
	assert_int_equal(actual->ttl_ms, expected->ttl_ms);
	assert_int_equal(actual->part, expected->part);
	assert_int_equal(actual->source_seq, expected->source_seq);
	expect_text(actual->key, expected->key);
	expect_text(actual->value, expected->value);
	expect_text(actual->attributes.type, expected->attributes.type);
	expect_text(actual->attributes.encoding, expected->attributes.encoding);
	expect_text(actual->attributes.meta, expected->attributes.meta);
	expect_text(actual->attributes.sha256, expected->attributes.sha256);
	expect_text(actual->by, expected->by);
	expect_text(actual->quota, expected->quota);
	expect_set(&actual->if_match, &expected->if_match);
	expect_set(&actual->if_none_match, &expected->if_none_match);
}

TEST(writes_round_trip)
{
	static struct made made;

	for (int run = 0; run < RUNS; run++) {
		struct ary_buf text = {0};
		struct ary_decoded_write read;

		make(&made);
		assert_true(ary_write_codec_put(&text, &made.writes[0], made.upload));
		struct ary_wire wire = {.rest = ary_buf_view(&text)};
		assert_int_equal(ary_write_codec_read(&wire, &read), ARY_OK);
		assert_int_equal(wire.rest.size, 0);
		assert_int_equal(read.count, made.count);
		assert_int_equal(read.upload, made.upload);
		for (size_t i = 0; i < made.count; i++)
			expect_write(&read.writes[i], &made.writes[i]);
		ary_write_codec_release(&read);
		ary_buf_release(&text);
	}
}

TEST(membership_changes_round_trip)
{
	const struct ary_membership_request change = {
		ARY_MEMBER_REPLACE,
		ary_bytes_of("old:1"),
		ary_bytes_of("new:1"),
	};
	const struct ary_write write = {.op = ARY_WRITE_MEMBERS, .membership = &change};
	struct ary_buf text = {0};
	struct ary_decoded_write read;

	assert_true(ary_write_codec_put(&text, &write, 0));
	struct ary_wire wire = {.rest = ary_buf_view(&text)};
	assert_int_equal(ary_write_codec_read(&wire, &read), ARY_OK);
	assert_int_equal(read.writes[0].op, ARY_WRITE_MEMBERS);
	assert_int_equal(read.writes[0].membership->op, change.op);
	expect_text(read.writes[0].membership->address, change.address);
	expect_text(read.writes[0].membership->successor, change.successor);
	ary_write_codec_release(&read);
	ary_buf_release(&text);
}

TEST(forwarded_merge_patch_and_its_result_round_trip)
{
	struct ary_update update = {ARY_UPDATE_MERGE, -5, INT64_MIN, 7, .sets_ttl = true};
	struct ary_write write = {.op = ARY_WRITE_UPDATE, .update = &update, .ttl_ms = 9};
	struct ary_buf text = {0};
	struct ary_decoded_write read;

	write.by = ary_bytes_of("ann");
	assert_true(ary_write_codec_put(&text, &write, 0));
	for (size_t size = 0; size < text.size; size++) {
		struct ary_wire cut = {.rest = {text.data, size}};

		assert_int_equal(ary_write_codec_read(&cut, &read), ARY_INVALID);
	}
	struct ary_wire wire = {.rest = ary_buf_view(&text)};
	assert_int_equal(ary_write_codec_read(&wire, &read), ARY_OK);
	struct ary_update *there = read.writes[0].update;
	assert_true(there->kind == ARY_UPDATE_MERGE && there->delta == -5 &&
		    there->min == INT64_MIN && there->max == 7 && there->sets_ttl);
	expect_text(read.writes[0].by, write.by);

	there->is_last = true;
	assert_true(ary_buf_append(&there->result, ary_bytes_of("{}")));
	read.writes[0].attributes.expires_ms = 77;
	text.size = 0;
	assert_true(ary_write_codec_put_result(&text, &read.writes[0]));
	wire = (struct ary_wire){.rest = {text.data, text.size - 1}};
	assert_false(ary_write_codec_read_result(&wire, &write));
	wire = (struct ary_wire){.rest = ary_buf_view(&text)};
	assert_true(ary_write_codec_read_result(&wire, &write));
	assert_true(update.is_last && write.attributes.expires_ms == 77);
	expect_text(ary_buf_view(&update.result), ary_bytes_of("{}"));
	ary_write_codec_release(&read);
	ary_buf_release(&update.result);
	ary_buf_release(&text);
}

TEST(decoder_accepts_an_update_in_a_transaction_only_if_a_precondition_check_follows_it)
{
	static const struct {
		enum ary_write_op first, second;
		enum ary_status status;
	} cases[] = {
		{ARY_WRITE_UPDATE, ARY_WRITE_CHECK, ARY_OK},
		{ARY_WRITE_UPDATE, ARY_WRITE_SET, ARY_INVALID},
		{ARY_WRITE_CHECK, ARY_WRITE_UPDATE, ARY_INVALID},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct ary_update update = {.kind = ARY_UPDATE_TOUCH};
		struct ary_write second = {.op = cases[i].second};
		struct ary_write first = {.op = cases[i].first,
					  .update = &update,
					  .is_batch = true,
					  .batch_next = &second};
		struct ary_buf text = {0};
		struct ary_decoded_write read = {.count = 0};

		assert_true(ary_write_codec_put(&text, &first, 0));
		struct ary_wire wire = {.rest = ary_buf_view(&text)};
		assert_int_equal(ary_write_codec_read(&wire, &read), cases[i].status);
		ary_write_codec_release(&read);
		ary_buf_release(&text);
	}
}

/* An earlier version refuses ops that it does not know, and ignores what follows a write. */
TEST(shard_move_writes_round_trip_with_a_distinct_opcode)
{
	static const char text_of_step[] = "{\"p/\":{\"state\":\"here\",\"to\":\"http://b\"}}";
	struct ary_placement_step step;

	assert_int_equal(ary_placement_step_read(ary_bytes_of(text_of_step), &step, NULL), ARY_OK);
	const struct ary_write writes[] = {
		{.op = ARY_WRITE_SET, .step = &step, .value = ary_bytes_of("of an earlier try")},
		{.op = ARY_WRITE_REMOVE, .move = 7, .may_restore = true},
	};
	for (size_t i = 0; i < 2; i++) {
		struct ary_buf text = {0};
		struct ary_decoded_write read;

		assert_true(ary_write_codec_put(&text, &writes[i], 0));
		struct ary_wire wire = {.rest = ary_bytes_skip(ary_buf_view(&text), 32)};
		assert_true(ary_wire_number(&wire) > ARY_WRITE_MEMBERS);
		wire.rest = ary_buf_view(&text);
		assert_int_equal(ary_write_codec_read(&wire, &read), ARY_OK);
		assert_int_equal(read.writes[0].op, writes[i].op);
		assert_int_equal(read.writes[0].move, writes[i].move);
		assert_int_equal(read.writes[0].may_restore, writes[i].may_restore);
		assert_int_equal(read.writes[0].value.size, 0);
		assert_int_equal(read.writes[0].step != NULL, writes[i].step != NULL);
		if (writes[i].step != NULL)
			expect_text(read.writes[0].step->placement.to, step.placement.to);
		ary_write_codec_release(&read);
		ary_buf_release(&text);
	}
	ary_placement_step_release(&step);
}

/* Nodes with an earlier version do not say who wrote. */
TEST(truncated_write_is_refused_unless_it_only_lacks_the_writer_field)
{
	static struct made made;
	struct ary_buf text = {0};
	struct ary_decoded_write read;

	make(&made);
	assert_true(ary_write_codec_put(&text, &made.writes[0], made.upload));
	size_t earlier_size = text.size - made.writes[0].by.size - 8;
	while (text.size > 0) {
		text.size--;
		struct ary_wire wire = {.rest = ary_buf_view(&text)};
		bool is_whole = text.size == earlier_size;
		assert_int_equal(ary_write_codec_read(&wire, &read),
				 is_whole ? ARY_OK : ARY_INVALID);
		if (!is_whole)
			continue;
		assert_int_equal(read.writes[0].by.size, 0);
		ary_write_codec_release(&read);
	}
	ary_buf_release(&text);
}

/* Changes some bytes. What can be read then is a write that could have been sent. */
TEST(corrupted_bytes_are_refused_or_decode_to_a_valid_write)
{
	static const uint64_t odd[] = {0, 1, 255, UINT64_C(1) << 32, UINT64_MAX, UINT64_MAX / 8};
	static struct made made;
	uint64_t refused = 0;

	for (int run = 0; run < RUNS; run++) {
		struct ary_buf text = {0};
		struct ary_buf again = {0};
		struct ary_decoded_write read;

		make(&made);
		assert_true(ary_write_codec_put(&text, &made.writes[0], made.upload));
		for (uint64_t changes = 1 + draw(3); changes > 0; changes--)
			memcpy(text.data + draw(text.size - 7), &odd[draw(6)], 8);
		struct ary_wire wire = {.rest = ary_buf_view(&text)};
		enum ary_status status = ary_write_codec_read(&wire, &read);
		refused += status != ARY_OK;
		if (status == ARY_OK) {
			assert_in_range(read.count, 1, ARY_BATCH_WRITES_MAX);
			assert_true(ary_write_codec_put(&again, &read.writes[0], read.upload));
			/* The name of who wrote may have been missing. */
			assert_true(again.size <= text.size + 8);
			ary_write_codec_release(&read);
		}
		ary_buf_release(&again);
		ary_buf_release(&text);
	}
	assert_in_range(refused, RUNS / 10, RUNS - 1);
}

TEST(decoder_refuses_an_invalid_number_of_writes)
{
	static const uint64_t counts[][2] = {{1, 0},
					     {0, 2},
					     {1, ARY_BATCH_WRITES_MAX + 1},
					     {1, UINT64_MAX}};
	struct ary_decoded_write read;

	for (size_t i = 0; i < sizeof(counts) / sizeof(counts[0]); i++) {
		struct ary_buf text = {0};

		assert_true(ary_wire_put_number(&text, counts[i][0]));
		assert_true(ary_wire_put_number(&text, counts[i][1]));
		for (int number = 0; number < 1000; number++)
			assert_true(ary_wire_put_number(&text, 0));
		struct ary_wire wire = {.rest = ary_buf_view(&text)};
		assert_int_equal(ary_write_codec_read(&wire, &read), ARY_INVALID);
		ary_buf_release(&text);
	}
}

/* ---- Results ---- */

/* What the leader answers to MADE. */
static void answer(struct made *made)
{
	struct ary_write *first = &made->writes[0];

	first->status = (enum ary_status)draw(ARY_OVER_QUOTA + 1);
	first->error.status = first->status;
	snprintf(first->error.text, sizeof(first->error.text), "%s",
		 draw(2) == 0 ? "" : "a reason");
	first->batch_failed = first->is_batch && draw(2) == 0 ? &made->writes[draw(made->count)]
							      : NULL;
	for (size_t i = 0; i < made->count; i++) {
		made->writes[i].seq = draw_number();
		made->writes[i].time_ms = draw_number();
		made->writes[i].attributes.expires_ms = draw_number();
		made->writes[i].replaced = draw(2) == 0;
	}
}

static void expect_result(const struct made *actual, const struct made *expected)
{
	const struct ary_write *first = &actual->writes[0];
	const struct ary_write *failed = expected->writes[0].batch_failed;

	assert_int_equal(first->status, expected->writes[0].status);
	assert_int_equal(first->error.status, first->status);
	assert_string_equal(first->error.text, expected->writes[0].error.text);
	assert_int_equal(first->batch_failed != NULL, failed != NULL);
	if (failed != NULL)
		assert_int_equal(first->batch_failed - actual->writes, failed - expected->writes);
	for (size_t i = 0; i < actual->count; i++) {
		assert_int_equal(actual->writes[i].seq, expected->writes[i].seq);
		assert_int_equal(actual->writes[i].time_ms, expected->writes[i].time_ms);
		assert_int_equal(actual->writes[i].replaced, expected->writes[i].replaced);
		if (first->status == ARY_OK)
			assert_int_equal(actual->writes[i].attributes.expires_ms,
					 expected->writes[i].attributes.expires_ms);
	}
}

/* Makes ASKED the same write as MADE, without a result. */
static void copy_request(const struct made *made, struct made *asked)
{
	*asked = *made;
	for (size_t i = 0; i + 1 < made->count; i++)
		asked->writes[i].batch_next = &asked->writes[i + 1];
}

TEST(results_round_trip)
{
	static struct made asked;
	static struct made answered;

	for (int run = 0; run < RUNS; run++) {
		struct ary_buf text = {0};

		make(&answered);
		copy_request(&answered, &asked);
		answer(&answered);
		assert_true(ary_write_codec_put_result(&text, &answered.writes[0]));
		struct ary_wire wire = {.rest = ary_buf_view(&text)};
		assert_true(ary_write_codec_read_result(&wire, &asked.writes[0]));
		assert_int_equal(wire.rest.size, 0);
		expect_result(&asked, &answered);
		/* Part of a result is none. */
		text.size = (size_t)draw(text.size);
		wire = (struct ary_wire){.rest = ary_buf_view(&text)};
		assert_false(ary_write_codec_read_result(&wire, &asked.writes[0]));
		ary_buf_release(&text);
	}
}

TEST(result_with_a_wrong_write_count_or_unknown_status_is_refused)
{
	struct ary_write second = {.op = ARY_WRITE_SET};
	struct ary_write batch = {.is_batch = true, .batch_next = &second};
	struct ary_write single = {.op = ARY_WRITE_SET};
	struct ary_buf text = {0};

	assert_true(ary_write_codec_put_result(&text, &batch));
	struct ary_wire wire = {.rest = ary_buf_view(&text)};
	assert_false(ary_write_codec_read_result(&wire, &single));
	text.data[0] = ARY_OVER_QUOTA + 1;
	wire = (struct ary_wire){.rest = ary_buf_view(&text)};
	assert_false(ary_write_codec_read_result(&wire, &batch));
	ary_buf_release(&text);
}

TEST(forwarded_write_keeps_its_position_in_an_ordered_series_through_encoding)
{
	const struct ary_write write = {.op = ARY_WRITE_SET, .position = 7};
	struct ary_decoded_write read;
	struct ary_buf text = {0};

	assert_true(ary_write_codec_put(&text, &write, 0));
	struct ary_wire wire = {.rest = ary_buf_view(&text)};
	assert_int_equal(ary_write_codec_read(&wire, &read), ARY_OK);
	assert_int_equal(read.writes[0].position, 7);
	assert_false(read.writes[0].may_restore);
	ary_write_codec_release(&read);
	ary_buf_release(&text);
}
