/* SPDX-License-Identifier: MIT */
/* The command diff. It prints each line of GET /changes?diff as it arrives. In a store with shards,
 * it asks each shard that owns keys with the prefix, one after the other. */
#include <inttypes.h>
#include <stdio.h>

#include "app/client/history_lines.h"
#include "app/command.h"
#include "app/history/json_parts.h"
#include "app/history/line_diff.h"
#include "app/import/stored_keys.h"
#include "app/options/console.h"
#include "app/shards/fan_out.h"
#include "base/number.h"
#include "change/feed_line.h"

/* The old or the new version of a key. */
struct version {
	struct ary_bytes json;
	struct ary_reply members; /* none if the key is missing */
	uint64_t size;
	bool exists;
};

struct diff {
	const struct ary_config *config;
	struct ary_buf text;
	bool has_failed; /* the reason is printed */
};

static struct version read_version(struct ary_bytes line, const char *name)
{
	struct version version = {.json = ary_json_parts_member(line, name)};

	version.members = ary_reply_parse(version.json);
	version.exists = ary_reply_number(&version.members, "size", &version.size);
	return version;
}

static bool is_valid(const struct version *version)
{
	return version->exists || ary_bytes_equal(version->json, ary_bytes_of("null"));
}

/* Returns why the value of VERSION has no lines to show, or NULL. */
static const char *find_obstacle(const struct version *version)
{
	if (!version->exists)
		return NULL;
	if (strcmp(ary_reply_text(&version->members, "encoding", "identity"), "identity") != 0)
		return "encoded";
	if (ary_reply_has(&version->members, "value_b64"))
		return "binary";
	return ary_reply_has(&version->members, "value") ? NULL : "large";
}

static void print_kind(const struct version *version)
{
	const char *obstacle = find_obstacle(version);

	if (version->exists)
		printf("%s, %" PRIu64 " byte%s", obstacle != NULL ? obstacle : "text",
		       version->size, version->size == 1 ? "" : "s");
}

/* Whether both versions have the member NAME, with the same text. */
static bool share(const struct version *old, const struct version *new, const char *name)
{
	const char *text = ary_reply_text(&old->members, name, NULL);

	return text != NULL && ary_reply_has(&new->members, name) &&
	       strcmp(text, ary_reply_text(&new->members, name, "")) == 0;
}

/* Prints LINES, and escapes all control characters but their newlines and tabs. */
static void print_lines(struct ary_bytes lines)
{
	size_t start = 0;

	for (size_t i = 0; i < lines.size; i++) {
		if (lines.data[i] != '\n' && lines.data[i] != '\t')
			continue;
		ary_console_show((struct ary_bytes){lines.data + start, i - start});
		putchar(lines.data[i]);
		start = i + 1;
	}
}

/* False: out of memory. */
static bool print_values(const struct version *old, const struct version *new, struct ary_buf *text)
{
	if (share(old, new, "value") || share(old, new, "value_b64")) {
		printf("(the value is the same)\n");
		return true;
	}
	if (find_obstacle(old) != NULL || find_obstacle(new) != NULL) {
		printf("(not shown: ");
		print_kind(old);
		printf("%s", old->exists && new->exists ? " -> " : "");
		print_kind(new);
		printf(")\n");
		return true;
	}
	text->size = 0;
	if (!ary_line_diff_append(ary_bytes_of(ary_reply_text(&old->members, "value", "")),
				  ary_bytes_of(ary_reply_text(&new->members, "value", "")), text))
		return false;
	print_lines(ary_buf_view(text));
	return true;
}

/* The metadata is an object, so it stays JSON. */
static struct ary_bytes attribute_of(const struct version *version, const char *name)
{
	const struct ary_bytes json = ary_json_parts_member(version->json, name);
	const char *text = ary_reply_text(&version->members, name, json.size > 0 ? NULL : "none");

	return text != NULL ? ary_bytes_of(text) : json;
}

static void print_attributes(const struct version *old, const struct version *new)
{
	static const char *const names[] = {"type", "encoding", "expires", "meta"};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		const struct ary_bytes before = attribute_of(old, names[i]);
		const struct ary_bytes after = attribute_of(new, names[i]);

		if (ary_bytes_equal(before, after))
			continue;
		printf("(%s: ", names[i]);
		ary_console_show(before);
		printf(" -> ");
		ary_console_show(after);
		printf(")\n");
	}
}

/* False: out of memory. */
static bool print_key(struct diff *diff, struct ary_bytes key, const struct version *old,
		      const struct version *new)
{
	if (old->exists && new->exists)
		printf("changed  ");
	else
		printf("%s", old->exists ? "deleted  " : "added    ");
	ary_console_show(key);
	putchar('\n');
	if (!diff->config->diff_values)
		return true;
	if (old->exists && new->exists)
		print_attributes(old, new);
	return print_values(old, new, &diff->text);
}

static bool print_line(void *context, struct ary_bytes line)
{
	struct diff *diff = context;

	if (!ary_feed_line_is(line, "Diff"))
		return true;
	struct ary_reply members = ary_reply_parse(line);
	struct ary_buf storage = {.size = 0};
	struct ary_bytes key;
	struct version old = read_version(line, "old"), new = read_version(line, "new");

	diff->has_failed = !ary_stored_keys_read_name(&members, &storage, &key) ||
			   !is_valid(&old) || !is_valid(&new) || !print_key(diff, key, &old, &new);
	if (diff->has_failed)
		ary_warn("a line of the diff is malformed, or there is no memory for it");
	ary_reply_release(&old.members);
	ary_reply_release(&new.members);
	ary_reply_release(&members);
	ary_buf_release(&storage);
	/* The flush notes why a write has failed. */
	return !diff->has_failed && (ary_console_good() || ary_console_flush());
}

static enum ary_exit run_shards(struct diff *diff, uint64_t time_ms)
{
	const struct ary_history_lines_pass pass = {.kind = ARY_HISTORY_LINES_DIFF,
						    .time_ms = time_ms,
						    .visit = print_line,
						    .context = diff};
	struct ary_fan_out owners;
	enum ary_exit code = ary_fan_out_open(diff->config, &owners);

	for (size_t i = 0; i < owners.count && code != ARY_EXIT_STORE; i++) {
		struct ary_error err;
		enum ary_status status =
			ary_history_lines_read_shard(owners.shards[i], &pass, NULL, &err);

		if (status == ARY_CANCELLED)
			code = ARY_EXIT_STORE;
		else if (status != ARY_OK)
			code = ary_complain(ARY_EXIT_MISS, "%s", err.text);
	}
	ary_fan_out_close(&owners);
	return code;
}

enum ary_exit ary_cmd_diff(const struct ary_config *config)
{
	struct diff diff = {.config = config};
	struct ary_change mark = {.seq = 0};
	struct ary_point_in_time when;

	if (*config->at == '\0')
		return ary_complain(ARY_EXIT_USAGE,
				    "diff needs --at, such as --at 2h; 'aryavarth log' lists the "
				    "changes, and --at 42~ is just before revision 42");
	enum ary_exit code = ary_history_lines_parse("--at", config->at, &when);
	if (code != ARY_EXIT_OK)
		return code;
	if (!when.is_seq && ary_fan_out_is_needed(config, ary_bytes_of(config->prefix)))
		code = run_shards(&diff, when.number);
	else
		code = ary_history_lines_read(config, ARY_HISTORY_LINES_DIFF, print_line, &diff,
					      &mark);
	ary_buf_release(&diff.text);
	return ary_fan_out_judge(config, code, !when.is_seq && mark.elsewhere);
}
