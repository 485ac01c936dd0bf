/* SPDX-License-Identifier: MIT */
#include "app/restore/targets.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "app/backup/source.h"
#include "app/client/shard.h"
#include "app/options/console.h"
#include "app/restore/replay.h"
#include "base/alloc.h"
#include "base/number.h"

/* ---- The arguments ---- */

/* Returns how many shards of MANIFEST have the ID or an address NAME. Sets *INDEX_OUT to one. With
 * ANY_SCHEME, HOST:PORT also means https. */
static size_t count_named(const struct ary_backup_manifest *manifest, const char *name,
			  bool any_scheme, size_t *index_out)
{
	size_t count = 0;
	uint64_t id = 0;

	if (!ary_parse_u64(ary_bytes_of(name), &id))
		id = 0;
	for (size_t i = 0; i < manifest->count; i++) {
		const struct ary_backup_shard *shard = &manifest->shards[i];

		if (shard->id == id || ary_backup_shard_was_at(shard, name, any_scheme)) {
			*index_out = i;
			count++;
		}
	}
	return count;
}

/* Gives the addresses of ARGUMENT to a target. Fails with INVALID, or NO_MEMORY. */
static enum ary_status assign(const struct ary_backup_manifest *manifest, const char *argument,
			      struct ary_restore_target *targets, struct ary_error *err)
{
	char *old = ary_strdup(argument);
	size_t size = strcspn(old, "=");
	struct ary_address_set list;
	size_t index = 0;

	old[size] = '\0';
	size_t count = argument[size] == '='
			       ? count_named(manifest, old, strstr(old, "://") == NULL, &index)
			       : 0;
	free(old);
	/* Otherwise the = may be part of a password. */
	const char *urls = count > 0 ? argument + size + 1 : argument;
	if (count == 0)
		count = count_named(manifest, urls, false, &index);
	if (count != 1)
		return ary_fail(err, ARY_INVALID, "it names %s of the backup; write ID=URLS",
				count == 0 ? "no shard" : "several shards");
	if (targets[index].urls != NULL)
		return ary_fail(
			err, ARY_INVALID,
			"an earlier argument names the same shard; divide its addresses by commas");
	enum ary_status status = ary_address_set_parse(urls, &list, err);
	if (status != ARY_OK)
		return status;
	status = ary_address_set_check_route(&list, err);
	ary_address_set_release(&list);
	if (status == ARY_OK)
		targets[index].urls = ary_strdup(urls);
	return status;
}

/* Makes the password in URLS, if there is one, the token of CONFIG. */
static void take_token(struct ary_config *config, const char *urls)
{
	struct ary_address_set list;

	if (urls == NULL || ary_address_set_parse(urls, &list, NULL) != ARY_OK)
		return;
	if (list.urls->password != NULL) {
		free(config->token);
		config->token = ary_strdup(list.urls->password);
		config->token_file = "";
	}
	ary_address_set_release(&list);
}

/* ---- The stores ---- */

/* Returns what STORE, which has replied, is to SHARD. */
static enum ary_restore_target_state state_of(const struct ary_shard_client *store,
					      const struct ary_backup_shard *shard)
{
	if (store->id != shard->id)
		return ARY_RESTORE_TARGET_NEW;
	if (store->map.count > 0 && store->map.all->state == ARY_PLACEMENT_UNKNOWN)
		return ARY_RESTORE_TARGET_BEGUN;
	return store->store_id == shard->store ? ARY_RESTORE_TARGET_LIVING
					       : ARY_RESTORE_TARGET_DONE;
}

/* Reads the restore flag of TARGET, a shard at CONFIG's server. A repair may have given the shard
 * its map, but with the flag it does not serve. */
static enum ary_status read_flag(const struct ary_config *config, struct ary_restore_target *target,
				 struct ary_error *err)
{
	const struct ary_backup_source source = {.config = config};
	enum ary_status status = ary_restore_flag_read(&target->flag, &source, err);

	if (target->flag.is_set)
		target->state = ARY_RESTORE_TARGET_BEGUN;
	return status;
}

/* Checks that STORE may be TARGET, and reads its restore flag. */
static enum ary_status check_store(const struct ary_config *config, struct ary_shard_client *store,
				   struct ary_restore_target *target, struct ary_error *err)
{
	struct ary_config on_target = *config;

	on_target.server = target->urls;
	if (!store->knows_ids)
		return ary_fail(err, ARY_UNSUPPORTED, "the server is older than this command");
	if (*store->tokens == '\0')
		return ary_fail(err, ARY_DENIED,
				"the repair of the routes needs a token with the permission admin");
	if (ary_shard_check_urls(store, false, err) == ARY_CONFLICT)
		return ary_fail(
			err, ARY_CONFLICT,
			"the addresses lead to different stores; start the nodes as one cluster");
	enum ary_status status = target->state != ARY_RESTORE_TARGET_NEW
					 ? read_flag(&on_target, target, err)
					 : ARY_OK;
	if (status != ARY_OK)
		return status;
	if (target->state == ARY_RESTORE_TARGET_BEGUN && *config->restore_at != '\0' &&
	    !config->merge)
		return ary_fail(
			err, ARY_CONFLICT,
			"the store has keys from a restore, perhaps of a later state than --at; "
			"restore into an empty store, or add --merge");
	if (target->state != ARY_RESTORE_TARGET_NEW)
		return ARY_OK;
	if (store->map.count > 0)
		return ary_fail(err, ARY_CONFLICT,
				"the store is another shard; restore into an empty store");
	return ary_restore_replay_check(&on_target, NULL, &target->flag, err);
}

/* Looks for SHARD at its old addresses, in any store but that with the ID EXCEPT. */
static void find_living(const struct ary_config *config, const struct ary_backup_shard *shard,
			uint64_t except, struct ary_restore_target *target)
{
	struct ary_address_set list = {.count = 0};
	struct ary_shard_client store;
	struct ary_error err;

	if (ary_address_set_parse((const char *)shard->urls.data, &list, &err) != ARY_OK)
		return;
	for (size_t i = 0; i < list.count && target->store == 0; i++) {
		const struct ary_shard_options options = {.urls = list.urls[i].base,
							  .is_optional = except != 0 ||
									 list.count > 1};

		if (ary_shard_open_with(config, &options, &store, &err) != ARY_OK)
			continue;
		enum ary_restore_target_state state = state_of(&store, shard);
		if (store.store_id != except &&
		    (state == ARY_RESTORE_TARGET_LIVING || state == ARY_RESTORE_TARGET_DONE)) {
			target->state = state;
			target->store = store.store_id;
			snprintf(target->living_url, sizeof(target->living_url), "%s",
				 list.urls[i].base);
		}
		ary_shard_close(&store);
	}
	ary_address_set_release(&list);
}

/* Inspects the store that an argument names for shard I of MANIFEST. */
static enum ary_status inspect(const struct ary_config *config,
			       const struct ary_backup_manifest *manifest, size_t i,
			       struct ary_restore_target *targets, struct ary_error *err)
{
	struct ary_shard_client store;
	enum ary_status status = ary_shard_open(config, targets[i].urls, NULL, &store, err);

	if (status != ARY_OK)
		return status;
	targets[i].state = state_of(&store, &manifest->shards[i]);
	targets[i].store = store.store_id;
	status = check_store(config, &store, &targets[i], err);
	for (size_t j = 0; j < i; j++)
		if (targets[j].store == store.store_id)
			status = ary_fail(err, ARY_CONFLICT,
					  "another shard is to be restored into the same store");
	ary_shard_close(&store);
	return status;
}

/* Whether the restored shards join shards that serve. Otherwise they form a store of their own, as
 * in a test restore, and no route leads from there to the old stores. */
static bool joins_old_shards(const struct ary_backup_manifest *manifest,
			     const struct ary_restore_target *targets)
{
	for (size_t i = 0; i < manifest->count; i++)
		if (targets[i].state == ARY_RESTORE_TARGET_LIVING || *targets[i].living_url != '\0')
			return true;
	return false;
}

static enum ary_exit inspect_all(const struct ary_config *config,
				 const struct ary_backup_manifest *manifest,
				 struct ary_restore_target *targets)
{
	struct ary_error err;

	for (size_t i = 0; i < manifest->count; i++)
		if (targets[i].urls != NULL &&
		    inspect(config, manifest, i, targets, &err) != ARY_OK)
			return ary_complain(ARY_EXIT_STORE,
					    "the target of shard %" PRIu64
					    ": %s; nothing was restored",
					    manifest->shards[i].id, err.text);
	for (size_t i = 0; i < manifest->count; i++)
		if (targets[i].urls == NULL)
			find_living(config, &manifest->shards[i], 0, &targets[i]);
	for (size_t i = 0; i < manifest->count && joins_old_shards(manifest, targets); i++) {
		struct ary_restore_target old = {.store = 0};

		if (targets[i].urls != NULL)
			find_living(config, &manifest->shards[i], targets[i].store, &old);
		if (old.store != 0)
			return ary_complain(ARY_EXIT_STORE,
					    "shard %" PRIu64 " still serves at %s; to replace that "
					    "store, stop it first; nothing was restored",
					    manifest->shards[i].id, old.living_url);
	}
	return ARY_EXIT_OK;
}

enum ary_exit ary_restore_targets_find(struct ary_config *config,
				       const struct ary_backup_manifest *manifest,
				       struct ary_restore_target *out)
{
	struct ary_error err;

	for (size_t i = 1; i < config->argument_count; i++) {
		if (assign(manifest, config->arguments[i], out, &err) == ARY_OK)
			continue;
		/* The argument itself may have a password. */
		ary_warn("argument %zu after the folder: %s", i, err.text);
		for (size_t j = 0; j < manifest->count; j++)
			ary_backup_shard_show(&manifest->shards[j]);
		return ARY_EXIT_USAGE;
	}
	for (size_t i = 0; i < manifest->count; i++)
		take_token(config, out[i].urls);
	return inspect_all(config, manifest, out);
}
