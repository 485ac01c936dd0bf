/* SPDX-License-Identifier: MIT */
/* Promise: a node in a cluster finds the vote and the identity that it stored last. It takes no
 * damaged file for an empty one, because it could vote twice then. */
/* Tier: asan */
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "lib/sim/env.h"
#include "lib/test.h"
#include "log/record.h"
#include "store/datadir/node_file.h"

static struct sim_env sim;
static struct ary_dir *root;

static int setup(void **state)
{
	(void)state;
	sim_env_init_durable(&sim);
	return ary_dir_open(&sim.env, "store", true, &root, NULL) == ARY_OK ? 0 : -1;
}

static int teardown(void **state)
{
	(void)state;
	ary_dir_close(root);
	sim_env_release(&sim);
	return 0;
}

EACH(setup, teardown);

/* The bytes of the file NAME. */
static struct ary_buf *bytes_of(const char *name)
{
	struct ary_buf *bytes = sim_disk_find(&sim.disk, name).bytes;

	assert_non_null(bytes);
	return bytes;
}

/* Makes TERM the object that begins with BODY, with the right checksum. */
static void put_term(const char *body)
{
	char line[300];

	snprintf(line, sizeof(line), "%s,\"crc\":\"%08x\"}\n", body,
		 ary_crc32c(body, strlen(body)));
	if (sim_disk_find(&sim.disk, "../TERM").bytes != NULL)
		sim_disk_unlink(&sim.disk, "../TERM");
	sim_disk_put(&sim.disk, "../TERM", ary_bytes_of(line));
}

TEST(missing_files_read_as_zero_vote_and_identity)
{
	struct ary_vote vote = {.term = 1};
	struct ary_node node = {.id = 1};

	assert_int_equal(ary_vote_read(root, &vote, NULL), ARY_OK);
	assert_int_equal(ary_node_read(root, &node, NULL), ARY_OK);
	assert_int_equal(vote.term + vote.voted_for + node.id + node.cluster, 0);
}

TEST(vote_and_identity_round_trip)
{
	static const struct ary_vote votes[] = {{1, 0}, {1, 7}, {ARY_SEQ_MAX, ARY_SEQ_MAX}};
	static const struct ary_node nodes[] = {{1, 0, false, false, 0, 0, 0},
						{ARY_SEQ_MAX, ARY_SEQ_MAX, true, true, ARY_SEQ_MAX,
						 ARY_SEQ_MAX, ARY_SEQ_MAX}};

	for (size_t i = 0; i < 3; i++) {
		struct ary_vote vote;

		assert_int_equal(ary_vote_write(root, &votes[i], NULL), ARY_OK);
		assert_int_equal(ary_vote_read(root, &vote, NULL), ARY_OK);
		assert_int_equal(vote.term, votes[i].term);
		assert_int_equal(vote.voted_for, votes[i].voted_for);
	}
	for (size_t i = 0; i < 2; i++) {
		struct ary_node node;

		assert_int_equal(ary_node_write(root, &nodes[i], NULL), ARY_OK);
		assert_int_equal(ary_node_read(root, &node, NULL), ARY_OK);
		assert_int_equal(node.id, nodes[i].id);
		assert_int_equal(node.cluster, nodes[i].cluster);
		assert_int_equal(node.is_copying, nodes[i].is_copying);
		assert_int_equal(node.has_own_log, nodes[i].has_own_log);
		assert_int_equal(node.lost_id, nodes[i].lost_id);
		assert_int_equal(node.store_id, nodes[i].store_id);
		assert_int_equal(node.source_id, nodes[i].source_id);
	}
}

TEST(leftover_temporary_file_does_not_block_a_vote)
{
	const struct ary_vote vote = {.term = 3};
	struct ary_vote read;

	sim_disk_put(&sim.disk, "../TERM.tmp",
		     ary_bytes_of("a leftover that is longer than the line of the next vote"));
	assert_int_equal(ary_vote_write(root, &vote, NULL), ARY_OK);
	assert_int_equal(ary_vote_read(root, &read, NULL), ARY_OK);
	assert_int_equal(read.term, 3);
}

/* As a full disk on which another program takes each block that is freed. */
static enum sim_verdict refuse_new_blocks(void *context, struct sim_call *call)
{
	(void)context;
	return call->op == SIM_OP_CREATE ? SIM_FAIL_SPACE : SIM_DO;
}

TEST(votes_are_stored_on_a_full_disk)
{
	struct ary_vote read;

	put_term("{\"term\":1,\"vote\":0");
	ary_vote_reserve(root);
	sim.hook = refuse_new_blocks;
	for (uint64_t term = 2; term < 6; term++) {
		const struct ary_vote vote = {.term = term, .voted_for = term % 2 * ARY_SEQ_MAX};

		assert_int_equal(ary_vote_write(root, &vote, NULL), ARY_OK);
		assert_int_equal(ary_vote_read(root, &read, NULL), ARY_OK);
		assert_int_equal(read.term, term);
		assert_int_equal(read.voted_for, vote.voted_for);
	}
}

/* Each bit is flipped, and the file is cut off at each byte. */
TEST(flipped_or_truncated_term_file_is_reported_as_corrupt)
{
	const struct ary_vote vote = {.term = 5, .voted_for = 7};
	struct ary_vote read;
	struct ary_error err;

	assert_int_equal(ary_vote_write(root, &vote, NULL), ARY_OK);
	struct ary_buf *bytes = bytes_of("../TERM");
	for (size_t bit = 0; bit < 8 * bytes->size; bit++) {
		bytes->data[bit / 8] ^= (uint8_t)(1 << bit % 8);
		assert_int_equal(ary_vote_read(root, &read, &err), ARY_CORRUPT);
		assert_non_null(strstr(err.text, "TERM is damaged"));
		bytes->data[bit / 8] ^= (uint8_t)(1 << bit % 8);
	}
	while (bytes->size > 0) {
		bytes->size--;
		assert_int_equal(ary_vote_read(root, &read, &err), ARY_CORRUPT);
	}
}

TEST(reading_the_term_file_ignores_unknown_fields)
{
	struct ary_vote vote;

	put_term("{\"more\":[1,{\"a\":\"b\"}],\"vote\":7,\"term\":6");
	assert_int_equal(ary_vote_read(root, &vote, NULL), ARY_OK);
	assert_int_equal(vote.term, 6);
	assert_int_equal(vote.voted_for, 7);
}

TEST(malformed_term_file_is_refused)
{
	static const char *const bodies[] = {
		"{\"term\":6",
		"{\"vote\":6",
		"{\"term\":0,\"vote\":0",
		"{\"term\":-1,\"vote\":0",
		"{\"term\":\"6\",\"vote\":0",
		"{\"term\":6,\"vote\":9007199254740992",
		"{\"term\":6,\"term\":7,\"vote\":0",
		"[6",
		"",
	};
	struct ary_vote vote;

	for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
		put_term(bodies[i]);
		if (ary_vote_read(root, &vote, NULL) != ARY_CORRUPT)
			fail_msg("not refused: %s", bodies[i]);
		assert_int_equal(vote.term + vote.voted_for, 0);
	}
}

/* Lets the call fail that the counter in CONTEXT comes to. */
static enum sim_verdict fail_one(void *context, struct sim_call *call)
{
	int *rest = context;

	(void)call;
	return (*rest)-- == 0 ? SIM_FAIL_IO : SIM_DO;
}

/* Whichever call fails, the node has the old vote or the new one. */
TEST(failed_write_leaves_the_old_or_the_new_vote)
{
	const struct ary_vote old = {.term = 5, .voted_for = 7};
	const struct ary_vote new = {.term = 6, .voted_for = 8};
	struct ary_vote vote;
	int calls = 0;
	int rest = -1;

	while (rest < 0) {
		assert_int_equal(ary_vote_write(root, &old, NULL), ARY_OK);
		rest = calls;
		sim.hook = fail_one;
		sim.hook_context = &rest;
		enum ary_status status = ary_vote_write(root, &new, NULL);
		sim.hook = NULL;
		assert_true(status == ARY_OK || (status == ARY_IO && rest < 0));
		assert_int_equal(ary_vote_read(root, &vote, NULL), ARY_OK);
		assert_true(vote.term == new.term || (vote.term == old.term && status != ARY_OK));
		calls++;
	}
	assert_true(calls > 3);
}

static enum sim_verdict skip_names(void *context, struct sim_call *call)
{
	(void)context;
	return call->op == SIM_OP_DIR_SYNC ? SIM_SKIP : SIM_DO;
}

/* A process is killed before the name of TERM is stored. The next one acts on what it reads. */
TEST(reading_a_vote_makes_its_file_durable)
{
	const struct ary_vote vote = {.term = 5, .voted_for = 7};
	struct ary_vote read;

	sim.disk.always_durable = false;
	sim.hook = skip_names;
	assert_int_equal(ary_vote_write(root, &vote, NULL), ARY_OK);
	sim.hook = NULL;
	assert_true(sim_names_find(&sim.disk.durable, "../TERM") < 0);
	assert_int_equal(ary_vote_read(root, &read, NULL), ARY_OK);
	assert_int_equal(read.term, 5);
	assert_true(sim_names_find(&sim.disk.durable, "../TERM") >= 0);
}
