/* SPDX-License-Identifier: MIT */
/* Feeds lines to an importer, for tests.
 *
 * Memory that is out ends the test program. Threads: any. */
#ifndef ARY_TESTS_LIB_STORE_IMPORT_H
#define ARY_TESTS_LIB_STORE_IMPORT_H

#include <stddef.h>
#include <stdint.h>

#include "lib/store/fixture.h"
#include "store/import/importer.h"

/* Opens an intake for the store of TEST, which may be closed: then lines are only checked. */
struct ary_importer *import_open(const struct store_test *test);

/* Gives IMPORTER all of BYTES, CHUNK of them at a time. */
enum ary_importer_state import_feed(struct ary_importer *importer, struct ary_bytes bytes,
				    size_t chunk);

enum ary_importer_state import_end(struct ary_importer *importer);

/* Gives all of TEXT to an intake of its own, and returns what came of it. */
struct ary_importer_report import_run(const struct store_test *test, struct ary_bytes text,
				      size_t chunk);

/* As import_run, for a TEXT that must be taken. */
struct ary_importer_report import_expect_ok(const struct store_test *test, const char *text);

/* As import_run, for a TEXT that must fail with STATUS at LINE, for a reason that has WORD. */
void import_expect_refusal(const struct store_test *test, const char *text, enum ary_status status,
			   uint64_t line, const char *word);

#endif
