/* SPDX-License-Identifier: MIT */
/* Finds the header of a CSV table, and with it the dialect. The header is the first line that has
 * the wanted columns when it is split at commas, semicolons or tabs. The data rows have no say, so
 * decimal commas cannot mislead.
 *
 * Threads: one. Limits: the header is within the first ARY_CSV_HEADER_LINES_MAX lines and
 * ARY_CSV_HEADER_BYTES_MAX bytes. */
#ifndef ARY_APP_FORMATS_CSV_HEADER_H
#define ARY_APP_FORMATS_CSV_HEADER_H

#include "app/formats/csv_rows.h"

enum { ARY_CSV_HEADER_LINES_MAX = 50, ARY_CSV_HEADER_BYTES_MAX = 64 * 1024 };

struct ary_csv_header {
	struct ary_csv_rows names; /* owned */
	const char *key_name;
	const char *value_name; /* NULL: the value is the whole row */
	char delimiter;
	bool is_padded;		/* a space follows each delimiter, as in `key, value` */
	struct ary_bytes title; /* the lines above the header, without `sep=` */
	size_t end;		/* the offset in the text at which the rows begin */
};

/* Finds the header in TEXT: a whole file, or at least ARY_CSV_HEADER_BYTES_MAX of its start. The
 * names are those of --key and --value, or NULL. OUT borrows all three. Release its `names`
 * whatever the result. INVALID if there is no header; ERR lists the columns. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_csv_header_find(struct ary_bytes text, const char *key_name,
						   const char *value_name,
						   struct ary_csv_header *out,
						   struct ary_error *err);

/* Returns the name of a column without surrounding blanks, borrowed from HEADER. */
struct ary_bytes ary_csv_header_name(const struct ary_csv_header *header, size_t column);

/* Returns how many columns are called NAME, and sets *COLUMN_OUT to one of them. */
size_t ary_csv_header_match(const struct ary_csv_header *header, const char *name,
			    bool ignores_case, size_t *column_out);

#endif
