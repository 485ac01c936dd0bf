/* SPDX-License-Identifier: MIT */
#include "lib/store/import.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

struct ary_intake *intake_open(const struct store_test *test)
{
	const struct ary_intake_options options = {
		.store = test->store,
		.key_bytes_max = 100,
		.value_bytes_max = test->options.value_bytes_max,
	};
	struct ary_intake *intake;

	assert_int_equal(ary_intake_open(&options, &intake, NULL), ARY_OK);
	return intake;
}

enum ary_intake_state intake_give(struct ary_intake *intake, struct ary_bytes bytes, size_t piece)
{
	enum ary_intake_state state = ARY_INTAKE_TAKEN;

	while (bytes.size > 0 && state == ARY_INTAKE_TAKEN) {
		struct ary_bytes part = {bytes.data, piece < bytes.size ? piece : bytes.size};

		bytes = (struct ary_bytes){bytes.data + part.size, bytes.size - part.size};
		while ((state = ary_intake_take(intake, &part)) == ARY_INTAKE_FULL)
			ary_intake_wait(intake);
	}
	return state;
}

enum ary_intake_state intake_end(struct ary_intake *intake)
{
	enum ary_intake_state state;

	while ((state = ary_intake_end(intake)) == ARY_INTAKE_FULL)
		ary_intake_wait(intake);
	return state;
}

struct ary_intake_report intake_run(const struct store_test *test, struct ary_bytes text,
				    size_t piece)
{
	struct ary_intake *intake = intake_open(test);
	struct ary_intake_report report;

	if (intake_give(intake, text, piece) == ARY_INTAKE_TAKEN)
		(void)intake_end(intake);
	ary_intake_report(intake, &report);
	ary_intake_close(intake);
	return report;
}

struct ary_intake_report intake_take(const struct store_test *test, const char *text)
{
	struct ary_intake_report report = intake_run(test, ary_bytes_of(text), SIZE_MAX);

	if (report.error.status != ARY_OK)
		fail_msg("line %llu: %s", (unsigned long long)report.line, report.error.text);
	return report;
}

void intake_refuse(const struct store_test *test, const char *text, enum ary_status status,
		   uint64_t line, const char *word)
{
	struct ary_intake_report report = intake_run(test, ary_bytes_of(text), SIZE_MAX);

	assert_int_equal(report.error.status, status);
	assert_int_equal(report.line, line);
	if (strstr(report.error.text, word) == NULL)
		fail_msg("'%s' says nothing of '%s'", report.error.text, word);
}
