/* SPDX-License-Identifier: MIT */
#include "lib/store/volume.h"

#include "base/number.h"
#include "lib/store/large.h"
#include "lib/test.h"
#include "store/commit/commit.h"
#include "store/history/history.h"
#include "store/space/quota.h"

void volume_init(struct volume *volume, uint64_t bytes)
{
	struct ary_store_options *options = &volume->options;

	volume->store = NULL;
	sim_env_init(&volume->sim);
	volume->sim.volume_bytes = bytes;
	volume->sim.can_allocate = true;
	ary_store_options_default(options);
	options->env = &volume->sim.env;
	options->path = "store";
	options->create = true;
	options->part_bytes = VOLUME_PART_BYTES;
	options->batch_bytes_max = UINT64_C(4) * VOLUME_PART_BYTES;
	options->disk_reserve_bytes = 24 << 10;
	options->rotate_bytes = bytes / VOLUME_SEGMENTS;
	options->merge_bytes_max = options->rotate_bytes;
	options->compact_stale_bytes = bytes / 8;
	options->preallocate_bytes = 0;
	options->watermark_interval_ms = UINT32_MAX;
}

void volume_hide_size(struct volume *volume)
{
	volume->sim.quota_bytes = volume->sim.volume_bytes;
	volume->sim.volume_bytes *= 1000;
	volume->options.segment_bytes_first = volume->options.disk_reserve_bytes / 2;
	volume->options.segment_bytes_min = volume->options.disk_reserve_bytes / 8;
	volume->options.rotate_bytes = volume->sim.volume_bytes;
}

uint64_t volume_used_bytes(struct volume *volume)
{
	return volume->sim.volume_bytes - volume->sim.foreign_bytes -
	       sim_env_free_bytes(&volume->sim);
}

void volume_release(struct volume *volume)
{
	(void)ary_store_close(volume->store, NULL);
	sim_env_release(&volume->sim);
}

void volume_reopen(struct volume *volume)
{
	struct ary_error err;

	assert_int_equal(ary_store_close(volume->store, NULL), ARY_OK);
	volume->store = NULL;
	if (ary_store_open(&volume->options, &volume->store, &err) != ARY_OK)
		fail_msg("%s", err.text);
}

/* Returns the bytes of CHANGE from OFFSET on, at most one part; borrowed until the next call. */
static struct ary_bytes bytes_at(const struct volume_change *change, uint64_t offset)
{
	static uint8_t bytes[VOLUME_PART_BYTES];
	size_t size = (size_t)ary_min_u64(change->size - offset, sizeof(bytes));

	for (size_t i = 0; i < size; i++)
		bytes[i] = large_byte(change->seed, offset + i);
	return (struct ary_bytes){bytes, size};
}

static enum ary_status write_parts(struct volume *volume, const struct volume_change *change,
				   struct ary_upload *upload)
{
	enum ary_status status = ARY_OK;

	for (uint64_t at = 0; status == ARY_OK && at < change->size; at += VOLUME_PART_BYTES) {
		struct ary_bytes bytes = bytes_at(change, at);
		struct ary_write part = ary_upload_next(upload, &bytes);

		if (change->is_announced)
			part.following_bytes = change->size - at - part.value.size;
		status = ary_store_write(volume->store, &part);
	}
	return status;
}

enum ary_status volume_write(struct volume *volume, struct volume_change *change)
{
	struct ary_write write = {.op = ARY_WRITE_SET, .key = ary_bytes_of(change->key)};
	enum ary_status status = ARY_OK;

	if (change->size == 0) {
		write.op = ARY_WRITE_REMOVE;
	} else if (change->size <= VOLUME_PART_BYTES) {
		write.value = bytes_at(change, 0);
	} else {
		write.upload = large_begin(volume->store);
		status = write_parts(volume, change, write.upload);
	}
	if (status == ARY_OK)
		status = ary_store_write(volume->store, &write);
	ary_upload_close(write.upload);
	change->seq = write.seq;
	return status;
}

/* A file may yield between the Set and its parts. */
static enum ary_status compare(struct ary_value *value, const struct volume_change *change)
{
	struct ary_bytes bytes;

	assert_int_equal(value->seq, change->seq);
	assert_int_equal(value->size, change->size);
	for (uint64_t at = 0; at < change->size; at += bytes.size) {
		enum ary_status status = ary_value_read(value, at, &bytes, NULL);

		if (status != ARY_OK)
			return status;
		assert_true(ary_bytes_equal(bytes, bytes_at(change, at)));
	}
	return ARY_OK;
}

static enum ary_status read_at(struct volume *volume, const struct volume_change *change,
			       uint64_t seq)
{
	const struct ary_point_in_time when = {.is_seq = true, .number = seq};
	struct ary_history_point point;
	struct ary_history *history;
	struct ary_value value;

	assert_int_equal(ary_history_open(volume->store, NULL, &history, NULL), ARY_OK);
	enum ary_status status = ary_history_resolve(history, &when, &point, NULL);
	if (status == ARY_OK)
		status = ary_history_get(history, ary_bytes_of(change->key), &point, &value, NULL);
	ary_history_close(history);
	if (status == ARY_OK) {
		status = compare(&value, change);
		ary_value_release(&value);
	}
	return status;
}

bool volume_remembers(struct volume *volume, const struct volume_change *change, uint64_t seq)
{
	enum ary_status status;

	/* A merge for a full disk may cut the read off. Only a later merge could do that again. */
	do
		status = read_at(volume, change, seq);
	while (status == ARY_BUSY);
	if (status == ARY_FORGOTTEN)
		return false;
	assert_int_equal(status, change->size > 0 ? ARY_OK : ARY_NOT_FOUND);
	return true;
}

static void release_ballast(struct ary_store *store, struct ary_job *job)
{
	(void)job;
	(void)ary_space_release_ballast(store);
}

void volume_leave_free(struct volume *volume, uint64_t free_bytes)
{
	if (volume->store != NULL && volume->sim.quota_bytes == 0)
		ary_commit_run_job(volume->store, &(struct ary_job){.run = release_ballast});
	uint64_t bytes = ary_less_u64(sim_env_free_bytes(&volume->sim), free_bytes);

	volume_set_foreign(volume, volume->sim.foreign_bytes + bytes);
}

void volume_set_foreign(struct volume *volume, uint64_t bytes)
{
	volume->sim.foreign_bytes = bytes;
	volume->sim.monotonic_ns += UINT64_C(60000000000);
}

struct ary_stats volume_stats(struct volume *volume)
{
	struct ary_stats stats;

	ary_store_stats(volume->store, &stats);
	return stats;
}
