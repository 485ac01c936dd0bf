/* SPDX-License-Identifier: MIT */
/* Promise: a change of a key finds each topic whose prefix the key has, and the topic of the key
 * itself, and no other; clients that want the same share a topic; a lack of memory changes
 * nothing. */
/* Tier: asan */
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "http/watch/topics.h"
#include "lib/test.h"

static unsigned random_state;

enum { COUNT = 300, STEPS = 20000, NAME_BYTES = 6 };

struct model {
	struct ary_topic *topic; /* NULL: not in use */
	struct ary_topic_kind kind;
	char name[NAME_BYTES + 1];
	bool is_found;
};

struct fixture {
	struct ary_topics topics;
	struct model models[COUNT];
};

/* Few letters, so that many names begin alike. */
static void draw_name(char out[NAME_BYTES + 1])
{
	size_t size = (size_t)rand_r(&random_state) % (NAME_BYTES + 1);

	for (size_t i = 0; i < size; i++)
		out[i] = (char)('a' + rand_r(&random_state) % 2);
	out[size] = '\0';
}

static void note(void *context, struct ary_topic *topic)
{
	struct fixture *fixture = context;

	for (int i = 0; i < COUNT; i++) {
		struct model *model = &fixture->models[i];

		if (model->topic != topic)
			continue;
		assert_false(model->is_found);
		model->is_found = true;
	}
}

static void check(struct fixture *fixture)
{
	char key[NAME_BYTES + 1];

	draw_name(key);
	for (int i = 0; i < COUNT; i++)
		fixture->models[i].is_found = false;
	ary_topics_visit(&fixture->topics, ary_bytes_of(key), note, fixture);
	for (int i = 0; i < COUNT; i++) {
		const struct model *model = &fixture->models[i];
		bool fits = model->kind.is_key
				    ? strcmp(model->name, key) == 0
				    : strncmp(model->name, key, strlen(model->name)) == 0;

		assert_int_equal(model->is_found, model->topic && fits);
	}
}

static bool are_same(struct ary_topic_kind a, struct ary_topic_kind b)
{
	return a.is_key == b.is_key && a.are_events == b.are_events && a.is_chunked == b.is_chunked;
}

static void use(struct fixture *fixture, struct model *model)
{
	bool fails = rand_r(&random_state) % 10 == 0;

	draw_name(model->name);
	model->kind = (struct ary_topic_kind){
		.is_key = rand_r(&random_state) % 2,
		.are_events = rand_r(&random_state) % 2,
		.is_chunked = rand_r(&random_state) % 2,
	};
	ary_alloc_fail_at(fails ? 1 : 0, false);
	model->topic = ary_topics_acquire(&fixture->topics, model->kind, ary_bytes_of(model->name));
	assert_true(model->topic || fails);
	ary_alloc_fail_at(0, false);
	for (int i = 0; i < COUNT && model->topic != NULL; i++) {
		const struct model *other = &fixture->models[i];
		bool is_same = are_same(other->kind, model->kind) &&
			       strcmp(other->name, model->name) == 0;

		if (other->topic != NULL)
			assert_int_equal(other->topic == model->topic, is_same);
	}
}

static void leave(struct fixture *fixture, struct model *model)
{
	ary_topics_unref(&fixture->topics, model->topic);
	model->topic = NULL;
}

TEST(key_matches_exactly_the_watches_on_itself_and_on_its_prefixes)
{
	struct fixture *fixture = calloc(1, sizeof(*fixture));

	assert_non_null(fixture);
	random_state = 1;
	assert_int_equal(ary_topics_init(&fixture->topics, NULL), ARY_OK);
	check(fixture);
	for (int i = 0; i < STEPS; i++) {
		struct model *model = &fixture->models[rand_r(&random_state) % COUNT];

		if (model->topic != NULL)
			leave(fixture, model);
		else
			use(fixture, model);
		if (i % 16 == 0)
			check(fixture);
	}
	for (int i = 0; i < COUNT; i++)
		if (fixture->models[i].topic != NULL)
			leave(fixture, &fixture->models[i]);
	ary_topics_release(&fixture->topics);
	free(fixture);
}
