/* SPDX-License-Identifier: MIT */
/* The memory folder divides the memory limit between the index and the buffers. Keys come first:
 * the buffers share the *spare* memory, which the index does not use yet. They shrink to their
 * floors as the index grows.
 *
 * This header has the arithmetic, as pure functions of one table. memory.h has the figures in
 * force. A *cap* is the most that one kind of buffer may take now.
 *
 * Seven tenths of the spare memory are a *pool*, which clients and bodies take as they need it.
 * Neither has a share there: each may have what the other is measured not to use (clients.h).
 *
 * Threads: any.
 * Limits: below 64 MiB, the floors and a full index together exceed the limit. */
#ifndef ARY_BASE_MEMORY_BUDGETS_H
#define ARY_BASE_MEMORY_BUDGETS_H

#include <stdbool.h>
#include <stdint.h>

/* The kinds of buffer. */
enum ary_memory_use {
	ARY_MEMORY_CLIENTS,    /* connections, waiters and watchers, with their socket buffers */
	ARY_MEMORY_BODIES,     /* all that requests and responses hold, undos included */
	ARY_MEMORY_COMMIT,     /* the lines of a group commit, kept for the next one */
	ARY_MEMORY_FEED_TEXTS, /* the changes that are collected for synced watchers */
	ARY_MEMORY_FEED_CHUNK, /* the chunk of a watcher that catches up, kept for the next one */
	ARY_MEMORY_FEED_READS, /* the read buffers of change feeds */
	ARY_MEMORY_HOT,	       /* the reply caches of all loops together */
	ARY_MEMORY_JWTS,       /* cached JWTs */
	ARY_MEMORY_SUBJECTS,   /* the idle callers that the rate limits remember */
	ARY_MEMORY_PEERS,      /* messages between the nodes of a cluster */
	ARY_MEMORY_SNAPSHOT,   /* the footer of SNAPSHOT */
	ARY_MEMORY_READ_PLANS, /* the locations that first syncs read in order */
	ARY_MEMORY_SCAN_KEYS,  /* the keys that one scan of the index copies */
	ARY_MEMORY_KEY_INDEX,  /* the sort of an archive's key index */
	ARY_MEMORY_ARCHIVE,    /* the write buffer of an archive file */
	ARY_MEMORY_FREED,      /* freed blocks that malloc keeps for reuse */

	/* Each of the others limits a part of one of the above. */
	ARY_MEMORY_SOCKET_SEND,	   /* the unsent bytes of one socket */
	ARY_MEMORY_SOCKET_RECEIVE, /* the unread bytes of one socket of a distant client */
	ARY_MEMORY_HANDSHAKES,	   /* TLS handshakes */
	ARY_MEMORY_CLOSING,	   /* TLS connections that wait for their clients to close */
	ARY_MEMORY_PROXY_IDLE,	   /* idle connections to other shards */
	ARY_MEMORY_PROXY_CAS,	   /* copies of the system's CAs, for requests to other shards */
	ARY_MEMORY_EXPORT_SORT,	   /* the keys that `export` sorts; a command has no clients */
	ARY_MEMORY_LONG_BODIES,	   /* bodies of more than one chunk, and imports */
	ARY_MEMORY_USERS_BODIES,   /* the large bodies of all users with JWTs */
	ARY_MEMORY_USER_BODIES,	   /* the large bodies of one user */
	ARY_MEMORY_IMPORT,	   /* the writes in flight of one import or prefix delete */
	ARY_MEMORY_IMPORT_START,   /* the part of that with which an import begins */
	ARY_MEMORY_JSON_TREE,	   /* one parsed change */
	ARY_MEMORY_TRANSACTION,	   /* the log lines of one transaction */
	ARY_MEMORY_WARM_READ,	   /* a record that an event loop reads without a charge */
	ARY_MEMORY_RECORD_READS,   /* the records that reader threads read */
	ARY_MEMORY_PAGE_READS,	   /* the pages of lists that reader threads read */
	ARY_MEMORY_PREFETCH,	   /* the records that one request asks the disk for at once */
	ARY_MEMORY_CACHE_QUEUE,	   /* the writes that a cache admits to the commit queue */
	ARY_MEMORY_GROUP,	   /* the writes of one group commit */
	ARY_MEMORY_PEER_INBOX,	   /* received messages, without the copies of coalescing */
	ARY_MEMORY_REPLICATION,	   /* unacknowledged entries, of all followers together */
	ARY_MEMORY_FORWARDS,	   /* forwarded writes that the leader has not answered */
	ARY_MEMORY_RAFT_COPY,	   /* entries that a follower copies to save a system call */
	ARY_MEMORY_PEER_OUTBOX,	   /* the buffer that one outbox keeps */
	ARY_MEMORY_USES
};

/* The options that change caps, as bits. */
enum ary_memory_option {
	ARY_MEMORY_OPTION_NONE = 0,
	ARY_MEMORY_OPTION_FLIGHT = 1,
	ARY_MEMORY_OPTION_QUEUE = 2,
	ARY_MEMORY_OPTION_CONNECTIONS = 4,
	ARY_MEMORY_OPTION_WATCHERS = 8,
	ARY_MEMORY_OPTION_HOT = 16,
	ARY_MEMORY_OPTION_NO_PEERS = 32, /* see ary_budgets_loan_bytes */
};

/* Waiters, watchers and bodies leave so much of the pool to other connections. */
enum { ARY_BUDGETS_RESERVE_BYTES = 2 * 1024 * 1024 };

/* The size of the index at which new keys are refused. LIMIT_BYTES of 0 means no limit; this
 * function and ary_budgets_spare_bytes then return UINT64_MAX. */
uint64_t ary_budgets_keys_bytes(uint64_t limit_bytes);

/* How much further the index may grow for TTLs, locks and the placement map. */
uint64_t ary_budgets_margin_bytes(uint64_t limit_bytes);

/* The size of the index beyond which the kernel may soon kill a process with LIMIT_BYTES. It is
 * above the bound for new keys and its margin. UINT64_MAX for a LIMIT_BYTES of 0. */
uint64_t ary_budgets_fatal_bytes(uint64_t limit_bytes);

/* The spare memory beside an index of INDEX_BYTES. */
uint64_t ary_budgets_spare_bytes(uint64_t limit_bytes, uint64_t index_bytes);

/* Whether SPARE_BYTES are so many that the default options fit without caps. */
bool ary_budgets_is_ample(uint64_t spare_bytes);

/* The cap of USE while clients hold CLIENT_BYTES. UINT64_MAX: memory is ample, so that only the
 * options limit USE. ARY_MEMORY_CLIENTS has a cap at any limit, as no option bounds socket buffers.
 * That cap is for bodies at their floor. So has ARY_MEMORY_HOT, whose option is for each loop. */
uint64_t ary_budgets_cap(enum ary_memory_use use, uint64_t spare_bytes, uint64_t client_bytes);

/* What a server without peers adds to the cap of its clients, out of ARY_MEMORY_PEERS. Nothing if
 * the floors exceed LIMIT_BYTES anyway. */
uint64_t ary_budgets_loan_bytes(uint64_t limit_bytes, uint64_t spare_bytes);

/* The cap of USE without spare memory. */
uint64_t ary_budgets_floor(enum ary_memory_use use);

/* The kind of buffer of which USE is a part, or else USE. */
enum ary_memory_use ary_budgets_whole(enum ary_memory_use use);

/* The option that lifts the cap of USE if the user sets it. */
enum ary_memory_option ary_budgets_option(enum ary_memory_use use);

/* The memory of the process and its sockets up to which claims are granted (pressure.h). It rises
 * with an index that has outgrown the limit, so that such a store is still served and compacted. */
uint64_t ary_budgets_resident_bytes(uint64_t limit_bytes, uint64_t index_bytes);

/* The default number of event loops for CPUS processors. */
unsigned ary_budgets_loops(uint64_t limit_bytes, unsigned cpus);

/* The number of malloc arenas for CPUS processors. */
unsigned ary_budgets_arenas(uint64_t limit_bytes, unsigned cpus);

#endif
