/* SPDX-License-Identifier: MIT */
#include "lib/http/service.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "base/check.h"
#include "base/diag.h"

enum {
	KEY_BYTES_MAX = 32,
	VALUE_BYTES_MAX = 1000,
	TARGET_BYTES_MAX = 200,
	HEADER_BYTES_MAX = 2000,
	HEADER_FIELDS_MAX = 24,
	CONNECTIONS_MAX = 4,
	TIMEOUT_MS = 600000,
};

static void open_store(struct service *service, const struct service_options *chosen)
{
	struct ary_store_options options;

	ary_store_options_default(&options);
	options.env = &service->sim.env;
	options.path = "store";
	options.create = true;
	options.key_bytes_max = KEY_BYTES_MAX;
	options.value_bytes_max = chosen->stored_bytes_max > 0 ? chosen->stored_bytes_max
							       : VALUE_BYTES_MAX;
	if (chosen->part_bytes > 0)
		options.part_bytes = chosen->part_bytes;
	ARY_CHECK(ary_store_open(&options, &service->store, NULL) == ARY_OK);
	service->replica = ary_replica_solo(service->store);
}

static void open_watchers(struct service *service, uint64_t watchers_max)
{
	const struct ary_watchers_options options = {
		.slots = ary_api_watchers(service->api),
		.flight_bytes = ary_api_flight_bytes(service->api),
		.reply_timeout_ms = TIMEOUT_MS,
	};

	if (watchers_max > 0)
		ARY_CHECK(ary_watchers_start(&options, &service->watchers, NULL) == ARY_OK);
}

static void open_api(struct service *service, const struct service_options *chosen)
{
	const struct ary_api_options options = {
		.env = &service->sim.env,
		.key_bytes_max = KEY_BYTES_MAX,
		.value_bytes_max = VALUE_BYTES_MAX,
		.target_bytes_max = TARGET_BYTES_MAX,
		.header_bytes_max = HEADER_BYTES_MAX,
		.header_fields_max = HEADER_FIELDS_MAX,
		.flight_bytes_max = chosen->flight_bytes_max,
		.watchers_max = chosen->watchers_max,
		.gzip_bytes_min = 1024,
		.version = "1.2.3",
	};

	service->api = ary_api_create(&options);
	ary_api_set_serving(service->api, service->replica);
}

static void open_loop(struct service *service, const struct service_options *chosen)
{
	struct ary_server_options server = {
		.loops = 1,
		.connections_max = chosen->connections_max > 0 ? chosen->connections_max
							       : CONNECTIONS_MAX,
		.cache_bytes_max = chosen->hot_bytes_max,
		.header_timeout_ms = TIMEOUT_MS,
		.body_timeout_ms = TIMEOUT_MS,
		.reply_timeout_ms = TIMEOUT_MS,
		.idle_timeout_ms = TIMEOUT_MS,
		.target_bytes_max = TARGET_BYTES_MAX,
		.header_bytes_max = HEADER_BYTES_MAX,
		.header_fields_max = HEADER_FIELDS_MAX,
		.key_bytes_max = KEY_BYTES_MAX,
	};
	char version[64];
	struct ary_loop_options options = {
		.server = &server,
		.api = service->api,
		.flight = &service->flight,
		.slots = &service->slots,
		.watchers = service->watchers,
		.connections_max = server.connections_max,
		.library_version = version,
	};

	(void)snprintf(version, sizeof(version), "%s%s", MHD_get_version(),
		       chosen->is_library_unknown ? ".1" : "");
	ARY_CHECK(ary_loop_create(&options, &service->loop, NULL) == ARY_OK);
}

void service_start(struct service *service, const struct service_options *options)
{
	ary_diag_set_level(ARY_DIAG_ERROR);
	memset(service, 0, sizeof(*service));
	sim_env_init_durable(&service->sim);
	open_store(service, options);
	open_api(service, options);
	open_watchers(service, options->watchers_max);
	ary_wait_group_init(&service->flight);
	ary_slots_init(&service->slots, options->slots);
	open_loop(service, options);
}

void service_stop(struct service *service)
{
	if (service->watchers != NULL)
		(void)ary_watchers_drain(service->watchers, SERVICE_TIMEOUT_MS);
	ary_loop_stop(service->loop);
	ary_watchers_stop(service->watchers);
	ARY_CHECK(ary_wait_group_wait(&service->flight, 0));
	ARY_CHECK(ary_budget_used(ary_api_flight_bytes(service->api)) == 0);
	ARY_CHECK(ary_budget_used(&service->slots.used) == 0);
	ary_slots_release(&service->slots);
	ary_wait_group_release(&service->flight);
	ary_api_destroy(service->api);
	ary_replica_close_gate(service->replica);
	ARY_CHECK(ary_replica_drain(service->replica, SERVICE_TIMEOUT_MS) == ARY_OK);
	ARY_CHECK(ary_store_close(service->store, NULL) == ARY_OK);
	ary_replica_destroy(service->replica);
	sim_env_release(&service->sim);
}

int service_connect(struct service *service)
{
	int ends[2];

	ARY_CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) == 0);
	ARY_CHECK(ary_loop_take(service->loop, ends[0]));
	return ends[1];
}
