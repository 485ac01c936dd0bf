/* SPDX-License-Identifier: MIT */
/* Gives lines to an intake, for tests.
 *
 * Memory that is out ends the test program. Threads: any. */
#ifndef ARY_TESTS_LIB_STORE_IMPORT_H
#define ARY_TESTS_LIB_STORE_IMPORT_H

#include <stddef.h>
#include <stdint.h>

#include "lib/store/fixture.h"
#include "store/import/importer.h"

/* Opens an intake for the store of TEST, which may be closed: then lines are only checked. */
struct ary_intake *intake_open(const struct store_test *test);

/* Gives INTAKE all of BYTES, PIECE of them at a time. */
enum ary_intake_state intake_give(struct ary_intake *intake, struct ary_bytes bytes, size_t piece);

enum ary_intake_state intake_end(struct ary_intake *intake);

/* Gives all of TEXT to an intake of its own, and returns what came of it. */
struct ary_intake_report intake_run(const struct store_test *test, struct ary_bytes text,
				    size_t piece);

/* As intake_run, for a TEXT that must be taken. */
struct ary_intake_report intake_take(const struct store_test *test, const char *text);

/* As intake_run, for a TEXT that must fail with STATUS at LINE, for a reason that has WORD. */
void intake_refuse(const struct store_test *test, const char *text, enum ary_status status,
		   uint64_t line, const char *word);

#endif
