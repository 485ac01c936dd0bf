/* SPDX-License-Identifier: MIT */
#include "app/history/log_pages.h"

#include "app/history/json_parts.h"
#include "app/import/stored_keys.h"
#include "app/options/console.h"
#include "base/number.h"

enum { PAGE_CHANGES = 1000 };

/* What a reason of `partial` means. A message continues with the prefix and the time, if the reason
 * has them. */
static const struct {
	const char *reason;
	const char *text;
} explanations[] = {
	{"retention", "older changes are not kept"},
	{"excepted", "--history-except has dropped changes"},
	{"restored", "the store was restored, and a backup has no history"},
	{"moved", "keys have come from another shard, without their history"},
	{"permission", "the token may write only some of these keys, and sees only their changes"},
	{"elsewhere", "other shards own some of these keys; to ask them all, log needs the "
		      "permission stats, --server, and no revision in --since or --until"},
};

static enum ary_status refuse_page(const struct ary_log_pages *pages, struct ary_error *err)
{
	return ary_fail(err, ARY_CORRUPT, "%.100s: the response is not a page of the log",
			pages->remote.server.url.base);
}

static bool has_reason(const struct ary_log_pages *pages, struct ary_bytes reason)
{
	for (struct ary_bytes known = ary_buf_view(&pages->reasons); known.size > 0;)
		if (ary_bytes_equal(ary_json_parts_next(&known), reason))
			return true;
	return false;
}

static bool note_reasons(struct ary_log_pages *pages, struct ary_bytes page)
{
	struct ary_bytes reasons = ary_json_parts_of(ary_json_parts_member(page, "partial"));

	while (reasons.size > 0) {
		const struct ary_bytes reason = ary_json_parts_next(&reasons);

		if (!has_reason(pages, reason) && !(ary_buf_append(&pages->reasons, reason) &&
						    ary_buf_printf(&pages->reasons, ",")))
			return false;
	}
	return true;
}

static void measure_writers(struct ary_log_pages *pages)
{
	for (struct ary_bytes changes = pages->unread; changes.size > 0;) {
		const size_t quoted =
			ary_json_parts_member(ary_json_parts_next(&changes), "by").size;

		if (quoted > pages->writer_bytes_max + 2)
			pages->writer_bytes_max = quoted - 2;
	}
}

static enum ary_status take_page(struct ary_log_pages *pages, struct ary_error *err)
{
	const struct ary_bytes page = ary_buf_view(&pages->remote.page);
	const struct ary_bytes changes = ary_json_parts_member(page, "changes");
	struct ary_reply members = ary_reply_parse(page);
	const bool is_page = ary_reply_has(&members, "next") &&
			     ary_bytes_start_with(changes, ary_bytes_of("["));

	pages->next.size = 0;
	const bool fits =
		ary_buf_append(&pages->next, ary_bytes_of(ary_reply_text(&members, "next", "")));
	ary_reply_release(&members);
	if (!is_page)
		return refuse_page(pages, err);
	if (!fits || !note_reasons(pages, page))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a page of the log");
	pages->is_last_page = pages->next.size == 0;
	pages->unread = ary_json_parts_of(changes);
	measure_writers(pages);
	return ARY_OK;
}

static void add_given(struct ary_connection *remote, const char *name, struct ary_bytes value)
{
	if (value.size > 0)
		ary_connection_add(remote, name, value);
}

static enum ary_status fetch_page(struct ary_log_pages *pages, uint64_t wanted,
				  struct ary_error *err)
{
	struct ary_connection *remote = &pages->remote;
	const struct ary_config *config = remote->server.config;
	struct ary_transfer_request request = {.method = ARY_GET};

	add_given(remote, "prefix", ary_bytes_of(config->prefix));
	add_given(remote, "since", ary_bytes_of(config->since));
	add_given(remote, "until", ary_bytes_of(config->until));
	add_given(remote, "by", ary_bytes_of(config->by));
	add_given(remote, "include", ary_bytes_of(config->log_values ? "value" : ""));
	add_given(remote, "next", ary_buf_view(&pages->next));
	ary_connection_add_number(remote, "limit", (int64_t)ary_min_u64(wanted, PAGE_CHANGES));
	ary_connection_collect(remote, &request);
	enum ary_status status = ary_connection_request(remote, "/history", &request, err);
	return status == ARY_OK ? take_page(pages, err) : status;
}

enum ary_status ary_log_pages_advance(struct ary_log_pages *pages, uint64_t wanted,
				      struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	ary_reply_release(&pages->change);
	pages->json.size = 0;
	/* People see each page at once, and a closed pipe ends the search. */
	while (status == ARY_OK && pages->unread.size == 0 && !pages->is_last_page &&
	       ary_console_flush())
		status = fetch_page(pages, wanted, err);
	if (status != ARY_OK || pages->unread.size == 0)
		return status;
	const struct ary_bytes json = ary_json_parts_next(&pages->unread);
	pages->change = ary_reply_parse(json);
	if (!ary_reply_number(&pages->change, "seq", &pages->seq))
		return refuse_page(pages, err);
	pages->time_ms = ary_stored_keys_read_time(&pages->change, "modified");
	pages->json = json;
	return ARY_OK;
}

enum ary_exit ary_log_pages_report(const struct ary_log_pages *pages, struct ary_error *err)
{
	const struct ary_connection *remote = &pages->remote;

	if (remote->transfer.status == 404 && remote->transfer.reply.is_problem)
		return ary_complain(
			ARY_EXIT_STORE,
			"%.100s: the server lacks the log of a prefix; upgrade the "
			"server, or ask for one key with 'aryavarth get --versions KEY'",
			remote->server.url.base);
	return ary_connection_report(remote, NULL, err);
}

static const char *explain(const char *reason)
{
	for (size_t i = 0; i < sizeof(explanations) / sizeof(explanations[0]); i++)
		if (strcmp(explanations[i].reason, reason) == 0)
			return explanations[i].text;
	return reason;
}

static void warn_of(const struct ary_reply *gap, const char *shard)
{
	const char *since = ary_reply_text(gap, "since", "");
	struct ary_buf storage = {.size = 0};
	struct ary_bytes prefix;

	if (!ary_stored_keys_read_bytes(gap, "prefix", &storage, &prefix))
		prefix = ary_bytes_of("");
	ary_warn("%s%sthe %s%s%.*s%s %s%s: %s", shard != NULL ? shard : "",
		 shard != NULL ? ": " : "", *since != '\0' ? "history" : "log",
		 prefix.size > 0 ? " of '" : "", (int)prefix.size, (const char *)prefix.data,
		 prefix.size > 0 ? "'" : "", *since != '\0' ? "begins at " : "is partial", since,
		 explain(ary_reply_text(gap, "reason", "")));
	ary_buf_release(&storage);
}

bool ary_log_pages_warn(const struct ary_log_pages *pages, const char *shard, uint64_t from_ms)
{
	bool lacks_shards = false;

	for (struct ary_bytes reasons = ary_buf_view(&pages->reasons); reasons.size > 0;) {
		struct ary_reply gap = ary_reply_parse(ary_json_parts_next(&reasons));
		const bool is_elsewhere = strcmp(ary_reply_text(&gap, "reason", ""), "elsewhere") ==
					  0;
		const uint64_t end_ms = ary_stored_keys_read_time(&gap, "since");

		if (is_elsewhere ? shard == NULL : end_ms == 0 || end_ms >= from_ms)
			warn_of(&gap, shard);
		lacks_shards = lacks_shards || (is_elsewhere && shard == NULL);
		ary_reply_release(&gap);
	}
	return lacks_shards;
}

void ary_log_pages_close(struct ary_log_pages *pages)
{
	ary_reply_release(&pages->change);
	ary_buf_release(&pages->next);
	ary_buf_release(&pages->reasons);
	ary_connection_close(&pages->remote);
}
