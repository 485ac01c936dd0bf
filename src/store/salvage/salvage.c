/* SPDX-License-Identifier: MIT */
#include "store/salvage/salvage.h"

#include "store/core/state.h"
#include "store/datadir/watermark_check.h"
#include "store/salvage/copy.h"

/* The state of a salvage. Of the stores `from` and `to`, only the directories are opened and
 * locked. */
struct salvage {
	struct ary_store from; /* the damaged store, with a shared lock */
	struct ary_store to;
	struct ary_salvage_copy copy;
};

/* ---- The directories of the damaged and the new store ---- */

/* An ary_name_visit that notes that the directory is not empty. */
static bool note_any(void *context, const char *name)
{
	bool *has_any = context;
	(void)name;
	*has_any = true;
	return false;
}

/* Creates the new store's directory, or checks that it is empty. The directory becomes a store only
 * later, when it gets its subdirectory of segments. */
static enum ary_status check_new(const struct ary_salvage_options *options, struct ary_error *err)
{
	struct ary_dir *dir;
	bool has_any = false;
	enum ary_status status = ary_dir_open(options->env, options->new_path, true, &dir, err);
	/* The new directory cannot be created. Do not return NOT_FOUND for that: the caller would
	 * think that the damaged store is missing. */
	if (status == ARY_NOT_FOUND)
		status = ARY_IO;
	if (status != ARY_OK)
		return status;
	status = ary_dir_list(dir, note_any, &has_any, err);
	ary_dir_close(dir);
	if (status == ARY_OK && has_any)
		status = ary_fail(
			err, ARY_EXISTS,
			"%s is not empty; name a directory that is empty or does not exist",
			options->new_path);
	return status;
}

static enum ary_status open_new(struct salvage *salvage, struct ary_error *err)
{
	salvage->to.options = (struct ary_store_options){
		.env = salvage->copy.options->env,
		.path = salvage->copy.options->new_path,
		.create = true,
	};
	return ary_store_open_dirs(&salvage->to, err);
}

static enum ary_status open_old(struct salvage *salvage, struct ary_error *err)
{
	struct ary_salvage_copy *copy = &salvage->copy;
	salvage->from.options = (struct ary_store_options){
		.env = copy->options->env,
		.path = copy->options->path,
	};
	salvage->from.opened_read_only = true;
	enum ary_status status = ary_store_open_dirs(&salvage->from, err);
	if (status != ARY_OK)
		return status;
	copy->dir = salvage->from.dir;
	status = ary_watermark_check_read(salvage->from.root, &copy->watermark, err);
	/* An unreadable WATERMARK is not an error: it only helps to find out what is missing. */
	if (status == ARY_OK || status == ARY_IO)
		status = ary_inventory_load_lenient(salvage->from.dir, &copy->inventory, err);
	return status;
}

static void close_dirs(struct ary_store *store)
{
	ary_file_close(store->lock_file, NULL);
	ary_dir_close(store->dir);
	ary_dir_close(store->root);
}

/* ---- The whole salvage ---- */

static enum ary_status copy_store(struct salvage *salvage, bool *is_begun_out,
				  struct ary_error *err)
{
	struct ary_salvage_output *output = &salvage->copy.output;
	struct ary_store *to = &salvage->to;
	enum ary_status status = open_old(salvage, err);
	if (status == ARY_OK)
		status = check_new(salvage->copy.options, err);
	if (status != ARY_OK)
		return status;
	*is_begun_out = true;
	status = open_new(salvage, err);
	output->dir = to->dir;
	output->rotate_bytes = salvage->copy.options->rotate_bytes;
	if (status == ARY_OK)
		status = ary_salvage_copy_all(&salvage->copy, err);
	if (status == ARY_OK)
		status = ary_store_sync_dir(to, to->dir, err);
	return status == ARY_OK ? ary_store_sync_dir(to, to->root, err) : status;
}

/* Opens the new store, which replays its whole log and so finds the current value of each key. Then
 * reports the losses. */
static enum ary_status read_back(const struct ary_salvage_copy *copy,
				 struct ary_salvage_report *out, struct ary_error *err)
{
	const struct ary_salvage_options *wanted = copy->options;
	struct ary_store_options options;
	struct ary_store *store;
	struct ary_stats stats;
	struct ary_error why = {.status = ARY_OK};
	ary_store_options_default(&options);
	options.env = wanted->env;
	options.path = wanted->new_path;
	options.no_expiry_writes = true;
	options.scrub = false;
	options.compact_stale_bytes = 0;
	options.checkpoint_bytes_min = 0;
	enum ary_status status = ary_store_open(&options, &store, &why);
	if (status != ARY_OK)
		return ary_fail(err, status == ARY_CORRUPT ? ARY_IO : status,
				"the new store cannot be read back: %s", why.text);
	ary_store_stats(store, &stats);
	out->lines = copy->lines;
	out->keys = stats.keys;
	out->losses = ary_losses_report(&copy->losses, store, wanted->lost, wanted->context);
	return ary_store_close(store, err);
}

enum ary_status ary_salvage_store(const struct ary_salvage_options *options,
				  struct ary_salvage_report *out, struct ary_error *err)
{
	struct salvage salvage = {.copy = {.options = options}};
	*out = (struct ary_salvage_report){.is_begun = false};
	enum ary_status status = copy_store(&salvage, &out->is_begun, err);
	close_dirs(&salvage.from);
	close_dirs(&salvage.to);
	if (status == ARY_OK)
		status = read_back(&salvage.copy, out, err);
	ary_salvage_copy_release(&salvage.copy);
	/* Report UNCERTAIN as a plain IO error: only a write to the new store can be in doubt, and
	 * the damaged store is unchanged. */
	if (status == ARY_UNCERTAIN)
		return ary_fail(err, ARY_IO, "%s", err->text);
	return status;
}
