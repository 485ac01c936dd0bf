/* SPDX-License-Identifier: MIT */
/* The command log. It is a k-way merge, by time, of the logs of all shards that own keys with the
 * prefix. The changes of one shard keep the order of their revisions. */
#include <inttypes.h>
#include <stdio.h>

#include "api/message/date.h"
#include "app/client/history_lines.h"
#include "app/commands/multiget.h"
#include "app/history/log_pages.h"
#include "app/import/stored_keys.h"
#include "app/options/console.h"
#include "app/shards/fan_out.h"
#include "base/alloc.h"
#include "base/number.h"
#include "log/json_string.h"

/* A longer name does not widen the column of all writers. */
enum { WRITER_COLUMNS_MAX = 24 };

struct log {
	const struct ary_config *config;
	struct ary_fan_out *owners; /* NULL: only the store of `config` is asked */
	struct ary_log_pages *sources;
	size_t count;
	uint64_t left;	     /* changes until --limit */
	uint64_t oldest_ms;  /* of the last change that was printed */
	bool has_left_out;   /* a large value */
	enum ary_exit code;  /* the reason of a failure is printed */
	struct ary_buf text; /* a decoded name, or the start of a JSON line */
	/* The widths of the columns. They only grow. */
	int shard_columns;
	int seq_columns;
	size_t writer_columns;
};

/* NULL: the output does not name shards. */
static const char *shard_of(const struct log *log, size_t i)
{
	return log->count > 1 ? ary_shard_name(log->owners->shards[i]) : NULL;
}

static const char *verb_of(const struct ary_reply *change)
{
	const char *cmd = ary_reply_text(change, "cmd", "");

	if (strcmp(cmd, "Set") == 0)
		return "set";
	return strcmp(cmd, "Rm") == 0 ? "delete" : "expire";
}

static void print_writer(struct log *log, const struct ary_reply *change)
{
	struct ary_bytes writer;

	if (!ary_stored_keys_read_bytes(change, "by", &log->text, &writer))
		writer = ary_bytes_of("-");
	ary_console_show(writer);
	printf("%*s", (int)(log->writer_columns - ary_min_u64(writer.size, log->writer_columns)),
	       "");
}

/* False: out of memory. */
static bool print_row(struct log *log, const struct ary_log_pages *source, const char *shard)
{
	char time[ARY_DATE_RFC3339_BYTES];
	struct ary_bytes key;

	if (shard != NULL) {
		ary_console_show(ary_bytes_of(shard));
		printf("%*s  ", log->shard_columns - (int)strlen(shard), "");
	}
	ary_date_format_rfc3339(ary_min_u64(source->time_ms, ARY_DATE_MS_MAX), time);
	printf("%*" PRIu64 "  %.19sZ  ", log->seq_columns, source->seq, time);
	print_writer(log, &source->change);
	printf("  %-6s  ", verb_of(&source->change));
	if (!ary_stored_keys_read_name(&source->change, &log->text, &key))
		return false;
	if (log->config->log_values && ary_reply_has(&source->change, "size")) {
		ary_multiget_print_row(key, &source->change);
	} else {
		ary_console_show(key);
		putchar('\n');
	}
	return true;
}

/* False: out of memory. */
static bool print_json(struct log *log, const struct ary_log_pages *source, const char *shard)
{
	const struct ary_reply *change = &source->change;
	struct ary_buf *start = &log->text;

	start->size = 0;
	if (!ary_buf_printf(start, "{") ||
	    (shard != NULL &&
	     !(ary_json_string_append_member(start, "shard", ary_bytes_of(shard)) &&
	       ary_buf_printf(start, ","))))
		return false;
	ary_console_write(ary_buf_view(start));
	ary_console_write(ary_bytes_skip(source->json, 1));
	ary_console_write(ary_bytes_of("\n"));
	if (log->config->log_values && ary_reply_has(change, "size") &&
	    !ary_reply_has(change, "value") && !ary_reply_has(change, "value_b64"))
		log->has_left_out = true;
	return true;
}

/* A shard that fails costs only its own changes. */
static void advance(struct log *log, size_t i)
{
	struct ary_log_pages *source = &log->sources[i];
	struct ary_error err;

	if (ary_log_pages_advance(source, log->left, &err) != ARY_OK) {
		enum ary_exit code = ary_log_pages_report(source, &err);

		log->code = log->owners != NULL ? ARY_EXIT_MISS : code;
		return;
	}
	const int digits = snprintf(NULL, 0, "%" PRIu64, source->seq);
	if (digits > log->seq_columns)
		log->seq_columns = digits;
	log->writer_columns =
		(size_t)ary_min_u64(ary_max_u64(log->writer_columns, source->writer_bytes_max),
				    WRITER_COLUMNS_MAX);
}

/* Returns the source with the newest change, or `count` if all have ended. */
static size_t find_newest(const struct log *log)
{
	size_t newest = log->count;

	for (size_t i = 0; i < log->count; i++)
		if (log->sources[i].json.size > 0 &&
		    (newest == log->count ||
		     log->sources[i].time_ms > log->sources[newest].time_ms))
			newest = i;
	return newest;
}

/* False: the output has failed. */
static bool print_changes(struct log *log)
{
	for (size_t i = 0; i < log->count; i++)
		advance(log, i);
	for (size_t i; log->left > 0 && (i = find_newest(log)) < log->count;) {
		const struct ary_log_pages *source = &log->sources[i];

		if (!(log->config->log_json ? print_json : print_row)(log, source,
								      shard_of(log, i))) {
			ary_warn("out of memory");
			return false;
		}
		log->oldest_ms = source->time_ms;
		if (!ary_console_good())
			break;
		if (--log->left > 0)
			advance(log, i);
	}
	return ary_console_flush();
}

/* Says what the output lacks. Returns whether that includes keys of other shards. */
static bool warn_of_gaps(struct log *log)
{
	const uint64_t from_ms = log->left == 0 ? log->oldest_ms : 0;
	bool lacks_shards = false;

	for (size_t i = 0; i < log->count; i++) {
		struct ary_error err;

		if (ary_log_pages_warn(&log->sources[i], shard_of(log, i), from_ms))
			lacks_shards = true;
		if (log->code == ARY_EXIT_OK && log->owners != NULL &&
		    ary_shard_check_unmoved(log->owners->shards[i], &err) != ARY_OK)
			log->code = ary_complain(ARY_EXIT_MISS, "%s", err.text);
	}
	if (log->has_left_out)
		ary_warn("large values are left out; 'aryavarth get --at REVISION KEY' prints one");
	if (log->count > 1 && log->oldest_ms > 0 && !log->config->log_json)
		ary_warn(
			"each line begins with its shard, and a revision holds only there: give "
			"diff and undo a time before the change, or --server SHARD and a revision");
	return lacks_shards;
}

/* HAS_REVISION: the range is for one shard. Closes the sources of LOG. */
static enum ary_exit run(struct log *log, bool has_revision)
{
	bool lacks_shards = false;

	if (log->code != ARY_EXIT_STORE && print_changes(log))
		lacks_shards = warn_of_gaps(log);
	else
		log->code = ARY_EXIT_STORE;
	for (size_t i = 0; i < log->count; i++)
		ary_log_pages_close(&log->sources[i]);
	ary_buf_release(&log->text);
	return ary_fan_out_judge(log->config, log->code, lacks_shards && !has_revision);
}

static void open_shards(struct log *log)
{
	const struct ary_fan_out *owners = log->owners;

	for (; log->code != ARY_EXIT_STORE && log->count < owners->count; log->count++) {
		const struct ary_shard_client *shard = owners->shards[log->count];
		const int columns = (int)strlen(ary_shard_name(shard));
		struct ary_error err;

		if (ary_endpoint_copy(&shard->server, &log->sources[log->count].remote.server,
				      &err) != ARY_OK) {
			log->code = ary_complain(ARY_EXIT_STORE, "%s", err.text);
			return;
		}
		if (columns > log->shard_columns)
			log->shard_columns = columns;
	}
}

static enum ary_exit run_shards(struct log log)
{
	struct ary_fan_out owners;

	log.owners = &owners;
	log.code = ary_fan_out_open(log.config, &owners);
	log.sources = ary_alloc((owners.count + 1) * sizeof(*log.sources));
	open_shards(&log);
	enum ary_exit code = run(&log, false);
	free(log.sources);
	ary_fan_out_close(&owners);
	return code;
}

enum ary_exit ary_cmd_log(const struct ary_config *config)
{
	struct log log = {.config = config,
			  .left = config->log_limit > 0 ? config->log_limit : UINT64_MAX,
			  .writer_columns = 1};
	struct ary_point_in_time since = {.is_seq = false}, until = {.is_seq = false};
	struct ary_log_pages pages = {.seq = 0};
	enum ary_exit code = ARY_EXIT_OK;

	if (*config->since != '\0')
		code = ary_history_lines_parse("--since", config->since, &since);
	if (code == ARY_EXIT_OK && *config->until != '\0')
		code = ary_history_lines_parse("--until", config->until, &until);
	if (code != ARY_EXIT_OK)
		return code;
	/* Each shard counts its own revisions, so a revision is for one shard. */
	const bool has_revision = since.is_seq || until.is_seq;
	if (!has_revision && ary_fan_out_is_needed(config, ary_bytes_of(config->prefix)))
		return run_shards(log);
	code = ary_connection_open(config, ARY_LOCAL_READ, &pages.remote);
	if (code != ARY_EXIT_OK)
		return code;
	log.sources = &pages;
	log.count = 1;
	return run(&log, has_revision);
}
