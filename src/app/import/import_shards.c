/* SPDX-License-Identifier: MIT */
/* An import into a store with shards. It works in rounds: lines are split by their owners
 * (app/shards/split.h) for a moment, and then each shard gets its spool as one request. So
 * temporary files stay small, and the lines of a pipe are applied soon after they arrive. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "app/formats/change_lines.h"
#include "app/import/import.h"
#include "app/options/console.h"
#include "app/shards/fan_out.h"
#include "app/shards/split.h"
#include "base/alloc.h"

enum {
	READ_BYTES = 64 * 1024,
	ROUND_MS = 1000, /* how long lines are split before they are sent */
	IDLE_MS = 100,	 /* a round also ends when the input is silent for this long */
};

/* What has become of the lines for one shard. */
struct outcome {
	uint64_t sets;
	uint64_t removes;
	bool has_lines;
	bool has_failed; /* the shard gets no more lines */
};

struct importing {
	struct ary_topology topology;
	struct ary_split split;
	struct outcome outcomes[ARY_TOPOLOGY_SHARDS_MAX + 1]; /* like the spools of `split` */
	bool has_failed;				      /* one of `outcomes` has */
	uint64_t conflicts;
	struct ary_import_source source;
	struct ary_importer *tally; /* validates and counts the changes of all shards together */
	struct ary_change_lines lines;
	uint64_t number;   /* of the line in which the current object begins */
	uint64_t begun_ms; /* of the round; 0: no line has come since the last one */
};

/* ---- Sending ---- */

/* Sends spool number I. Keys without a known owner go to the first shard, which proxies them, or
 * says why it cannot. */
static void send_spool(struct importing *importing, size_t i)
{
	struct ary_topology *topology = &importing->topology;
	struct ary_split_spool *spool = &importing->split.spools[i];
	struct outcome *outcome = &importing->outcomes[i];
	const struct ary_import_source lines = {.config = topology->config,
						.lines = &spool->lines,
						.is_repeatable = !spool->has_condition};
	struct ary_importer_report report;
	uint64_t number;

	outcome->has_lines = true;
	if (ary_import_send(&lines, &topology->shards[i < topology->count ? i : 0]->server,
			    &report) == ARY_OK) {
		outcome->sets += ary_import_sets(topology->config, &report);
		outcome->removes += report.removes;
		importing->conflicts += report.conflicts;
		return;
	}
	importing->has_failed = outcome->has_failed = true;
	number = ary_split_number(spool, report.line);
	if (number > 0)
		ary_import_source_locate(&importing->source, number, &report.error);
	ary_warn("%s; this shard %s, and it does no harm to run the command again",
		 report.error.text,
		 report.error.status == ARY_UNCERTAIN
			 ? "may have applied its lines or may still do so"
			 : "did not receive all its lines");
}

static enum ary_status end_round(struct importing *importing, struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	for (size_t i = 0; i <= importing->topology.count && status == ARY_OK; i++) {
		if (importing->split.spools[i].lines.size > 0 && !importing->outcomes[i].has_failed)
			send_spool(importing, i);
		status = ary_split_clear(&importing->split.spools[i], err);
	}
	importing->begun_ms = 0;
	return status;
}

static bool is_round_over(const struct importing *importing)
{
	return importing->begun_ms > 0 && ary_split_is_whole(&importing->split) &&
	       (ary_monotonic_ms(ary_env_posix()) - importing->begun_ms >= ROUND_MS ||
		ary_import_source_is_idle(&importing->source, IDLE_MS));
}

/* ---- Reading ---- */

/* Returns the error of the tally, if it has one, and sets `number` to its line. */
static enum ary_status check_tally(struct importing *importing, struct ary_error *err)
{
	struct ary_importer_report report;

	ary_importer_report(importing->tally, &report);
	if (report.error.status == ARY_OK)
		return ARY_OK;
	/* The tally counts objects, and an earlier one may have spanned several lines. */
	if (report.line < report.lines)
		importing->number = report.line;
	*err = report.error;
	return err->status;
}

/* Consumes the front of TEXT. If that ends an object, validates the object, and adds it to the
 * spool of its owner. */
static enum ary_status take_object(struct importing *importing, struct ary_bytes *text,
				   struct ary_error *err)
{
	enum ary_status status = ary_change_lines_next(&importing->lines, text, err);
	const struct ary_change *change = &importing->lines.change;
	const struct ary_bytes line = importing->lines.line;

	importing->number = importing->lines.lines_before + 1;
	if (status != ARY_OK || line.size == 0)
		return status;
	while (ary_importer_push_change(importing->tally, change) == ARY_IMPORTER_FULL)
		ary_importer_wait(importing->tally);
	status = check_tally(importing, err);
	/* A server lets a Reset delete any key only at the start of a request. */
	if (status == ARY_OK && change->op == ARY_CHANGE_RESET &&
	    ary_split_is_whole(&importing->split))
		status = end_round(importing, err);
	if (importing->begun_ms == 0)
		importing->begun_ms = ary_monotonic_ms(ary_env_posix());
	return status == ARY_OK
		       ? ary_split_add(&importing->split, change, line, importing->number, err)
		       : status;
}

static enum ary_status take_text(struct importing *importing, struct ary_bytes text,
				 struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	while (status == ARY_OK && text.size > 0)
		status = take_object(importing, &text, err);
	return status;
}

/* Checks that the input is complete. */
static enum ary_status take_end(struct importing *importing, struct ary_error *err)
{
	struct ary_bytes end = {.size = 0};
	enum ary_status status = take_object(importing, &end, err);

	if (status != ARY_OK)
		return status;
	importing->number--;
	while (ary_importer_finish(importing->tally) == ARY_IMPORTER_FULL)
		ary_importer_wait(importing->tally);
	status = check_tally(importing, err);
	return status == ARY_OK ? ary_split_end(&importing->split, err) : status;
}

/* Imports all lines but those of the last round. A pipe may never end, so it is left as soon as a
 * shard has failed (CANCELLED). Other errors are those of the input, and name its line. */
static enum ary_status read_all(struct importing *importing, struct ary_error *err)
{
	static uint8_t buffer[READ_BYTES];
	struct ary_import_source *source = &importing->source;
	uint64_t total = ary_import_source_size(source);
	enum ary_status status = ARY_OK;
	size_t got = 1;

	while (status == ARY_OK && got > 0) {
		status = is_round_over(importing) ? end_round(importing, err) : ARY_OK;
		if (status == ARY_OK && importing->has_failed && !importing->split.is_finite)
			status = ary_fail(err, ARY_CANCELLED, "the rest of the input was not read");
		if (status == ARY_OK)
			status = ary_import_source_read(source, buffer, sizeof(buffer), &got, err);
		if (status != ARY_OK)
			return status;
		status = got > 0 ? take_text(importing, (struct ary_bytes){buffer, got}, err)
				 : take_end(importing, err);
		ary_console_progress("importing", ary_import_source_offset(source), total);
	}
	if (status != ARY_OK)
		ary_import_source_locate(source, importing->number, err);
	return status;
}

/* ---- The command ---- */

static void print_outcomes(const struct importing *importing)
{
	const struct ary_topology *topology = &importing->topology;

	for (size_t i = 0; i <= topology->count; i++) {
		const struct outcome *outcome = &importing->outcomes[i];
		const char *name = i < topology->count ? ary_shard_name(topology->shards[i])
						       : "unknown";

		if (outcome->has_failed)
			printf("shard %s failed\n", name);
		else if (outcome->has_lines)
			printf("shard %s sets %" PRIu64 " removes %" PRIu64 "\n", name,
			       outcome->sets, outcome->removes);
	}
}

static enum ary_exit import_all(struct importing *importing, struct ary_importer_report *report)
{
	struct ary_error err, late;
	enum ary_status status = read_all(importing, &err);
	/* Send the lines before a bad one, unless they wait for a Mark. */
	bool is_sent = (status == ARY_OK || ary_split_is_whole(&importing->split)) &&
		       end_round(importing, status == ARY_OK ? &err : &late) == ARY_OK;

	ary_console_clear_progress();
	print_outcomes(importing);
	if (status != ARY_OK)
		*report = (struct ary_importer_report){.error = err, .line = importing->number};
	if (status == ARY_CANCELLED)
		return ary_complain(ARY_EXIT_MISS, "%s", err.text);
	if (status != ARY_OK || !is_sent)
		return ary_complain(ARY_EXIT_STORE, "%s; %s", err.text,
				    is_sent && !importing->has_failed
					    ? "the lines before it were applied"
					    : "some lines before it may have been applied");
	ary_importer_report(importing->tally, report);
	report->lines = importing->number;
	report->conflicts = importing->conflicts;
	return importing->has_failed ? ARY_EXIT_MISS : ARY_EXIT_OK;
}

enum ary_exit ary_import_shards(const struct ary_import_source *inputs,
				struct ary_importer_report *report)
{
	const struct ary_config *config = inputs->config;
	const struct ary_importer_options options = ary_import_options(inputs);
	struct importing *importing = ARY_NEW(struct importing);
	enum ary_exit code = ARY_EXIT_STORE;
	struct ary_error err;

	importing->source = *inputs;
	importing->split.topology = &importing->topology;
	importing->split.is_finite = ary_import_source_can_repeat(inputs);
	ary_topology_run(config, config->server, &importing->topology);
	if (ary_importer_open(&options, &importing->tally, &err) != ARY_OK)
		ary_warn("%s", err.text);
	else if (importing->topology.count > 0)
		code = import_all(importing, report);
	ary_importer_close(importing->tally);
	ary_import_source_close(&importing->source);
	ary_change_lines_release(&importing->lines);
	ary_split_release(&importing->split);
	ary_topology_close(&importing->topology);
	free(importing);
	return code;
}
