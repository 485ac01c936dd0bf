/* SPDX-License-Identifier: MIT */
#include "lib/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/diag.h"

enum { TESTS_MAX = 200, SKIPPED = 77 /* as automake understands it */ };

/* The test file may define them. They are not const, as compilers would use these values. */
__attribute__((weak)) struct test_fixture test_each = {NULL, NULL};
__attribute__((weak)) struct test_fixture test_group = {NULL, NULL};
__attribute__((weak)) const char *test_skip_reason = NULL;

static struct CMUnitTest tests[TESTS_MAX];
static int lines[TESTS_MAX];
static size_t count;

/* The compiler may reorder the functions of a file, and with them these calls. So the tests are
 * sorted by their lines. */
void test_add(int line, const char *name, CMUnitTestFunction run, CMFixtureFunction setup,
	      CMFixtureFunction teardown)
{
	size_t position = count++;

	ARY_CHECK(count <= TESTS_MAX);
	for (; position > 0 && lines[position - 1] > line; position--) {
		tests[position] = tests[position - 1];
		lines[position] = lines[position - 1];
	}
	tests[position] = (struct CMUnitTest){name, run, setup, teardown, NULL};
	lines[position] = line;
}

void test_skip(const char *reason)
{
	printf("skipped: %s\n", reason);
	exit(SKIPPED);
}

void test_skip_case(const char *reason)
{
	print_message("skipped: %s\n", reason);
	skip();
}

int test_print_errors_only(void **state)
{
	(void)state;
	ary_diag_set_level(ARY_DIAG_ERROR);
	return 0;
}

int main(int argc, char **argv)
{
	const char *slash = strrchr(argv[0], '/');
	const char *name = slash != NULL ? slash + 1 : argv[0];

	(void)argc;
	if (test_skip_reason != NULL)
		test_skip(test_skip_reason);
	if (count == 0) {
		fprintf(stderr, "%s: no test is registered\n", name);
		return EXIT_FAILURE;
	}
	int failed =
		_cmocka_run_group_tests(name, tests, count, test_group.setup, test_group.teardown);
	return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
