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

enum ary_filename_kind ary_filename_parse(const char *name, uint64_t *number_out)
{
	const char *suffix = strchr(name, '.');
	uint64_t number;

	if (strcmp(name, ARY_FILENAME_SNAPSHOT) == 0 ||
	    strcmp(name, ARY_FILENAME_SNAPSHOT_TEMPORARY) == 0)
		return ARY_FILENAME_CACHE;
	if (suffix == NULL)
		return ARY_FILENAME_FOREIGN;
	struct ary_bytes digits = {(const uint8_t *)name, (size_t)(suffix - name)};
	if (!ary_parse_u64(digits, &number) || number > ARY_SEQ_MAX)
		return ARY_FILENAME_FOREIGN;
	bool temporary = strcmp(suffix, TEMPORARY_SUFFIX) == 0;
	if (!temporary && strcmp(suffix, LOG_SUFFIX) != 0)
		return ARY_FILENAME_FOREIGN;
	*number_out = number;
	return temporary ? ARY_FILENAME_TEMPORARY : ARY_FILENAME_SEGMENT;
}

void ary_filename_segment(uint64_t number, char out[ARY_FILENAME_BYTES])
{
	snprintf(out, ARY_FILENAME_BYTES, "%" PRIu64 LOG_SUFFIX, number);
}

void ary_filename_temporary(uint64_t number, char out[ARY_FILENAME_BYTES])
{
	snprintf(out, ARY_FILENAME_BYTES, "%" PRIu64 TEMPORARY_SUFFIX, number);
}

void ary_filename_archive(uint64_t seq, uint32_t id, char out[ARY_FILENAME_BYTES])
{
	snprintf(out, ARY_FILENAME_BYTES, "%" PRIu64 "-%08" PRIx32 LOG_SUFFIX, seq, id);
}

void ary_filename_key_index(const char *file, char out[ARY_FILENAME_BYTES])
{
	snprintf(out, ARY_FILENAME_BYTES, "%.*s" KEYS_SUFFIX, (int)strcspn(file, "."), file);
}

bool ary_filename_is_key_index(const char *name)
{
	const char *suffix = strchr(name, '.');

	return suffix != NULL && strcmp(suffix, KEYS_SUFFIX) == 0;
}

bool ary_filename_parse_archive(const char *name, uint64_t *seq_out, uint32_t *id_out)
{
	enum { DOT_INDEX = 1 + ARY_HEX32_DIGITS };
	const char *dash = strchr(name, '-');
	uint64_t seq;

	if (dash == NULL || strlen(dash) <= DOT_INDEX + 1 || dash[DOT_INDEX] != '.')
		return false;
	struct ary_bytes digits = {(const uint8_t *)name, (size_t)(dash - name)};
	if (!ary_parse_u64(digits, &seq) || seq == 0 || seq > ARY_SEQ_MAX ||
	    !ary_parse_hex32((const uint8_t *)dash + 1, id_out))
		return false;
	*seq_out = seq;
	return true;
}

#define JWKS_PREFIX "JWKS-"
enum { JWKS_DIGITS = 16 };

void ary_filename_jwks(const char *id, char out[ARY_FILENAME_BYTES])
{
	snprintf(out, ARY_FILENAME_BYTES, JWKS_PREFIX "%.*s", JWKS_DIGITS, id);
}

bool ary_filename_is_jwks(const char *name)
{
	if (strncmp(name, JWKS_PREFIX, strlen(JWKS_PREFIX)) != 0)
		return false;
	name += strlen(JWKS_PREFIX);
	return strspn(name, "0123456789abcdef") == JWKS_DIGITS &&
	       (name[JWKS_DIGITS] == '\0' || strcmp(name + JWKS_DIGITS, ".tmp") == 0);
}
