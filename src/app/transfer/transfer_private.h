/* SPDX-License-Identifier: MIT */
/* Between transfer.c, which makes one attempt, and failover.c, which chooses the addresses. */
#ifndef ARY_APP_TRANSFER_TRANSFER_PRIVATE_H
#define ARY_APP_TRANSFER_TRANSFER_PRIVATE_H

#include "app/transfer/transfer.h"

/* Sends REQUEST to the current address of SERVER. Connecting, and each ping, may take PING_MS. With
 * 0, there are no pings, and connecting may take the whole timeout. Returns as ary_transfer_run
 * does. */
ARY_MUST_CHECK enum ary_status ary_transfer_attempt(struct ary_transfer *transfer,
						    const struct ary_endpoint *server,
						    const struct ary_transfer_request *request,
						    uint64_t ping_ms, struct ary_error *err);

/* Ends REQUEST with a timeout, without sending it to the current address of SERVER. Returns IO. */
enum ary_status ary_transfer_skip(struct ary_transfer *transfer, const struct ary_endpoint *server,
				  const struct ary_transfer_request *request,
				  struct ary_error *err);

/* Whether a missed ping has ended the last attempt, or a timeout before its reply began. */
bool ary_transfer_has_timed_out(const struct ary_transfer *transfer);

/* Pings the node of a running attempt, if it has been silent for long. Returns whether it is
 * frozen. */
bool ary_transfer_finds_frozen(struct ary_transfer *transfer);

/* Polls the `has_advanced` of a running attempt, if that is due. Returns its result, or false. */
bool ary_transfer_finds_progress(struct ary_transfer *transfer);

/* Whether a running write may go on, although it has made no progress for its timeout. */
bool ary_transfer_finds_busy(struct ary_transfer *transfer);

static inline bool ary_transfer_is_write(const struct ary_transfer *transfer)
{
	return transfer->request.method != ARY_GET;
}

#endif
