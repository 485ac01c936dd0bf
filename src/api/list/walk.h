/* SPDX-License-Identifier: MIT */
/* `shards=all`: a count or a prefix delete that spans shards. A *walk* visits the key ranges of the
 * placement map in order, and adds up their results. It is not atomic.
 *
 * The owner of a foreign range gets the same request, cut to that range by `start` and `end`. It
 * walks in turn, because it may have given a part away. The hop limit ends loops.
 *
 * Invariant: the ranges are disjoint, and a shard's result counts only if the shard has owned the
 * range throughout. If the placement map changes during a local range, that range begins again.
 *
 * If its client has left, a walk enters no further range, and stops waiting for a silent owner.
 *
 * Threads: one at a time. */
#ifndef ARY_API_LIST_WALK_H
#define ARY_API_LIST_WALK_H

#include "api/list/list_query.h"
#include "api/proxy/upstream.h"

struct ary_walk;

/* The result of one range. */
struct ary_walk_sum {
	uint64_t keys;
	uint64_t bytes; /* only of a count with `include=bytes` */
};

/* What a walk does. */
struct ary_walk_task {
	/* Works on `query.range`, which this shard owns. Returns OK if the range is done,
	 * WOULD_BLOCK to be called again after `await`, or an error. Keeps its state in `local`. */
	enum ary_status (*step)(struct ary_walk *walk, struct ary_error *err);
	void (*await)(struct ary_walk *walk); /* wakes the call when `step` can go on */
	/* Frees `local`, which is not NULL. Returns what the steps have handled. */
	struct ary_walk_sum (*end)(struct ary_walk *walk);
	void (*respond)(struct ary_walk *walk); /* composes the response of a complete walk */
};

/* The `work` of a call. */
struct ary_walk {
	struct ary_api *api;
	struct ary_call *call;
	struct ary_list_query query; /* its `range` is the current range */
	void *local;		     /* the task's state for the current range; NULL at its start */
	uint64_t keys;		     /* counted or deleted in the ranges that have ended */
	uint64_t bytes;		     /* of the counted `keys`, if the query is `with_bytes` */
	bool is_partial;	     /* an owner has left keys, for lack of permission */
	/* The weakest durability that the deletes have got; valid only if `has_durability`. */
	enum ary_durability durability;
	bool has_durability;
	/* Private. */
	const struct ary_walk_task *task;
	struct ary_key_range rest;	       /* the current range, and those after it */
	struct ary_buf from;		       /* holds the start of `rest` */
	const struct ary_placement *placement; /* of the current range; NULL: none is entered */
	struct ary_upstream_request *outgoing; /* to the owner of the current range; or NULL */
	bool is_plain; /* `outgoing` is for an older version, which does not know `shards` */
	uint64_t begun_ms;
};

/* Refuses CALL unless its parameter `shards` is `all`. Returns GO_ON or RESPOND. */
enum ary_step ary_walk_check(struct ary_call *call);

/* The handlers of a walk; see struct ary_action. A DELETE deletes, and any other method counts. */
enum ary_step ary_walk_begin(struct ary_api *api, struct ary_call *call,
			     const struct ary_walk_task *task);
void ary_walk_launch(struct ary_api *api, struct ary_call *call);
void ary_walk_finish(struct ary_api *api, struct ary_call *call);

/* Notes that deletes of WALK have got DURABILITY. */
void ary_walk_note_durability(struct ary_walk *walk, enum ary_durability durability);

/* Whether CALL is a walk whose current range is on another shard. */
bool ary_walk_is_proxied(const struct ary_call *call);

#endif
