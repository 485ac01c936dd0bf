/* SPDX-License-Identifier: MIT */
#include "api/auth/jwks_source.h"

#include "base/alloc.h"
#include "base/number.h"
#include "env/thread.h"

struct waiter {
	struct ary_call *call;
	uint64_t since_ms;
	bool is_in_time; /* it arrived before the running fetch began */
};

struct ary_jwks_source {
	_Atomic size_t refs;
	struct ary_env *env;
	struct ary_mutex lock; /* guards all below */
	struct ary_cond changed;
	/* When the set had the age `age_ms`. The wall clock can be set back, and the monotonic one
	 * stands still while the host is suspended. So the one that has run further counts. */
	uint64_t wall_ms, monotonic_ms, age_ms;
	struct ary_error failure;
	bool is_wanted; /* a request has waited for the next fetch, even if it no longer does */
	bool is_closed;
	size_t waiter_count;
	struct waiter waiters[ARY_JWKS_WAITERS_MAX];
};

static void set_age(struct ary_jwks_source *source, uint64_t age_ms)
{
	source->wall_ms = ary_wall_ms(source->env);
	source->monotonic_ms = ary_monotonic_ms(source->env);
	source->age_ms = age_ms;
}

struct ary_jwks_source *ary_jwks_source_create(struct ary_env *env)
{
	struct ary_jwks_source *source = ARY_NEW(struct ary_jwks_source);

	atomic_init(&source->refs, 1);
	source->env = env;
	ary_mutex_init(&source->lock);
	ary_cond_init(&source->changed);
	set_age(source, 0);
	return source;
}

struct ary_jwks_source *ary_jwks_source_ref(struct ary_jwks_source *source)
{
	atomic_fetch_add_explicit(&source->refs, 1, memory_order_relaxed);
	return source;
}

void ary_jwks_source_unref(struct ary_jwks_source *source)
{
	if (source == NULL || atomic_fetch_sub(&source->refs, 1) > 1)
		return;
	ary_cond_release(&source->changed);
	ary_mutex_release(&source->lock);
	free(source);
}

struct ary_jwks_state ary_jwks_source_state(struct ary_jwks_source *source)
{
	struct ary_jwks_state state;

	ary_mutex_lock(&source->lock);
	uint64_t by_wall = ary_max_u64(ary_wall_ms(source->env), source->wall_ms) - source->wall_ms;
	uint64_t by_monotonic = ary_monotonic_ms(source->env) - source->monotonic_ms;

	state.age_ms = source->age_ms + ary_max_u64(by_wall, by_monotonic);
	state.failure = source->failure;
	ary_mutex_unlock(&source->lock);
	return state;
}

void ary_jwks_source_set_age(struct ary_jwks_source *source, uint64_t age_ms)
{
	ary_mutex_lock(&source->lock);
	set_age(source, age_ms);
	ary_mutex_unlock(&source->lock);
}

/* ---- Waiters ---- */

static void wake(struct ary_call *call, enum ary_jwks_wait result)
{
	call->jwks_wait = result;
	call->wake(call);
}

void ary_jwks_source_await(struct ary_jwks_source *source, struct ary_call *call)
{
	ary_mutex_lock(&source->lock);
	if (source->is_closed) {
		wake(call, ARY_JWKS_WAIT_CANCELLED);
	} else if (source->waiter_count == ARY_JWKS_WAITERS_MAX) {
		wake(call, ARY_JWKS_WAIT_NO_ROOM);
	} else {
		source->waiters[source->waiter_count++] =
			(struct waiter){call, ary_monotonic_ms(source->env), false};
		source->is_wanted = true;
		ary_cond_signal(&source->changed);
	}
	ary_mutex_unlock(&source->lock);
}

void ary_jwks_source_begin(struct ary_jwks_source *source)
{
	ary_mutex_lock(&source->lock);
	for (size_t i = 0; i < source->waiter_count; i++)
		source->waiters[i].is_in_time = true;
	ary_mutex_unlock(&source->lock);
}

void ary_jwks_source_end(struct ary_jwks_source *source, const struct ary_error *failure)
{
	ary_mutex_lock(&source->lock);
	source->failure = failure != NULL ? *failure : (struct ary_error){.status = ARY_OK};
	if (failure == NULL)
		set_age(source, 0);
	for (size_t i = 0; i < source->waiter_count; i++) {
		const struct waiter *waiter = &source->waiters[i];

		if (failure != NULL)
			wake(waiter->call, ARY_JWKS_WAIT_FAILED);
		else
			wake(waiter->call,
			     waiter->is_in_time ? ARY_JWKS_WAIT_OVER : ARY_JWKS_WAIT_ALLOWED);
	}
	source->waiter_count = 0;
	source->is_wanted = false;
	ary_mutex_unlock(&source->lock);
}

void ary_jwks_source_drop_abandoned(struct ary_jwks_source *source)
{
	ary_mutex_lock(&source->lock);
	uint64_t now_ms = ary_monotonic_ms(source->env);

	for (size_t i = source->waiter_count; i-- > 0;) {
		struct waiter *waiter = &source->waiters[i];
		uint64_t waited_ms = now_ms - waiter->since_ms;
		bool is_late = waited_ms >= ARY_JWKS_PROXIED_WAIT_MS_MAX &&
			       ary_call_has(waiter->call, ARY_FIELD_ARYAVARTH_PASSES);

		if (!is_late && !ary_call_is_abandoned(waiter->call, waited_ms))
			continue;
		wake(waiter->call, ARY_JWKS_WAIT_CANCELLED);
		*waiter = source->waiters[--source->waiter_count];
	}
	ary_mutex_unlock(&source->lock);
}

bool ary_jwks_source_sleep(struct ary_jwks_source *source, uint64_t timeout_ms, bool until_wanted)
{
	uint64_t now_ms = ary_monotonic_ms(source->env), end_ms = now_ms + timeout_ms;

	ary_mutex_lock(&source->lock);
	while (now_ms < end_ms && !source->is_closed && !(until_wanted && source->is_wanted)) {
		(void)ary_cond_wait_ms(&source->changed, &source->lock, end_ms - now_ms);
		now_ms = ary_monotonic_ms(source->env);
	}
	bool is_wanted = source->is_wanted;

	ary_mutex_unlock(&source->lock);
	return is_wanted;
}

void ary_jwks_source_close(struct ary_jwks_source *source)
{
	ary_mutex_lock(&source->lock);
	source->is_closed = true;
	while (source->waiter_count > 0)
		wake(source->waiters[--source->waiter_count].call, ARY_JWKS_WAIT_CANCELLED);
	ary_cond_signal(&source->changed);
	ary_mutex_unlock(&source->lock);
}

bool ary_jwks_source_is_closed(struct ary_jwks_source *source)
{
	ary_mutex_lock(&source->lock);
	bool is_closed = source->is_closed;

	ary_mutex_unlock(&source->lock);
	return is_closed;
}
