/* SPDX-License-Identifier: MIT */
#include "app/commands/list_values.h"

#include <inttypes.h>
#include <stdio.h>

#include "api/reply/reply.h"
#include "app/commands/multiget.h"
#include "app/options/console.h"
#include "base/base64.h"

static void print_row(struct ary_bytes key, const struct ary_reply *item)
{
	const char *text = ary_reply_text(item, "value", NULL);
	uint64_t size;

	ary_console_show(key);
	putchar('\t');
	if (text != NULL)
		ary_console_show(ary_bytes_of(text));
	else if (ary_reply_number(item, "size", &size))
		printf("(%s, %" PRIu64 " byte%s)",
		       ary_reply_has(item, "value_b64") ? "binary" : "large", size,
		       size == 1 ? "" : "s");
	ary_console_write(ary_bytes_of("\n"));
}

/* Prints ITEM, which was parsed from LINE. */
static bool print_item(struct ary_bytes line, const struct ary_reply *item, bool as_json)
{
	struct ary_bytes base64 = ary_bytes_of(ary_reply_text(item, "key_b64", ""));
	struct ary_bytes key = ary_bytes_of(ary_reply_text(item, "key", ""));
	struct ary_buf decoded = {.size = 0};

	if (base64.size > 0 && ary_base64_decode(base64, &decoded) == ARY_OK)
		key = ary_buf_view(&decoded);
	bool is_whole = key.size > 0;
	if (!is_whole)
		ary_warn("out of memory");
	else if (as_json)
		is_whole = ary_multiget_print_item(key, line, item) == ARY_EXIT_OK;
	else
		print_row(key, item);
	ary_buf_release(&decoded);
	return is_whole;
}

bool ary_list_values_print(struct ary_bytes lines, bool as_json)
{
	bool is_whole = true;

	while (lines.size > 0 && ary_console_good()) {
		struct ary_bytes line = ary_bytes_cut(lines, '\n', &lines);
		struct ary_reply item = ary_reply_parse(line);

		if (!ary_reply_has(&item, "next"))
			is_whole = print_item(line, &item, as_json) && is_whole;
		ary_reply_release(&item);
	}
	return is_whole;
}
