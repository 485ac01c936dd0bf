/* SPDX-License-Identifier: MIT */
/* Splits a stream of CSV (RFC 4180) into rows and cells with libcsv, and counts its lines. A line
 * ends with LF, CRLF or CR. As in spreadsheets, a quote inside an unquoted cell is ordinary text.
 *
 * Threads: one. Limits: a row has ARY_CSV_CELLS_MAX cells and ARY_READER_ENTRY_BYTES_MAX bytes. */
#ifndef ARY_APP_FORMATS_CSV_ROWS_H
#define ARY_APP_FORMATS_CSV_ROWS_H

#include <csv.h>

#include "base/bytes.h"
#include "base/status.h"

/* As many as Excel has columns. */
enum { ARY_CSV_CELLS_MAX = 16384 };

struct ary_csv_rows {
	bool has_row;	    /* the last call has completed a row */
	size_t count;	    /* of the row's cells; 0: an empty line */
	uint64_t line;	    /* where the row begins */
	uint64_t next_line; /* of the text that follows */
	bool is_after_cr;   /* an LF that follows begins no new line */
	/* Private. */
	struct csv_parser parser;
	struct ary_buf text; /* of all cells */
	struct ary_buf ends; /* a size_t for each cell: its end in `text` */
	size_t row_bytes;
	bool lacks_memory;
};

/* Prepares ROWS for a text that begins at LINE. TRIMS: drops the unquoted spaces around cells. */
void ary_csv_rows_init(struct ary_csv_rows *rows, char delimiter, bool trims, uint64_t line);

/* Consumes *TEXT up to the end of a row, or all of it. IS_LAST: no text follows. CORRUPT,
 * TOO_LARGE, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_csv_rows_next(struct ary_csv_rows *rows, struct ary_bytes *text,
						 bool is_last, struct ary_error *err);

/* Returns a cell of the completed row, borrowed until the next row. */
struct ary_bytes ary_csv_rows_cell(const struct ary_csv_rows *rows, size_t index);

/* Removes the first line from *TEXT, and returns that line without its end. */
struct ary_bytes ary_csv_rows_take_line(struct ary_bytes *text);

/* ROWS may be all zero, and is so afterwards. */
void ary_csv_rows_release(struct ary_csv_rows *rows);

#endif
