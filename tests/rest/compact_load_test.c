/* SPDX-License-Identifier: MIT */
/* Promise: a store of which half is garbage is compacted under load: no request fails, and the
 * memory of the server does not grow with the data; where little is garbage, and in one segment,
 * the others are not rewritten.
 *
 * ARYAVARTH_LOAD_MIB sets the size of the store (48). With 2048 it took 3 minutes on two processors
 * and a virtual disk. VmRSS was 9.8 MB before the compaction, and at most 13.0 MB during it. */
/* Tier: tsan */
#include <jansson.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/http/load.h"
#include "lib/http/rest.h"
#include "lib/sanitizer.h"
#include "lib/settings.h"
#include "lib/test.h"

enum {
	VALUE_BYTES = 60000,
	HOT_KEYS = 20,
	WRITERS = 4,
	WRITES_BEFORE = 500,
	LOGS = 32,
	GROWTH_KIB_MAX = 64 * 1024,
	SAMPLE_MS = 5,
};

static size_t size_mib(void)
{
	return (size_t)number_from("ARYAVARTH_LOAD_MIB", 48);
}

/* What key NUMBER holds after VERSION writes of it. */
static void make_value(size_t number, size_t version, char out[VALUE_BYTES])
{
	memset(out, 'a' + (int)((number + version) % 26), VALUE_BYTES);
	snprintf(out, VALUE_BYTES, "%zu %zu", number, version);
	out[strlen(out)] = ' ';
}

static void put(struct rest *rest, const char *name, size_t number, size_t version)
{
	char value[VALUE_BYTES];
	char target[64];
	struct client_reply reply;

	snprintf(target, sizeof(target), "/keys/%s/%zu", name, number);
	make_value(number, version, value);
	long status = client_put(rest->client, target, value, sizeof(value), NULL, &reply);
	client_reply_release(&reply);
	assert_true(status == 201 || status == 204);
}

static void expect(struct rest *rest, const char *name, size_t number, size_t version)
{
	char value[VALUE_BYTES];
	char target[64];

	snprintf(target, sizeof(target), "/keys/%s/%zu", name, number);
	make_value(number, version, value);
	rest_expect_value(rest, target, value, sizeof(value));
}

/* The most memory that the server has had so far. */
static long peak_kib(const struct server *server)
{
	static const char what[] = "VmHWM:";
	char path[64];
	char line[256];
	long kib = -1;

	snprintf(path, sizeof(path), "/proc/%d/status", (int)server->pid);
	FILE *file = fopen(path, "r");
	assert_non_null(file);
	while (kib < 0 && fgets(line, sizeof(line), file) != NULL)
		if (strncmp(line, what, sizeof(what) - 1) == 0)
			kib = strtol(line + sizeof(what), NULL, 10);
	fclose(file);
	assert_true(kib > 0);
	return kib;
}

struct compaction {
	pthread_t thread;
	struct client *client;
	struct client_reply reply;
	atomic_bool done;
};

static void *compact(void *context)
{
	struct compaction *compaction = context;

	(void)client_ask(compaction->client, "POST", "/compact", NULL, &compaction->reply);
	atomic_store(&compaction->done, true);
	return NULL;
}

/* Compacts, and reads one of the KEYS after the other until that is done: *READS_OUT reads. Returns
 * the report. */
static json_t *compact_reading(struct rest *rest, size_t keys, size_t *reads_out)
{
	struct compaction compaction = {.client = client_create(rest->server->port)};
	size_t reads = 0;

	assert_true(keys > 0);
	assert_non_null(compaction.client);
	assert_int_equal(pthread_create(&compaction.thread, NULL, compact, &compaction), 0);
	do {
		expect(rest, "kept", reads++ % keys, 1);
		test_sleep_ms(SAMPLE_MS);
	} while (!atomic_load(&compaction.done));
	pthread_join(compaction.thread, NULL);
	assert_int_equal(compaction.reply.status, 200);
	json_t *report = json_loadb((const char *)compaction.reply.body, compaction.reply.body_size,
				    0, NULL);
	assert_non_null(report);
	client_reply_release(&compaction.reply);
	client_destroy(compaction.client);
	*reads_out = reads;
	return report;
}

static long long number(json_t *object, const char *name)
{
	json_t *member = json_object_get(object, name);

	assert_true(json_is_integer(member));
	return json_integer_value(member);
}

TEST(compaction_under_load_loses_no_write_and_uses_bounded_memory)
{
	size_t keys = size_mib() * 1024 * 1024 / VALUE_BYTES / 2;
	char rotate[64];
	const char *options[] = {rotate, "--compact-stale-bytes=0", NULL};
	size_t growth_max = size_mib() * 1024 / 3;

	snprintf(rotate, sizeof(rotate), "--rotate-bytes=%zuKiB", size_mib() * 1024 / LOGS);
	struct rest *rest = rest_start(options);
	/* Behind each value that is kept comes one that is not. */
	for (size_t i = 0; i < keys; i++) {
		put(rest, "kept", i, 1);
		put(rest, "hot", i % HOT_KEYS, i);
	}
	struct load *load = load_start(rest->server->port, WRITERS);
	load_await(load, WRITES_BEFORE);
	long kib_before = peak_kib(rest->server);
	size_t writes_before = load_acknowledged(load);
	size_t reads;
	/* What is read takes memory, too, which must not grow with the time that this needs. */
	json_t *report = compact_reading(rest, keys / 20, &reads);
	size_t writes = load_acknowledged(load) - writes_before;
	long growth = peak_kib(rest->server) - kib_before;
	assert_int_equal(load_failed(load), 0);
	/* Both went on beside the compaction. */
	assert_true(reads > 0 && writes > 0);
	print_message("%zu MiB: %lld of %lld bytes left, %lld written; memory %ld KiB before, "
		      "%ld more at most; %zu reads and %zu writes meanwhile\n",
		      size_mib(), number(report, "bytes_after"), number(report, "bytes_before"),
		      number(report, "written_bytes"), kib_before, growth, reads, writes);
	assert_true(number(report, "bytes_after") < number(report, "bytes_before") * 6 / 10);
	/* The address sanitizer keeps what was freed. */
	if (!SANITIZED)
		assert_in_range(growth, 0,
				growth_max < GROWTH_KIB_MAX ? growth_max : GROWTH_KIB_MAX);
	json_decref(report);
	load_stop(load);
	server_kill(rest->server);
	server_restart(rest->server);
	rest_reconnect(rest);
	load_check(load, rest->server->port);
	load_destroy(load);
	for (size_t i = 0; i < keys; i++)
		expect(rest, "kept", i, 1);
	rest_end(rest);
}

/* A hundredth of the store is garbage, all of it in one segment. That segment may be rewritten; the
 * others are left alone. */
TEST(compaction_skips_segments_without_garbage)
{
	size_t keys = size_mib() * 1024 * 1024 / VALUE_BYTES / 2;
	char rotate[64];
	const char *options[] = {rotate, "--compact-stale-bytes=0", "--compact-percent=25",
				 "--merge-bytes-max=1MiB", NULL};

	snprintf(rotate, sizeof(rotate), "--rotate-bytes=%zuKiB", size_mib() * 512 / LOGS);
	struct rest *rest = rest_start(options);
	for (size_t i = 0; i < keys; i++)
		put(rest, "kept", i, 1);
	for (size_t i = 0; i < keys / 100 + 1; i++)
		put(rest, "kept", keys / 2 + i, 2);
	size_t reads;
	json_t *report = compact_reading(rest, keys / 2, &reads);
	print_message("%zu MiB: %lld of %lld bytes selected, %lld written\n", size_mib() / 2,
		      number(report, "selected_bytes"), number(report, "bytes_before"),
		      number(report, "written_bytes"));
	assert_true(number(report, "selected_logs") <= 2);
	assert_true(number(report, "written_bytes") < number(report, "bytes_before") / 10);
	json_decref(report);
	for (size_t i = 0; i < keys; i++) {
		bool anew = i >= keys / 2 && i < keys / 2 + keys / 100 + 1;
		expect(rest, "kept", i, anew ? 2 : 1);
	}
	rest_end(rest);
}
