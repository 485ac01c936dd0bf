/* SPDX-License-Identifier: MIT */
#include "api/auth/refusals.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "api/auth/issuers.h"
#include "api/message/context.h"
#include "base/alloc.h"
#include "base/diag.h"
#include "base/hash.h"
#include "base/number.h"

enum { STEP_MS = 30000, STEPS = 10, MESSAGE_INTERVAL_MS = 60000 };

/* A lock-free counter with a sliding window. */
struct counter {
	_Atomic uint64_t total;
	/* A ring buffer. The high 32 bits of each item are the number of its step, and last for
	 * 4000 years. The low ones are the count of that step. */
	_Atomic uint64_t steps[STEPS];
};

/* Limits the log messages for one reason of one issuer. */
struct throttle {
	uint64_t next_ms;
	uint64_t omitted;
};

struct tally {
	_Atomic uint64_t last_use;
	struct counter accepted;
	struct counter refused[ARY_JWT_REASON_COUNT];
	_Atomic uint64_t suspect_in_a_row;
	struct throttle throttles[ARY_JWT_REASON_COUNT];
};

struct ary_refusals {
	struct ary_mutex lock; /* guards the throttles, and changes of `name_hashes` */
	_Atomic uint64_t name_hashes[ARY_ISSUERS_MAX]; /* of the issuer of each of `tallies` */
	struct tally tallies[ARY_ISSUERS_MAX];
	struct tally unnamed; /* for the empty name */
	_Atomic uint64_t uses;
};

struct ary_refusals *ary_refusals_create(void)
{
	struct ary_refusals *refusals = ARY_NEW(struct ary_refusals);

	ary_mutex_init(&refusals->lock);
	return refusals;
}

void ary_refusals_destroy(struct ary_refusals *refusals)
{
	ary_mutex_release(&refusals->lock);
	free(refusals);
}

/* Expired JWTs are routine, and any scanner sends junk. But a JWT that names an issuer and lacks a
 * claim may be what the provider now makes. docs/monitoring-rules.yaml has the same lists. */
static bool is_suspect(enum ary_jwt_reason reason, struct ary_bytes issuer)
{
	if (issuer.size > 0)
		return reason != ARY_JWT_EXPIRED && reason != ARY_JWT_TYPE;
	return reason == ARY_JWT_ISSUER || reason == ARY_JWT_AUDIENCE ||
	       reason == ARY_JWT_ALGORITHM;
}

/* Another thread may have read the clock later, and so have begun a later step in the same slot. */
static void increment(struct counter *counter, uint64_t now_ms)
{
	uint64_t number = now_ms / STEP_MS;
	_Atomic uint64_t *step = &counter->steps[number % STEPS];
	uint64_t old = atomic_load(step);

	while (!atomic_compare_exchange_weak(step, &old, ary_max_u64(old, number << 32) + 1))
		continue;
	counter->total++;
}

static uint64_t count_recent(const struct counter *counter, uint64_t now_ms)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < STEPS; i++) {
		uint64_t step = counter->steps[i];

		if ((step >> 32) + STEPS > now_ms / STEP_MS)
			sum += (uint32_t)step;
	}
	return sum;
}

static void reset(struct counter *counter)
{
	counter->total = 0;
	for (size_t i = 0; i < STEPS; i++)
		counter->steps[i] = 0;
}

/* Returns the tally whose name has HASH, or NULL. */
static struct tally *look_up(struct ary_refusals *refusals, uint64_t hash)
{
	for (size_t i = 0; i < ARY_ISSUERS_MAX; i++) {
		if (refusals->name_hashes[i] == hash) {
			refusals->tallies[i].last_use = ++refusals->uses;
			return &refusals->tallies[i];
		}
	}
	return NULL;
}

/* Gives the least recently used tally to the name with HASH. A request that is just being counted
 * for the old name may count for the new one. */
static struct tally *replace_oldest_locked(struct ary_refusals *refusals, uint64_t hash)
	ARY_REQUIRES(refusals->lock)
{
	struct tally *oldest = refusals->tallies;

	for (size_t i = 1; i < ARY_ISSUERS_MAX; i++) {
		if (refusals->tallies[i].last_use < oldest->last_use)
			oldest = &refusals->tallies[i];
	}
	reset(&oldest->accepted);
	for (size_t reason = 0; reason < ARY_JWT_REASON_COUNT; reason++) {
		reset(&oldest->refused[reason]);
		oldest->throttles[reason] = (struct throttle){0};
	}
	oldest->suspect_in_a_row = 0;
	oldest->last_use = ++refusals->uses;
	refusals->name_hashes[oldest - refusals->tallies] = hash;
	return oldest;
}

/* Returns the tally of ISSUER, which is new if there was none. */
static struct tally *find_tally(struct ary_api *api, struct ary_bytes issuer)
{
	struct ary_refusals *refusals = api->refusals;

	if (issuer.size == 0)
		return &refusals->unnamed;
	uint64_t hash = ary_hash(&api->token_secret, issuer);
	struct tally *tally = look_up(refusals, hash);

	if (tally != NULL)
		return tally;
	ary_mutex_lock(&refusals->lock);
	tally = look_up(refusals, hash);
	if (tally == NULL)
		tally = replace_oldest_locked(refusals, hash);
	ary_mutex_unlock(&refusals->lock);
	return tally;
}

static void count_accepted(struct tally *tally, uint64_t now_ms)
{
	increment(&tally->accepted, now_ms);
	if (tally->suspect_in_a_row > 0)
		tally->suspect_in_a_row = 0;
}

void ary_refusals_note_accepted(struct ary_api *api, struct ary_bytes issuer)
{
	uint64_t now_ms = ary_monotonic_ms(api->options.env);

	count_accepted(find_tally(api, issuer), now_ms);
	count_accepted(&api->refusals->unnamed, now_ms);
}

/* Whether a message is due. If so, sets *OMITTED_OUT to the number since the last one. */
static bool passes(struct throttle *throttle, uint64_t now_ms, uint64_t *omitted_out)
{
	if (now_ms < throttle->next_ms) {
		throttle->omitted++;
		return false;
	}
	*omitted_out = throttle->omitted;
	*throttle = (struct throttle){.next_ms = now_ms + MESSAGE_INTERVAL_MS};
	return true;
}

void ary_refusals_note(struct ary_api *api, enum ary_jwt_reason reason, struct ary_bytes issuer,
		       const char *detail)
{
	struct ary_refusals *refusals = api->refusals;
	uint64_t now_ms = ary_monotonic_ms(api->options.env), omitted = 0;
	struct ary_bytes name = issuer.size > 0 ? issuer : ary_bytes_of("-");
	bool suspect = is_suspect(reason, issuer);
	struct tally *tally = find_tally(api, issuer);
	char quoted[ARY_DIAG_QUOTED_BYTES];

	increment(&tally->refused[reason], now_ms);
	tally->suspect_in_a_row += suspect;
	ary_mutex_lock(&refusals->lock);
	bool is_due = passes(&tally->throttles[reason], now_ms, &omitted);

	ary_mutex_unlock(&refusals->lock);
	if (is_due)
		ary_diag(suspect ? ARY_DIAG_WARN : ARY_DIAG_INFO, "jwt_refused",
			 "reason=%s issuer=%.*s omitted=%" PRIu64 " detail=%s",
			 ary_reason_name(reason), (int)name.size, (const char *)name.data, omitted,
			 ary_diag_quote(detail, quoted));
}

struct ary_refusals_summary ary_refusals_summarize(struct ary_api *api, struct ary_bytes issuer)
{
	uint64_t now_ms = ary_monotonic_ms(api->options.env);
	const struct tally *tally = find_tally(api, issuer);
	struct ary_refusals_summary summary = {
		.total.accepted = tally->accepted.total,
		.recent.accepted = count_recent(&tally->accepted, now_ms),
		.suspect_in_a_row = tally->suspect_in_a_row,
	};

	for (unsigned reason = 0; reason < ARY_JWT_REASON_COUNT; reason++) {
		summary.total.refused[reason] = tally->refused[reason].total;
		summary.recent.refused[reason] = count_recent(&tally->refused[reason], now_ms);
		if (is_suspect((enum ary_jwt_reason)reason, issuer))
			summary.suspect += summary.recent.refused[reason];
	}
	summary.suspect_in_a_row = ary_min_u64(summary.suspect_in_a_row, summary.suspect);
	return summary;
}
