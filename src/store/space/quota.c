/* SPDX-License-Identifier: MIT */
#include "store/space/quota.h"

#include <errno.h>
#include <inttypes.h>

#include "base/diag.h"
#include "base/number.h"
#include "log/filename.h"
#include "store/space/space_private.h"

enum {
	/* The ballast has at most this fraction of the store's size. */
	BALLAST_DIVISOR = 2,
	/* Its size is a multiple of this fraction of `disk_reserve_bytes`, or of UNIT_BYTES_MAX. */
	UNIT_DIVISOR = 8,
	UNIT_BYTES_MAX = 1 << 20,
	/* A step of a probe is this fraction of the reserve, or of what the probe has reached. */
	STEP_DIVISOR = 16,
};

/* While nothing is freed, a probe is repeated after this time. */
static const uint64_t PROBE_NS = 1000000000;

/* Returns what the store is known to take of its quota. */
static uint64_t used_bytes(const struct ary_store *store)
{
	return ary_space_store_bytes(store) + store->segments.replaced_bytes +
	       store->key_index_bytes;
}

uint64_t ary_space_within_quota(const struct ary_store *store, uint64_t free_bytes)
{
	uint64_t quota_bytes = store->space->quota.bytes;
	if (quota_bytes == 0)
		return free_bytes;
	return ary_min_u64(free_bytes, ary_less_u64(quota_bytes, used_bytes(store)));
}

bool ary_space_has_quota(const struct ary_store *store)
{
	return store->space->quota.bytes > 0;
}

/* ---- The ballast ---- */

bool ary_space_keeps_ballast(const struct ary_store *store)
{
	return store->options.disk_reserve_bytes >= UNIT_DIVISOR &&
	       store->options.cache_bytes == 0 && !store->space->quota.cannot_allocate;
}

static enum ary_status open_ballast(struct ary_store *store, struct ary_error *err)
{
	struct ary_file **file = &store->space->quota.ballast;
	if (*file != NULL)
		return ARY_OK;
	enum ary_status status =
		ary_file_open(store->root, ARY_FILENAME_BALLAST, ARY_OPEN_CREATE_NEW, file, err);
	if (status == ARY_EXISTS)
		status =
			ary_file_open(store->root, ARY_FILENAME_BALLAST, ARY_OPEN_WRITE, file, err);
	if (status != ARY_OK)
		return status;
	return ary_dir_unlink(store->root, ARY_FILENAME_BALLAST, err) == ARY_OK ? ARY_OK : ARY_IO;
}

uint64_t ary_space_release_ballast(struct ary_store *store)
{
	struct ary_space_quota *quota = &store->space->quota;
	uint64_t bytes = atomic_exchange(&quota->ballast_bytes, 0);
	(void)ary_file_close(quota->ballast, NULL);
	quota->ballast = NULL;
	return bytes;
}

/* Grows the ballast to BYTES by writing, for a probe on a file system that cannot allocate. */
static enum ary_status fill(struct ary_store *store, uint64_t bytes, struct ary_error *err)
{
	struct ary_space_quota *quota = &store->space->quota;
	uint8_t noise[16 << 10]; /* which no file system can compress */
	enum ary_status status = ARY_OK;
	for (uint64_t at = quota->ballast_bytes; status == ARY_OK && at < bytes;
	     at += sizeof(noise)) {
		size_t size = (size_t)ary_min_u64(bytes - at, sizeof(noise)), written;
		status = ary_random(store->options.env, noise, size, err);
		if (status == ARY_OK)
			status = ary_file_write_at(quota->ballast, at, noise, size, &written, err);
	}
	return status == ARY_OK ? ary_file_sync(quota->ballast, err) : status;
}

/* Grows the ballast to BYTES. NO_SPACE only if the disk or a quota is exhausted. After a failure,
 * the caller must release the ballast. */
static enum ary_status grow(struct ary_store *store, uint64_t bytes, bool may_write)
{
	struct ary_space_quota *quota = &store->space->quota;
	struct ary_error err = {.os_errno = 0};
	enum ary_status status = open_ballast(store, &err);
	bool is_open = status == ARY_OK;
	if (is_open && !quota->cannot_allocate) {
		status = ary_file_allocate(quota->ballast, bytes, &err);
		quota->cannot_allocate = status == ARY_UNSUPPORTED || err.os_errno == EFBIG;
	}
	if (is_open && quota->cannot_allocate)
		status = may_write ? fill(store, bytes, &err) : ARY_UNSUPPORTED;
	if (status == ARY_OK)
		quota->ballast_bytes = bytes;
	return err.os_errno == EFBIG ? ARY_UNSUPPORTED : status;
}

/* Returns the size of a whole ballast. It leaves as much of the reserve as a merge does, twice. */
static uint64_t find_ballast_bytes(const struct ary_store *store)
{
	if (!ary_space_keeps_ballast(store))
		return 0;
	uint64_t unit =
		ary_min_u64(store->options.disk_reserve_bytes / UNIT_DIVISOR, UNIT_BYTES_MAX);
	uint64_t bytes = ary_space_reserve_bytes(store) -
			 2 * ary_space_reserve(store, ARY_SPACE_FOR_MERGES, 0);
	return ary_min_u64(bytes, ary_space_store_bytes(store) / BALLAST_DIVISOR) / unit * unit;
}

/* Whether a ballast of BALLAST_BYTES leaves enough for BYTES. Near the visible end of a volume, the
 * free space is right, and other programs need it more. */
static bool has_space(const struct ary_store *store, uint64_t ballast_bytes, uint64_t bytes)
{
	const struct ary_space *space = store->space;
	uint64_t reserve_bytes = ary_space_reserve(store, ARY_SPACE_FOR_MERGES, bytes);
	if (!ary_space_has_quota(store))
		reserve_bytes = ary_max_u64(ary_space_reserve(store, ARY_SPACE_FOR_VALUES, bytes),
					    ary_space_history_reserve(store, space->free_bytes));
	return space->free_bytes >= ballast_bytes + space->claimed_bytes + bytes + reserve_bytes;
}

bool ary_space_adjust_ballast(struct ary_store *store, uint64_t bytes, bool may_grow)
{
	struct ary_space_quota *quota = &store->space->quota;
	uint64_t whole_bytes = find_ballast_bytes(store);
	if (quota->ballast_bytes > 0 && (quota->ballast_bytes > 2 * whole_bytes ||
					 !has_space(store, quota->ballast_bytes, bytes)))
		(void)ary_space_release_ballast(store);
	if (!may_grow || quota->ballast_bytes >= whole_bytes ||
	    (store->space->claimed_bytes > 0 && ary_space_has_quota(store)) ||
	    !has_space(store, whole_bytes, bytes))
		return true;
	enum ary_status status = grow(store, whole_bytes, false);
	uint64_t released_bytes = status == ARY_OK ? 0 : ary_space_release_ballast(store);
	if (status == ARY_NO_SPACE)
		ary_space_note_failure(store, bytes, released_bytes);
	return status != ARY_NO_SPACE || !ary_space_has_quota(store);
}

void ary_space_start_ballast(struct ary_store *store)
{
	/* A power failure may have brought the name back. */
	if (ary_space_keeps_ballast(store))
		(void)ary_dir_unlink_if_there(store->root, ARY_FILENAME_BALLAST, NULL);
	if (!store->options.scrub || find_ballast_bytes(store) == 0)
		return;
	ary_space_refresh(store, ary_monotonic_ns(store->options.env));
	uint64_t bytes = ary_space_reserve_bytes(store) + ARY_SPACE_SHORT_BYTES;
	enum ary_status status = has_space(store, bytes, 0) ? grow(store, bytes, false) : ARY_OK;
	(void)ary_space_release_ballast(store);
	if (status == ARY_NO_SPACE)
		ary_space_note_failure(store, 0, 0);
	(void)ary_space_adjust_ballast(store, 0, true);
}

/* ---- Measuring the quota ---- */

/* Sets the quota so that FREE_BYTES are free. UINT64_MAX: there is none. */
static void set_quota(struct ary_store *store, uint64_t free_bytes)
{
	struct ary_space_quota *quota = &store->space->quota;
	uint64_t bytes = free_bytes == UINT64_MAX ? 0
						  : ary_max_u64(used_bytes(store) + free_bytes, 1);
	if (bytes > 0 && !quota->is_logged)
		ary_diag(ARY_DIAG_INFO, "disk_quota_found", "capacity_bytes=%" PRIu64, bytes);
	quota->is_logged = quota->is_logged || bytes > 0;
	if (free_bytes > 0 && (bytes > 0 || quota->bytes > 0))
		quota->trial_bytes = 0;
	quota->bytes = bytes;
	ary_space_recount(store);
}

static void probe(struct ary_store *store, uint64_t wanted_bytes)
{
	struct ary_space_quota *quota = &store->space->quota;
	uint64_t least_bytes = ary_space_reserve_bytes(store) + ARY_SPACE_SHORT_BYTES;
	uint64_t free_bytes, total_bytes;
	(void)ary_space_release_ballast(store);
	/* This ends the removal of archive files, and of those that a crash has left. */
	(void)store->callbacks.count_archive(store);
	if (ary_dir_space_exact(store->dir, &free_bytes, &total_bytes, NULL) != ARY_OK)
		free_bytes = UINT64_MAX;
	/* The probe stays away from the visible end, which other programs may need. */
	uint64_t end_bytes =
		ary_min_u64(2 * ary_max_u64(wanted_bytes, least_bytes), free_bytes / 2);
	uint64_t bytes = least_bytes / STEP_DIVISOR;
	enum ary_status status = ARY_OK;
	for (; status == ARY_OK && bytes <= end_bytes;
	     bytes += ary_max_u64(bytes, least_bytes) / STEP_DIVISOR)
		status = grow(store, bytes, true);
	free_bytes = ary_space_release_ballast(store);
	quota->probe_ns = ary_monotonic_ns(store->options.env) + PROBE_NS;
	set_quota(store, status == ARY_NO_SPACE ? free_bytes : UINT64_MAX);
}

void ary_space_note_failure(struct ary_store *store, uint64_t bytes, uint64_t released_bytes)
{
	struct ary_space *space = store->space;
	if (space->claimed_bytes == 0) {
		probe(store, bytes + ary_space_reserve(store, ARY_SPACE_FOR_VALUES, bytes));
		return;
	}
	/* A probe would take the space of the running merge, so it follows that merge. */
	ary_space_recount(store);
	if (space->reported_bytes > bytes + released_bytes + ary_space_reserve_bytes(store))
		set_quota(store, released_bytes);
}

void ary_space_probe_for(struct ary_store *store, uint64_t wanted_bytes)
{
	struct ary_space *space = store->space;
	if (space->quota.bytes == 0 || wanted_bytes <= space->free_bytes ||
	    space->claimed_bytes > 0 ||
	    ary_monotonic_ns(store->options.env) < space->quota.probe_ns)
		return;
	/* If a probe has to write, the next append is the cheaper one. */
	if (space->quota.cannot_allocate)
		set_quota(store, UINT64_MAX);
	else
		probe(store, wanted_bytes);
}

void ary_space_probe_for_merges(struct ary_store *store)
{
	ary_space_probe_for(store, store->space->largest_bytes + ary_space_reserve_bytes(store));
}

bool ary_space_try(struct ary_store *store, uint64_t bytes)
{
	(void)ary_space_release_ballast(store);
	bool fits = open_ballast(store, NULL) == ARY_OK && fill(store, bytes, NULL) == ARY_OK;
	(void)ary_space_release_ballast(store);
	return fits;
}

void ary_space_note_freed(struct ary_store *store, uint64_t history_bytes)
{
	struct ary_space_quota *quota = &store->space->quota;
	if (quota->bytes > 0)
		quota->trial_bytes += history_bytes;
	if (!quota->cannot_allocate)
		quota->probe_ns = 0;
}

bool ary_space_is_inexplicably_full(const struct ary_store *store)
{
	uint64_t free_bytes, total_bytes;
	return ary_space_level(store) == ARY_SPACE_FULL && !ary_space_has_quota(store) &&
	       ary_space_read_volume(store, true, &free_bytes, &total_bytes) &&
	       free_bytes > store->space->claimed_bytes + ary_space_reserve_bytes(store);
}

bool ary_space_history_helps(const struct ary_store *store)
{
	const struct ary_space_quota *quota = &store->space->quota;
	return quota->bytes == 0 || quota->trial_bytes <= ary_space_reserve_bytes(store);
}
