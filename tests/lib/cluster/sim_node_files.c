/* SPDX-License-Identifier: MIT */
/* The files TERM and NODE of a simulated node. */
#include <inttypes.h>

#include "base/check.h"
#include "lib/cluster/sim_node.h"

bool sim_node_check_files(struct sim_node *node)
{
	struct model *model = &node->model;
	struct ary_error err = {.status = ARY_OK};
	struct ary_vote vote;
	struct ary_node node_file;
	struct ary_dir *root;

	ARY_CHECK(ary_dir_open(&node->sim.env, "store", false, &root, NULL) == ARY_OK);
	enum ary_status status = ary_vote_read(root, &vote, &err);
	if (status == ARY_OK)
		status = ary_node_read(root, &node_file, &err);
	ary_dir_close(root);
	if (status != ARY_OK)
		return sim_node_fail(node, "%s", err.text);
	bool is_old = vote.term == model->vote.term && vote.voted_for == model->vote.voted_for;
	if (!is_old &&
	    (vote.term != model->next_vote.term || vote.voted_for != model->next_vote.voted_for))
		return sim_node_fail(node, "TERM has term %" PRIu64 " and not %" PRIu64, vote.term,
				     model->vote.term);
	if (node_file.id != model->node.id && node_file.id != model->next_node.id)
		return sim_node_fail(node, "%s", "NODE has another id");
	if (node_file.lost_id != model->node.lost_id &&
	    node_file.lost_id != model->next_node.lost_id)
		return sim_node_fail(node, "%s", "NODE forgets the id before");
	model->vote = model->next_vote = vote;
	model->node = model->next_node = node_file;
	return true;
}

bool sim_node_vote(struct sim_node *node, uint64_t term, uint64_t member)
{
	struct model *model = &node->model;
	struct ary_error err;
	struct ary_dir *root;

	node->work = SIM_NODE_VOTES;
	model->next_vote = (struct ary_vote){.term = term, .voted_for = member};
	ARY_CHECK(ary_dir_open(&node->sim.env, "store", false, &root, NULL) == ARY_OK);
	enum ary_status status = ary_vote_write(root, &model->next_vote, &err);
	ary_dir_close(root);
	node->work = SIM_NODE_OTHER_WORK;
	if (status != ARY_OK)
		return sim_node_fail(node, "no vote: %s", err.text);
	model->vote = model->next_vote;
	return !node->failed;
}

bool sim_node_read_node_file(struct sim_node *node)
{
	struct model *model = &node->model;
	struct ary_error err;
	struct ary_dir *root;

	ARY_CHECK(ary_dir_open(&node->sim.env, "store", false, &root, NULL) == ARY_OK);
	enum ary_status status = ary_node_read(root, &model->node, &err);
	ary_dir_close(root);
	model->next_node = model->node;
	return status == ARY_OK || sim_node_fail(node, "no NODE: %s", err.text);
}

bool sim_node_write_node_file(struct sim_node *node, uint64_t lost)
{
	struct model *model = &node->model;
	struct ary_error err;
	struct ary_dir *root;

	model->next_node =
		(struct ary_node){.id = node->members.all[0].id, .cluster = 4711, .lost_id = lost};
	ARY_CHECK(ary_dir_open(&node->sim.env, "store", false, &root, NULL) == ARY_OK);
	enum ary_status status = ary_node_write(root, &model->next_node, &err);
	ary_dir_close(root);
	if (status != ARY_OK)
		return sim_node_fail(node, "no NODE: %s", err.text);
	model->node = model->next_node;
	return !node->failed;
}
