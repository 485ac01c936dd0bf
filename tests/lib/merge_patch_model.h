/* SPDX-License-Identifier: MIT */
/* The oracle for JSON merge patches: the algorithm of RFC 7396, on jansson's values. */
#ifndef ARY_TESTS_LIB_MERGE_PATCH_MODEL_H
#define ARY_TESTS_LIB_MERGE_PATCH_MODEL_H

#include <jansson.h>

#include "base/bytes.h"

/* Parses TEXT, which may have a byte order mark. Of duplicate names the last one wins, unless FLAGS
 * has JSON_REJECT_DUPLICATES. Returns owned; NULL: jansson refuses TEXT. */
json_t *merge_patch_model_load(struct ary_bytes text, size_t flags);

/* Takes TARGET, which may be NULL, and borrows PATCH. Returns the patched value, owned. */
json_t *merge_patch_model_apply(json_t *target, json_t *patch);

#endif
