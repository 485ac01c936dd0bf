/* SPDX-License-Identifier: MIT */
#include "lib/sim/env.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"

struct sim_dir {
	struct ary_dir dir;
	const char *folder; /* what its names begin with on the disk */
};

struct sim_file {
	struct ary_file file;
	int inode;
	bool is_lock;
	char name[SIM_NAME_BYTES];
};

static struct sim_env *env_of(struct ary_env *env)
{
	return (struct sim_env *)env;
}

static struct sim_file *file_of(struct ary_file *file)
{
	return (struct sim_file *)file;
}

static const char *folder_of(const struct ary_dir *dir)
{
	return ((const struct sim_dir *)dir)->folder;
}

/* What NAME in DIR is called on the disk. */
static const char *disk_name(const struct ary_dir *dir, const char *name, char out[SIM_NAME_BYTES])
{
	snprintf(out, SIM_NAME_BYTES, "%s%s", folder_of(dir), name);
	return out;
}

static bool is_there(struct sim_env *sim, const char *name)
{
	ary_mutex_lock(&sim->lock);
	bool found = sim_names_find(&sim->disk.cache, name) >= 0;
	ary_mutex_unlock(&sim->lock);
	return found;
}

static struct sim_inode *inode_of(struct ary_file *file)
{
	return env_of(file->env)->disk.inodes[file_of(file)->inode];
}

/* What is to become of CALL. */
static enum sim_verdict judge(struct sim_env *sim, struct sim_call *call)
{
	if (sim->frozen)
		return SIM_SKIP;
	call->sim = sim;
	call->disk = &sim->disk;
	call->recovering = sim->recovering;
	enum sim_verdict verdict = sim->hook != NULL ? sim->hook(sim->hook_context, call) : SIM_DO;
	return sim->frozen ? SIM_SKIP : verdict;
}

/* The answer to a call that is not made. */
static enum ary_status answer(enum sim_verdict verdict, const char *name, struct ary_error *err)
{
	if (verdict == SIM_SKIP)
		return ARY_OK;
	return ary_fail_errno(err, verdict == SIM_FAIL_IO ? EIO : ENOSPC, "%s (simulated)",
			      name != NULL ? name : "logs");
}

static enum ary_status dir_open_child(struct ary_env *env, const char *path, const char *name,
				      unsigned flags, struct ary_dir **out, struct ary_error *err)
{
	(void)path;
	(void)flags;
	(void)err;
	struct sim_dir *dir = ARY_NEW(struct sim_dir);
	dir->dir.env = env;
	dir->folder = SIM_OUTER;
	if (strcmp(name, "logs") == 0)
		dir->folder = "";
	else if (strcmp(name, "history") == 0)
		dir->folder = SIM_ARCHIVE;
	*out = &dir->dir;
	return ARY_OK;
}

static enum ary_status dir_open(struct ary_env *env, const char *path, bool create,
				struct ary_dir **out, struct ary_error *err)
{
	const char *slash = strrchr(path, '/');

	(void)create;
	return dir_open_child(env, path, slash != NULL ? slash + 1 : "", 0, out, err);
}

static void dir_close(struct ary_dir *dir)
{
	free(dir);
}

static enum ary_status dir_list(struct ary_dir *dir, ary_name_visit visit, void *context,
				struct ary_error *err)
{
	struct sim_env *sim = env_of(dir->env);

	(void)err;
	ary_mutex_lock(&sim->lock);
	struct sim_names names = sim->disk.cache;
	ary_mutex_unlock(&sim->lock);
	for (size_t i = 0; i < names.count; i++) {
		const char *name = names.names[i].name;
		size_t folder_bytes = sim_name_folder_bytes(name);
		if (folder_bytes != strlen(folder_of(dir)))
			continue;
		if (!visit(context, name + folder_bytes))
			break;
	}
	return ARY_OK;
}

static enum ary_status dir_sync(struct ary_dir *dir, struct ary_error *err)
{
	struct sim_env *sim = env_of(dir->env);
	struct sim_call call = {.op = SIM_OP_DIR_SYNC, .name = folder_of(dir)};

	enum sim_verdict verdict = judge(sim, &call);
	if (verdict != SIM_DO)
		return answer(verdict, NULL, err);
	ary_mutex_lock(&sim->lock);
	sim_disk_sync_dir(&sim->disk, folder_of(dir));
	ary_mutex_unlock(&sim->lock);
	return ARY_OK;
}

static enum ary_status move(struct ary_dir *dir, const char *from, const char *to, bool exchanges,
			    struct ary_error *err)
{
	struct sim_env *sim = env_of(dir->env);
	char full_from[SIM_NAME_BYTES];
	char full_to[SIM_NAME_BYTES];
	struct sim_call call = {.op = SIM_OP_RENAME, .name = full_from, .to = full_to};

	(void)disk_name(dir, from, full_from);
	(void)disk_name(dir, to, full_to);
	if (!is_there(sim, full_from) || (exchanges && !is_there(sim, full_to)))
		return ary_fail_errno(err, ENOENT, "%s", full_from);
	enum sim_verdict verdict = judge(sim, &call);
	if (verdict != SIM_DO)
		return answer(verdict, full_from, err);
	ary_mutex_lock(&sim->lock);
	(exchanges ? sim_disk_exchange : sim_disk_rename)(&sim->disk, full_from, full_to);
	ary_mutex_unlock(&sim->lock);
	return ARY_OK;
}

static enum ary_status dir_rename(struct ary_dir *dir, const char *from, const char *to,
				  struct ary_error *err)
{
	return move(dir, from, to, false, err);
}

static enum ary_status dir_exchange(struct ary_dir *dir, const char *a, const char *b,
				    struct ary_error *err)
{
	return move(dir, a, b, true, err);
}

static enum ary_status dir_unlink(struct ary_dir *dir, const char *name, struct ary_error *err)
{
	struct sim_env *sim = env_of(dir->env);
	char full[SIM_NAME_BYTES];
	struct sim_call call = {.op = SIM_OP_UNLINK, .name = full};

	(void)disk_name(dir, name, full);
	if (!is_there(sim, full))
		return ary_fail_errno(err, ENOENT, "%s", full);
	enum sim_verdict verdict = judge(sim, &call);
	if (verdict != SIM_DO)
		return answer(verdict, full, err);
	ary_mutex_lock(&sim->lock);
	sim_disk_unlink(&sim->disk, full);
	ary_mutex_unlock(&sim->lock);
	return ARY_OK;
}

static struct ary_file *open_locked(struct sim_env *sim, const char *name, int inode)
{
	struct sim_file *file = ARY_NEW(struct sim_file);

	sim_disk_open(&sim->disk, inode);
	file->file.env = &sim->env;
	file->inode = inode;
	snprintf(file->name, sizeof(file->name), "%s", name);
	return &file->file;
}

/* The lock's file is on the disk at once: no power failure is to depend on it. */
static enum ary_status lock(struct ary_dir *dir, const char *name, bool create,
			    struct ary_file **out, struct ary_error *err)
{
	struct sim_env *sim = env_of(dir->env);
	char full[SIM_NAME_BYTES];
	enum ary_status status = ARY_OK;

	(void)disk_name(dir, name, full);
	ary_mutex_lock(&sim->lock);
	if (create && sim_names_find(&sim->disk.cache, full) < 0)
		sim_disk_put(&sim->disk, full, ary_bytes_of("4711\n"));
	int inode = sim_names_find(&sim->disk.cache, full);
	if (inode < 0) {
		status = ary_fail_errno(err, ENOENT, "%s", name);
	} else if (sim->locked) {
		status = ary_fail(err, ARY_LOCKED, "%s: locked", name);
	} else {
		sim->locked = true;
		*out = open_locked(sim, full, inode);
		file_of(*out)->is_lock = true;
	}
	ary_mutex_unlock(&sim->lock);
	return status;
}

static enum ary_status dir_lock(struct ary_dir *dir, const char *name, struct ary_dir *folder,
				struct ary_file **out, struct ary_error *err)
{
	(void)folder;
	return lock(dir, name, true, out, err);
}

/* No test has two readers at a time, so a reader keeps everybody out, too. */
static enum ary_status dir_lock_shared(struct ary_dir *dir, const char *name,
				       struct ary_dir *folder, struct ary_file **out,
				       struct ary_error *err)
{
	(void)folder;
	return lock(dir, name, false, out, err);
}

uint64_t sim_env_free_bytes(struct sim_env *sim)
{
	if (sim->volume_bytes == 0)
		return UINT64_C(1) << 40;
	ary_mutex_lock(&sim->lock);
	uint64_t used_bytes = sim_disk_used_bytes(&sim->disk) + sim->foreign_bytes;
	ary_mutex_unlock(&sim->lock);
	return ary_less_u64(sim->volume_bytes, used_bytes);
}

static enum ary_status dir_space(struct ary_dir *dir, bool exact, uint64_t *free_bytes_out,
				 uint64_t *total_bytes_out, struct ary_error *err)
{
	struct sim_env *sim = env_of(dir->env);

	(void)exact;
	(void)err;
	*free_bytes_out = sim_env_free_bytes(sim);
	*total_bytes_out = sim->volume_bytes > 0 ? sim->volume_bytes : UINT64_C(1) << 41;
	return ARY_OK;
}

/* NAME as on the disk. */
static enum ary_status create(struct ary_dir *dir, const char *name, struct ary_file **out,
			      struct ary_error *err)
{
	struct sim_env *sim = env_of(dir->env);
	struct sim_call call = {.op = SIM_OP_CREATE, .name = name};

	if (is_there(sim, name))
		return ary_fail_errno(err, EEXIST, "%s", name);
	enum sim_verdict verdict = judge(sim, &call);
	if (verdict != SIM_DO && verdict != SIM_SKIP)
		return answer(verdict, name, err);
	ary_mutex_lock(&sim->lock);
	int inode = verdict == SIM_DO ? sim_disk_create(&sim->disk, name)
				      : sim_disk_new_inode(&sim->disk);
	*out = open_locked(sim, name, inode);
	ary_mutex_unlock(&sim->lock);
	return ARY_OK;
}

static enum ary_status file_close(struct ary_file *file, struct ary_error *err)
{
	struct sim_env *sim = env_of(file->env);

	(void)err;
	ary_mutex_lock(&sim->lock);
	if (file_of(file)->is_lock)
		sim->locked = false;
	sim_disk_close(&sim->disk, file_of(file)->inode);
	ary_mutex_unlock(&sim->lock);
	free(file);
	return ARY_OK;
}

static enum ary_status file_open(struct ary_dir *dir, const char *name, enum ary_open_mode mode,
				 struct ary_file **out, struct ary_error *err)
{
	struct sim_env *sim = env_of(dir->env);
	char full[SIM_NAME_BYTES];

	name = disk_name(dir, name, full);
	if (mode == ARY_OPEN_CREATE_NEW)
		return create(dir, name, out, err);
	ary_mutex_lock(&sim->lock);
	int inode = sim_names_find(&sim->disk.cache, name);
	struct ary_file *file = inode < 0 ? NULL : open_locked(sim, name, inode);
	ary_mutex_unlock(&sim->lock);
	if (file == NULL)
		return ary_fail_errno(err, ENOENT, "%s", name);
	struct sim_call call = {.op = SIM_OP_OPEN, .name = name, .inode = inode};
	enum sim_verdict verdict = mode == ARY_OPEN_WRITE ? judge(sim, &call) : SIM_DO;
	if (verdict == SIM_FAIL_IO || verdict == SIM_FAIL_SPACE) {
		(void)file_close(file, NULL);
		return answer(verdict, name, err);
	}
	*out = file;
	return ARY_OK;
}

static enum ary_status file_size(struct ary_file *file, uint64_t *out, struct ary_error *err)
{
	(void)err;
	ary_mutex_lock(&env_of(file->env)->lock);
	*out = inode_of(file)->cache.size;
	ary_mutex_unlock(&env_of(file->env)->lock);
	return ARY_OK;
}

static enum ary_status copy_out(struct ary_file *file, uint64_t offset, void *data, size_t size,
				size_t *read_out)
{
	ary_mutex_lock(&env_of(file->env)->lock);
	const struct ary_buf *cache = &inode_of(file)->cache;
	size_t left = offset < cache->size ? cache->size - offset : 0;
	size_t taken = size < left ? size : left;
	if (taken > 0)
		memcpy(data, cache->data + offset, taken);
	ary_mutex_unlock(&env_of(file->env)->lock);
	*read_out = taken;
	return ARY_OK;
}

static enum ary_status file_read_at(struct ary_file *file, uint64_t offset, void *data, size_t size,
				    size_t *read_out, struct ary_error *err)
{
	const struct sim_cache *cache = env_of(file->env)->cache;
	(void)err;
	if (cache != NULL)
		cache->on_blocking_read(cache->context);
	return copy_out(file, offset, data, size, read_out);
}

static enum ary_status file_read_cached(struct ary_file *file, uint64_t offset, void *data,
					size_t size, size_t *read_out, struct ary_error *err)
{
	const struct sim_cache *cache = env_of(file->env)->cache;
	if (cache != NULL && !cache->has(cache->context, offset, size))
		return ary_fail(err, ARY_WOULD_BLOCK, "not in the page cache");
	return copy_out(file, offset, data, size, read_out);
}

static struct sim_call call_of(struct ary_file *file, enum sim_op op)
{
	return (struct sim_call){
		.op = op,
		.name = file_of(file)->name,
		.inode = file_of(file)->inode,
	};
}

/* Whether the volume has room for FILE to reach END. */
static bool fits(struct ary_file *file, uint64_t end)
{
	struct sim_env *sim = env_of(file->env);
	uint64_t bytes;

	return sim->volume_bytes == 0 ||
	       (file_size(file, &bytes, NULL) == ARY_OK && end <= bytes + sim_env_free_bytes(sim));
}

/* Returns the size that the quota lets FILE reach. */
static uint64_t end_of_quota(struct ary_file *file)
{
	struct sim_env *sim = env_of(file->env);

	if (sim->quota_bytes == 0)
		return UINT64_MAX;
	ary_mutex_lock(&sim->lock);
	uint64_t end = inode_of(file)->cache.size +
		       ary_less_u64(sim->quota_bytes, sim_disk_used_bytes(&sim->disk));
	ary_mutex_unlock(&sim->lock);
	return end;
}

static enum ary_status file_allocate(struct ary_file *file, uint64_t size, struct ary_error *err)
{
	struct sim_env *sim = env_of(file->env);
	struct sim_call call = call_of(file, SIM_OP_TRUNCATE);

	if (!sim->can_allocate)
		return ary_fail(err, ARY_UNSUPPORTED, "cannot allocate (simulated)");
	call.offset = size;
	enum sim_verdict verdict = judge(sim, &call);
	if (verdict == SIM_DO && (!fits(file, size) || size > end_of_quota(file)))
		verdict = SIM_FAIL_SPACE;
	if (verdict != SIM_DO)
		return answer(verdict, call.name, err);
	ary_mutex_lock(&sim->lock);
	if (size > inode_of(file)->cache.size)
		sim_inode_truncate(inode_of(file), size);
	ary_mutex_unlock(&sim->lock);
	return ARY_OK;
}

static enum ary_status file_write_at(struct ary_file *file, uint64_t offset, const void *data,
				     size_t size, size_t *written_out, struct ary_error *err)
{
	struct sim_env *sim = env_of(file->env);
	struct sim_call call = call_of(file, SIM_OP_WRITE);

	call.offset = offset;
	call.data = (struct ary_bytes){data, size};
	enum sim_verdict verdict = judge(sim, &call);
	if (verdict == SIM_DO && !fits(file, offset + size))
		verdict = SIM_FAIL_SPACE;
	uint64_t end = end_of_quota(file);
	if (verdict == SIM_DO && offset + size > end) {
		verdict = SIM_FAIL_SPACE;
		call.short_bytes = (size_t)ary_less_u64(end, offset);
	}
	size_t taken = verdict == SIM_DO ? size : call.short_bytes;
	if (verdict != SIM_SKIP) {
		ary_mutex_lock(&sim->lock);
		sim_inode_write(inode_of(file), offset, data, taken);
		ary_mutex_unlock(&sim->lock);
	}
	*written_out = verdict == SIM_SKIP ? size : taken;
	return verdict == SIM_DO ? ARY_OK : answer(verdict, call.name, err);
}

static enum ary_status file_truncate(struct ary_file *file, uint64_t size, struct ary_error *err)
{
	struct sim_env *sim = env_of(file->env);
	struct sim_call call = call_of(file, SIM_OP_TRUNCATE);
	uint64_t bytes = 0;

	call.offset = size;
	enum sim_verdict verdict = judge(sim, &call);
	if (verdict == SIM_DO && file_size(file, &bytes, NULL) == ARY_OK &&
	    end_of_quota(file) <= bytes)
		verdict = SIM_FAIL_SPACE;
	if (verdict != SIM_DO)
		return answer(verdict, call.name, err);
	ary_mutex_lock(&sim->lock);
	sim_inode_truncate(inode_of(file), size);
	ary_mutex_unlock(&sim->lock);
	return ARY_OK;
}

static enum ary_status file_sync(struct ary_file *file, struct ary_error *err)
{
	struct sim_env *sim = env_of(file->env);
	struct sim_call call = call_of(file, SIM_OP_SYNC);

	enum sim_verdict verdict = judge(sim, &call);
	ary_mutex_lock(&sim->lock);
	if (verdict == SIM_DO)
		sim_inode_sync(inode_of(file));
	else if (verdict != SIM_SKIP)
		sim_inode_forget(inode_of(file));
	ary_mutex_unlock(&sim->lock);
	return verdict == SIM_DO ? ARY_OK : answer(verdict, call.name, err);
}

/* Makes nothing durable. */
static enum ary_status file_write_back(struct ary_file *file, struct ary_error *err)
{
	(void)file;
	(void)err;
	return ARY_OK;
}

static uint64_t wall_ms(struct ary_env *env)
{
	struct sim_env *sim = env_of(env);

	return sim->ticks ? atomic_fetch_add(&sim->wall_ms, 1) : atomic_load(&sim->wall_ms);
}

static uint64_t monotonic_ns(struct ary_env *env)
{
	struct sim_env *sim = env_of(env);

	return sim->ticks ? atomic_fetch_add(&sim->monotonic_ns, 1000)
			  : atomic_load(&sim->monotonic_ns);
}

static enum ary_status fill_random(struct ary_env *env, void *data, size_t size,
				   struct ary_error *err)
{
	struct sim_env *sim = env_of(env);

	(void)err;
	ary_mutex_lock(&sim->lock);
	for (size_t i = 0; i < size; i++) {
		sim->random_state = sim->random_state * UINT64_C(6364136223846793005) + 1;
		((uint8_t *)data)[i] = (uint8_t)(sim->random_state >> 56);
	}
	ary_mutex_unlock(&sim->lock);
	return ARY_OK;
}

static const struct ary_env_ops sim_ops = {
	.dir_open = dir_open,
	.dir_open_child = dir_open_child,
	.dir_close = dir_close,
	.dir_list = dir_list,
	.dir_sync = dir_sync,
	.dir_rename = dir_rename,
	.dir_exchange = dir_exchange,
	.dir_unlink = dir_unlink,
	.dir_lock = dir_lock,
	.dir_lock_shared = dir_lock_shared,
	.dir_space = dir_space,
	.file_open = file_open,
	.file_close = file_close,
	.file_size = file_size,
	.file_read_at = file_read_at,
	.file_read_cached = file_read_cached,
	.file_write_at = file_write_at,
	.file_truncate = file_truncate,
	.file_sync = file_sync,
	.file_write_back = file_write_back,
	.file_allocate = file_allocate,
	.wall_ms = wall_ms,
	.monotonic_ns = monotonic_ns,
	.random = fill_random,
};

void sim_env_init(struct sim_env *sim)
{
	*sim = (struct sim_env){
		.env.ops = &sim_ops,
		.wall_ms = UINT64_C(1700000000000),
		.monotonic_ns = UINT64_C(1000000000),
	};
	ary_mutex_init(&sim->lock);
}

void sim_env_init_durable(struct sim_env *sim)
{
	sim_env_init(sim);
	sim->disk.always_durable = true;
	sim->ticks = true;
}

void sim_env_release(struct sim_env *sim)
{
	ARY_CHECK(!sim->locked);
	sim_disk_release(&sim->disk);
	ary_mutex_release(&sim->lock);
}

void sim_env_copy_disk(struct sim_env *sim, struct sim_disk *out)
{
	ary_mutex_lock(&sim->lock);
	sim_disk_copy(&sim->disk, out);
	ary_mutex_unlock(&sim->lock);
}
