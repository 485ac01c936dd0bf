/* SPDX-License-Identifier: MIT */
#include "log/filename.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/number.h"
#include "log/record.h"

#define LOG_SUFFIX ".log"
#define TEMPORARY_SUFFIX ".log.tmp"
#define KEYS_SUFFIX ".keys"

enum ary_name_kind ary_name_parse(const char *name, uint64_t *log_out)
{
	const char *suffix = strchr(name, '.');
	uint64_t log;

	if (strcmp(name, ARY_NAME_SNAPSHOT) == 0 || strcmp(name, ARY_NAME_SNAPSHOT_TEMPORARY) == 0)
		return ARY_NAME_CACHE;
	if (suffix == NULL)
		return ARY_NAME_FOREIGN;
	struct ary_bytes digits = {(const uint8_t *)name, (size_t)(suffix - name)};
	if (!ary_parse_u64(digits, &log) || log > ARY_SEQ_MAX)
		return ARY_NAME_FOREIGN;
	bool temporary = strcmp(suffix, TEMPORARY_SUFFIX) == 0;
	if (!temporary && strcmp(suffix, LOG_SUFFIX) != 0)
		return ARY_NAME_FOREIGN;
	*log_out = log;
	return temporary ? ARY_NAME_TEMPORARY : ARY_NAME_LOG;
}

void ary_name_log(uint64_t log, char out[ARY_NAME_BYTES])
{
	snprintf(out, ARY_NAME_BYTES, "%" PRIu64 LOG_SUFFIX, log);
}

void ary_name_temporary(uint64_t log, char out[ARY_NAME_BYTES])
{
	snprintf(out, ARY_NAME_BYTES, "%" PRIu64 TEMPORARY_SUFFIX, log);
}

void ary_name_history(uint64_t seq, uint32_t id, char out[ARY_NAME_BYTES])
{
	snprintf(out, ARY_NAME_BYTES, "%" PRIu64 "-%08" PRIx32 LOG_SUFFIX, seq, id);
}

void ary_name_keys(const char *file, char out[ARY_NAME_BYTES])
{
	snprintf(out, ARY_NAME_BYTES, "%.*s" KEYS_SUFFIX, (int)strcspn(file, "."), file);
}

bool ary_name_is_keys(const char *name)
{
	const char *suffix = strchr(name, '.');

	return suffix != NULL && strcmp(suffix, KEYS_SUFFIX) == 0;
}

bool ary_name_parse_history(const char *name, uint64_t *seq_out, uint32_t *id_out)
{
	enum { DOT_PLACE = 1 + ARY_HEX32_DIGITS };
	const char *dash = strchr(name, '-');
	uint64_t seq;

	if (dash == NULL || strlen(dash) <= DOT_PLACE + 1 || dash[DOT_PLACE] != '.')
		return false;
	struct ary_bytes digits = {(const uint8_t *)name, (size_t)(dash - name)};
	if (!ary_parse_u64(digits, &seq) || seq == 0 || seq > ARY_SEQ_MAX ||
	    !ary_parse_hex32((const uint8_t *)dash + 1, id_out))
		return false;
	*seq_out = seq;
	return true;
}
