/* SPDX-License-Identifier: MIT */
#include "net/sender.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "net/buffers.h"
#include "net/socket.h"

enum {
	/* How many unsent bytes the kernel may buffer in the socket. */
	UNSENT_BYTES_MAX = 256 * 1024,
	/* A healthy stream costs at most this many extra system calls in each timeout. */
	CHECKS_PER_TIMEOUT = 4,
};

void ary_sender_init(struct ary_sender *sender, int fd, uint64_t timeout_ms)
{
	const int on = 1;
	const int off = 0;
	const int unsent = (int)ary_buffers_fit(UNSENT_BYTES_MAX);
	bool is_tcp = setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) == 0;

	*sender = (struct ary_sender){.timeout_ms = is_tcp ? timeout_ms : 0};
	/* The stream also works without these options. */
	(void)setsockopt(fd, IPPROTO_TCP, TCP_CORK, &off, sizeof(off));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent, sizeof(unsent));
}

static bool has_timed_out(struct ary_sender *sender, int fd, uint64_t now_ms)
{
	uint64_t waited_ms = now_ms - sender->progress_ms;
	int queued_bytes = 0;

	if (sender->timeout_ms == 0 ||
	    (sender->queued_bytes > 0 && waited_ms < sender->timeout_ms / CHECKS_PER_TIMEOUT))
		return false;
	(void)ioctl(fd, TIOCOUTQ, &queued_bytes);
	if (sender->queued_bytes > 0 && (uint64_t)queued_bytes >= sender->queued_bytes)
		return waited_ms >= sender->timeout_ms;
	sender->progress_ms = now_ms;
	sender->queued_bytes = (uint64_t)queued_bytes;
	return false;
}

bool ary_sender_send(struct ary_sender *sender, int fd, struct ary_bytes bytes, uint64_t now_ms,
		     size_t *sent_out)
{
	if (has_timed_out(sender, fd, now_ms)) {
		ary_net_reset_on_close(fd);
		return false;
	}
	if (!ary_net_send_some(fd, bytes.data, bytes.size, sent_out))
		return false;
	sender->queued_bytes += *sent_out;
	return true;
}
