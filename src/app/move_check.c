/* SPDX-License-Identifier: MIT */
#include "app/move_check.h"

#include "api/answer.h"

/* ---- The target ---- */

/* Whether SITE was interrupted while it got its first place. Then it has a key that is no
 * client's. */
static bool has_attempt(struct ary_site *site)
{
	const struct ary_transfer_request request = {
		.method = ARY_GET,
		.path = "/keys/" ARY_PLACES_KEY,
	};
	struct ary_error err;

	return ary_transfer_run(&site->transfer, &site->server, &request, &err) == ARY_OK &&
	       ary_bytes_equal(ary_buf_view(&site->transfer.body), ary_bytes_of(ARY_PLACES_NONE));
}

/* Whether the target is one machine without keys. Only such a store can get its first prefix. */
static enum ary_status check_empty(struct ary_site *target, struct ary_error *err)
{
	const struct ary_transfer_request request = {.method = ARY_GET, .path = "/stats"};
	struct ary_stats stats;

	if (target->places.count > 0)
		return ARY_OK;
	if (target->is_cluster)
		return ary_fail(err, ARY_CONFLICT,
				"%s is a cluster, which cannot jump to higher numbers; move the "
				"prefix to one machine, and then make that a cluster",
				target->server.url.base);
	enum ary_status status =
		ary_transfer_run(&target->transfer, &target->server, &request, err);
	if (status == ARY_OK)
		status = ary_answer_stats(ary_buf_view(&target->transfer.body), &stats, err);
	if (status == ARY_OK && stats.keys > (has_attempt(target) ? 1 : 0))
		status = ary_fail(err, ARY_CONFLICT,
				  "%s has keys of its own; a store must be empty when it gets its "
				  "first prefix",
				  target->server.url.base);
	return status;
}

enum ary_status ary_move_check_target(struct ary_site *target, struct ary_bytes prefix,
				      struct ary_error *err)
{
	const struct ary_transfer_request request = {.method = ARY_GET, .path = "/readyz"};
	const char *base = target->server.url.base;
	const struct ary_buf *body = &target->transfer.body;

	for (size_t i = 0; i < target->places.count; i++)
		if (ary_place_is_inside(&target->places.all[i], prefix))
			return ary_fail(err, ARY_CONFLICT,
					"at %s, the prefix has another place inside", base);
	if (target->places.count > 0 && ary_site_owns(target, prefix))
		return ary_fail(err, ARY_CONFLICT, "%s owns these keys, too", base);
	enum ary_status status =
		ary_transfer_run(&target->transfer, &target->server, &request, err);
	/* A probe gives its reason as plain text. */
	if (status != ARY_OK && body->size > 0)
		return ary_fail(err, status, "%.100s is not ready: %.*s", base, (int)body->size,
				(const char *)body->data);
	return status == ARY_OK ? check_empty(target, err) : status;
}

/* ---- The source ---- */

enum ary_status ary_move_check_source(const struct ary_site *source, const struct ary_site *target,
				      struct ary_bytes prefix, struct ary_error *err)
{
	const struct ary_place *route = ary_site_place(target, prefix);

	if (source->places.count > 0 || route == NULL || route->at.size == 0)
		return ARY_OK;
	return ary_fail(err, ARY_CONFLICT,
			"%s has no places, and the target says that %s owns these keys; was a disk "
			"lost? If the source has the right keys, use --force",
			source->server.url.base, (const char *)route->at.data);
}
