/* SPDX-License-Identifier: MIT */
#include "store/datadir/node_file.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/number.h"
#include "log/filename.h"
#include "log/record.h"
#include "store/datadir/small_file.h"

/* If STATUS is CORRUPT, adds to ERR what an operator can do about the damaged file NAME. */
static enum ary_status add_hint(enum ary_status status, const char *name, struct ary_error *err)
{
	if (status != ARY_CORRUPT)
		return status;
	return ary_error_wrap(err, status,
			      "%s is damaged, so this node cannot know its Raft term and vote; if "
			      "it belongs to a cluster, empty its directory, so that it joins as a "
			      "new node; otherwise remove this file",
			      name);
}

static bool is_true(struct ary_bytes line, const char *name)
{
	struct ary_bytes value;

	return ary_small_file_find(line, name, &value) &&
	       ary_bytes_equal(value, ary_bytes_of("true"));
}

/* Reads the JSON member NAME of LINE, which must be a number of at least MIN. */
static enum ary_status read_number(struct ary_bytes line, const char *name, uint64_t min,
				   uint64_t *out, struct ary_error *err)
{
	struct ary_bytes value;

	if (ary_small_file_find(line, name, &value) && ary_parse_u64(value, out) && *out >= min &&
	    *out <= ARY_SEQ_MAX)
		return ARY_OK;
	return ary_fail(err, ARY_CORRUPT, "%s is missing, or is not a valid number", name);
}

/* ---- NODE ---- */

enum ary_status ary_node_write(struct ary_dir *root, const struct ary_node *node,
			       struct ary_error *err)
{
	char line[ARY_SMALL_FILE_BYTES_MAX];
	int printed = snprintf(line, sizeof(line),
			       "{\"node\":%" PRIu64 ",\"cluster\":%" PRIu64
			       ",\"copying\":%s,\"own\":%s,\"lost\":%" PRIu64 ",\"store\":%" PRIu64,
			       node->id, node->cluster, node->is_copying ? "true" : "false",
			       node->has_own_log ? "true" : "false", node->lost_id, node->store_id);

	if (node->source_id != 0)
		printed += snprintf(line + printed, sizeof(line) - (size_t)printed,
				    ",\"source\":%" PRIu64, node->source_id);
	return ary_small_file_replace(root, ARY_FILENAME_NODE, line, printed, err);
}

static enum ary_status read_node(struct ary_bytes line, struct ary_node *out, struct ary_error *err)
{
	struct ary_bytes value;
	struct ary_node node = {
		.is_copying = is_true(line, "copying"),
		.has_own_log = is_true(line, "own"),
	};

	enum ary_status status = read_number(line, "node", 1, &node.id, err);
	if (status == ARY_OK)
		status = read_number(line, "cluster", 0, &node.cluster, err);
	/* The JSON members `own`, `lost` and `store` are optional, because earlier versions of the
	 * program do not write them. */
	if (status == ARY_OK && ary_small_file_find(line, "lost", &value))
		status = read_number(line, "lost", 0, &node.lost_id, err);
	if (status == ARY_OK && ary_small_file_find(line, "store", &value))
		status = read_number(line, "store", 0, &node.store_id, err);
	if (status == ARY_OK && ary_small_file_find(line, "source", &value))
		status = read_number(line, "source", 0, &node.source_id, err);
	if (status == ARY_OK)
		*out = node;
	return status;
}

enum ary_status ary_node_read(struct ary_dir *root, struct ary_node *out, struct ary_error *err)
{
	uint8_t bytes[ARY_SMALL_FILE_BYTES_MAX];
	size_t size;

	*out = (struct ary_node){0};
	enum ary_status status = ary_small_file_read(root, ARY_FILENAME_NODE, bytes, &size, err);
	if (status == ARY_OK && size > 0)
		status = read_node((struct ary_bytes){bytes, size}, out, err);
	return add_hint(status, ARY_FILENAME_NODE, err);
}

enum ary_status ary_node_random_id(struct ary_env *env, uint64_t *out, struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	*out = 0;
	while (status == ARY_OK && *out == 0) {
		status = ary_random(env, out, sizeof(*out), err);
		*out &= ARY_SEQ_MAX;
	}
	return status;
}

/* ---- TERM ---- */

enum ary_status ary_vote_write(struct ary_dir *root, const struct ary_vote *vote,
			       struct ary_error *err)
{
	char line[ARY_SMALL_FILE_BYTES_MAX];
	int printed = snprintf(line, sizeof(line), "{\"term\":%" PRIu64 ",\"vote\":%" PRIu64,
			       vote->term, vote->voted_for);

	return ary_small_file_swap(root, ARY_FILENAME_TERM, line, printed, err);
}

void ary_vote_reserve(struct ary_dir *root)
{
	ary_small_file_make_spare(root, ARY_FILENAME_TERM);
}

static enum ary_status read_vote(struct ary_bytes line, struct ary_vote *out, struct ary_error *err)
{
	struct ary_vote vote = {0};

	enum ary_status status = read_number(line, "term", 1, &vote.term, err);
	if (status == ARY_OK)
		status = read_number(line, "vote", 0, &vote.voted_for, err);
	if (status == ARY_OK)
		*out = vote;
	return status;
}

enum ary_status ary_node_check_whole(const struct ary_node *node, const char *path,
				     struct ary_error *err)
{
	if (!node->is_copying || node->has_own_log)
		return ARY_OK;
	return ary_fail(err, ARY_INVALID,
			"%s has only a part of a store, because a copy from another node was not "
			"finished; start it with --peers, so that it is copied again, or empty it",
			path);
}

enum ary_status ary_vote_read(struct ary_dir *root, struct ary_vote *out, struct ary_error *err)
{
	uint8_t bytes[ARY_SMALL_FILE_BYTES_MAX];
	size_t size = 0;

	*out = (struct ary_vote){0};
	/* A killed process may have left its rename of TERM unsynced. This node tells its peers
	 * about the vote that it reads, so a power failure must not undo that vote. */
	enum ary_status status = ary_dir_sync_if_able(root, err);
	if (status == ARY_OK)
		status = ary_small_file_read(root, ARY_FILENAME_TERM, bytes, &size, err);
	if (status == ARY_OK && size > 0)
		status = read_vote((struct ary_bytes){bytes, size}, out, err);
	return add_hint(status, ARY_FILENAME_TERM, err);
}
