/* SPDX-License-Identifier: MIT */
/* Promise: a JSON merge patch gives what the algorithm of RFC 7396 gives on jansson's values. Only
 * JSON is accepted, the result is JSON, a second application changes nothing, and the limit of the
 * size is exact.
 *
 * The input is the target, a `|`, and the patch. */
/* Tier: asan */
#include <string.h>

#include "change/merge_patch.h"
#include "fuzz/fuzz.h"
#include "lib/merge_patch_model.h"

const char fuzz_name[] = "patch";
const unsigned long fuzz_runs = 50000;

static size_t count_brackets(struct ary_bytes text)
{
	size_t count = 0;

	for (size_t i = 0; i < text.size; i++)
		count += text.data[i] == '{' || text.data[i] == '[';
	return count;
}

/* Whether TEXT may be JSON that jansson refuses: with a lone surrogate, with \u0000 in a name, or
 * with a number that is too large. */
static bool may_exceed_jansson(struct ary_bytes text)
{
	json_error_t error;

	text = ary_bytes_skip_bom(text);
	json_t *value = json_loadb((const char *)text.data, text.size,
				   JSON_DECODE_ANY | JSON_ALLOW_NUL, &error);
	if (value != NULL) {
		json_decref(value);
		return false;
	}
	return json_error_code(&error) == json_error_numeric_overflow ||
	       json_error_code(&error) == json_error_null_byte_in_key ||
	       strstr(error.text, "invalid Unicode '") != NULL;
}

static void check_result(struct ary_bytes target, struct ary_bytes patch, struct ary_bytes result)
{
	json_t *expected = merge_patch_model_load(target, 0);
	json_t *changes = merge_patch_model_load(patch, 0);
	json_t *found = merge_patch_model_load(result, 0);
	struct ary_buf again = {0};

	ARY_CHECK(expected != NULL || may_exceed_jansson(target));
	ARY_CHECK(json_is_object(changes) || may_exceed_jansson(patch));
	if (expected != NULL && changes != NULL) {
		expected = merge_patch_model_apply(expected, changes);
		ARY_CHECK(json_equal(expected, found));
	}
	ARY_CHECK(ary_merge_patch_apply(target, patch, result.size - 1, &again, NULL) ==
		  ARY_TOO_LARGE);
	ARY_CHECK(ary_merge_patch_apply(result, patch, result.size, &again, NULL) == ARY_OK);
	ARY_CHECK(ary_bytes_equal(ary_buf_view(&again), result));
	ary_buf_release(&again);
	json_decref(expected);
	json_decref(changes);
	json_decref(found);
}

/* TEXT, a patch if IS_PATCH, was refused. */
static void check_refusal(struct ary_bytes text, bool is_patch)
{
	json_t *value = merge_patch_model_load(text, is_patch ? JSON_REJECT_DUPLICATES : 0);

	ARY_CHECK(value == NULL || (is_patch && !json_is_object(value)) ||
		  count_brackets(text) > ARY_MERGE_PATCH_DEPTH_MAX);
	json_decref(value);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct ary_bytes patch;
	struct ary_bytes target = ary_bytes_cut((struct ary_bytes){data, size}, '|', &patch);
	struct ary_buf result = {0};
	bool is_valid = ary_merge_patch_check(patch, NULL) == ARY_OK;
	enum ary_status status = ary_merge_patch_apply(target, patch, UINT64_MAX, &result, NULL);

	ARY_CHECK(status == ARY_INVALID || (status == ARY_OK && is_valid));
	if (status == ARY_OK)
		check_result(target, patch, ary_buf_view(&result));
	else
		check_refusal(is_valid ? target : patch, !is_valid);
	ary_buf_release(&result);
	return 0;
}
