/* SPDX-License-Identifier: MIT */
#include "api/auth/refusals.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/auth/issuers.h"
#include "api/message/context.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/diag.h"
#include "base/number.h"

enum { STEP_MS = 30000, STEPS = 10, MESSAGE_INTERVAL_MS = 60000 };

struct step {
	uint64_t number;
	struct ary_jwt_counts counts;
};

/* Limits the log messages for one reason of one issuer. */
struct throttle {
	uint64_t next_ms;
	uint64_t omitted;
};

struct tally {
	uint8_t name[ARY_ISSUER_NAME_BYTES_MAX];
	size_t name_size;
	uint64_t last_use;
	struct ary_jwt_counts total;
	struct step steps[STEPS]; /* a ring buffer */
	uint64_t suspect_in_a_row;
	struct throttle throttles[ARY_JWT_REASON_COUNT];
};

struct ary_refusals {
	struct ary_mutex lock; /* guards all below */
	uint64_t uses;
	struct tally tallies[1 + ARY_ISSUERS_MAX]; /* the first is for the empty name */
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
 * claim may be what the provider now makes. monitoring-rules.yaml has the same lists. */
static bool is_suspect(enum ary_jwt_reason reason, struct ary_bytes issuer)
{
	if (issuer.size > 0)
		return reason != ARY_JWT_EXPIRED && reason != ARY_JWT_TYPE;
	return reason == ARY_JWT_ISSUER || reason == ARY_JWT_AUDIENCE ||
	       reason == ARY_JWT_ALGORITHM;
}

/* Returns the tally of ISSUER, which is new if there was none. */
static struct tally *find_tally_locked(struct ary_refusals *refusals, struct ary_bytes issuer)
	ARY_REQUIRES(refusals->lock)
{
	struct tally *oldest = &refusals->tallies[1];

	for (size_t i = 0; i <= ARY_ISSUERS_MAX; i++) {
		struct tally *tally = &refusals->tallies[i];

		if (ary_bytes_equal(issuer, (struct ary_bytes){tally->name, tally->name_size})) {
			tally->last_use = ++refusals->uses;
			return tally;
		}
		if (i > 0 && tally->last_use < oldest->last_use)
			oldest = tally;
	}
	ARY_CHECK(issuer.size <= sizeof(oldest->name));
	*oldest = (struct tally){.name_size = issuer.size, .last_use = ++refusals->uses};
	memcpy(oldest->name, issuer.data, issuer.size);
	return oldest;
}

/* Another thread may have read the clock later, and so have begun a later step in the same slot. */
static struct ary_jwt_counts *counts_at(struct tally *tally, uint64_t now_ms)
{
	uint64_t number = now_ms / STEP_MS;
	struct step *step = &tally->steps[number % STEPS];

	if (step->number < number)
		*step = (struct step){.number = number};
	return &step->counts;
}

static void count_accepted(struct tally *tally, uint64_t now_ms)
{
	tally->total.accepted++;
	counts_at(tally, now_ms)->accepted++;
	tally->suspect_in_a_row = 0;
}

void ary_refusals_note_accepted(struct ary_api *api, struct ary_bytes issuer)
{
	struct ary_refusals *refusals = api->refusals;
	uint64_t now_ms = ary_monotonic_ms(api->options.env);

	ary_mutex_lock(&refusals->lock);
	count_accepted(find_tally_locked(refusals, issuer), now_ms);
	count_accepted(&refusals->tallies[0], now_ms);
	ary_mutex_unlock(&refusals->lock);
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
	char quoted[ARY_DIAG_QUOTED_BYTES];

	ary_mutex_lock(&refusals->lock);
	struct tally *tally = find_tally_locked(refusals, issuer);
	bool is_due = passes(&tally->throttles[reason], now_ms, &omitted);

	tally->total.refused[reason]++;
	counts_at(tally, now_ms)->refused[reason]++;
	tally->suspect_in_a_row += suspect;
	ary_mutex_unlock(&refusals->lock);
	if (is_due)
		ary_diag(suspect ? ARY_DIAG_WARN : ARY_DIAG_INFO, "jwt_refused",
			 "reason=%s issuer=%.*s omitted=%" PRIu64 " detail=%s",
			 ary_reason_name(reason), (int)name.size, (const char *)name.data, omitted,
			 ary_diag_quote(detail, quoted));
}

static void add_counts(struct ary_jwt_counts *sum, const struct ary_jwt_counts *counts)
{
	sum->accepted += counts->accepted;
	for (size_t i = 0; i < ARY_JWT_REASON_COUNT; i++)
		sum->refused[i] += counts->refused[i];
}

struct ary_refusals_summary ary_refusals_summarize(struct ary_api *api, struct ary_bytes issuer)
{
	struct ary_refusals *refusals = api->refusals;
	uint64_t now = ary_monotonic_ms(api->options.env) / STEP_MS;

	ary_mutex_lock(&refusals->lock);
	const struct tally *tally = find_tally_locked(refusals, issuer);
	struct ary_refusals_summary summary = {.total = tally->total,
					       .suspect_in_a_row = tally->suspect_in_a_row};

	for (size_t i = 0; i < STEPS; i++) {
		if (tally->steps[i].number + STEPS > now)
			add_counts(&summary.recent, &tally->steps[i].counts);
	}
	ary_mutex_unlock(&refusals->lock);
	for (unsigned reason = 0; reason < ARY_JWT_REASON_COUNT; reason++) {
		if (is_suspect((enum ary_jwt_reason)reason, issuer))
			summary.suspect += summary.recent.refused[reason];
	}
	summary.suspect_in_a_row = ary_min_u64(summary.suspect_in_a_row, summary.suspect);
	return summary;
}
