/* SPDX-License-Identifier: MIT */
/* Promise: a client that reads GET /changes, stops at any line and resumes there, has the state of
 * the store at each Mark, however often the server is killed. Readers connect and disconnect all
 * the time. One writer records its changes; others keep the server busy, so that each kill
 * interrupts writes. Segments rotate, compactions run nearly always, and tombstones are purged
 * after a second. ARYAVARTH_RESUMPTIONS sets how often readers resume (400), ARYAVARTH_KILLS the
 * number of kills (8), and ARYAVARTH_SEED the random choices. */
/* Tier: tsan */
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "env/env.h"
#include "env/thread.h"
#include "lib/http/client.h"
#include "lib/http/load.h"
#include "lib/http/stream.h"
#include "lib/server_process.h"
#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/store/follower.h"
#include "lib/test.h"

enum {
	READERS = 4,
	WRITERS = 2,
	CHANGES_MAX = 6,
	LINES_MAX = 400,
	TIMEOUT_MS = 20000,
};

static struct history history;

/* The writer's requests. What one of them changes is in the history when it is finished. */
static struct {
	struct ary_mutex lock;
	struct ary_cond finished;
	uint64_t begun;
	uint64_t ended;
} requests;

static atomic_int port; /* 0: there is no server */
static atomic_bool is_over;
static atomic_ulong resumptions;

static uint64_t now_ms(void)
{
	return ary_wall_ms(ary_env_posix());
}

/* ---- The writer ---- */

static void count_request(uint64_t *which)
{
	ary_mutex_lock(&requests.lock);
	++*which;
	ary_cond_broadcast(&requests.finished);
	ary_mutex_unlock(&requests.lock);
}

/* Waits until the history has all that was changed before now. */
static void await_history(void)
{
	ary_mutex_lock(&requests.lock);
	uint64_t begun = requests.begun;
	while (requests.ended < begun)
		ary_cond_wait(&requests.finished, &requests.lock);
	ary_mutex_unlock(&requests.lock);
}

/* Draws a change of KEY, and appends its text to BODY. */
static void draw_change(struct sim_random *random, unsigned key, struct change *change,
			struct ary_buf *body)
{
	static uint64_t last_id;
	uint8_t value[FOLLOWER_VALUE_BYTES_MAX];
	char name[FOLLOWER_KEY_BYTES];
	const char *comma = body->size == 0 ? "[" : ",";

	*change = (struct change){.key = key};
	follower_key(key, name);
	if (sim_draw(random, 3) == 0) {
		assert_true(ary_buf_printf(body, "%s{\"cmd\":\"Rm\",\"key\":\"%s\"}", comma, name));
		return;
	}
	change->id = ++last_id;
	int size = (int)follower_value(change->id, false, value);
	assert_true(ary_buf_printf(body, "%s{\"cmd\":\"Set\",\"key\":\"%s\",\"value\":\"%.*s\"",
				   comma, name, size, (const char *)value));
	if (sim_draw(random, 6) == 0) {
		change->expires_ms = now_ms() + 1 + sim_draw(random, 3000);
		assert_true(ary_buf_printf(body, ",\"expires\":%llu",
					   (unsigned long long)change->expires_ms));
	}
	assert_true(ary_buf_printf(body, "}"));
}

/* Adds CHANGES to the history, with the numbers from the server's REPLY: {"seqs":[21,null]}. */
static void note_changes(struct change *changes, size_t count, const char *reply)
{
	const char *at = strchr(reply, '[');
	uint64_t batch = 0;

	for (size_t i = 0; i < count; i++) {
		assert_non_null(at);
		changes[i].seq = strtoull(at + 1, NULL, 10);
		batch = changes[i].seq > 0 ? changes[i].seq : batch;
		at = strchr(at + 1, ',');
	}
	for (size_t i = 0; i < count; i++) {
		changes[i].batch = batch;
		/* The removal of a missing key changes nothing. */
		if (changes[i].seq > 0)
			history_add(&history, &changes[i]);
	}
}

/* Changes some keys at once. */
static void write_some(struct client *client, struct sim_random *random)
{
	struct change changes[CHANGES_MAX];
	struct ary_buf body = {0};
	struct client_reply reply;
	size_t count = 1 + (size_t)sim_draw(random, CHANGES_MAX);
	unsigned first = (unsigned)sim_draw(random, FOLLOWER_KEYS);
	struct client_request request = {.method = "POST", .target = "/changes", .has_body = true};

	for (size_t i = 0; i < count; i++)
		draw_change(random, (first + (unsigned)i * 5) % FOLLOWER_KEYS, &changes[i], &body);
	assert_true(ary_buf_printf(&body, "]"));
	request.body = body.data;
	request.body_size = body.size;
	count_request(&requests.begun);
	if (client_send(client, &request, &reply) != 200)
		fail_msg("%ld: %s", reply.status, (const char *)reply.body);
	note_changes(changes, count, (const char *)reply.body);
	count_request(&requests.ended);
	client_reply_release(&reply);
	ary_buf_release(&body);
}

/* ---- The readers ---- */

struct reader {
	struct ary_thread thread;
	struct follower follower;
	struct sim_random random;
};

/* Takes LINE, which has room for a newline instead of its end. Answers whether it was a Mark. */
static bool take_line(struct follower *follower, const char *line)
{
	unsigned long long seq;
	struct ary_buf whole = {0};

	if (strstr(line, "\"cmd\":\"Reset\"") != NULL) {
		follower_reset(follower);
		return false;
	}
	if (strstr(line, "\"cmd\":\"Mark\"") != NULL) {
		assert_int_equal(sscanf(line, "{\"seq\":%llu,", &seq), 1);
		await_history();
		follower_mark(follower, seq, now_ms());
		return true;
	}
	/* The other writers have keys of their own. */
	if (strstr(line, "\"key\":\"load") != NULL || strstr(line, "\"key_b64\":") != NULL)
		return false;
	assert_true(ary_buf_append(&whole, ary_bytes_of(line)));
	assert_true(ary_buf_append(&whole, ary_bytes_of("\n")));
	follower_take(follower, ary_buf_view(&whole), now_ms());
	ary_buf_release(&whole);
	return false;
}

/* Reads from where FOLLOWER is, until it has had enough, the reply ends or the server is killed. */
static void read_some(struct reader *reader, int server)
{
	struct follower *follower = &reader->follower;
	struct stream stream;
	char target[100];
	uint64_t lines = 1 + sim_draw(&reader->random, LINES_MAX);
	bool follows = sim_draw(&reader->random, 3) == 0;
	const char *line;
	bool is_mark = false;

	snprintf(target, sizeof(target), "/changes?after=%llu&prefix=%s%s",
		 (unsigned long long)follower->seq, follower->prefix, follows ? "&follow" : "");
	stream_open(&stream, server, target, "");
	follower_resume(follower);
	if (stream.status == 200) {
		atomic_fetch_add(&resumptions, 1);
		while (lines-- > 0 && (line = stream_next(&stream, 1000)) != NULL)
			is_mark = take_line(follower, line);
		/* A reply that does not end with a Mark must not look complete. */
		assert_true(!stream.is_complete || is_mark);
	}
	stream_close(&stream);
}

static void read_all_the_time(void *context)
{
	struct reader *reader = context;

	while (!atomic_load(&is_over)) {
		int server = atomic_load(&port);
		if (server == 0)
			test_sleep_ms(1);
		else
			read_some(reader, server);
	}
}

/* ---- The test ---- */

static void start_readers(struct reader readers[READERS], uint64_t seed)
{
	for (unsigned i = 0; i < READERS; i++) {
		follower_begin(&readers[i].follower, &history, i == 0 ? "a/" : "");
		readers[i].random.state = seed + i;
		assert_int_equal(ary_thread_start(&readers[i].thread, "reader", read_all_the_time,
						  &readers[i], NULL),
				 ARY_OK);
	}
}

/* In the end each reader gets to the present state. */
static void end_readers(struct reader readers[READERS], int server)
{
	atomic_store(&is_over, true);
	for (unsigned i = 0; i < READERS; i++) {
		struct follower *follower = &readers[i].follower;
		struct stream stream;
		const char *line;
		char target[100];
		ary_thread_join(&readers[i].thread);
		snprintf(target, sizeof(target), "/changes?after=%llu&prefix=%s",
			 (unsigned long long)follower->seq, follower->prefix);
		stream_open(&stream, server, target, "");
		follower_resume(follower);
		while ((line = stream_next(&stream, TIMEOUT_MS)) != NULL)
			(void)take_line(follower, line);
		assert_true(stream.is_complete);
		stream_close(&stream);
		print_message("reader %u: %llu lines, %llu marks, %llu resets\n", i,
			      (unsigned long long)follower->lines,
			      (unsigned long long)follower->marks,
			      (unsigned long long)follower->resets);
		follower_release(follower);
	}
}

/* Writes until readers have gone on WANTED times in all. */
static void write_until(struct server *server, struct sim_random *random, unsigned long wanted)
{
	struct client *client = client_create(server->port);

	assert_non_null(client);
	while (atomic_load(&resumptions) < wanted) {
		write_some(client, random);
		if (sim_draw(random, 200) == 0)
			(void)client_status(client, "POST", "/compact?full");
	}
	client_destroy(client);
}

TEST(resumed_feeds_match_the_store_at_each_progress_mark_across_kills)
{
	static const char *const options[] = {"--rotate-bytes",
					      "20000",
					      "--compact-stale-bytes",
					      "60000",
					      "--tombstone-seconds",
					      "1",
					      NULL};
	static struct reader readers[READERS];
	unsigned kills = (unsigned)number_from("ARYAVARTH_KILLS", 8);
	unsigned long wanted = number_from("ARYAVARTH_RESUMPTIONS", 400);
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)test_now_ms());
	struct load *load = load_create(WRITERS, 1000, (unsigned)seed);
	struct sim_random random = {seed};

	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	history_init(&history);
	ary_mutex_init(&requests.lock);
	ary_cond_init(&requests.finished);
	struct server *server = server_start(options);
	start_readers(readers, seed);
	for (unsigned i = 0; i < kills; i++) {
		load_go_on(load, server->port);
		atomic_store(&port, server->port);
		write_until(server, &random, wanted * (i + 1) / kills);
		atomic_store(&port, 0);
		server_kill(server);
		load_stop(load);
		server_restart(server);
		load_check(load, server->port);
	}
	end_readers(readers, server->port);
	print_message("%lu resumptions, %u kills, %zu changes, 0 wrong\n",
		      atomic_load(&resumptions), kills, history.count);
	assert_int_equal(server_stop(server), 0);
	server_destroy(server);
	load_destroy(load);
	history_release(&history);
	ary_cond_release(&requests.finished);
	ary_mutex_release(&requests.lock);
}
