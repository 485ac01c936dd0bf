/* SPDX-License-Identifier: MIT */
/* Promise: whatever lines come, valid, wrong, incomplete, repeated or in the wrong order, the store
 * has afterwards what the accepted ones say, and nothing else has changed. ARYAVARTH_SEED repeats a
 * run. */
/* Tier: tsan_soak */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/store/import.h"
#include "lib/store/lines.h"
#include "lib/test.h"

EACH(store_test_setup, store_test_teardown);

enum { KEYS = 12, LINES_MAX = 24, ROUNDS = 1500 };

enum kind {
	SET,
	RM,
	MARK,
	RESET,
	LACKING, /* a Set whose parts have not come */
	WRONG,	 /* a Set with another SHA-256, or one that is cut off */
};

struct line {
	enum kind kind;
	unsigned key;	 /* its name has two letters, of which the first is a folder */
	unsigned folder; /* of a Reset; 0: all keys */
	uint64_t seq;	 /* 0: it has no number */
};

/* What the store should have: the line that set a key, counted from 1 on. */
struct model {
	int values[KEYS];    /* 0: no value; -1: an old one */
	bool is_fresh[KEYS]; /* written since the Reset */
	bool is_reset[KEYS]; /* the Reset is about it */
	bool has_reset;
};

static unsigned seed;

static unsigned pick(unsigned count)
{
	return (unsigned)rand_r(&seed) % count;
}

static const char *name_of(unsigned key)
{
	static char name[3];

	snprintf(name, sizeof(name), "%c%c", 'a' + (char)(key % 3), 'a' + (char)(key / 3));
	return name;
}

static const char *folder_of(unsigned folder)
{
	return &"\0a\0b\0c"[folder == 0 ? 0 : 2 * folder - 1];
}

/* ---- Lines ---- */

static void write_body(struct ary_buf *out, const struct line *line, size_t number)
{
	const char *name = name_of(line->key);

	if (line->seq > 0)
		assert_true(ary_buf_printf(out, "{\"seq\":%" PRIu64 ",\"time\":%" PRIu64 ",",
					   line->seq, line->seq));
	else
		assert_true(ary_buf_append(out, ary_bytes_of("{")));
	if (line->kind == SET)
		assert_true(ary_buf_printf(out, "\"cmd\":\"Set\",\"key\":\"%s\",\"value\":\"%zu\"",
					   name, number));
	else if (line->kind == RM)
		assert_true(ary_buf_printf(out, "\"cmd\":\"Rm\",\"key\":\"%s\"", name));
	else
		assert_true(ary_buf_append(out, ary_bytes_of("\"cmd\":\"Mark\"")));
}

static void write_odd(struct ary_buf *out, const struct line *line, size_t number)
{
	const char *name = name_of(line->key);

	if (line->kind == RESET)
		assert_true(ary_buf_printf(out, "{\"cmd\":\"Reset\",\"prefix\":\"%s\"}\n",
					   folder_of(line->folder)));
	else if (line->kind == LACKING)
		assert_true(ary_buf_printf(out,
					   "{\"cmd\":\"Set\",\"key\":\"%s\",\"parts\":{"
					   "\"upload\":%zu,\"count\":1,\"part_bytes\":9,"
					   "\"size\":1}}\n",
					   name, number));
	else if (line->folder > 0)
		assert_true(ary_buf_printf(out,
					   "{\"cmd\":\"Set\",\"key\":\"%s\",\"value\":\"-\","
					   "\"sha256\":\"%064d\"}\n",
					   name, 0));
	else
		assert_true(ary_buf_printf(out, "{\"cmd\":\"Set\",\"key\":\"%s\",\"val\n", name));
}

static void write_text(struct ary_buf *out, const struct line *lines, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		struct ary_buf body = {0};

		if (lines[i].kind >= RESET) {
			write_odd(out, &lines[i], i + 1);
			continue;
		}
		write_body(&body, &lines[i], i + 1);
		if (lines[i].seq > 0)
			lines_seal(out, ary_buf_view(&body));
		else
			assert_true(ary_buf_append(out, ary_buf_view(&body)) &&
				    ary_buf_append(out, ary_bytes_of("}\n")));
		ary_buf_release(&body);
	}
}

static size_t make_lines(struct line *lines)
{
	size_t count = 1 + pick(LINES_MAX);
	bool is_numbered = pick(2) == 0;
	unsigned faults = pick(3) == 0 ? 4 : 100;
	uint64_t seq = 1;

	for (size_t i = 0; i < count; i++) {
		struct line *line = &lines[i];

		*line = (struct line){.kind = pick(3) > 0 ? SET : RM, .key = pick(KEYS)};
		if (pick(6) == 0)
			line->kind = MARK;
		else if (pick(i == 0 ? 3 : 12) == 0)
			line->kind = RESET;
		else if (pick(faults) == 0)
			line->kind = pick(2) == 0 ? LACKING : WRONG;
		line->folder = pick(4);
		seq = pick(faults) == 0 ? 1 + pick(40) : seq + 1 + pick(3);
		if (is_numbered && line->kind <= MARK)
			line->seq = seq;
	}
	/* Without one at the end, many Resets would be refused. */
	if (pick(4) > 0)
		lines[count - 1] = (struct line){.kind = MARK};
	return count;
}

/* ---- The model ---- */

static void begin_reset(struct model *model, unsigned folder, bool is_in_row)
{
	for (unsigned key = 0; key < KEYS; key++) {
		if (!is_in_row) {
			model->is_reset[key] = false;
			model->is_fresh[key] = false;
		}
		if (folder == 0 || name_of(key)[0] == folder_of(folder)[0])
			model->is_reset[key] = true;
	}
	model->has_reset = true;
}

static void apply(struct model *model, const struct line *lines, size_t at)
{
	const struct line *line = &lines[at];

	if (line->kind == SET || line->kind == RM) {
		model->values[line->key] = line->kind == SET ? (int)at + 1 : 0;
		model->is_fresh[line->key] = true;
	} else if (line->kind == RESET) {
		begin_reset(model, line->folder,
			    model->has_reset && at > 0 && lines[at - 1].kind == RESET);
	} else if (line->kind == MARK && model->has_reset) {
		for (unsigned key = 0; key < KEYS; key++) {
			if (model->is_reset[key] && !model->is_fresh[key])
				model->values[key] = 0;
		}
		model->has_reset = false;
	}
}

/* Applies the lines that REPORT says were accepted. */
static void apply_accepted(struct model *model, const struct line *lines,
			   const struct ary_importer_report *report)
{
	for (size_t i = 0; i < report->lines; i++) {
		/* An older line may be the reason why a Mark is refused. */
		bool is_refused = report->line > 0 && report->line <= i && i + 1 == report->lines &&
				  lines[i].kind == MARK && model->has_reset;
		if (i + 1 != report->line && !is_refused)
			apply(model, lines, i);
	}
}

/* Whether line AT is a change that is older than the one before it. */
static bool is_older(const struct line *lines, size_t at)
{
	uint64_t seq = lines[at].kind < MARK ? lines[at].seq : 0;

	while (at-- > 0) {
		if (lines[at].kind == MARK || lines[at].kind == RESET)
			break;
		if (lines[at].seq > 0)
			return seq > 0 && seq < lines[at].seq;
	}
	return false;
}

/* Whether there was a reason to refuse LINES, or there should have been one. */
static void expect_reason(const struct line *lines, const struct ary_importer_report *report)
{
	const struct line *line = &lines[report->line - (report->line > 0)];

	for (size_t i = 0; i < report->lines; i++) {
		if (i + 1 != report->line)
			assert_false(lines[i].kind == WRONG || is_older(lines, i));
	}
	if (report->line > 0 && line->seq == 0)
		assert_true(line->kind == WRONG || line->kind == LACKING || line->kind == RESET);
	else if (report->line > 0)
		assert_true(is_older(lines, report->line - 1));
}

static void expect_values(struct store_test *test, const struct model *model)
{
	char value[16];

	for (unsigned key = 0; key < KEYS; key++) {
		snprintf(value, sizeof(value), "%d", model->values[key]);
		store_test_expect(test, name_of(key), model->values[key] == 0 ? NULL : value);
	}
}

TEST(random_input_applies_exactly_the_accepted_lines)
{
	const char *given = getenv("ARYAVARTH_SEED");
	struct store_test *test = *state;
	unsigned refused = 0;

	seed = given != NULL ? (unsigned)strtoul(given, NULL, 10) : (unsigned)time(NULL);
	print_message("ARYAVARTH_SEED=%u\n", seed);
	test->options.durability = ARY_DURABILITY_NEVER;
	store_test_open(test);
	for (int round = 0; round < ROUNDS; round++) {
		struct line lines[LINES_MAX];
		struct model model = {.has_reset = false};
		struct ary_buf text = {0};
		size_t count = make_lines(lines);

		for (unsigned key = 0; key < KEYS; key++) {
			model.values[key] = -(int)pick(2);
			store_test_set(test, name_of(key), "-1");
			if (model.values[key] == 0)
				store_test_remove(test, name_of(key));
		}
		write_text(&text, lines, count);
		struct ary_importer_report report =
			import_run(test, ary_buf_view(&text), 1 + pick(300));
		ary_buf_release(&text);
		expect_reason(lines, &report);
		apply_accepted(&model, lines, &report);
		expect_values(test, &model);
		refused += report.line > 0;
	}
	print_message("%u of %d inputs were refused\n", refused, ROUNDS);
	assert_in_range(refused, ROUNDS / 10, ROUNDS - ROUNDS / 10);
}
