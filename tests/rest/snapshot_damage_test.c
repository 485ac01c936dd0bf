/* SPDX-License-Identifier: MIT */
/* Promise: whatever byte of SNAPSHOT is damaged, before a start or while the server runs, no answer
 * is wrong, no process ends by it, and no compaction drops a value. The server does not map the
 * file. Nor is an answer wrong if a segment is damaged that the start has not read: the server
 * reports where, and the next start refuses the store.
 *
 * ARYAVARTH_FLIPS sets how many bytes are damaged in SNAPSHOT, and in segments, one after the
 * other, and ARYAVARTH_FLIP_KEYS how many keys there are. A failure prints its seed, and
 * ARYAVARTH_SEED repeats it. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "lib/http/rest.h"
#include "lib/program.h"
#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/store/files.h"
#include "lib/test.h"
#include "log/filename.h"

/* Of each run: keys that are read, and keys that are set or removed. */
enum { FLIPS = 20, LOG_FLIPS = 4, KEYS = 20000, READS = 300, WRITES = 60 };

enum { TEXT_BYTES = 400, LINE_BYTES_MAX = 400 };

/* So long that SNAPSHOT pays. */
#define VALUE "%u of %zu, %0200d"

/* A store, and what each of its keys holds: 0 is nothing, others are part of the value. */
struct scene {
	struct rest *rest;
	struct sim_random random;
	size_t keys;
	unsigned *versions;
};

/* Each key is set, and some are removed again: a removal that is forgotten shows a value. */
static void write_lines(struct scene *scene, const char *path)
{
	FILE *file = fopen(path, "w");

	assert_non_null(file);
	for (size_t i = 0; i < scene->keys; i++) {
		scene->versions[i] = 1;
		fprintf(file, "{\"cmd\":\"Set\",\"key\":\"k%08zu\",\"value\":\"" VALUE "\"}\n", i,
			1U, i, 0);
	}
	for (size_t i = 0; i < scene->keys; i += 10) {
		scene->versions[i] = 0;
		fprintf(file, "{\"cmd\":\"Rm\",\"key\":\"k%08zu\"}\n", i);
	}
	assert_int_equal(fclose(file), 0);
}

/* Runs a command on the store, which must succeed. ALL_LOGS: without SNAPSHOT. */
static void run(const struct scene *scene, const char *command, const char *file, bool all_logs,
		struct program *out)
{
	const char *words[11] = {command};
	size_t count = 1;

	if (file != NULL)
		words[count++] = file;
	words[count++] = "--dir";
	words[count++] = scene->rest->server->store;
	words[count++] = "--checkpoint-bytes-min";
	words[count++] = all_logs ? "0" : "1";
	words[count++] = "--rotate-bytes";
	words[count++] = "1MiB";
	program_run(out, NULL, words);
	if (out->status != 0)
		fail_msg("%s ends with %d: %s", command, out->status, out->err);
}

static void fill(struct scene *scene)
{
	char path[SERVER_PATH_BYTES + 8];
	struct program program;

	snprintf(path, sizeof(path), "%s/lines", scene->rest->server->home);
	write_lines(scene, path);
	run(scene, "import", path, false, &program);
	program_release(&program);
	assert_int_equal(remove(path), 0);
}

static void check_key(struct scene *scene, size_t key)
{
	char target[TEXT_BYTES];
	char value[TEXT_BYTES];

	snprintf(target, sizeof(target), "/keys/k%08zu", key);
	snprintf(value, sizeof(value), VALUE, scene->versions[key], key, 0);
	if (scene->versions[key] == 0)
		rest_expect(scene->rest, "GET", target, 404);
	else
		rest_expect_value(scene->rest, target, value, strlen(value));
}

static void check_some(struct scene *scene)
{
	for (int i = 0; i < READS; i++)
		check_key(scene, sim_draw(&scene->random, scene->keys));
}

static void change_some(struct scene *scene)
{
	for (int i = 0; i < WRITES; i++) {
		size_t key = sim_draw(&scene->random, scene->keys);
		unsigned *version = &scene->versions[key];
		char target[TEXT_BYTES];
		char value[TEXT_BYTES];

		snprintf(target, sizeof(target), "/keys/k%08zu", key);
		if (*version != 0 && i % 3 == 0) {
			rest_expect(scene->rest, "DELETE", target, 204);
			*version = 0;
			continue;
		}
		snprintf(value, sizeof(value), VALUE, (unsigned)i + 2, key, 0);
		rest_expect_put(scene->rest, target, value, strlen(value),
				*version == 0 ? 201 : 204);
		*version = (unsigned)i + 2;
	}
}

/* Fails unless an export has what it should, and nothing else. */
static void check_export(struct scene *scene, bool all_logs)
{
	struct program program;

	run(scene, "export", NULL, all_logs, &program);
	const char *at = program.out;

	for (size_t i = 0; i < scene->keys; i++) {
		char key[TEXT_BYTES];
		char value[TEXT_BYTES];
		const char *newline = strchr(at, '\n');

		if (scene->versions[i] == 0)
			continue;
		snprintf(key, sizeof(key), "\"key\":\"k%08zu\"", i);
		snprintf(value, sizeof(value), "\"value\":\"" VALUE "\"", scene->versions[i], i, 0);
		if (newline == NULL ||
		    memmem(at, (size_t)(newline - at), key, strlen(key)) == NULL ||
		    memmem(at, (size_t)(newline - at), value, strlen(value)) == NULL)
			fail_msg("the export has \"%.80s\" for %s, %s", at, key, value);
		at = newline + 1;
	}
	assert_string_equal(at, "");
	program_release(&program);
}

static void flip(struct scene *scene)
{
	const char *path = scene->rest->server->store;

	file_flip(path, ARY_FILENAME_SNAPSHOT,
		  sim_draw(&scene->random, file_bytes(path, ARY_FILENAME_SNAPSHOT)),
		  (uint8_t)(1 + sim_draw(&scene->random, 255)));
}

/* Each line that is read from a segment is verified. SNAPSHOT is not mapped. */
static void check_maps(const struct scene *scene)
{
	char path[TEXT_BYTES];
	char line[4096];

	snprintf(path, sizeof(path), "/proc/%d/maps", (int)scene->rest->server->pid);
	FILE *file = fopen(path, "r");

	assert_non_null(file);
	while (fgets(line, sizeof(line), file) != NULL) {
		if (strstr(line, ARY_FILENAME_SNAPSHOT) != NULL)
			fail_msg("the server maps %s", line);
	}
	fclose(file);
}

/* How many of the server's messages, of all its runs, have WORDS. */
static unsigned count_messages(const struct scene *scene, const char *words)
{
	char line[4096];
	unsigned count = 0;
	FILE *file = fopen(scene->rest->server->messages, "r");

	assert_non_null(file);
	while (fgets(line, sizeof(line), file) != NULL)
		count += strstr(line, words) != NULL;
	fclose(file);
	return count;
}

static void cut(struct scene *scene)
{
	const char *path = scene->rest->server->store;

	file_truncate(path, ARY_FILENAME_SNAPSHOT,
		      sim_draw(&scene->random, file_bytes(path, ARY_FILENAME_SNAPSHOT)));
}

/* Overwrites SNAPSHOT in place with random bytes, as some tools write: it stays the same inode. */
static void overwrite(struct scene *scene)
{
	const char *path = scene->rest->server->store;
	struct ary_buf bytes = file_read(path, ARY_FILENAME_SNAPSHOT);

	for (size_t i = 0; i < bytes.size; i++)
		bytes.data[i] = (uint8_t)sim_draw(&scene->random, 256);
	file_write(path, ARY_FILENAME_SNAPSHOT, ary_buf_view(&bytes));
	ary_buf_release(&bytes);
}

/* Does DAMAGE to an intact SNAPSHOT, which the export before has left. */
static void damage_one(struct scene *scene, void (*damage)(struct scene *scene), bool serves)
{
	if (!serves)
		damage(scene);
	server_restart(scene->rest->server);
	rest_reconnect(scene->rest);
	check_maps(scene);
	if (serves)
		damage(scene);
	check_some(scene);
	change_some(scene);
	if (sim_draw(&scene->random, 3) == 0)
		rest_expect(scene->rest, "POST", "/compact?full=true", 200);
	check_some(scene);
	assert_true(server_is_alive(scene->rest->server));
	assert_int_equal(server_stop(scene->rest->server), 0);
	check_export(scene, true);
	check_export(scene, false);
}

static struct scene *start(void)
{
	static const char *const options[] = {"--checkpoint-bytes-min", "1", "--rotate-bytes",
					      "16MiB", NULL};
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	struct scene *scene = calloc(1, sizeof(*scene));

	assert_non_null(scene);
	scene->rest = rest_start(options);
	scene->random.state = seed;
	scene->keys = number_from("ARYAVARTH_FLIP_KEYS", KEYS);
	scene->versions = calloc(scene->keys, sizeof(*scene->versions));
	assert_non_null(scene->versions);
	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	assert_int_equal(server_stop(scene->rest->server), 0);
	fill(scene);
	return scene;
}

/* Of the starts, IGNORED found the damage, and USED had an intact one. */
static void end(struct scene *scene, uint64_t ignored, uint64_t used)
{
	assert_int_equal(count_messages(scene, "event=snapshot_ignored"), ignored);
	assert_int_equal(count_messages(scene, "event=snapshot_used"), used);
	rest_end(scene->rest);
	free(scene->versions);
	free(scene);
}

TEST(flipped_byte_in_the_hint_file_changes_no_response)
{
	uint64_t flips = number_from("ARYAVARTH_FLIPS", FLIPS / one_in());
	struct scene *scene = start();

	if (flips < 2)
		flips = 2;
	for (uint64_t i = 0; i < flips; i++)
		damage_one(scene, flip, i % 2 == 1);
	end(scene, (flips + 1) / 2, flips / 2);
}

TEST(truncated_or_overwritten_hint_file_changes_no_response)
{
	struct scene *scene = start();

	damage_one(scene, cut, false);
	damage_one(scene, cut, true);
	damage_one(scene, overwrite, false);
	damage_one(scene, overwrite, true);
	end(scene, 2, 2);
}

/* ---- Damage to a segment that SNAPSHOT lists ---- */

/* The location of a byte in a segment. */
struct location {
	unsigned log;
	uint64_t offset;
};

static const char *name_log(unsigned log, char out[ARY_FILENAME_BYTES])
{
	ary_filename_segment(log, out);
	return out;
}

/* Chooses a byte of any segment but the last one, which has only the lines of the close. */
static struct location draw_location(struct scene *scene)
{
	const char *path = scene->rest->server->store;
	char name[ARY_FILENAME_BYTES];
	unsigned last = 0;

	while (file_exists(path, name_log(last + 1, name)))
		last++;
	assert_true(last > 2);
	unsigned log = (unsigned)sim_draw(&scene->random, last);

	return (struct location){log,
				 sim_draw(&scene->random, file_bytes(path, name_log(log, name)))};
}

static void flip_log(struct scene *scene, struct location location)
{
	char name[ARY_FILENAME_BYTES];

	file_flip(scene->rest->server->store, name_log(location.log, name), location.offset,
		  (uint8_t)(1 + sim_draw(&scene->random, 255)));
}

/* Whether TEXT says that the line with LOCATION is damaged. */
static bool names_location(const char *text, struct location location)
{
	static const char words[] = ".log: damaged at offset ";
	const char *at = text;

	while ((at = strstr(at, words)) != NULL) {
		const char *digits = at;

		while (digits > text && digits[-1] >= '0' && digits[-1] <= '9')
			digits--;
		at += sizeof(words) - 1;
		uint64_t offset = strtoull(at, NULL, 10);

		if (strtoul(digits, NULL, 10) == location.log && offset <= location.offset &&
		    location.offset - offset < LINE_BYTES_MAX)
			return true;
	}
	return false;
}

static bool has_reported(const struct scene *scene, struct location location)
{
	char *messages = server_read_messages(scene->rest->server);
	bool is_found = names_location(messages, location);

	free(messages);
	return is_found;
}

/* Reads all keys, or a sample. A value is right, or refused because its line is damaged. Returns
 * how many are refused. */
static unsigned count_refused(struct scene *scene)
{
	unsigned refused = 0;

	for (size_t key = 0; key < scene->keys; key += 2 * one_in_few() - 1) {
		struct client_reply reply;
		char target[TEXT_BYTES];
		char value[TEXT_BYTES];

		snprintf(target, sizeof(target), "/keys/k%08zu", key);
		snprintf(value, sizeof(value), VALUE, scene->versions[key], key, 0);
		long status = client_ask(scene->rest->client, "GET", target, NULL, &reply);
		bool is_refused = status == 500 &&
				  strstr((const char *)reply.body, "record-corrupt") != NULL;
		bool is_correct = scene->versions[key] == 0
					  ? status == 404
					  : status == 200 &&
						    strcmp((const char *)reply.body, value) == 0;

		if (!is_correct && !is_refused)
			fail_msg("%s: %ld %s", target, status, (const char *)reply.body);
		refused += is_refused;
		client_reply_release(&reply);
	}
	return refused;
}

/* Starts the server, and waits until it answers reads. A damaged store is never ready. False: the
 * server has refused it, and ended. */
static bool starts(struct scene *scene)
{
	server_relaunch(scene->rest->server);
	rest_reconnect(scene->rest);
	while (server_is_alive(scene->rest->server)) {
		if (client_status(scene->rest->client, "GET", "/keys/none") == 404)
			return true;
		test_sleep_ms(5);
	}
	return false;
}

/* The server finds the damage by itself, and SNAPSHOT does not hide it from the next start. */
static void expect_found(struct scene *scene, struct location location)
{
	const struct server *server = scene->rest->server;
	const char *const words[] = {"export", "--dir", server->store, NULL};
	struct program program;

	assert_int_equal(truncate(server->messages, 0), 0);
	if (starts(scene)) {
		while (count_messages(scene, "event=damage_found") == 0)
			test_sleep_ms(5);
		assert_true(count_refused(scene) <= 1);
		assert_int_not_equal(client_put_status(scene->rest->client, "/keys/new", "1"), 201);
		(void)server_stop(scene->rest->server);
	}
	assert_true(has_reported(scene, location));
	program_run(&program, NULL, words);
	assert_int_not_equal(program.status, 0);
	assert_true(names_location(program.err, location));
	program_release(&program);
}

TEST(flipped_byte_in_a_segment_is_detected)
{
	uint64_t flips = number_from("ARYAVARTH_FLIPS", sample_of(LOG_FLIPS - 1) + 1);
	struct scene *scene = start();
	struct server *server = scene->rest->server;
	char whole[SERVER_PATH_BYTES + 8];

	check_export(scene, false);
	snprintf(whole, sizeof(whole), "%s/whole", server->home);
	store_copy(server->store, whole);
	for (uint64_t i = 0; i < flips; i++) {
		struct location location = draw_location(scene);

		if (i % 2 == 1) {
			assert_true(starts(scene));
			flip_log(scene, location);
			assert_true(count_refused(scene) <= 1);
			server_kill(server);
		} else {
			flip_log(scene, location);
		}
		expect_found(scene, location);
		store_erase(server->store);
		store_copy(whole, server->store);
	}
	rest_end(scene->rest);
	free(scene->versions);
	free(scene);
}
