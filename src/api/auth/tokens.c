/* SPDX-License-Identifier: MIT */
#include "api/auth/tokens.h"

#include <stdlib.h>
#include <string.h>

#include "api/auth/issuers.h"
#include "api/auth/token_lines.h"
#include "api/auth/user_cache.h"
#include "api/message/date.h"
#include "base/alloc.h"
#include "base/diag.h"
#include "base/number.h"

struct ary_tokens {
	struct ary_grant *anyone;
	struct ary_grant **grants; /* sorted by the SHA-256 of their tokens */
	size_t count;
	struct ary_issuers *issuers;  /* a reference; NULL: the file has no issuer */
	struct ary_user_cache *users; /* NULL: the file has no issuer */
	uint8_t fingerprint[ARY_SHA256_BYTES];
};

void ary_tokens_destroy(struct ary_tokens *tokens)
{
	if (tokens == NULL)
		return;
	for (size_t i = 0; i < tokens->count; i++)
		ary_grant_unref(tokens->grants[i]);
	ary_grant_unref(tokens->anyone);
	ary_issuers_unref(tokens->issuers);
	ary_user_cache_destroy(tokens->users);
	free(tokens->grants);
	free(tokens);
}

size_t ary_tokens_count(const struct ary_tokens *tokens)
{
	return tokens->count;
}

const uint8_t *ary_tokens_fingerprint(const struct ary_tokens *tokens)
{
	return tokens->fingerprint;
}

struct ary_issuers *ary_tokens_issuers(const struct ary_tokens *tokens)
{
	return tokens->issuers;
}

struct ary_user_cache *ary_tokens_users(const struct ary_tokens *tokens)
{
	return tokens->users;
}

/* ---- The fingerprint ---- */

/* Adds NUMBER to HASH in a platform-independent encoding. */
static void hash_number(struct ary_sha2 *hash, size_t number)
{
	uint8_t digits[ARY_HEX32_DIGITS];

	ary_format_hex32((uint32_t)number, digits);
	ary_sha2_add(hash, (struct ary_bytes){digits, sizeof(digits)});
}

static void hash_grant(struct ary_sha2 *hash, const struct ary_grant *grant)
{
	ary_sha2_add(hash, (struct ary_bytes){grant->digest, sizeof(grant->digest)});
	for (unsigned permission = 0; permission < ARY_PERMISSION_COUNT; permission++) {
		const struct ary_prefixes *keys = &grant->keys[permission];

		hash_number(hash, keys->count);
		for (size_t i = 0; i < keys->count; i++) {
			hash_number(hash, keys->items[i].text.size);
			ary_sha2_add(hash, ary_buf_view(&keys->items[i].text));
		}
	}
}

/* Adds the limits and expiries in LINES, and the issuers of TOKENS, to HASH. Adds nothing if there
 * are none, so that such a file has the same fingerprint in every release. */
static void hash_limits_and_issuers(struct ary_sha2 *hash, const struct ary_tokens *tokens,
				    const struct ary_token_lines *lines)
{
	struct ary_summary summary = {{0}};
	bool has_any = tokens->issuers != NULL;

	for (size_t i = 0; i < lines->count; i++)
		has_any = has_any || lines->items[i].writes_per_second > 0 ||
			  lines->items[i].expires_ms > 0 ||
			  !ary_limits_equal(lines->items[i].limits, ARY_NO_LIMITS);
	if (!has_any)
		return;
	for (size_t i = 0; i < lines->count && lines->items[i].kind <= ARY_LINE_TOKEN; i++)
		ary_token_line_summarize(&lines->items[i], &summary);
	if (tokens->issuers != NULL)
		ary_issuers_summarize(tokens->issuers, &summary);
	ary_sha2_add(hash, (struct ary_bytes){summary.bytes, sizeof(summary.bytes)});
}

/* Computes the fingerprint of TOKENS, which were made from LINES. False: out of memory. */
static bool make_fingerprint(struct ary_tokens *tokens, const struct ary_token_lines *lines)
{
	struct ary_sha2 *hash = ary_sha2_create(ARY_SHA256_BYTES);

	if (hash == NULL)
		return false;
	hash_grant(hash, tokens->anyone);
	for (size_t i = 0; i < tokens->count; i++)
		hash_grant(hash, tokens->grants[i]);
	hash_limits_and_issuers(hash, tokens, lines);
	ary_sha2_digest(hash, tokens->fingerprint);
	ary_sha2_destroy(hash);
	return true;
}

/* ---- Building the table ---- */

/* Adds the permissions of COUNT LINES to GRANT. Each permission implies the weaker ones. */
static bool add_permissions(struct ary_grant *grant, const struct ary_token_line *lines,
			    size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (!ary_grant_add(grant, lines[i].permission, ary_buf_view(&lines[i].prefix),
				   lines[i].limits))
			return false;
	}
	return true;
}

/* Builds the grant of one token from its COUNT LINES in the token file. With COUNT 0, builds the
 * grant of callers without a token. Every grant also gets the permissions of the `anyone` lines,
 * which are the first ANYONE_COUNT lines of ALL. Returns owned, or NULL if out of memory. */
static struct ary_grant *make_grant(const struct ary_token_line *lines, size_t count,
				    const struct ary_token_lines *all, size_t anyone_count)
{
	const struct ary_token_line *own = count > 0 ? lines : all->items;
	struct ary_grant *grant = ary_grant_create();
	bool fits;

	if (grant == NULL)
		return NULL;
	for (size_t i = 0; i < (count > 0 ? count : anyone_count); i++)
		grant->writes_per_second =
			ary_max_u64(grant->writes_per_second, own[i].writes_per_second);
	fits = add_permissions(grant, all->items, anyone_count) &&
	       add_permissions(grant, lines, count);
	if (fits && count > 0) {
		memcpy(grant->digest, lines->digest, sizeof(grant->digest));
		grant->expires_ms = lines->expires_ms;
		fits = ary_buf_append(&grant->name, lines->name);
	}
	if (fits)
		return grant;
	ary_grant_unref(grant);
	return NULL;
}

/* Counts the consecutive lines, from index AT, that have the same token. */
static size_t count_same(const struct ary_token_lines *lines, size_t at)
{
	const struct ary_token_line *first = &lines->items[at];
	size_t end = at + 1;

	while (end < lines->count && lines->items[end].kind == first->kind &&
	       memcmp(lines->items[end].digest, first->digest, sizeof(first->digest)) == 0)
		end++;
	return end - at;
}

/* Builds the grants of TOKENS from the sorted LINES. False: out of memory. */
static bool fill_table(struct ary_tokens *tokens, const struct ary_token_lines *lines)
{
	bool has_anyone = lines->count > 0 && lines->items[0].kind == ARY_LINE_ANYONE;
	size_t anyone_count = has_anyone ? count_same(lines, 0) : 0;

	tokens->anyone = make_grant(NULL, 0, lines, anyone_count);
	tokens->grants = ary_try_alloc((lines->count + 1) * sizeof(struct ary_grant *));
	if (tokens->anyone == NULL || tokens->grants == NULL)
		return false;
	for (size_t at = anyone_count;
	     at < lines->count && lines->items[at].kind == ARY_LINE_TOKEN;) {
		size_t count = count_same(lines, at);
		struct ary_grant *grant = make_grant(&lines->items[at], count, lines, anyone_count);

		if (grant == NULL)
			return false;
		tokens->grants[tokens->count++] = grant;
		at += count;
	}
	return true;
}

static enum ary_status build(struct ary_tokens *tokens, const struct ary_token_lines *lines,
			     const struct ary_key_loader *keys, struct ary_error *err)
{
	enum ary_status status = ary_issuers_create(lines, keys, &tokens->issuers, err);

	if (status != ARY_OK)
		return status;
	if (tokens->issuers != NULL)
		tokens->users = ary_user_cache_create();
	if (!fill_table(tokens, lines) || !make_fingerprint(tokens, lines))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the tokens");
	return ARY_OK;
}

enum ary_status ary_tokens_parse(struct ary_bytes text, struct ary_tokens **out,
				 struct ary_error *err)
{
	return ary_tokens_parse_with_keys(text, NULL, out, err);
}

enum ary_status ary_tokens_parse_with_keys(struct ary_bytes text, const struct ary_key_loader *keys,
					   struct ary_tokens **out, struct ary_error *err)
{
	struct ary_token_lines lines = {.count = 0};
	struct ary_tokens *tokens = ARY_NEW(struct ary_tokens);
	enum ary_status status = ary_token_lines_parse(text, &lines, err);

	if (status == ARY_OK)
		status = build(tokens, &lines, keys, err);
	ary_token_lines_release(&lines);
	if (status == ARY_OK)
		*out = tokens;
	else
		ary_tokens_destroy(tokens);
	return status;
}

/* ---- Finding and replacing ---- */

/* Returns the index of the token with DIGEST, or `count`. The binary search compares only the first
 * 8 bytes. A timing attack that learns those bytes reveals neither the token nor the rest of the
 * digest. */
static size_t find_index(const struct ary_tokens *tokens, const uint8_t digest[ARY_SHA256_BYTES])
{
	size_t low = 0;
	size_t high = tokens->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (memcmp(tokens->grants[middle]->digest, digest, sizeof(uint64_t)) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	while (low < tokens->count && !ary_digests_equal(tokens->grants[low]->digest, digest) &&
	       memcmp(tokens->grants[low]->digest, digest, sizeof(uint64_t)) == 0)
		low++;
	return low < tokens->count && ary_digests_equal(tokens->grants[low]->digest, digest)
		       ? low
		       : tokens->count;
}

struct ary_grant *ary_tokens_find(const struct ary_tokens *tokens, const uint8_t *digest)
{
	size_t position;

	if (digest == NULL)
		return tokens->anyone;
	position = find_index(tokens, digest);
	return position < tokens->count ? tokens->grants[position] : NULL;
}

/* For a reload of the token file. If the new grant in *SLOT equals the grant OLD, replaces it by
 * OLD, which so stays valid. If they differ, or SLOT is NULL, revokes OLD. */
static void reuse_or_revoke(struct ary_grant *old, struct ary_grant **slot)
{
	if (slot != NULL && (*slot)->expires_ms == old->expires_ms) {
		atomic_store(&(*slot)->has_expired, ary_grant_has_expired(old));
		atomic_store(&(*slot)->logged_expiry, atomic_load(&old->logged_expiry));
	}
	if (slot == NULL || !ary_grant_equals(old, *slot)) {
		atomic_store(&old->is_revoked, true);
		return;
	}
	ary_grant_unref(*slot);
	*slot = ary_grant_ref(old);
}

void ary_tokens_replace(struct ary_tokens *before, struct ary_tokens *next)
{
	if (before->issuers != NULL)
		ary_issuers_replace(before->issuers, next->issuers);
	if (before->users != NULL && next->users != NULL) {
		struct ary_user_cache *empty = next->users;

		next->users = before->users;
		before->users = empty;
	}
	reuse_or_revoke(before->anyone, &next->anyone);
	for (size_t i = 0; i < before->count; i++) {
		size_t position = find_index(next, before->grants[i]->digest);

		reuse_or_revoke(before->grants[i],
				position < next->count ? &next->grants[position] : NULL);
	}
}

/* ---- Expiry ---- */

#define WARNING_MS (7 * ARY_DAY_MS)

void ary_tokens_set_clock(struct ary_tokens *tokens, struct ary_env *env)
{
	for (size_t i = 0; i < tokens->count; i++)
		tokens->grants[i]->clock = tokens->grants[i]->expires_ms > 0 ? env : NULL;
}

static enum ary_token_expiry find_expiry(struct ary_grant *grant)
{
	if (ary_grant_has_expired(grant))
		return ARY_TOKEN_EXPIRED;
	return grant->clock != NULL && ary_wall_ms(grant->clock) + WARNING_MS >= grant->expires_ms
		       ? ARY_TOKEN_EXPIRING
		       : ARY_TOKEN_LASTS;
}

size_t ary_tokens_count_expiry(const struct ary_tokens *tokens, enum ary_token_expiry expiry)
{
	size_t count = 0;

	for (size_t i = 0; i < tokens->count; i++)
		count += find_expiry(tokens->grants[i]) == expiry;
	return count;
}

bool ary_tokens_log_expiries(const struct ary_tokens *tokens)
{
	char date[ARY_DATE_RFC3339_BYTES];
	bool has_any_expired = false;

	for (size_t i = 0; i < tokens->count; i++) {
		struct ary_grant *grant = tokens->grants[i];
		enum ary_token_expiry expiry = find_expiry(grant);
		bool has_expired = expiry == ARY_TOKEN_EXPIRED;

		if (atomic_load(&grant->logged_expiry) == (int)expiry)
			continue;
		atomic_store(&grant->logged_expiry, (int)expiry);
		if (expiry == ARY_TOKEN_LASTS)
			continue;
		has_any_expired = has_any_expired || has_expired;
		ary_date_format_rfc3339(grant->expires_ms, date);
		ary_diag(ARY_DIAG_WARN, has_expired ? "token_expired" : "token_expiring",
			 "name=%.*s expires=%s hint=\"give its clients a new token, and delete its "
			 "lines from the token file\"",
			 (int)grant->name.size, (const char *)grant->name.data, date);
	}
	return has_any_expired;
}
