/* SPDX-License-Identifier: MIT */
/* Table-driven tests of the api layer: a request, and what its response must have.
 *
 * Threads: one. */
#ifndef ARY_TESTS_LIB_HTTP_API_ROWS_H
#define ARY_TESTS_LIB_HTTP_API_ROWS_H

#include "lib/http/api_fixture.h"

struct api_row {
	const char *method;
	const char *target;
	unsigned status;
	const char *text;   /* a part of the body; NULL: any body */
	const char *header; /* the name of one header of the request, or NULL */
	const char *value;  /* of that header */
};

/* Sends the COUNT ROWS in order, and fails the test at the first response that differs. */
void api_rows_expect(struct api_fixture *fixture, const struct api_row *rows, size_t count);

/* As api_rows_expect, for rows that are given as initializers. */
#define API_EXPECT(fixture, ...) \
	api_rows_expect(fixture, (const struct api_row[]){__VA_ARGS__}, \
			sizeof((const struct api_row[]){__VA_ARGS__}) / sizeof(struct api_row))

/* Gives the server of FIXTURE one token, "secret", with PERMISSION below PREFIX. */
void api_rows_allow(struct api_fixture *fixture, const char *permission, const char *prefix);

/* The header of a row that sends that token. */
#define API_TOKEN "Authorization", "Bearer secret"

/* The end of a row without a header. */
#define API_PLAIN NULL, NULL

#endif
