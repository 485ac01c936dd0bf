/* SPDX-License-Identifier: MIT */
#include "app/restore/restore_shards.h"

#include <inttypes.h>
#include <stdio.h>

#include "app/backup/owners.h"
#include "app/client/shard.h"
#include "app/options/console.h"
#include "app/restore/merge.h"
#include "app/restore/replay.h"
#include "app/restore/targets.h"
#include "app/shards/repair.h"
#include "base/alloc.h"
#include "env/thread.h"

/* Exponential backoff. The death of a cluster's leader can end several attempts, because each
 * follower forwards writes to the leader until it has noticed. */
enum {
	ATTEMPTS = 5,	/* to send one shard */
	PAUSE_MS = 500, /* before the second attempt; doubles with each later one */
};

/* The backup of one shard. */
struct part {
	struct ary_backup_folder folder;
	struct ary_restore_point point;
	struct ary_restore_replay replay; /* zero unless the shard is to be restored */
};

/* The arrays have the order of the manifest's shards. */
struct restore {
	struct ary_config config; /* a copy, which owns its `token` */
	struct ary_dir *dir;	  /* borrowed; has the manifest */
	const struct ary_backup_manifest *manifest;
	const struct ary_point_in_time *at;
	struct ary_restore_target targets[ARY_TOPOLOGY_SHARDS_MAX];
	struct part parts[ARY_TOPOLOGY_SHARDS_MAX];
	struct ary_placement_map maps[ARY_TOPOLOGY_SHARDS_MAX]; /* at the chosen states */
	size_t living; /* how many shards serve, and were never lost */
};

/* ---- The checks ---- */

static bool serves(const struct ary_restore_target *target)
{
	return target->state == ARY_RESTORE_TARGET_LIVING ||
	       target->state == ARY_RESTORE_TARGET_DONE;
}

static bool is_due(const struct restore *restore, const struct ary_restore_target *target)
{
	return target->urls != NULL && (restore->config.merge || !serves(target));
}

/* Chooses the state of PART that the manifest names for SHARD. */
static enum ary_exit choose_named(const struct ary_backup_shard *shard, struct part *part)
{
	const struct ary_point_in_time at = {.is_seq = true, .number = shard->seq};
	const char *name = (const char *)shard->file.data;
	struct ary_backup_folder only = {.dir = part->folder.dir, .path = part->folder.path};

	for (size_t i = 0; i < part->folder.count; i++) {
		only.files = &part->folder.files[i];
		only.count =
			ary_bytes_equal(ary_gzip_file_stem(only.files->name), ary_bytes_of(name));
		if (only.count > 0)
			break;
	}
	ary_backup_folder_load(&only, 0);
	if (only.count > 0 && only.files->last.end > 0 && only.files->last.seq < shard->seq)
		only.count = 0;
	enum ary_exit code = ary_restore_point_choose(&only, &at, &part->point);
	if (code == ARY_EXIT_OK && (part->point.file == NULL || part->point.state.seq != at.number))
		return ary_complain(ARY_EXIT_STORE,
				    "%s/%s is missing, or lacks revision %" PRIu64
				    "; nothing was restored",
				    only.path, name, shard->seq);
	if (code == ARY_EXIT_OK && part->folder.files->last.seq > shard->seq)
		ary_warn("%s has later changes than the manifest, from a backup that "
			 "did not save all shards; they are left out",
			 only.path);
	return code;
}

/* Opens the folder of SHARD for PART. A backup that failed at another shard may have saved a
 * successor of the store in the manifest. If WANTS_NEWEST, opens the folder of that successor. */
static enum ary_status open_part(const struct restore *restore,
				 const struct ary_backup_shard *shard, bool wants_newest,
				 struct part *part, struct ary_error *err)
{
	struct ary_backup_shard store = {.id = shard->id, .store = shard->store};
	uint64_t successor = 0;

	for (;;) {
		enum ary_status status =
			ary_backup_shard_open(&restore->config, &store, false, &part->folder, err);

		if (status == ARY_OK)
			status = ary_backup_shard_find_successor(&restore->config, restore->dir,
								 &store, &part->folder, &successor,
								 err);
		if (status != ARY_OK || successor == 0)
			return status;
		if (!wants_newest)
			break;
		ary_backup_folder_close(&part->folder);
		part->folder = (struct ary_backup_folder){.count = 0};
		store.store = successor;
	}
	ary_warn("shard-%" PRIu64 "-%" PRIu64 " has later changes than the manifest, from a "
		 "backup that did not save all shards; they are left out",
		 shard->id, successor);
	return ARY_OK;
}

/* Chooses and verifies the state of shard I. With --at, there may be none. */
static enum ary_exit choose(struct restore *restore, size_t i)
{
	const struct ary_backup_shard *shard = &restore->manifest->shards[i];
	struct part *part = &restore->parts[i];
	struct ary_restore_point *point = &part->point;
	bool is_alone = restore->living > 0 && restore->living + 1 == restore->manifest->count;
	struct ary_error err;

	if (open_part(restore, shard, is_alone && restore->at == NULL, part, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s; nothing was restored", err.text);
	enum ary_exit code = restore->at != NULL || (is_alone && part->folder.count > 0)
				     ? ary_restore_point_choose(&part->folder, restore->at, point)
				     : choose_named(shard, part);
	if (code != ARY_EXIT_OK || point->file == NULL)
		return code;
	if (ary_backup_file_read_map(part->folder.dir, point->file, &point->state,
				     &restore->maps[i], &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s; nothing was restored", err.text);
	return ARY_EXIT_OK;
}

/* Whether the restore lacks shard I. With --at, its state must have been chosen. */
static bool is_missing(const struct restore *restore, size_t i)
{
	if (restore->targets[i].state != ARY_RESTORE_TARGET_MISSING)
		return false;
	if (restore->at == NULL)
		return ary_backup_shard_owns_keys(&restore->manifest->shards[i]);
	return restore->parts[i].point.file != NULL && ary_backup_owners_has_any(&restore->maps[i]);
}

static enum ary_exit check_missing(const struct restore *restore)
{
	enum ary_exit code = ARY_EXIT_OK;

	for (size_t i = 0; i < restore->manifest->count; i++) {
		if (!is_missing(restore, i))
			continue;
		if (code == ARY_EXIT_OK)
			code = ary_complain(ARY_EXIT_STORE,
					    "these shards do not serve, so add ID=URLS for each; "
					    "nothing was restored");
		ary_backup_shard_show(&restore->manifest->shards[i]);
	}
	return code;
}

/* Checks that the chosen states together have each key once. */
static enum ary_exit check_owners(const struct restore *restore)
{
	struct ary_placement_map maps[ARY_TOPOLOGY_SHARDS_MAX];
	size_t count = 0;
	struct ary_error err;

	for (size_t i = 0; i < restore->manifest->count; i++)
		if (restore->parts[i].point.file != NULL)
			maps[count++] = restore->maps[i];
	if (ary_backup_owners_check(maps, count, &err) == ARY_OK)
		return ARY_EXIT_OK;
	return ary_complain(ARY_EXIT_STORE,
			    "the backups of the shards do not fit together%s: %s; nothing was "
			    "restored",
			    restore->at != NULL ? " at the time of --at" : "", err.text);
}

/* Chooses the states that are needed. Without living shards, all of them must fit together. */
static enum ary_exit choose_all(struct restore *restore)
{
	enum ary_exit code = restore->at == NULL ? check_missing(restore) : ARY_EXIT_OK;

	for (size_t i = 0; code == ARY_EXIT_OK && i < restore->manifest->count; i++) {
		const struct ary_restore_target *target = &restore->targets[i];

		if (is_due(restore, target) ||
		    (serves(target) ? restore->living == 0 : restore->at != NULL))
			code = choose(restore, i);
		if (code == ARY_EXIT_OK && is_due(restore, target) &&
		    restore->parts[i].point.file == NULL)
			code = ary_complain(ARY_EXIT_STORE,
					    "all backups of shard %" PRIu64 " are later than --at; "
					    "nothing was restored",
					    restore->manifest->shards[i].id);
	}
	if (code == ARY_EXIT_OK && restore->at != NULL)
		code = check_missing(restore);
	return code == ARY_EXIT_OK && restore->living == 0 ? check_owners(restore) : code;
}

/* Cancels the moves that MAP has begun. Their targets have lost the copies, and may not be restored
 * at all, so the repair must not wait for them. */
static void cancel_moves(struct ary_placement_map *map)
{
	for (size_t i = 0; i < map->count; i++) {
		struct ary_placement *entry = &map->all[i];

		if (entry->state != ARY_PLACEMENT_HERE)
			continue;
		entry->to = entry->also = (struct ary_bytes){NULL, 0};
		entry->store = 0;
	}
}

/* Opens and validates the lines of shard I, and checks that a merge loses nothing. */
static enum ary_exit prepare(struct restore *restore, size_t i)
{
	struct part *part = &restore->parts[i];
	struct ary_config on_target = restore->config;
	enum ary_exit code = ary_restore_replay_open(&restore->config, part->folder.dir,
						     &part->point, &part->replay);
	const struct ary_restore_target *target = &restore->targets[i];
	struct ary_error err;

	if (code != ARY_EXIT_OK)
		return code;
	on_target.server = target->urls;
	if (on_target.merge)
		code = ary_restore_merge_prepare(&on_target, NULL, &restore->maps[i],
						 &part->replay.locks);
	else if (target->state == ARY_RESTORE_TARGET_NEW &&
		 ary_restore_flag_check(&target->flag, &part->point, &err) != ARY_OK)
		code = ary_complain(ARY_EXIT_STORE, "%s; nothing was restored", err.text);
	return code == ARY_EXIT_OK ? code
				   : ary_complain(code, "that is the target of shard %" PRIu64,
						  restore->manifest->shards[i].id);
}

static enum ary_exit check(struct restore *restore)
{
	struct ary_config *config = &restore->config;
	enum ary_exit code = ary_restore_targets_find(config, restore->manifest, restore->targets);
	bool has_work = false;

	for (size_t i = 0; i < restore->manifest->count; i++) {
		const struct ary_restore_target *target = &restore->targets[i];
		bool is_living = target->state == ARY_RESTORE_TARGET_LIVING &&
				 !is_due(restore, target);

		restore->living += is_living;
		has_work = has_work || (target->urls != NULL && !is_living);
	}
	if (code == ARY_EXIT_OK && !has_work)
		return ary_complain(ARY_EXIT_STORE,
				    "these shards serve, and were never lost; restore into empty "
				    "stores, or add --merge; nothing was restored");
	if (code == ARY_EXIT_OK)
		code = choose_all(restore);
	for (size_t i = 0; code == ARY_EXIT_OK && i < restore->manifest->count; i++) {
		if (restore->living == 0)
			cancel_moves(&restore->maps[i]);
		if (is_due(restore, &restore->targets[i]))
			code = prepare(restore, i);
	}
	return code;
}

/* ---- The writes ---- */

/* Appends the request body for send_map to OUT. False: no memory. */
static bool encode_map(const struct ary_placement_map *map, bool is_complete, struct ary_buf *out)
{
	struct ary_change change = {.op = ARY_CHANGE_SET, .key = ary_bytes_of(ARY_PLACEMENT_KEY)};
	const struct ary_placement_map begun = {.self = map->self,
						.backup = ary_bytes_of(ARY_PLACEMENT_INCOMPLETE)};
	struct ary_buf text = {.size = 0};

	if (is_complete)
		return ary_placement_map_write_unknown(map, out);
	bool done = ary_placement_map_write_unknown(&begun, &text);
	change.value = ary_buf_view(&text);
	done = done && ary_change_encode(&change, out);
	ary_buf_release(&text);
	return done;
}

/* Makes CONFIG's server the restored shard ID. It gets MAP, that of its backup, only if the restore
 * IS_COMPLETE, so that no repair lets it serve a part of its keys. A shard that serves stays as it
 * is. */
static enum ary_status send_map(const struct ary_config *config, struct ary_placement_map map,
				uint64_t id, bool is_complete, struct ary_error *err)
{
	struct ary_transfer_request request = {
		.method = is_complete ? ARY_PUT : ARY_POST,
		.path = is_complete ? "/places" : "/changes",
		.type = ary_bytes_of(is_complete ? "application/json" : "application/x-ndjson"),
	};
	struct ary_transfer transfer = {.curl = NULL};
	struct ary_buf body = {.size = 0};
	struct ary_endpoint server;

	if (map.count == 0)
		return ARY_OK;
	enum ary_status status =
		ary_endpoint_open(config, config->server, config->timeout_ms, &server, err);
	if (status != ARY_OK)
		return status;
	/* The map of an earlier version has no ID. */
	map.self = id;
	bool done = encode_map(&map, is_complete, &body);
	request.body = ary_buf_view(&body);
	status = done ? ary_transfer_run(&transfer, &server, &request, err)
		      : ary_fail(err, ARY_NO_MEMORY, "no memory for the placement map");
	ary_transfer_release(&transfer);
	ary_endpoint_close(&server);
	ary_buf_release(&body);
	return is_complete && status == ARY_CONFLICT ? ARY_OK : status;
}

/* Sends shard I to CONFIG's server. Prints errors, and sets `error` of REPORT to their cause. */
static bool try_shard(const struct restore *restore, size_t i, const struct ary_config *config,
		      struct ary_restore_flag *flag, struct ary_importer_report *report)
{
	const struct ary_import_source lines = {.config = config,
						.slice = &restore->parts[i].replay.lines};
	uint64_t id = restore->manifest->shards[i].id;
	const struct ary_backup_source target = {.config = config};
	enum ary_status status =
		ary_restore_flag_set(flag, &target, &restore->parts[i].point, &report->error);

	if (status == ARY_OK)
		status = send_map(config, restore->maps[i], id, false, &report->error);
	if (status == ARY_OK && ary_import_lines(&lines, NULL, report) != ARY_EXIT_OK)
		return false;
	if (status == ARY_OK)
		status = ary_restore_flag_clear(flag, &target, &report->error);
	if (status == ARY_OK)
		status = send_map(config, restore->maps[i], id, true, &report->error);
	if (status != ARY_OK)
		ary_warn("%s", report->error.text);
	return status == ARY_OK;
}

static enum ary_exit send_shard(struct restore *restore, size_t i)
{
	uint64_t id = restore->manifest->shards[i].id;
	struct ary_config config = restore->config;
	const struct ary_backup_source target = {.config = &config};
	struct part *part = &restore->parts[i];

	part->replay.flag = restore->targets[i].flag;
	config.server = restore->targets[i].urls;
	ary_restore_replay_warn_if_cache(&config, NULL);
	for (unsigned attempt = 1;; attempt++) {
		struct ary_importer_report report = {.lines = 0};
		struct ary_restore_failure failure = {&target, &part->point, &part->replay, &report,
						      ""};

		if (try_shard(restore, i, &config, &part->replay.flag, &report)) {
			printf("shard %" PRIu64 "\n", id);
			ary_restore_replay_print(&part->point, &report);
			return ARY_EXIT_OK;
		}
		if (attempt == ATTEMPTS || !ary_shard_is_outage(report.error.status))
			return ary_complain(
				ARY_EXIT_STORE,
				"the restore of shard %" PRIu64
				" is incomplete; %s run the same command again",
				id, ary_restore_replay_remedy(&failure, "remove the cause, and"));
		ary_warn("sending shard %" PRIu64 " again", id);
		ary_thread_sleep((uint64_t)PAUSE_MS << (attempt - 1));
	}
}

/* Returns the target of the lost shard to whose old address ROUTE leads, or NULL. */
static const struct ary_restore_target *find_successor(const struct restore *restore,
						       const struct ary_placement *route)
{
	for (size_t i = 0; i < restore->manifest->count; i++)
		if (restore->targets[i].urls != NULL &&
		    ary_backup_shard_was_at(&restore->manifest->shards[i],
					    (const char *)route->at.data, false))
			return &restore->targets[i];
	return NULL;
}

/* Gives the new addresses to those routes of the shard at URL that have no shard ID, as earlier
 * versions wrote them. The repair could not tell whom they mean. It reports what fails here. */
static void redirect_old_routes(const struct restore *restore, const char *url)
{
	struct ary_shard_client shard;
	struct ary_shard_client successor;
	struct ary_error err;
	uint64_t seq;

	if (ary_shard_open(&restore->config, url, NULL, &shard, &err) != ARY_OK)
		return;
	for (size_t i = 0; i < shard.map.count; i++) {
		const struct ary_placement *route = &shard.map.all[i];
		const struct ary_restore_target *target = route->state == ARY_PLACEMENT_AWAY &&
									  route->store == 0
								  ? find_successor(restore, route)
								  : NULL;

		if (target == NULL || ary_shard_open(&restore->config, target->urls, NULL,
						     &successor, &err) != ARY_OK)
			continue;
		struct ary_placement step = ary_shard_route(&successor);
		step.prefix = route->prefix;
		enum ary_status status = ary_shard_step(&shard, &step, &seq, &err);
		ary_shard_close(&successor);
		if (status != ARY_OK)
			break;
	}
	ary_shard_close(&shard);
}

static enum ary_exit send_all(struct restore *restore)
{
	struct ary_repair repair = {.config = &restore->config};
	const char *living_url = NULL;

	for (size_t i = 0; i < restore->manifest->count; i++) {
		const struct ary_restore_target *target = &restore->targets[i];
		uint64_t id = restore->manifest->shards[i].id;

		if (target->urls == NULL) {
			if (living_url == NULL && serves(target))
				living_url = target->living_url;
			continue;
		}
		if (!is_due(restore, target))
			ary_warn("shard %" PRIu64 " serves already, and keeps its keys; "
				 "--merge would replay its backup over them",
				 id);
		else if (send_shard(restore, i) != ARY_EXIT_OK)
			return ARY_EXIT_STORE;
		ary_repair_add(&repair, target->urls, id);
	}
	for (size_t i = 0; i < restore->manifest->count; i++) {
		const struct ary_restore_target *target = &restore->targets[i];

		if (serves(target))
			redirect_old_routes(restore, target->urls != NULL ? target->urls
									  : target->living_url);
	}
	(void)ary_console_flush();
	return ary_repair_run(&repair, living_url)
		       ? ARY_EXIT_OK
		       : ary_complain(ARY_EXIT_STORE,
				      "the keys are restored, but not all routes are repaired; "
				      "remove the cause, and run the same command again");
}

enum ary_exit ary_restore_shards(const struct ary_config *config, struct ary_dir *dir,
				 const struct ary_backup_manifest *manifest,
				 const struct ary_point_in_time *at)
{
	if (at != NULL && at->is_seq)
		return ary_complain(ARY_EXIT_USAGE,
				    "each shard has its own revisions, so give --at a time");
	struct restore *restore = ARY_NEW(struct restore);

	restore->config = *config;
	restore->config.token = config->token != NULL ? ary_strdup(config->token) : NULL;
	restore->dir = dir;
	restore->manifest = manifest;
	restore->at = at;
	enum ary_exit code = check(restore);
	if (code == ARY_EXIT_OK)
		code = send_all(restore);
	for (size_t i = 0; i < manifest->count; i++) {
		ary_restore_replay_close(&restore->parts[i].replay);
		ary_backup_folder_close(&restore->parts[i].folder);
		ary_placement_map_free(&restore->maps[i]);
		free(restore->targets[i].urls);
	}
	free(restore->config.token);
	free(restore);
	return code;
}
