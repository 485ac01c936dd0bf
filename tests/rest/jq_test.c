/* SPDX-License-Identifier: MIT */
/* Promise: at any time in a running server under load, with rotation and compaction going on, every
 * complete line of every segment is one JSON object that any JSON reader takes. */
/* Tier: tsan */
#include <dirent.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/http/load.h"
#include "lib/http/rest.h"
#include "lib/test.h"

enum { WRITERS = 8, ENOUGH_WRITES = 1500, GIVE_UP_MS = 60000 };

static void check_line(const char *name, const char *line, size_t size)
{
	json_error_t error;
	json_t *object = json_loadb(line, size, JSON_REJECT_DUPLICATES, &error);

	if (!json_is_object(object))
		fail_msg("%s: %s: %.*s", name, error.text, (int)(size < 200 ? size : 200), line);
	assert_true(json_is_integer(json_object_get(object, "seq")));
	assert_true(json_is_string(json_object_get(object, "cmd")));
	assert_true(json_is_string(json_object_get(object, "crc")));
	json_decref(object);
}

/* Answers how many lines there are in the SIZE bytes at TEXT. Where the server IS_RUNNING, only
 * those before the first empty one count. That takes the place of lines that were being written
 * while the file was read: the line before it may have been cut, and what is behind it may begin in
 * the middle of one. */
static size_t check_text(const char *name, char *text, size_t size, bool is_running)
{
	size_t lines = 0;
	char *line = text;
	char *end;

	while ((end = memchr(line, '\n', size - (size_t)(line - text))) != NULL) {
		if (is_running && end + 1 < text + size && end[1] == '\n')
			break;
		check_line(name, line, (size_t)(end - line));
		lines++;
		line = end + 1;
	}
	return lines;
}

/* A compaction may remove a segment after it was listed and before it is opened. */
static size_t check_file(int directory, const char *name, bool is_running)
{
	int fd = openat(directory, name, O_RDONLY | O_CLOEXEC);
	size_t lines = 0;
	size_t size = 0;
	char *text;
	off_t end;

	if (fd < 0)
		return 0;
	end = lseek(fd, 0, SEEK_END);
	assert_true(end >= 0);
	text = malloc((size_t)end + 1);
	assert_non_null(text);
	while (size < (size_t)end) {
		ssize_t got = pread(fd, text + size, (size_t)end - size, (off_t)size);

		if (got <= 0)
			break;
		size += (size_t)got;
	}
	close(fd);
	if (size > 0)
		lines = check_text(name, text, size, is_running);
	free(text);
	return lines;
}

static size_t check_logs(const struct server *server)
{
	char path[SERVER_PATH_BYTES + 8];
	struct dirent *entry;
	size_t lines = 0;
	DIR *directory;
	int fd;

	snprintf(path, sizeof(path), "%s/logs", server->store);
	directory = opendir(path);
	assert_non_null(directory);
	fd = dirfd(directory);
	assert_true(fd >= 0);
	while ((entry = readdir(directory)) != NULL) {
		size_t size = strlen(entry->d_name);

		if (size > 4 && strcmp(entry->d_name + size - 4, ".log") == 0)
			lines += check_file(fd, entry->d_name, server->pid != 0);
	}
	closedir(directory);
	return lines;
}

TEST(every_complete_log_file_line_is_valid_json_under_write_load)
{
	struct rest *rest = *state;
	struct load *load = load_start(rest->server->port, WRITERS);
	long long end = test_now_ms() + GIVE_UP_MS;
	size_t most = 0;

	rest_expect_put(rest, "/keys/odd%00%FF%0A%22", "\"\\\n\0\xff", 5, 201);
	while (load_acknowledged(load) < ENOUGH_WRITES) {
		size_t lines = check_logs(rest->server);

		most = lines > most ? lines : most;
		assert_true(test_now_ms() < end);
	}
	load_stop(load);
	assert_true(most > 0);
	assert_true(check_logs(rest->server) > 0);
	load_check(load, rest->server->port);
	load_destroy(load);
	assert_int_equal(server_stop(rest->server), 0);
	assert_true(check_logs(rest->server) > 0);
}

static int setup(void **state)
{
	static const char *const options[] = {"--rotate-bytes", "16384", "--compact-stale-bytes",
					      "32768", NULL};

	*state = rest_start(options);
	return 0;
}

GROUP(setup, rest_teardown);
