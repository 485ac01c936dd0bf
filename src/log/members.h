/* SPDX-License-Identifier: MIT */
/* The Raft configuration (the nodes of a cluster), as Members records store it:
 *
 *     [{"id":17,"address":"a.example:7070","role":"voter"}]
 *
 * A learner is stored with the role "standby", followed by "copy":1.
 *
 * Threads: any. Limits: ARY_MEMBERS_MAX. */
#ifndef ARY_LOG_MEMBERS_H
#define ARY_LOG_MEMBERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

enum { ARY_MEMBERS_MAX = 9, ARY_MEMBER_ADDRESS_BYTES = 272 };

enum ary_member_role {
	ARY_MEMBER_VOTER,   /* counts for the quorum */
	ARY_MEMBER_STANDBY, /* gets all records, but does not vote */
	ARY_MEMBER_SPARE,   /* gets no records yet, and does not vote */
	/* a read replica: gets all records, and never votes. Earlier versions of the program read
	 * this role as STANDBY */
	ARY_MEMBER_LEARNER,
};

struct ary_member {
	uint64_t id;				/* the Raft node id: random, 1 to 2^53 - 1 */
	char address[ARY_MEMBER_ADDRESS_BYTES]; /* HOST:PORT, printable ASCII */
	enum ary_member_role role;
	uint64_t replaces; /* the id of the member to remove once this one is a voter; 0: none */
};

struct ary_members {
	struct ary_member all[ARY_MEMBERS_MAX];
	size_t count;
};

/* Appends MEMBERS to OUT as a JSON array. False: no memory. */
ARY_MUST_CHECK bool ary_members_write(const struct ary_members *members, struct ary_buf *out);

/* Parses TEXT. CORRUPT if it is malformed, or has no members, a duplicate, or more than
 * ARY_MEMBERS_MAX. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_members_read(struct ary_bytes text, struct ary_members *out,
						struct ary_error *err);

/* Returns the member with ID, borrowed from MEMBERS, or NULL. */
const struct ary_member *ary_members_find(const struct ary_members *members, uint64_t id);

#endif
