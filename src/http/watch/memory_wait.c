/* SPDX-License-Identifier: MIT */
/* Decides which watchers wait for memory, and for how long. */
#include "base/diag.h"
#include "base/memory/clients.h"
#include "base/memory/memory.h"
#include "base/memory/pressure.h"
#include "base/memory/shortage.h"
#include "base/number.h"
#include "http/watch/watchers_private.h"

enum { WARNING_AFTER_MS = 1000, WARNING_INTERVAL_MS = 10 * 1000, PREEMPT_INTERVAL_MS = 250 };

/* Watchers may send, whatever else fills the room, while all sockets hold no more than this. */
enum { QUEUED_BYTES_MIN = 2 * 1024 * 1024 };

static bool are_sockets_full(void)
{
	return ary_clients_room() == 0 && ary_clients_queued_bytes() > QUEUED_BYTES_MIN;
}

/* With --connections-max, no stalled socket is reset, and a pause might never end. */
bool ary_watcher_may_send(const struct ary_watcher *watcher)
{
	if (!are_sockets_full() || ary_watcher_has_priority(watcher) ||
	    ary_memory_has_option(ARY_MEMORY_OPTION_CONNECTIONS))
		return true;
	ary_meter_check_soon();
	return !are_sockets_full();
}

bool ary_watchers_have_room(const struct ary_watchers *watchers)
{
	const struct ary_budget *flight_bytes = watchers->options.flight_bytes;

	return ary_budget_used(flight_bytes) == 0 ||
	       ary_budget_fits(flight_bytes, ary_min_u64(ARY_RECORD_LINE_BYTES_MAX,
							 ary_budget_max(flight_bytes) / 4));
}

bool ary_watcher_has_priority(const struct ary_watcher *watcher)
{
	const struct ary_prefixes *keys = ary_topic_keys(watcher->topic);

	return !watcher->follows && watcher->until_ms == 0 &&
	       (keys == NULL || ary_prefixes_contain(keys, ary_bytes_of("")));
}

/* Returns WATCHER's share of the buffered bytes that ary_watchers_preempt may free. */
static uint64_t preemptible_bytes(const struct ary_watcher *watcher)
{
	const struct ary_watch_chunk *chunk = watcher->chunk;

	return chunk == NULL || ary_watcher_has_priority(watcher)
		       ? 0
		       : chunk->charged_bytes / chunk->refs;
}

static bool has_stalled(const struct ary_watchers *watchers, const struct ary_watcher *watcher)
{
	return !watcher->awaits_room && watchers->now_ms - watcher->sent_ms >= ARY_METER_STALLED_MS;
}

void ary_watchers_preempt(struct ary_watchers *watchers, const struct ary_watcher *watcher)
{
	const struct ary_budget *flight_bytes = watchers->options.flight_bytes;
	const bool has_priority = ary_watcher_has_priority(watcher);
	uint64_t kept_bytes = ary_budget_max(flight_bytes) / 4, bytes = 0;
	struct ary_watcher *next;

	if (!has_priority) {
		if (!ary_budget_is_capped(flight_bytes) ||
		    watchers->now_ms < watchers->preempts_from_ms)
			return;
		watchers->preempts_from_ms = watchers->now_ms + PREEMPT_INTERVAL_MS;
	}
	for (const struct ary_watcher *slow = TAILQ_FIRST(&watchers->others); slow != NULL;
	     slow = TAILQ_NEXT(slow, link))
		bytes += preemptible_bytes(slow);
	for (struct ary_watcher *slow = TAILQ_FIRST(&watchers->others);
	     slow != NULL && bytes > kept_bytes &&
	     !(has_priority && ary_watchers_have_room(watchers));
	     slow = next) {
		uint64_t share = preemptible_bytes(slow);

		next = TAILQ_NEXT(slow, link);
		if (share == 0 || !(has_priority || has_stalled(watchers, slow)))
			continue;
		bytes = ary_less_u64(bytes, share);
		ary_watcher_destroy(watchers, slow, true);
		ary_shortage_note(ARY_SHORTAGE_EVICTION);
	}
}

bool ary_watch_awaits_memory(enum ary_status status)
{
	return status == ARY_NO_MEMORY && ary_pressure_applies();
}

void ary_watcher_note_starved(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	if (watcher->starved_ms == 0)
		watcher->starved_ms = watchers->now_ms;
	if (watchers->now_ms - watcher->starved_ms < WARNING_AFTER_MS ||
	    watchers->now_ms < watchers->warns_from_ms)
		return;
	watchers->warns_from_ms = watchers->now_ms + WARNING_INTERVAL_MS;
	/* As after a refusal, stalled clients then give up their memory. */
	ary_shortage_note(ARY_SHORTAGE_REQUEST);
	ary_diag(ARY_DIAG_WARN, "changes_delayed",
		 "error=\"a change feed or backup waits for memory\" hint=\"send fewer large "
		 "requests, or raise the memory limit or --flight-bytes-max\"");
}

bool ary_watcher_may_retry(struct ary_watchers *watchers, struct ary_watcher *watcher,
			   enum ary_status status)
{
	if (!ary_watch_awaits_memory(status))
		return false;
	ary_watcher_note_starved(watchers, watcher);
	return watchers->now_ms - watcher->starved_ms < watchers->options.reply_timeout_ms;
}
