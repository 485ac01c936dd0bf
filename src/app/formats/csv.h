/* SPDX-License-Identifier: MIT */
/* The format `csv`: each row of a table is a key. Its value is one cell as text, or the whole row
 * as a JSON object of strings.
 *
 * Threads: as in reader.h. Limits: those of csv_rows.h and csv_header.h. */
#ifndef ARY_APP_FORMATS_CSV_H
#define ARY_APP_FORMATS_CSV_H

#include "app/formats/reader.h"

const struct ary_format *ary_csv_format(void);

/* Whether HEAD, the first 64 KiB of a text or all of it, has a header with the wanted columns. The
 * names are those of --key and --value, or NULL. */
bool ary_csv_is_table(struct ary_bytes head, const char *key_name, const char *value_name);

#endif
