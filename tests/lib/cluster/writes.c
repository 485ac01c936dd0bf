/* SPDX-License-Identifier: MIT */
#include "lib/cluster/writes.h"

#include <inttypes.h>

#include "base/check.h"
#include "store/core/upload.h"

/* Longer than any script takes, by any clock. */
enum { TTL_MS = 1000000000 };

/* ---- Records of another leader ---- */

struct maker {
	struct sim_node *node;
	struct ary_buf *out;
	uint64_t seq;
	uint64_t upload; /* that is not finished; 0: there is none */
	uint64_t parts;
	uint64_t has[MODEL_KEYS];  /* the seq of the key's value; 0: it has none */
	uint64_t ends[MODEL_KEYS]; /* as `has`, if the value expires */
	uint8_t bytes[MODEL_VALUE_BYTES_MAX];
};

static uint64_t draw(struct sim_node *node, uint64_t below)
{
	return sim_draw(&node->random, below);
}

/* SIZE bytes of text. */
static struct ary_bytes draw_value(struct sim_node *node, uint8_t out[MODEL_VALUE_BYTES_MAX],
				   uint64_t size)
{
	for (uint64_t i = 0; i < size; i++)
		out[i] = (uint8_t)('0' + draw(node, 70));
	return (struct ary_bytes){out, (size_t)size};
}

static void put(struct maker *maker, struct ary_record *record)
{
	record->seq = ++maker->seq;
	record->time_ms = 1000;
	ARY_CHECK(ary_record_encode(record, maker->out, NULL) == ARY_OK);
}

/* Draws an expiry time. The clocks of this node never reach it, so only another leader writes
 * Expire records. */
static uint64_t draw_end(struct sim_node *node)
{
	return atomic_load(&node->sim.wall_ms) + TTL_MS + draw(node, 2000);
}

/* Adds a change of key NUMBER, which is part of the batch that ends with seq BATCH, or of none. */
static void put_change(struct maker *maker, int number, uint64_t batch)
{
	struct sim_node *node = maker->node;
	struct ary_record record = {.op = ARY_OP_SET, .key = model_key(number), .batch = batch};

	if (maker->ends[number] != 0 && batch == 0 && draw(node, 2) == 0) {
		record.op = ARY_OP_EXPIRE;
		record.prev = maker->ends[number];
	} else if (maker->has[number] != 0 && draw(node, 3) == 0) {
		record.op = ARY_OP_RM;
	} else {
		record.value = draw_value(node, maker->bytes, draw(node, 300));
		record.attributes.expires_ms = draw(node, 3) == 0 ? draw_end(node) : 0;
	}
	put(maker, &record);
	maker->has[number] = record.op == ARY_OP_SET ? record.seq : 0;
	maker->ends[number] = record.attributes.expires_ms != 0 ? record.seq : 0;
}

static void put_batch(struct maker *maker)
{
	uint64_t count = 1 + draw(maker->node, 3);
	uint64_t last = maker->seq + count;
	int number = (int)draw(maker->node, MODEL_KEYS);

	while (count-- > 0)
		put_change(maker, number = (number + 1) % MODEL_KEYS, last);
}

static void put_part(struct maker *maker)
{
	uint64_t size = maker->node->options.part_bytes;
	struct ary_record record = {
		.op = ARY_OP_PART,
		.upload = maker->upload != 0 ? maker->upload : maker->seq + 1,
		.part = maker->parts++,
		.value = draw_value(maker->node, maker->bytes, size),
	};

	maker->upload = record.upload;
	put(maker, &record);
}

/* Makes the parts a value, or gives them up. */
static void end_upload(struct maker *maker)
{
	uint64_t part_bytes = maker->node->options.part_bytes;
	int number = (int)draw(maker->node, MODEL_KEYS);
	struct ary_record record = {.op = ARY_OP_DROP, .upload = maker->upload};

	if (draw(maker->node, 3) != 0) {
		record = (struct ary_record){
			.op = ARY_OP_SET,
			.key = model_key(number),
			.large = {.upload = maker->upload,
				  .count = maker->parts,
				  .part_bytes = part_bytes,
				  .size = maker->parts * part_bytes},
		};
	}
	put(maker, &record);
	if (record.op == ARY_OP_SET) {
		maker->has[number] = record.seq;
		maker->ends[number] = 0;
	}
	maker->upload = 0;
	maker->parts = 0;
}

/* Little is random, so that other leaders use the same seqs for other records. */
static void put_jump(struct maker *maker)
{
	struct ary_record record = {.op = ARY_OP_JUMP, .prev = maker->seq};

	maker->seq += ARY_SEQ_JUMP_MIN - 1 + draw(maker->node, 4);
	put(maker, &record);
}

static void put_some(struct maker *maker)
{
	uint64_t kind = draw(maker->node, 12);

	if (kind >= 10)
		put_jump(maker);
	else if (kind < 2)
		put_batch(maker);
	else if (kind < 4)
		put_part(maker);
	else if (kind < 6 && maker->upload != 0)
		end_upload(maker);
	else
		put_change(maker, (int)draw(maker->node, MODEL_KEYS), 0);
}

void cluster_writes_make(struct sim_node *node, uint64_t term, struct ary_buf *out)
{
	const struct model *model = &node->model;
	struct maker maker = {.node = node, .out = out, .seq = model_last(model)};

	for (int number = 0; number < MODEL_KEYS; number++) {
		const struct model_record *value = model_value(model, number, maker.seq);

		maker.has[number] = value != NULL ? value->seq : 0;
		maker.ends[number] = value != NULL && value->ends ? value->seq : 0;
	}
	if (term != 0) {
		struct ary_record record = {.op = ARY_OP_TERM, .term = term};

		put(&maker, &record);
	} else if (!model_upload(model, node->options.part_bytes, &maker.upload, &maker.parts)) {
		maker.upload = maker.parts = 0;
	}
	for (uint64_t left = draw(node, 4) + (term == 0); left > 0; left--)
		put_some(&maker);
}

/* ---- Writes of clients ---- */

enum { WRITES_MAX = 4, CHANGES_MAX = 3 };

struct client_write {
	struct ary_write changes[CHANGES_MAX]; /* one, or those of a batch */
	uint8_t values[CHANGES_MAX][MODEL_VALUE_BYTES_MAX];
	struct sim_node *node;
	bool is_done;
};

static bool changes_nothing(const struct ary_write *write)
{
	while (write != NULL && write->seq == 0)
		write = write->batch_next;
	return write == NULL;
}

/* Whether the answer to a write fits what became of its group. */
static void check_answer(struct sim_node *node, const struct ary_write *write)
{
	static const enum ary_status fates[] = {
		[SIM_NODE_COMMITTED] = ARY_OK,
		[SIM_NODE_UNCERTAIN] = ARY_UNCERTAIN,
		[SIM_NODE_CANCELLED] = ARY_CANCELLED,
	};
	struct model *model = &node->model;
	const struct model_record *record = write->status == ARY_OK ? model_find(model, write->seq)
								    : NULL;

	if (write->status == ARY_CANCELLED || write->status == ARY_NO_SPACE)
		model_cut_void(model);
	if (write->status == ARY_NOT_LEADER || write->status == ARY_NOT_FOUND ||
	    write->status == ARY_NO_SPACE || ary_store_ready(node->store, NULL) != ARY_OK)
		return;
	/* A batch that removes only missing keys has no records that others could refuse. */
	if (write->status == ARY_OK && changes_nothing(write))
		return;
	if (write->status != fates[node->fate])
		sim_node_fail(node, "a write is answered: %s", write->error.text);
	else if (write->status == ARY_OK && write->seq != 0 &&
		 (record == NULL || write->seq > model->committed))
		sim_node_fail(node, "seq %" PRIu64 " is answered, and not committed", write->seq);
	else if (write->status == ARY_OK && write->source_seq > 0 &&
		 write->seq <= write->source_seq + ARY_SEQ_JUMP_MIN)
		sim_node_fail(node, "seq %" PRIu64 " is too near to that of its source",
			      write->seq);
}

static void note_done(struct ary_write *write)
{
	struct client_write *own = write->context;

	check_answer(own->node, write);
	own->is_done = true;
}

static void draw_change(struct client_write *own, size_t i, int number)
{
	struct sim_node *node = own->node;
	bool removes = draw(node, 4) == 0;

	own->changes[i] = (struct ary_write){
		.op = removes ? ARY_WRITE_REMOVE : ARY_WRITE_SET,
		.key = model_key(number),
		.done = note_done,
		.context = own,
	};
	if (removes)
		return;
	own->changes[i].value = draw_value(node, own->values[i], draw(node, 300));
	own->changes[i].ttl_ms = draw(node, 3) == 0 ? TTL_MS + draw(node, 2000) : 0;
}

/* LAST is the last seq before these writes. A restored write comes from a store that is behind or
 * ahead of that seq. */
static void submit_change(struct client_write *own, uint64_t last)
{
	struct sim_node *node = own->node;
	int number = (int)draw(node, MODEL_KEYS);
	size_t count = draw(node, 3) == 0 ? CHANGES_MAX : 1;

	for (size_t i = 0; i < count; i++)
		draw_change(own, i, (number + (int)i) % MODEL_KEYS);
	for (size_t i = 0; i + 1 < count; i++)
		own->changes[i].batch_next = &own->changes[i + 1];
	own->changes[0].is_batch = count > 1;
	if (count == 1 && draw(node, 2) == 0)
		own->changes[0].source_seq = draw(node, 4) == 0
						     ? 1 + draw(node, last)
						     : last + draw(node, ARY_SEQ_JUMP_MIN);
	ary_store_submit(node->store, &own->changes[0]);
}

/* Sends the next part of the client's large value, or the Set that names the parts. */
static bool go_on_with_upload(struct sim_node *node)
{
	uint8_t bytes[MODEL_VALUE_BYTES_MAX];
	uint64_t part_bytes = node->options.part_bytes;
	struct ary_error err;

	if (node->upload == NULL) {
		node->upload_parts = 0;
		node->upload_ended = false;
		if (ary_upload_begin(node->store, &node->upload, &err) != ARY_OK)
			return sim_node_fail(node, "no upload: %s", err.text);
	}
	bool names = node->upload_parts > 0 && (node->upload_ended || draw(node, 3) == 0);
	struct ary_write write = {
		.op = names ? ARY_WRITE_SET : ARY_WRITE_PART,
		.upload = node->upload,
		.part = names ? 0 : node->upload_parts,
	};
	if (names) {
		write.key = model_key((int)draw(node, MODEL_KEYS));
	} else {
		node->upload_ended = draw(node, 4) == 0;
		write.value = draw_value(node, bytes,
					 node->upload_ended ? 1 + draw(node, part_bytes - 1)
							    : part_bytes);
	}
	node->upload_parts++;
	enum ary_status status = ary_store_write(node->store, &write);
	if (status == ARY_CANCELLED || status == ARY_NO_SPACE)
		model_cut_void(&node->model);
	/* The write may fail because another node has been the leader since the upload began. */
	if (names || status != ARY_OK) {
		ary_upload_close(node->upload);
		node->upload = NULL;
	}
	sim_node_wait_idle(node);
	return !node->failed;
}

bool cluster_writes_send(struct sim_node *node)
{
	struct client_write writes[WRITES_MAX];
	size_t count = 1 + draw(node, WRITES_MAX);
	uint64_t last = model_last(&node->model);

	if (draw(node, 3) == 0)
		return go_on_with_upload(node);
	for (size_t i = 0; i < count; i++) {
		writes[i].node = node;
		writes[i].is_done = false;
		submit_change(&writes[i], last);
	}
	sim_node_wait_idle(node);
	for (size_t i = 0; i < count; i++)
		ARY_CHECK(writes[i].is_done);
	return !node->failed;
}
