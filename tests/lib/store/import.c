/* SPDX-License-Identifier: MIT */
#include "lib/store/import.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

struct ary_importer *import_open(const struct store_test *test)
{
	const struct ary_importer_options options = {
		.store = test->store,
		.key_bytes_max = 100,
		.value_bytes_max = test->options.value_bytes_max,
	};
	struct ary_importer *importer;

	assert_int_equal(ary_importer_open(&options, &importer, NULL), ARY_OK);
	return importer;
}

enum ary_importer_state import_feed(struct ary_importer *importer, struct ary_bytes bytes,
				    size_t chunk)
{
	enum ary_importer_state state = ARY_IMPORTER_TAKEN;

	while (bytes.size > 0 && state == ARY_IMPORTER_TAKEN) {
		struct ary_bytes part = {bytes.data, chunk < bytes.size ? chunk : bytes.size};

		bytes = (struct ary_bytes){bytes.data + part.size, bytes.size - part.size};
		while ((state = ary_importer_push(importer, &part)) == ARY_IMPORTER_FULL)
			ary_importer_wait(importer);
	}
	return state;
}

enum ary_importer_state import_end(struct ary_importer *importer)
{
	enum ary_importer_state state;

	while ((state = ary_importer_finish(importer)) == ARY_IMPORTER_FULL)
		ary_importer_wait(importer);
	return state;
}

struct ary_importer_report import_run(const struct store_test *test, struct ary_bytes text,
				      size_t chunk)
{
	struct ary_importer *importer = import_open(test);
	struct ary_importer_report report;

	if (import_feed(importer, text, chunk) == ARY_IMPORTER_TAKEN)
		(void)import_end(importer);
	ary_importer_report(importer, &report);
	ary_importer_close(importer);
	return report;
}

struct ary_importer_report import_expect_ok(const struct store_test *test, const char *text)
{
	struct ary_importer_report report = import_run(test, ary_bytes_of(text), SIZE_MAX);

	if (report.error.status != ARY_OK)
		fail_msg("line %llu: %s", (unsigned long long)report.line, report.error.text);
	return report;
}

void import_expect_refusal(const struct store_test *test, const char *text, enum ary_status status,
			   uint64_t line, const char *word)
{
	struct ary_importer_report report = import_run(test, ary_bytes_of(text), SIZE_MAX);

	assert_int_equal(report.error.status, status);
	assert_int_equal(report.line, line);
	if (strstr(report.error.text, word) == NULL)
		fail_msg("'%s' says nothing of '%s'", report.error.text, word);
}
