/* SPDX-License-Identifier: MIT */
#include "api/changes/remove_ranges.h"

#include <stdlib.h>
#include <string.h>

#include "api/auth/authorize.h"
#include "api/changes/import.h"
#include "api/keys/kv.h"
#include "api/list/walk.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/uri.h"
#include "base/alloc.h"
#include "base/check.h"
#include "store/core/scan_prefixes.h"
#include "store/core/visibility.h"
#include "store/import/importer.h"

/* The delete of one range of this shard. */
struct removal {
	struct ary_importer *importer; /* owned */
	uint64_t seq_max;	       /* keys with a later revision stay */
	struct ary_scanned scanned;
	bool is_scanned;      /* no keys follow those in `found` */
	struct ary_buf found; /* the keys of the last scan, each after its struct found_key */
	size_t taken;	      /* the bytes of `found` that the importer has got */
	bool lacks_memory;
	bool is_full; /* the importer must be waited for */
};

struct found_key {
	uint64_t seq;
	size_t size;
};

static enum ary_status begin_removal(struct ary_walk *walk, struct ary_error *err)
{
	struct ary_importer_options options = ary_changes_importer_options(walk->api, walk->call);
	struct removal *removal = ary_try_alloc_zeroed(sizeof(*removal));
	enum ary_status status;

	if (removal == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a delete");
	status = ary_importer_open(&options, &removal->importer, err);
	if (status != ARY_OK) {
		free(removal);
		return status;
	}
	removal->seq_max = ary_visibility_seq(options.store);
	walk->local = removal;
	return ARY_OK;
}

static bool note_key(void *context, struct ary_bytes key, uint64_t seq)
{
	struct removal *removal = context;
	const struct found_key head = {.seq = seq, .size = key.size};

	if (seq > removal->seq_max)
		return true;
	removal->lacks_memory =
		!ary_buf_append(&removal->found,
				(struct ary_bytes){(const uint8_t *)&head, sizeof(head)}) ||
		!ary_buf_append(&removal->found, key);
	return !removal->lacks_memory;
}

/* The visitor for a caller who may write only some prefixes, which never cover the placement
 * map. */
static bool note_user_key(void *context, struct ary_bytes key, uint64_t seq)
{
	return ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY)) || note_key(context, key, seq);
}

/* Replaces `found` by the next keys of the range. Returns false if out of memory. */
static bool scan(struct ary_walk *walk)
{
	struct removal *removal = walk->local;
	struct ary_key_range range = walk->query.range;
	struct ary_buf last = removal->scanned.last;
	enum ary_status status;

	if (removal->scanned.is_cut) {
		range.from = ary_buf_view(&last);
		range.after = true;
	}
	removal->scanned = (struct ary_scanned){.keys = 0};
	removal->found.size = removal->taken = 0;
	status = ary_store_scan_prefixes(
		ary_api_store(walk->api), ary_access_keys(walk->call, ARY_PERMISSION_WRITE), &range,
		ary_access_has_all(walk->call, ARY_PERMISSION_WRITE) ? note_key : note_user_key,
		removal, &removal->scanned);
	ary_buf_release(&last);
	removal->is_scanned = !removal->scanned.is_cut;
	return status == ARY_OK && !removal->lacks_memory;
}

/* Gives the importer the keys in `found`, as far as it has room. */
static enum ary_importer_state remove_found(struct removal *removal)
{
	enum ary_importer_state state = ARY_IMPORTER_TAKEN;

	while (state == ARY_IMPORTER_TAKEN && removal->taken < removal->found.size) {
		const uint8_t *at = removal->found.data + removal->taken;
		struct ary_change change = {.op = ARY_CHANGE_RM, .has_if_seq = true};
		struct found_key head;

		memcpy(&head, at, sizeof(head));
		change.key = (struct ary_bytes){at + sizeof(head), head.size};
		change.if_seq = head.seq;
		state = ary_importer_push_change(removal->importer, &change);
		if (state == ARY_IMPORTER_TAKEN)
			removal->taken += sizeof(head) + head.size;
	}
	return state;
}

/* Handles the keys of one scan at most, so that other clients are served in between. */
static enum ary_status step(struct ary_walk *walk, struct ary_error *err)
{
	enum ary_status status = walk->local == NULL ? begin_removal(walk, err) : ARY_OK;
	struct removal *removal = walk->local;
	struct ary_importer_report report;
	enum ary_importer_state state;

	if (status != ARY_OK)
		return status;
	ARY_CHECK(removal != NULL);
	if (removal->taken == removal->found.size && !removal->is_scanned && !scan(walk))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a delete");
	state = remove_found(removal);
	if (state == ARY_IMPORTER_TAKEN && removal->is_scanned)
		state = ary_importer_finish(removal->importer);
	removal->is_full = state == ARY_IMPORTER_FULL;
	if (state != ARY_IMPORTER_FAILED)
		return removal->is_full || !removal->is_scanned ? ARY_WOULD_BLOCK : ARY_OK;
	ary_importer_report(removal->importer, &report);
	*err = report.error;
	return err->status;
}

static void await(struct ary_walk *walk)
{
	const struct removal *removal = walk->local;

	if (removal->is_full)
		ary_importer_await(removal->importer, ary_call_wake, walk->call);
	else
		ary_call_wake(walk->call);
}

static struct ary_walk_sum end(struct ary_walk *walk)
{
	struct removal *removal = walk->local;
	struct ary_importer_report report;

	ary_importer_report(removal->importer, &report);
	if (report.seq > 0) {
		walk->call->write.seq = report.seq;
		ary_walk_note_durability(walk, report.durability);
	}
	ary_importer_close(removal->importer);
	ary_buf_release(&removal->scanned.last);
	ary_buf_release(&removal->found);
	free(removal);
	return (struct ary_walk_sum){.keys = report.applied};
}

static void respond(struct ary_walk *walk)
{
	struct ary_call *call = walk->call;
	json_t *root = json_object();

	ary_json_number(&root, "deleted", walk->keys);
	if (walk->is_partial ||
	    !ary_access_has(call, ARY_PERMISSION_WRITE, walk->query.texts[ARY_LIST_PREFIX]))
		ary_json_set(&root, "partial", json_true());
	ary_respond_json(&call->response, 200, ARY_TYPE_JSON, root);
	ary_response_constant(&call->response, "Cache-Control", "no-store");
	if (walk->has_durability) {
		call->write.durability = walk->durability;
		ary_kv_add_durability(call);
	}
}

enum ary_step ary_remove_ranges_check_selectors(struct ary_call *call)
{
	if (ary_query_has(call, "shards"))
		return ary_walk_check(call);
	if (ary_query_has(call, "start") || ary_query_has(call, "end"))
		return ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
					   "start and end need shards=all");
	return ARY_STEP_GO_ON;
}

enum ary_step ary_remove_ranges_begin(struct ary_api *api, struct ary_call *call)
{
	static const struct ary_walk_task task = {step, await, end, respond};

	return ary_walk_begin(api, call, &task);
}
