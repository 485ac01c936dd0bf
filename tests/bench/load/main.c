/* SPDX-License-Identifier: MIT */
/* The load generator of script/bench. It talks only to 127.0.0.1, and checks every reply.
 *
 *   load run SETTING...    requests for some time; prints their number, the microseconds that all
 *                          took, and p50 and p99 in microseconds
 *   load fill SETTING...   the same, but writes each key once
 *   load each SETTING...   the same, but reads each key once
 *   load open SETTING...   requests at a fixed rate, from "running" on standard error until SIGUSR1
 *                          or the time is over; prints a line for each: GET or PUT, its planned
 *                          time in microseconds since 1970, its latency, and the duration of its
 *                          fsync (0: unknown)
 *   load print SETTING...  prints a write for each key, for POST /changes or `redis-cli --pipe`
 *   load files SETTING...  writes a file for each key, below the current folder
 *   load hold FOLDER...    keeps their files in the page cache, from "held" until it is killed
 *   load cpu PID...        prints the microseconds of processor time that the processes have used
 *
 * A SETTING is NAME=VALUE, and the last one of a name counts:
 *   protocol      http, bare, resp, http-incr, resp-incr, webdis, etcd; for `print` also lines;
 *                 http-shared, which reads key 0 with the token of each key;
 *                 and those for many keys, which lists.c explains
 *   port, tls, token    where the server is; tls=1 for HTTPS; a bearer token
 *   origin        each HTTP request has this Origin, and its response must allow that origin
 *   tokens        a file with a token in each line: key N is PREFIX/N/doc, with the Nth token
 *   prefix, keys  the keys are PREFIX/123/0456123, up to ten million
 *   users         key N is PREFIX/USER/N instead, where USER is N modulo this number
 *   kind, bytes   the values are json, hindi or binary, of 32 bytes or more
 *   ttl           of writes, in seconds
 *   page          how many keys a list, a multi-get or a transaction has
 *   distribution  uniform or zipfian; seed chooses the sequence
 *   writes        percent of the requests
 *   rate          for `open`: requests a second; reads and writes have `connections` each
 *   timing        1: a PUT over HTTP asks for Server-Timing
 *   connections, ms, pause_us    how many, for how long, and the pause before each request */
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "bench/load/load.h"
#include "bench/load/protocols.h"

struct load_settings load_settings = {
	.protocol = "http",
	.prefix = "user",
	.kind = "json",
	.distribution = "uniform",
	.keys = 1,
	.bytes = 100,
	.page = 100,
	.connections = 64,
	.ms = 1000,
};

static const struct setting {
	const char *name;
	const char **text;
	uint64_t *number;
	uint64_t min, max;
} settings[] = {
	{"protocol", &load_settings.protocol, NULL, 1, 32},
	{"prefix", &load_settings.prefix, NULL, 1, 32},
	{"kind", &load_settings.kind, NULL, 1, 16},
	{"distribution", &load_settings.distribution, NULL, 1, 16},
	{"token", &load_settings.token, NULL, 1, 1024},
	{"tokens", &load_settings.tokens, NULL, 1, 4096},
	{"origin", &load_settings.origin, NULL, 1, 256},
	{"port", NULL, &load_settings.port, 1, 65535},
	{"tls", NULL, &load_settings.tls, 0, 1},
	{"keys", NULL, &load_settings.keys, 1, 10000000},
	{"users", NULL, &load_settings.users, 1, 10000000},
	{"bytes", NULL, &load_settings.bytes, 32, 1 << 26},
	{"ttl", NULL, &load_settings.ttl, 0, UINT32_MAX},
	{"page", NULL, &load_settings.page, 1, 1000},
	{"connections", NULL, &load_settings.connections, 1, LOAD_CONNECTIONS_MAX},
	{"ms", NULL, &load_settings.ms, 1, 3600000},
	{"writes", NULL, &load_settings.writes, 0, 100},
	{"pause_us", NULL, &load_settings.pause_us, 0, 999999},
	{"rate", NULL, &load_settings.rate, 1, 10000000},
	{"timing", NULL, &load_settings.timing, 0, 1},
	{"seed", NULL, &load_settings.seed, 0, UINT32_MAX},
};

void load_die(const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	fputs("load: ", stderr);
	vfprintf(stderr, format, arguments);
	fputc('\n', stderr);
	va_end(arguments);
	exit(1);
}

void *load_alloc(size_t size)
{
	void *memory = calloc(1, size);

	if (memory == NULL)
		load_die("out of memory");
	return memory;
}

size_t load_buffer_bytes(void)
{
	return 2 * load_settings.bytes + LOAD_HEAD_BYTES_MAX + load_list_bytes();
}

/* The limits of a text are those of its length. */
static void set(const struct setting *setting, const char *value)
{
	char *end;
	uint64_t number = strtoull(value, &end, 10);

	if (setting->text != NULL)
		number = strlen(value);
	else if (end == value || *end != '\0')
		load_die("%s must be a number", setting->name);
	if (number < setting->min || number > setting->max)
		load_die("%s is out of range", setting->name);
	if (setting->text != NULL)
		*setting->text = value;
	else
		*setting->number = number;
}

static void read_setting(const char *argument)
{
	for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
		size_t size = strlen(settings[i].name);

		if (strncmp(argument, settings[i].name, size) == 0 && argument[size] == '=') {
			set(&settings[i], argument + size + 1);
			return;
		}
	}
	load_die("%s is not a setting", argument);
}

static void print_writes(void)
{
	const struct load_protocol *protocol = load_find_protocol();
	struct load_exchange exchange = {.is_write = true};

	exchange.request = load_alloc(load_buffer_bytes());
	for (uint64_t i = 0; i < load_settings.keys; i++) {
		exchange.key = load_scatter(i);
		exchange.request_size = 0;
		protocol->format(&exchange);
		if (fwrite(exchange.request, exchange.request_size, 1, stdout) != 1)
			load_die("standard output: %s", strerror(errno));
	}
	free(exchange.request);
}

static void make_folders_of(char *name)
{
	for (char *slash = strchr(name, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		if (mkdir(name, 0755) != 0 && errno != EEXIST)
			load_die("%s: %s", name, strerror(errno));
		*slash = '/';
	}
}

/* Folder by folder, which is faster. An existing file must not be longer than the value. */
static void write_files(void)
{
	char *value = load_alloc(load_settings.bytes);
	char name[LOAD_KEY_BYTES_MAX];

	for (uint64_t first = 0; first < 1000; first++) {
		for (uint64_t key = first; key < load_settings.keys; key += 1000) {
			int fd;

			load_name(key, name);
			load_value(key, value);
			if (key == first)
				make_folders_of(name);
			fd = open(name, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
			if (fd < 0 ||
			    write(fd, value, load_settings.bytes) != (ssize_t)load_settings.bytes ||
			    close(fd) != 0)
				load_die("%s: %s", name, strerror(errno));
		}
	}
	free(value);
}

/* A file that has gone meanwhile is no error. Without the permission to lock, it is only read. */
static int hold_file(const char *path, const struct stat *status, int type, struct FTW *walk)
{
	size_t size = type == FTW_F ? (size_t)status->st_size : 0;
	int fd = size > 0 ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	void *bytes;

	(void)walk;
	if (fd < 0)
		return 0;
	bytes = mmap(NULL, size, PROT_READ, MAP_SHARED | MAP_POPULATE, fd, 0);
	if (bytes == MAP_FAILED)
		load_die("%s: %s", path, strerror(errno));
	(void)mlock(bytes, size);
	return close(fd);
}

/* Some virtual machines evict idle pages within seconds, although they have free memory. */
static void hold_folders(char **folders)
{
	for (; *folders != NULL; folders++) {
		if (nftw(*folders, hold_file, 16, FTW_PHYS) != 0)
			load_die("%s: %s", *folders, strerror(errno));
	}
	puts("held");
	fflush(stdout);
	pause();
}

/* /proc tells this only in hundredths of a second. A process that has ended counts as 0. */
static void print_cpu(char **pids)
{
	uint64_t us = 0;

	for (; *pids != NULL; pids++) {
		struct timespec used;
		clockid_t clock;

		if (clock_getcpuclockid((pid_t)strtol(*pids, NULL, 10), &clock) == 0 &&
		    clock_gettime(clock, &used) == 0)
			us += (uint64_t)used.tv_sec * 1000000 + (uint64_t)used.tv_nsec / 1000;
	}
	printf("%" PRIu64 "\n", us);
}

int main(int argc, char **argv)
{
	const char *action = argc > 1 ? argv[1] : "";

	if (strcmp(action, "cpu") == 0) {
		print_cpu(argv + 2);
		return 0;
	}
	if (strcmp(action, "hold") == 0) {
		hold_folders(argv + 2);
		return 0;
	}
	for (int i = 2; i < argc; i++)
		read_setting(argv[i]);
	load_init_data();
	if (strcmp(action, "fill") == 0)
		load_settings.writes = 100;
	if (strcmp(action, "run") == 0 || strcmp(action, "fill") == 0 ||
	    strcmp(action, "each") == 0)
		load_run(strcmp(action, "run") != 0);
	else if (strcmp(action, "open") == 0)
		load_run_open();
	else if (strcmp(action, "print") == 0)
		print_writes();
	else if (strcmp(action, "files") == 0)
		write_files();
	else
		load_die("usage: load run|fill|each|open|print|files SETTING..., hold FOLDER... "
			 "or cpu PID...");
	return fflush(stdout) == 0 ? 0 : 1;
}
