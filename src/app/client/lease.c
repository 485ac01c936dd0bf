/* SPDX-License-Identifier: MIT */
#include "app/client/lease.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "env/env.h"
#include "log/lock_mark.h"

enum { QUERY_BYTES = 80, TEXT_BYTES = ARY_LEASE_ID_BYTES + 16 };

enum ary_status ary_lease_make_id(struct ary_lease *lease, struct ary_error *err)
{
	uint64_t random[2];
	enum ary_status status = ary_random(ary_env_posix(), random, sizeof(random), err);

	if (status == ARY_OK)
		snprintf(lease->id, sizeof(lease->id), "%016" PRIx64 "%016" PRIx64, random[0],
			 random[1]);
	return status;
}

/* Sets `path` to that of the lock's own key, and reserves room for a query. */
static enum ary_status make_path(struct ary_lease *lease, struct ary_error *err)
{
	struct ary_buf key = {.size = 0};
	bool made = ary_buf_append(&key, lease->key) &&
		    (ary_lock_mark_has_suffix(lease->key) ||
		     ary_buf_append(&key, ary_bytes_of(ARY_LOCK_SUFFIX))) &&
		    ary_server_url_key_path(ary_buf_view(&key), &lease->path, err) == ARY_OK &&
		    ary_buf_reserve(&lease->path, QUERY_BYTES);

	ary_buf_release(&key);
	if (!made)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the path of a key");
	lease->key_path_bytes = lease->path.size - 1;
	return ARY_OK;
}

enum ary_status ary_lease_open(const struct ary_config *config, struct ary_lease *lease,
			       struct ary_error *err)
{
	enum ary_status status = make_path(lease, err);

	if (status == ARY_OK)
		status = ary_endpoint_open(config, config->running_server, config->timeout_ms,
					   &lease->server, err);
	if (status != ARY_OK)
		ary_buf_release(&lease->path);
	return status;
}

void ary_lease_close(struct ary_lease *lease)
{
	ary_transfer_release(&lease->transfer);
	ary_endpoint_close(&lease->server);
	ary_buf_release(&lease->path);
}

static enum ary_status request_lock(struct ary_lease *lease, const char *query,
				    struct ary_transfer_request request, struct ary_error *err)
{
	lease->path.size = lease->key_path_bytes;
	ARY_CHECK(ary_buf_printf(&lease->path, "%s%c", query, '\0'));
	request.path = (const char *)lease->path.data;
	request.should_stop = lease->should_stop;
	request.sink_context = lease->context;
	return ary_transfer_run(&lease->transfer, &lease->server, &request, err);
}

/* Sends the lock's text with METHOD and QUERY. Sets *NUMBER_OUT to MEMBER of the reply. */
static enum ary_status write_lock(struct ary_lease *lease, enum ary_method method,
				  const char *query, const char *member, uint64_t *number_out,
				  struct ary_error *err)
{
	const struct ary_transfer *transfer = &lease->transfer;
	struct ary_transfer_request request = {.method = method};
	char text[TEXT_BYTES];

	snprintf(text, sizeof(text), "{\"ID\":\"%s\"}", lease->id);
	request.body = ary_bytes_of(text);
	request.type = ary_bytes_of("application/json");
	enum ary_status status = request_lock(lease, query, request, err);
	const char *base = lease->server.url.base;

	if (transfer->status == 423)
		return ary_fail(err, ARY_LOCKED, "%.100s: another client holds the lock", base);
	if (ary_reply_is(&transfer->reply, ARY_PROBLEM_LOCK_LOST))
		return ary_fail(err, ARY_LOCKED, "%.100s: the lock has expired, or was released",
				base);
	if (ary_reply_is(&transfer->reply, ARY_PROBLEM_UNKNOWN_PARAMETER))
		return ary_fail(err, ARY_UNSUPPORTED,
				"%.100s: the server lacks renewable locks, which this command "
				"needs; upgrade the server",
				base);
	/* Unlike other writes of a key, those of a lock succeed with 200. */
	if (status != ARY_OK && (transfer->status != 200 || transfer->has_node_failed)) {
		(void)ary_transfer_note_foreign(transfer, err);
		return status;
	}
	if (!ary_reply_number(&transfer->reply, member, number_out))
		return ary_fail(err, ARY_CORRUPT, "%.100s: " ARY_OTHER_SERVER, base);
	return ARY_OK;
}

static enum ary_status put_lock(struct ary_lease *lease, bool is_renewal, struct ary_error *err)
{
	char query[QUERY_BYTES];

	/* If a power failure lost the write, the server would give the lock to a second client.
	 * `renew=false` makes a server that cannot renew refuse the acquisition. */
	snprintf(query, sizeof(query), "?lock%s&ttl=%" PRIu64 "&durability=always",
		 is_renewal ? "&renew" : "&renew=false", lease->ttl_seconds);
	return write_lock(lease, ARY_PUT, query, "seq", &lease->seq, err);
}

enum ary_status ary_lease_acquire(struct ary_lease *lease, struct ary_error *err)
{
	return put_lock(lease, false, err);
}

enum ary_status ary_lease_renew(struct ary_lease *lease, struct ary_error *err)
{
	return put_lock(lease, true, err);
}

enum ary_status ary_lease_release(struct ary_lease *lease, struct ary_error *err)
{
	uint64_t deleted = 0;
	enum ary_status status = write_lock(lease, ARY_DELETE, "?lock", "deleted", &deleted, err);

	if (status == ARY_OK && deleted == 0)
		return ary_fail(err, ARY_LOCKED, "%.100s: the lock has expired, or was released",
				lease->server.url.base);
	return status;
}

void ary_lease_await(struct ary_lease *lease, unsigned seconds)
{
	char prefer[32];
	const struct ary_transfer_request request = {
		.method = ARY_GET,
		.fields = {"If-None-Match: *", prefer},
	};

	snprintf(prefer, sizeof(prefer), "Prefer: wait=%u", seconds);
	(void)request_lock(lease, "", request, NULL);
}
