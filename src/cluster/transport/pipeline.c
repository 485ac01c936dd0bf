/* SPDX-License-Identifier: MIT */
#include "cluster/transport/pipeline.h"

#include <string.h>

/* After so many sends in vain, further ones no longer count as progress. */
enum { REJECTIONS_MAX = 2, BREAKS_MAX = 3 };

bool ary_pipeline_is_stuck(const struct ary_pipeline *pipeline)
{
	return pipeline->breaks >= BREAKS_MAX;
}

bool ary_pipeline_is_sending(const struct ary_pipeline *pipeline)
{
	return pipeline->count > 0 && !pipeline->is_rejected &&
	       pipeline->rejections < REJECTIONS_MAX && !ary_pipeline_is_stuck(pipeline);
}

bool ary_pipeline_has_room(const struct ary_pipeline *pipeline, uint64_t memory_bytes_max)
{
	size_t count_max = pipeline->rejections > 0 ? 1 : ARY_INFLIGHT_MAX;

	return !pipeline->is_probing && pipeline->count < count_max &&
	       pipeline->bytes < ARY_INFLIGHT_BYTES_MAX &&
	       pipeline->memory_bytes < memory_bytes_max;
}

static bool continues(const struct ary_pipeline *pipeline, const struct ary_raft_message *message,
		      uint64_t connection)
{
	return pipeline->connection == connection && pipeline->wanted.term == message->term &&
	       message->seq >= pipeline->first &&
	       message->seq <= pipeline->wanted.seq + pipeline->wanted.count;
}

static void restart(struct ary_pipeline *pipeline, const struct ary_raft_message *message,
		    uint64_t connection, uint64_t now_ms)
{
	struct ary_pipeline next = {.wanted = *message,
				    .connection = connection,
				    .first = message->seq,
				    .last = message->seq,
				    .last_term = message->seq_term,
				    .begun_ms = now_ms};
	bool is_in_vain = pipeline->count > 0;

	if (pipeline->connection != 0 && pipeline->wanted.term == message->term) {
		next.rejections = pipeline->rejections + (is_in_vain && pipeline->is_rejected);
		next.breaks = pipeline->breaks + (is_in_vain && pipeline->connection != connection);
	}
	next.is_probing = !ary_pipeline_is_stuck(&next);
	*pipeline = next;
}

void ary_pipeline_want(struct ary_pipeline *pipeline, const struct ary_raft_message *message,
		       uint64_t connection, uint64_t now_ms, uint64_t backoff_ms)
{
	bool backs_off = pipeline->count > 0 && pipeline->rejections > 0 &&
			 now_ms < pipeline->begun_ms + backoff_ms;

	if (!continues(pipeline, message, connection) || (pipeline->is_rejected && !backs_off))
		restart(pipeline, message, connection, now_ms);
	else if (message->count > 0)
		pipeline->wanted = *message;
}

void ary_pipeline_add(struct ary_pipeline *pipeline, uint64_t last, uint64_t last_term,
		      uint64_t memory_bytes, uint64_t log_bytes)
{
	pipeline->last = last;
	pipeline->last_term = last_term;
	pipeline->inflight[pipeline->count].last = last;
	pipeline->inflight[pipeline->count].bytes = memory_bytes + log_bytes;
	pipeline->inflight[pipeline->count++].memory_bytes = memory_bytes;
	pipeline->bytes += memory_bytes + log_bytes;
	pipeline->memory_bytes += memory_bytes;
}

/* Removes the sends up to SEQ, which the follower has acknowledged. */
static void drop_acked(struct ary_pipeline *pipeline, uint64_t seq)
{
	size_t count = 0;

	for (; count < pipeline->count && pipeline->inflight[count].last <= seq; count++) {
		pipeline->bytes -= pipeline->inflight[count].bytes;
		pipeline->memory_bytes -= pipeline->inflight[count].memory_bytes;
	}
	if (count == 0)
		return;
	pipeline->count -= count;
	memmove(pipeline->inflight, pipeline->inflight + count,
		pipeline->count * sizeof(*pipeline->inflight));
	pipeline->is_rejected = false;
	pipeline->rejections = 0;
	pipeline->breaks = 0;
}

void ary_pipeline_note_result(struct ary_pipeline *pipeline, const struct ary_raft_message *result)
{
	if (result->rejected > 0) {
		pipeline->is_rejected = true;
	} else if (!pipeline->is_probing) {
		drop_acked(pipeline, result->seq);
	} else if (!result->is_ping && result->seq >= pipeline->first) {
		/* The rejections before the probe's result were for an earlier pipeline. */
		pipeline->is_probing = false;
		pipeline->is_rejected = false;
	}
	/* The follower has more than was sent, as after a copy of the store. The log may no longer
	 * have the entries in between, so the next pipeline begins after them. */
	if (result->rejected == 0 && result->seq > pipeline->last)
		pipeline->connection = 0;
}
