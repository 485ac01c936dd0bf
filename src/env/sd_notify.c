/* SPDX-License-Identifier: MIT */
#include "env/sd_notify.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum ary_status ary_sd_notify(const char *state, struct ary_error *err)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	const char *name = getenv("NOTIFY_SOCKET"); /* NOLINT(concurrency-mt-unsafe): nobody
						     * changes it */
	size_t size = name != NULL ? strlen(name) : 0;
	enum ary_status status = ARY_OK;
	int fd;

	if (size == 0)
		return ARY_OK;
	if ((*name != '/' && *name != '@') || size >= sizeof(address.sun_path))
		return ary_fail(err, ARY_INVALID, "NOTIFY_SOCKET is not the name of a socket");
	memcpy(address.sun_path, name, size);
	/* An abstract name, which is in no file system, begins with a zero byte. */
	if (*name == '@')
		address.sun_path[0] = '\0';
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0 ||
	    sendto(fd, state, strlen(state), MSG_NOSIGNAL, (const struct sockaddr *)&address,
		   (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size)) < 0)
		status =
			ary_fail_errno(err, errno, "cannot notify the service manager at %s", name);
	if (fd >= 0)
		(void)close(fd);
	return status;
}
