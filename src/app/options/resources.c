/* SPDX-License-Identifier: MIT */
#include "app/options/resources.h"

#include <inttypes.h>

#include "base/memory/clients.h"
#include "base/memory/memory.h"
#include "env/cgroup.h"
#include "env/pages.h"
#include "env/resident.h"
#include "env/thread.h"

/* A smaller limit has no room for huge pages that are mostly unused. */
static const uint64_t HUGE_PAGES_LIMIT_BYTES_MIN = ARY_GIB;

/* An explicit option wins over the caps that it stands for. */
static unsigned explicit_options(const struct ary_config *config)
{
	const bool *is_set = config->is_set;

	return (is_set[ARY_OPTION_flight_bytes_max] ? ARY_MEMORY_OPTION_FLIGHT : 0U) |
	       (is_set[ARY_OPTION_queue_bytes_max] ? ARY_MEMORY_OPTION_QUEUE : 0U) |
	       (is_set[ARY_OPTION_connections_max] ? ARY_MEMORY_OPTION_CONNECTIONS : 0U) |
	       (is_set[ARY_OPTION_watchers_max] ? ARY_MEMORY_OPTION_WATCHERS : 0U) |
	       (is_set[ARY_OPTION_hot_bytes] ? ARY_MEMORY_OPTION_HOT : 0U) |
	       (*config->peers == '\0' ? ARY_MEMORY_OPTION_NO_PEERS : 0U);
}

static void log_choice(const struct ary_config *config, const struct ary_cgroup_limits *found)
{
	uint64_t limit = config->memory_bytes;

	if (limit == 0) {
		ary_diag(ARY_DIAG_INFO, "resources", "memory_bytes=none cpus=%" PRIu64,
			 found->cpus);
		return;
	}
	ary_diag(ARY_DIAG_INFO, "resources",
		 "memory_bytes=%" PRIu64 " cpus=%" PRIu64 " %s_bytes=%" PRIu64
		 " swap_bytes=%" PRIu64 " keys_bytes_max=%" PRIu64 " flight_bytes_max=%" PRIu64
		 " queue_bytes_max=%" PRIu64,
		 limit, found->cpus, found->is_confined ? "cgroup" : "host", found->memory_bytes,
		 found->swap_bytes, ary_budgets_keys_bytes(limit),
		 ary_memory_fit(ARY_MEMORY_BODIES, config->flight_bytes_max),
		 config->queue_bytes_max);
}

static bool opens_store(uint64_t command, const struct ary_config *config)
{
	size_t count;

	return (ary_options(&count)[ARY_OPTION_memory_bytes].commands & command) != 0 &&
	       !config->on_server;
}

void ary_resources_apply(uint64_t command, struct ary_config *config)
{
	struct ary_cgroup_limits found = {.cpus = UINT64_MAX};

	if (opens_store(command, config))
		found = ary_cgroup_read_limits("");
	found.cpus = ary_min_u64(found.cpus, ary_thread_cpu_count());
	config->follows_memory = config->memory_bytes == UINT64_MAX;
	if (config->follows_memory)
		config->memory_bytes = found.memory_bytes;
	if (config->threads == 0)
		config->threads = ary_budgets_loops(config->memory_bytes, (unsigned)found.cpus);
	ary_memory_set_limit(config->memory_bytes, explicit_options(config));
	if (config->memory_bytes > 0)
		ary_memory_set_kernel_limit(ary_max_u64(config->memory_bytes, found.memory_bytes));
	ary_clients_set_socket_bytes(found.socket_bytes);
	ary_pages_set_arenas(ary_budgets_arenas(config->memory_bytes, (unsigned)found.cpus));
	ary_pages_retain_freed(ary_memory_cap(ARY_MEMORY_FREED));
	/* The program that `run` executes would inherit this setting. */
	if (command != ARY_FOR_RUN && config->memory_bytes > 0 &&
	    config->memory_bytes < HUGE_PAGES_LIMIT_BYTES_MIN)
		ary_pages_forbid_huge();
	if (config->memory_bytes > 0)
		ary_pressure_set_system(ary_resident_open());
	log_choice(config, &found);
}

void ary_resources_change_limit(uint64_t limit_bytes)
{
	ary_memory_change_limit(limit_bytes);
	ary_memory_set_kernel_limit(limit_bytes);
	ary_pages_retain_freed(ary_memory_cap(ARY_MEMORY_FREED));
	if (limit_bytes < HUGE_PAGES_LIMIT_BYTES_MIN)
		ary_pages_forbid_huge();
}
