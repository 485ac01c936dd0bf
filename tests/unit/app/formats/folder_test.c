/* SPDX-License-Identifier: MIT */
/* Promise: each file of a folder becomes a key with its bytes and type, in a fixed order. Nothing
 * outside the folder is read, and whatever is skipped is named. */
/* Tier: asan */
#include "app/formats/folder.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "lib/test.h"
#include "lib/tmpdir.h"

enum { PART = ARY_RECORD_PART_BYTES_MAX };

/* The tests run in `tmpdir`, and read its folder `in`. */
static struct {
	struct tmpdir tmpdir;
	struct ary_reader reader;
	struct ary_error error;
	char events[1024]; /* a line for each change and omission */
	char type[64];	   /* of the last Set */
	struct ary_buf parts;
} run;

#define ROOM (sizeof(run.events) - strlen(run.events))
#define NOTE(...) (void)snprintf(strchr(run.events, 0), ROOM, __VA_ARGS__)
#define SHOWN(bytes) (int)(bytes).size, (const char *)(bytes).data

static enum ary_status yield(void *context, const struct ary_change *change, struct ary_error *err)
{
	const struct ary_record_large *large = &change->large;

	(void)context;
	(void)err;
	if (change->op == ARY_CHANGE_PART) {
		NOTE("part %d.%d\n", (int)change->upload, (int)change->part);
		assert_true(ary_buf_append(&run.parts, change->value));
		return ARY_OK;
	}
	if (large->count > 0)
		NOTE("%.*s: upload %d, %d parts, %d bytes\n", SHOWN(change->key),
		     (int)large->upload, (int)large->count, (int)large->size);
	else
		NOTE("%.*s=%.*s\n", SHOWN(change->key), SHOWN(change->value));
	(void)snprintf(run.type, sizeof(run.type), "%.*s", SHOWN(change->attributes.type));
	return ARY_OK;
}

static void omit(void *context, const char *what, struct ary_bytes name)
{
	(void)context;
	NOTE("%s: %.*s\n", what, SHOWN(name));
}

static void restart(const char *path)
{
	ary_reader_release(ary_folder_format(), &run.reader);
	ary_buf_release(&run.parts);
	run.reader = (struct ary_reader){.path = path, .yield = yield, .omit = omit};
	run.error.status = ARY_OK;
	run.events[0] = '\0';
}

/* Reads until the events contain TEXT; NULL: to the end. */
static enum ary_status read_until(const char *text)
{
	enum ary_status status = ARY_OK;

	while (status == ARY_OK && !run.reader.is_done &&
	       (text == NULL || strstr(run.events, text) == NULL))
		status = ary_reader_step(ary_folder_format(), &run.reader, &run.error);
	return status;
}

static void gives(const char *events)
{
	assert_int_equal(read_until(NULL), ARY_OK);
	assert_int_equal(run.error.status, ARY_OK);
	assert_string_equal(run.events, events);
}

static void fails_with(const char *text)
{
	assert_int_not_equal(read_until(NULL), ARY_OK);
	if (strstr(run.error.text, text) == NULL)
		fail_msg("the error is '%s'", run.error.text);
}

/* Writes the file PATH, and makes its folders. */
static void put(const char *path, const char *text)
{
	for (const char *at = strchr(path, '/'); at != NULL; at = strchr(at + 1, '/')) {
		char folder[TMPDIR_PATH_BYTES];

		(void)snprintf(folder, sizeof(folder), "%.*s", (int)(at - path), path);
		(void)mkdir(folder, 0700);
	}
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	assert_int_equal(close(fd), 0);
}

static void put_zeros(const char *path, off_t size)
{
	put(path, "");
	assert_int_equal(truncate(path, size), 0);
}

static void put_link(const char *path, const char *target)
{
	assert_int_equal(symlink(target, path), 0);
}

static int setup(void **state)
{
	(void)state;
	tmpdir_create(&run.tmpdir);
	restart("in");
	return chdir(run.tmpdir.path) != 0 ? -1 : mkdir("in", 0700);
}

static int teardown(void **state)
{
	(void)state;
	restart(NULL);
	tmpdir_remove(&run.tmpdir);
	return chdir("/");
}

EACH(setup, teardown);

TEST(import_reads_files_depth_first_in_byte_order)
{
	gives("");
	put("in/b/z/y", "1\r\n");
	put("in/c d", "");
	put("in/..e", "2");
	put("in/b/a", "3");
	put_link("alias", "in");
	restart("alias/");
	gives("..e=2\nb/a=3\nb/z/y=1\r\n\nc d=\n");
}

TEST(content_type_of_a_file_comes_from_its_extension_and_content)
{
	static const char *const cases[][3] = {
		{"in/a.b.JSON", "{}", "application/json"},
		{"in/b.png", "\x89PNG", "image/png"},
		{"in/c.html", "caf\xe9", "application/octet-stream"},
		{"in/d.png/file", "caf\xc3\xa9", "text/plain; charset=utf-8"},
		{"in/e", "\x01", "application/octet-stream"},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		put(cases[i][0], cases[i][1]);
		restart("in");
		assert_int_equal(read_until(NULL), ARY_OK);
		assert_string_equal(run.type, cases[i][2]);
	}
}

TEST(import_skips_and_reports_git_folders_data_directories_and_fifos)
{
	put("in/.git/config", "secret");
	put("in/data/logs/1.log", "secret");
	put("in/data/LOCK", "");
	put("in/logs/1.log", "1");
	assert_int_equal(mkfifo("in/pipe", 0600), 0);
	put_link("in/x", ".git/config");
	put_link("in/y", "data/logs");
	gives("Git directories: .git\ndata directories: data\nlogs/1.log=1\n"
	      "FIFOs, sockets and devices: pipe\n"
	      "links into skipped folders: x\nlinks into skipped folders: y\n");
	restart("in/data");
	fails_with("aryavarth export --dir in/data");
}

TEST(import_follows_only_symlinks_that_stay_inside_the_folder)
{
	char path[TMPDIR_PATH_BYTES];

	put("in/a", "1");
	put("inner/a", "secret");
	put_link("in/b", tmpdir_join(&run.tmpdir, "in/a", path));
	put_link("in/c", "../inner/a");
	put_link("in/d", "..");
	put_link("in/e", "nothing");
	put_link("in/f", "f");
	put_link("in/g", ".");
	gives("a=1\nb=1\nlinks that leave the folder: c\nlinks that leave the folder: d\n"
	      "broken links: e\nbroken links: f\nlinks to a parent folder: g\n");
}

TEST(import_skips_symlinks_that_form_a_folder_cycle)
{
	put("in/a/x", "1");
	put("in/b/y", "2");
	put_link("in/a/b", "../b");
	put_link("in/b/a", "../a");
	gives("links to a folder within a linked folder: a/b/a\na/b/y=2\na/x=1\n"
	      "links to a folder within a linked folder: b/a/b\nb/a/x=1\nb/y=2\n");
}

TEST(import_of_a_kubernetes_config_map_mount_yields_each_key_once)
{
	put("in/..2026_01/port", "80");
	put("in/..2026_01/tls/mode", "on");
	put_link("in/..data", "..2026_01");
	put_link("in/port", "..data/port");
	put_link("in/tls", "..data/tls");
	gives("internal folders of Kubernetes: ..2026_01\ninternal folders of Kubernetes: ..data\n"
	      "port=80\ntls/mode=on\n");
}

TEST(import_fails_if_a_folder_is_replaced_by_a_symlink_meanwhile)
{
	put("in/sub/a", "1");
	put("in/sub/b", "2");
	put("out/b", "secret");
	assert_int_equal(read_until("sub/a"), ARY_OK);
	assert_int_equal(rename("in/sub", "old"), 0);
	put_link("in/sub", "../out");
	fails_with("cannot open directory");
	assert_string_equal(run.events, "sub/a=1\n");
}

TEST(missing_folder_or_file_is_an_error)
{
	put("in/a", "1");
	put("in/b", "2");
	assert_int_equal(read_until("a=1"), ARY_OK);
	assert_int_equal(unlink("in/b"), 0);
	fails_with("in/b");
	restart("nothing");
	fails_with("nothing");
	restart("in/a");
	fails_with("directory");
}

TEST(unreadable_file_is_an_error)
{
	const uid_t user = geteuid();

	put("in/a", "1");
	put("in/b", "2");
	assert_true(chmod("in", 0755) == 0 && chmod("in/b", 0) == 0);
	assert_int_equal(read_until("a=1"), ARY_OK);
	if (user == 0 && seteuid(65534) != 0)
		test_skip_case("root reads every file, and there is no other user");
	enum ary_status status = read_until(NULL);
	assert_int_equal(seteuid(user), 0);
	assert_int_equal(status, ARY_IO);
	assert_non_null(strstr(run.error.text, "in/b: Permission denied"));
}

TEST(file_over_1_mib_is_imported_in_parts)
{
	char *text = memset(ary_alloc(PART + 2), 'x', PART);

	(void)snprintf(text + PART - 1, 3, "\xc3\xa9");
	put_zeros("in/a", PART);
	put("in/b", text);
	put_zeros("in/c", (off_t)2 * PART);
	assert_int_equal(read_until("part"), ARY_OK);
	assert_int_equal(run.parts.size, PART);
	assert_int_equal(read_until("b:"), ARY_OK);
	assert_true(ary_bytes_equal(ary_buf_view(&run.parts), ary_bytes_of(text)));
	assert_string_equal(run.type, ARY_READER_TEXT_TYPE);
	gives("a=\npart 2.0\npart 2.1\nb: upload 2, 2 parts, 1048577 bytes\n"
	      "part 3.0\npart 3.1\nc: upload 3, 2 parts, 2097152 bytes\n");
	free(text);
}

TEST(file_above_the_largest_value_is_refused)
{
	put_zeros("in/a", (off_t)PART * ARY_RECORD_PARTS_MAX);
	assert_int_equal(read_until("part"), ARY_OK);
	put_zeros("in/a", (off_t)PART * ARY_RECORD_PARTS_MAX + 1);
	restart("in");
	fails_with("a has more than 64 GiB");
}

TEST(import_fails_if_a_file_changes_size_while_it_is_read)
{
	for (int change = -1; change <= 1; change += 2) {
		put_zeros("in/a", PART + 2);
		restart("in");
		assert_int_equal(read_until("part"), ARY_OK);
		put_zeros("in/a", PART + 2 + change);
		fails_with("changed its size");
	}
}

TEST(folder_import_reports_out_of_memory)
{
	bool has_failed = true;

	put("in/a/b", "1");
	for (unsigned long n = 1; has_failed; n++) {
		restart("in");
		ary_alloc_fail_at(n, 0);
		enum ary_status status = read_until(NULL);
		has_failed = ary_alloc_failed();
		ary_alloc_fail_at(0, 0);
		assert_int_equal(status, has_failed ? ARY_NO_MEMORY : ARY_OK);
	}
}
