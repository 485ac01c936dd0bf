/* SPDX-License-Identifier: MIT */
#include "store/core/state.h"

#include <errno.h>

#include "base/diag.h"
#include "base/number.h"
#include "log/filename.h"

uint64_t ary_store_version(const struct ary_store *store)
{
	if (store->is_replicated)
		return store->is_sharded ? ARY_FORMAT_VERSION_REPLICATED_SHARDED
					 : ARY_FORMAT_VERSION_REPLICATED;
	return store->is_sharded ? ARY_FORMAT_VERSION_SHARDED : ARY_FORMAT_VERSION;
}

/* Whether FAULT keeps the store from being opened again. That is so if the data is damaged and the
 * store is not replicated. A cluster node can start despite damage, because its peers have intact
 * copies. */
static bool cannot_start(const struct ary_store *store, const struct ary_error *fault)
{
	return fault->status == ARY_CORRUPT && store->options.replicator == NULL;
}

/* Whether the server reopens STORE by itself after FAULT, as a cluster's node does if it has run
 * out of disk space or memory. */
static bool is_reopened(const struct ary_store *store, const struct ary_error *fault)
{
	return store->options.replicator != NULL && ary_error_is_transient(fault);
}

/* Returns how long FAULT keeps STORE read-only, as the end of a sentence. */
static const char *duration_of(const struct ary_store *store, const struct ary_error *fault)
{
	if (is_reopened(store, fault))
		return " until the node has reopened it";
	return cannot_start(store, fault) ? "" : " until it is restarted";
}

/* Returns what to do about FAULT, which has made STORE read-only. */
static const char *advise(const struct ary_store *store, const struct ary_error *fault)
{
	if (fault->status == ARY_DIVERGED)
		return "keep this directory, which may have lost writes, and replace the node";
	if (cannot_start(store, fault))
		return "reads still work, but the next start will refuse the damaged store; "
		       "'aryavarth help salvage' says how to get what is intact";
	if (is_reopened(store, fault))
		return "free disk space or memory; the node reopens the store by itself";
	if (fault->os_errno == ENOSPC || fault->os_errno == EDQUOT)
		return "free disk space or raise the quota, then restart";
	return "check the disk, then restart";
}

void ary_store_report_leftover(struct ary_store *store, const struct ary_error *err)
{
	atomic_store(&store->has_leftover, true);
	ary_diag_failure(ARY_DIAG_WARN, "leftover_kept", err);
}

void ary_store_log_read_only(const struct ary_store *store, const struct ary_error *fault)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];
	ary_diag(ARY_DIAG_ERROR, "read_only", "error=%s hint=\"no more writes are accepted; %s\"",
		 ary_diag_quote(fault->text, quoted), advise(store, fault));
}

void ary_store_set_read_only(struct ary_store *store, const struct ary_error *err)
{
	ary_mutex_lock(&store->fault_lock);
	bool first = !atomic_load(&store->read_only);
	if (first)
		store->fault = *err;
	atomic_store(&store->read_only, true);
	ary_mutex_unlock(&store->fault_lock);
	if (first)
		ary_store_log_read_only(store, err);
}

enum ary_status ary_store_sync_dir(struct ary_store *store, struct ary_dir *dir,
				   struct ary_error *err)
{
	struct ary_error own;
	enum ary_status status = ary_dir_sync(dir, err != NULL ? err : &own);
	if (status != ARY_UNSUPPORTED)
		return status;
	if (!atomic_exchange(&store->dir_sync_unsupported, true)) {
		char quoted[ARY_DIAG_QUOTED_BYTES];
		ary_diag(ARY_DIAG_WARN, "directory_not_synced",
			 "error=%s hint=\"a power failure may remove a new segment; for data that "
			 "must last, use another file system\"",
			 ary_diag_quote(err != NULL ? err->text : own.text, quoted));
	}
	return ARY_OK;
}

bool ary_store_is_hung(const struct ary_store *store)
{
	uint64_t hung_call = atomic_load(&store->hung_call);
	return hung_call != 0 && hung_call > atomic_load(&store->disk_calls.returned);
}

enum ary_status ary_store_check_writable(struct ary_store *store, struct ary_error *err)
{
	if (atomic_load(&store->read_only)) {
		ary_mutex_lock(&store->fault_lock);
		struct ary_error fault = store->fault;
		ary_mutex_unlock(&store->fault_lock);
		ary_fail(err, ARY_READ_ONLY, "the store is read-only%s, because: %s",
			 duration_of(store, &fault), fault.text);
		if (err != NULL)
			err->os_errno = fault.os_errno;
		return ARY_READ_ONLY;
	}
	if (ary_store_is_hung(store))
		return ary_fail(err, ARY_READ_ONLY, ARY_HUNG_TEXT);
	return ARY_OK;
}

/* Locks the store by its lock file and by the folder of the segments. The store's root folder is
 * not locked, because users' scripts may lock that with flock(1). */
static enum ary_status lock_dirs(struct ary_store *store, struct ary_error *err)
{
	if (!store->opened_read_only)
		return ary_dir_lock(store->root, ARY_FILENAME_LOCK, store->dir, &store->lock_file,
				    err);
	enum ary_status status = ary_dir_lock_shared(store->root, ARY_FILENAME_LOCK, store->dir,
						     &store->lock_file, err);
	/* A read-only open needs no lock file: a store whose files were copied may lack it. */
	return status == ARY_NOT_FOUND ? ARY_OK : status;
}

enum ary_status ary_store_open_dirs(struct ary_store *store, struct ary_error *err)
{
	const struct ary_store_options *options = &store->options;
	enum ary_status status =
		ary_dir_open(options->env, options->path, options->create, &store->root, err);
	/* Open the folder of the segments before locking. A directory without that folder is not a
	 * store, and must not get a lock file. */
	if (status == ARY_OK)
		status = ary_dir_open_child(options->env, options->path, ARY_FILENAME_LOGS,
					    options->create ? ARY_DIR_CREATE : 0, &store->dir, err);
	if (status == ARY_OK)
		status = lock_dirs(store, err);
	return status;
}
