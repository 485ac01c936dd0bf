/* SPDX-License-Identifier: MIT */
#include "env/appender.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "env/posix_private.h"

/* PAGE_BYTES: a kill or a full disk cuts a write only at a multiple of this offset. */
enum { PAGE_BYTES = 4096, LINKS_MAX = 40, NEW_FILE_MODE = 0640 };

struct ary_appender {
	const char *path;
	size_t bytes_max;
	int dir;		 /* O_PATH: the directory of the file, after all links */
	char name[NAME_MAX + 1]; /* of the file in `dir` */
	int fd;			 /* -1: the file is missing */
	struct ary_buf text;
};

static enum ary_status fail(const struct ary_appender *appender, const char *verb,
			    struct ary_error *err)
{
	return ary_fail_errno(err, errno, "cannot %s %s", verb, appender->path);
}

/* ---- Finding the file ---- */

/* Decides whether `name` may be a link. */
static enum ary_status check_link(const struct ary_appender *appender, struct ary_error *err)
{
	struct stat dir;

	if (fstat(appender->dir, &dir) != 0)
		return fail(appender, "open", err);
	if (geteuid() != 0 || (dir.st_uid == 0 && (dir.st_mode & (S_IWGRP | S_IWOTH)) == 0))
		return ARY_OK;
	return ary_fail(err, ARY_DENIED,
			"%s: '%s' is a link in a directory that another user can change, so root "
			"does not follow it; name the file itself, or run the command as that user",
			appender->path, appender->name);
}

/* Makes NAME, which is no link, the new `dir`. False: see errno. */
static bool enter(struct ary_appender *appender, const char *name)
{
	int dir = openat(appender->dir, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	if (dir < 0)
		return false;
	if (appender->dir >= 0)
		(void)close(appender->dir);
	appender->dir = dir;
	return true;
}

/* Moves the first name of PATH to `name`. PATH is then empty, or begins with a slash. False: see
 * errno. */
static bool take_name(struct ary_appender *appender, char *path)
{
	const char *name = path + strspn(path, "/");
	size_t size = strcspn(name, "/");

	errno = size == 0 ? EISDIR : ENAMETOOLONG;
	if (size == 0 || size > NAME_MAX)
		return false;
	memcpy(appender->name, name, size);
	appender->name[size] = '\0';
	memmove(path, name + size, strlen(name + size) + 1);
	return true;
}

/* Puts the SIZE bytes of TARGET before PATH. Goes to the root if they begin with a slash. False:
 * see errno. */
static bool prepend(struct ary_appender *appender, const char *target, size_t size,
		    char path[PATH_MAX])
{
	errno = ENAMETOOLONG;
	if (size + strlen(path) >= PATH_MAX)
		return false;
	memmove(path + size, path, strlen(path) + 1);
	memcpy(path, target, size);
	return path[0] != '/' || enter(appender, "/");
}

/* Sets `dir` and `name`. Resolves the path name by name, so that no link can appear between its
 * check and its use (TOCTOU). */
static enum ary_status resolve(struct ary_appender *appender, struct ary_error *err)
{
	char rest[PATH_MAX] = "", target[PATH_MAX];
	bool is_ok = (appender->path[0] == '/' || enter(appender, ".")) &&
		     prepend(appender, appender->path, strlen(appender->path), rest);

	for (unsigned links = 0; is_ok && take_name(appender, rest);) {
		ssize_t size = readlinkat(appender->dir, appender->name, target, sizeof(target));
		enum ary_status status = size < 0 ? ARY_OK : check_link(appender, err);

		if (status != ARY_OK || (size < 0 && rest[0] == '\0'))
			return status;
		errno = ELOOP;
		is_ok = size < 0 ? enter(appender, appender->name)
				 : ++links <= LINKS_MAX &&
					   prepend(appender, target, (size_t)size, rest);
	}
	return fail(appender, "open", err);
}

/* Checks that `name` still stands for the open file, and that the file may be written. */
static enum ary_status check_name(const struct ary_appender *appender, struct ary_error *err)
{
	struct stat file;

	if (ary_posix_stat(appender->fd, &file) != 0)
		return fail(appender, "open", err);
	const nlink_t names = ary_posix_count_names(appender->dir, appender->name, &file);
	if (names == 0)
		return ary_fail(err, ARY_EXISTS, "another program has replaced %s", appender->path);
	return names > 1 ? check_link(appender, err) : ARY_OK;
}

/* ---- Reading ---- */

static enum ary_status fail_too_large(const struct ary_appender *appender, struct ary_error *err)
{
	return ary_fail(err, ARY_TOO_LARGE, "%s may have at most %zu bytes", appender->path,
			appender->bytes_max);
}

static enum ary_status read_text(struct ary_appender *appender, struct ary_error *err)
{
	uint8_t page[PAGE_BYTES];
	unsigned tries = 0;

	while (appender->text.size <= appender->bytes_max) {
		ssize_t size = read(appender->fd, page, sizeof(page));

		if (size == 0)
			return ARY_OK;
		if (size < 0 && !ary_posix_retry(&tries))
			return fail(appender, "read", err);
		if (size > 0 &&
		    !ary_buf_append(&appender->text, (struct ary_bytes){page, (size_t)size}))
			return ary_fail(err, ARY_NO_MEMORY, "no memory for %s", appender->path);
	}
	return fail_too_large(appender, err);
}

static enum ary_status open_file(struct ary_appender *appender, struct ary_error *err)
{
	struct stat file, output;
	enum ary_status status;
	unsigned tries = 0;

	appender->fd = openat(appender->dir, appender->name,
			      O_RDWR | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	if (appender->fd < 0 && errno == ENOENT)
		return ARY_OK;
	if (appender->fd < 0 || fstat(appender->fd, &file) != 0)
		return fail(appender, "open", err);
	if (!S_ISREG(file.st_mode))
		return ary_fail(err, ARY_INVALID, "%s is not a regular file", appender->path);
	if (fstat(STDOUT_FILENO, &output) == 0 && ary_posix_is_same_file(&file, &output))
		return ary_fail(err, ARY_INVALID,
				"standard output goes to %s too; send it to another file",
				appender->path);
	while (flock(appender->fd, LOCK_EX) != 0) {
		if (!ary_posix_retry(&tries))
			return fail(appender, "lock", err);
	}
	status = check_name(appender, err);
	return status == ARY_OK ? read_text(appender, err) : status;
}

enum ary_status ary_appender_open(const char *path, size_t bytes_max, struct ary_appender **out,
				  struct ary_error *err)
{
	struct ary_appender *appender = ARY_NEW(struct ary_appender);
	enum ary_status status;

	*appender = (struct ary_appender){.path = path,
					  .bytes_max = bytes_max,
					  .dir = AT_FDCWD,
					  .fd = -1};
	status = resolve(appender, err);
	if (status == ARY_OK)
		status = open_file(appender, err);
	if (status == ARY_OK)
		*out = appender;
	else
		ary_appender_close(appender);
	return status;
}

struct ary_bytes ary_appender_text(const struct ary_appender *appender)
{
	return ary_buf_view(&appender->text);
}

void ary_appender_close(struct ary_appender *appender)
{
	if (appender == NULL)
		return;
	if (appender->fd >= 0)
		(void)close(appender->fd);
	if (appender->dir >= 0)
		(void)close(appender->dir);
	ary_buf_release(&appender->text);
	free(appender);
}

/* ---- Writing ---- */

/* False: see errno. */
static bool write_and_sync(int fd, struct ary_bytes bytes)
{
	unsigned tries = 0;

	while (bytes.size > 0) {
		ssize_t size = write(fd, bytes.data, bytes.size);

		if (size < 0 && !ary_posix_retry(&tries))
			return false;
		bytes = ary_bytes_skip(bytes, size < 0 ? 0 : (size_t)size);
	}
	return fsync(fd) == 0;
}

/* Gives the new file its owner and mode. False: see errno. */
static bool set_access(const struct ary_appender *appender)
{
	struct stat dir;

	return (geteuid() != 0 || (fstat(appender->dir, &dir) == 0 &&
				   fchown(appender->fd, dir.st_uid, dir.st_gid) == 0)) &&
	       fchmod(appender->fd, NEW_FILE_MODE) == 0;
}

/* The file gets its name only when it is complete. Unlike a rename, a link replaces no file. */
static enum ary_status create(struct ary_appender *appender, struct ary_bytes bytes,
			      struct ary_error *err)
{
	char temporary[sizeof(".aryavarth-") + 2 * sizeof(uint64_t)];
	uint64_t id;
	enum ary_status status = ary_random(ary_env_posix(), &id, sizeof(id), err);

	if (status != ARY_OK)
		return status;
	(void)snprintf(temporary, sizeof(temporary), ".aryavarth-%016" PRIx64, id);
	appender->fd =
		openat(appender->dir, temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (appender->fd < 0)
		return fail(appender, "create", err);
	/* The lock makes other appenders wait until the file has one name, and that is durable. */
	if (flock(appender->fd, LOCK_EX) != 0 || !set_access(appender) ||
	    !write_and_sync(appender->fd, bytes) ||
	    linkat(appender->dir, temporary, appender->dir, appender->name, 0) != 0)
		status = fail(appender, "create", err);
	(void)unlinkat(appender->dir, temporary, 0);
	if (status != ARY_OK)
		return status;
	status = ary_posix_sync_directory(appender->dir, ".", "of the new file", err);
	if (status == ARY_OK)
		return ARY_OK;
	(void)unlinkat(appender->dir, appender->name, 0);
	return ary_error_wrap(err, status, "%s", appender->path);
}

static enum ary_status append(const struct ary_appender *appender, struct ary_bytes bytes,
			      struct ary_error *err)
{
	enum ary_status status;

	/* An editor that saves by a rename takes no lock. */
	if (write_and_sync(appender->fd, bytes))
		return check_name(appender, err);
	status = fail(appender, "write to", err);
	if (ftruncate(appender->fd, (off_t)appender->text.size) != 0)
		return ary_error_wrap(err, status, "check the end of the file");
	(void)fsync(appender->fd);
	return status;
}

/* Appends to OUT the bytes that add LINES to TEXT. Blank lines keep LINES within one page, or each
 * line if they are longer. False: no memory. */
static bool lay_out(struct ary_bytes text, struct ary_bytes lines, struct ary_buf *out)
{
	bool fits = text.size == 0 || text.data[text.size - 1] == '\n' ||
		    ary_buf_append(out, ary_bytes_of("\n"));

	while (fits && lines.size > 0) {
		size_t room = PAGE_BYTES - (text.size + out->size) % PAGE_BYTES;
		struct ary_bytes chunk = lines, rest;

		if (lines.size > PAGE_BYTES) {
			(void)ary_bytes_cut(lines, '\n', &rest);
			chunk.size -= rest.size;
		}
		if (chunk.size > room && room < PAGE_BYTES)
			fits = ary_buf_printf(out, "%*s", (int)room, "\n");
		fits = fits && ary_buf_append(out, chunk);
		lines = ary_bytes_skip(lines, chunk.size);
	}
	return fits;
}

enum ary_status ary_appender_commit(struct ary_appender *appender, struct ary_bytes lines,
				    struct ary_error *err)
{
	struct ary_buf bytes = {0};
	enum ary_status status;

	if (!lay_out(ary_appender_text(appender), lines, &bytes))
		status = ary_fail(err, ARY_NO_MEMORY, "no memory for %s", appender->path);
	else if (appender->text.size + bytes.size > appender->bytes_max)
		status = fail_too_large(appender, err);
	else if (appender->fd < 0)
		status = create(appender, ary_buf_view(&bytes), err);
	else
		status = append(appender, ary_buf_view(&bytes), err);
	ary_buf_release(&bytes);
	return status;
}
