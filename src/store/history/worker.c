/* SPDX-License-Identifier: MIT */
#include "store/history/worker.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "store/core/state.h"
#include "store/history/worker_private.h"

struct ary_past_thread *ary_past_thread_create(void)
{
	struct ary_past_thread *thread = ARY_NEW(struct ary_past_thread);
	ary_mutex_init(&thread->lock);
	ary_cond_init(&thread->work);
	STAILQ_INIT(&thread->waiting);
	return thread;
}

/* Takes the next question, and waits for one if there is none. NULL: the thread must end. */
static struct ary_past_question *next_question(struct ary_past_thread *thread)
{
	ary_mutex_lock(&thread->lock);
	while (STAILQ_EMPTY(&thread->waiting) && !atomic_load(&thread->stopped))
		ary_cond_wait(&thread->work, &thread->lock);
	struct ary_past_question *question = STAILQ_FIRST(&thread->waiting);
	if (question != NULL) {
		STAILQ_REMOVE_HEAD(&thread->waiting, link);
		thread->count--;
	}
	ary_mutex_unlock(&thread->lock);
	return question;
}

static void run(void *context)
{
	static const struct ary_error none = {.status = ARY_OK};
	struct ary_past_thread *thread = context;
	struct ary_past_question *question = next_question(thread);
	while (question != NULL) {
		question->answer(question, &thread->stopped, &none);
		question = next_question(thread);
	}
}

/* Puts QUESTION into the queue, if that is possible. */
static enum ary_status add_locked(struct ary_past_thread *thread,
				  struct ary_past_question *question, struct ary_error *err)
	ARY_REQUIRES(&thread->lock)
{
	enum ary_status status = ARY_OK;
	if (atomic_load(&thread->stopped))
		return ary_fail(err, ARY_SHUTDOWN, "the server is shutting down");
	if (thread->count >= ARY_PAST_QUESTIONS_MAX && !question->goes_on)
		return ary_fail(err, ARY_BUSY, "%d requests about the past wait already",
				ARY_PAST_QUESTIONS_MAX);
	if (!thread->has_started)
		status = ary_thread_start(&thread->thread, "past", run, thread, err);
	if (status != ARY_OK)
		return status;
	thread->has_started = true;
	STAILQ_INSERT_TAIL(&thread->waiting, question, link);
	thread->count++;
	ary_cond_signal(&thread->work);
	return ARY_OK;
}

void ary_past_ask(struct ary_store *store, struct ary_past_question *question)
{
	struct ary_past_thread *thread = store->past;
	struct ary_error err;
	ary_mutex_lock(&thread->lock);
	enum ary_status status = add_locked(thread, question, &err);
	ary_mutex_unlock(&thread->lock);
	if (status != ARY_OK)
		question->answer(question, &thread->stopped, &err);
}

void ary_past_refuse(struct ary_store *store)
{
	struct ary_past_thread *thread = store->past;
	struct ary_past_queue refused = STAILQ_HEAD_INITIALIZER(refused);
	struct ary_error err;
	ary_mutex_lock(&thread->lock);
	atomic_store(&thread->stopped, true);
	STAILQ_CONCAT(&refused, &thread->waiting);
	thread->count = 0;
	ary_cond_signal(&thread->work);
	ary_mutex_unlock(&thread->lock);
	(void)ary_fail(&err, ARY_SHUTDOWN, "the server is shutting down");
	while (!STAILQ_EMPTY(&refused)) {
		struct ary_past_question *question = STAILQ_FIRST(&refused);
		STAILQ_REMOVE_HEAD(&refused, link);
		question->answer(question, &thread->stopped, &err);
	}
}

void ary_past_thread_destroy(struct ary_past_thread *thread)
{
	ary_thread_join(&thread->thread);
	ary_mutex_release(&thread->lock);
	ary_cond_release(&thread->work);
	free(thread);
}
