/* SPDX-License-Identifier: MIT */
/* Exits with 0 if libraft frees what src/cluster/raft expects it to, and nothing else. configure
 * runs it, because upstream's later sources keep the number 0.22.1 and change who frees what. One
 * node gets each kind of event that passes memory, and we free what the wrapper frees. No block may
 * then be freed twice, or be left. */
#include <raft.h>
#include <stdlib.h>

enum { BLOCKS_MAX = 256 };

static void *blocks[BLOCKS_MAX]; /* those in use */
static char batch;		 /* as ary_raft_batch: libraft may free it or not */
static struct raft node;

static void expect(bool is_so)
{
	if (!is_so)
		_Exit(1);
}

/* Replaces OLD, which must be among the blocks, by NEW. */
static void *replace(const void *old, void *new)
{
	size_t i = 0;

	while (i < BLOCKS_MAX && blocks[i] != old)
		i++;
	expect(i < BLOCKS_MAX);
	return blocks[i] = new;
}

static void *heap_calloc(void *data, size_t count, size_t size)
{
	(void)data;
	return replace(NULL, calloc(count, size));
}

static void *heap_malloc(void *data, size_t size)
{
	return heap_calloc(data, 1, size);
}

static void *heap_realloc(void *data, void *block, size_t size)
{
	(void)data;
	(void)replace(block, NULL);
	return replace(NULL, realloc(block, size));
}

static void heap_free(void *data, void *block)
{
	(void)data;
	if (block == NULL || block == &batch)
		return;
	(void)replace(block, NULL);
	free(block);
}

/* Node 1 is the only voter, or a standby of node 2. */
static struct raft_configuration members(int role)
{
	struct raft_configuration out;

	raft_configuration_init(&out);
	expect(raft_configuration_add(&out, 1, "a", role) == 0);
	expect(raft_configuration_add(&out, 2, "b",
				      role == RAFT_VOTER ? RAFT_STANDBY : RAFT_VOTER) == 0);
	return out;
}

static struct raft_entry change(int role)
{
	struct raft_configuration configuration = members(role);
	struct raft_entry entry = {.term = 1, .type = RAFT_CHANGE, .batch = &batch};

	expect(raft_configuration_encode(&configuration, &entry.buf) == 0);
	raft_configuration_close(&configuration);
	return entry;
}

static void step(struct raft_event event)
{
	struct raft_update update;

	expect(raft_step(&node, &event, &update) == 0);
	if ((update.flags & (RAFT_UPDATE_ENTRIES)) != 0)
		raft_free(update.entries.batch[0].batch);
}

/* Starts with a configuration entry, and commits that. Then gets another, and trims its trail. */
static void live(int role)
{
	struct raft_snapshot_metadata metadata = {1, 1, members(role), 1};
	struct raft_entry first = change(role);
	struct raft_entry second = change(role);
	struct raft_message message = {
		.type = RAFT_APPEND_ENTRIES,
		.server_id = 2,
		.server_address = "b",
		.append_entries = {0, 1, 2, 1, 2, &second, 1},
	};

	expect(raft_init(&node, NULL, NULL, 1, "a") == 0);
	node.tracer = NULL;
	step((struct raft_event){.type = RAFT_START, .start = {1, 0, &metadata, 2, &first, 1}});
	step((struct raft_event){.type = RAFT_CONFIGURATION, .configuration = {2, members(role)}});
	if (role == RAFT_VOTER) {
		step((struct raft_event){.type = RAFT_SUBMIT, .submit = {&second, 1}});
	} else {
		/* The second time, the node has the entry already. */
		step((struct raft_event){.type = RAFT_RECEIVE, .receive = {&message}});
		step((struct raft_event){.type = RAFT_RECEIVE, .receive = {&message}});
	}
	step((struct raft_event){.type = RAFT_SNAPSHOT, .snapshot.metadata.index = 2});
	raft_free(first.buf.base);
	raft_free(second.buf.base);
	raft_close(&node, NULL);
}

int main(void)
{
	static struct raft_heap heap = {.malloc = heap_malloc,
					.calloc = heap_calloc,
					.realloc = heap_realloc,
					.free = heap_free};

	raft_heap_set(&heap);
	live(RAFT_VOTER);
	live(RAFT_STANDBY);
	for (size_t i = 0; i < BLOCKS_MAX; i++)
		expect(blocks[i] == NULL);
	return 0;
}
