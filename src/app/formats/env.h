/* SPDX-License-Identifier: MIT */
/* Reads and writes .env files. A file that the reader accepts gives the variables that npm's dotenv
 * gives. Where dotenv would drop a line or guess, the reader fails. No error quotes the file, which
 * may hold secrets. The reader also names the variables that Docker Compose reads differently. */
#ifndef ARY_APP_FORMATS_ENV_H
#define ARY_APP_FORMATS_ENV_H

#include "app/formats/reader.h"

const struct ary_format *ary_env_format(void);

/* Whether START, the beginning of a text, has NAME= after its comments and empty lines. */
bool ary_env_detect(struct ary_bytes start);

/* Returns how many leading bytes of TEXT are ASCII letters, digits, `_` or in OTHERS. */
size_t ary_env_word_span(struct ary_bytes text, const char *others);

/* Whether sh takes NAME as the name of a variable. */
bool ary_env_is_shell_name(struct ary_bytes name);

/* Appends a line to OUT that sh, dotenv and the reader all read as NAME with VALUE. NAME is a shell
 * name, and VALUE is UTF-8 without U+0000. INVALID if there is no such line. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_env_write(struct ary_bytes name, struct ary_bytes value,
					     struct ary_buf *out, struct ary_error *err);

/* As ary_env_write, for `docker run --env-file`, which knows neither quotes nor escapes. */
ARY_MUST_CHECK enum ary_status ary_env_write_docker(struct ary_bytes name, struct ary_bytes value,
						    struct ary_buf *out, struct ary_error *err);

#endif
