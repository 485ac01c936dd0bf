/* SPDX-License-Identifier: MIT */
#include "net/client_address.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "env/env.h"

/* Terminates the client's address within the abstract socket name that ary_client_address_attach
 * builds. */
static const char mark = '#';

union name {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
	struct sockaddr_un pair;
};

/* Writes V6 to OUT. An IPv4-mapped address, as on a dual-stack socket, is written as IPv4. */
static void write_v6(const struct in6_addr *v6, char out[ARY_CLIENT_ADDRESS_BYTES])
{
	if (IN6_IS_ADDR_V4MAPPED(v6))
		(void)inet_ntop(AF_INET, v6->s6_addr + 12, out, ARY_CLIENT_ADDRESS_BYTES);
	else
		(void)inet_ntop(AF_INET6, v6, out, ARY_CLIENT_ADDRESS_BYTES);
}

/* As ary_client_address_get, but ignores X-Forwarded-For. */
static void find_peer(int fd, char out[ARY_CLIENT_ADDRESS_BYTES])
{
	union name name = {.any = {.sa_family = AF_UNSPEC}};
	socklen_t size = sizeof(name);

	out[0] = '\0';
	if (getpeername(fd, &name.any, &size) != 0)
		return;
	if (name.any.sa_family == AF_INET) {
		(void)inet_ntop(AF_INET, &name.v4.sin_addr, out, ARY_CLIENT_ADDRESS_BYTES);
	} else if (name.any.sa_family == AF_INET6) {
		write_v6(&name.v6.sin6_addr, out);
	} else if (name.any.sa_family == AF_UNIX && size > offsetof(struct sockaddr_un, sun_path)) {
		const char *text = name.pair.sun_path + 1;
		const char *end = memchr(text, mark, ARY_CLIENT_ADDRESS_BYTES);

		if (end != NULL)
			snprintf(out, ARY_CLIENT_ADDRESS_BYTES, "%.*s", (int)(end - text), text);
	}
}

static bool is_loopback(const char *address)
{
	return strncmp(address, "127.", 4) == 0 || strcmp(address, "::1") == 0;
}

/* Overwrites OUT with the last address in FIELD, the value of X-Forwarded-For. Leaves OUT unchanged
 * if FIELD does not end with an address. */
static void read_forwarded(struct ary_bytes field, char out[ARY_CLIENT_ADDRESS_BYTES])
{
	char text[ARY_CLIENT_ADDRESS_BYTES];
	struct in6_addr v6;
	struct in_addr v4;

	field = ary_bytes_trim(field);
	size_t start = field.size;
	while (start > 0 && field.data[start - 1] != ',' && field.data[start - 1] != ' ')
		start--;
	if (field.size - start >= sizeof(text))
		return;
	memcpy(text, field.data + start, field.size - start);
	text[field.size - start] = '\0';
	if (inet_pton(AF_INET, text, &v4) == 1)
		(void)inet_ntop(AF_INET, &v4, out, ARY_CLIENT_ADDRESS_BYTES);
	else if (inet_pton(AF_INET6, text, &v6) == 1)
		write_v6(&v6, out);
}

void ary_client_address_get(int fd, struct ary_bytes forwarded, char out[ARY_CLIENT_ADDRESS_BYTES])
{
	find_peer(fd, out);
	if (forwarded.size > 0 && is_loopback(out))
		read_forwarded(forwarded, out);
}

/* Binds PAIR_FD, which has no name yet, to an abstract Unix socket name that begins with the
 * client's address. The descriptor and the time are appended, because names must be unique among
 * threads and processes. If bind fails, the client's address stays unknown. */
void ary_client_address_attach(int pair_fd, int client_fd)
{
	union name name = {.pair = {.sun_family = AF_UNIX}};
	size_t room = sizeof(name.pair.sun_path) - 1;
	char client[ARY_CLIENT_ADDRESS_BYTES];
	int size;

	find_peer(client_fd, client);
	size = snprintf(name.pair.sun_path + 1, room, "%s%c%d-%" PRIx64, client, mark, pair_fd,
			ary_monotonic_ns(ary_env_posix()));
	(void)bind(pair_fd, &name.any,
		   (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)size));
}
