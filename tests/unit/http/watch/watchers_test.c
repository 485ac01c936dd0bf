/* SPDX-License-Identifier: MIT */
/* Promise: whatever watching clients do, at each Mark they have exactly the keys and values that
 * the store had then. They may read slowly, leave and come back, be told to begin anew after a
 * compaction, and be cut off for lack of memory. The log may or may not be in the page cache. A
 * request that waits for a key is woken by each change of it.
 *
 * What happens is drawn at random. The test prints the seed, and ARYAVARTH_SEED repeats it. */
/* Tier: tsan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "api/changes/feed.h"
#include "base/alloc.h"
#include "base/diag.h"
#include "base/gzip.h"
#include "base/memory/memory.h"
#include "env/env.h"
#include "env/thread.h"
#include "http/watch/watchers.h"
#include "lib/settings.h"
#include "lib/store/fixture.h"
#include "lib/test.h"

enum {
	KEYS = 12,
	CLIENTS = 12,
	PLAIN_CLIENTS = 6, /* the others get gzip, and need memory to decode it */
	STEPS = 6000,
	WRITES_MAX = STEPS,
	SOCKET_BYTES = 4096, /* so little that clients often block */
	LINE_BYTES = 16 * 1024,
	VALUE_BYTES = 3000,
	TIMEOUT_MS = 20000,
};

static const char *const prefixes[] = {"", "a/", "b/", "a/1"};

struct write {
	uint64_t seq;
	int key;
	unsigned value; /* 0: the key was removed */
};

struct client {
	int fd;
	const char *prefix;
	bool is_backup;
	bool is_gzip;
	struct ary_gunzip *gunzip;
	unsigned values[KEYS]; /* 0: missing */
	uint64_t seq;	       /* of the last line that was applied */
	uint64_t mark;	       /* of the last Mark */
	char line[LINE_BYTES]; /* the beginning of one that is still arriving */
	size_t size;
};

struct fixture {
	struct store_test store;
	struct ary_budget slots;
	struct ary_budget flight_bytes;
	struct ary_watchers *watchers;
	struct write writes[WRITES_MAX];
	size_t write_count;
	struct client clients[CLIENTS];
	unsigned marks;
	unsigned resets;
};

static uint64_t random_state;

static unsigned draw(unsigned limit)
{
	random_state = random_state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
	return (unsigned)(random_state >> 33) % limit;
}

static int read_seed(void **state)
{
	(void)state;
	random_state = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)random_state);
	return 0;
}

GROUP(read_seed, NULL);

static void name_key(int key, char out[16])
{
	(void)snprintf(out, 16, "%c/%d", key % 2 ? 'a' : 'b', key);
}

/* ---- Clients ---- */

static void enter(struct fixture *fixture, struct client *client)
{
	struct ary_changes changes = {.store = fixture->store.store,
				      .after = client->seq,
				      .prefix = ary_bytes_of(client->prefix),
				      .follows = !client->is_backup,
				      .is_gzip = client->is_gzip};
	struct ary_subscription *subscription = ary_subscription_create(&changes);
	const int bytes = SOCKET_BYTES;
	int ends[2];

	assert_non_null(subscription);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
	assert_int_equal(setsockopt(ends[0], SOL_SOCKET, SO_SNDBUF, &bytes, sizeof(bytes)), 0);
	assert_true(ary_budget_take(&fixture->slots, 1));
	subscription->fd = ends[0];
	client->gunzip = client->is_gzip ? ary_gunzip_open() : NULL;
	client->fd = ends[1];
	client->size = 0;
	ary_watchers_subscribe(fixture->watchers, subscription);
}

/* What KEY had at SEQ. */
static unsigned value_at(const struct fixture *fixture, int key, uint64_t seq)
{
	for (size_t i = fixture->write_count; i-- > 0;)
		if (fixture->writes[i].key == key && fixture->writes[i].seq <= seq)
			return fixture->writes[i].value;
	return 0;
}

static void check_mark(struct fixture *fixture, struct client *client, uint64_t seq)
{
	assert_true(seq >= client->mark);
	client->mark = seq;
	fixture->marks++;
	for (int key = 0; key < KEYS; key++) {
		char name[16];

		name_key(key, name);
		if (strncmp(name, client->prefix, strlen(client->prefix)) == 0)
			assert_int_equal(client->values[key], value_at(fixture, key, seq));
		else
			assert_int_equal(client->values[key], 0);
	}
}

/* Applies LINE as WATCH.md tells clients to. */
static void apply(struct fixture *fixture, struct client *client, const char *line)
{
	unsigned long long seq;
	char command[16];
	const char *named = strstr(line, "\"cmd\":\"");
	const char *at = strstr(line, "\"key\":\"");
	int key;

	if (!*line) /* a heartbeat */
		return;
	assert_int_equal(sscanf(line, "{\"seq\":%llu,", &seq), 1);
	assert_non_null(named);
	assert_int_equal(sscanf(named, "\"cmd\":\"%15[A-Za-z]", command), 1);
	if (strcmp(command, "Reset") == 0) {
		memset(client->values, 0, sizeof(client->values));
		client->mark = 0;
		client->seq = 0;
		fixture->resets++;
		return;
	}
	if (strcmp(command, "Mark") == 0) {
		check_mark(fixture, client, seq);
	} else {
		assert_non_null(at);
		assert_int_equal(sscanf(at, "\"key\":\"%*c/%d", &key), 1);
		assert_true(seq > client->seq);
		at = strstr(line, "\"value\":\"");
		assert_int_equal(at != NULL, strcmp(command, "Set") == 0);
		client->values[key] = at != NULL ? (unsigned)strtoul(at + 9, NULL, 10) : 0;
	}
	client->seq = seq;
}

/* As if WRITE had come. */
static void apply_write(struct client *client, const struct write *write)
{
	client->values[write->key] = write->value;
	client->seq = write->seq;
	client->mark = write->seq;
}

static void take_text(struct fixture *fixture, struct client *client, struct ary_bytes text)
{
	for (size_t i = 0; i < text.size; i++) {
		assert_true(client->size < sizeof(client->line));
		client->line[client->size++] = (char)text.data[i];
		if (text.data[i] != '\n')
			continue;
		client->line[client->size - 1] = '\0';
		client->size = 0;
		apply(fixture, client, client->line);
	}
}

/* Reads up to SIZE bytes. False: the connection has ended. */
static bool take(struct fixture *fixture, struct client *client, size_t size)
{
	uint8_t bytes[LINE_BYTES];
	ssize_t got = recv(client->fd, bytes, size < sizeof(bytes) ? size : sizeof(bytes), 0);
	struct ary_bytes packed = {bytes, got > 0 ? (size_t)got : 0}, text = packed;

	do {
		if (client->is_gzip)
			assert_int_equal(ary_gunzip_inflate(client->gunzip, &packed, &text, NULL),
					 0);
		take_text(fixture, client, text);
	} while (client->is_gzip && text.size > 0);
	return got != 0;
}

static void leave(struct client *client)
{
	assert_int_equal(close(client->fd), 0);
	ary_gunzip_close(client->gunzip);
}

/* ---- What happens ---- */

static void write_some(struct fixture *fixture)
{
	struct write *write = &fixture->writes[fixture->write_count];
	static char value[VALUE_BYTES + 1];
	unsigned number = (unsigned)fixture->write_count + 1;
	char name[16];

	write->key = (int)draw(KEYS);
	name_key(write->key, name);
	write->value = 0;
	if (value_at(fixture, write->key, UINT64_MAX) != 0 && draw(3) == 0) {
		write->seq = store_test_remove(&fixture->store, name);
	} else {
		memset(value, 'x', VALUE_BYTES);
		(void)snprintf(value, 12, "%u", number);
		value[strlen(value)] = 'x';
		value[draw(2) ? VALUE_BYTES : 12] = '\0';
		write->seq = store_test_set(&fixture->store, name, value);
		write->value = number;
	}
	fixture->write_count++;
}

/* Lets one try to get memory fail, in whatever thread it is. No write is in progress. */
static void fail_once(struct fixture *fixture)
{
	ary_alloc_fail_at(1 + draw(4), false);
	for (int i = 0; i < 3; i++)
		(void)take(fixture, &fixture->clients[draw(PLAIN_CLIENTS)], LINE_BYTES);
	ary_alloc_fail_at(0, false);
}

static void step(struct fixture *fixture)
{
	struct client *client = &fixture->clients[draw(CLIENTS)];
	unsigned what = draw(200);

	if (draw(100) == 0)
		fault_env_set_cold(fixture->store.faults, draw(2) == 0);
	if (what < 60) {
		write_some(fixture);
	} else if (what < 190) {
		if (!take(fixture, client, 1 + draw(LINE_BYTES))) {
			leave(client);
			enter(fixture, client);
		}
	} else if (what < 196) {
		leave(client);
		enter(fixture, client);
	} else if (what < 197) {
		(void)store_test_compact_full(&fixture->store);
	} else {
		fail_once(fixture);
	}
}

/* All clients must get the last change of their prefix. */
static void catch_up(struct fixture *fixture)
{
	for (int i = 0; i < CLIENTS; i++) {
		struct client *client = &fixture->clients[i];
		time_t end = time(NULL) + TIMEOUT_MS / 1000;
		uint64_t last = 0;

		for (size_t j = 0; j < fixture->write_count; j++) {
			char name[16];

			name_key(fixture->writes[j].key, name);
			if (strncmp(name, client->prefix, strlen(client->prefix)) == 0)
				last = fixture->writes[j].seq;
		}
		while (client->mark < last) {
			assert_true(time(NULL) < end);
			if (!take(fixture, client, LINE_BYTES)) {
				leave(client);
				enter(fixture, client);
			}
		}
	}
}

static void start(struct fixture *fixture)
{
	const struct ary_watchers_options options = {.slots = &fixture->slots,
						     .flight_bytes = &fixture->flight_bytes,
						     .reply_timeout_ms = UINT64_C(10) * TIMEOUT_MS};

	ary_diag_set_level(ARY_DIAG_ERROR);
	store_test_begin(&fixture->store);
	fixture->store.options.durability = ARY_DURABILITY_NEVER;
	fixture->store.options.rotate_bytes = 64 * 1024;
	store_test_open(&fixture->store);
	ary_budget_init(&fixture->slots, CLIENTS * 16);
	ary_budget_init(&fixture->flight_bytes, UINT64_C(1) << 30);
	ary_budget_follow(&fixture->flight_bytes, ARY_MEMORY_BODIES);
	assert_int_equal(ary_watchers_start(&options, &fixture->watchers, NULL), ARY_OK);
}

/* Stops the fixture. No slot and no memory may be in use afterwards. */
static void stop(struct fixture *fixture)
{
	(void)ary_watchers_drain(fixture->watchers, TIMEOUT_MS);
	ary_watchers_stop(fixture->watchers);
	assert_int_equal(ary_budget_used(&fixture->slots), 0);
	assert_int_equal(ary_budget_used(&fixture->flight_bytes), 0);
	store_test_end(&fixture->store);
}

static void run_at_random(void)
{
	struct fixture *fixture = ary_alloc(sizeof(*fixture));

	start(fixture);
	for (int i = 0; i < CLIENTS; i++) {
		fixture->clients[i].prefix = prefixes[(size_t)i % 4];
		fixture->clients[i].is_gzip = i >= PLAIN_CLIENTS;
		enter(fixture, &fixture->clients[i]);
	}
	/* Other requests hold some bytes all the time. */
	ary_budget_charge(&fixture->flight_bytes, 4 << 20);
	for (int i = 0; i < STEPS; i++)
		step(fixture);
	catch_up(fixture);
	ary_budget_give(&fixture->flight_bytes, 4 << 20);
	(void)ary_watchers_drain(fixture->watchers, 1000);
	for (int i = 0; i < CLIENTS; i++) {
		/* The decoder checks the trailer, which must not count the dropped frames. */
		while (take(fixture, &fixture->clients[i], LINE_BYTES))
			continue;
		leave(&fixture->clients[i]);
	}
	stop(fixture);
	print_message("%zu writes, %u Marks, %u Resets\n", fixture->write_count, fixture->marks,
		      fixture->resets);
	assert_true(fixture->marks > CLIENTS);
	free(fixture);
}

static uint64_t cpu_ms(void)
{
	struct timespec time;

	assert_int_equal(clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time), 0);
	return (uint64_t)time.tv_sec * 1000 + (uint64_t)time.tv_nsec / 1000000;
}

/* If a change cannot be read, a client that needs it is cut off, and can go on once it can be read.
 * A client that does not need it stays. Neither takes the processor meanwhile. */
TEST(unreadable_change_disconnects_only_watchers_that_need_it)
{
	enum { CPU_MS_MAX = 300 };
	const struct fault fault = {.kind = FAULT_FILE_READ, .nth = 1, .forever = true};
	struct fixture *fixture = ary_alloc(sizeof(*fixture));
	struct client *behind = &fixture->clients[0];
	struct client *ahead = &fixture->clients[1];
	time_t end = time(NULL) + TIMEOUT_MS / 1000;
	uint64_t before_ms;

	start(fixture);
	for (int i = 0; i < CLIENTS; i++)
		fixture->clients[i].prefix = "";
	write_some(fixture);
	enter(fixture, behind);
	while (behind->mark < fixture->writes[0].seq && time(NULL) < end)
		assert_true(take(fixture, behind, LINE_BYTES));
	fault_env_fail(fixture->store.faults, fault);
	write_some(fixture);
	before_ms = cpu_ms();
	*ahead = *behind;
	apply_write(ahead, &fixture->writes[1]);
	enter(fixture, ahead);
	while (take(fixture, behind, LINE_BYTES) && time(NULL) < end)
		ary_thread_sleep(10);
	assert_true(time(NULL) < end);
	assert_true(cpu_ms() - before_ms < CPU_MS_MAX);
	fault_env_reset(fixture->store.faults);
	leave(behind);
	enter(fixture, behind);
	write_some(fixture);
	while ((behind->mark < fixture->writes[2].seq || ahead->mark < fixture->writes[2].seq) &&
	       time(NULL) < end) {
		assert_true(take(fixture, behind, LINE_BYTES));
		assert_true(take(fixture, ahead, LINE_BYTES));
	}
	assert_true(time(NULL) < end);
	leave(behind);
	leave(ahead);
	stop(fixture);
	free(fixture);
}

/* Reads what has come for a client. Returns how many lines end in it. */
static int count_lines(int fd)
{
	static char bytes[64 * 1024];
	ssize_t got = recv(fd, bytes, sizeof(bytes), 0);
	int lines = 0;

	assert_int_not_equal(got, 0);
	for (ssize_t i = 0; i < got; i++)
		lines += bytes[i] == '\n';
	return lines;
}

/* Many clients follow prefixes of one key. The server must not copy a long value for all of them at
 * once: that would be more than the bytes in flight, and clients would be cut off. */
TEST(long_value_reaches_many_watchers_within_the_memory_budget)
{
	enum { PREFIXES = 40, BYTES = 600 * 1024, FLIGHT_BYTES = 16 * 1024 * 1024 };
	struct fixture *fixture = ary_alloc(sizeof(*fixture));
	struct client *clients = ary_alloc(PREFIXES * sizeof(*clients));
	char(*prefixes_of)[PREFIXES + 1] = ary_alloc(PREFIXES * sizeof(*prefixes_of));
	char *value = ary_alloc(BYTES + 1);
	time_t end = time(NULL) + TIMEOUT_MS / 1000;

	start(fixture);
	ary_budget_init(&fixture->flight_bytes, FLIGHT_BYTES);
	memset(value, 'x', BYTES);
	store_test_set(&fixture->store, "other", "1"); /* a Mark needs a change before it */
	for (int i = 0; i < PREFIXES; i++) {
		memset(prefixes_of[i], 'k', (size_t)i + 1);
		clients[i].prefix = prefixes_of[i];
		enter(fixture, &clients[i]);
		while (clients[i].mark == 0)
			assert_true(take(fixture, &clients[i], LINE_BYTES));
	}
	store_test_set(&fixture->store, prefixes_of[PREFIXES - 1], value);
	/* Each gets the change and a Mark. */
	for (int i = 0, left = 2 * PREFIXES; left > 0; i = (i + 1) % PREFIXES) {
		int lines = count_lines(clients[i].fd);

		left -= lines;
		if (lines > 0)
			end = time(NULL) + TIMEOUT_MS / 1000;
		assert_true(time(NULL) < end);
	}
	for (int i = 0; i < PREFIXES; i++)
		leave(&clients[i]);
	stop(fixture);
	free(value);
	free(prefixes_of);
	free(clients);
	free(fixture);
}

/* The watches are as many as may be warm. A backup that chased the writes might never end. */
TEST(backup_evicts_slow_watchers_for_memory_and_excludes_later_writes)
{
	enum { WATCHES = 32, WRITES = 60, FLIGHT_BYTES = 8 << 20, OTHER_BYTES = 3 << 20 };
	struct fixture *fixture = ary_alloc(sizeof(*fixture));
	struct client *clients = ary_alloc((WATCHES + 1) * sizeof(*clients));
	char value[8000] = ""; /* so long that a chunk is full before its time is up */
	uint64_t last = 0;

	start(fixture);
	ary_budget_init(&fixture->flight_bytes, FLIGHT_BYTES);
	memset(value, '0', sizeof(value) - 1);
	for (int i = 0; i < WRITES; i++)
		last = store_test_set(&fixture->store, "b/0", value);
	for (int i = 0; i <= WATCHES; i++) {
		clients[i] = (struct client){.prefix = "", .is_backup = i == WATCHES};
		clients[i].seq = last - WRITES + 1;
		enter(fixture, &clients[i]);
		while (clients[i].size == 0)
			assert_true(take(fixture, &clients[i], 1));
	}
	write_some(fixture);
	/* Now the backup needs the memory of some watches, and must not wait for their timeout. */
	ary_budget_charge(&fixture->flight_bytes, OTHER_BYTES);
	for (time_t begun = time(NULL); take(fixture, &clients[WATCHES], LINE_BYTES);)
		assert_true(time(NULL) < begun + TIMEOUT_MS / 1000);
	assert_int_equal(clients[WATCHES].mark, last);
	assert_in_range(ary_budget_used(&fixture->slots), WATCHES / 2, WATCHES - 1);
	ary_budget_give(&fixture->flight_bytes, OTHER_BYTES);
	for (int i = 0; i <= WATCHES; i++)
		leave(&clients[i]);
	stop(fixture);
	free(clients);
	free(fixture);
}

/* ---- Requests that wait for a key ---- */

static atomic_uint wakes;

static void wake(struct ary_call *call)
{
	(void)call;
	atomic_fetch_add(&wakes, 1);
}

static void expect_wakes(unsigned count)
{
	time_t end = time(NULL) + TIMEOUT_MS / 1000;

	while (atomic_load(&wakes) < count && time(NULL) < end)
		ary_thread_sleep(1);
	assert_int_equal(atomic_load(&wakes), count);
}

/* Before a request waits, the key may change already. */
TEST(write_wakes_all_long_polls_of_its_key_even_if_it_precedes_the_wait)
{
	struct fixture *fixture = ary_alloc(sizeof(*fixture));
	struct ary_key_wait waits[2];
	struct ary_call *calls = ary_alloc(2 * sizeof(*calls));
	char name[16];

	start(fixture);
	atomic_store(&wakes, 0);
	for (unsigned i = 0; i < 500; i++) {
		bool is_early = draw(2) == 0;

		name_key((int)draw(KEYS), name);
		for (int j = 0; j < 2; j++) {
			calls[j].key = ary_bytes_of(name);
			calls[j].wake = wake;
			calls[j].long_poll.store = fixture->store.store;
			calls[j].long_poll.seq =
				ary_store_seq_of(fixture->store.store, calls[j].key);
			calls[j].long_poll.until_ms = UINT64_MAX / 2;
		}
		if (is_early)
			store_test_set(&fixture->store, name, "1");
		for (int j = 0; j < 2; j++)
			ary_watchers_await_key(fixture->watchers, &waits[j], &calls[j], -1, NULL);
		if (!is_early)
			store_test_set(&fixture->store, name, "2");
		expect_wakes(2 * i + 2);
	}
	free(calls);
	stop(fixture);
	free(fixture);
}

/* Otherwise the request would try again and again. */
TEST(long_poll_returns_at_once_when_out_of_memory)
{
	struct fixture *fixture = ary_alloc(sizeof(*fixture));
	struct ary_call *call = ary_alloc(sizeof(*call));
	struct ary_key_wait wait;

	start(fixture);
	atomic_store(&wakes, 0);
	call->key = ary_bytes_of("key");
	call->wake = wake;
	call->long_poll.store = fixture->store.store;
	call->long_poll.until_ms = UINT64_MAX / 2;
	ary_alloc_fail_at(1, true);
	ary_watchers_await_key(fixture->watchers, &wait, call, -1, NULL);
	expect_wakes(1);
	ary_alloc_fail_at(0, false);
	assert_true(call->long_poll.until_ms <= ary_monotonic_ms(ary_env_posix()));
	free(call);
	stop(fixture);
	free(fixture);
}

TEST(watcher_state_matches_the_store_at_each_progress_mark)
{
	run_at_random();
}

TEST(watcher_state_matches_the_store_at_each_progress_mark_on_low_memory)
{
	ary_memory_set_limit(16 << 20, 0);
	run_at_random();
	ary_memory_set_limit(0, 0);
}
