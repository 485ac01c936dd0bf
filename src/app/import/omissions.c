/* SPDX-License-Identifier: MIT */
#include "app/import/omissions.h"

#include <inttypes.h>
#include <stdio.h>

#include "app/options/console.h"
#include "base/number.h"

enum { NAMES_MAX = 100, LABEL_BYTES = 128, NAME_BYTES_MAX = 4096 };

static bool put(struct ary_index *index, struct ary_bytes key, const struct ary_entry *entry)
{
	struct ary_entry old;
	bool had;

	return ary_index_put(index, key, entry, &had, &old) == ARY_OK;
}

void ary_omissions_add(struct ary_omissions *omissions, const char *what, struct ary_bytes name)
{
	const struct ary_hash_secret secret = {.bytes = {0}};
	char label[LABEL_BYTES + NAME_BYTES_MAX]; /* a C string, and then NAME */
	struct ary_entry count;

	if (omissions->counts == NULL) {
		omissions->counts = ary_index_create(&secret);
		omissions->named = ary_index_create(&secret);
	}
	(void)snprintf(label, LABEL_BYTES, "aryavarth: not imported (%s)", what);
	name.size = (size_t)ary_min_u64(name.size, NAME_BYTES_MAX);
	if (name.size > 0)
		memcpy(label + strlen(label) + 1, name.data, name.size);

	const struct ary_bytes id = {(const uint8_t *)label, strlen(label) + 1 + name.size};
	if (ary_index_get(omissions->named, id, &count))
		return;
	if (!ary_index_get(omissions->counts, ary_bytes_of(what), &count))
		count = (struct ary_entry){.seq = 0};
	count.seq++;
	bool is_counted = put(omissions->counts, ary_bytes_of(what), &count);
	if (is_counted && count.seq > NAMES_MAX && !omissions->names_all)
		return;
	/* Without memory, the name may be printed again. */
	(void)put(omissions->named, id, &count);
	ary_console_name(label, name);
}

static bool print_count(void *context, struct ary_bytes what, const struct ary_entry *count)
{
	const bool *names_all = context;

	ary_warn("not imported in all: %" PRIu64 " (%.*s)%s", count->seq, (int)what.size,
		 (const char *)what.data,
		 count->seq > NAMES_MAX && !*names_all ? "; --dry-run names each" : "");
	return true;
}

void ary_omissions_print(const struct ary_omissions *omissions)
{
	const struct ary_key_range all = {.reverse = false};
	bool names_all = omissions->names_all;

	if (omissions->counts != NULL)
		ary_index_scan(omissions->counts, &all, print_count, &names_all);
}

void ary_omissions_release(struct ary_omissions *omissions)
{
	ary_index_destroy(omissions->counts);
	ary_index_destroy(omissions->named);
}
