/* SPDX-License-Identifier: MIT */
#include "api/rate/subjects.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "env/thread.h"

/* The memory of a subject with a usual name. */
enum { SUBJECT_BYTES = 128 };

struct ary_subjects {
	struct ary_env *env;
	struct ary_hash_secret secret;
	struct ary_mutex lock; /* guards all that follows */
	uint64_t count;
	size_t group_chains; /* the chains in a group: a power of two */
	struct ary_subject *chains[ARY_SUBJECTS_CHAINS];
};

struct ary_subjects *ary_subjects_create(struct ary_env *env)
{
	struct ary_subjects *subjects = ARY_NEW(struct ary_subjects);
	uint8_t *secret = subjects->secret.bytes;

	subjects->env = env;
	subjects->group_chains = 1;
	ary_mutex_init(&subjects->lock);
	if (ary_random(env, secret, ARY_HASH_SECRET_BYTES, NULL) == ARY_OK)
		return subjects;
	/* Without random bytes, the clock is the best secret that there is. */
	for (size_t at = 0; at < ARY_HASH_SECRET_BYTES; at += ARY_SHA512_BYTES) {
		const uint64_t seed[] = {ary_monotonic_ns(env), at};

		ary_sha512((struct ary_bytes){(const uint8_t *)seed, sizeof(seed)}, secret + at);
	}
	return subjects;
}

void ary_subjects_destroy(struct ary_subjects *subjects)
{
	for (size_t i = 0; i < ARY_SUBJECTS_CHAINS; i++) {
		while (subjects->chains[i] != NULL) {
			struct ary_subject *subject = subjects->chains[i];

			ARY_CHECK(atomic_load(&subject->requests) == 0);
			subjects->chains[i] = subject->next;
			free(subject);
		}
	}
	ary_mutex_release(&subjects->lock);
	free(subjects);
}

static double level_at(const struct ary_subject *subject, uint64_t now_ns)
{
	double sunk = (double)(now_ns - subject->level_ns) * (double)subject->writes_per_second /
		      1e9;

	return subject->level > sunk ? subject->level - sunk : 0;
}

/* Evicts the idle subject with the lowest level in the group of CHAIN, if that group has no room
 * for another idle subject. Returns whether it did. */
static bool evict_locked(struct ary_subjects *subjects, size_t chain, uint64_t now_ns)
	ARY_REQUIRES(&subjects->lock)
{
	struct ary_subject **group = &subjects->chains[chain - chain % subjects->group_chains];
	struct ary_subject **lowest = NULL;
	struct ary_subject *evicted;
	size_t idle = 0;

	for (size_t i = 0; i < subjects->group_chains; i++) {
		for (struct ary_subject **link = &group[i]; *link != NULL; link = &(*link)->next) {
			if (atomic_load(&(*link)->requests) > 0)
				continue;
			idle++;
			if (lowest == NULL || level_at(*link, now_ns) < level_at(*lowest, now_ns))
				lowest = link;
		}
	}
	if (lowest == NULL || idle < ARY_SUBJECTS_IDLE_MAX)
		return false;
	evicted = *lowest;
	*lowest = evicted->next;
	free(evicted);
	subjects->count--;
	return true;
}

/* Halves the number of groups. */
static void merge_groups_locked(struct ary_subjects *subjects) ARY_REQUIRES(&subjects->lock)
{
	uint64_t now_ns = ary_monotonic_ns(subjects->env);

	subjects->group_chains *= 2;
	for (size_t chain = 0; chain < ARY_SUBJECTS_CHAINS; chain += subjects->group_chains) {
		while (evict_locked(subjects, chain, now_ns))
			continue;
	}
}

void ary_subjects_fit_memory(struct ary_subjects *subjects)
{
	uint64_t groups = ary_memory_cap(ARY_MEMORY_SUBJECTS) / SUBJECT_BYTES /
			  ARY_SUBJECTS_IDLE_MAX;
	size_t chains = 1;

	while (chains < ARY_SUBJECTS_CHAINS && ARY_SUBJECTS_CHAINS / chains > groups)
		chains *= 2;
	ary_mutex_lock(&subjects->lock);
	while (subjects->group_chains < chains)
		merge_groups_locked(subjects);
	subjects->group_chains = chains;
	ary_mutex_unlock(&subjects->lock);
}

static struct ary_subject *add_locked(struct ary_subjects *subjects, uint64_t id,
				      struct ary_bytes name, bool is_user)
	ARY_REQUIRES(&subjects->lock)
{
	struct ary_subject **chain = &subjects->chains[id % ARY_SUBJECTS_CHAINS];
	struct ary_subject *subject = ary_try_alloc_zeroed(sizeof(*subject) + name.size);
	uint64_t now_ns = ary_monotonic_ns(subjects->env);

	if (subject == NULL)
		return NULL;
	while (evict_locked(subjects, id % ARY_SUBJECTS_CHAINS, now_ns))
		continue;
	subject->id = id;
	subject->is_user = is_user;
	subject->name_size = name.size;
	if (name.size > 0)
		memcpy(subject->name, name.data, name.size);
	subject->next = *chain;
	*chain = subject;
	subjects->count++;
	return subject;
}

static bool is_named(const struct ary_subject *subject, struct ary_bytes name, bool is_user)
{
	return subject->is_user == is_user &&
	       ary_bytes_equal((struct ary_bytes){subject->name, subject->name_size}, name);
}

struct ary_subject *ary_subjects_enter(struct ary_subjects *subjects, struct ary_bytes name,
				       bool is_user)
{
	uint64_t id = ary_hash(&subjects->secret, name);
	struct ary_subject *subject;

	ary_mutex_lock(&subjects->lock);
	subject = subjects->chains[id % ARY_SUBJECTS_CHAINS];
	while (subject != NULL && !is_named(subject, name, is_user))
		subject = subject->next;
	if (subject == NULL)
		subject = add_locked(subjects, id, name, is_user);
	if (subject != NULL)
		atomic_fetch_add(&subject->requests, 1);
	ary_mutex_unlock(&subjects->lock);
	return subject;
}

uint64_t ary_subjects_add_writes(struct ary_subjects *subjects, struct ary_subject *subject,
				 struct ary_subjects_writes writes)
{
	const double full = (double)(ary_max_u64(ARY_SUBJECTS_BURST, writes.per_second) - 1);
	uint64_t wait_ms = 0, now_ns;

	ary_mutex_lock(&subjects->lock);
	now_ns = ary_monotonic_ns(subjects->env);
	subject->level = level_at(subject, now_ns);
	subject->level_ns = now_ns;
	subject->writes_per_second = writes.per_second;
	if (subject->level <= full || writes.are_done) {
		subject->level += (double)writes.count;
	} else {
		double exact_ms = (subject->level - full) * 1000 / (double)writes.per_second;

		wait_ms = (uint64_t)exact_ms;
		wait_ms += (double)wait_ms < exact_ms;
	}
	ary_mutex_unlock(&subjects->lock);
	return wait_ms;
}

uint64_t ary_subjects_count(struct ary_subjects *subjects)
{
	uint64_t count;

	ary_mutex_lock(&subjects->lock);
	count = subjects->count;
	ary_mutex_unlock(&subjects->lock);
	return count;
}
