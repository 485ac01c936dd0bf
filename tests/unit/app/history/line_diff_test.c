/* SPDX-License-Identifier: MIT */
/* Promise: a line diff has git's format, turns the old text into the new one, and has the fewest
 * edits. Beyond its limits it is still right. */
/* Tier: asan */
#include "app/history/line_diff.h"

#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/test.h"

enum { LINES_MAX = 40 };

static void assert_diff(const char *old, const char *new, const char *wanted)
{
	struct ary_buf out = {.size = 0};

	assert_true(ary_line_diff_append(ary_bytes_of(old), ary_bytes_of(new), &out));
	assert_true(ary_buf_append_nul(&out));
	assert_string_equal((const char *)out.data, wanted);
	ary_buf_release(&out);
}

TEST(values_without_a_newline_are_one_line_each)
{
	assert_diff("4", "8", "-4\n+8\n");
	assert_diff("", "8", "+8\n");
	assert_diff("4", "", "-4\n");
	assert_diff("4", "4", "");
}

TEST(hunks_have_the_format_of_git)
{
	assert_diff("", "a\n", "@@ -0,0 +1 @@\n+a\n");
	assert_diff("a\nb\n", "", "@@ -1,2 +0,0 @@\n-a\n-b\n");
	assert_diff("a\n", "a", "@@ -1 +1 @@\n-a\n+a\n\\ No newline at end of value\n");
	assert_diff("a\n1\n2\n3\n4\n5\n6\nb\n", "1\n2\n3\n4\n5\n6\n",
		    "@@ -1,8 +1,6 @@\n-a\n 1\n 2\n 3\n 4\n 5\n 6\n-b\n");
	assert_diff("a\n1\n2\n3\n4\n5\n6\n7\nb\n", "1\n2\n3\n4\n5\n6\n7\n",
		    "@@ -1,4 +1,3 @@\n-a\n 1\n 2\n 3\n@@ -6,4 +5,3 @@\n 5\n 6\n 7\n-b\n");
}

/* Cuts the first line off TEXT, with its newline. */
static struct ary_bytes cut_line(struct ary_bytes *text)
{
	struct ary_bytes line = *text;

	(void)ary_bytes_cut(line, '\n', text);
	line.size -= text->size;
	return line;
}

/* Asserts that DIFF turns OLD into NEW, as `patch` would apply it. Returns its number of edits. */
static size_t apply(struct ary_bytes diff, struct ary_bytes old, struct ary_bytes new)
{
	struct ary_buf result = {.size = 0};
	size_t edits = 0;
	long next = 1;

	while (diff.size > 0) {
		struct ary_bytes line = cut_line(&diff);
		const uint8_t sign = line.data[0];

		line = ary_bytes_skip(line, 1);
		if (ary_bytes_start_with(diff, ary_bytes_of("\\"))) {
			(void)cut_line(&diff);
			line.size--;
		}
		if (sign == '@') {
			const long first =
				strtol((const char *)line.data + strlen("@ -"), NULL, 10);

			for (; next < first; next++)
				assert_true(ary_buf_append(&result, cut_line(&old)));
			continue;
		}
		edits += sign != ' ';
		next += sign != '+';
		assert_true(sign == '+' || ary_bytes_equal(line, cut_line(&old)));
		assert_true(sign == '-' || ary_buf_append(&result, line));
	}
	assert_true(ary_buf_append(&result, old));
	assert_true(ary_bytes_equal(ary_buf_view(&result), new));
	ary_buf_release(&result);
	return edits;
}

/* Returns the number of edits of the diff, and releases OLD and NEW. */
static size_t check_diff(struct ary_buf *old, struct ary_buf *new)
{
	struct ary_buf diff = {.size = 0};

	assert_true(ary_line_diff_append(ary_buf_view(old), ary_buf_view(new), &diff));
	const size_t edits = apply(ary_buf_view(&diff), ary_buf_view(old), ary_buf_view(new));
	ary_buf_release(&diff);
	ary_buf_release(old);
	ary_buf_release(new);
	return edits;
}

/* The textbook's dynamic program. */
static size_t count_fewest_edits(struct ary_bytes old, struct ary_bytes new)
{
	size_t row[LINES_MAX + 2], column = 0;

	for (size_t i = 0; i < LINES_MAX + 2; i++)
		row[i] = i;
	while (old.size > 0) {
		const struct ary_bytes line = cut_line(&old);
		size_t diagonal = row[0]++;

		column = 0;
		for (struct ary_bytes rest = new; rest.size > 0; column++) {
			const size_t above = row[column + 1];

			row[column + 1] = ary_bytes_equal(line, cut_line(&rest))
						  ? diagonal
						  : 1 + (above < row[column] ? above : row[column]);
			diagonal = above;
		}
	}
	return row[column];
}

TEST(a_diff_of_random_texts_applies_and_is_minimal)
{
	struct sim_random random = {number_from("ARYAVARTH_SEED", 0) + 1};

	for (int round = 0; round < 5000; round++) {
		const uint64_t letters = 1 + sim_draw(&random, 8), calm = 2 + sim_draw(&random, 20);
		struct ary_buf sides[2] = {{.size = 0}, {.size = 0}};

		for (uint64_t left = 1 + sim_draw(&random, LINES_MAX); left > 0; left--) {
			const int letter = 'a' + (int)sim_draw(&random, letters);
			const uint64_t absent = sim_draw(&random, calm);

			for (uint64_t i = 0; i < 2; i++)
				assert_true(i == absent ||
					    ary_buf_printf(&sides[i], "%c\n", letter));
		}
		assert_true(ary_buf_printf(&sides[0], "%s", sim_draw(&random, 2) ? "z" : "z\n"));
		if (sides[1].size > 0)
			sides[1].size -= sides[1].size > 2 && sim_draw(&random, 2);
		else
			assert_true(ary_buf_printf(&sides[1], "\n"));
		const size_t fewest =
			count_fewest_edits(ary_buf_view(&sides[0]), ary_buf_view(&sides[1]));
		assert_int_equal(check_diff(&sides[0], &sides[1]), fewest);
	}
}

/* Returns the edits for CHANGES lines that are deleted, each after a line that stays. */
static size_t delete_alternate_lines(int changes)
{
	struct ary_buf old = {.size = 0}, new = {.size = 0};

	for (int i = 0; i < changes; i++)
		assert_true(ary_buf_printf(&old, "%d\n-\n", i) && ary_buf_printf(&new, "%d\n", i));
	return check_diff(&old, &new);
}

TEST(beyond_the_most_edits_the_middle_is_replaced)
{
	assert_int_equal(delete_alternate_lines(ARY_LINE_DIFF_EDITS_MAX), ARY_LINE_DIFF_EDITS_MAX);
	assert_int_equal(delete_alternate_lines(ARY_LINE_DIFF_EDITS_MAX + 1),
			 3 * ARY_LINE_DIFF_EDITS_MAX + 1);
}

/* Returns the edits for texts of 801 lines that have only the middle one in common. */
static size_t replace_lines(int columns)
{
	struct ary_buf old = {.size = 0}, new = {.size = 0};

	for (int i = 0; i < 801; i++)
		assert_true(ary_buf_printf(&old, "%-*d\n", columns, i) &&
			    ary_buf_printf(&new, "%-*d\n", columns, i == 400 ? i : -1));
	return check_diff(&old, &new);
}

TEST(beyond_the_budget_the_middle_is_replaced)
{
	assert_int_equal(replace_lines(10), 1600);
	assert_int_equal(replace_lines(4000), 1602);
}
