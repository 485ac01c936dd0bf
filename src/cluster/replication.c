/* SPDX-License-Identifier: MIT */
/* Sends the messages of the agreement, and the records that they announce.
 *
 * libraft wants to send all that a machine lacks whenever it has not answered for a heartbeat. But
 * connections lose nothing as long as they last. So each record is sent once, and again only if its
 * connection has broken, or the machine says that it has not got it. What a machine that falls
 * behind lacks comes from the log, in fewer and larger messages. */
#include <string.h>

#include "base/diag.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "store/raftlog/raft_log.h"

enum {
	/* So many bytes of records go into one message, if they are not one batch. The others hear
	 * from this machine with each message. */
	MESSAGE_BYTES = 1 << 20,
	/* If so much is on its way to a machine, the rest waits until it has some of that. */
	FLIGHT_BYTES_MAX = 8 << 20,
};

static struct ary_store *store_of(const struct ary_cluster *cluster)
{
	return atomic_load(&cluster->store);
}

/* ---- What is on its way ---- */

/* Notes which records the machine of SENDING has. */
static void note_progress(struct ary_cluster *cluster, struct ary_sending *sending)
{
	uint64_t seq = ary_consensus_progress(cluster->consensus, sending->wanted.peer);
	size_t count = 0;

	while (count < sending->count && sending->flight[count].last <= seq)
		sending->bytes -= sending->flight[count++].bytes;
	if (count == 0)
		return;
	sending->count -= count;
	memmove(sending->flight, sending->flight + count,
		sending->count * sizeof(*sending->flight));
	sending->is_refused = false;
}

static bool has_room(const struct ary_sending *sending)
{
	return sending->count < ARY_FLIGHT_MAX && sending->bytes < FLIGHT_BYTES_MAX;
}

/* Whether what was sent to a machine before MESSAGE is still on its way over CONNECTION. A machine
 * that refuses records may have no space for them, so it does not get them again at once. */
static bool is_on_its_way(const struct ary_cluster *cluster, const struct ary_sending *sending,
			  const struct ary_raft_message *message, uint64_t connection)
{
	return sending->connection == connection && sending->wanted.term == message->term &&
	       message->seq >= sending->first &&
	       message->seq <= sending->wanted.seq + sending->wanted.count &&
	       (!sending->is_refused || ary_monotonic_ms(cluster->options.env) <
						sending->begun_ms + cluster->options.election_ms);
}

/* ---- Records ---- */

/* Returns how many bytes of LINES go into one message, and counts them in *COUNT. */
static size_t piece_bytes(struct ary_bytes lines, uint64_t *count)
{
	size_t size = 0;

	for (*count = 0; size < lines.size && size < MESSAGE_BYTES; (*count)++) {
		const uint8_t *end = memchr(lines.data + size, '\n', lines.size - size);

		size = (size_t)(end - lines.data) + 1;
	}
	return size;
}

/* Returns borrowed: the group that was just written, in messages like MESSAGE, whose `seq` is that
 * before the group. NULL: no memory. */
static struct ary_parcel *pack_group(struct ary_cluster *cluster, struct ary_raft_message *message)
{
	struct ary_bytes rest = cluster->group.lines;
	struct ary_buf frames = {0};

	while (cluster->group_parcel == NULL && rest.size > 0) {
		size_t size = rest.size;

		message->count = cluster->group.last - message->seq;
		if (size > MESSAGE_BYTES && !cluster->group.has_batch)
			size = piece_bytes(rest, &message->count);
		if (!ary_wire_put_message(&frames, message, (struct ary_bytes){rest.data, size})) {
			ary_buf_release(&frames);
			return NULL;
		}
		rest = (struct ary_bytes){rest.data + size, rest.size - size};
		message->seq += message->count;
		message->seq_term = cluster->group_term;
	}
	if (cluster->group_parcel == NULL)
		cluster->group_parcel = ary_parcel_create(&frames);
	message->seq = cluster->group.last;
	message->seq_term = cluster->group_term;
	return cluster->group_parcel;
}

/* Reads records from the log. CHUNK gets at most its own count. False: there are none to send. */
static bool read_records(struct ary_cluster *cluster, size_t to, uint64_t seq,
			 struct ary_tail_chunk *chunk)
{
	struct ary_store *store = store_of(cluster);
	struct ary_ordered_log log;
	struct ary_error err;
	enum ary_status status = ary_tail_read(store, &cluster->readers[to], seq, chunk, &err);

	if (status == ARY_NOT_FOUND) {
		ary_tail_describe(store, &log);
		cluster->forget_seq = ary_max_u64(log.base, seq + 1);
	} else if (status != ARY_OK) {
		ary_diag_failure(ARY_DIAG_ERROR, "records_not_sent", &err);
		if (status == ARY_CORRUPT)
			ary_order_tell_damage(store, &err);
	}
	return status == ARY_OK && chunk->count > 0;
}

/* Returns owned: a message like MESSAGE with records after its `seq`, up to LAST. NULL: there is
 * none. */
static struct ary_parcel *pack_records(struct ary_cluster *cluster, size_t to,
				       struct ary_raft_message *message, uint64_t last)
{
	struct ary_tail_chunk chunk = {.count_max = last - message->seq,
				       .bytes_max = MESSAGE_BYTES};
	struct ary_buf frame = {0};
	struct ary_ordered_log log;
	bool done = read_records(cluster, to, message->seq, &chunk);

	message->count = chunk.count;
	done = done && ary_wire_put_message(&frame, message, ary_buf_view(&chunk.lines));
	ary_buf_release(&chunk.lines);
	if (!done)
		return NULL;
	ary_tail_describe(store_of(cluster), &log);
	message->seq += chunk.count;
	message->seq_term = ary_order_term_of(log.terms, log.term_count, message->seq);
	return ary_parcel_create(&frame);
}

/* Sends the next records that machine TO lacks, up to LAST. False: none were sent. */
static bool send_records(struct ary_cluster *cluster, size_t to, uint64_t last)
{
	struct ary_sending *sending = &cluster->sending[to];
	const struct ary_order_group *group = &cluster->group;
	struct ary_raft_message message = sending->wanted;
	struct ary_parcel *made = NULL;
	struct ary_parcel *parcel;

	message.seq = sending->last;
	message.seq_term = sending->last_term;
	/* Mostly the group that was just written is what the others lack. If it is large and has
	 * batches, the log is read, because only records have their limits. */
	if (group->last > 0 && group->last <= last && message.seq + 1 == cluster->group_first &&
	    (!group->has_batch || group->lines.size <= FLIGHT_BYTES_MAX))
		parcel = pack_group(cluster, &message);
	else
		parcel = made = pack_records(cluster, to, &message, last);
	bool is_sent = parcel != NULL && ary_peers_send_parcel(cluster->peers, to, parcel);
	if (is_sent) {
		sending->last = message.seq;
		sending->last_term = message.seq_term;
		sending->flight[sending->count].last = message.seq;
		sending->flight[sending->count++].bytes = parcel->frames.size;
		sending->bytes += parcel->frames.size;
	}
	ary_parcel_unref(made);
	return is_sent;
}

/* ---- Messages ---- */

static void send_alone(struct ary_cluster *cluster, size_t to,
		       const struct ary_raft_message *message)
{
	struct ary_buf *frame = &cluster->frame;

	frame->size = 0;
	if (ary_wire_put_message(frame, message, (struct ary_bytes){NULL, 0}))
		(void)ary_peers_send(cluster->peers, to, ary_buf_view(frame));
}

/* Sends what machine TO lacks, as far as there is room. False: nothing was sent. */
static bool send_wanted(struct ary_cluster *cluster, size_t to)
{
	struct ary_sending *sending = &cluster->sending[to];
	uint64_t last = sending->wanted.seq + sending->wanted.count;
	bool is_sent = false;

	note_progress(cluster, sending);
	while (sending->last < last && has_room(sending) && send_records(cluster, to, last))
		is_sent = true;
	return is_sent;
}

/* Sends MESSAGE, an APPEND, and the records that it announces, unless they are on their way. */
static void append(struct ary_cluster *cluster, size_t to, struct ary_raft_message *message,
		   uint64_t connection)
{
	struct ary_sending *sending = &cluster->sending[to];

	if (!is_on_its_way(cluster, sending, message, connection))
		*sending = (struct ary_sending){.wanted = *message,
						.connection = connection,
						.first = message->seq,
						.last = message->seq,
						.last_term = message->seq_term,
						.begun_ms = ary_monotonic_ms(cluster->options.env)};
	else if (message->count > 0)
		sending->wanted = *message;
	uint64_t last = sending->wanted.seq + sending->wanted.count;
	if (send_wanted(cluster, to))
		return;
	message->count = 0;
	/* The answer says whether all that was sent has come. If the log does not have the rest any
	 * more, the machine must refuse the message, so that it gets the files. */
	if (sending->last == last || !has_room(sending)) {
		message->seq = sending->last;
		message->seq_term = sending->last_term;
	}
	send_alone(cluster, to, message);
}

static void send_message(struct ary_cluster *cluster, const struct ary_raft_message *message)
{
	size_t to = ary_cluster_place_of(cluster, message->peer);
	uint64_t connection = to != SIZE_MAX ? ary_peers_connection(cluster->peers, to) : 0;
	struct ary_raft_message copy = *message;

	if (connection == 0)
		return;
	copy.time_ms = ary_tail_now_ms(store_of(cluster));
	copy.is_full = message->kind == ARY_RAFT_APPEND_RESULT &&
		       !ary_tail_can_write(store_of(cluster));
	if (message->kind == ARY_RAFT_APPEND) {
		append(cluster, to, &copy, connection);
		return;
	}
	/* It gets the files, and then what comes after them. */
	if (message->kind == ARY_RAFT_TOO_FAR)
		cluster->sending[to].connection = 0;
	send_alone(cluster, to, &copy);
}

void ary_cluster_tell_committed(struct ary_cluster *cluster)
{
	struct ary_consensus_view view;
	struct ary_ordered_log log;

	ary_consensus_view(cluster->consensus, &view);
	if (!view.is_settled)
		return;
	ary_tail_describe(store_of(cluster), &log);
	for (size_t place = 0; place < ARY_PLACES_MAX; place++) {
		uint64_t id = cluster->view.ids[place];
		uint64_t seq =
			id != cluster->node.id ? ary_consensus_progress(cluster->consensus, id) : 0;
		const struct ary_raft_message message = {
			.kind = ARY_RAFT_APPEND,
			.peer = id,
			.term = view.term,
			.seq = seq,
			.seq_term = ary_order_term_of(log.terms, log.term_count, seq),
			.committed = log.committed,
		};

		if (seq > 0)
			send_message(cluster, &message);
	}
}

void ary_cluster_send(void *context, const struct ary_raft_message *message)
{
	struct ary_cluster *cluster = context;

	/* The machine that is to lead may be about to end, too. */
	if (message->kind == ARY_RAFT_TAKE_OVER)
		ary_cluster_tell_committed(cluster);
	send_message(cluster, message);
}

/* Returns what was sent to the machine that answers with RESULT. NULL: that is over. */
static struct ary_sending *sending_of(struct ary_cluster *cluster,
				      const struct ary_raft_message *result, size_t *to)
{
	*to = ary_cluster_place_of(cluster, result->peer);
	return *to != SIZE_MAX && cluster->sending[*to].connection != 0 &&
			       cluster->sending[*to].wanted.term == result->term
		       ? &cluster->sending[*to]
		       : NULL;
}

void ary_cluster_note_result(struct ary_cluster *cluster, const struct ary_raft_message *result)
{
	size_t to;
	struct ary_sending *sending = sending_of(cluster, result, &to);

	if (to != SIZE_MAX)
		cluster->answers[to] =
			(struct ary_answer){.heard_ms = ary_monotonic_ms(cluster->options.env),
					    .is_full = result->is_full};
	if (sending != NULL && result->rejected > 0)
		sending->is_refused = true;
}

void ary_cluster_send_more(struct ary_cluster *cluster, const struct ary_raft_message *result)
{
	size_t to;
	const struct ary_sending *sending = sending_of(cluster, result, &to);

	if (sending != NULL && sending->connection == ary_peers_connection(cluster->peers, to))
		(void)send_wanted(cluster, to);
}
