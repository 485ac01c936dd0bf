/* SPDX-License-Identifier: MIT */
/* Promise: after kill -9, every acknowledged write is there, deleted values stay deleted, and no
 * sequence number is used twice. Segments rotate, and a compaction runs nearly always.
 *
 * ARYAVARTH_KILLS sets the number of kills (8), and ARYAVARTH_SEED the random choices. */
/* Tier: tsan */
#include <dirent.h>
#include <limits.h>
#include <stdio.h>

#include "lib/http/load.h"
#include "lib/server_process.h"
#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/test.h"

enum {
	WRITERS = 8,
	VALUE_BYTES_MAX = 3000,
	KILLS_DEFAULT = 8,
	WRITES_MIN = 40, /* in each round */
	ROUNDS_MORE_MAX = 100,
};

/* Finds the lowest and the highest segment number. */
static void log_range(const struct server *server, unsigned long *low, unsigned long *high)
{
	char path[SERVER_PATH_BYTES + 8];
	struct dirent *entry;

	snprintf(path, sizeof(path), "%s/logs", server->store);
	DIR *dir = opendir(path);
	assert_non_null(dir);
	*low = ULONG_MAX;
	*high = 0;
	while ((entry = readdir(dir)) != NULL) {
		unsigned long number;
		if (sscanf(entry->d_name, "%lu.log", &number) != 1)
			continue;
		*low = number < *low ? number : *low;
		*high = number > *high ? number : *high;
	}
	closedir(dir);
}

TEST(kill_9_loses_no_acknowledged_write)
{
	static const char *const options[] = {"--rotate-bytes", "50000", "--compact-stale-bytes",
					      "100000", NULL};
	unsigned kills = (unsigned)number_from("ARYAVARTH_KILLS", sample_of(KILLS_DEFAULT));
	unsigned seed = (unsigned)number_from("ARYAVARTH_SEED", (uint64_t)test_now_ms());
	struct load *load = load_create(WRITERS, VALUE_BYTES_MAX, seed);
	struct sim_random random = {seed};
	unsigned long low = 0;
	unsigned long high = 0;

	print_message("ARYAVARTH_SEED=%u ARYAVARTH_KILLS=%u\n", seed, kills);
	struct server *server = server_start(options);
	/* On a slow host it takes more rounds until a compaction has ended. */
	for (unsigned i = 0; i < kills || (low == 0 && i < kills + ROUNDS_MORE_MAX); i++) {
		size_t before = load_acknowledged(load);
		load_go_on(load, server->port);
		test_sleep_ms(50 + (long)sim_draw(&random, 350));
		load_await(load, before + WRITES_MIN);
		server_kill(server);
		load_stop(load);
		server_restart(server);
		load_check(load, server->port);
		log_range(server, &low, &high);
	}
	assert_int_equal(load_refused(load), 0);
	print_message("%u kills, %zu writes acknowledged, 0 lost; logs up to %lu, merged up to "
		      "%lu\n",
		      kills, load_acknowledged(load), high, low);
	assert_true(load_acknowledged(load) > (size_t)kills * WRITERS);
	assert_true(high > 2);
	assert_true(low > 0);
	assert_int_equal(server_stop(server), 0);
	server_destroy(server);
	load_destroy(load);
}
