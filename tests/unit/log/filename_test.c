/* SPDX-License-Identifier: MIT */
/* Promise: only the file names that this program writes are recognized. Every other name is
 * foreign, however similar. */
/* Tier: asan */
#include "lib/test.h"
#include "log/filename.h"
#include "log/record.h"

struct row {
	const char *name;
	enum ary_filename_kind kind;
	uint64_t log;
};

TEST(segment_and_temporary_names_are_parsed)
{
	static const struct row rows[] = {
		{"0.log", ARY_FILENAME_SEGMENT, 0},
		{"7.log", ARY_FILENAME_SEGMENT, 7},
		{"10.log", ARY_FILENAME_SEGMENT, 10},
		{"1.log.tmp", ARY_FILENAME_TEMPORARY, 1},
		{"0.log.tmp", ARY_FILENAME_TEMPORARY, 0},
		{"9007199254740991.log", ARY_FILENAME_SEGMENT, ARY_SEQ_MAX},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		uint64_t log = 12345;
		assert_int_equal(ary_filename_parse(rows[i].name, &log), rows[i].kind);
		assert_int_equal(log, rows[i].log);
	}
}

TEST(names_that_only_resemble_segment_names_are_parsed_as_foreign)
{
	static const char *const names[] = {
		"",
		".",
		".log",
		"log",
		"7",
		"3.log.log",
		"07.log",
		"00.log",
		"-1.log",
		"+1.log",
		" 1.log",
		"1.log ",
		"1.LOG",
		"1.lo",
		"1.logs",
		"1.log.tmp.tmp",
		"1.tmp",
		"1.log.",
		"1.log.tm",
		"1..log",
		"0x1.log",
		"1a.log",
		"a.log",
		"1.log~",
		"LOCK",
		"logs",
		"1.5.log",
		"9007199254740992.log",
		"18446744073709551615.log",
		"18446744073709551616.log",
		"99999999999999999999999999999999999999.log",
		"1\n.log",
	};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		uint64_t log = 12345;
		assert_int_equal(ary_filename_parse(names[i], &log), ARY_FILENAME_FOREIGN);
		assert_int_equal(log, 12345);
	}
}

TEST(file_names_round_trip)
{
	static const uint64_t logs[] = {0, 1, 9, 10, 4294967296, ARY_SEQ_MAX};
	char name[ARY_FILENAME_BYTES];

	for (size_t i = 0; i < sizeof(logs) / sizeof(logs[0]); i++) {
		uint64_t log = 12345;
		ary_filename_segment(logs[i], name);
		assert_int_equal(ary_filename_parse(name, &log), ARY_FILENAME_SEGMENT);
		assert_int_equal(log, logs[i]);
		ary_filename_temporary(logs[i], name);
		log = 12345;
		assert_int_equal(ary_filename_parse(name, &log), ARY_FILENAME_TEMPORARY);
		assert_int_equal(log, logs[i]);
	}
	ary_filename_segment(3, name);
	assert_string_equal(name, "3.log");
	ary_filename_temporary(3, name);
	assert_string_equal(name, "3.log.tmp");
}
