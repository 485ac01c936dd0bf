/* SPDX-License-Identifier: MIT */
/* Promise: the body of POST /multiget is accepted exactly if jansson finds an array of keys in it,
 * and both read the same keys. */
/* Tier: asan */
#include <jansson.h>
#include <string.h>

#include "api/message/key_array.h"
#include "fuzz/fuzz.h"

const char fuzz_name[] = "keys";
const unsigned long fuzz_runs = 50000;

/* Returns the string of the key ITEM, borrowed. NULL: ITEM is no key. */
static const json_t *string_of(const json_t *item, bool *is_base64_out)
{
	*is_base64_out = json_object_get(item, "key_b64") != NULL;
	if (json_object_size(item) == 1)
		item = json_object_get(item, *is_base64_out ? "key_b64" : "key");
	return json_is_string(item) ? item : NULL;
}

static bool is_array_of_keys(const json_t *root)
{
	bool is_base64;

	for (size_t i = 0; i < json_array_size(root); i++)
		if (string_of(json_array_get(root, i), &is_base64) == NULL)
			return false;
	return json_is_array(root);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct ary_key_array array = {.rest = {data, size}};
	struct ary_bytes json = ary_bytes_skip_bom(array.rest);
	json_t *root = json_loadb((const char *)json.data, json.size, JSON_REJECT_DUPLICATES, NULL);
	bool is_valid = is_array_of_keys(root), is_base64, is_base64_expected;
	struct ary_buf text = {0};
	struct ary_error err;
	enum ary_status status;

	while ((status = ary_key_array_next(&array, &text, &is_base64, &err)) == ARY_OK) {
		if (!is_valid)
			continue;
		const json_t *expected =
			string_of(json_array_get(root, array.count - 1), &is_base64_expected);

		ARY_CHECK(expected != NULL && is_base64 == is_base64_expected);
		ARY_CHECK(ary_bytes_equal(ary_buf_view(&text),
					  ary_bytes_of(json_string_value(expected))));
	}
	ARY_CHECK(status == (is_valid ? ARY_NOT_FOUND : ARY_INVALID));
	ARY_CHECK(!is_valid || array.count == json_array_size(root));
	ary_buf_release(&text);
	json_decref(root);
	return 0;
}
