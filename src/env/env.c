/* SPDX-License-Identifier: MIT */
/* Dispatches each operation to the env's implementation, and checks the arguments. */
#include "env/env.h"

#include <string.h>

#include "base/check.h"
#include "env/disk_calls.h"

static _Thread_local struct ary_disk_calls *published;

void ary_disk_calls_publish(struct ary_disk_calls *calls)
{
	published = calls;
}

void ary_disk_calls_enter(const char *name)
{
	if (published != NULL)
		atomic_store_explicit(&published->name, name, memory_order_relaxed);
}

enum ary_status ary_disk_calls_leave(enum ary_status status)
{
	struct ary_disk_calls *calls = published;

	if (calls != NULL) {
		atomic_store_explicit(&calls->name, NULL, memory_order_relaxed);
		atomic_fetch_add(&calls->returned, 1);
	}
	return status;
}

/* Aborts on an invalid file name. That can only be a bug, because names come from the program or
 * from a directory listing, never from the network. */
static void check_name(const char *name)
{
	ARY_CHECK(name[0] != '\0' && strchr(name, '/') == NULL);
}

enum ary_status ary_dir_open(struct ary_env *env, const char *path, bool create,
			     struct ary_dir **out, struct ary_error *err)
{
	ary_disk_calls_enter("open");
	return ary_disk_calls_leave(env->ops->dir_open(env, path, create, out, err));
}

enum ary_status ary_dir_open_child(struct ary_env *env, const char *path, const char *name,
				   unsigned flags, struct ary_dir **out, struct ary_error *err)
{
	check_name(name);
	ary_disk_calls_enter("open");
	return ary_disk_calls_leave(env->ops->dir_open_child(env, path, name, flags, out, err));
}

void ary_dir_close(struct ary_dir *dir)
{
	if (dir != NULL)
		dir->env->ops->dir_close(dir);
}

enum ary_status ary_dir_list(struct ary_dir *dir, ary_name_visit visit, void *context,
			     struct ary_error *err)
{
	ary_disk_calls_enter("readdir");
	return ary_disk_calls_leave(dir->env->ops->dir_list(dir, visit, context, err));
}

enum ary_status ary_dir_sync(struct ary_dir *dir, struct ary_error *err)
{
	ary_disk_calls_enter("fsync");
	return ary_disk_calls_leave(dir->env->ops->dir_sync(dir, err));
}

enum ary_status ary_dir_sync_if_able(struct ary_dir *dir, struct ary_error *err)
{
	enum ary_status status = ary_dir_sync(dir, err);

	return status == ARY_UNSUPPORTED ? ARY_OK : status;
}

enum ary_status ary_dir_rename(struct ary_dir *dir, const char *from, const char *to,
			       struct ary_error *err)
{
	check_name(from);
	check_name(to);
	ary_disk_calls_enter("rename");
	return ary_disk_calls_leave(dir->env->ops->dir_rename(dir, from, to, err));
}

enum ary_status ary_dir_exchange(struct ary_dir *dir, const char *a, const char *b,
				 struct ary_error *err)
{
	check_name(a);
	check_name(b);
	if (dir->env->ops->dir_exchange == NULL)
		return ary_fail(err, ARY_UNSUPPORTED, "files cannot be exchanged");
	ary_disk_calls_enter("rename");
	return ary_disk_calls_leave(dir->env->ops->dir_exchange(dir, a, b, err));
}

enum ary_status ary_dir_unlink(struct ary_dir *dir, const char *name, struct ary_error *err)
{
	check_name(name);
	ary_disk_calls_enter("unlink");
	return ary_disk_calls_leave(dir->env->ops->dir_unlink(dir, name, err));
}

enum ary_status ary_dir_unlink_if_there(struct ary_dir *dir, const char *name,
					struct ary_error *err)
{
	enum ary_status status = ary_dir_unlink(dir, name, err);

	return status == ARY_NOT_FOUND ? ARY_OK : status;
}

enum ary_status ary_dir_lock(struct ary_dir *dir, const char *name, struct ary_dir *folder,
			     struct ary_file **out, struct ary_error *err)
{
	check_name(name);
	return dir->env->ops->dir_lock(dir, name, folder, out, err);
}

enum ary_status ary_dir_lock_shared(struct ary_dir *dir, const char *name, struct ary_dir *folder,
				    struct ary_file **out, struct ary_error *err)
{
	check_name(name);
	return dir->env->ops->dir_lock_shared(dir, name, folder, out, err);
}

enum ary_status ary_dir_space(struct ary_dir *dir, uint64_t *free_bytes_out,
			      uint64_t *total_bytes_out, struct ary_error *err)
{
	ary_disk_calls_enter("statfs");
	return ary_disk_calls_leave(
		dir->env->ops->dir_space(dir, false, free_bytes_out, total_bytes_out, err));
}

enum ary_status ary_dir_space_exact(struct ary_dir *dir, uint64_t *free_bytes_out,
				    uint64_t *total_bytes_out, struct ary_error *err)
{
	ary_disk_calls_enter("statfs");
	return ary_disk_calls_leave(
		dir->env->ops->dir_space(dir, true, free_bytes_out, total_bytes_out, err));
}

enum ary_status ary_file_open(struct ary_dir *dir, const char *name, enum ary_open_mode mode,
			      struct ary_file **out, struct ary_error *err)
{
	check_name(name);
	ary_disk_calls_enter("open");
	return ary_disk_calls_leave(dir->env->ops->file_open(dir, name, mode, out, err));
}

enum ary_status ary_file_close(struct ary_file *file, struct ary_error *err)
{
	if (file == NULL)
		return ARY_OK;
	ary_disk_calls_enter("close");
	return ary_disk_calls_leave(file->env->ops->file_close(file, err));
}

enum ary_status ary_file_size(struct ary_file *file, uint64_t *out, struct ary_error *err)
{
	ary_disk_calls_enter("stat");
	return ary_disk_calls_leave(file->env->ops->file_size(file, out, err));
}

enum ary_status ary_file_read_at(struct ary_file *file, uint64_t offset, void *data, size_t size,
				 size_t *read_out, struct ary_error *err)
{
	ary_disk_calls_enter("read");
	return ary_disk_calls_leave(
		file->env->ops->file_read_at(file, offset, data, size, read_out, err));
}

enum ary_status ary_file_read_cached(struct ary_file *file, uint64_t offset, void *data,
				     size_t size, size_t *read_out, struct ary_error *err)
{
	return file->env->ops->file_read_cached(file, offset, data, size, read_out, err);
}

void ary_file_prefetch(struct ary_file *file, uint64_t offset, uint64_t size)
{
	if (file->env->ops->file_prefetch != NULL)
		file->env->ops->file_prefetch(file, offset, size);
}

const uint8_t *ary_file_find_mapped(struct ary_file *file, uint64_t offset, size_t size)
{
	const struct ary_env_ops *ops = file->env->ops;

	return ops->file_find_mapped != NULL ? ops->file_find_mapped(file, offset, size) : NULL;
}

void ary_file_unmap_pages(struct ary_file *file)
{
	if (file->env->ops->file_unmap_pages != NULL)
		file->env->ops->file_unmap_pages(file);
}

enum ary_status ary_file_write_at(struct ary_file *file, uint64_t offset, const void *data,
				  size_t size, size_t *written_out, struct ary_error *err)
{
	ary_disk_calls_enter("write");
	return ary_disk_calls_leave(
		file->env->ops->file_write_at(file, offset, data, size, written_out, err));
}

enum ary_status ary_file_truncate(struct ary_file *file, uint64_t size, struct ary_error *err)
{
	ary_disk_calls_enter("truncate");
	return ary_disk_calls_leave(file->env->ops->file_truncate(file, size, err));
}

enum ary_status ary_file_allocate(struct ary_file *file, uint64_t size, struct ary_error *err)
{
	if (file->env->ops->file_allocate == NULL)
		return ary_fail(err, ARY_UNSUPPORTED, "files cannot be allocated");
	ary_disk_calls_enter("fallocate");
	return ary_disk_calls_leave(file->env->ops->file_allocate(file, size, err));
}

void ary_file_trim(struct ary_file *file)
{
	if (file->env->ops->file_trim == NULL)
		return;
	ary_disk_calls_enter("truncate");
	file->env->ops->file_trim(file);
	(void)ary_disk_calls_leave(ARY_OK);
}

enum ary_status ary_file_sync(struct ary_file *file, struct ary_error *err)
{
	ary_disk_calls_enter("fsync");
	return ary_disk_calls_leave(file->env->ops->file_sync(file, err));
}

enum ary_status ary_file_write_back(struct ary_file *file, uint64_t offset, size_t size,
				    struct ary_error *err)
{
	if (offset / ARY_WRITE_BACK_BYTES == (offset + size) / ARY_WRITE_BACK_BYTES)
		return ARY_OK;
	ary_disk_calls_enter("write");
	return ary_disk_calls_leave(file->env->ops->file_write_back(file, err));
}

enum ary_status ary_file_write_bulk(struct ary_file *file, uint64_t offset, struct ary_bytes bytes,
				    struct ary_error *err)
{
	size_t written;
	enum ary_status status =
		ary_file_write_at(file, offset, bytes.data, bytes.size, &written, err);

	return status == ARY_OK ? ary_file_write_back(file, offset, bytes.size, err) : status;
}

uint64_t ary_wall_ms(struct ary_env *env)
{
	return env->ops->wall_ms(env);
}

uint64_t ary_monotonic_ns(struct ary_env *env)
{
	return env->ops->monotonic_ns(env);
}

uint64_t ary_monotonic_ms(struct ary_env *env)
{
	return ary_monotonic_ns(env) / 1000000;
}

enum ary_status ary_random(struct ary_env *env, void *data, size_t size, struct ary_error *err)
{
	return env->ops->random(env, data, size, err);
}
