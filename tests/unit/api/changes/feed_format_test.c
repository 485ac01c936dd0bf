/* SPDX-License-Identifier: MIT */
/* Promise: lines of a stream are lines of the log, with their checksum; events have the same lines,
 * an id from which a browser can go on, and no long values. */
/* Tier: asan */
#include <stdlib.h>
#include <string.h>

#include "api/changes/feed_format.h"
#include "base/alloc.h"
#include "lib/test.h"

enum { TIME_MS = 1234 };

static void expect(struct ary_buf *text, const char *expected)
{
	assert_true(ary_buf_append(text, (struct ary_bytes){(const uint8_t *)"", 1}));
	assert_string_equal((const char *)text->data, expected);
	text->size = 0;
}

/* The text of RECORD in the log, and as an event. */
static void write_event(const struct ary_record *record, struct ary_buf *line,
			struct ary_buf *event)
{
	line->size = 0;
	assert_int_equal(ary_record_encode(record, line, NULL), ARY_OK);
	assert_true(ary_changes_format_line(true, true, ary_buf_view(line), record, event));
}

static struct ary_record set_of(const char *value)
{
	return (struct ary_record){.seq = 7,
				   .time_ms = TIME_MS,
				   .op = ARY_OP_SET,
				   .key = ary_bytes_of("k"),
				   .value = ary_bytes_of(value)};
}

TEST(progress_mark_lines_of_the_feed_have_valid_checksums)
{
	struct ary_buf text = {0};
	struct ary_feed_mark mark = {.time_ms = TIME_MS};

	for (; mark.seq < 3; mark.seq++) {
		text.size = 0;
		mark.store = mark.seq;
		mark.is_partial = mark.seq == 2;
		assert_true(ary_changes_format_mark(false, &mark, &text));
		assert_true(ary_record_intact(ary_buf_view(&text)));
	}
	ary_buf_release(&text);
}

TEST(sse_event_has_the_change_as_data_and_an_id_except_in_mid_batch)
{
	struct ary_record record = set_of("v");
	struct ary_buf line = {0}, event = {0};
	const struct ary_feed_mark mark = {.seq = 9, .time_ms = TIME_MS};

	write_event(&record, &line, &event);
	expect(&event, "id: 7\ndata: {\"seq\":7,\"time\":1234,\"cmd\":\"Set\",\"key\":\"k\","
		       "\"value\":\"v\",\"crc\":\"53a26408\"}\n\n");
	/* A browser that went on from the middle of a batch would get half of it. */
	record.batch = 8;
	write_event(&record, &line, &event);
	assert_memory_equal(event.data, "data: ", 6);
	event.size = 0;
	record.batch = 7;
	write_event(&record, &line, &event);
	assert_memory_equal(event.data, "id: 7\n", 6);
	event.size = 0;
	assert_true(ary_changes_format_mark(true, &mark, &event));
	expect(&event, "id: 9\ndata: {\"seq\":9,\"time\":1234,"
		       "\"cmd\":\"Mark\",\"crc\":\"3535851d\"}\n\n");
	/* Some clients fail at an event without data, and an empty line ends one. */
	event.size = 0;
	assert_true(ary_changes_format_heartbeat(true, &event));
	expect(&event, ":\n");
	ary_buf_release(&line);
	ary_buf_release(&event);
}

TEST(writer_name_is_included_only_if_permitted)
{
	struct ary_record record = set_of("v");
	struct ary_buf line = {0}, text = {0};

	record.by = ary_bytes_of("alice");
	assert_int_equal(ary_record_encode(&record, &line, NULL), ARY_OK);
	assert_true(ary_changes_format_line(false, true, ary_buf_view(&line), &record, &text));
	assert_true(ary_bytes_equal(ary_buf_view(&text), ary_buf_view(&line)));
	text.size = 0;
	assert_true(ary_changes_format_line(false, false, ary_buf_view(&line), &record, &text));
	expect(&text, "{\"seq\":7,\"time\":1234,\"cmd\":\"Set\",\"key\":\"k\","
		      "\"value\":\"v\",\"crc\":\"53a26408\"}\n");
	assert_true(ary_changes_format_line(true, false, ary_buf_view(&line), &record, &text));
	expect(&text, "id: 7\ndata: {\"seq\":7,\"time\":1234,\"cmd\":\"Set\",\"key\":\"k\","
		      "\"value\":\"v\",\"crc\":\"53a26408\"}\n\n");
	ary_buf_release(&line);
	ary_buf_release(&text);
}

TEST(sse_event_omits_a_value_over_the_size_limit)
{
	enum { MAX = ARY_CHANGE_EVENT_VALUE_BYTES_MAX };
	char *value = malloc(MAX + 2);
	struct ary_record record;
	struct ary_buf line = {0}, event = {0};

	assert_non_null(value);
	memset(value, '\n', MAX + 1); /* twice as long in the log */
	value[MAX + 1] = '\0';
	record = set_of(value);
	write_event(&record, &line, &event);
	expect(&event, "id: 7\ndata: {\"seq\":7,\"time\":1234,\"cmd\":\"Set\",\"key\":\"k\"}\n\n");
	record.value.size = MAX;
	write_event(&record, &line, &event);
	assert_true(event.size > 2 * MAX);
	event.size = 0;
	record.value.size = 0;
	record.large = (struct ary_record_large){1, 2, 10, 15};
	write_event(&record, &line, &event);
	expect(&event, "id: 7\ndata: {\"seq\":7,\"time\":1234,\"cmd\":\"Set\",\"key\":\"k\"}\n\n");
	ary_buf_release(&line);
	ary_buf_release(&event);
	free(value);
}
