/* SPDX-License-Identifier: MIT */
/* Feeds lines to an importer, for tests.
 *
 * A failed allocation ends the test program. Threads: any. */
#ifndef ARY_TESTS_LIB_STORE_IMPORT_H
#define ARY_TESTS_LIB_STORE_IMPORT_H

#include <stddef.h>
#include <stdint.h>

#include "lib/store/fixture.h"
#include "store/import/importer.h"

/* Opens an importer for the store of TEST. If the store is closed, the importer only validates the
 * lines. */
struct ary_importer *import_open(const struct store_test *test);

/* Feeds all of BYTES to IMPORTER, CHUNK bytes at a time. */
enum ary_importer_state import_feed(struct ary_importer *importer, struct ary_bytes bytes,
				    size_t chunk);

enum ary_importer_state import_end(struct ary_importer *importer);

/* Feeds all of TEXT to a new importer, CHUNK bytes at a time, and returns its report. */
struct ary_importer_report import_run(const struct store_test *test, struct ary_bytes text,
				      size_t chunk);

/* Imports TEXT, and fails the test unless that succeeds. */
struct ary_importer_report import_expect_ok(const struct store_test *test, const char *text);

/* Imports TEXT, and fails the test unless the import fails with STATUS at LINE, with WORD in its
 * error text. */
void import_expect_refusal(const struct store_test *test, const char *text, enum ary_status status,
			   uint64_t line, const char *word);

#endif
