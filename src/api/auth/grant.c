/* SPDX-License-Identifier: MIT */
#include "api/auth/grant.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"

struct ary_grant *ary_grant_create(void)
{
	struct ary_grant *grant = ary_try_alloc_zeroed(sizeof(*grant));

	if (grant == NULL)
		return NULL;
	atomic_init(&grant->refs, 1);
	atomic_init(&grant->import_bytes, 0);
	atomic_init(&grant->is_revoked, false);
	atomic_init(&grant->has_expired, false);
	atomic_init(&grant->logged_expiry, 0);
	return grant;
}

struct ary_grant *ary_grant_ref(struct ary_grant *grant)
{
	atomic_fetch_add_explicit(&grant->refs, 1, memory_order_relaxed);
	return grant;
}

static void free_claims(struct ary_unused_claim *claim)
{
	while (claim != NULL) {
		struct ary_unused_claim *next = claim->next;

		free(claim);
		claim = next;
	}
}

void ary_grant_unref(struct ary_grant *grant)
{
	while (grant != NULL && atomic_fetch_sub(&grant->refs, 1) == 1) {
		/* No grant has both. */
		struct ary_grant *next = grant->parent != NULL ? grant->parent : grant->origin;

		for (unsigned i = 0; i < ARY_PERMISSION_COUNT; i++)
			ary_prefixes_release(&grant->keys[i]);
		for (size_t i = 0; i < grant->quota_count; i++)
			ary_buf_release(&grant->quotas[i].prefix);
		free(grant->quotas);
		free_claims(grant->unused_claims);
		ary_buf_release(&grant->name);
		free(grant);
		grant = next;
	}
}

static bool add_quota(struct ary_grant *grant, struct ary_bytes prefix, struct ary_limits limits)
{
	size_t count = grant->quota_count;

	/* The array doubles whenever its count is a power of two. */
	if ((count & (count - 1)) == 0) {
		struct ary_quota *quotas =
			ary_try_realloc(grant->quotas,
					(count > 0 ? 2 * count : 1) * sizeof(*quotas));

		if (quotas == NULL)
			return false;
		grant->quotas = quotas;
	}
	grant->quotas[grant->quota_count++] = (struct ary_quota){.limits = limits};
	grant->has_limits = grant->has_limits || !ary_limits_equal(limits, ARY_NO_LIMITS);
	return ary_buf_append(&grant->quotas[count].prefix, prefix);
}

bool ary_grant_add(struct ary_grant *grant, enum ary_permission permission, struct ary_bytes prefix,
		   struct ary_limits limits)
{
	for (unsigned weaker = permission; weaker < ARY_PERMISSION_COUNT; weaker++) {
		if (!ary_prefixes_add(&grant->keys[weaker], prefix))
			return false;
	}
	return permission > ARY_PERMISSION_WRITE || add_quota(grant, prefix, limits);
}

bool ary_grant_add_unused(struct ary_grant *grant, struct ary_bytes name,
			  enum ary_claim_fault fault)
{
	struct ary_unused_claim **end = &grant->unused_claims;

	for (; *end != NULL; end = &(*end)->next) {
		if (ary_bytes_equal(name, (struct ary_bytes){(*end)->name, (*end)->name_size}))
			return true;
	}
	*end = ary_try_alloc_zeroed(sizeof(**end) + name.size);
	if (*end == NULL)
		return false;
	(*end)->fault = fault;
	(*end)->name_size = name.size;
	memcpy((*end)->name, name.data, name.size);
	return true;
}

/* Without limits, quotas say no more than the permissions do, so their order does not matter. */
static bool are_quotas_equal(const struct ary_grant *a, const struct ary_grant *b)
{
	bool alike = a->quota_count == b->quota_count;

	if (!a->has_limits && !b->has_limits)
		return true;
	for (size_t i = 0; alike && i < a->quota_count; i++)
		alike = ary_limits_equal(a->quotas[i].limits, b->quotas[i].limits) &&
			ary_bytes_equal(ary_buf_view(&a->quotas[i].prefix),
					ary_buf_view(&b->quotas[i].prefix));
	return alike;
}

bool ary_grant_equals(const struct ary_grant *a, const struct ary_grant *b)
{
	bool alike = ary_bytes_equal(ary_buf_view(&a->name), ary_buf_view(&b->name)) &&
		     a->writes_per_second == b->writes_per_second &&
		     a->expires_ms == b->expires_ms && are_quotas_equal(a, b);

	for (unsigned i = 0; i < ARY_PERMISSION_COUNT; i++)
		alike = alike && ary_prefixes_equal(&a->keys[i], &b->keys[i]);
	return alike;
}

bool ary_grant_has_expired(struct ary_grant *grant)
{
	if (grant->clock == NULL)
		return false;
	if (!atomic_load(&grant->has_expired) && ary_wall_ms(grant->clock) >= grant->expires_ms)
		atomic_store(&grant->has_expired, true);
	return atomic_load(&grant->has_expired);
}

bool ary_grant_is_revoked(struct ary_grant *grant)
{
	if (grant == NULL)
		return false;
	if (grant->parent != NULL)
		grant = grant->parent;
	return atomic_load(&grant->is_revoked) ||
	       (grant->origin != NULL && atomic_load(&grant->origin->is_revoked)) ||
	       ary_grant_has_expired(grant);
}

/* What malloc takes for SIZE bytes. */
static size_t allocated(size_t size)
{
	return size > 0 ? size + 2 * sizeof(size_t) : 0;
}

size_t ary_grant_bytes(const struct ary_grant *grant)
{
	size_t bytes = allocated(sizeof(*grant)) + allocated(grant->name.capacity) +
		       allocated(2 * grant->quota_count * sizeof(struct ary_quota));

	for (size_t i = 0; i < grant->quota_count; i++)
		bytes += allocated(grant->quotas[i].prefix.capacity);
	for (const struct ary_unused_claim *claim = grant->unused_claims; claim != NULL;
	     claim = claim->next)
		bytes += allocated(sizeof(*claim) + claim->name_size);
	for (unsigned permission = 0; permission < ARY_PERMISSION_COUNT; permission++) {
		const struct ary_prefixes *keys = &grant->keys[permission];

		bytes += allocated(keys->capacity * sizeof(keys->items[0]));
		for (size_t i = 0; i < keys->count; i++)
			bytes += allocated(keys->items[i].text.capacity) +
				 allocated(keys->items[i].range_end.capacity);
	}
	return bytes;
}

bool ary_digests_equal(const uint8_t a[ARY_SHA256_BYTES], const uint8_t b[ARY_SHA256_BYTES])
{
	unsigned differing = 0;

	for (size_t i = 0; i < ARY_SHA256_BYTES; i++)
		differing |= (unsigned)(a[i] ^ b[i]);
	return differing == 0;
}
