/* SPDX-License-Identifier: MIT */
/* Promise: the service manager gets each state as one message, and nobody gets one if there is no
 * service manager. */
/* Tier: asan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "env/sd_notify.h"
#include "lib/test.h"
#include "lib/tmpdir.h"

/* Listens as a service manager does. NAME is as in NOTIFY_SOCKET. */
static int listen_at(const char *name)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	size_t size = strlen(name);
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	assert_true(fd >= 0 && size < sizeof(address.sun_path));
	memcpy(address.sun_path, name, size);
	if (*name == '@')
		address.sun_path[0] = '\0';
	assert_int_equal(bind(fd, (struct sockaddr *)&address,
			      (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size)),
			 0);
	assert_int_equal(setenv("NOTIFY_SOCKET", name, 1), 0);
	return fd;
}

static void expect_message(int fd, const char *wanted)
{
	char got[64];
	ssize_t size = recv(fd, got, sizeof(got) - 1, MSG_DONTWAIT);

	assert_true(size >= 0);
	got[size] = '\0';
	assert_string_equal(got, wanted);
}

TEST(each_state_is_sent_as_one_datagram)
{
	struct tmpdir dir;
	char names[2][TMPDIR_PATH_BYTES + 8];

	tmpdir_create(&dir);
	(void)snprintf(names[0], sizeof(names[0]), "%s/notify", dir.path);
	(void)snprintf(names[1], sizeof(names[1]), "@aryavarth-test-%d", (int)getpid());
	for (int i = 0; i < 2; i++) {
		int fd = listen_at(names[i]);

		assert_int_equal(ary_sd_notify("READY=1", NULL), ARY_OK);
		assert_int_equal(ary_sd_notify("STOPPING=1", NULL), ARY_OK);
		expect_message(fd, "READY=1");
		expect_message(fd, "STOPPING=1");
		assert_int_equal(close(fd), 0);
	}
	tmpdir_remove(&dir);
}

TEST(unset_socket_is_ignored_and_a_bad_socket_is_an_error)
{
	struct ary_error err;

	assert_int_equal(unsetenv("NOTIFY_SOCKET"), 0);
	assert_int_equal(ary_sd_notify("READY=1", &err), ARY_OK);
	assert_int_equal(setenv("NOTIFY_SOCKET", "", 1), 0);
	assert_int_equal(ary_sd_notify("READY=1", &err), ARY_OK);
	assert_int_equal(setenv("NOTIFY_SOCKET", "relative", 1), 0);
	assert_int_equal(ary_sd_notify("READY=1", &err), ARY_INVALID);
	assert_int_equal(setenv("NOTIFY_SOCKET", "/nobody/is/here", 1), 0);
	assert_int_not_equal(ary_sd_notify("READY=1", &err), ARY_OK);
}
