/* SPDX-License-Identifier: MIT */
#include "app/options/served_options.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "app/options/console.h"
#include "base/base64.h"
#include "log/filename.h"
#include "log/record.h"
#include "store/datadir/except_list.h"
#include "store/datadir/small_file.h"

/* --history-except is recorded in base64, because a small file has no escapes. */
#define EXCEPT_NAME "history-except_b64"

enum { FILE_BYTES_MAX = ARY_SMALL_FILE_BYTES_MAX + 2 * ARY_EXCEPT_LIST_BYTES_MAX };

/* The other options that commands inherit from the server. All are uint64_t fields. */
static const struct {
	enum ary_option_id id;
	bool only_rises; /* inherit the value only if it is above the default */
	/* only a cache records the value: larger segments would break the bound of its directory */
	bool only_cache;
} inherited[] = {
	{.id = ARY_OPTION_history_seconds},
	{.id = ARY_OPTION_history_max_seconds},
	{.id = ARY_OPTION_history_bytes_max},
	{.id = ARY_OPTION_tombstone_seconds},
	{.id = ARY_OPTION_compact_stale_bytes},
	{.id = ARY_OPTION_max_key_bytes, .only_rises = true},
	{.id = ARY_OPTION_max_value_bytes, .only_rises = true},
	{.id = ARY_OPTION_rotate_bytes, .only_cache = true},
	{.id = ARY_OPTION_merge_bytes_max, .only_cache = true},
};

enum { INHERITED_COUNT = sizeof(inherited) / sizeof(inherited[0]) };

static const struct ary_option *option_at(size_t i)
{
	size_t count;

	return &ary_options(&count)[inherited[i].id];
}

static uint64_t number_of(const struct ary_config *config, const struct ary_option *option)
{
	uint64_t number;

	memcpy(&number, (const char *)config + option->offset, sizeof(number));
	return number;
}

/* ---- The server records its options in DIR/OPTIONS ---- */

/* Formats the contents of DIR/OPTIONS in OUT: a JSON object, without its closing brace. It has each
 * inherited option that is set in CONFIG. Returns the size, or 0 if none is set. */
static int print_options(const struct ary_config *config, char out[FILE_BYTES_MAX])
{
	const struct ary_bytes except = ary_except_list_text(config->history_except);
	int size = 0;

	if (except.size > 0) {
		size = snprintf(out, FILE_BYTES_MAX, "{\"" EXCEPT_NAME "\":\"");
		ary_base64_encode(except, (uint8_t *)out + size);
		size += (int)ary_base64_size(except.size);
		out[size++] = '"';
	}
	for (size_t i = 0; i < INHERITED_COUNT; i++) {
		if (config->is_set[inherited[i].id] &&
		    (!inherited[i].only_cache || config->cache_bytes > 0))
			size += snprintf(out + size, (size_t)(FILE_BYTES_MAX - size),
					 "%c\"%s\":%" PRIu64, size == 0 ? '{' : ',',
					 option_at(i)->flag, number_of(config, option_at(i)));
	}
	return size;
}

/* Writes or removes DIR/OPTIONS. An unchanged file is left alone, so that a start on a full disk
 * needs no space for it. */
static enum ary_status write_options(struct ary_dir *root, const struct ary_config *config,
				     struct ary_error *err)
{
	char line[FILE_BYTES_MAX];
	uint8_t old[FILE_BYTES_MAX];
	size_t old_size;
	int size = print_options(config, line);
	size_t file_size = size > 0 ? (size_t)size + ARY_RECORD_TRAILER_BYTES : 0;

	if (ary_small_file_read_into(root, ARY_FILENAME_OPTIONS,
				     (struct ary_span){old, sizeof(old)}, &old_size,
				     err) == ARY_OK &&
	    old_size == file_size && memcmp(old, line, (size_t)size) == 0)
		return ARY_OK;
	if (size > 0)
		return ary_small_file_replace_from(root, ARY_FILENAME_OPTIONS, (uint8_t *)line,
						   (size_t)size, err);
	enum ary_status status = ary_dir_unlink_if_there(root, ARY_FILENAME_OPTIONS, err);
	return status == ARY_OK ? ary_dir_sync_if_able(root, err) : status;
}

void ary_served_options_record(const struct ary_config *config)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];
	struct ary_error err;
	struct ary_dir *root;
	enum ary_status status = ary_dir_open(ary_env_posix(), config->dir, false, &root, &err);

	if (status == ARY_OK) {
		status = write_options(root, config, &err);
		/* If --history-max returns, it must count from that start, as it does at first. */
		if (status == ARY_OK && config->history_max_seconds == 0)
			status = ary_dir_unlink_if_there(root, ARY_FILENAME_COMPACTED, &err);
		ary_dir_close(root);
	}
	if (status != ARY_OK)
		ary_diag(ARY_DIAG_WARN, "options_not_recorded",
			 "error=%s hint=\"commands with --dir do not inherit this server's "
			 "--history "
			 "and limits; pass these to them, or restart the server\"",
			 ary_diag_quote(err.text, quoted));
}

/* ---- Reading OPTIONS, for commands other than `serve` ---- */

static enum ary_status apply_except(struct ary_bytes line, struct ary_config *config,
				    struct ary_error *err)
{
	struct ary_buf list = {.size = 0};
	struct ary_bytes text;

	if (config->is_set[ARY_OPTION_history_except] ||
	    !ary_small_file_find(line, EXCEPT_NAME, &text))
		return ARY_OK;
	(void)ary_bytes_cut(text, '"', &text);
	enum ary_status status = ary_base64_decode(ary_bytes_cut(text, '"', &text), &list);
	if (status == ARY_OK)
		status = ary_buf_append_nul(&list) ? ary_except_list_check((char *)list.data, err)
						   : ARY_NO_MEMORY;
	if (status != ARY_OK) {
		ary_buf_release(&list);
		return ary_fail(err, status == ARY_INVALID ? ARY_CORRUPT : status,
				"cannot decode " EXCEPT_NAME);
	}
	config->variables[ARY_OPTION_history_except] = (char *)list.data;
	config->history_except = (char *)list.data;
	return ARY_OK;
}

static enum ary_status apply_options(struct ary_bytes line, struct ary_config *config,
				     struct ary_error *err)
{
	for (size_t i = 0; i < INHERITED_COUNT; i++) {
		const struct ary_option *option = option_at(i);
		struct ary_bytes text;
		uint64_t number;

		if (config->is_set[inherited[i].id] ||
		    !ary_small_file_find(line, option->flag, &text))
			continue;
		if (!ary_parse_u64(text, &number) || number < option->min || number > option->max)
			return ary_fail(err, ARY_CORRUPT, "%s is out of range", option->flag);
		if (!inherited[i].only_rises || number > number_of(config, option))
			memcpy((char *)config + option->offset, &number, sizeof(number));
	}
	return apply_except(line, config, err);
}

static enum ary_status read_options(struct ary_dir *root, struct ary_config *config,
				    struct ary_error *err)
{
	uint8_t line[FILE_BYTES_MAX];
	size_t size;
	enum ary_status status = ary_small_file_read_into(root, ARY_FILENAME_OPTIONS,
							  (struct ary_span){line, sizeof(line)},
							  &size, err);

	if (status == ARY_OK && size > 0)
		status = apply_options((struct ary_bytes){line, size}, config, err);
	if (status != ARY_CORRUPT)
		return status;
	return ary_error_wrap(
		err, status,
		"%s is damaged, so the server's --history is unknown; start the server "
		"once, or remove this file",
		ARY_FILENAME_OPTIONS);
}

enum ary_exit ary_served_options_inherit(uint64_t command, struct ary_config *config)
{
	struct ary_error err;
	struct ary_dir *root;

	if (!(command & ARY_FOR_DATA) || config->on_server)
		return ARY_EXIT_OK;
	enum ary_status status = ary_dir_open(ary_env_posix(), config->dir, false, &root, &err);
	/* There is no store yet. The command itself reports that, or creates the store. */
	if (status == ARY_NOT_FOUND || (status != ARY_OK && err.os_errno == ENOTDIR))
		return ARY_EXIT_OK;
	if (status == ARY_OK) {
		status = read_options(root, config, &err);
		ary_dir_close(root);
	}
	if (status == ARY_OK || !(command & (ARY_FOR_WRITE | ARY_FOR_COMPACT)))
		return ARY_EXIT_OK;
	return ary_complain(ARY_EXIT_STORE, "%s", err.text);
}
