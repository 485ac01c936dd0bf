/* SPDX-License-Identifier: MIT */
#include "store/datadir/except_list.h"

#include "change/restoring.h"
#include "log/placement_map.h"

enum ary_status ary_except_list_check(const char *list, struct ary_error *err)
{
	const struct ary_bytes text = ary_except_list_text(list);
	size_t count = 0;

	for (size_t i = 0; i < text.size; i++) {
		uint8_t byte = text.data[i];
		bool is_first = i == 0 || text.data[i - 1] == ',';

		if (byte == ',' && (is_first || i + 1 == text.size))
			return ary_fail(err, ARY_INVALID,
					"--history-except has an empty prefix; to keep no "
					"history at all, use --history 0");
		if (byte < ' ' || (byte == ' ' && is_first))
			return ary_fail(err, ARY_INVALID,
					"--history-except has a control character, or a "
					"space before a prefix");
		count += is_first;
	}
	if (count > ARY_EXCEPT_LIST_PREFIXES_MAX || text.size > ARY_EXCEPT_LIST_BYTES_MAX)
		return ary_fail(err, ARY_INVALID,
				"--history-except takes at most %d prefixes and %d bytes",
				ARY_EXCEPT_LIST_PREFIXES_MAX, ARY_EXCEPT_LIST_BYTES_MAX);
	return ARY_OK;
}

uint32_t ary_except_list_match(const char *list, struct ary_bytes key)
{
	struct ary_bytes rest = ary_except_list_text(list);

	/* An undo needs the history of the placement map and of the restore flag. */
	if (ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY)) || ary_restoring_is_key(key))
		return 0;
	for (uint32_t bit = 1; rest.size > 0; bit <<= 1) {
		if (ary_bytes_start_with(key, ary_bytes_cut(rest, ',', &rest)))
			return bit;
	}
	return 0;
}
