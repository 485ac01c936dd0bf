/* SPDX-License-Identifier: MIT */
#include "app/move/move_check.h"

#include <inttypes.h>
#include <string.h>

#include "app/client/cache_size.h"
#include "app/client/change_stream.h"
#include "app/options/console.h"
#include "app/shards/ownership.h"
#include "app/shards/sizes.h"

/* ---- The target ---- */

/* Whether SHARD has stored an empty placement map, left by an interrupted first move. That map
 * counts as a key, but is not client data. */
static bool has_empty_map(struct ary_shard_client *shard)
{
	const struct ary_transfer_request request = {
		.method = ARY_GET,
		.path = "/keys/" ARY_PLACEMENT_KEY,
	};
	struct ary_error err;

	return ary_transfer_run(&shard->transfer, &shard->server, &request, &err) == ARY_OK &&
	       ary_bytes_equal(ary_buf_view(&shard->transfer.body),
			       ary_bytes_of(ARY_PLACEMENT_MAP_EMPTY));
}

/* A TARGET without a placement map must have no keys: only such a store can get its first
 * prefix. */
static enum ary_status check_empty(struct ary_shard_client *target, struct ary_error *err)
{
	struct ary_stats stats;

	if (target->map.count > 0)
		return ARY_OK;
	enum ary_status status = ary_sizes_stats(target, &stats, err);
	if (status == ARY_OK && stats.keys > (has_empty_map(target) ? 1 : 0))
		status = ary_fail(err, ARY_CONFLICT,
				  "%s has keys of its own; a store must be empty when it gets its "
				  "first prefix",
				  target->server.url.base);
	return status;
}

enum ary_status ary_move_check_target(struct ary_shard_client *target, struct ary_bytes prefix,
				      struct ary_error *err)
{
	const struct ary_transfer_request request = {.method = ARY_GET,
						     .path = "/readyz?exclude=data"};
	const char *base = target->server.url.base;
	const struct ary_buf *body = &target->transfer.body;

	for (size_t i = 0; i < target->map.count; i++)
		if (ary_placement_is_inside(&target->map.all[i], prefix))
			return ary_fail(
				err, ARY_CONFLICT,
				"at %s, the placement map has a longer prefix inside this one; run "
				"'places --repair'",
				base);
	if (target->map.count > 0 && ary_shard_owns(target, prefix))
		return ary_fail(err, ARY_CONFLICT,
				"%s owns these keys, too; " ARY_OWNERSHIP_RESOLVE, base);
	enum ary_status status =
		ary_transfer_run(&target->transfer, &target->server, &request, err);
	/* /readyz gives its reason as plain text. */
	if (status != ARY_OK && body->size > 0)
		return ary_fail(err, status, "%.100s is not ready: %.*s", base, (int)body->size,
				(const char *)body->data);
	return status == ARY_OK ? check_empty(target, err) : status;
}

/* ---- A target that is a cache ---- */

/* The share of a cache that a prefix may fill. The rest is for writes during the move. */
enum { CACHE_PERCENT_MAX = 90 };

/* Takes LINE from the bytes that are left in CONTEXT. Returns false if it does not fit. */
static bool take_room(void *context, struct ary_bytes line)
{
	uint64_t *room_bytes = context;

	if (line.size > *room_bytes)
		return false;
	*room_bytes -= line.size;
	return true;
}

enum ary_status ary_move_check_cache(const struct ary_shard_client *source,
				     struct ary_shard_client *target, struct ary_bytes prefix,
				     bool force, struct ary_error *err)
{
	const struct ary_change_query query = {.prefix = prefix};
	uint64_t cache_bytes = ary_cache_size_get(&target->server);
	uint64_t room_bytes = cache_bytes / 100 * CACHE_PERCENT_MAX;
	struct ary_change_stream changes;

	if (cache_bytes == 0)
		return ARY_OK;
	ary_warn("%s is a cache of %" PRIu64 " bytes, so the keys can be evicted there",
		 target->server.url.base, cache_bytes);
	if (force)
		return ARY_OK;
	enum ary_status status = ary_change_stream_open_at(&source->server, &changes, err);
	if (status != ARY_OK)
		return status;
	status = ary_change_stream_get(&changes, &query, take_room, &room_bytes, err);
	ary_change_stream_close(&changes);
	if (status != ARY_CANCELLED)
		return status;
	return ary_fail(
		err, ARY_TOO_LARGE,
		"the prefix is larger than %d%% of the cache; move a smaller prefix, or raise "
		"--cache-bytes. If an earlier run has begun the move, abort it with --cancel",
		CACHE_PERCENT_MAX);
}

const char *ary_move_check_advise(struct ary_shard_client *target, enum ary_status status)
{
	if (status == ARY_NO_SPACE && ary_cache_size_get(&target->server) > 0)
		return "the prefix is larger than the cache can hold, and the cache refuses "
		       "writes until you abort the move with --cancel";
	/* The target refuses the same value again. */
	return status == ARY_TOO_LARGE ? "raise the target's limit, or abort the move with --cancel"
				       : "run the command again, or abort the move with --cancel";
}

/* ---- The source ---- */

/* Returns an entry of SHARD inside PREFIX that is moving or has STATE, or NULL. */
static const struct ary_placement *find_part(const struct ary_shard_client *shard,
					     struct ary_bytes prefix,
					     enum ary_placement_state state)
{
	for (size_t i = 0; i < shard->map.count; i++) {
		const struct ary_placement *entry = &shard->map.all[i];

		if (ary_placement_is_inside(entry, prefix) &&
		    (entry->state == state || ary_placement_is_moving(entry)))
			return entry;
	}
	return NULL;
}

enum ary_status ary_move_check_parts(const struct ary_shard_client *source,
				     const struct ary_shard_client *target, struct ary_bytes prefix,
				     struct ary_error *err)
{
	const struct ary_shard_client *shard = target;
	const struct ary_placement *part = find_part(target, prefix, ARY_PLACEMENT_HERE);

	if (part == NULL) {
		shard = source;
		part = find_part(source, prefix, ARY_PLACEMENT_AWAY);
	}
	if (part == NULL)
		return ARY_OK;
	if (ary_placement_is_moving(part))
		return ary_fail(
			err, ARY_CONFLICT,
			"the prefix has a longer prefix inside it, '%.60s', which is moving "
			"at %s; complete or cancel that move first",
			(const char *)part->prefix.data, shard->server.url.base);
	return ary_fail(err, ARY_CONFLICT,
			"the prefix has a longer prefix inside it, '%.60s', which %s owns; move "
			"that to %s first",
			(const char *)part->prefix.data,
			shard == target ? "the target" : "another shard", source->server.url.base);
}

enum ary_status ary_move_check_last_copy(const struct ary_shard_client *source,
					 const struct ary_shard_client *target,
					 struct ary_bytes prefix, struct ary_error *err)
{
	const struct ary_placement *route = ary_shard_lookup(target, prefix);

	for (size_t i = 0; source->map.count == 0 && i < target->map.count; i++) {
		const struct ary_placement *placement = &target->map.all[i];

		if (placement->state == ARY_PLACEMENT_AWAY && placement->copied > 0 &&
		    (placement == route || ary_shard_shares_url(source, placement)))
			return ary_fail(err, ARY_CONFLICT,
					"the source has no placement map, and the target has the "
					"last copy of '%s'; if the source's disk is lost, use "
					"--take-back --server %s",
					(const char *)placement->prefix.data,
					target->server.url.base);
	}
	return ARY_OK;
}

enum ary_status ary_move_check_source(const struct ary_shard_client *source,
				      const struct ary_shard_client *target,
				      struct ary_bytes prefix, struct ary_error *err)
{
	const struct ary_placement *route = ary_shard_lookup(target, prefix);

	if (source->map.count > 0 || route == NULL || route->at.size == 0)
		return ARY_OK;
	return ary_fail(err, ARY_CONFLICT,
			"%s has no placement map, and the target says that %s owns these keys; was "
			"a disk lost? If the source has the right keys, use --force",
			source->server.url.base, (const char *)route->at.data);
}

/* ---- Tokens ---- */

/* Sends GET /whoami to TARGET with the credentials that are used for SOURCE. Sets *IS_SAME_OUT to
 * whether both shards give the same reply. */
static enum ary_status compare_caller(struct ary_shard_client *source,
				      const struct ary_shard_client *target, bool *is_same_out,
				      struct ary_error *err)
{
	const struct ary_transfer_request request = {.method = ARY_GET, .path = "/whoami"};
	struct ary_transfer transfer = {.curl = NULL};
	struct ary_endpoint server;
	enum ary_status status =
		ary_transfer_run(&source->transfer, &source->server, &request, err);

	if (status == ARY_OK)
		status = ary_endpoint_open(source->server.config, target->server.url.base,
					   target->server.timeout_ms, &server, err);
	if (status != ARY_OK)
		return status;
	ary_endpoint_inherit_credentials(&server, &source->server.url);
	server.store = target->id;
	status = ary_transfer_run(&transfer, &server, &request, err);
	*is_same_out = status == ARY_OK && ary_bytes_equal(ary_buf_view(&transfer.body),
							   ary_buf_view(&source->transfer.body));
	if (transfer.status == 401)
		status = ARY_OK;
	ary_transfer_release(&transfer);
	ary_endpoint_close(&server);
	return status;
}

enum ary_status ary_move_check_tokens(struct ary_shard_client *source,
				      struct ary_shard_client *target, struct ary_error *err)
{
	bool are_known = *source->tokens != '\0' && *target->tokens != '\0';
	bool is_same = strcmp(source->tokens, target->tokens) == 0;
	enum ary_status status = are_known ? ARY_OK : compare_caller(source, target, &is_same, err);

	if (status != ARY_OK)
		return status;
	if (!is_same)
		return ary_fail(err, ARY_CONFLICT,
				"%s and %s have different tokens; give both the same --tokens, or "
				"use --force",
				source->server.url.base, target->server.url.base);
	if (!are_known && source->server.url.password != NULL)
		ary_warn("only this token was compared, because %s is older than this "
			 "command, or the token lacks the permission admin; check that "
			 "both servers have the same --tokens",
			 (*source->tokens == '\0' ? source : target)->server.url.base);
	return ARY_OK;
}
