/* SPDX-License-Identifier: MIT */
#include "app/backup/targets.h"

#include <inttypes.h>
#include <stdio.h>

#include "app/backup/replay.h"
#include "app/backup/source.h"
#include "app/client/address_list.h"
#include "app/client/shard.h"
#include "app/options/console.h"
#include "base/alloc.h"
#include "base/number.h"

/* ---- The arguments ---- */

/* Returns how many shards of MANIFEST have the ID or an address NAME. Sets *INDEX_OUT to one. */
static size_t count_named(const struct ary_backup_manifest *manifest, const char *name,
			  size_t *index_out)
{
	size_t count = 0;
	uint64_t id = 0;

	if (!ary_parse_u64(ary_bytes_of(name), &id))
		id = 0;
	for (size_t i = 0; i < manifest->count; i++) {
		const struct ary_backup_shard *shard = &manifest->shards[i];

		if (shard->id == id || ary_backup_shard_was_at(shard, name)) {
			*index_out = i;
			count++;
		}
	}
	return count;
}

/* Returns what is wrong with ARGUMENT, or NULL after it has given its addresses to a target. */
static const char *assign(const struct ary_backup_manifest *manifest, const char *argument,
			  struct ary_backup_target *targets, struct ary_error *err)
{
	char *old = ary_strdup(argument);
	size_t size = strcspn(old, "=");
	struct ary_server_list list;
	size_t index = 0;

	old[size] = '\0';
	size_t count = argument[size] == '=' ? count_named(manifest, old, &index) : 0;
	free(old);
	/* Otherwise the = may be part of a password. */
	const char *urls = count > 0 ? argument + size + 1 : argument;
	if (count == 0)
		count = count_named(manifest, urls, &index);
	if (count != 1)
		return count == 0 ? "it names no shard of the backup; write ID=URLS"
				  : "it names several shards of the backup; write ID=URLS";
	if (targets[index].urls != NULL)
		return "an earlier argument names the same shard; divide its addresses by commas";
	if (ary_server_list_parse(urls, &list, err) != ARY_OK)
		return err->text;
	count = list.count;
	ary_server_list_release(&list);
	if (count > ARY_PLACEMENT_URLS_MAX) {
		(void)ary_fail(err, ARY_INVALID, "a shard has at most %d addresses",
			       ARY_PLACEMENT_URLS_MAX);
		return err->text;
	}
	targets[index].urls = ary_strdup(urls);
	return NULL;
}

/* Makes the password in URLS, if there is one, the token of CONFIG. */
static void take_token(struct ary_config *config, const char *urls)
{
	struct ary_server_list list;

	if (urls == NULL || ary_server_list_parse(urls, &list, NULL) != ARY_OK)
		return;
	if (list.urls->password != NULL) {
		free(config->token);
		config->token = ary_strdup(list.urls->password);
		config->token_file = "";
	}
	ary_server_list_release(&list);
}

/* ---- The stores ---- */

/* Returns what STORE, which has replied, is to SHARD. */
static enum ary_backup_target_state state_of(const struct ary_shard_client *store,
					     const struct ary_backup_shard *shard)
{
	if (store->id != shard->id)
		return ARY_BACKUP_TARGET_NEW;
	if (store->map.count > 0 && store->map.all->state == ARY_PLACEMENT_UNKNOWN)
		return ARY_BACKUP_TARGET_BEGUN;
	return store->store_id == shard->store ? ARY_BACKUP_TARGET_LIVING : ARY_BACKUP_TARGET_DONE;
}

static struct ary_config config_for_probes(const struct ary_config *config)
{
	struct ary_config brief = *config;

	brief.timeout_ms = ary_min_u64(config->timeout_ms, ARY_SHARD_PROBE_MS_MAX);
	return brief;
}

/* Opens the node at URL, unless it is in FAILED. Adds it to FAILED if it is down. */
static bool open_node(const struct ary_config *config, const char *url,
		      const struct ary_shard_client *credentials, struct ary_buf *failed,
		      struct ary_shard_client *out)
{
	struct ary_error err;

	if (ary_address_list_has(failed, url))
		return false;
	enum ary_status status = ary_shard_open(config, url, credentials, out, &err);
	if (ary_shard_is_outage(status))
		(void)ary_address_list_add(failed, url);
	return status == ARY_OK;
}

/* Whether no address of STORE leads to another store. An address may be down. */
static bool is_one_store(const struct ary_config *config, const struct ary_shard_client *store,
			 struct ary_buf *failed)
{
	const struct ary_config brief = config_for_probes(config);
	bool is_same = true;

	for (size_t i = 0; is_same && i < store->server.others.count; i++) {
		struct ary_shard_client node;

		if (!open_node(&brief, store->server.others.urls[i].base, store, failed, &node))
			continue;
		is_same = node.store_id == store->store_id;
		ary_shard_close(&node);
	}
	return is_same;
}

/* Returns why STORE must not be TARGET, or NULL. The text may be that of ERR. */
static const char *check_store(const struct ary_config *config,
			       const struct ary_shard_client *store,
			       const struct ary_backup_target *target, struct ary_buf *failed,
			       struct ary_error *err)
{
	struct ary_config on_target = *config;

	on_target.server = target->urls;
	if (!store->knows_ids)
		return "the server is older than this command";
	if (*store->tokens == '\0')
		return "the repair of the routes needs a token with the permission admin";
	if (!is_one_store(config, store, failed))
		return "the addresses lead to different stores; start the nodes as one cluster";
	if (target->state == ARY_BACKUP_TARGET_BEGUN && *config->restore_at != '\0' &&
	    !config->merge)
		return "the store has keys from a restore, perhaps of a later state than --at; "
		       "restore into an empty store, or add --merge";
	if (target->state != ARY_BACKUP_TARGET_NEW)
		return NULL;
	if (store->map.count > 0)
		return "the store is another shard; restore into an empty store";
	return ary_backup_replay_refusal(&on_target, NULL, failed, err);
}

/* Looks for SHARD at its old addresses, in any store but that with the ID EXCEPT. */
static void find_living(const struct ary_config *config, const struct ary_backup_shard *shard,
			uint64_t except, struct ary_buf *failed, struct ary_backup_target *target)
{
	struct ary_server_list list = {.count = 0};
	struct ary_shard_client store;
	struct ary_error err;

	if (ary_server_list_parse((const char *)shard->urls.data, &list, &err) != ARY_OK)
		return;
	for (size_t i = 0; i < list.count && target->store == 0; i++) {
		if (!open_node(config, list.urls[i].base, NULL, failed, &store))
			continue;
		enum ary_backup_target_state state = state_of(&store, shard);
		if (store.store_id != except &&
		    (state == ARY_BACKUP_TARGET_LIVING || state == ARY_BACKUP_TARGET_DONE)) {
			target->state = state;
			target->store = store.store_id;
			snprintf(target->living_url, sizeof(target->living_url), "%s",
				 list.urls[i].base);
		}
		ary_shard_close(&store);
	}
	ary_server_list_release(&list);
}

/* Inspects the store that an argument names for shard I of MANIFEST. Returns what is wrong, or
 * NULL. */
static const char *inspect(const struct ary_config *config,
			   const struct ary_backup_manifest *manifest, size_t i,
			   struct ary_backup_target *targets, struct ary_buf *failed,
			   struct ary_error *err)
{
	struct ary_shard_client store;

	if (ary_shard_open(config, targets[i].urls, NULL, &store, err) != ARY_OK)
		return err->text;
	ary_address_list_note(failed, &store.server, (const char *)store.urls.data);
	targets[i].state = state_of(&store, &manifest->shards[i]);
	targets[i].store = store.store_id;
	const char *reason = check_store(config, &store, &targets[i], failed, err);
	for (size_t j = 0; j < i; j++)
		if (targets[j].store == store.store_id)
			reason = "another shard is to be restored into the same store";
	ary_shard_close(&store);
	char *urls = ary_address_list_reorder(targets[i].urls, failed);
	free(targets[i].urls);
	targets[i].urls = urls;
	return reason;
}

/* Whether the restored shards join shards that serve. Otherwise they form a store of their own, as
 * in a test restore, and no route leads from there to the old stores. */
static bool joins_old_shards(const struct ary_backup_manifest *manifest,
			     const struct ary_backup_target *targets)
{
	for (size_t i = 0; i < manifest->count; i++)
		if (targets[i].state == ARY_BACKUP_TARGET_LIVING || *targets[i].living_url != '\0')
			return true;
	return false;
}

static enum ary_exit inspect_all(const struct ary_config *config,
				 const struct ary_backup_manifest *manifest,
				 struct ary_backup_target *targets, struct ary_buf *failed)
{
	const struct ary_config brief = config_for_probes(config);
	struct ary_error err;
	const char *reason;

	for (size_t i = 0; i < manifest->count; i++)
		if (targets[i].urls != NULL &&
		    (reason = inspect(config, manifest, i, targets, failed, &err)) != NULL)
			return ary_complain(ARY_EXIT_STORE,
					    "the target of shard %" PRIu64
					    ": %s; nothing was restored",
					    manifest->shards[i].id, reason);
	for (size_t i = 0; i < manifest->count; i++)
		if (targets[i].urls == NULL)
			find_living(config, &manifest->shards[i], 0, failed, &targets[i]);
	for (size_t i = 0; i < manifest->count && joins_old_shards(manifest, targets); i++) {
		struct ary_backup_target old = {.store = 0};

		if (targets[i].urls != NULL)
			find_living(&brief, &manifest->shards[i], targets[i].store, failed, &old);
		if (old.store != 0)
			return ary_complain(ARY_EXIT_STORE,
					    "shard %" PRIu64 " still serves at %s; to replace that "
					    "store, stop it first; nothing was restored",
					    manifest->shards[i].id, old.living_url);
	}
	return ARY_EXIT_OK;
}

enum ary_exit ary_backup_targets_find(struct ary_config *config,
				      const struct ary_backup_manifest *manifest,
				      struct ary_backup_target *out)
{
	struct ary_error err;
	const char *reason;

	for (size_t i = 1; i < config->argument_count; i++) {
		if ((reason = assign(manifest, config->arguments[i], out, &err)) == NULL)
			continue;
		/* The argument itself may have a password. */
		ary_warn("argument %zu after the folder: %s", i, reason);
		for (size_t j = 0; j < manifest->count; j++)
			ary_backup_shard_show(&manifest->shards[j]);
		return ARY_EXIT_USAGE;
	}
	for (size_t i = 0; i < manifest->count; i++)
		take_token(config, out[i].urls);
	struct ary_buf failed = {.size = 0};
	enum ary_exit code = inspect_all(config, manifest, out, &failed);
	ary_buf_release(&failed);
	return code;
}
