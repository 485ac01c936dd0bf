/* SPDX-License-Identifier: MIT */
#include "base/memory/budgets.h"

#include "base/number.h"

#define KIB UINT64_C(1024)
#define MIB (1024 * KIB)

/* The least limit that has room for the floors beside a full index. */
static const uint64_t SMALL_BYTES = 64 * MIB;
/* The floors, and the program with its stacks and its tables in the kernel. */
static const uint64_t FIXED_BYTES = 28 * MIB;
/* The kernel's memory for the process, and the code that runs. */
static const uint64_t SYSTEM_BYTES = 3 * MIB;
/* The lines of the largest transaction. */
static const uint64_t COMMIT_BYTES = 5 * MIB + 512 * KIB;
/* The program's own heap, and one largest request. */
static const uint64_t WORK_BYTES = 21 * MIB;
/* The least with which a follower still replicates, compacts and starts. */
static const uint64_t FOLLOWER_BYTES = 16 * MIB;
/* A larger server has a pool of half of its limit without a loan. */
static const uint64_t LOAN_BYTES_MAX = 6 * MIB;

enum {
	/* Keys also leave this fraction of the limit: for the margin, for larger buffers in a large
	 * store, for page tables, and for the defragmentation of the index. */
	RESERVE_DIVISOR = 20,
	MARGIN_DIVISOR = 64,
	BUFFERS_DIVISOR = 128,
	/* For page tables. */
	KERNEL_DIVISOR = 256,
	/* With this much spare memory, nothing is capped. */
	AMPLE_MIB = 768,
	/* The pool's share of that. */
	POOL_MIB = 544,
	LOOPS_MAX = 8,
};

#define ROW(use, whole, floor, share, option) \
	[ARY_MEMORY_##use] = {floor, share, ARY_MEMORY_##whole, ARY_MEMORY_OPTION_##option}

/* `share_bytes` is what a use gets of AMPLE_MIB, beyond its floor. */
static const struct {
	uint64_t floor_bytes;
	uint64_t share_bytes;
	enum ary_memory_use whole;
	enum ary_memory_option option;
} USES[ARY_MEMORY_USES] = {
	/* clang-format off */
	/*  use             part of     floor       share           lifted by */
	ROW(CLIENTS,        CLIENTS,    6 * MIB,    POOL_MIB * MIB, NONE),
	ROW(BODIES,         BODIES,     8 * MIB,    POOL_MIB * MIB, FLIGHT),
	ROW(COMMIT,         COMMIT,     2 * MIB,    16 * MIB,       QUEUE),
	ROW(FEED_TEXTS,     FEED_TEXTS, 256 * KIB,  4 * MIB,        NONE),
	ROW(FEED_CHUNK,     FEED_CHUNK, 256 * KIB,  1 * MIB,        NONE),
	ROW(FEED_READS,     FEED_READS, 0,          20 * MIB,       NONE),
	ROW(HOT,            HOT,        256 * KIB,  12 * MIB,       HOT),
	ROW(JWTS,           JWTS,       384 * KIB,  16 * MIB,       NONE),
	ROW(SUBJECTS,       SUBJECTS,   128 * KIB,  4 * MIB,        NONE),
	ROW(PEERS,          PEERS,      2 * MIB,    80 * MIB,       NONE),
	ROW(SNAPSHOT,       SNAPSHOT,   2 * MIB,    32 * MIB,       NONE),
	ROW(READ_PLANS,     READ_PLANS, 1 * MIB,    12 * MIB,       NONE),
	ROW(SCAN_KEYS,      SCAN_KEYS,  1 * MIB,    4 * MIB,        NONE),
	ROW(KEY_INDEX,      KEY_INDEX,  192 * KIB,  3 * MIB,        NONE),
	ROW(ARCHIVE,        ARCHIVE,    192 * KIB,  3 * MIB,        NONE),
	ROW(FREED,          FREED,      128 * KIB,  16 * MIB,       NONE),

	ROW(SOCKET_SEND,    CLIENTS,    16 * KIB,   52 * KIB,       NONE),
	ROW(SOCKET_RECEIVE, CLIENTS,    384 * KIB,  8 * MIB,        NONE),
	ROW(HANDSHAKES,     CLIENTS,    480 * KIB,  10 * MIB,       NONE),
	ROW(CLOSING,        CLIENTS,    384 * KIB,  8 * MIB,        NONE),
	ROW(PROXY_IDLE,     CLIENTS,    3 * MIB,    64 * MIB,       NONE),
	ROW(PROXY_CAS,      CLIENTS,    6 * MIB,    128 * MIB,      CONNECTIONS),
	ROW(EXPORT_SORT,    CLIENTS,    3 * MIB,    48 * MIB,       NONE),
	ROW(LONG_BODIES,    BODIES,     4 * MIB,    455 * MIB,      FLIGHT),
	ROW(USERS_BODIES,   BODIES,     3 * MIB,    455 * MIB,      FLIGHT),
	ROW(USER_BODIES,    BODIES,     512 * KIB,  400 * MIB,      FLIGHT),
	ROW(IMPORT,         BODIES,     1 * MIB,    32 * MIB,       FLIGHT),
	ROW(IMPORT_START,   BODIES,     192 * KIB,  2 * MIB,        FLIGHT),
	ROW(JSON_TREE,      BODIES,     1600 * KIB, 50 * MIB,       FLIGHT),
	ROW(TRANSACTION,    BODIES,     8 * MIB,    256 * MIB,      FLIGHT),
	ROW(WARM_READ,      BODIES,     128 * KIB,  4 * MIB,        FLIGHT),
	ROW(RECORD_READS,   BODIES,     8 * MIB,    256 * MIB,      FLIGHT),
	ROW(PAGE_READS,     BODIES,     1 * MIB,    32 * MIB,       FLIGHT),
	ROW(PREFETCH,       BODIES,     256 * KIB,  4 * MIB,        NONE),
	ROW(CACHE_QUEUE,    BODIES,     2 * MIB,    64 * MIB,       QUEUE),
	ROW(GROUP,          COMMIT,     512 * KIB,  8 * MIB,        QUEUE),
	ROW(PEER_INBOX,     PEERS,      1 * MIB,    40 * MIB,       NONE),
	ROW(REPLICATION,    PEERS,      1 * MIB,    40 * MIB,       NONE),
	ROW(FORWARDS,       PEERS,      1 * MIB,    40 * MIB,       NONE),
	ROW(RAFT_COPY,      PEERS,      128 * KIB,  5 * MIB,        NONE),
	ROW(PEER_OUTBOX,    PEERS,      32 * KIB,   1280 * KIB,     NONE),
	/* clang-format on */
};

uint64_t ary_budgets_keys_bytes(uint64_t limit_bytes)
{
	if (limit_bytes == 0)
		return UINT64_MAX;
	return ary_max_u64(ary_less_u64(limit_bytes, FIXED_BYTES + limit_bytes / RESERVE_DIVISOR),
			   limit_bytes / 2);
}

uint64_t ary_budgets_margin_bytes(uint64_t limit_bytes)
{
	return limit_bytes / MARGIN_DIVISOR;
}

uint64_t ary_budgets_fatal_bytes(uint64_t limit_bytes)
{
	uint64_t margin_bytes = ary_budgets_margin_bytes(limit_bytes);

	if (limit_bytes == 0)
		return UINT64_MAX;
	return ary_max_u64(ary_less_u64(limit_bytes, FOLLOWER_BYTES + margin_bytes),
			   ary_budgets_keys_bytes(limit_bytes) + 2 * margin_bytes);
}

uint64_t ary_budgets_spare_bytes(uint64_t limit_bytes, uint64_t index_bytes)
{
	if (limit_bytes == 0)
		return UINT64_MAX;
	uint64_t shared_bytes = ary_budgets_keys_bytes(limit_bytes) +
				ary_less_u64(limit_bytes, SMALL_BYTES) / BUFFERS_DIVISOR;

	/* In whole MiB, so that the caps do not change with each key. */
	return ary_less_u64(shared_bytes, index_bytes) / MIB * MIB;
}

bool ary_budgets_is_ample(uint64_t spare_bytes)
{
	return spare_bytes >= AMPLE_MIB * MIB;
}

/* Returns the spare memory whose pool CLIENT_BYTES leave to the bodies. */
static uint64_t spare_for_bodies(uint64_t spare_bytes, uint64_t client_bytes)
{
	uint64_t taken_bytes = ary_less_u64(client_bytes + ARY_BUDGETS_RESERVE_BYTES,
					    USES[ARY_MEMORY_CLIENTS].floor_bytes);

	return ary_less_u64(spare_bytes, taken_bytes / POOL_MIB * AMPLE_MIB);
}

uint64_t ary_budgets_cap(enum ary_memory_use use, uint64_t spare_bytes, uint64_t client_bytes)
{
	if (spare_bytes == UINT64_MAX)
		return UINT64_MAX;
	if (USES[use].whole == ARY_MEMORY_BODIES)
		spare_bytes = spare_for_bodies(spare_bytes, client_bytes);
	if (ary_budgets_is_ample(spare_bytes) && use != ARY_MEMORY_CLIENTS && use != ARY_MEMORY_HOT)
		return UINT64_MAX;
	return USES[use].floor_bytes +
	       spare_bytes / KIB * (USES[use].share_bytes / KIB) / AMPLE_MIB;
}

uint64_t ary_budgets_loan_bytes(uint64_t limit_bytes, uint64_t spare_bytes)
{
	if (limit_bytes < SMALL_BYTES || spare_bytes == UINT64_MAX)
		return 0;
	return ary_min_u64(ary_budgets_cap(ARY_MEMORY_PEERS, spare_bytes, 0), LOAN_BYTES_MAX);
}

uint64_t ary_budgets_floor(enum ary_memory_use use)
{
	return USES[use].floor_bytes;
}

enum ary_memory_use ary_budgets_whole(enum ary_memory_use use)
{
	return USES[use].whole;
}

enum ary_memory_option ary_budgets_option(enum ary_memory_use use)
{
	return USES[use].option;
}

uint64_t ary_budgets_resident_bytes(uint64_t limit_bytes, uint64_t index_bytes)
{
	return ary_max_u64(ary_less_u64(limit_bytes,
					SYSTEM_BYTES + COMMIT_BYTES + limit_bytes / KERNEL_DIVISOR),
			   index_bytes + WORK_BYTES);
}

/* Returns WANTED, but at least 1, and at most one for each SMALL_BYTES of the limit. */
static unsigned fit_count(uint64_t limit_bytes, uint64_t wanted)
{
	uint64_t most = limit_bytes > 0 ? limit_bytes / SMALL_BYTES : wanted;

	return (unsigned)ary_max_u64(ary_min_u64(wanted, most), 1);
}

/* Leaves one processor to the commit thread, compaction, the kernel's network code, and clients on
 * the same host. Each loop has buffers of its own. */
unsigned ary_budgets_loops(uint64_t limit_bytes, unsigned cpus)
{
	return fit_count(limit_bytes, ary_min_u64(cpus - 1, LOOPS_MAX));
}

/* One arena for each event loop, and three for other threads. Each arena retains freed memory, and
 * by default most reader threads would get their own. */
unsigned ary_budgets_arenas(uint64_t limit_bytes, unsigned cpus)
{
	return fit_count(limit_bytes, ary_min_u64(cpus - 1, LOOPS_MAX) + 3);
}
