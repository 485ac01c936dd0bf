/* SPDX-License-Identifier: MIT */
/* The operating system abstraction layer. src/env wraps files, clocks, threads and processes. This
 * header is the part that tests replace for fault injection, so all access to a store's files, to
 * clocks and to random bytes must go through it.
 *
 * The program uses the POSIX implementation (posix*.c). Tests have two others: an in-memory env
 * that simulates a power failure at any call, and a wrapper that fails the n-th call.
 * A directory handle stands for the store's directory or for its folder of segments. All names are
 * relative to the handle and have no slash.
 *
 * What root creates in a directory of another user belongs to that user (posix_owner.c).
 *
 * A function that fails fills `err` (may be NULL) with a text that names the file. Statuses follow
 * ary_fail_errno. Calls that a signal interrupts (EINTR) are retried here. If that happens too
 * often to be chance, the operation fails with IO. An fsync is never retried.
 * Threads: several threads may use one handle at once, also for read_at during write_at. */
#ifndef ARY_ENV_ENV_H
#define ARY_ENV_ENV_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

struct ary_env;
struct ary_dir;
struct ary_file;

enum {
	ARY_WRITE_BACK_BYTES = 1 << 20,
	/* The blocks of a removed file are freed in steps of this size, by the call that ends its
	 * last use: ary_dir_unlink, ary_dir_rename or ary_file_close. That may take a second for
	 * each GiB, so a thread that serves clients must not make this call for a larger file. */
	ARY_FREE_STEP_BYTES = 4 << 20,
};

enum ary_open_mode {
	ARY_OPEN_READ,	/* must exist; reading only */
	ARY_OPEN_WRITE, /* must exist; reading and writing */
	/* creates the file with mode 0600, for reading and writing; fails with EXISTS if it
	 * exists */
	ARY_OPEN_CREATE_NEW,
};

/* The flags of ary_dir_open_child. */
enum {
	ARY_DIR_CREATE = 1,
	/* The parent and the subfolder may be symbolic links. In a parent of another user, root
	 * follows only its own links, and those to a directory of that user. */
	ARY_DIR_FOLLOW = 2,
};

/* Called once per name of a listing. Returning false ends the listing early. */
typedef bool (*ary_name_visit)(void *context, const char *name);

/* The operations of one implementation. Callers use the functions below. */
struct ary_env_ops {
	enum ary_status (*dir_open)(struct ary_env *env, const char *path, bool create,
				    struct ary_dir **out, struct ary_error *err);
	enum ary_status (*dir_open_child)(struct ary_env *env, const char *path, const char *name,
					  unsigned flags, struct ary_dir **out,
					  struct ary_error *err);
	void (*dir_close)(struct ary_dir *dir);
	enum ary_status (*dir_list)(struct ary_dir *dir, ary_name_visit visit, void *context,
				    struct ary_error *err);
	enum ary_status (*dir_sync)(struct ary_dir *dir, struct ary_error *err);
	enum ary_status (*dir_rename)(struct ary_dir *dir, const char *from, const char *to,
				      struct ary_error *err);
	enum ary_status (*dir_unlink)(struct ary_dir *dir, const char *name, struct ary_error *err);
	enum ary_status (*dir_lock)(struct ary_dir *dir, const char *name, struct ary_dir *folder,
				    struct ary_file **out, struct ary_error *err);
	enum ary_status (*dir_lock_shared)(struct ary_dir *dir, const char *name,
					   struct ary_dir *folder, struct ary_file **out,
					   struct ary_error *err);
	enum ary_status (*dir_space)(struct ary_dir *dir, bool exact, uint64_t *free_bytes_out,
				     uint64_t *total_bytes_out, struct ary_error *err);

	enum ary_status (*file_open)(struct ary_dir *dir, const char *name, enum ary_open_mode mode,
				     struct ary_file **out, struct ary_error *err);
	enum ary_status (*file_close)(struct ary_file *file, struct ary_error *err);
	enum ary_status (*file_size)(struct ary_file *file, uint64_t *out, struct ary_error *err);
	enum ary_status (*file_read_at)(struct ary_file *file, uint64_t offset, void *data,
					size_t size, size_t *read_out, struct ary_error *err);
	enum ary_status (*file_read_cached)(struct ary_file *file, uint64_t offset, void *data,
					    size_t size, size_t *read_out, struct ary_error *err);
	enum ary_status (*file_write_at)(struct ary_file *file, uint64_t offset, const void *data,
					 size_t size, size_t *written_out, struct ary_error *err);
	enum ary_status (*file_truncate)(struct ary_file *file, uint64_t size,
					 struct ary_error *err);
	enum ary_status (*file_sync)(struct ary_file *file, struct ary_error *err);
	/* Waits for the writes to the disk that are in flight, and starts the next ones. */
	enum ary_status (*file_write_back)(struct ary_file *file, struct ary_error *err);

	uint64_t (*wall_ms)(struct ary_env *env);
	uint64_t (*monotonic_ns)(struct ary_env *env);
	enum ary_status (*random)(struct ary_env *env, void *data, size_t size,
				  struct ary_error *err);

	/* These three only make reads faster. They report no failure, and may be NULL. */
	void (*file_prefetch)(struct ary_file *file, uint64_t offset, uint64_t size);
	const uint8_t *(*file_find_mapped)(struct ary_file *file, uint64_t offset, size_t size);
	void (*file_unmap_pages)(struct ary_file *file);

	/* These may be NULL. */
	enum ary_status (*dir_exchange)(struct ary_dir *dir, const char *a, const char *b,
					struct ary_error *err);
	enum ary_status (*file_allocate)(struct ary_file *file, uint64_t size,
					 struct ary_error *err);
	void (*file_trim)(struct ary_file *file);
};

/* Base structs: an implementation's env, directory and file structs each begin with one of
 * these. */
struct ary_env {
	const struct ary_env_ops *ops;
};
struct ary_dir {
	struct ary_env *env;
};
struct ary_file {
	struct ary_env *env;
};

/* The operating system's environment; returns borrowed until the program ends. */
struct ary_env *ary_env_posix(void);

/* Opens the directory PATH, which must not be a symbolic link. Returns owned.
 * CREATE: creates the directory if it is missing (0700; the parent must exist) and makes it durable
 * in its parent. If the directory exists already, its parent is fsynced too, where possible. */
ARY_MUST_CHECK enum ary_status ary_dir_open(struct ary_env *env, const char *path, bool create,
					    struct ary_dir **out, struct ary_error *err);

/* As ary_dir_open, for the subfolder NAME of the directory PATH. Use it for every folder whose name
 * the program chooses: the subfolder is created for the owner of PATH, who cannot redirect it. */
ARY_MUST_CHECK enum ary_status ary_dir_open_child(struct ary_env *env, const char *path,
						  const char *name, unsigned flags,
						  struct ary_dir **out, struct ary_error *err);

/* Opens a directory of the POSIX env that is not the program's own, such as TMPDIR. PATH may be a
 * symbolic link. New files belong to this process, whoever owns the directory. Returns owned. */
ARY_MUST_CHECK enum ary_status ary_dir_open_shared(const char *path, struct ary_dir **out,
						   struct ary_error *err);

/* Takes DIR (may be NULL). */
void ary_dir_close(struct ary_dir *dir);

/* Visits every name except "." and "..", in no particular order. An error in the middle of the
 * listing is a failure, too. */
ARY_MUST_CHECK enum ary_status ary_dir_list(struct ary_dir *dir, ary_name_visit visit,
					    void *context, struct ary_error *err);

/* Calls fsync on DIR, which makes creations, renames and removals in it durable. Never retried.
 * UNSUPPORTED if the file system cannot sync directories (some network and shared ones). */
ARY_MUST_CHECK enum ary_status ary_dir_sync(struct ary_dir *dir, struct ary_error *err);

/* As ary_dir_sync, but returns OK instead of UNSUPPORTED. */
ARY_MUST_CHECK enum ary_status ary_dir_sync_if_able(struct ary_dir *dir, struct ary_error *err);

/* Renames FROM to TO and replaces TO if it exists, atomically. */
ARY_MUST_CHECK enum ary_status ary_dir_rename(struct ary_dir *dir, const char *from, const char *to,
					      struct ary_error *err);

/* Exchanges the names of the files A and B, atomically. NOT_FOUND if one is missing. UNSUPPORTED if
 * the system or the file system cannot. */
ARY_MUST_CHECK enum ary_status ary_dir_exchange(struct ary_dir *dir, const char *a, const char *b,
						struct ary_error *err);

ARY_MUST_CHECK enum ary_status ary_dir_unlink(struct ary_dir *dir, const char *name,
					      struct ary_error *err);

/* As ary_dir_unlink, but a missing file is OK. Callers may ignore the result if a leftover file
 * does no harm. */
enum ary_status ary_dir_unlink_if_there(struct ary_dir *dir, const char *name,
					struct ary_error *err);

/* Takes an exclusive lock on the directory FOLDER itself and on file NAME of DIR. Creates the file
 * if it is missing, and writes the process id into it. Returns owned. If the file is removed or
 * replaced, the lock on FOLDER remains. On a file system that cannot lock a directory, the file is
 * the only lock. The process holds the lock until it has closed the file and FOLDER, or until it
 * ends, for whatever reason.
 * LOCKED if there is another holder. The error text names the holder's process id, says that the
 * holder only reads, or says how to find the holder. */
ARY_MUST_CHECK enum ary_status ary_dir_lock(struct ary_dir *dir, const char *name,
					    struct ary_dir *folder, struct ary_file **out,
					    struct ary_error *err);

/* As ary_dir_lock, but takes a shared lock, for readers. Creates and writes nothing, and conflicts
 * only with the exclusive lock. NOT_FOUND if file NAME is missing; FOLDER is still locked then. */
ARY_MUST_CHECK enum ary_status ary_dir_lock_shared(struct ary_dir *dir, const char *name,
						   struct ary_dir *folder, struct ary_file **out,
						   struct ary_error *err);

/* The bytes that this user may still use on the file system of DIR, and its total size. Both are
 * 2^53 - 1 if the file system reports no size, as a tmpfs without a limit does. */
ARY_MUST_CHECK enum ary_status ary_dir_space(struct ary_dir *dir, uint64_t *free_bytes_out,
					     uint64_t *total_bytes_out, struct ary_error *err);

/* As ary_dir_space, but the result reflects everything that was written until now. This matters on
 * btrfs, which counts writes only when it commits, up to half a minute later. On btrfs this
 * function forces a commit, which may take as long as a sync. */
ARY_MUST_CHECK enum ary_status ary_dir_space_exact(struct ary_dir *dir, uint64_t *free_bytes_out,
						   uint64_t *total_bytes_out,
						   struct ary_error *err);

/* Opens NAME, which must be a regular file and not a symbolic link. If another process has a
 * conflicting lease on the file, waits until the lease is given back. Returns owned. */
ARY_MUST_CHECK enum ary_status ary_file_open(struct ary_dir *dir, const char *name,
					     enum ary_open_mode mode, struct ary_file **out,
					     struct ary_error *err);

/* Closes and frees FILE, even if the result is an error. FILE may be NULL. */
enum ary_status ary_file_close(struct ary_file *file, struct ary_error *err);

ARY_MUST_CHECK enum ary_status ary_file_size(struct ary_file *file, uint64_t *out,
					     struct ary_error *err);

/* Reads up to SIZE bytes from OFFSET; fewer only at the end of the file. */
ARY_MUST_CHECK enum ary_status ary_file_read_at(struct ary_file *file, uint64_t offset, void *data,
						size_t size, size_t *read_out,
						struct ary_error *err);

/* As ary_file_read_at, for event loops: reads only from the page cache. Fails with WOULD_BLOCK if
 * some of the bytes are not cached; DATA is then undefined. WOULD_BLOCK may also stand for the end
 * of the file or for an error. Call ary_file_read_at to get the real result. */
ARY_MUST_CHECK enum ary_status ary_file_read_cached(struct ary_file *file, uint64_t offset,
						    void *data, size_t size, size_t *read_out,
						    struct ary_error *err);

/* Asks the disk for SIZE bytes at OFFSET, which will be read soon. Does not wait for them, but may
 * wait for the file's metadata or for room in the disk's queue. */
void ary_file_prefetch(struct ary_file *file, uint64_t offset, uint64_t size);

/* For event loops: returns the address of the SIZE bytes at OFFSET in a memory map of FILE, which
 * lasts until FILE is closed. Read them at once, and only with ary_mapped_copy. SIZE is above 0.
 * Returns NULL unless that part of FILE is read often, and was in the page cache within the last
 * second. Bytes after the end of the file may read as zeros. */
const uint8_t *ary_file_find_mapped(struct ary_file *file, uint64_t offset, size_t size);

/* Takes the pages that ary_file_find_mapped has mapped out of the resident memory. They stay in the
 * page cache, and their addresses stay valid. */
void ary_file_unmap_pages(struct ary_file *file);

/* Writes all SIZE bytes at OFFSET, in as many calls as it takes. On failure *WRITTEN_OUT says how
 * many bytes the system had accepted before; more may have reached the file. */
ARY_MUST_CHECK enum ary_status ary_file_write_at(struct ary_file *file, uint64_t offset,
						 const void *data, size_t size, size_t *written_out,
						 struct ary_error *err);

ARY_MUST_CHECK enum ary_status ary_file_truncate(struct ary_file *file, uint64_t size,
						 struct ary_error *err);

/* Makes FILE take SIZE bytes of the disk and of its quotas, without writing them. UNSUPPORTED if
 * the file system cannot, or would take them from memory. */
ARY_MUST_CHECK enum ary_status ary_file_allocate(struct ary_file *file, uint64_t size,
						 struct ary_error *err);

/* Call this when FILE will not grow any more, but stays open. Frees the blocks that the file system
 * has allocated beyond its end, as XFS does for a growing file. A failure is harmless. */
void ary_file_trim(struct ary_file *file);

/* Calls fdatasync. After OK, everything written to the file and its size are durable. After a
 * failure it is unknown which contents are durable, because the kernel drops the pages that it
 * could not write. The caller must then stop writing, and must not retry. */
ARY_MUST_CHECK enum ary_status ary_file_sync(struct ary_file *file, struct ary_error *err);

/* Incremental writeback, for a large file that is synced only at its end: call this after writing
 * SIZE bytes at OFFSET. It keeps at most two steps of ARY_WRITE_BACK_BYTES waiting for the disk.
 * Otherwise the last sync would write the whole file at once, and every other fsync on that disk
 * would wait. It makes nothing durable. After a failure, as after that of ary_file_sync, the caller
 * must give the file up: a later sync would not report the error again. */
ARY_MUST_CHECK enum ary_status ary_file_write_back(struct ary_file *file, uint64_t offset,
						   size_t size, struct ary_error *err);

/* ary_file_write_at, and then ary_file_write_back. */
ARY_MUST_CHECK enum ary_status ary_file_write_bulk(struct ary_file *file, uint64_t offset,
						   struct ary_bytes bytes, struct ary_error *err);

/* Milliseconds since 1970; may jump either way. For display and expiry, never for ordering. */
uint64_t ary_wall_ms(struct ary_env *env);

/* Nanoseconds since some start; never runs backwards. */
uint64_t ary_monotonic_ns(struct ary_env *env);

/* As ary_monotonic_ns, in whole milliseconds. */
uint64_t ary_monotonic_ms(struct ary_env *env);

/* Fills DATA with SIZE unpredictable bytes. */
ARY_MUST_CHECK enum ary_status ary_random(struct ary_env *env, void *data, size_t size,
					  struct ary_error *err);

#endif
