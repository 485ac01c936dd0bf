/* SPDX-License-Identifier: MIT */
#include "cluster/raft/raft_message.h"

#ifdef ARY_HAS_CLUSTER

#include "base/alloc.h"

static int role_of(enum ary_member_role role)
{
	switch (role) {
	case ARY_MEMBER_VOTER:
		return RAFT_VOTER;
	case ARY_MEMBER_STANDBY:
	case ARY_MEMBER_LEARNER:
		return RAFT_STANDBY;
	case ARY_MEMBER_SPARE:
		break;
	}
	return RAFT_SPARE;
}

bool ary_raft_fill_members(const struct ary_members *members, struct raft_configuration *out)
{
	raft_configuration_init(out);
	for (size_t i = 0; i < members->count; i++) {
		const struct ary_member *member = &members->all[i];

		if (raft_configuration_add(out, member->id, member->address,
					   role_of(member->role)) != 0) {
			raft_configuration_close(out);
			return false;
		}
	}
	return true;
}

bool ary_raft_fill_change(const struct ary_members *members, struct raft_entry *entry)
{
	struct raft_configuration configuration;

	entry->type = RAFT_CHANGE;
	if (!ary_raft_fill_members(members, &configuration))
		return false;
	int code = raft_configuration_encode(&configuration, &entry->buf);
	raft_configuration_close(&configuration);
	return code == 0;
}

void ary_raft_message_from_lib(const struct raft_message *from, struct ary_raft_message *out)
{
	*out = (struct ary_raft_message){.kind = (enum ary_raft_message_kind)from->type,
					 .peer_id = from->server_id};
	switch (from->type) {
	case RAFT_APPEND_ENTRIES:
		out->version = from->append_entries.version;
		out->term = from->append_entries.term;
		out->seq = from->append_entries.prev_log_index;
		out->seq_term = from->append_entries.prev_log_term;
		out->committed = from->append_entries.leader_commit;
		out->count = from->append_entries.n_entries;
		break;
	case RAFT_APPEND_ENTRIES_RESULT:
		out->version = from->append_entries_result.version;
		out->term = from->append_entries_result.term;
		out->rejected = from->append_entries_result.rejected;
		out->seq = from->append_entries_result.last_log_index;
		out->features = from->append_entries_result.features;
		out->capacity = from->append_entries_result.capacity;
		break;
	case RAFT_REQUEST_VOTE:
		out->version = from->request_vote.version;
		out->term = from->request_vote.term;
		out->seq = from->request_vote.last_log_index;
		out->seq_term = from->request_vote.last_log_term;
		out->is_transfer = from->request_vote.disrupt_leader;
		out->is_pre_vote = from->request_vote.pre_vote;
		break;
	case RAFT_REQUEST_VOTE_RESULT:
		out->version = from->request_vote_result.version;
		out->term = from->request_vote_result.term;
		out->is_granted = from->request_vote_result.vote_granted;
		out->is_pre_vote = from->request_vote_result.pre_vote;
		out->features = from->request_vote_result.features;
		out->capacity = from->request_vote_result.capacity;
		break;
	case RAFT_INSTALL_SNAPSHOT:
		out->version = from->install_snapshot.version;
		out->term = from->install_snapshot.term;
		out->seq = from->install_snapshot.last_index;
		out->seq_term = from->install_snapshot.last_term;
		break;
	case RAFT_TIMEOUT_NOW:
		out->version = from->timeout_now.version;
		out->term = from->timeout_now.term;
		out->seq = from->timeout_now.last_log_index;
		out->seq_term = from->timeout_now.last_log_term;
		break;
	}
}

bool ary_raft_entries_to_lib(const struct ary_raft_message *message, void *batch,
			     struct raft_append_entries *out)
{
	*out = (struct raft_append_entries){
		.version = (unsigned char)message->version,
		.term = message->term,
		.prev_log_index = message->seq,
		.prev_log_term = message->seq_term,
		.leader_commit = message->committed,
		.n_entries = (unsigned)message->count,
	};
	if (message->count == 0)
		return true;
	out->entries = ary_try_alloc_zeroed((size_t)message->count * sizeof(*out->entries));
	for (size_t i = 0; out->entries != NULL && i < message->count; i++)
		out->entries[i] = (struct raft_entry){.term = message->terms[i],
						      .type = RAFT_COMMAND,
						      .batch = batch};
	return out->entries != NULL;
}

void ary_raft_message_to_lib(const struct ary_raft_message *message, struct raft_message *out)
{
	switch (message->kind) {
	case ARY_RAFT_APPEND_ENTRIES_RESULT:
		out->append_entries_result = (struct raft_append_entries_result){
			.version = (unsigned char)message->version,
			.term = message->term,
			.rejected = message->rejected,
			.last_log_index = message->seq,
			.features = (unsigned short)message->features,
			.capacity = (unsigned short)message->capacity,
		};
		break;
	case ARY_RAFT_REQUEST_VOTE:
		out->request_vote = (struct raft_request_vote){
			.version = (unsigned char)message->version,
			.term = message->term,
			.candidate_id = message->peer_id,
			.last_log_index = message->seq,
			.last_log_term = message->seq_term,
			.disrupt_leader = message->is_transfer,
			.pre_vote = message->is_pre_vote,
		};
		break;
	case ARY_RAFT_REQUEST_VOTE_RESULT:
		out->request_vote_result = (struct raft_request_vote_result){
			.version = (unsigned char)message->version,
			.term = message->term,
			.vote_granted = message->is_granted,
			.pre_vote = message->is_pre_vote,
			.features = (unsigned short)message->features,
			.capacity = (unsigned short)message->capacity,
		};
		break;
	case ARY_RAFT_TIMEOUT_NOW:
		out->timeout_now = (struct raft_timeout_now){
			.version = (unsigned char)message->version,
			.term = message->term,
			.last_log_index = message->seq,
			.last_log_term = message->seq_term,
		};
		break;
	case ARY_RAFT_APPEND_ENTRIES:
	case ARY_RAFT_INSTALL_SNAPSHOT:
	case ARY_RAFT_MESSAGE_KINDS:
		break;
	}
}

#endif
