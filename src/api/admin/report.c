/* SPDX-License-Identifier: MIT */
#include "api/admin/report.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "api/message/date.h"
#include "api/message/problem.h"
#include "base/base64.h"
#include "base/number.h"

/* A bound for durations: longer than any server runs, and still exact in a double. */
static const double MS_MAX = 1e15;

/* A numeric field of a report: its name in JSON, and its offset in the struct. */
struct stat_field {
	const char *name;
	size_t offset;
};

#define STAT_FIELD(type, field) { #field, offsetof(struct type, field) }

static const struct stat_field stats_fields[] = {
	STAT_FIELD(ary_stats, store),
	STAT_FIELD(ary_stats, keys),
	STAT_FIELD(ary_stats, keys_with_expiry),
	STAT_FIELD(ary_stats, logs),
	STAT_FIELD(ary_stats, log_bytes),
	STAT_FIELD(ary_stats, live_bytes),
	STAT_FIELD(ary_stats, stale_bytes),
	STAT_FIELD(ary_stats, seq),
	STAT_FIELD(ary_stats, index_bytes),
	STAT_FIELD(ary_stats, disk_free_bytes),
	STAT_FIELD(ary_stats, disk_reserve_bytes),
	STAT_FIELD(ary_stats, history_bytes),
	STAT_FIELD(ary_stats, reads),
	STAT_FIELD(ary_stats, sets),
	STAT_FIELD(ary_stats, removes),
	STAT_FIELD(ary_stats, expired),
	STAT_FIELD(ary_stats, cache_bytes),
	STAT_FIELD(ary_stats, evicted),
	STAT_FIELD(ary_stats, cache_waits),
	STAT_FIELD(ary_stats, groups),
	STAT_FIELD(ary_stats, syncs),
	STAT_FIELD(ary_stats, appended_bytes),
	STAT_FIELD(ary_stats, queue_bytes),
	STAT_FIELD(ary_stats, recovered_records),
	STAT_FIELD(ary_stats, recovered_torn_bytes),
	{NULL, 0},
};

static const struct stat_field memory_fields[] = {
	STAT_FIELD(ary_stats, memory_limit_bytes),
	STAT_FIELD(ary_stats, memory_keys_bytes),
	STAT_FIELD(ary_stats, memory_keys_bytes_max),
	{NULL, 0},
};

static const struct stat_field compaction_fields[] = {
	STAT_FIELD(ary_compaction_report, logs_before),
	STAT_FIELD(ary_compaction_report, logs_after),
	STAT_FIELD(ary_compaction_report, bytes_before),
	STAT_FIELD(ary_compaction_report, bytes_after),
	STAT_FIELD(ary_compaction_report, selected_logs),
	STAT_FIELD(ary_compaction_report, selected_bytes),
	STAT_FIELD(ary_compaction_report, scanned_bytes),
	STAT_FIELD(ary_compaction_report, written_bytes),
	STAT_FIELD(ary_compaction_report, records_kept),
	STAT_FIELD(ary_compaction_report, records_dropped),
	{NULL, 0},
};

/* ---- Writing ---- */

static void add_fields(json_t **root, const struct stat_field *field, const void *report)
{
	for (; field->name != NULL; field++) {
		uint64_t number;

		memcpy(&number, (const char *)report + field->offset, sizeof(number));
		ary_json_number(root, field->name, number);
	}
}

static void add_seconds(json_t **root, const char *name, uint64_t ms)
{
	ary_json_set(root, name, json_real((double)ms / 1000.0));
}

/* Adds the time at which the retained history begins; JSON null if the history is complete. */
static void add_history_since(json_t **root, const struct ary_stats *stats)
{
	char text[ARY_DATE_RFC3339_BYTES];

	ary_date_format_rfc3339(ary_min_u64(stats->history_since_ms, ARY_DATE_MS_MAX), text);
	ary_json_set(root, "history_since",
		     stats->history_since > 0 ? json_string(text) : json_null());
}

void ary_report_write_stats(struct ary_response *response, const char *version,
			    const struct ary_stats *stats, const struct ary_report_server *server)
{
	json_t *root = json_object();

	ary_json_set(&root, "version", json_string(version));
	ary_json_set(&root, "durability", json_string(ary_durability_name(stats->durability)));
	add_fields(&root, stats_fields, stats);
	add_history_since(&root, stats);
	if (server != NULL && server->has_history)
		ary_json_set(&root, "history_dropped_early", json_boolean(stats->is_history_short));
	if (server != NULL && server->has_memory)
		add_fields(&root, memory_fields, stats);
	add_seconds(&root, "recovery_seconds", stats->recovery_ms);
	if (server != NULL)
		ary_json_number(&root, "flight_bytes", server->flight_bytes);
	if (server != NULL && server->has_traffic)
		ary_json_set(&root, "traffic", server->traffic);
	if (server != NULL && server->has_issuers)
		ary_json_set(&root, "jwt", server->jwt);
	ary_json_set(&root, "read_only", json_boolean(stats->read_only));
	ary_json_set(&root, "disk_full", json_boolean(stats->disk_full));
	if (stats->read_only)
		ary_json_text(&root, "fault", stats->fault.text);
	ary_respond_json(response, 200, ARY_TYPE_JSON, root);
	ary_response_constant(response, "Cache-Control", "no-store");
}

static void add_outcome(json_t **root, const struct ary_compaction_report *report)
{
	uint64_t reclaimed = report->bytes_before > report->bytes_after
				     ? report->bytes_before - report->bytes_after
				     : 0;
	const char *result = "ok";

	if (report->status != ARY_OK) {
		result = ary_problem(ary_problem_of(report->status))->slug;
		ary_json_text(root, "error", report->error.text);
	} else {
		ary_json_number(root, "reclaimed_bytes", reclaimed);
	}
	ary_json_set(root, "result", json_string(result));
}

void ary_report_write_compaction(struct ary_response *response, unsigned status,
				 const struct ary_compaction_report *report)
{
	bool running = report->state == ARY_COMPACTION_RUNNING;
	json_t *root = json_object();

	ary_json_set(&root, "state", json_string(running ? "running" : "idle"));
	ary_json_number(&root, "run", report->run);
	ary_json_number(&root, "runs", report->runs);
	ary_json_set(&root, "full", json_boolean(report->full));
	add_fields(&root, compaction_fields, report);
	add_seconds(&root, "duration_seconds", report->duration_ms);
	if (!running && report->runs > 0)
		add_outcome(&root, report);
	ary_respond_json(response, status, ARY_TYPE_JSON, root);
	ary_response_constant(response, "Cache-Control", "no-store");
}

/* ---- Parsing ---- */

static uint64_t number_of(const struct ary_reply *reply, const char *name)
{
	uint64_t number;

	return ary_reply_number(reply, name, &number) ? number : 0;
}

static void read_fields(const struct ary_reply *reply, const struct stat_field *field, void *report)
{
	for (; field->name != NULL; field++) {
		uint64_t number = number_of(reply, field->name);

		memcpy((char *)report + field->offset, &number, sizeof(number));
	}
}

/* Reads the field NAME of REPLY, a number of seconds with a fraction, and returns it in
 * milliseconds. */
static uint64_t ms_of(const struct ary_reply *reply, const char *name)
{
	double ms = json_number_value(json_object_get(reply->root, name)) * 1000;

	return ms > 0 && ms < MS_MAX ? (uint64_t)(ms + 0.5) : 0;
}

/* CORRUPT unless REPLY is a JSON object, and HAS_CONTENT. CONTENT names what it would lack. */
static enum ary_status check_report(const struct ary_reply *reply, bool has_content,
				    const char *content, struct ary_error *err)
{
	if (!json_is_object(reply->root))
		return ary_fail(err, ARY_CORRUPT, "the response is not a JSON object");
	return has_content ? ARY_OK : ary_fail(err, ARY_CORRUPT, "the response has no %s", content);
}

/* Reads the result of the compaction that REPLY reports. A running compaction has no result. */
static void read_outcome(const struct ary_reply *reply, struct ary_compaction_report *report)
{
	const char *result = ary_reply_text(reply, "result", "");
	const char *text = ary_reply_text(reply, "error", "");
	enum ary_problem_kind kind;

	if (*result == '\0' || strcmp(result, "ok") == 0)
		return;
	report->status = ary_problem_find(ary_bytes_of(result), &kind) ? ary_problem_status(kind)
								       : ARY_IO;
	(void)ary_fail(&report->error, report->status, "%s", *text ? text : result);
}

enum ary_status ary_report_read_compaction(const struct ary_reply *reply,
					   struct ary_compaction_report *out, struct ary_error *err)
{
	const char *state = ary_reply_text(reply, "state", "");
	enum ary_status status = check_report(reply, *state != '\0', "state", err);

	if (status != ARY_OK)
		return status;
	bool running = strcmp(state, "running") == 0;
	*out = (struct ary_compaction_report){
		.state = running ? ARY_COMPACTION_RUNNING : ARY_COMPACTION_IDLE,
		.run = number_of(reply, "run"),
		.runs = number_of(reply, "runs"),
		.full = json_is_true(json_object_get(reply->root, "full")),
		.duration_ms = ms_of(reply, "duration_seconds"),
	};
	read_fields(reply, compaction_fields, out);
	read_outcome(reply, out);
	return ARY_OK;
}

enum ary_status ary_report_read_stats(const struct ary_reply *reply, struct ary_stats *out,
				      struct ary_error *err)
{
	enum ary_status status =
		check_report(reply, ary_reply_has(reply, "keys"), "statistics", err);

	if (status != ARY_OK)
		return status;
	*out = (struct ary_stats){
		.recovery_ms = ms_of(reply, "recovery_seconds"),
		.read_only = json_is_true(json_object_get(reply->root, "read_only")),
		.disk_full = json_is_true(json_object_get(reply->root, "disk_full")),
	};
	read_fields(reply, stats_fields, out);
	return ARY_OK;
}

static struct ary_bytes bytes_of(const json_t *text)
{
	return (struct ary_bytes){(const uint8_t *)json_string_value(text),
				  json_string_length(text)};
}

/* Decodes the key of OBJECT, one entry of a listing, into KEY, which is emptied first. */
static enum ary_status read_key(const json_t *object, struct ary_buf *key)
{
	const json_t *text = json_object_get(object, "key");
	const json_t *base64 = json_object_get(object, "key_b64");

	key->size = 0;
	if (json_is_string(text))
		return ary_buf_append(key, bytes_of(text)) ? ARY_OK : ARY_NO_MEMORY;
	if (json_is_string(base64))
		return ary_base64_decode(bytes_of(base64), key);
	return ARY_INVALID;
}

/* Parses LINE, one JSON line of a page of a key listing, and calls VISIT for its key. The page's
 * last line has no key: it sets *ENDED, and its continuation token, if any, goes to NEXT. */
static enum ary_status read_line(const struct ary_reply *line, ary_store_visit visit, void *context,
				 struct ary_buf *next, bool *ended)
{
	const json_t *token = json_object_get(line->root, "next");
	struct ary_buf key = {0};
	enum ary_status status;

	*ended = token != NULL;
	if (*ended && !json_is_string(token))
		return json_is_null(token) ? ARY_OK : ARY_INVALID;
	if (*ended)
		return ary_buf_append(next, bytes_of(token)) ? ARY_OK : ARY_NO_MEMORY;
	status = read_key(line->root, &key);
	if (status == ARY_OK && key.size == 0)
		status = ARY_INVALID;
	if (status == ARY_OK && !visit(context, ary_buf_view(&key), number_of(line, "seq")))
		status = ARY_CANCELLED;
	ary_buf_release(&key);
	return status;
}

enum ary_status ary_report_read_page(struct ary_bytes body, ary_store_visit visit, void *context,
				     struct ary_buf *next_out, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	bool ended = false;

	next_out->size = 0;
	while (status == ARY_OK && !ended && body.size > 0) {
		struct ary_reply line = ary_reply_parse(ary_bytes_cut(body, '\n', &body));

		status = read_line(&line, visit, context, next_out, &ended);
		ary_reply_release(&line);
	}
	if (status == ARY_NO_MEMORY)
		return ary_fail(err, status, "no memory for a page of keys");
	if (status == ARY_CANCELLED)
		return ary_fail(err, status, "no more keys are wanted");
	if (status != ARY_OK || !ended || body.size > 0)
		return ary_fail(err, ARY_CORRUPT, "the response is not a complete page of keys");
	return ARY_OK;
}

static bool append_json(struct ary_buf *out, const json_t *value)
{
	char *text = json_dumps(value, JSON_COMPACT);
	bool fits = text != NULL && ary_buf_append(out, ary_bytes_of(text)) &&
		    ary_buf_append(out, ary_bytes_of("\n"));

	free(text);
	return fits;
}

enum ary_status ary_report_read_versions(struct ary_bytes body, struct ary_buf *out,
					 struct ary_buf *next_out, struct ary_error *err)
{
	struct ary_reply page = ary_reply_parse(body);
	const json_t *versions = json_object_get(page.root, "versions");
	const json_t *next = json_object_get(page.root, "next");
	bool is_page = json_is_array(versions) && (json_is_null(next) || json_is_string(next));
	bool fits = true;

	next_out->size = 0;
	for (size_t i = 0; is_page && fits && i < json_array_size(versions); i++)
		fits = append_json(out, json_array_get(versions, i));
	if (fits && is_page && json_is_string(next))
		fits = ary_buf_append(next_out, bytes_of(next));
	ary_reply_release(&page);
	if (!fits)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the versions of a key");
	return is_page ? ARY_OK
		       : ary_fail(err, ARY_CORRUPT, "the response is not a page of versions");
}
