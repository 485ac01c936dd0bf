/* SPDX-License-Identifier: MIT */
#include "app/formats/etcd.h"

#include "app/formats/json_entry.h"

/* The depths of the stream. */
enum { IN_RESPONSE = 1, IN_KVS };

/* What the current response has had so far. */
struct response {
	bool is_of_etcd;
	bool has_count; /* above 0 */
	bool has_key;
	bool has_value;
};

struct state {
	struct ary_json_entry entry;
	struct response response;
};

enum { KEY, VALUE, LEASE, CREATE_REVISION, MOD_REVISION, VERSION, FIELD_COUNT };

static const char *const names[FIELD_COUNT] = {"key",	       "value",	 "lease", "create_revision",
					       "mod_revision", "version"};

/* etcdctl leaves out a 0, and the HTTP gateway writes numbers as strings. */
static bool is_zero(struct ary_bytes json)
{
	return !ary_json_entry_has(json) || ary_json_entry_is(json, "0") ||
	       ary_json_entry_is(json, "\"0\"");
}

static void refuse_other_format(struct ary_json_stream *stream)
{
	ary_json_stream_refuse(
		stream, "not an export of etcd; make one with etcdctl get \"\" --prefix -w json");
}

static void read_pair(struct ary_json_entry *entry, struct response *response)
{
	struct ary_bytes fields[FIELD_COUNT] = {0};

	if (!ary_json_stream_load(&entry->stream) ||
	    !ary_json_entry_pick(entry, names, FIELD_COUNT, fields) ||
	    !ary_json_entry_base64(entry, "key", fields[KEY], &entry->key))
		return;
	response->has_key = true;
	/* etcd leaves out an empty value. */
	if (ary_json_entry_has(fields[VALUE])) {
		response->has_value = true;
		if (!ary_json_entry_base64(entry, "value", fields[VALUE], &entry->value))
			return;
	}
	if (is_zero(fields[LEASE]))
		ary_json_entry_yield(entry,
				     &(struct ary_change){.value = ary_buf_view(&entry->value)});
	else
		ary_reader_skip(entry->stream.reader, "keys with a lease",
				ary_buf_view(&entry->key));
}

static void read_member(struct ary_json_entry *entry, struct response *response)
{
	struct ary_json_stream *stream = &entry->stream;

	if (!ary_json_entry_text(entry, "name", ary_buf_view(&stream->name), &entry->key))
		return;
	const struct ary_bytes name = ary_buf_view(&entry->key);
	if (ary_json_entry_is(name, "kvs")) {
		response->is_of_etcd = true;
		if (!ary_json_stream_enter(stream, '[') && ary_json_stream_load(stream))
			refuse_other_format(stream);
		return;
	}
	if (!ary_json_stream_load(stream))
		return;
	const struct ary_bytes json = ary_buf_view(&stream->value);
	if (ary_json_entry_is(name, "header"))
		response->is_of_etcd = true;
	else if (ary_json_entry_is(name, "count"))
		response->has_count = !is_zero(json);
	else if (!ary_json_entry_is(name, "more"))
		ary_json_entry_omit(entry, "unknown fields");
	else if (!ary_json_entry_is(json, "false"))
		ary_json_stream_refuse(
			stream,
			"the export is incomplete (\"more\"); export again without --limit");
}

static void end_response(struct ary_json_stream *stream, struct response *response)
{
	if (!response->is_of_etcd || (response->has_count && !response->has_key))
		refuse_other_format(stream);
	else if (response->has_key && !response->has_value)
		ary_json_stream_refuse(
			stream,
			"the export has no values; export again without --keys-only, or if all "
			"values are empty, add them with jq '.kvs[].value = \"\"'");
	*response = (struct response){0};
}

static void advance(struct ary_json_entry *entry)
{
	struct ary_json_stream *stream = &entry->stream;
	struct state *state = stream->reader->state;
	const unsigned depth = stream->depth;

	/* Without -w json, etcdctl prints a key first. Its slash must not begin a comment. */
	if (stream->roots == 0 && ary_json_stream_take(stream, "/"))
		refuse_other_format(stream);
	if (!ary_json_stream_next(stream)) {
		if (depth == IN_RESPONSE)
			end_response(stream, &state->response);
	} else if (depth == IN_KVS) {
		read_pair(entry, &state->response);
	} else if (depth == IN_RESPONSE) {
		read_member(entry, &state->response);
	} else if (!ary_json_stream_enter(stream, '{')) {
		refuse_other_format(stream);
	}
}

static enum ary_status step(struct ary_reader *reader, struct ary_error *err)
{
	return ary_json_entry_step(reader, advance, err);
}

const struct ary_format *ary_etcd_format(void)
{
	static const struct ary_format format = {
		.name = "etcd",
		.state_bytes = sizeof(struct state),
		.step = step,
		.release = ary_json_entry_release,
	};

	return &format;
}
