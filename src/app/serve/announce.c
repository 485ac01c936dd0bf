/* SPDX-License-Identifier: MIT */
#include "app/serve/announce.h"

#include <inttypes.h>

#include "api/message/await_data.h"
#include "app/serve/cache_options.h"
#include "base/diag.h"
#include "env/sd_notify.h"
#include "store/store.h"

void ary_announce_to_systemd(void)
{
	struct ary_error err;

	if (ary_sd_notify("READY=1", &err) != ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "not_notified", &err);
}

void ary_announce_serving(const struct ary_config *config, struct ary_api *api,
			  struct ary_store *store)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];
	struct ary_stats stats;

	ary_store_stats(store, &stats);
	ary_cache_options_log(config);
	ary_diag(stats.recovered_torn_bytes > 0 ? ARY_DIAG_WARN : ARY_DIAG_INFO, "serving",
		 "dir=%s keys=%" PRIu64 " logs=%" PRIu64 " records=%" PRIu64
		 " torn_bytes_cut=%" PRIu64 " recovery_ms=%" PRIu64 " durability=%s",
		 ary_diag_quote(config->dir, quoted), stats.keys, stats.logs,
		 stats.recovered_records, stats.recovered_torn_bytes, stats.recovery_ms,
		 ary_durability_name(stats.durability));
	if (ary_await_data_is_due(api))
		ary_diag(ARY_DIAG_WARN, "awaiting_data", "hint=\"%s\"", ary_await_data_hint(api));
	ary_announce_to_systemd();
}
