/* SPDX-License-Identifier: MIT */
#include "app/client/cache_size.h"

#include "api/admin/report.h"
#include "app/transfer/transfer.h"

uint64_t ary_cache_size_get(struct ary_endpoint *server)
{
	const struct ary_transfer_request request = {.method = ARY_GET, .path = "/stats"};
	struct ary_transfer transfer = {.curl = NULL};
	struct ary_stats stats;
	struct ary_error err;
	bool is_known = ary_transfer_run(&transfer, server, &request, &err) == ARY_OK &&
			ary_report_read_stats(&transfer.reply, &stats, &err) == ARY_OK;

	ary_transfer_release(&transfer);
	return is_known ? stats.cache_bytes : 0;
}
