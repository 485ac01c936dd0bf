/* SPDX-License-Identifier: MIT */
#include "lib/store/change_writer.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "lib/store/large.h"

static bool is_frozen(const struct change_writer *writer)
{
	return writer->frozen != NULL && atomic_load(writer->frozen);
}

/* Notes the result of one write. */
static void note_change(struct ary_write *write, uint64_t batch)
{
	struct change_write *own = write->context;

	if (is_frozen(own->writer) || write->seq == 0)
		return;
	own->change.seq = write->seq;
	own->change.batch = batch;
	own->change.expires_ms = write->op == ARY_WRITE_SET ? write->attributes.expires_ms : 0;
	history_add(own->writer->history, &own->change);
}

/* WRITE is done, and all of its batch if it has one. */
static void note_done(struct ary_write *write)
{
	struct change_writer *writer = ((struct change_write *)write->context)->writer;
	uint64_t batch = 0;
	size_t count = 0;

	if (write->status != ARY_OK && write->status != ARY_NOT_FOUND && !is_frozen(writer))
		fail_msg("%s", write->error.text);
	for (struct ary_write *each = write; each != NULL; each = each->batch_next)
		batch = each->seq > 0 && write->is_batch ? each->seq : batch;
	for (struct ary_write *each = write; each != NULL; each = each->batch_next, count++) {
		if (write->status == ARY_OK)
			note_change(each, batch);
	}
	ary_mutex_lock(&writer->lock);
	writer->waiting -= count;
	ary_cond_signal(&writer->done);
	ary_mutex_unlock(&writer->lock);
}

/* Makes OWN a random write. */
static void make_write(struct change_writer *writer, struct change_write *own)
{
	struct sim_random *random = writer->random;
	bool is_large = sim_draw(random, 12) == 0;

	memset(own, 0, sizeof(*own));
	own->writer = writer;
	own->change.key = (unsigned)sim_draw(random, FOLLOWER_KEYS);
	own->write.key = ary_bytes_of(follower_key(own->change.key, own->key));
	own->write.done = note_done;
	own->write.context = own;
	own->write.op = sim_draw(random, 3) == 0 ? ARY_WRITE_REMOVE : ARY_WRITE_SET;
	if (own->write.op == ARY_WRITE_REMOVE)
		return;
	own->change.id = ++*writer->last_id;
	own->write.value = (struct ary_bytes){own->value,
					      follower_value(own->change.id, is_large, own->value)};
	if (sim_draw(random, 6) == 0)
		own->write.ttl_ms = 1 + sim_draw(random, 3000);
	if (!is_large)
		return;
	own->write.upload = large_begin(writer->store);
	if (large_cut(writer->store, own->write.upload, own->write.value) != ARY_OK)
		assert_true(is_frozen(writer));
	own->write.value.size = 0;
}

/* Makes one batch of the COUNT writes in OWN, if that is allowed. */
static bool join(struct change_write *own, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		for (size_t j = 0; j < i; j++) {
			if (own[i].change.key == own[j].change.key)
				return false;
		}
		if (own[i].write.upload != NULL)
			return false;
	}
	for (size_t i = 1; i < count; i++)
		own[i - 1].write.batch_next = &own[i].write;
	own[0].write.is_batch = true;
	return true;
}

void change_writer_run(struct change_writer *writer, struct ary_store *store)
{
	size_t count = 1 + (size_t)sim_draw(writer->random, CHANGE_GROUP_MAX);
	struct change_write *own = writer->writes;

	writer->store = store;
	writer->waiting = count;
	ary_mutex_init(&writer->lock);
	ary_cond_init(&writer->done);
	for (size_t i = 0; i < count; i++)
		make_write(writer, &own[i]);
	size_t submitted = sim_draw(writer->random, 2) == 0 && join(own, count) ? 1 : count;
	for (size_t i = 0; i < submitted; i++)
		ary_store_submit(store, &own[i].write);
	ary_mutex_lock(&writer->lock);
	while (writer->waiting > 0)
		ary_cond_wait(&writer->done, &writer->lock);
	ary_mutex_unlock(&writer->lock);
	for (size_t i = 0; i < count; i++)
		ary_upload_close(own[i].write.upload);
	ary_cond_release(&writer->done);
	ary_mutex_release(&writer->lock);
}
