/* SPDX-License-Identifier: MIT */
#include "app/serve/cache_options.h"

#include <inttypes.h>

/* A smaller size is most likely a number that lacks its unit. */
static const uint64_t CACHE_BYTES_MIN = ARY_MIB;

/* Gives the option FIELD of CONFIG the default VALUE. */
#define SET_DEFAULT(config, field, value) \
	set_default(&(config)->field, &(config)->is_set[ARY_OPTION_##field], value)

static void set_default(uint64_t *field, bool *is_set, uint64_t value)
{
	if (!*is_set)
		*field = value;
	*is_set = true;
}

static void set_defaults(struct ary_config *config)
{
	uint64_t bytes = config->cache_bytes;

	SET_DEFAULT(config, history_seconds, 0);
	SET_DEFAULT(config, tombstone_seconds, 0);
	SET_DEFAULT(config, max_value_bytes, ARY_GIB);
	SET_DEFAULT(config, rotate_bytes, ary_min_u64(bytes / 32, config->rotate_bytes));
	SET_DEFAULT(config, merge_bytes_max, ary_min_u64(bytes / 16, config->merge_bytes_max));
	SET_DEFAULT(config, compact_stale_bytes,
		    ary_min_u64(bytes / 8, config->compact_stale_bytes));
	SET_DEFAULT(config, compact_percent, 10);
	if (!config->is_set[ARY_OPTION_durability])
		config->durability = ARY_DURABILITY_INTERVAL;
	config->max_value_bytes = ary_min_u64(config->max_value_bytes, bytes / 8);
}

enum ary_status ary_cache_options_apply(struct ary_config *config, struct ary_error *err)
{
	if (config->cache_bytes == 0)
		return config->become_cache
			       ? ary_fail(err, ARY_INVALID, "--become-cache needs --cache-bytes")
			       : ARY_OK;
	if (*config->peers != '\0')
		return ary_fail(err, ARY_INVALID,
				"--cache-bytes and --peers exclude each other: a cluster does not "
				"evict; use --default-ttl there");
	if (config->cache_bytes < CACHE_BYTES_MIN)
		return ary_fail(err, ARY_INVALID,
				"--cache-bytes must be 0 or at least 1MiB, not %" PRIu64
				" bytes; add a unit, as in 100G",
				config->cache_bytes);
	set_defaults(config);
	return ARY_OK;
}

void ary_cache_options_fill(const struct ary_config *config, struct ary_store_options *out)
{
	out->cache_bytes = config->cache_bytes;
	out->becomes_cache = config->become_cache;
	out->ends_cache = config->cache_bytes == 0;
}

void ary_cache_options_log(const struct ary_config *config)
{
	if (config->cache_bytes > 0)
		ary_diag(ARY_DIAG_INFO, "cache",
			 "cache_bytes=%" PRIu64 " max_value_bytes=%" PRIu64
			 " hint=\"this store evicts: beyond its size, it deletes the values that "
			 "were not used for longest\"",
			 config->cache_bytes, config->max_value_bytes);
}
