/* SPDX-License-Identifier: MIT */
/* Reads a .env file as Docker Compose does in an empty environment. The reader fails where Compose
 * would warn of an unset name, at text after a closing quote, and at a name that is not plain
 * ASCII. No error quotes a value, which may be a secret.
 *
 * Limits: ARY_READER_ENTRY_BYTES_MAX for the whole file, and those of interpolation.h. */
#ifndef ARY_APP_FORMATS_COMPOSE_H
#define ARY_APP_FORMATS_COMPOSE_H

#include "app/formats/reader.h"

const struct ary_format *ary_compose_format(void);

/* Whether Compose reads all of TEXT, which ends with a newline, as one variable with NAME. If so,
 * sets *OUT to its value, owned. No other variable is set. Also false if memory is short. */
bool ary_compose_read_alone(struct ary_bytes text, struct ary_bytes name, struct ary_buf *out);

#endif
