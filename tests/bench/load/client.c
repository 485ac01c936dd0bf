/* SPDX-License-Identifier: MIT */
/* The closed loop of the load generator, on one thread: each connection sends its next request when
 * it has checked the reply to the last one. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "bench/load/connection.h"

enum { LATENCY_US_MAX = 2000000 };

struct client {
	const struct load_protocol *protocol;
	bool is_fill;
	int epoll_fd;
	uint64_t end_us;
	uint64_t sent, answered;
	uint32_t *histogram; /* replies by their latency in microseconds */
};

static void send_next(struct client *client, struct load_connection *connection)
{
	struct load_exchange *exchange = &connection->exchange;

	if (client->is_fill ? client->sent == load_settings.keys : load_now_us() >= client->end_us)
		return;
	if (client->is_fill) {
		exchange->key = load_scatter(client->sent);
		exchange->is_write = load_settings.writes > 0;
	} else {
		load_draw(exchange);
	}
	if (load_settings.pause_us > 0)
		usleep((useconds_t)load_settings.pause_us);
	client->sent++;
	load_send(connection, client->protocol);
}

static void on_readable(struct client *client, struct load_connection *connection)
{
	uint64_t latency_us;

	if (!load_receive(connection, client->protocol))
		return;
	latency_us = load_now_us() - connection->sent_us;
	client->histogram[latency_us < LATENCY_US_MAX ? latency_us : LATENCY_US_MAX]++;
	client->answered++;
	send_next(client, connection);
}

static unsigned percentile_us(const struct client *client, unsigned percent)
{
	uint64_t seen = client->histogram[0];
	unsigned us = 0;

	while (seen * 100 < client->answered * percent)
		seen += client->histogram[++us];
	return us;
}

void load_run(bool is_fill)
{
	struct client client = {.protocol = load_find_protocol(), .is_fill = is_fill};
	struct load_connection *connections =
		load_alloc(load_settings.connections * sizeof(*connections));
	struct epoll_event events[LOAD_EVENTS_MAX];
	uint64_t begin_us;

	client.histogram = load_alloc((LATENCY_US_MAX + 1) * sizeof(*client.histogram));
	client.epoll_fd = load_epoll_create();
	for (size_t i = 0; i < load_settings.connections; i++)
		load_connect(&connections[i], client.epoll_fd);
	begin_us = load_now_us();
	client.end_us = begin_us + load_settings.ms * 1000;
	for (size_t i = 0; i < load_settings.connections; i++)
		send_next(&client, &connections[i]);
	while (client.answered < client.sent) {
		int ready = load_wait(client.epoll_fd, 0, events);

		for (int i = 0; i < ready; i++)
			on_readable(&client, events[i].data.ptr);
	}
	printf("%" PRIu64 " %" PRIu64 " %u %u\n", client.answered, load_now_us() - begin_us,
	       percentile_us(&client, 50), percentile_us(&client, 99));
	for (size_t i = 0; i < load_settings.connections; i++)
		load_disconnect(&connections[i]);
	close(client.epoll_fd);
	free(connections);
	free(client.histogram);
}
