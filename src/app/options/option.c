/* SPDX-License-Identifier: MIT */
#include "app/options/config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/auth/cors.h"
#include "api/message/host.h"
#include "app/options/address_set.h"
#include "base/bytes.h"
#include "base/number.h"
#include "log/record.h"

struct choice {
	const char *text;
	int value;
};

static const struct choice durabilities[] = {
	{"always", ARY_DURABILITY_ALWAYS},
	{"interval", ARY_DURABILITY_INTERVAL},
	{"never", ARY_DURABILITY_NEVER},
	{NULL, 0},
};

static const struct choice levels[] = {
	{"error", ARY_DIAG_ERROR},
	{"warn", ARY_DIAG_WARN},
	{"info", ARY_DIAG_INFO},
	{"debug", ARY_DIAG_DEBUG},
	{NULL, 0},
};

/* Formats BYTES in the largest unit that divides it evenly. */
static void format_size(uint64_t bytes, char *out, size_t size)
{
	static const char *const units[] = {"", "KiB", "MiB", "GiB", "TiB", "PiB"};
	size_t unit = 0;

	while (unit + 1 < sizeof(units) / sizeof(units[0]) && bytes > 0 && bytes % ARY_KIB == 0) {
		bytes /= ARY_KIB;
		unit++;
	}
	snprintf(out, size, "%" PRIu64 "%s", bytes, units[unit]);
}

static const char *put(const char *text, char out[ARY_OPTION_TEXT_BYTES])
{
	snprintf(out, ARY_OPTION_TEXT_BYTES, "%s", text);
	return out;
}

static const char *range_of_sizes(const struct ary_option *option, char out[ARY_OPTION_TEXT_BYTES])
{
	char min[32];
	char max[32];

	format_size(option->min, min, sizeof(min));
	format_size(option->max, max, sizeof(max));
	snprintf(out, ARY_OPTION_TEXT_BYTES, "a size from %s to %s%s", min, max,
		 option->kind == ARY_KIND_LIMIT ? ", auto or none" : "");
	return out;
}

static const char *range_of_numbers(const struct ary_option *option, const char *what,
				    char out[ARY_OPTION_TEXT_BYTES])
{
	if (option->max == UINT64_MAX)
		return put(what, out);
	snprintf(out, ARY_OPTION_TEXT_BYTES, "%s from %" PRIu64 " to %" PRIu64, what, option->min,
		 option->max);
	return out;
}

static const char *range_of_times(const struct ary_option *option, const char *unit,
				  const char *examples, char out[ARY_OPTION_TEXT_BYTES])
{
	snprintf(out, ARY_OPTION_TEXT_BYTES,
		 "%s from %" PRIu64 " to %" PRIu64 ", or with a unit: %s", unit, option->min,
		 option->max, examples);
	return out;
}

const char *ary_option_range(const struct ary_option *option, char out[ARY_OPTION_TEXT_BYTES])
{
	switch (option->kind) {
	case ARY_KIND_SIZE:
	case ARY_KIND_LIMIT:
		return range_of_sizes(option, out);
	case ARY_KIND_COUNT:
		return range_of_numbers(option, "a number", out);
	case ARY_KIND_DURATION:
		return range_of_times(option, "milliseconds", "500ms, 5s", out);
	case ARY_KIND_SECONDS:
		return range_of_times(option, "seconds", "30s, 15m, 12h, 7d", out);
	case ARY_KIND_TTL:
		return range_of_times(option, "seconds", "30s, 15m, 12h, 7d; or none", out);
	case ARY_KIND_STRING:
		return put("text", out);
	case ARY_KIND_LINE:
		return put("printable ASCII text", out);
	case ARY_KIND_ORIGINS:
		return put("origins as https://example.com, or *", out);
	case ARY_KIND_HOSTS:
		return put("names as example.com, or *", out);
	case ARY_KIND_URL:
		return put("http://HOST[:PORT][/PATH], https://... or HOST:PORT; several as A,B,C, "
			   "all in the same form",
			   out);
	case ARY_KIND_BOOLEAN:
		return put("true or false", out);
	case ARY_KIND_DURABILITY:
		return put("always, interval or never", out);
	case ARY_KIND_LEVEL:
		return put("error, warn, info or debug", out);
	case ARY_KIND_ADDRESS:
		return put("HOST:PORT, [HOST]:PORT or PORT", out);
	case ARY_KIND_REVISION:
		return put("a revision, now or reset", out);
	}
	return put("", out);
}

static bool choose(const struct choice *choices, const char *text, int *out)
{
	for (; choices->text != NULL; choices++) {
		if (strcmp(choices->text, text) == 0) {
			*out = choices->value;
			return true;
		}
	}
	return false;
}

static bool read_number(const struct ary_option *option, const char *text, uint64_t *out)
{
	uint64_t number = 0;
	bool valid = false;

	if (option->kind == ARY_KIND_SIZE || option->kind == ARY_KIND_LIMIT)
		valid = ary_parse_size(ary_bytes_of(text), &number);
	else if (option->kind == ARY_KIND_COUNT)
		valid = ary_parse_u64(ary_bytes_of(text), &number);
	else
		valid = ary_parse_duration(ary_bytes_of(text),
					   option->kind == ARY_KIND_DURATION ? 1 : 1000, &number);
	if (!valid || number < option->min || number > option->max)
		return false;
	*out = number;
	return true;
}

static bool read_limit(const struct ary_option *option, const char *text, uint64_t *out)
{
	if (strcmp(text, "auto") == 0)
		*out = UINT64_MAX;
	else if (strcmp(text, "none") == 0)
		*out = 0;
	else
		return read_number(option, text, out);
	return true;
}

/* Parses a revision, or "now" as UINT64_MAX, or "reset" as ARY_SEQ_MAX. */
static bool read_revision(const char *text, uint64_t *out)
{
	if (strcmp(text, "now") == 0)
		*out = UINT64_MAX;
	else if (strcmp(text, "reset") == 0)
		*out = ARY_SEQ_MAX;
	else
		return ary_parse_u64(ary_bytes_of(text), out);
	return true;
}

static bool are_server_urls(const char *text)
{
	struct ary_address_set list;

	if (ary_address_set_parse(text, &list, NULL) != ARY_OK)
		return false;
	ary_address_set_release(&list);
	return true;
}

bool ary_option_parse(const struct ary_option *option, const char *text, struct ary_config *out)
{
	void *field = (char *)out + option->offset;
	int choice = 0;
	bool valid = true;

	switch (option->kind) {
	case ARY_KIND_SIZE:
	case ARY_KIND_COUNT:
	case ARY_KIND_DURATION:
	case ARY_KIND_SECONDS:
		return read_number(option, text, field);
	case ARY_KIND_LIMIT:
		return read_limit(option, text, field);
	case ARY_KIND_TTL:
		return read_number(option, strcmp(text, "none") == 0 ? "0" : text, field);
	case ARY_KIND_LINE:
		valid = ary_bytes_printable(ary_bytes_of(text));
		*(const char **)field = text;
		return valid;
	case ARY_KIND_ORIGINS:
		*(const char **)field = text;
		return ary_cors_are_origins(text);
	case ARY_KIND_HOSTS:
		*(const char **)field = text;
		return ary_host_are_names(text);
	case ARY_KIND_URL:
		*(const char **)field = text;
		return are_server_urls(text);
	case ARY_KIND_STRING:
		*(const char **)field = text;
		return true;
	case ARY_KIND_BOOLEAN:
		return ary_parse_bool(ary_bytes_of(text), field);
	case ARY_KIND_DURABILITY:
		valid = choose(durabilities, text, &choice);
		*(enum ary_durability *)field = (enum ary_durability)choice;
		return valid;
	case ARY_KIND_LEVEL:
		valid = choose(levels, text, &choice);
		*(enum ary_diag_level *)field = (enum ary_diag_level)choice;
		return valid;
	case ARY_KIND_ADDRESS:
		return ary_address_parse(text, field, NULL) == ARY_OK;
	case ARY_KIND_REVISION:
		return read_revision(text, field);
	}
	return false;
}
