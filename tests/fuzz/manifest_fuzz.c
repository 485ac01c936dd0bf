/* SPDX-License-Identifier: MIT */
/* Promise: any bytes are the manifest of a backup, or are refused as damaged. A manifest that this
 * version writes reads back with the same shards, and is refused without any one of its lines.
 *
 * Each line of the input gets a checksum, unless it begins with '!'. */
/* Tier: asan */
#include <string.h>

#include "app/backup/manifest.h"
#include "fuzz/checksums.h"
#include "fuzz/fuzz.h"
#include "lib/sim/env.h"

const char fuzz_name[] = "manifest";
const unsigned long fuzz_runs = 20000;

/* Reads TEXT as a manifest into OUT. */
static enum ary_status parse(struct ary_bytes text, struct ary_backup_manifest *out)
{
	struct sim_env sim;
	struct ary_dir *dir;
	struct ary_error err;

	sim_env_init_durable(&sim);
	ARY_CHECK(ary_dir_open(&sim.env, "backups/logs", true, &dir, &err) == ARY_OK);
	sim_disk_put(&sim.disk, ARY_BACKUP_MANIFEST, text);
	enum ary_status status = ary_backup_manifest_read(dir, out, &err);
	ARY_CHECK(status == ARY_OK ? out->count > 0 : status == ARY_CORRUPT && out->count == 0);
	ary_dir_close(dir);
	sim_env_release(&sim);
	return status;
}

/* Appends the text of MANIFEST to OUT. */
static void encode(const struct ary_backup_manifest *manifest, struct ary_buf *out)
{
	struct sim_env sim;
	struct ary_dir *dir;
	struct ary_error err;

	sim_env_init_durable(&sim);
	ARY_CHECK(ary_dir_open(&sim.env, "backups/logs", true, &dir, &err) == ARY_OK);
	ARY_CHECK(ary_backup_manifest_write(dir, manifest, &err) == ARY_OK);
	ARY_CHECK(ary_buf_append(
		out, ary_buf_view(sim_disk_find(&sim.disk, ARY_BACKUP_MANIFEST).bytes)));
	ary_dir_close(dir);
	sim_env_release(&sim);
}

/* Whether TEXT is a string such as `backup` writes: printable ASCII, without any of BANNED. */
static bool is_plain(const struct ary_buf *text, const char *banned)
{
	ARY_CHECK(text->size > 0 && text->data[text->size - 1] == '\0');
	for (size_t i = 0; i + 1 < text->size; i++)
		if (text->data[i] < ' ' || text->data[i] > '~' ||
		    strchr(banned, text->data[i]) != NULL)
			return false;
	return true;
}

static bool are_same(const struct ary_backup_shard *a, const struct ary_backup_shard *b)
{
	return a->id == b->id && a->store == b->store && a->seq == b->seq &&
	       ary_bytes_equal(ary_buf_view(&a->file), ary_buf_view(&b->file)) &&
	       ary_bytes_equal(ary_buf_view(&a->urls), ary_buf_view(&b->urls)) &&
	       ary_bytes_equal(ary_buf_view(&a->owns), ary_buf_view(&b->owns));
}

/* Checks that TEXT is refused without any one of its lines, and with any one twice. */
static void check_lines_count(struct ary_bytes text)
{
	struct ary_backup_manifest none = {.count = 0};
	struct ary_buf changed = {.size = 0};

	for (struct ary_bytes rest = text; rest.size > 0;) {
		const struct ary_bytes from_line = rest;
		const struct ary_bytes before = {text.data, text.size - rest.size};

		(void)ary_bytes_cut(rest, '\n', &rest);
		const struct ary_bytes with_line = {text.data, text.size - rest.size};
		changed.size = 0;
		ARY_CHECK(ary_buf_append(&changed, before) && ary_buf_append(&changed, rest));
		ARY_CHECK(parse(ary_buf_view(&changed), &none) == ARY_CORRUPT);
		changed.size = 0;
		ARY_CHECK(ary_buf_append(&changed, with_line) &&
			  ary_buf_append(&changed, from_line));
		ARY_CHECK(parse(ary_buf_view(&changed), &none) == ARY_CORRUPT);
	}
	ary_buf_release(&changed);
}

static void check_round_trip(const struct ary_backup_manifest *manifest)
{
	struct ary_backup_manifest again = {.count = 0};
	struct ary_buf text = {.size = 0};

	for (size_t i = 0; i < manifest->count; i++) {
		const struct ary_backup_shard *shard = &manifest->shards[i];

		if (!is_plain(&shard->file, "\"\\") || !is_plain(&shard->urls, "") ||
		    !is_plain(&shard->owns, ""))
			return;
	}
	encode(manifest, &text);
	ARY_CHECK(parse(ary_buf_view(&text), &again) == ARY_OK && again.count == manifest->count);
	for (size_t i = 0; i < manifest->count; i++)
		ARY_CHECK(are_same(&manifest->shards[i], &again.shards[i]));
	check_lines_count(ary_buf_view(&text));
	ary_backup_manifest_release(&again);
	ary_buf_release(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct ary_backup_manifest manifest = {.count = 0};
	struct ary_buf text = {.size = 0};

	fuzz_add_checksums((struct ary_bytes){data, size}, &text);
	if (parse(ary_buf_view(&text), &manifest) == ARY_OK) {
		(void)ary_backup_shard_was_at(manifest.shards, "a:8080", true);
		check_round_trip(&manifest);
	}
	ary_backup_manifest_release(&manifest);
	ary_buf_release(&text);
	return 0;
}
