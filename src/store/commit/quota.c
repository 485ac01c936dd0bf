/* SPDX-License-Identifier: MIT */
#include "store/commit/quota.h"

#include <inttypes.h>

#include "base/number.h"
#include "change/restoring.h"
#include "log/placement_map.h"
#include "store/commit/pending_private.h"
#include "store/core/state.h"

/* ---- Rules ---- */

bool ary_quota_append(struct ary_buf *rules, struct ary_quota_rule rule)
{
	const uint64_t words[] = {
		rule.set | (uint64_t)rule.prefix_bytes << 16 | (uint64_t)rule.keys_max << 32,
		rule.value_bytes_max,
	};
	uint8_t bytes[ARY_QUOTA_RULE_BYTES];

	for (size_t i = 0; i < sizeof(bytes); i++)
		bytes[i] = (uint8_t)(words[i / 8] >> i % 8 * 8);
	return ary_buf_append(rules, (struct ary_bytes){bytes, sizeof(bytes)});
}

/* Decodes the first of RULES, which must have one. */
static struct ary_quota_rule first_rule(struct ary_bytes rules)
{
	uint64_t words[2] = {0, 0};

	for (size_t i = 0; i < ARY_QUOTA_RULE_BYTES; i++)
		words[i / 8] |= (uint64_t)rules.data[i] << i % 8 * 8;
	return (struct ary_quota_rule){
		.set = (uint16_t)words[0],
		.prefix_bytes = (uint16_t)(words[0] >> 16),
		.keys_max = (uint32_t)(words[0] >> 32),
		.value_bytes_max = words[1],
	};
}

/* Takes the first rule off RULES. False: there is none. */
static bool take_rule(struct ary_bytes *rules, struct ary_quota_rule *out)
{
	if (rules->size < ARY_QUOTA_RULE_BYTES)
		return false;
	*out = first_rule(*rules);
	*rules = ary_bytes_skip(*rules, ARY_QUOTA_RULE_BYTES);
	return true;
}

/* Whether RULE, which the rules REST follow, is the last of its set. */
static bool ends_set(const struct ary_quota_rule *rule, struct ary_bytes rest)
{
	return rest.size < ARY_QUOTA_RULE_BYTES || first_rule(rest).set != rule->set;
}

uint64_t ary_quota_value_bytes_max(struct ary_bytes rules)
{
	uint64_t of_all = UINT64_MAX, of_set = 0;
	struct ary_quota_rule rule;

	while (take_rule(&rules, &rule)) {
		of_set = ary_max_u64(of_set, rule.value_bytes_max);
		if (ends_set(&rule, rules)) {
			of_all = ary_min_u64(of_all, of_set);
			of_set = 0;
		}
	}
	return of_all;
}

enum ary_status ary_quota_check_size(struct ary_bytes rules, uint64_t value_bytes,
				     struct ary_bytes meta, struct ary_error *err)
{
	uint64_t bytes_max = ary_quota_value_bytes_max(rules);

	if (value_bytes + meta.size <= bytes_max)
		return ARY_OK;
	return ary_fail(err, ARY_TOO_LARGE,
			"the value %s %" PRIu64 " bytes; the limit of the token is %" PRIu64,
			meta.size > 0 ? "and its metadata have" : "has", value_bytes + meta.size,
			bytes_max);
}

/* ---- Counting keys ---- */

/* The keys below one prefix. */
struct tally {
	struct ary_bytes prefix;
	int64_t keys;	/* before the batch */
	int64_t growth; /* by the batch */
};

/* The check of one batch, or of a single write. */
struct check {
	struct ary_store *store;
	const struct ary_write *first;
	struct ary_buf tallies; /* an array, so that a batch counts each prefix once */
	struct ary_buf end;	/* of the keys with a prefix */
	bool lacks_memory;
};

/* By how many keys WRITE, whose `replaced` is known, grows PREFIX. */
static int growth_of(const struct ary_write *write, struct ary_bytes prefix)
{
	int growth = write->op == ARY_WRITE_SET	     ? !write->replaced
		     : write->op == ARY_WRITE_REMOVE ? -(int)write->replaced
						     : 0;

	return growth != 0 && ary_bytes_start_with(write->key, prefix) ? growth : 0;
}

/* By how many keys the records of the group so far grow PREFIX. The index lacks these records. */
static int64_t growth_of_group(const struct ary_committer *committer, struct ary_bytes prefix)
{
	int64_t growth = 0;

	for (size_t i = 0; i < committer->expired_count; i++)
		growth -= ary_bytes_start_with(committer->expired[i].key, prefix);
	for (size_t i = 0; i < committer->group->count; i++)
		growth += growth_of(committer->group->pending[i].write, prefix);
	return growth;
}

static int64_t count_indexed(struct check *check, struct ary_bytes prefix)
{
	struct ary_store *store = check->store;
	bool has_map = atomic_load(&store->is_sharded) &&
		       ary_bytes_start_with(ary_bytes_of(ARY_PLACEMENT_KEY), prefix);
	bool has_flag = atomic_load(&store->is_restoring) &&
			ary_bytes_start_with(ary_bytes_of(ARY_RESTORING_KEY), prefix);

	check->end.size = 0;
	if (ary_bytes_prefix_end(prefix, &check->end))
		return (int64_t)ary_index_count_range(store->index, prefix,
						      ary_buf_view(&check->end)) -
		       has_map - has_flag;
	check->lacks_memory = true;
	return 0;
}

static struct tally tally_batch(struct check *check, struct ary_bytes prefix)
{
	struct tally tally;

	for (size_t at = 0; at < check->tallies.size; at += sizeof(tally)) {
		memcpy(&tally, check->tallies.data + at, sizeof(tally));
		if (ary_bytes_equal(tally.prefix, prefix))
			return tally;
	}
	tally = (struct tally){.prefix = prefix, .keys = count_indexed(check, prefix)};
	tally.keys += growth_of_group(&check->store->committer, prefix);
	for (const struct ary_write *write = check->first; write != NULL; write = write->batch_next)
		tally.growth += growth_of(write, prefix);
	if (!ary_buf_append(&check->tallies,
			    (struct ary_bytes){(const uint8_t *)&tally, sizeof(tally)}))
		check->lacks_memory = true;
	return tally;
}

/* Whether RULE has room for KEY, which is new. */
static bool has_room(struct check *check, const struct ary_quota_rule *rule, struct ary_bytes key)
{
	const struct ary_committer *committer = &check->store->committer;
	struct ary_bytes prefix = {key.data, (size_t)ary_min_u64(rule->prefix_bytes, key.size)};

	if (rule->keys_max == UINT32_MAX)
		return true;
	if (check->first->batch_next != NULL) {
		struct tally tally = tally_batch(check, prefix);

		return tally.growth <= 0 || tally.keys + tally.growth <= rule->keys_max;
	}
	int64_t room = rule->keys_max - count_indexed(check, prefix);

	/* Far from the limit, the group need not be searched. */
	return room > (int64_t)committer->group->count || room > growth_of_group(committer, prefix);
}

/* ---- The check ---- */

static enum ary_status check_set(struct check *check, const struct ary_write *set,
				 struct ary_error *err)
{
	uint64_t value_bytes = set->upload != NULL ? set->upload->accepted.size : set->value.size;
	struct ary_bytes rules = set->quota, meta = set->attributes.meta;
	enum ary_status status = ary_quota_check_size(rules, value_bytes, meta, err);
	struct ary_quota_rule rule, full = {.keys_max = 0};
	bool is_allowed = false;

	if (status != ARY_OK || set->replaced)
		return status;
	while (take_rule(&rules, &rule)) {
		if (!is_allowed && value_bytes + meta.size <= rule.value_bytes_max) {
			is_allowed = has_room(check, &rule, set->key);
			full = rule;
		}
		if (check->lacks_memory)
			return ary_fail(err, ARY_NO_MEMORY, "no memory to count keys");
		if (!ends_set(&rule, rules))
			continue;
		if (!is_allowed)
			return ary_fail(err, ARY_OVER_QUOTA,
					"the token allows no more keys here (keys=%" PRIu32
					"); delete some",
					full.keys_max);
		is_allowed = false;
	}
	return ARY_OK;
}

enum ary_status ary_quota_check(struct ary_store *store, struct ary_write *first)
{
	struct check check = {.store = store, .first = first};
	enum ary_status status = ARY_OK;

	for (struct ary_write *write = first; write != NULL && status == ARY_OK;
	     write = write->batch_next) {
		if (write->op == ARY_WRITE_SET)
			status = check_set(&check, write, &first->error);
		if (status != ARY_OK && first->is_batch)
			first->batch_failed = write;
	}
	ary_buf_release(&check.tallies);
	ary_buf_release(&check.end);
	return status;
}
