/* SPDX-License-Identifier: MIT */
#include "env/input.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"

struct ary_input {
	int fd;
	char *path;    /* for error texts */
	uint64_t left; /* bytes that may still be read */
};

bool ary_is_terminal(int fd)
{
	return isatty(fd) == 1;
}

bool ary_has_terminal(void)
{
	int fd = open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);

	return fd >= 0 && close(fd) == 0;
}

bool ary_is_broken_pipe(int fd)
{
	struct pollfd entry = {.fd = fd};

	return poll(&entry, 1, 0) == 1 && (entry.revents & POLLERR) != 0;
}

int ary_output_error(int fd)
{
	int copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);

	return copy < 0 || close(copy) == 0 || errno == EINTR ? 0 : errno;
}

void ary_standard_streams_secure(void)
{
	/* The substitutes for closed standard streams stay open as long as the process runs. */
	static int substitutes[3];

	for (int fd = 0; fd <= 2; fd++) {
		if (fcntl(fd, F_GETFD) != -1 || errno != EBADF)
			continue;
		/* The new file gets number FD, because all lower numbers are in use now. */
		substitutes[fd] = open("/dev/null", fd == 0 ? O_WRONLY : O_RDONLY);
		ARY_CHECK(substitutes[fd] == fd);
	}
}

static bool is_standard(const char *path)
{
	return strcmp(path, "-") == 0;
}

bool ary_input_exists(const char *path)
{
	struct stat status;

	return lstat(path, &status) == 0;
}

bool ary_input_repeatable(const char *path, uint64_t *bytes_out)
{
	struct stat status;

	*bytes_out = 0;
	if (is_standard(path))
		return false;
	if (stat(path, &status) != 0)
		return true;
	if (S_ISREG(status.st_mode))
		*bytes_out = (uint64_t)status.st_size;
	return S_ISREG(status.st_mode) || S_ISDIR(status.st_mode);
}

char *ary_input_resolve(const char *path)
{
	struct stat status;
	bool is_link = lstat(path, &status) == 0 && S_ISLNK(status.st_mode);
	char *target = is_link ? realpath(path, NULL) : NULL;

	return target != NULL ? target : ary_strdup(path);
}

/* Opens PATH, which is not standard input. */
static enum ary_status open_path(const char *path, int *fd_out, struct ary_error *err)
{
	int fd;

	do {
		fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
	} while (fd < 0 && errno == EINTR);
	if (fd < 0)
		return ary_fail_errno(err, errno, "cannot open %s", path);
	*fd_out = fd;
	return ARY_OK;
}

/* How many bytes there are to read from FD. */
static enum ary_status measure(int fd, const char *path, uint64_t *out, struct ary_error *err)
{
	struct stat status;

	if (fstat(fd, &status) != 0)
		return ary_fail_errno(err, errno, "cannot stat %s", path);
	if (S_ISDIR(status.st_mode))
		return ary_fail(err, ARY_IO, "%s is a directory", path);
	/* Do not limit standard input by its file's size: reading may begin in the middle of that
	 * file. The files of /proc claim to be empty. */
	*out = S_ISREG(status.st_mode) && status.st_size > 0 && !is_standard(path)
		       ? (uint64_t)status.st_size
		       : UINT64_MAX;
	return ARY_OK;
}

enum ary_status ary_input_open(const char *path, struct ary_input **out, struct ary_error *err)
{
	uint64_t left = 0;
	int fd = STDIN_FILENO;
	enum ary_status status = is_standard(path) ? ARY_OK : open_path(path, &fd, err);

	if (status != ARY_OK)
		return status;
	status = measure(fd, path, &left, err);
	if (status != ARY_OK) {
		if (fd != STDIN_FILENO)
			(void)close(fd);
		return status;
	}
	struct ary_input *input = ARY_NEW(struct ary_input);
	input->fd = fd;
	input->path = ary_strdup(is_standard(path) ? "standard input" : path);
	input->left = left;
	*out = input;
	return ARY_OK;
}

enum ary_status ary_input_read(struct ary_input *input, void *data, size_t size, size_t *got_out,
			       struct ary_error *err)
{
	size_t wanted = size < input->left ? size : (size_t)input->left;
	ssize_t got;

	do {
		got = read(input->fd, data, wanted);
	} while (got < 0 && errno == EINTR);
	if (got < 0)
		return ary_fail_errno(err, errno, "cannot read %s", input->path);
	if (input->left != UINT64_MAX)
		input->left -= (uint64_t)got;
	*got_out = (size_t)got;
	return ARY_OK;
}

static enum ary_status read_rest(struct ary_input *input, size_t bytes_max, struct ary_buf *out,
				 struct ary_error *err)
{
	enum { BLOCK_BYTES = 16 * 1024 };
	size_t got = 0;

	do {
		if (out->size > bytes_max)
			return ary_fail(err, ARY_TOO_LARGE, "%s has more than %zu bytes",
					input->path, bytes_max);
		if (out->size == out->capacity && !ary_buf_reserve(out, BLOCK_BYTES))
			return ary_fail(err, ARY_NO_MEMORY, "no memory for %s", input->path);
		size_t room = (size_t)ary_min_u64(out->capacity - out->size, BLOCK_BYTES);
		enum ary_status status =
			ary_input_read(input, out->data + out->size, room, &got, err);
		if (status != ARY_OK)
			return status;
		out->size += got;
	} while (got > 0);
	return ARY_OK;
}

enum ary_status ary_input_read_all(const char *path, size_t bytes_max, struct ary_buf *out,
				   struct ary_error *err)
{
	struct ary_input *input;
	enum ary_status status = ary_input_open(path, &input, err);

	if (status != ARY_OK)
		return status;
	status = read_rest(input, bytes_max, out, err);
	ary_input_close(input);
	return status;
}

bool ary_input_has_more(const struct ary_input *input, int wait_ms)
{
	struct pollfd entry = {.fd = input->fd, .events = POLLIN};
	int ready;

	do {
		ready = poll(&entry, 1, wait_ms);
	} while (ready < 0 && errno == EINTR);
	return ready != 0;
}

void ary_input_close(struct ary_input *input)
{
	if (input == NULL)
		return;
	if (input->fd != STDIN_FILENO)
		(void)close(input->fd);
	free(input->path);
	free(input);
}
