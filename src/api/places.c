/* SPDX-License-Identifier: MIT */
/* GET and PUT /places: where the keys of this store live, and the steps of a move. */
#include <stdlib.h>

#include "api/access.h"
#include "api/api_private.h"
#include "api/problem.h"
#include "api/respond.h"
#include "api/target.h"
#include "base/alloc.h"
#include "store/places.h"

enum ary_step ary_places_get(struct ary_api *api, struct ary_call *call)
{
	struct ary_places *places = ary_places_hold(ary_api_store(api));
	const struct ary_place *first = ary_places_at(places, 0);
	struct ary_buf text = {0};
	size_t count = 0;
	bool done;

	while (ary_places_at(places, count) != NULL)
		count++;
	done = ary_place_list_write(first, count, &text) &&
	       ary_buf_append(&text, ary_bytes_of("\n"));
	ary_places_release(places);
	if (!done) {
		ary_buf_release(&text);
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	}
	ary_respond_owned(&call->response, 200, ARY_TYPE_JSON, &text);
	ary_response_constant(&call->response, "Cache-Control", "no-store");
	return ARY_STEP_RESPOND;
}

/* ---- Steps ---- */

/* What the body of a PUT says. */
struct change {
	struct ary_place_step step;
	struct ary_place_list list; /* what `step` borrows */
};

static void end_change(void *work)
{
	struct change *change = work;

	ary_place_list_free(&change->list);
	free(change);
}

static void wake(struct ary_write *write)
{
	struct ary_call *call = write->context;

	call->wake(call);
}

enum ary_step ary_places_put(struct ary_api *api, struct ary_call *call)
{
	struct change *change = ary_try_alloc_zeroed(sizeof(*change));
	struct ary_bytes body = ary_buf_view(&call->body);
	struct ary_error err;
	enum ary_status status;

	if (change == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	call->work = change;
	call->end_work = end_change;
	if (api->cluster != NULL)
		return ary_problem_respond(call, ARY_PROBLEM_PLACE_UNCHANGED,
					   "a cluster has no places");
	status = ary_place_list_read(body, &change->list, &err);
	if (status == ARY_CORRUPT || (status == ARY_OK && change->list.count == 0))
		return ary_problem_respond(call, ARY_PROBLEM_BAD_CHANGE, "%s",
					   status == ARY_OK ? "no prefix is named" : err.text);
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, &err);
	change->step = (struct ary_place_step){
		.place = change->list.all[0], .all = body, .count = change->list.count,
	};
	call->write = (struct ary_write){
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of(ARY_PLACES_KEY),
		.about = {.type = ary_bytes_of(ARY_TYPE_JSON)},
		.step = &change->step,
		.durability = ARY_DURABILITY_ALWAYS,
		.done = wake,
		.context = call,
	};
	return ARY_STEP_PARK;
}

void ary_places_launch_put(struct ary_api *api, struct ary_call *call)
{
	ary_access_propose(api, call, &call->write);
}

void ary_places_finish_put(struct ary_api *api, struct ary_call *call)
{
	const struct ary_write *write = &call->write;

	(void)api;
	if (write->status == ARY_CONFLICT) {
		(void)ary_problem_respond(call, write->seq > 0 ? ARY_PROBLEM_NOT_COPIED
							       : ARY_PROBLEM_PLACE_UNCHANGED,
					  "%s", write->error.text);
		return;
	}
	if (write->status != ARY_OK) {
		(void)ary_problem_respond_status(call, write->status, &write->error);
		return;
	}
	/* For a move that begins, this is its number. */
	call->response.status = 204;
	ary_response_add_etag(&call->response, write->seq);
}

/* ---- Other requests ---- */

bool ary_places_has_left(struct ary_api *api, struct ary_call *call)
{
	enum ary_status status = ary_places_check(ary_api_store(api), call->tail);

	if (status == ARY_OK)
		return false;
	ary_response_release(&call->response);
	(void)ary_problem_respond_status(call, status, NULL);
	return true;
}

enum ary_step ary_places_read_move(struct ary_api *api, struct ary_call *call, uint64_t *out)
{
	if (!ary_query_has(call, "move"))
		return ARY_STEP_GO_ON;
	if (api->cluster != NULL)
		return ary_problem_respond(call, ARY_PROBLEM_PLACE_UNCHANGED,
					   "a cluster has no places");
	return ary_query_number(call, "move", 1, ARY_SEQ_MAX, out);
}
