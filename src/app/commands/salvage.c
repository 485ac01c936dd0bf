/* SPDX-License-Identifier: MIT */
/* The command salvage: copies the intact data of a damaged store to a new one, and lists the
 * losses. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "app/command.h"
#include "app/options/console.h"
#include "store/salvage/salvage.h"

/* Prints which seqs are missing, judging by the intact records before and after LOSS. */
static void print_missing(const struct ary_loss *loss)
{
	uint64_t first = loss->seq_after + 1;

	if (loss->seq_before == 0)
		printf("lines from seq %" PRIu64 " on may be lost\n", first);
	else if (loss->seq_before == first + 1)
		printf("seq %" PRIu64 " is lost\n", first);
	else if (loss->seq_before > first)
		printf("lines from seq %" PRIu64 " to %" PRIu64 " are lost\n", first,
		       loss->seq_before - 1);
	else
		puts("it is unknown which lines were there");
}

static void print_damage(const struct ary_loss *loss)
{
	if (loss->size > 0)
		printf("%" PRIu64 ".log: damaged from byte %" PRIu64 " to %" PRIu64 ": ",
		       loss->segment, loss->offset, loss->offset + loss->size - 1);
	else if (loss->is_gap)
		printf("%" PRIu64 ".log: lines are missing before byte %" PRIu64 ": ",
		       loss->segment, loss->offset);
	else
		printf("%" PRIu64 ".log: cut off at byte %" PRIu64 ": ", loss->segment,
		       loss->offset);
	print_missing(loss);
}

static void print_segments(const struct ary_loss *loss)
{
	printf("%" PRIu64 ".log", loss->segment);
	if (loss->segment_last > loss->segment)
		printf(" to %" PRIu64 ".log", loss->segment_last);
	printf(" %s missing", loss->segment_last > loss->segment ? "are" : "is");
	if (loss->is_unsure)
		printf(", unless %" PRIu64 ".log has replaced %s", loss->segment_last + 1,
		       loss->segment_last > loss->segment ? "them" : "it");
	printf(": ");
	print_missing(loss);
}

/* Prints the state that the key of a lost record has in the new store. */
static void print_key_now(const struct ary_loss *loss)
{
	if (loss->has_later)
		puts("; a later write of this key is there");
	else if (loss->seq_now > 0)
		printf("; the key now has its value of seq %" PRIu64 "\n", loss->seq_now);
	else
		puts("; the key now has no value");
}

/* Prints what is still legible of a lost record: its command, seq and key. */
static void print_line(const struct ary_loss *loss)
{
	const char *command = loss->command[0] != '\0' ? loss->command : "line";

	printf("  perhaps a %s", command);
	if (loss->seq > 0)
		printf(" with seq %" PRIu64, loss->seq);
	if (loss->key.size == 0) {
		putchar('\n');
		return;
	}
	printf(" of key ");
	ary_console_show(loss->key);
	print_key_now(loss);
}

static void print_value(const struct ary_loss *loss)
{
	printf("%" PRIu64 ".log: part %" PRIu64 " of the large value with seq %" PRIu64
	       " is lost, and so is the value of key ",
	       loss->segment, loss->part, loss->seq);
	ary_console_show(loss->key);
	print_key_now(loss);
}

static void print_loss(void *context, const struct ary_loss *loss)
{
	(void)context;
	ary_console_clear_progress();
	switch (loss->kind) {
	case ARY_LOSS_BYTES:
		print_damage(loss);
		break;
	case ARY_LOSS_SEGMENTS:
		print_segments(loss);
		break;
	case ARY_LOSS_LINE:
		print_line(loss);
		break;
	case ARY_LOSS_BATCH:
		printf("  the batch that ends with seq %" PRIu64
		       " may be incomplete; what is left of it was copied\n",
		       loss->seq);
		break;
	case ARY_LOSS_VALUE:
		print_value(loss);
		break;
	case ARY_LOSS_MISPLACED:
		printf("%" PRIu64 ".log: the lines from byte %" PRIu64 " to %" PRIu64
		       " do not belong there, and were not copied\n",
		       loss->segment, loss->offset, loss->offset + loss->size - 1);
		break;
	case ARY_LOSS_MIXED:
		printf("%" PRIu64 ".log and the other logs are of different times: keys that were "
		       "removed may be back\n",
		       loss->segment);
		break;
	}
}

static void show_progress(void *context, uint64_t done_bytes, uint64_t total_bytes)
{
	(void)context;
	ary_console_progress("reading the log", done_bytes, total_bytes);
}

/* Whether PATH is inside the directory DIR, judging only by the path strings. */
static bool is_below(const char *path, const char *dir)
{
	size_t size = strlen(dir);

	while (size > 1 && dir[size - 1] == '/')
		size--;
	return strncmp(path, dir, size) == 0 && path[size] == '/';
}

enum ary_exit ary_cmd_salvage(const struct ary_config *config)
{
	const struct ary_salvage_options options = {
		.env = ary_env_posix(),
		.path = config->arguments[0],
		.new_path = config->arguments[1],
		.rotate_bytes = config->rotate_bytes,
		.lost = print_loss,
		.progress = show_progress,
	};
	struct ary_salvage_report report;
	struct ary_error err;

	if (is_below(options.new_path, options.path))
		return ary_complain(ARY_EXIT_USAGE,
				    "NEW-DIR must not be in DIR, which is never changed");
	switch (ary_salvage_store(&options, &report, &err)) {
	case ARY_OK:
		break;
	case ARY_NOT_FOUND:
		return ary_complain(ARY_EXIT_STORE, "no store at %s", options.path);
	case ARY_EXISTS:
		return ary_complain(ARY_EXIT_USAGE, "%s", err.text);
	case ARY_LOCKED:
		return ary_complain(ARY_EXIT_STORE, "%s; stop it first", err.text);
	default:
		if (!report.is_begun)
			return ary_complain(ARY_EXIT_STORE, "%s", err.text);
		return ary_complain(ARY_EXIT_STORE,
				    "%s; %s is not complete, so remove it before you try again",
				    err.text, options.new_path);
	}
	ary_console_clear_progress();
	printf("lines %" PRIu64 "\nkeys %" PRIu64 "\nlosses %" PRIu64 "\n", report.lines,
	       report.keys, report.losses);
	if (report.losses == 0)
		return ARY_EXIT_OK;
	return ary_complain(ARY_EXIT_MISS,
			    "some data is lost, and %s has the rest; some keys may have an older "
			    "value now, and keys that were deleted may be back",
			    options.new_path);
}
