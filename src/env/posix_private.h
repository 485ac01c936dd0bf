/* SPDX-License-Identifier: MIT */
/* Handles and operations shared by the files of the POSIX env. env/env.h says what the operations
 * do.
 *
 * Threads: handles do not change after they are opened, except for the atomic fields of a file. */
#ifndef ARY_ENV_POSIX_PRIVATE_H
#define ARY_ENV_POSIX_PRIVATE_H

#include <stdatomic.h>
#include <sys/stat.h>

#include "env/env.h"

struct posix_map;

/* The owner of a directory (posix_owner.c). All zero unless this process is root's. */
struct posix_owner {
	bool is_foreign; /* the owner is not root */
	bool gets_new_files;
	uid_t uid;
	gid_t gid;
};

/* An open directory; owns its descriptor and its path, which is for error texts only. */
struct posix_dir {
	struct ary_dir dir;
	int fd;
	char *path;
	struct posix_owner owner;
};

/* An open file; owns its descriptor and its path, which is for error texts only. */
struct posix_file {
	struct ary_file file;
	int fd;
	char *path;
	struct posix_map *_Atomic map; /* owned: the longest map; NULL: none yet */
	atomic_bool lacks_map;	       /* mmap was refused for this file */
	atomic_bool lacks_nowait;      /* RWF_NOWAIT was refused for this file */
	atomic_bool is_random;	       /* readahead is off */
};

/* Whether to retry a system call that has just failed: only after EINTR. Gives up at the hundredth
 * EINTR in one operation, because so many cannot be chance, and the caller must not wait forever.
 * *TRIES counts the interruptions, and starts at 0. */
bool ary_posix_retry(unsigned *tries);

/* Returns the `f_type` of statfs(2) for FD; 0: unknown. */
uint32_t ary_posix_file_system(int fd);
#define ARY_POSIX_BTRFS UINT32_C(0x9123683e)
#define ARY_POSIX_TMPFS UINT32_C(0x01021994)
#define ARY_POSIX_XFS UINT32_C(0x58465342)

/* As fstat(2), but retries after EINTR. */
int ary_posix_stat(int fd, struct stat *out);

static inline bool ary_posix_is_same_file(const struct stat *a, const struct stat *b)
{
	return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

/* How many hard links FILE has now. 0: NAME in the directory AT no longer stands for FILE. */
nlink_t ary_posix_count_names(int at, const char *name, const struct stat *file);

/* Returns PATH/NAME, owned. */
char *ary_posix_join(const char *path, const char *name);

/* Sets the `owner` of DIR, which has just been opened. */
ARY_MUST_CHECK enum ary_status ary_posix_owner_find(struct posix_dir *dir, struct ary_error *err);

/* Fails with IO if the owner of DIR could misuse root with the FILE that was opened as NAME, with
 * FLAGS of open(2). */
ARY_MUST_CHECK enum ary_status ary_posix_owner_check(const struct posix_dir *dir, const char *name,
						     int flags, const struct stat *file,
						     struct ary_error *err);

/* Creates NAME in DIR, for DIR's owner where possible. As mkdirat(2) if FLAGS is O_DIRECTORY, and
 * otherwise as openat(2) with FLAGS, O_CREAT and O_EXCL. */
int ary_posix_create(const struct posix_dir *dir, const char *name, int flags);

/* As ary_posix_open_directory, for NAME in DIR, which may be a symbolic link. Fails with ELOOP for
 * a link that ARY_DIR_FOLLOW excludes. */
int ary_posix_follow(const struct posix_dir *dir, const char *name);

/* Opens NAME in DIR with FLAGS of open(2), in addition to O_CLOEXEC, O_NOFOLLOW and O_NOCTTY, and
 * checks that it is a regular file. Returns owned. */
ARY_MUST_CHECK enum ary_status ary_posix_open(struct posix_dir *dir, const char *name, int flags,
					      struct posix_file **out, struct ary_error *err);

/* As openat(2), for reading a directory. */
int ary_posix_open_directory(int at, const char *path, int more_flags);

/* Opens and fsyncs the directory NAME in AT, which errors call PATH. Returns OK if the file system
 * cannot sync directories (UNSUPPORTED). The caller still learns that later, when it syncs the
 * directory that it has opened. */
ARY_MUST_CHECK enum ary_status ary_posix_sync_directory(int at, const char *name, const char *path,
							struct ary_error *err);

/* Whether the page cache has the SIZE bytes at OFFSET of FILE. Returns false if the system cannot
 * tell. On Linux the result is always true if the process neither owns the file nor may write it.
 * Threads: any. */
bool ary_posix_map_is_resident(struct posix_file *file, uint64_t offset, size_t size);

/* ary_file_find_mapped. Threads: any. */
const uint8_t *ary_posix_map_find(struct posix_file *file, uint64_t offset, size_t size);

/* ary_file_unmap_pages, for the `map` of a file. NULL is fine. Threads: any. */
void ary_posix_map_drop_pages(struct posix_map *map);

/* Takes MAP, the `map` of a file that no thread reads any more. NULL is fine. */
void ary_posix_map_release(struct posix_map *map);

/* If closing FD would free the blocks of a large file, frees most of them in steps. */
void ary_posix_free_in_steps(int fd);

/* Call these two before and after NAME in the directory AT is removed or replaced. They free a
 * large file in steps. The first returns a descriptor or -1, and the second takes that. */
int ary_posix_removal_begin(int at, const char *name);
void ary_posix_removal_end(int fd);

enum ary_status ary_posix_dir_open(struct ary_env *env, const char *path, bool create,
				   struct ary_dir **out, struct ary_error *err);
enum ary_status ary_posix_dir_open_child(struct ary_env *env, const char *path, const char *name,
					 unsigned flags, struct ary_dir **out,
					 struct ary_error *err);
void ary_posix_dir_close(struct ary_dir *dir);
enum ary_status ary_posix_dir_list(struct ary_dir *dir, ary_name_visit visit, void *context,
				   struct ary_error *err);
enum ary_status ary_posix_dir_sync(struct ary_dir *dir, struct ary_error *err);
enum ary_status ary_posix_dir_rename(struct ary_dir *dir, const char *from, const char *to,
				     struct ary_error *err);
enum ary_status ary_posix_dir_exchange(struct ary_dir *dir, const char *a, const char *b,
				       struct ary_error *err);
enum ary_status ary_posix_dir_unlink(struct ary_dir *dir, const char *name, struct ary_error *err);
enum ary_status ary_posix_dir_lock(struct ary_dir *dir, const char *name, struct ary_dir *folder,
				   struct ary_file **out, struct ary_error *err);
enum ary_status ary_posix_dir_lock_shared(struct ary_dir *dir, const char *name,
					  struct ary_dir *folder, struct ary_file **out,
					  struct ary_error *err);
enum ary_status ary_posix_dir_space(struct ary_dir *dir, bool exact, uint64_t *free_bytes_out,
				    uint64_t *total_bytes_out, struct ary_error *err);

#endif
