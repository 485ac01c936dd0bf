/* SPDX-License-Identifier: MIT */
/* Promise: no event loop waits for the disk. A request whose value is not in the page cache gets
 * the reply that it would get otherwise, and other requests are served while it waits.
 *
 * The page cache here never keeps what was read, and the disk answers when the test lets it. */
/* Tier: tsan */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "api/auth/tokens.h"
#include "lib/http/service.h"
#include "lib/test.h"

enum { TURN_MS = 2, REPLY_BYTES = 16384, PART_BYTES = 100, CLIENTS_MAX = 48 };

static struct service service;
static char reply[REPLY_BYTES];
static size_t reply_size;

/* ---- The disk ---- */

static struct {
	pthread_t loop;		    /* the thread of the test turns the loop */
	_Atomic uint64_t warm_from; /* the page cache has the log from this offset on, */
	_Atomic uint64_t warm_to;   /* up to this one */
	atomic_uint loop_reads;	    /* blocking reads by an event loop */
	atomic_uint reads;	    /* by reader threads, begun so far */
	struct ary_mutex lock;
	struct ary_cond changed;
	bool is_held;
} disk;

static bool has(void *context, uint64_t offset, size_t size)
{
	(void)context;
	return offset >= disk.warm_from && offset + size <= disk.warm_to;
}

static void on_blocking_read(void *context)
{
	char name[16] = "";

	(void)context;
	(void)pthread_getname_np(pthread_self(), name, sizeof(name));
	if (pthread_equal(pthread_self(), disk.loop) || strcmp(name, "watchers") == 0)
		disk.loop_reads++;
	if (strcmp(name, "reader") != 0)
		return;
	disk.reads++;
	ary_mutex_lock(&disk.lock);
	while (disk.is_held)
		ary_cond_wait(&disk.changed, &disk.lock);
	ary_mutex_unlock(&disk.lock);
}

static void hold_disk(bool is_held)
{
	ary_mutex_lock(&disk.lock);
	disk.is_held = is_held;
	ary_cond_broadcast(&disk.changed);
	ary_mutex_unlock(&disk.lock);
}

static struct ary_stats stats(void)
{
	struct ary_stats now;

	ary_store_stats(service.store, &now);
	return now;
}

/* What was written so far is cold, and later writes are warm. */
static void evict(void)
{
	disk.warm_from = stats().log_bytes;
	disk.warm_to = UINT64_MAX;
}

static int setup(void **state)
{
	static const struct sim_cache cache = {has, on_blocking_read, NULL};
	const struct service_options options = {.slots = CLIENTS_MAX,
						.connections_max = CLIENTS_MAX,
						.flight_bytes_max = 64 << 20,
						.watchers_max = CLIENTS_MAX,
						.part_bytes = PART_BYTES};

	(void)state;
	disk.loop = pthread_self();
	disk.warm_from = disk.warm_to = 0;
	disk.loop_reads = disk.reads = 0;
	ary_mutex_init(&disk.lock);
	ary_cond_init(&disk.changed);
	service_start(&service, &options);
	service.sim.cache = &cache;
	return 0;
}

/* ---- Clients ---- */

/* Turns the loop until CONDITION holds. */
#define AWAIT(condition) \
	for (time_t end = time(NULL) + SERVICE_TIMEOUT_MS / 1000; !(condition); \
	     ary_loop_turn(service.loop, TURN_MS)) \
	assert_true(time(NULL) < end)

static int teardown(void **state)
{
	(void)state;
	hold_disk(false);
	AWAIT(ary_budget_used(&service.slots.used) == 0);
	service.sim.cache = NULL;
	service_stop(&service);
	ary_cond_release(&disk.changed);
	ary_mutex_release(&disk.lock);
	assert_int_equal(disk.loop_reads, 0);
	return 0;
}

EACH(setup, teardown);

/* Sends a request, and returns its connection. HEADERS are whole lines. */
static int begin(const char *request, const char *headers, const char *body)
{
	char text[2048];
	int fd = service_connect(&service);
	int size = snprintf(text, sizeof(text),
			    "%s HTTP/1.0\r\nHost: h\r\n%sContent-Length: %zu\r\n\r\n%s", request,
			    headers, strlen(body), body);

	assert_int_equal(send(fd, text, (size_t)size, MSG_NOSIGNAL), size);
	return fd;
}

/* Adds what has come to `reply`. False: the connection has ended. */
static bool receive(int fd)
{
	ssize_t got = recv(fd, reply + reply_size, sizeof(reply) - 1 - reply_size, 0);

	reply_size += got > 0 ? (size_t)got : 0;
	reply[reply_size] = '\0';
	return got != 0;
}

/* Takes the reply on FD, which must have STATUS and contain TEXT. */
static void finish(int fd, int status, const char *text)
{
	reply_size = 0;
	AWAIT(!receive(fd));
	assert_int_equal(close(fd), 0);
	if (strtol(reply + strlen("HTTP/1.1"), NULL, 10) != status || strstr(reply, text) == NULL)
		fail_msg("expected %d with '%s', and got %s", status, text, reply);
}

/* Reads the stream on FD until TEXT has come. */
static void follow(int fd, const char *text)
{
	reply_size = 0;
	AWAIT(receive(fd) && strstr(reply, text) != NULL);
}

static void put(const char *request, const char *body)
{
	finish(begin(request, "", body), 201, "");
}

/* Returns the connection of a request whose read the disk holds. */
static int park(const char *request, const char *headers)
{
	unsigned before = disk.reads;

	hold_disk(true);
	int fd = begin(request, headers, "");
	AWAIT(disk.reads > before);
	return fd;
}

static const char *large_value(void)
{
	static char value[9 * PART_BYTES + 1];

	for (size_t i = 0; i + 1 < sizeof(value); i++)
		value[i] = (char)('a' + i % 23);
	return value;
}

/* ---- Tests ---- */

#define OLD_DATE "If-Unmodified-Since: Thu, 01 Jan 2015 00:00:00 GMT\r\n"

TEST(uncached_values_are_read_on_reader_threads_and_not_on_the_event_loop)
{
	const char *large = large_value();
	const struct {
		const char *request, *headers, *body;
		int status;
		const char *text;
	} rows[] = {
		{"GET /keys/a", "", "", 200, "\r\n\r\nvalue"},
		{"HEAD /keys/a", "", "", 200, "Content-Length: 5\r\n"},
		{"GET /keys-b64/YQ", "Range: bytes=1-2\r\n", "", 206, "\r\n\r\nal"},
		{"GET /keys/a", "If-None-Match: *\r\n", "", 304, ""},
		{"GET /keys/a", "Want-Repr-Digest: sha-256=1\r\n", "", 200, "sha-256=:zUJATVKt"},
		{"GET /keys/large", "", "", 200, large},
		{"GET /keys/large", "Range: bytes=450-\r\n", "", 206, large + 450},
		{"GET /keys?include=value", "", "", 200, "\"value\":\"value\""},
		{"GET /keys?include=meta", "", "", 200, "\"size\":900"},
		{"GET /keys?key=large&key=a&include=value", "", "", 200, "\"value\":\"value\""},
		{"GET /changes?after=0", "", "", 200, "\"part\":8,"},
		{"GET /changes?after=2&prefix=a", "", "", 200, "\"cmd\":\"Mark\""},
		{"PUT /keys/a", OLD_DATE, "new", 412, ""},
		{"DELETE /keys/a", OLD_DATE, "", 412, ""},
		{"PUT /keys/s?lock", "", "{\"ID\":\"other\"}", 423, "{\"ID\":\"me\"}"},
		{"PUT /keys/s?lock", "", "{\"ID\":\"me\"}", 200, ""},
		{"PUT /keys/s?lock&renew&ttl=1h", "", "{\"ID\":\"me\"}", 200, "\"expires\""},
		{"PUT /keys/s?ID=other", "", "state", 409, "lock-lost"},
		{"PUT /keys/s?ID=me", "", "state", 201, ""},
		{"PUT /keys/s?ID=me", OLD_DATE, "later", 412, ""},
		{"PUT /keys/s?ID=other", "", large, 409, "lock-lost"},
		{"PUT /keys/s?ID=me", "", large, 204, ""},
		{"PUT /keys/s.lock", "", "{\"ID\":\"me\"}", 204, ""},
		{"DELETE /keys/s?lock", "", "{\"ID\":\"me\"}", 200, "{\"deleted\":1}"},
	};

	put("PUT /keys/a", "value");
	put("PUT /keys/large", large);
	finish(begin("PUT /keys/s?lock", "", "{\"ID\":\"me\"}"), 200, "");
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		uint64_t before = stats().cold_reads;

		finish(begin(rows[i].request, rows[i].headers, rows[i].body), rows[i].status,
		       rows[i].text);
		if (stats().cold_reads == before || disk.loop_reads > 0)
			fail_msg("%s did not read on a reader thread", rows[i].request);
	}
}

TEST(history_count_and_admin_routes_never_read_the_disk_on_the_event_loop)
{
	static const char *const requests[] = {
		"GET /keys?count", "GET /keys/a?history", "GET /changes?at=0s",
		"GET /places",	   "GET /stats",	  "GET /metrics",
		"GET /readyz",	   "POST /compact?full",  "DELETE /keys?prefix=a",
	};
	char request[64];

	put("PUT /keys/a", large_value());
	(void)snprintf(request, sizeof(request), "GET /keys/a?at=%llu",
		       (unsigned long long)stats().seq);
	finish(begin("POST /changes", "", "[{\"cmd\":\"Set\",\"key\":\"a\",\"value\":\"1\"}]"), 200,
	       "");
	finish(begin(request, "", ""), 200, large_value());
	for (size_t i = 0; i < sizeof(requests) / sizeof(requests[0]); i++)
		finish(begin(requests[i], "", ""), 200, "");
}

TEST(get_of_a_cached_value_is_served_while_another_waits_for_the_disk)
{
	put("PUT /keys/cold", "old");
	evict();
	put("PUT /keys/warm", "new");
	int fd = park("GET /keys/cold", "");
	finish(begin("GET /keys/warm", "", ""), 200, "new");
	assert_int_equal(stats().cold_reads, 1);
	hold_disk(false);
	finish(fd, 200, "old");
	assert_int_equal(stats().reads, 2);
}

TEST(cold_read_survives_a_compaction)
{
	put("PUT /keys/gone", "1");
	put("PUT /keys/large", large_value());
	finish(begin("DELETE /keys/gone", "", ""), 204, "");
	int fd = park("GET /keys/large", "");
	finish(begin("POST /compact?full", "", ""), 200, "");
	hold_disk(false);
	finish(fd, 200, large_value());
}

/* Changes the first byte of TEXT in the log. */
static void damage(const char *text)
{
	const struct sim_disk *files = &service.sim.disk;
	uint8_t *at = NULL;

	ary_mutex_lock(&service.sim.lock);
	for (int i = 0; i < files->inode_count && at == NULL; i++)
		if (files->inodes[i] != NULL && files->inodes[i]->cache.size > 0)
			at = memmem(files->inodes[i]->cache.data, files->inodes[i]->cache.size,
				    text, strlen(text));
	if (at != NULL)
		*at ^= 1;
	ary_mutex_unlock(&service.sim.lock);
	assert_non_null(at);
}

TEST(corrupt_record_on_disk_gives_500_or_a_truncated_response)
{
	char request[64];

	put("PUT /keys/a", "precious");
	(void)snprintf(request, sizeof(request), "GET /changes?after=%llu",
		       (unsigned long long)stats().seq);
	put("PUT /keys/large", large_value());
	damage("precious");
	damage("part\":2,");
	finish(begin("GET /keys/a", "", ""), 500, "record-corrupt");
	finish(begin("GET /keys?include=value", "", ""), 500, "record-corrupt");
	finish(begin("GET /keys?key=a", "", ""), 500, "record-corrupt");
	finish(begin("GET /keys/large", "", ""), 200, "Content-Length: 900");
	assert_int_equal(strlen(strstr(reply, "\r\n\r\n") + 4), 2 * PART_BYTES);
	finish(begin(request, "", ""), 200, "");
	assert_null(strstr(reply, "Mark"));
}

TEST(value_that_expires_during_a_cold_read_gets_404)
{
	put("PUT /keys/a?ttl=1h", "value");
	int fd = park("GET /keys/a", "");
	service.sim.wall_ms += 2 * 3600 * 1000;
	hold_disk(false);
	finish(fd, 404, "");
}

TEST(long_poll_sees_a_write_during_its_cold_read)
{
	char headers[80];

	put("PUT /keys/a", "old");
	(void)snprintf(headers, sizeof(headers), "Prefer: wait=60\r\nIf-None-Match: \"%llu\"\r\n",
		       (unsigned long long)stats().seq);
	int fd = park("GET /keys/a", headers);
	finish(begin("PUT /keys/a", "", "new"), 204, "");
	hold_disk(false);
	finish(fd, 200, "new");
}

/* Lets everybody read the keys below PREFIX, and no others. */
static void allow(const char *prefix)
{
	struct ary_tokens *tokens = NULL;
	struct ary_buf text = {0};

	assert_true(ary_tokens_append_line(&text, &(struct ary_new_line){ary_bytes_of("anyone"),
									 ARY_PERMISSION_READ, NULL,
									 ary_bytes_of(prefix), 0}));
	assert_int_equal(ary_tokens_parse(ary_buf_view(&text), &tokens, NULL), ARY_OK);
	ary_buf_release(&text);
	ary_api_set_tokens(service.api, tokens);
}

TEST(permission_revoked_during_a_cold_read_is_enforced)
{
	put("PUT /keys/public", "open");
	put("PUT /keys/private", "secret");
	allow("p");
	int get = park("GET /keys/private", "");
	int list = park("GET /keys?include=value", "");
	allow("pub");
	hold_disk(false);
	finish(get, 401, "");
	finish(list, 200, "open");
	assert_null(strstr(reply, "private"));
}

/* The teardown finds what would be left. */
TEST(disconnect_during_a_cold_read_leaks_nothing)
{
	put("PUT /keys/large", large_value());
	assert_int_equal(close(park("GET /keys/large", "")), 0);
	assert_int_equal(close(park("GET /changes?after=0", "")), 0);
	assert_int_equal(close(park("GET /changes?after=0&follow", "")), 0);
	finish(begin("PUT /keys/parts", "", large_value()), 201, "");
	/* Only the last line, which names the parts, is in memory. */
	disk.warm_from = stats().log_bytes - 300;
	disk.warm_to = UINT64_MAX;
	assert_int_equal(close(park("GET /keys/parts", "")), 0);
	AWAIT(ary_budget_used(ary_api_watchers(service.api)) == 0);
}

/* Begins COUNT requests, and waits until all of them are queued for a reader thread. */
static void queue(const char *request, int *fds, size_t count)
{
	uint64_t wanted = stats().cold_reads + count;

	for (size_t i = 0; i < count; i++)
		fds[i] = begin(request, "", "");
	AWAIT(stats().cold_reads == wanted);
}

TEST(listings_and_feeds_do_not_starve_a_get)
{
	enum { MANY = ARY_READ_SLOTS / 2 + 1 };
	int lists[MANY], feeds[MANY];

	put("PUT /keys/a", "value");
	hold_disk(true);
	queue("GET /keys?include=value", lists, MANY);
	queue("GET /changes?after=0", feeds, MANY);
	AWAIT(disk.reads == 2 * ARY_READ_BULK_SLOTS);
	int get = park("GET /keys/a", "");
	hold_disk(false);
	finish(get, 200, "value");
	for (size_t i = 0; i < MANY; i++) {
		finish(lists[i], 200, "\"value\":\"value\"");
		finish(feeds[i], 200, "\"value\":\"value\"");
	}
}

TEST(list_page_does_not_see_a_batch_committed_during_its_disk_reads)
{
	put("PUT /keys/a", "old-a");
	put("PUT /keys/b", "old-b");
	int fd = park("GET /keys?include=value", "");
	finish(begin("POST /changes", "Content-Type: application/json\r\n",
		     "[{\"cmd\":\"Rm\",\"key\":\"a\"},"
		     "{\"cmd\":\"Set\",\"key\":\"b\",\"value\":\"new-b\"}]"),
	       200, "");
	hold_disk(false);
	finish(fd, 200, "old-a");
	assert_non_null(strstr(reply, "old-b"));
}

TEST(shutdown_aborts_a_download_that_waits_for_the_disk)
{
	put("PUT /keys/parts", large_value());
	/* Only the last line, which names the parts, is in memory. */
	disk.warm_from = stats().log_bytes - 300;
	disk.warm_to = UINT64_MAX;
	int fd = park("GET /keys/parts", "");
	ary_api_cancel_reads(service.api);
	hold_disk(false);
	finish(fd, 200, "");
	assert_int_equal(disk.reads, 1);
}

TEST(a_half_closed_client_gets_its_value_after_a_long_wait)
{
	int fds[ARY_READ_SLOTS + 1];

	put("PUT /keys/a", "value");
	hold_disk(true);
	queue("GET /keys/a", fds, ARY_READ_SLOTS + 1);
	for (size_t i = 0; i <= ARY_READ_SLOTS; i++)
		assert_int_equal(shutdown(fds[i], SHUT_WR), 0);
	service.sim.monotonic_ns += UINT64_C(1000000000);
	hold_disk(false);
	for (size_t i = 0; i <= ARY_READ_SLOTS; i++)
		finish(fds[i], 200, "value");
}

/* No further value is read until the loop takes one. At a stop, none is read any more. */
TEST(disk_reads_stop_at_their_concurrency_limit_until_the_event_loop_collects_a_result)
{
	enum { MANY = ARY_READ_SLOTS + 3 };
	int fds[MANY];

	put("PUT /keys/a", "value");
	hold_disk(true);
	queue("GET /keys/a", fds, MANY);
	hold_disk(false);
	for (time_t end = time(NULL) + SERVICE_TIMEOUT_MS / 1000; stats().reads < ARY_READ_SLOTS;
	     ary_thread_sleep(1))
		assert_true(time(NULL) < end);
	ary_api_cancel_reads(service.api);
	int refused = 0;
	for (size_t i = 0; i < MANY; i++) {
		reply_size = 0;
		AWAIT(!receive(fds[i]));
		assert_int_equal(close(fds[i]), 0);
		refused += strstr(reply, "shutting-down") != NULL;
	}
	assert_int_equal(disk.reads, ARY_READ_SLOTS);
	assert_int_equal(refused, MANY - ARY_READ_SLOTS);
}

TEST(watcher_catching_up_from_disk_does_not_delay_a_live_watcher)
{
	put("PUT /keys/a", "old");
	evict();
	int behind = park("GET /changes?after=0", "");
	hold_disk(false);
	finish(behind, 200, "\"value\":\"old\"");
	/* The live feed finds its position in the log while that is in memory. */
	disk.warm_from = 0;
	int live = begin("GET /changes?after=now&follow", "Accept: text/event-stream\r\n", "");
	follow(live, "Mark");
	put("PUT /keys/b", "first");
	follow(live, "first");
	evict();
	behind = park("GET /changes?after=0", "");
	put("PUT /keys/c", "second");
	follow(live, "second");
	hold_disk(false);
	finish(behind, 200, "\"value\":\"first\"");
	assert_int_equal(close(live), 0);
}

/* Makes the live feed pass a change of "early" and then wait for the disk, before its next Mark.
 * The client that is returned follows other keys. *AFTER_OUT is the revision before that change. */
static int interrupt_live_feed(uint64_t *after_out)
{
	enum { WRITES = 400, WINDOW_BYTES = 300 * 1024 }; /* the batch is longer than one read */
	static struct ary_write writes[WRITES];
	static char keys[WRITES][24];

	disk.warm_to = WINDOW_BYTES;
	put("PUT /keys/late/399/twice", "old");
	int fd = begin("GET /changes?after=now&follow&prefix=late/399", "", "");
	follow(fd, "Mark");
	*after_out = stats().seq;
	for (int i = 0; i < WRITES; i++) {
		(void)snprintf(keys[i], sizeof(keys[i]), i == 0 ? "early" : "late/%d", i);
		writes[i] =
			(struct ary_write){.op = ARY_WRITE_SET,
					   .key = ary_bytes_of(keys[i]),
					   .value = ary_bytes_of(large_value()),
					   .is_batch = i == 0,
					   .batch_next = i + 1 < WRITES ? &writes[i + 1] : NULL};
	}
	hold_disk(true);
	assert_int_equal(ary_store_write(service.store, writes), ARY_OK);
	AWAIT(disk.reads > 0);
	return fd;
}

/* Waits until the watcher on FD has read what it can. It must not have got a Mark. */
static void await_join(int fd)
{
	follow(fd, "\r\n\r\n");
	assert_null(strstr(reply, "Mark"));
	/* Watchers are served in turn. */
	finish(begin("GET /changes?prefix=none", "", ""), 200, "Mark");
	reply_size = 0;
	assert_true(receive(fd));
	assert_null(strstr(reply, "Mark"));
}

TEST(watcher_that_joins_while_the_feed_waits_for_the_disk_gets_its_changes)
{
	char request[80];
	uint64_t after;
	int late = interrupt_live_feed(&after);

	(void)snprintf(request, sizeof(request), "GET /changes?after=%llu&follow&prefix=early",
		       (unsigned long long)after);
	int early = begin(request, "", "");
	await_join(early);
	hold_disk(false);
	follow(early, "\"key\":\"early\"");
	follow(late, "\"key\":\"late/399\"");
	assert_int_equal(close(early), 0);
	assert_int_equal(close(late), 0);
}

/* The new watcher skips a value that was replaced after the round of the live feed had begun. So it
 * must not get the Mark of that round. */
TEST(new_watcher_gets_an_overwritten_key_before_its_first_progress_mark)
{
	uint64_t after;
	int late = interrupt_live_feed(&after);

	finish(begin("PUT /keys/late/399/twice", "", "new"), 204, "");
	int fresh = begin("GET /changes?after=0&follow&prefix=late/399", "", "");
	await_join(fresh);
	hold_disk(false);
	follow(fresh, "Mark");
	*strstr(reply, "Mark") = '\0';
	assert_non_null(strstr(reply, "\"value\":\"new\""));
	assert_int_equal(close(fresh), 0);
	assert_int_equal(close(late), 0);
}

static void end_watchers(void *context)
{
	(void)context;
	(void)ary_watchers_drain(service.watchers, SERVICE_TIMEOUT_MS);
}

TEST(shutdown_while_the_feed_waits_for_the_disk_still_sends_the_last_change)
{
	struct ary_thread stopper;
	uint64_t after;
	int late = interrupt_live_feed(&after);
	unsigned before = disk.reads;

	assert_int_equal(ary_thread_start(&stopper, "stopper", end_watchers, NULL, NULL), ARY_OK);
	AWAIT(disk.reads > before);
	hold_disk(false);
	follow(late, "\"key\":\"late/399\"");
	ary_thread_join(&stopper);
	assert_int_equal(close(late), 0);
}
