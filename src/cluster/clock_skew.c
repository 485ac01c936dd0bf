/* SPDX-License-Identifier: MIT */
#include "cluster/clock_skew.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/diag.h"
#include "cluster/cluster_private.h"
#include "cluster/timeouts.h"
#include "log/record.h"
#include "store/raftlog/raft_log.h"

enum {
	/* Hysteresis: once a clock skew was reported, it counts as gone only when it has fallen to
	 * this value. So a skew near ARY_CLOCK_OFF_MS is not logged again and again. */
	AGREE_MS_MAX = ARY_CLOCK_OFF_MS / 2,
	/* A node whose clock differs by more than this from a majority of the others should not be
	 * the leader. */
	SKEW_MS_MAX = 60000,
	/* A clock offset that changes by less than this is treated as unchanged: that is
	 * measurement noise. */
	STEP_MS = 5,
};

/* ---- Probes ---- */

static void send_probe(struct ary_cluster *cluster, size_t peer, uint64_t now_ms)
{
	struct ary_buf frame = {0};

	/* A lost probe does no harm: the next one follows soon. */
	if (ary_wire_put_numbers(&frame, ARY_FRAME_CLOCK, &now_ms, 1))
		(void)ary_peers_send(cluster->peers, peer, ary_buf_view(&frame));
	ary_buf_release(&frame);
}

bool ary_clock_skew_handle_probe(struct ary_cluster *cluster, size_t from, struct ary_bytes body)
{
	struct ary_wire wire = {.rest = body};
	uint64_t sent_ms = ary_wire_number(&wire);
	const uint64_t reply[] = {sent_ms, ary_wall_ms(cluster->options.env)};
	struct ary_buf frame = {0};

	if (!wire.is_bad && ary_wire_put_numbers(&frame, ARY_FRAME_CLOCK_DONE, reply, 2))
		(void)ary_peers_send(cluster->peers, from, ary_buf_view(&frame));
	ary_buf_release(&frame);
	return !wire.is_bad;
}

bool ary_clock_skew_handle_reply(struct ary_cluster *cluster, size_t from, struct ary_bytes body)
{
	struct ary_clock_skew *clocks = &cluster->clocks;
	struct ary_wire wire = {.rest = body};
	uint64_t sent_ms = ary_wire_number(&wire);
	uint64_t peer_ms = ary_wire_number(&wire);
	uint64_t now_ms = ary_monotonic_ms(cluster->options.env);
	int64_t *offset_ms = &clocks->offsets_ms[from];

	if (wire.is_bad || peer_ms > ARY_SEQ_MAX || sent_ms > now_ms)
		return !wire.is_bad;
	/* The offset of the peer's wall clock from our monotonic clock lies between these bounds.
	 * They are 1 ms wider than measured, because both clocks round down to milliseconds. */
	int64_t min_ms = (int64_t)peer_ms - (int64_t)now_ms - 1;
	int64_t max_ms = (int64_t)peer_ms - (int64_t)sent_ms + 1;
	ary_mutex_lock(&cluster->lock);
	/* Clamp the previous estimate of the peer's clock offset to the bounds from this reply. The
	 * first estimate is this node's own offset. So a slow reply, whose bounds are wide, does no
	 * harm, and no skew is assumed before it is certain. */
	if ((clocks->known >> from & 1) == 0)
		*offset_ms = clocks->offsets_ms[cluster->options.peers.self];
	int64_t before_ms = *offset_ms;
	if (*offset_ms < min_ms)
		*offset_ms = min_ms;
	if (*offset_ms > max_ms)
		*offset_ms = max_ms;
	if ((clocks->known >> from & 1) != 0 && llabs(*offset_ms - before_ms) >= ARY_CLOCK_OFF_MS)
		clocks->stepped_ms[from] = now_ms;
	clocks->sampled_ms[from] = sent_ms;
	clocks->known |= UINT32_C(1) << from;
	ary_mutex_unlock(&cluster->lock);
	return true;
}

int64_t ary_clock_skew_ahead_ms(const struct ary_cluster *cluster, size_t peer)
{
	const struct ary_clock_skew *clocks = &cluster->clocks;

	return (clocks->known >> peer & 1) != 0
		       ? clocks->offsets_ms[peer] - clocks->offsets_ms[cluster->options.peers.self]
		       : 0;
}

void ary_clock_skew_forget(struct ary_cluster *cluster, size_t peer)
{
	struct ary_clock_skew *clocks = &cluster->clocks;
	uint32_t others = ~(UINT32_C(1) << peer);

	ary_mutex_lock(&cluster->lock);
	clocks->known &= others;
	clocks->stepped_ms[peer] = 0;
	ary_mutex_unlock(&cluster->lock);
	clocks->reported &= others;
	clocks->wrong &= others;
}

/* ---- Finding wrong clocks ---- */

/* Returns how many clocks of VOTERS differ by more than a minute from the clock of PEER. */
static int count_apart(const int64_t offsets_ms[ARY_PEERS_MAX], uint32_t voters, size_t peer)
{
	int count = 0;

	for (size_t other = 0; other < ARY_PEERS_MAX; other++)
		count += (voters >> other & 1) != 0 &&
			 llabs(offsets_ms[peer] - offsets_ms[other]) > SKEW_MS_MAX;
	return count;
}

uint32_t ary_clock_skew_find_wrong(const int64_t offsets_ms[ARY_PEERS_MAX], uint32_t known,
				   uint32_t voters, int voter_count)
{
	uint32_t wrong = 0;

	for (size_t peer = 0; peer < ARY_PEERS_MAX; peer++) {
		if ((voters & known) >> peer & 1 &&
		    2 * count_apart(offsets_ms, voters & known, peer) > voter_count - 1)
			wrong |= UINT32_C(1) << peer;
	}
	return wrong == voters ? 0 : wrong;
}

/* ---- This node's clock ---- */

static bool is_step(int64_t a_ms, int64_t b_ms)
{
	return llabs(a_ms - b_ms) >= STEP_MS;
}

/* Updates the offset between this node's wall clock and its monotonic clock. */
static void sample_own_clock(struct ary_cluster *cluster)
{
	struct ary_clock_skew *clocks = &cluster->clocks;
	size_t self = cluster->options.peers.self;
	int64_t before_ms = (int64_t)ary_monotonic_ms(cluster->options.env);
	int64_t wall_ms = (int64_t)ary_wall_ms(cluster->options.env);
	int64_t after_ms = (int64_t)ary_monotonic_ms(cluster->options.env);
	bool is_known = (clocks->known >> self & 1) != 0;

	/* Skip the sample if the thread was interrupted between the readings, or if the offset has
	 * hardly changed. */
	if (is_known && (is_step(before_ms, after_ms) ||
			 !is_step(wall_ms - after_ms, clocks->offsets_ms[self])))
		return;
	ary_mutex_lock(&cluster->lock);
	if (is_known && llabs(wall_ms - after_ms - clocks->offsets_ms[self]) >= ARY_CLOCK_OFF_MS)
		clocks->stepped_ms[self] = (uint64_t)after_ms;
	clocks->sampled_ms[self] = UINT64_MAX;
	clocks->offsets_ms[self] = wall_ms - after_ms;
	clocks->known |= UINT32_C(1) << self;
	ary_mutex_unlock(&cluster->lock);
}

static bool agree(int64_t a_ms, int64_t b_ms)
{
	return llabs(a_ms - b_ms) <= SKEW_MS_MAX;
}

/* Returns the peers whose samples count. A sample does not count if it agrees with a clock that has
 * stepped since: the sampled clock may have changed too, so it cannot confirm that step. */
static uint32_t find_usable(const struct ary_clock_skew *clocks)
{
	uint32_t usable = clocks->known;

	for (size_t stepped = 0; stepped < ARY_PEERS_MAX; stepped++) {
		for (size_t peer = 0; clocks->stepped_ms[stepped] != 0 && peer < ARY_PEERS_MAX;
		     peer++) {
			if (peer != stepped &&
			    clocks->sampled_ms[peer] <= clocks->stepped_ms[stepped] &&
			    agree(clocks->offsets_ms[peer], clocks->offsets_ms[stepped]))
				usable &= ~(UINT32_C(1) << peer);
		}
	}
	return usable;
}

int64_t ary_clock_skew_choose(struct ary_cluster *cluster, uint32_t voters, int voter_count)
{
	struct ary_clock_skew *clocks = &cluster->clocks;
	size_t self = cluster->options.peers.self;
	size_t peer = self;

	sample_own_clock(cluster);
	ary_mutex_lock(&cluster->lock);
	uint32_t usable = find_usable(clocks) & voters;
	clocks->wrong = ary_clock_skew_find_wrong(clocks->offsets_ms, usable, voters, voter_count);
	uint32_t good = usable & ~clocks->wrong;
	if ((clocks->wrong >> self & 1) != 0 && good != 0)
		peer = (size_t)__builtin_ctz(good);
	int64_t offset_ms = clocks->offsets_ms[peer];
	int agreeing = __builtin_popcount(usable) - count_apart(clocks->offsets_ms, usable, peer);
	ary_mutex_unlock(&cluster->lock);
	bool has_quorum = 2 * agreeing > voter_count;
	bool is_unconfirmed_step = peer == self && clocks->had_quorum && !has_quorum &&
				   !agree(offset_ms, clocks->store_offset_ms);
	clocks->had_quorum = clocks->had_quorum || has_quorum;
	if (!is_unconfirmed_step && is_step(offset_ms, clocks->store_offset_ms))
		clocks->store_offset_ms = offset_ms;
	return clocks->store_offset_ms;
}

/* ---- Log messages ---- */

static void report(struct ary_cluster *cluster, size_t peer)
{
	struct ary_clock_skew *clocks = &cluster->clocks;
	uint32_t bit = UINT32_C(1) << peer;
	const char *name = ary_peers_name(cluster->peers, peer);

	ary_mutex_lock(&cluster->lock);
	int64_t ahead_ms = ary_clock_skew_ahead_ms(cluster, peer);
	ary_mutex_unlock(&cluster->lock);
	if ((clocks->reported & bit) == 0 && llabs(ahead_ms) >= ARY_CLOCK_OFF_MS) {
		ary_diag(ARY_DIAG_WARN, "clock_differs",
			 "address=%s ahead_ms=%" PRId64
			 " hint=\"compared with this node's clock; correct the wrong one, for "
			 "example with NTP, because TTLs expire by the leader's clock\"",
			 name, ahead_ms);
		clocks->reported |= bit;
	} else if ((clocks->reported & bit) != 0 && llabs(ahead_ms) <= AGREE_MS_MAX) {
		ary_diag(ARY_DIAG_INFO, "clock_agrees", "address=%s", name);
		clocks->reported &= ~bit;
	}
}

/* Warns when this node's clock has become wrong. BEFORE is the previous bit mask of wrong
 * clocks. */
static void report_own(const struct ary_cluster *cluster, uint32_t before)
{
	if ((cluster->clocks.wrong & ~before) >> cluster->options.peers.self & 1)
		ary_diag(ARY_DIAG_WARN, "clock_wrong",
			 "hint=\"this node's clock differs by more than a minute from those of "
			 "most other nodes, so one of them should be the leader; correct it, for "
			 "example with NTP\"");
}

void ary_clock_skew_tick(struct ary_cluster *cluster, uint64_t now_ms)
{
	struct ary_clock_skew *clocks = &cluster->clocks;
	uint32_t before = clocks->wrong;
	struct ary_view view;

	if (now_ms < clocks->due_ms)
		return;
	clocks->due_ms = now_ms + ARY_CLOCK_PROBE_MS;
	ary_cluster_view(cluster, &view);
	ary_raft_log_set_clock(atomic_load(&cluster->store),
			       (uint64_t)ary_clock_skew_choose(cluster, view.voters,
							       view.voter_count));
	for (size_t peer = 0; peer < ary_peers_count(cluster->peers); peer++) {
		if (view.ids[peer] == 0 || peer == cluster->options.peers.self)
			continue;
		report(cluster, peer);
		/* Without an incoming connection from the peer, its reply would be lost. */
		if (ary_cluster_is_reachable(cluster, peer))
			send_probe(cluster, peer, now_ms);
	}
	report_own(cluster, before);
}
