/* SPDX-License-Identifier: MIT */
#include "api/auth/issuers.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/auth/issuers_private.h"
#include "api/auth/jwks_source.h"
#include "base/alloc.h"

static void release_issuer(struct ary_issuer *issuer)
{
	for (size_t i = 0; i < issuer->rule_count; i++) {
		ary_buf_release(&issuer->rules[i].prefix);
		ary_buf_release(&issuer->rules[i].claim);
		ary_buf_release(&issuer->rules[i].suffix);
	}
	free(issuer->rules);
	for (size_t i = 0; i < ary_issuer_count_keys(issuer); i++)
		ary_grant_unref(issuer->origins[i]);
	ary_jwk_set_unref(issuer->keys.set);
	ary_jwks_source_unref(issuer->keys.source);
	ary_buf_release(&issuer->location);
	ary_buf_release(&issuer->audience_claim);
	ary_buf_release(&issuer->name);
	ary_buf_release(&issuer->iss);
	ary_buf_release(&issuer->audience);
}

struct ary_issuers *ary_issuers_ref(struct ary_issuers *issuers)
{
	atomic_fetch_add_explicit(&issuers->refs, 1, memory_order_relaxed);
	return issuers;
}

void ary_issuers_unref(struct ary_issuers *issuers)
{
	if (issuers == NULL || atomic_fetch_sub(&issuers->refs, 1) > 1)
		return;
	for (size_t i = 0; i < issuers->count; i++)
		release_issuer(&issuers->items[i]);
	free(issuers);
}

/* ---- From the lines of the token file ---- */

/* Checks LINE, a `jwt` or `issuer` line, against the COUNT issuer lines in OTHERS. Returns a
 * message, or NULL if they fit together. */
static const char *check_line(const struct ary_token_line *line,
			      const struct ary_token_line *others, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (ary_bytes_equal(line->name, others[i].name))
			return line->kind == ARY_LINE_JWT ? NULL
							  : "an earlier issuer has the same name";
		if (line->kind == ARY_LINE_ISSUER &&
		    ary_bytes_equal(line->keys.iss, others[i].keys.iss) &&
		    ary_bytes_equal(line->audience, others[i].audience))
			return "an earlier issuer has the same iss and audience";
	}
	return line->kind == ARY_LINE_JWT ? "no issuer line has the name of this jwt line" : NULL;
}

/* The index from which on LINES are issuers. */
static size_t find_first(const struct ary_token_lines *lines)
{
	size_t first = lines->count;

	while (first > 0 && lines->items[first - 1].kind == ARY_LINE_ISSUER)
		first--;
	return first;
}

enum ary_status ary_issuers_check(const struct ary_token_lines *lines, struct ary_error *err)
{
	size_t first = find_first(lines);

	if (lines->count - first > ARY_ISSUERS_MAX)
		return ary_token_line_fail(&lines->items[first + ARY_ISSUERS_MAX],
					   "there are more than 32 issuers", err);
	for (size_t i = 0; i < lines->count; i++) {
		const struct ary_token_line *line = &lines->items[i];
		const char *fault = NULL;

		if (line->kind >= ARY_LINE_JWT)
			fault = check_line(line, &lines->items[first],
					   (i < first ? lines->count : i) - first);
		if (fault != NULL)
			return ary_token_line_fail(line, fault, err);
	}
	return ARY_OK;
}

static bool is_rule_of(const struct ary_token_line *line, const struct ary_issuer *issuer)
{
	return line->kind == ARY_LINE_ANYONE ||
	       (line->kind == ARY_LINE_JWT &&
		ary_bytes_equal(line->name, ary_buf_view(&issuer->name)));
}

static bool copy_rule(const struct ary_token_line *line, struct ary_issuer_rule *rule)
{
	rule->permission = line->permission;
	rule->limits = line->limits;
	/* The rate of `anyone` is that of callers without a token. */
	rule->writes_per_second = line->kind == ARY_LINE_JWT ? line->writes_per_second : 0;
	return ary_buf_append(&rule->prefix, ary_buf_view(&line->prefix)) &&
	       ary_buf_append(&rule->claim, ary_buf_view(&line->claim)) &&
	       ary_buf_append(&rule->suffix, ary_buf_view(&line->suffix));
}

/* Gives ISSUER its rules from LINES. False: out of memory. */
static bool add_rules(struct ary_issuer *issuer, const struct ary_token_lines *lines)
{
	size_t count = 0;

	for (size_t i = 0; i < lines->count; i++)
		count += is_rule_of(&lines->items[i], issuer);
	issuer->rules = ary_try_alloc_zeroed((count + 1) * sizeof(struct ary_issuer_rule));
	if (issuer->rules == NULL)
		return false;
	for (size_t i = 0; i < lines->count; i++) {
		if (!is_rule_of(&lines->items[i], issuer))
			continue;
		ary_token_line_summarize(&lines->items[i], &issuer->summary);
		if (!copy_rule(&lines->items[i], &issuer->rules[issuer->rule_count++]))
			return false;
	}
	ary_summary_append_text(&issuer->summary, ary_buf_view(&issuer->iss));
	ary_summary_append_text(&issuer->summary, ary_buf_view(&issuer->audience));
	/* A line without options has the same summary in every release. */
	if (issuer->audience_claim.size > 0 || issuer->takes_numbers) {
		ary_summary_append_text(&issuer->summary, ary_buf_view(&issuer->audience_claim));
		ary_summary_append_number(&issuer->summary, issuer->takes_numbers);
	}
	return true;
}

static struct ary_summary summarize_key(const struct ary_issuer *issuer, size_t index)
{
	struct ary_summary summary = issuer->summary;

	ary_summary_append_text(&summary, ary_buf_view(&issuer->keys.set->keys[index].id));
	ary_summary_append_text(&summary, ary_buf_view(&issuer->keys.set->keys[index].text));
	return summary;
}

static bool add_origins(struct ary_issuer *issuer)
{
	for (size_t i = 0; i < ary_issuer_count_keys(issuer); i++) {
		struct ary_summary summary = summarize_key(issuer, i);
		struct ary_grant *origin = ary_grant_create();

		issuer->origins[i] = origin;
		if (origin == NULL || !ary_buf_append(&origin->name, ary_buf_view(&issuer->name)))
			return false;
		memcpy(origin->digest, summary.bytes, sizeof(origin->digest));
	}
	return true;
}

/* Makes ISSUER, which is all zero, from LINE, one of LINES. */
static enum ary_status init_issuer(struct ary_issuer *issuer, const struct ary_token_line *line,
				   const struct ary_token_lines *lines,
				   const struct ary_key_loader *keys, struct ary_error *err)
{
	enum ary_status status;

	if (keys == NULL)
		return ary_token_line_fail(line, "there is no JWK set for this issuer", err);
	status = keys->load(keys->context, &line->keys, &issuer->keys, err);
	if (status != ARY_OK)
		return ary_error_wrap(err, status, "line %" PRIu64, line->number);
	issuer->takes_numbers = line->takes_numbers;
	issuer->is_fetched = line->keys.is_url;
	if (!ary_buf_append(&issuer->name, line->name) ||
	    !ary_buf_append(&issuer->iss, line->keys.iss) ||
	    !ary_buf_append(&issuer->location, line->keys.name) ||
	    !ary_buf_append(&issuer->audience_claim, line->audience_claim) ||
	    !ary_buf_append(&issuer->audience, line->audience) || !add_rules(issuer, lines) ||
	    !add_origins(issuer))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the tokens");
	return ARY_OK;
}

enum ary_status ary_issuers_create(const struct ary_token_lines *lines,
				   const struct ary_key_loader *keys, struct ary_issuers **out,
				   struct ary_error *err)
{
	struct ary_issuers *issuers = NULL;
	size_t first = find_first(lines);
	enum ary_status status = ary_issuers_check(lines, err);

	if (status == ARY_OK && first < lines->count) {
		issuers = ARY_NEW(struct ary_issuers);
		atomic_init(&issuers->refs, 1);
		for (size_t i = first; status == ARY_OK && i < lines->count; i++)
			status = init_issuer(&issuers->items[issuers->count++], &lines->items[i],
					     lines, keys, err);
	}
	if (status == ARY_OK)
		*out = issuers;
	else
		ary_issuers_unref(issuers);
	return status;
}

/* ---- Reloading ---- */

/* Puts OLD in place of an equal origin of NEXT. False: NEXT has none. A set may have a key twice,
 * so an origin of NEXT that is already reused (and so has more than one reference) is skipped. */
static bool reuse(struct ary_grant *old, struct ary_issuers *next)
{
	for (size_t i = 0; next != NULL && i < next->count; i++) {
		struct ary_issuer *issuer = &next->items[i];

		if (!ary_bytes_equal(ary_buf_view(&issuer->name), ary_grant_name(old)))
			continue;
		for (size_t key = 0; key < ary_issuer_count_keys(issuer); key++) {
			struct ary_grant **slot = &issuer->origins[key];

			if (atomic_load(&(*slot)->refs) > 1 ||
			    !ary_digests_equal((*slot)->digest, old->digest))
				continue;
			ary_grant_unref(*slot);
			*slot = ary_grant_ref(old);
			return true;
		}
	}
	return false;
}

void ary_issuers_replace(const struct ary_issuers *before, struct ary_issuers *next)
{
	for (size_t i = 0; i < before->count; i++) {
		const struct ary_issuer *issuer = &before->items[i];

		for (size_t key = 0; key < ary_issuer_count_keys(issuer); key++) {
			if (!reuse(issuer->origins[key], next))
				atomic_store(&issuer->origins[key]->is_revoked, true);
		}
	}
}

void ary_issuers_summarize(const struct ary_issuers *issuers, struct ary_summary *summary)
{
	for (size_t i = 0; i < issuers->count; i++) {
		const struct ary_issuer *issuer = &issuers->items[i];
		struct ary_summary own = issuer->summary;

		/* Two shards fetch at different times, so their keys may differ for a while. */
		if (issuer->is_fetched)
			ary_summary_append_text(&own, ary_buf_view(&issuer->location));
		ary_summary_add(summary, &own);
		for (size_t key = 0; !issuer->is_fetched && key < ary_issuer_count_keys(issuer);
		     key++) {
			struct ary_summary item = summarize_key(issuer, key);

			ary_summary_add(summary, &item);
		}
	}
}
