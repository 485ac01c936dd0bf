/* SPDX-License-Identifier: MIT */
#include "app/jwks/copy.h"

#include <inttypes.h>

#include "api/auth/summary.h"
#include "app/jwks/download.h"
#include "base/alloc.h"
#include "base/base64.h"
#include "base/diag.h"
#include "base/number.h"
#include "log/filename.h"
#include "log/record.h"
#include "store/datadir/small_file.h"

enum {
	/* An unchanged set is written again after this time, to renew the date in its file. */
	REWRITE_MS = 10 * 60 * 1000,
	/* How far the clock may have been set back since a fetch. */
	CLOCK_SLACK_MS = 60 * 60 * 1000,
	RETRY_MS = 10 * 1000, /* of a write that has failed */
	ID_DIGITS = 2 * ARY_SHA256_BYTES,
	FILE_BYTES_MAX = ARY_DOWNLOAD_BYTES_MAX / 3 * 4 + ARY_SMALL_FILE_BYTES_MAX,
};

struct ary_jwks_copy {
	SLIST_ENTRY(ary_jwks_copy) link;
	struct ary_jwks_copies *copies;
	char id[ID_DIGITS + 1]; /* a digest of ISS and URL, in hexadecimal */
	char name[ARY_FILENAME_BYTES];
	struct ary_buf set; /* as it was fetched; empty: the file must go */
	uint64_t fetched_ms;
	bool is_dirty; /* the file does not have `set` and `fetched_ms` yet */
	bool is_stale; /* nor does it have the same keys */
	/* When a failed write is tried again, by the monotonic clock. 0: it has not failed. */
	uint64_t retry_ms;
};

static void warn(const char *event, const char *name, const struct ary_error *err)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];

	ary_diag(ARY_DIAG_WARN, event, "file=%s error=%s", name, ary_diag_quote(err->text, quoted));
}

/* ---- Reading ---- */

static bool find_text(struct ary_bytes line, const char *name, struct ary_bytes *out)
{
	if (!ary_small_file_find(line, name, out) || out->size < 2)
		return false;
	*out = (struct ary_bytes){out->data + 1, out->size - 2};
	return true;
}

/* Takes the set from LINE, an intact file. */
static enum ary_status decode(struct ary_jwks_copy *copy, struct ary_bytes line,
			      struct ary_error *err)
{
	uint64_t now_ms = ary_wall_ms(ary_env_posix());
	struct ary_bytes id, fetched, set;

	if (!find_text(line, "id", &id) || !ary_bytes_equal(id, ary_bytes_of(copy->id)))
		return ary_fail(err, ARY_INVALID, "it is the set of another issuer or URL");
	if (!ary_small_file_find(line, "fetched", &fetched) ||
	    !ary_parse_u64(fetched, &copy->fetched_ms) || !find_text(line, "set", &set))
		return ary_fail(err, ARY_CORRUPT, "it lacks its date or its set");
	if (copy->fetched_ms > now_ms + CLOCK_SLACK_MS)
		return ary_fail(err, ARY_INVALID, "its date is in the future; check the clock");
	if (copy->fetched_ms + ARY_JWKS_AGE_MS_MAX < now_ms)
		return ary_fail(err, ARY_FORGOTTEN, "it is older than 7 days");
	if (ary_base64url_decode(set, &copy->set) != ARY_OK) {
		ary_buf_release(&copy->set);
		return ary_fail(err, ARY_CORRUPT, "its set cannot be decoded");
	}
	return ARY_OK;
}

static enum ary_status read_file(struct ary_jwks_copy *copy, struct ary_error *err)
{
	struct ary_buf line = {0};
	struct ary_dir *dir;
	enum ary_status status = ary_dir_open(ary_env_posix(), copy->copies->dir, false, &dir, err);

	if (status != ARY_OK)
		return status == ARY_NOT_FOUND ? ARY_OK : status;
	if (ary_buf_reserve(&line, FILE_BYTES_MAX))
		status = ary_small_file_read_into(dir, copy->name,
						  (struct ary_span){line.data, FILE_BYTES_MAX},
						  &line.size, err);
	else
		status = ary_fail(err, ARY_NO_MEMORY, "no memory to read it");
	if (status == ARY_OK && line.size > 0)
		status = decode(copy, ary_buf_view(&line), err);
	ary_buf_release(&line);
	ary_dir_close(dir);
	return status;
}

/* ---- Writing ---- */

static enum ary_status write_file(const struct ary_jwks_copy *copy, struct ary_dir *dir,
				  struct ary_error *err)
{
	struct ary_buf line = {0};
	enum ary_status status;

	if (ary_buf_printf(&line, "{\"id\":\"%s\",\"fetched\":%" PRIu64 ",\"set\":\"", copy->id,
			   copy->fetched_ms) &&
	    ary_base64url_encode(ary_buf_view(&copy->set), &line) &&
	    ary_buf_append(&line, ary_bytes_of("\"")) &&
	    ary_buf_reserve(&line, ARY_RECORD_TRAILER_BYTES))
		status = ary_small_file_replace_from(dir, copy->name, line.data, line.size, err);
	else
		status = ary_fail(err, ARY_NO_MEMORY, "no memory to write it");
	ary_buf_release(&line);
	return status;
}

static enum ary_status remove_file(const struct ary_jwks_copy *copy, struct ary_dir *dir,
				   struct ary_error *err)
{
	enum ary_status status = ary_dir_unlink_if_there(dir, copy->name, err);

	return status == ARY_OK ? ary_dir_sync_if_able(dir, err) : status;
}

static void flush_locked(struct ary_jwks_copy *copy)
{
	struct ary_error err;
	struct ary_dir *dir = NULL;
	enum ary_status status;

	if (!copy->is_dirty || !copy->copies->is_writable)
		return;
	status = ary_dir_open(ary_env_posix(), copy->copies->dir, false, &dir, &err);
	if (status == ARY_OK) {
		status = copy->set.size > 0 ? write_file(copy, dir, &err)
					    : remove_file(copy, dir, &err);
		/* On a full disk, the old file must not bring a withdrawn key back at a start. */
		if (status != ARY_OK && copy->is_stale)
			(void)remove_file(copy, dir, NULL);
		ary_dir_close(dir);
	}
	if (status != ARY_OK && copy->retry_ms == 0)
		warn("jwks_not_saved", copy->name, &err);
	copy->is_dirty = status != ARY_OK;
	copy->retry_ms = copy->is_dirty ? ary_monotonic_ms(ary_env_posix()) + RETRY_MS : 0;
	copy->is_stale = copy->is_stale && copy->is_dirty;
}

struct ary_bytes ary_jwks_copy_text(const struct ary_jwks_copy *copy)
{
	return ary_buf_view(&copy->set);
}

void ary_jwks_copy_save(struct ary_jwks_copy *copy, struct ary_buf *text)
{
	uint64_t now_ms = ary_wall_ms(ary_env_posix());

	ary_mutex_lock(&copy->copies->lock);
	copy->is_stale = copy->is_stale ||
			 !ary_bytes_equal(ary_buf_view(text), ary_buf_view(&copy->set));
	/* The difference wraps if the clock was set back. */
	if (copy->is_stale || copy->is_dirty || now_ms - copy->fetched_ms >= REWRITE_MS) {
		copy->fetched_ms = now_ms;
		copy->is_dirty = true;
	}
	ary_buf_release(&copy->set);
	copy->set = *text;
	*text = (struct ary_buf){0};
	flush_locked(copy);
	ary_mutex_unlock(&copy->copies->lock);
}

void ary_jwks_copy_retry(struct ary_jwks_copy *copy)
{
	ary_mutex_lock(&copy->copies->lock);
	if (ary_monotonic_ms(ary_env_posix()) >= copy->retry_ms)
		flush_locked(copy);
	ary_mutex_unlock(&copy->copies->lock);
}

/* ---- Open and close ---- */

static void set_names(struct ary_jwks_copy *copy, struct ary_bytes iss, const char *url)
{
	struct ary_summary digest = {{0}};

	ary_summary_append_text(&digest, iss);
	ary_summary_append_text(&digest, ary_bytes_of(url));
	ary_format_hex((struct ary_bytes){digest.bytes, sizeof(digest.bytes)}, (uint8_t *)copy->id);
	copy->id[ID_DIGITS] = '\0';
	ary_filename_jwks(copy->id, copy->name);
}

struct ary_jwks_copy *ary_jwks_copy_open(struct ary_jwks_copies *copies, struct ary_bytes iss,
					 const char *url, uint64_t *age_ms_out)
{
	struct ary_jwks_copy *copy = ARY_NEW(struct ary_jwks_copy);
	struct ary_error err;

	copy->copies = copies;
	set_names(copy, iss, url);
	ary_mutex_lock(&copies->lock);
	if (read_file(copy, &err) != ARY_OK) {
		warn("jwks_copy_ignored", copy->name, &err);
		/* Any other file stays until the next fetch: a later start may use it. */
		copy->is_dirty = err.status == ARY_FORGOTTEN;
		copy->is_stale = true;
	}
	if (copy->set.size > 0)
		*age_ms_out = ary_max_u64(ary_wall_ms(ary_env_posix()), copy->fetched_ms) -
			      copy->fetched_ms;
	SLIST_INSERT_HEAD(&copies->list, copy, link);
	ary_mutex_unlock(&copies->lock);
	return copy;
}

void ary_jwks_copy_close(struct ary_jwks_copy *copy)
{
	if (copy == NULL)
		return;
	ary_mutex_lock(&copy->copies->lock);
	SLIST_REMOVE(&copy->copies->list, copy, ary_jwks_copy, link);
	ary_mutex_unlock(&copy->copies->lock);
	ary_buf_release(&copy->set);
	free(copy);
}

/* ---- All copies ---- */

void ary_jwks_copies_init(struct ary_jwks_copies *copies, const char *dir)
{
	*copies = (struct ary_jwks_copies){.dir = dir};
	ary_mutex_init(&copies->lock);
}

void ary_jwks_copies_release(struct ary_jwks_copies *copies)
{
	ary_mutex_release(&copies->lock);
}

struct sweep {
	const struct ary_jwks_copies *copies;
	struct ary_dir *dir;
};

static bool sweep_file(void *context, const char *name)
{
	const struct sweep *sweep = context;
	const struct ary_jwks_copy *copy = SLIST_FIRST(&sweep->copies->list);
	struct ary_error err;

	while (copy != NULL && strcmp(copy->name, name) != 0)
		copy = SLIST_NEXT(copy, link);
	if (copy == NULL && ary_filename_is_jwks(name) &&
	    ary_dir_unlink_if_there(sweep->dir, name, &err) != ARY_OK)
		warn("jwks_not_saved", name, &err);
	return true;
}

void ary_jwks_copies_sweep(struct ary_jwks_copies *copies)
{
	struct sweep sweep = {copies, NULL};
	struct ary_error err;

	ary_mutex_lock(&copies->lock);
	if (copies->is_writable &&
	    (ary_dir_open(ary_env_posix(), copies->dir, false, &sweep.dir, &err) != ARY_OK ||
	     ary_dir_list(sweep.dir, sweep_file, &sweep, &err) != ARY_OK))
		warn("jwks_not_saved", "*", &err);
	ary_dir_close(sweep.dir);
	ary_mutex_unlock(&copies->lock);
}

void ary_jwks_copies_enable(struct ary_jwks_copies *copies)
{
	ary_mutex_lock(&copies->lock);
	copies->is_writable = true;
	for (struct ary_jwks_copy *copy = SLIST_FIRST(&copies->list); copy != NULL;
	     copy = SLIST_NEXT(copy, link))
		flush_locked(copy);
	ary_mutex_unlock(&copies->lock);
}
