/* SPDX-License-Identifier: MIT */
/* The state machine of a prefix migration, and the ownership check of every write. A prefix has at
 * most one owner: the source shard gives it away before the target shard takes it over. The
 * takeover must name the same migration (`move`) and the same last copied seq (`copied`) as the
 * source did when it gave the prefix away. ARCHITECTURE.md, "Sharding", lists the steps. */
#include <inttypes.h>

#include "base/alloc.h"
#include "base/number.h"
#include "store/commit/append.h"
#include "store/commit/pending.h"
#include "store/placement/placement_private.h"
#include "store/timeline/timeline.h"

/* If the handoff of a prefix fails because the target shard's copy is behind, the source shard
 * refuses writes to that prefix for this long. The copy can catch up meanwhile. */
static const uint64_t WRITE_BLOCK_NS = 2000000000;

#define NOT_EMPTY "cannot move here: a store must be empty when it gets its first prefix"

/* Returns the newest placement table. It includes the migration steps of the current group, which
 * are not committed yet. */
static struct ary_placements *latest_table(const struct ary_store *store)
{
	return store->placements->next != NULL ? store->placements->next : store->placements->table;
}

/* Returns the placement of exactly PREFIX, or NULL. */
static const struct ary_placement *find_exact(const struct ary_placements *table,
					      struct ary_bytes prefix)
{
	return ary_placement_map_find_exact(ary_placements_map(table), prefix);
}

static struct ary_placement_note *note_of(const struct ary_placements *table,
					  const struct ary_placement *placement)
{
	return &table->notes[placement - table->map.all];
}

/* ---- Migration steps ---- */

/* A migration step that is being checked. */
struct step {
	struct ary_store *store;
	struct ary_write *write;
	const struct ary_placement *wanted;
	/* The current placement with the longest prefix that covers the prefix of `wanted`. */
	const struct ary_placement *match;
	const struct ary_placement *exact; /* the placement of exactly that prefix, or NULL */
	struct ary_error *err;
};

static enum ary_status refuse(const struct step *step, const char *why)
{
	return ary_fail(step->err, ARY_CONFLICT, "'%.*s' %s",
			ARY_PLACEMENT_SHOW(step->wanted->prefix), why);
}

/* Whether the prefix of STEP has its own placement, which is in STATE and belongs to the same
 * migration as STEP. */
static bool is_at(const struct step *step, enum ary_placement_state state)
{
	return step->exact != NULL && step->exact->state == state &&
	       step->exact->move == step->wanted->move;
}

/* On the source shard: begins a migration to the shard `wanted->to`. The seq of this step's write
 * becomes the migration's number. That number must be above `wanted->move`, so the store's seq
 * jumps if needed. */
static enum ary_status step_begin(const struct step *step)
{
	if (step->match->state != ARY_PLACEMENT_HERE)
		return ary_fail(step->err, ARY_CONFLICT, "'%.*s' is owned by %.*s",
				ARY_PLACEMENT_SHOW(step->wanted->prefix),
				ARY_PLACEMENT_SHOW(step->match->at));
	if (step->store->committer.seq < step->wanted->move)
		step->write->source_seq = step->wanted->move;
	return ARY_OK;
}

/* On the source shard: cancels the migration. A later step of that migration can then no longer
 * hand the prefix to the target shard. */
static enum ary_status step_cancel(const struct step *step)
{
	return is_at(step, ARY_PLACEMENT_HERE) ? ARY_OK : refuse(step, "has another move");
}

#define OLD_COPY "is a part of a prefix whose old copy is still here; complete that move first"

/* Whether STEP would add a placement inside a prefix whose old copy is still here. An old copy is
 * the keys that remain on this shard after their prefix has migrated away. The new placement would
 * keep these keys from being removed. */
static bool is_in_old_copy(const struct step *step)
{
	return step->exact == NULL && step->match->state == ARY_PLACEMENT_AWAY &&
	       step->match->copied > 0;
}

/* Refuses CLAIM if STORE cannot jump to higher seqs. */
static enum ary_status check_jump(const struct ary_store *store, const struct ary_placement *claim,
				  struct ary_error *err)
{
	const char *old_member = ary_replicator_old_member(store);

	if (old_member == NULL)
		return ARY_OK;
	return ary_fail(
		err, ARY_CONFLICT,
		"'%.*s' cannot move here: upgrade %s, which cannot jump to higher revisions",
		ARY_PLACEMENT_SHOW(claim->prefix), old_member);
}

/* On the target shard: prepares to receive a copy of the keys with the prefix. */
static enum ary_status step_claim(const struct step *step)
{
	const struct ary_store *store = step->store;
	bool is_new = ary_placements_at(latest_table(store), 0) == NULL;

	/* The store counts as empty if it has only one key: the placement map
	 * (ARY_PLACEMENT_KEY). */
	if (is_new &&
	    (!ary_group_is_empty(store->committer.group) || ary_index_count(store->index) > 1))
		return refuse(step, NOT_EMPTY);
	if (!is_new && step->match->state == ARY_PLACEMENT_HERE)
		return refuse(step, "is already owned by this shard");
	if (is_in_old_copy(step))
		return refuse(step, OLD_COPY);
	if (step->wanted->move <= step->match->move)
		return refuse(step, "has a later move");
	/* The target must not reuse the source shard's seqs, and avoids that by a seq jump. A
	 * cluster jumps in this step, because a member that cannot may join before a later one. */
	if (!store->is_replicated || store->committer.seq > step->wanted->move + ARY_SEQ_JUMP_MIN)
		return ARY_OK;
	step->write->source_seq = step->wanted->move;
	return check_jump(store, step->wanted, step->err);
}

/* On the target shard of a migration: records that it has all changes up to `copied`, a seq of the
 * source shard. The target's own seq then jumps beyond `copied`, as after a restore, so that it
 * reuses no ETag of the source. */
static enum ary_status step_copied(const struct step *step)
{
	if (!is_at(step, ARY_PLACEMENT_COPYING) || step->wanted->copied < step->exact->copied)
		return refuse(step, "has another move");
	step->write->source_seq = step->wanted->copied;
	return ARY_OK;
}

/* Whether ROUTE names the shard to which the prefix of BEGUN is migrating. */
static bool is_target(const struct ary_placement *begun, const struct ary_placement *route)
{
	const struct ary_placement target = {.at = begun->to, .store = begun->store};

	return ary_placement_have_same_shard(&target, route);
}

/* Whether STORE lacks changes that the copy of HANDOVER has, as after a rollback of its disk. */
static bool has_lost_copied(struct ary_store *store, const struct ary_placement *handover)
{
	return handover->copied > store->committer.seq ||
	       (handover->timeline != 0 &&
		handover->timeline != ary_timeline_of(store, handover->copied));
}

/* On the source shard: gives up the ownership of the prefix (the handoff). Fails with CONFLICT if
 * the target shard has not copied all changes of the prefix yet. Writes to the prefix are then
 * blocked for WRITE_BLOCK_NS, so that the target can catch up. */
static enum ary_status step_give_away(const struct step *step)
{
	if (!is_at(step, ARY_PLACEMENT_HERE) || !is_target(step->exact, step->wanted))
		return refuse(step, "has another move");
	if (has_lost_copied(step->store, step->wanted))
		return refuse(step, "has a copy of changes that this store has lost");
	struct ary_placement_note *note = note_of(latest_table(step->store), step->exact);
	if (note->changed_seq <= step->wanted->copied)
		return ARY_OK;
	note->blocked_ns = ary_monotonic_ns(step->store->options.env) + WRITE_BLOCK_NS;
	step->write->seq = note->changed_seq;
	return ary_fail(step->err, ARY_CONFLICT,
			"'%.*s' has changed up to %" PRIu64
			", and the copy has changes up to %" PRIu64,
			ARY_PLACEMENT_SHOW(step->wanted->prefix), note->changed_seq,
			step->wanted->copied);
}

/* On the target shard: takes ownership of the prefix. On the source shard: takes the prefix back,
 * which an operator requests if the target has lost the keys. */
static enum ary_status step_take_over(const struct step *step)
{
	if ((!is_at(step, ARY_PLACEMENT_COPYING) && !is_at(step, ARY_PLACEMENT_AWAY)) ||
	    step->exact->copied != step->wanted->copied)
		return refuse(step, "belongs to another move, or to another copy");
	return ARY_OK;
}

/* On the source shard, after the target has taken over: clears the placement's `copied`, so that
 * the source may remove its old copy of the keys. On the target shard: abandons the copy of a
 * migration that the source has cancelled. */
static enum ary_status step_drop_copy(const struct step *step)
{
	return is_at(step, ARY_PLACEMENT_AWAY) || is_at(step, ARY_PLACEMENT_COPYING)
		       ? ARY_OK
		       : refuse(step, "has another move");
}

/* On a shard that does not own the prefix: updates the URL of the owner. */
static enum ary_status step_set_route(const struct step *step)
{
	if (is_in_old_copy(step))
		return refuse(step, OLD_COPY);
	return step->match->state == ARY_PLACEMENT_HERE ? refuse(step, "is owned by this shard")
							: ARY_OK;
}

/* Checks the step that marks the owners of the keys as unknown, after the store was restored from
 * the backup of a shard. Refuses the step if the store has a placement already. */
static enum ary_status step_forget_map(const struct step *step)
{
	return ary_placements_at(latest_table(step->store), 0) != NULL
		       ? refuse(step, "already has a placement")
		       : ARY_OK;
}

/* Whether TABLE has a placement for a longer prefix that begins with the prefix of STEP, and is not
 * exempt. The migration would leave that nested placement behind. Exception: the step that begins a
 * migration removes the nested placements that this shard owns and is not migrating, so for that
 * step they do not count. */
static bool has_nested(const struct ary_placements *table, const struct ary_placement_step *step)
{
	const struct ary_placement *wanted = &step->placement;
	const struct ary_placement *placement;

	for (size_t i = 0; (placement = ary_placements_at(table, i)) != NULL; i++)
		if (ary_placement_is_inside(placement, wanted->prefix) &&
		    !ary_placements_is_exempt(step, placement) &&
		    (wanted->to.size == 0 || placement->state != ARY_PLACEMENT_HERE ||
		     placement->to.size > 0))
			return true;
	return false;
}

static enum ary_status dispatch_step(const struct step *step)
{
	const struct ary_placement *wanted = step->wanted;
	bool has_copy = wanted->copied > 0;

	if (wanted->state == ARY_PLACEMENT_UNKNOWN)
		return step_forget_map(step);
	if (wanted->state == ARY_PLACEMENT_AWAY && wanted->move == 0 && !has_copy)
		return step_set_route(step);
	/* Cancelling a migration and dropping its old copy transfer no ownership, so nested
	 * placements do not matter. */
	if (wanted->state == ARY_PLACEMENT_HERE && wanted->to.size == 0 && wanted->move > 0 &&
	    !has_copy)
		return step_cancel(step);
	if (wanted->state == ARY_PLACEMENT_AWAY && wanted->move > 0 && !has_copy)
		return step_drop_copy(step);
	if (has_nested(latest_table(step->store), step->write->step))
		return refuse(step, "has a longer prefix inside it in the placement map");
	if (wanted->state == ARY_PLACEMENT_HERE && wanted->to.size > 0)
		return step_begin(step);
	if (wanted->state == ARY_PLACEMENT_HERE && wanted->move > 0)
		return step_take_over(step);
	if (wanted->state == ARY_PLACEMENT_COPYING && wanted->move > 0)
		return has_copy ? step_copied(step) : step_claim(step);
	if (wanted->state == ARY_PLACEMENT_AWAY && wanted->move > 0)
		return step_give_away(step);
	return ary_fail(step->err, ARY_INVALID, "this is not a step of a move");
}

static bool is_repair(const struct ary_write *write)
{
	return write->if_match.kind != ARY_MATCH_NONE;
}

static enum ary_status allow_step(struct ary_store *store, struct ary_write *write,
				  struct ary_error *err)
{
	const struct ary_placements *table = latest_table(store);
	const struct ary_placement *wanted = &write->step->placement;
	const struct step step = {
		.store = store,
		.write = write,
		.wanted = wanted,
		.match = ary_placements_find(table, wanted->prefix),
		.exact = find_exact(table, wanted->prefix),
		.err = err,
	};

	write->seq = 0;
	if (wanted->move > ARY_SOURCE_SEQ_MAX || wanted->copied > ARY_SOURCE_SEQ_MAX)
		return ary_fail(err, ARY_INVALID, "the revision is out of range");
	if (table == NULL)
		return ary_fail(err, store->placements->error.status, "%s",
				store->placements->error.text);
	if (is_repair(write) && !ary_match_set_has(&write->if_match, table->seq)) {
		write->seq = table->seq;
		return ary_fail(err, ARY_CONFLICT, "the placement map has changed");
	}
	if (step.match->state == ARY_PLACEMENT_UNKNOWN)
		return ary_placements_check_load(store, write, err);
	if (is_repair(write))
		return ary_placements_check_repair(&table->map, &write->step->map, err);
	if (write->step->count != 1 && !ary_placements_may_exempt(table, write->step))
		return ary_fail(
			err, ARY_CONFLICT,
			"this shard has a placement map, so a request can change only one prefix");
	return dispatch_step(&step);
}

/* ---- The ownership check of every write ---- */

enum ary_status ary_placements_check_write(struct ary_store *store, struct ary_write *write,
					   struct ary_error *err)
{
	const struct ary_placements *table = latest_table(store);

	if (write->step != NULL)
		return allow_step(store, write, err);
	if (ary_bytes_equal(write->key, ary_bytes_of(ARY_PLACEMENT_KEY)))
		return ary_fail(err, ARY_DENIED, "only moves change this value");
	const struct ary_placement *placement = ary_placements_find(table, write->key);
	switch (placement->state) {
	case ARY_PLACEMENT_HERE:
		if (write->move != 0)
			break;
		if (placement->move == 0 || note_of(table, placement)->blocked_ns == 0 ||
		    note_of(table, placement)->blocked_ns <= ary_monotonic_ns(store->options.env))
			return ARY_OK;
		return ary_fail(err, ARY_MOVING, "'%.*s' is about to move",
				ARY_PLACEMENT_SHOW(placement->prefix));
	case ARY_PLACEMENT_COPYING:
	case ARY_PLACEMENT_AWAY:
		if (write->move == 0)
			return ary_fail(err, ARY_MOVING, "'%.*s' is owned by %.*s",
					ARY_PLACEMENT_SHOW(placement->prefix),
					ARY_PLACEMENT_SHOW(placement->at));
		/* A migration may write freely while it copies to this shard. After this shard has
		 * given the prefix away, the migration may only remove keys, and only once they are
		 * no longer needed (`copied` is 0). */
		if (write->move == placement->move &&
		    (placement->state == ARY_PLACEMENT_COPYING ||
		     (write->op == ARY_WRITE_REMOVE && placement->copied == 0)))
			return ARY_OK;
		break;
	case ARY_PLACEMENT_UNKNOWN:
		/* Ownership is unknown during a restore. Accept only the restore's own writes. */
		if (write->may_restore)
			return ARY_OK;
		return ary_fail(err, ARY_UNPLACED, "%s", ary_status_text(ARY_UNPLACED));
	}
	return ary_fail(err, ARY_MOVING, "move %" PRIu64 " of '%.*s' is over", write->move,
			ARY_PLACEMENT_SHOW(placement->prefix));
}

/* ---- The placement map after a step ---- */

/* Returns the placement of a prefix after the migration step WANTED, which has been accepted. TABLE
 * has the placements before the step. SEQ is the seq of the step. */
static struct ary_placement placement_after(const struct ary_placements *table,
					    const struct ary_placement *wanted, uint64_t seq)
{
	const struct ary_placement *exact = find_exact(table, wanted->prefix);
	const struct ary_placement *match = ary_placements_find(table, wanted->prefix);
	struct ary_placement after = *wanted;

	after.timeline = 0;
	after.since = wanted->to.size > 0 ? ary_placements_since(table, wanted->prefix)
					  : match->since;
	/* `claimed` is the seq at which the migration to this shard began. It is unknown (0) if
	 * `since` comes from a placement nested under the prefix, and not from MATCH. */
	after.claimed = after.since == match->since ? match->claimed : 0;
	if (wanted->state == ARY_PLACEMENT_COPYING && match->state != ARY_PLACEMENT_COPYING)
		after.claimed = seq;
	if (wanted->state == ARY_PLACEMENT_HERE) {
		after.copied = 0;
		if (match->state == ARY_PLACEMENT_COPYING)
			after.since = seq;
		if (wanted->to.size > 0)
			after.move = seq;
	} else if (wanted->move == 0 && exact != NULL) {
		/* Not a migration: the step only corrects the URL of an existing placement. */
		after = *exact;
		after.at = wanted->at;
		after.also = wanted->also;
		after.store = wanted->store;
	}
	return after;
}

/* Encodes into OUT the placement map that results from STEP, for the shard with the ID SELF.
 * Returns false if out of memory. */
static bool encode_step(const struct ary_store *store, const struct ary_placement_step *step,
			uint64_t self, struct ary_buf *out)
{
	const struct ary_placement *wanted = &step->placement;
	const struct ary_placements *table = latest_table(store);
	const struct ary_placement *exact = find_exact(table, wanted->prefix);
	size_t count = table->map.count;
	struct ary_placement *all = ary_try_alloc((count + step->map.count + 2) * sizeof(*all));
	size_t i = 0;

	if (all == NULL)
		return false;
	/* A new shard receives its first prefix. It then needs an owner for all other keys, and
	 * takes the shard that this prefix comes from. */
	if (count == 0 && wanted->state == ARY_PLACEMENT_COPYING && wanted->prefix.size > 0)
		all[i++] = (struct ary_placement){.state = ARY_PLACEMENT_AWAY,
						  .at = wanted->at,
						  .also = wanted->also,
						  .store = wanted->store};
	for (size_t j = 0; j < count; j++)
		if (&table->map.all[j] != exact &&
		    (wanted->to.size == 0 || ary_placements_is_exempt(step, &table->map.all[j]) ||
		     !ary_placement_is_inside(&table->map.all[j], wanted->prefix)))
			all[i++] = table->map.all[j];
	i += ary_placements_pin_exempt(table, step, all + i);
	all[i++] = placement_after(table, wanted, store->committer.seq + 1);
	const struct ary_placement_map after = {.all = all,
						.count = i,
						.self = self,
						.takeovers = table->map.takeovers};
	bool done = ary_placement_map_write(&after, out);
	free(all);
	return done;
}

/* Encodes into OUT the placement map after WRITE, which has been accepted. False: no memory. */
static bool encode_map(const struct ary_store *store, const struct ary_write *write,
		       struct ary_buf *out)
{
	const struct ary_placement_map *old = &latest_table(store)->map;
	const struct ary_placement_map *wanted = &write->step->map;
	const struct ary_placement *step = &write->step->placement;
	uint64_t self = old->self != 0 ? old->self : store->id;
	bool are_unknown = old->count > 0 && old->all[0].state == ARY_PLACEMENT_UNKNOWN;

	if (step->state == ARY_PLACEMENT_UNKNOWN && step->prefix.size == 0)
		return ary_placements_encode_unknown(old, write, out);
	if (are_unknown) {
		const struct ary_placement_map loaded = {
			.all = wanted->all,
			.count = wanted->count,
			.self = self,
		};

		return ary_placement_map_write(&loaded, out);
	}
	return is_repair(write)
		       ? ary_placements_encode_repair(latest_table(store), wanted, self, out)
		       : encode_step(store, write->step, self, out);
}

enum ary_status ary_placements_fill_step(struct ary_store *store, struct ary_write *write,
					 struct ary_error *err)
{
	struct ary_placements_state *state = store->placements;

	state->text.size = 0;
	if (!encode_map(store, write, &state->text))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the placement map");
	ary_placements_release(state->candidate);
	state->candidate = NULL;
	write->value = ary_buf_view(&state->text);
	return ary_placements_parse(write->value, store->committer.seq + 1, &state->candidate, err);
}

/* Copies `changed_seq` (the prefix's last change) and `blocked_ns` from each placement of OLD to
 * the placement of TABLE with the same prefix. For a prefix that OLD lacks, the last change is
 * unknown, so `changed_seq` becomes SEQ, an upper bound. */
static void copy_notes(const struct ary_placements *old, struct ary_placements *table, uint64_t seq)
{
	for (size_t i = 0; i < table->map.count; i++) {
		const struct ary_placement *before = find_exact(old, table->map.all[i].prefix);

		table->notes[i].changed_seq = before != NULL ? note_of(old, before)->changed_seq
							     : seq;
		table->notes[i].blocked_ns = before != NULL ? note_of(old, before)->blocked_ns : 0;
	}
}

void ary_placements_note_write(struct ary_store *store, const struct ary_write *write)
{
	struct ary_placements_state *state = store->placements;
	uint64_t seq = store->committer.seq;
	const struct ary_placement *placement;

	if (write->step == NULL) {
		placement = ary_placements_find(latest_table(store), write->key);
		/* Track the seq of the prefix's last change only once a migration has begun. It is
		 * needed only when the owner changes, to check that the target shard's copy is
		 * complete. */
		if (placement->move > 0)
			note_of(latest_table(store), placement)->changed_seq = seq;
		return;
	}
	copy_notes(latest_table(store), state->candidate, seq);
	ary_placements_release(state->next);
	state->next = state->candidate;
	state->candidate = NULL;
	/* A migration step resets the last change of its prefix to SEQ. Changes from before the
	 * migration began need no tracking, because the target's copy has them all. */
	placement = find_exact(state->next, write->step->placement.prefix);
	if (placement != NULL && !is_repair(write)) {
		note_of(state->next, placement)->changed_seq = seq;
		note_of(state->next, placement)->blocked_ns = 0;
	}
}

void ary_placements_begin_group(struct ary_store *store)
{
	struct ary_placements_state *state = store->placements;

	ary_placements_release(state->candidate);
	ary_placements_release(state->next);
	state->candidate = state->next = NULL;
}

void ary_placements_apply(struct ary_store *store)
{
	struct ary_placements *next = store->placements->next;

	store->placements->next = NULL;
	if (next != NULL)
		ary_placements_install(store, next);
}

/* ---- Turning on sharding ---- */

/* Sets *IS_THERE_OUT to whether the store already has an empty placement map. A crash while
 * sharding is turned on leaves such a map. Fails with CONFLICT if a client has stored another value
 * under ARY_PLACEMENT_KEY. */
static enum ary_status find_attempt(struct ary_store *store, bool *is_there_out,
				    struct ary_error *err)
{
	struct ary_value value;
	enum ary_status status = ary_store_get(store, ary_bytes_of(ARY_PLACEMENT_KEY), &value, err);

	if (status != ARY_OK)
		return status == ARY_NOT_FOUND ? ARY_OK : status;
	*is_there_out = ary_bytes_equal(value.value, ary_bytes_of(ARY_PLACEMENT_MAP_EMPTY));
	ary_value_release(&value);
	return *is_there_out ? ARY_OK
			     : ary_fail(err, ARY_CONFLICT,
					"the placement map needs the key " ARY_PLACEMENT_KEY
					", which has another value; delete that first");
}

bool ary_placements_may_enable(struct ary_store *store, const struct ary_placement *first,
			       struct ary_error *err)
{
	bool is_claim = first->state == ARY_PLACEMENT_COPYING;
	bool has_attempt = false;
	enum ary_status status = find_attempt(store, &has_attempt, err);

	if (status != ARY_OK)
		return false;
	if (is_claim && check_jump(store, first, err) != ARY_OK)
		return false;
	if (is_claim && ary_index_count(store->index) > (has_attempt ? 1 : 0))
		status = ary_fail(err, ARY_CONFLICT, "'%.*s' " NOT_EMPTY,
				  ARY_PLACEMENT_SHOW(first->prefix));
	else if (!is_claim && first->to.size == 0 && first->state != ARY_PLACEMENT_UNKNOWN)
		status = ary_fail(err, ARY_CONFLICT, "the store has no placement map");
	return status == ARY_OK;
}
