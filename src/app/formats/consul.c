/* SPDX-License-Identifier: MIT */
#include "app/formats/consul.h"

#include "app/formats/json_entry.h"
#include "base/number.h"
#include "log/meta.h"

enum { KEY, VALUE, FLAGS, NAMESPACE, PARTITION, SESSION, LOCKS, CREATED, MODIFIED, FIELD_COUNT };

static const char *const names[FIELD_COUNT] = {"key",	    "value",	   "flags",
					       "namespace", "partition",   "Session",
					       "LockIndex", "CreateIndex", "ModifyIndex"};

static bool read_flags(struct ary_json_entry *entry, struct ary_bytes json)
{
	uint64_t flags = 0;

	if (ary_json_entry_has(json) && !ary_parse_u64(json, &flags))
		return ary_json_stream_refuse(&entry->stream,
					      "field \"flags\" is not an unsigned 64-bit integer");
	return flags == 0 || ary_meta_add(&entry->meta, 0, ary_bytes_of("consul-flags"), json,
					  &entry->stream.error) == ARY_OK;
}

static void omit_unless_default(const struct ary_json_entry *entry, struct ary_bytes json,
				const char *what)
{
	if (ary_json_entry_has(json) && !ary_json_entry_is(json, "\"\"") &&
	    !ary_json_entry_is(json, "\"default\""))
		ary_json_entry_omit(entry, what);
}

/* Consul's web interface makes a folder as an empty key that ends with a slash. */
static bool is_folder(const struct ary_json_entry *entry)
{
	return entry->value.size == 0 && entry->meta.size == 0 && entry->key.size > 0 &&
	       entry->key.data[entry->key.size - 1] == '/';
}

static void advance(struct ary_json_entry *entry)
{
	struct ary_bytes fields[FIELD_COUNT] = {0};

	if (!ary_json_entry_load_record(entry) ||
	    !ary_json_entry_pick(entry, names, FIELD_COUNT, fields) ||
	    !ary_json_entry_text(entry, "key", fields[KEY], &entry->key) ||
	    !read_flags(entry, fields[FLAGS]))
		return;
	/* The HTTP API writes an empty value as null. */
	if (!ary_json_entry_is(fields[VALUE], "null") &&
	    !ary_json_entry_base64(entry, "value", fields[VALUE], &entry->value))
		return;
	if (is_folder(entry)) {
		ary_reader_skip(entry->stream.reader, "folder entries", ary_buf_view(&entry->key));
		return;
	}
	omit_unless_default(entry, fields[NAMESPACE], "namespaces of keys");
	omit_unless_default(entry, fields[PARTITION], "partitions of keys");
	omit_unless_default(entry, fields[SESSION], "locks on keys");
	ary_json_entry_yield(entry, &(struct ary_change){.value = ary_buf_view(&entry->value)});
}

static enum ary_status step(struct ary_reader *reader, struct ary_error *err)
{
	return ary_json_entry_step(reader, advance, err);
}

const struct ary_format *ary_consul_format(void)
{
	static const struct ary_format format = {
		.name = "consul",
		.state_bytes = sizeof(struct ary_json_entry),
		.step = step,
		.release = ary_json_entry_release,
	};

	return &format;
}
