/* SPDX-License-Identifier: MIT */
#include "api/proxy/addresses.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/hash.h"
#include "env/thread.h"
#include "log/placement_map.h"

struct address {
	uint64_t hash;	  /* of URL and shard ID; a collision would only change the order */
	int64_t rank;	  /* the `clock` of the last use; negated if that has failed */
	bool has_replied; /* at the last use */
	uint64_t silent_from_ms;
	uint64_t quiet_until_ms;
};

struct ary_addresses {
	struct ary_mutex lock; /* guards the rest */
	int64_t clock;	       /* counts the uses */
	size_t count;
	struct address all[ARY_ADDRESSES_MAX];
};

struct ary_addresses *ary_addresses_create(void)
{
	struct ary_addresses *addresses = ARY_NEW(struct ary_addresses);

	ary_mutex_init(&addresses->lock);
	return addresses;
}

void ary_addresses_destroy(struct ary_addresses *addresses)
{
	ary_mutex_release(&addresses->lock);
	free(addresses);
}

static uint64_t hash_of(uint64_t store, const char *url)
{
	return store + ((uint64_t)ary_crc32c(url, strlen(url)) << 32);
}

static struct address *find_locked(struct ary_addresses *addresses, uint64_t hash)
	ARY_REQUIRES(&addresses->lock)
{
	for (size_t i = 0; i < addresses->count; i++)
		if (addresses->all[i].hash == hash)
			return &addresses->all[i];
	return NULL;
}

static struct address *find_or_add_locked(struct ary_addresses *addresses, uint64_t hash)
	ARY_REQUIRES(&addresses->lock)
{
	struct address *address = find_locked(addresses, hash);

	if (address != NULL)
		return address;
	if (addresses->count < ARY_ADDRESSES_MAX) {
		address = &addresses->all[addresses->count++];
	} else {
		address = addresses->all;
		for (size_t i = 1; i < addresses->count; i++)
			if (llabs(addresses->all[i].rank) < llabs(address->rank))
				address = &addresses->all[i];
	}
	*address = (struct address){.hash = hash};
	return address;
}

void ary_addresses_sort(struct ary_addresses *addresses, uint64_t store, const char **urls,
			size_t count)
{
	int64_t ranks[ARY_PLACEMENT_URLS_MAX];

	ARY_CHECK(count <= ARY_PLACEMENT_URLS_MAX);
	ary_mutex_lock(&addresses->lock);
	for (size_t i = 0; i < count; i++) {
		const char *url = urls[i];
		const struct address *address = find_locked(addresses, hash_of(store, url));
		int64_t rank = address != NULL ? address->rank : 0;
		size_t at = i;

		/* No rank is below -`clock`, so this sorts after every address that replies. */
		if (address != NULL && !address->has_replied)
			rank -= addresses->clock;
		for (; at > 0 && ranks[at - 1] < rank; at--) {
			ranks[at] = ranks[at - 1];
			urls[at] = urls[at - 1];
		}
		ranks[at] = rank;
		urls[at] = url;
	}
	ary_mutex_unlock(&addresses->lock);
}

bool ary_addresses_is_silent(struct ary_addresses *addresses, uint64_t store, const char *url,
			     uint64_t now_ms)
{
	ary_mutex_lock(&addresses->lock);
	const struct address *address = find_locked(addresses, hash_of(store, url));
	bool is_silent = address == NULL || address->silent_from_ms <= now_ms;
	ary_mutex_unlock(&addresses->lock);
	return is_silent;
}

void ary_addresses_note_success(struct ary_addresses *addresses, uint64_t store, const char *url,
				uint64_t now_ms)
{
	ary_mutex_lock(&addresses->lock);
	struct address *address = find_or_add_locked(addresses, hash_of(store, url));
	address->rank = ++addresses->clock;
	address->has_replied = true;
	address->silent_from_ms = now_ms + ARY_ADDRESSES_SILENCE_MS;
	ary_mutex_unlock(&addresses->lock);
}

bool ary_addresses_note_failure(struct ary_addresses *addresses, uint64_t store, const char *url,
				bool has_replied, uint64_t now_ms)
{
	ary_mutex_lock(&addresses->lock);
	struct address *address = find_or_add_locked(addresses, hash_of(store, url));
	bool is_due = address->quiet_until_ms <= now_ms;
	address->rank = -++addresses->clock;
	address->has_replied = has_replied;
	address->silent_from_ms = 0;
	if (is_due)
		address->quiet_until_ms = now_ms + ARY_ADDRESSES_REPORT_MS;
	ary_mutex_unlock(&addresses->lock);
	return is_due;
}
