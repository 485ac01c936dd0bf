/* SPDX-License-Identifier: MIT */
/* The machines that share a store, as lines of the log name them:
 *
 *     [{"id":17,"address":"a.example:7070","role":"voter"}]
 *
 * A copy has the role "standby", and after that "copy":1.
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
	ARY_MEMBER_VOTER,   /* counts for the majority */
	ARY_MEMBER_STANDBY, /* gets all records, and does not count */
	ARY_MEMBER_SPARE,   /* gets no records yet */
	ARY_MEMBER_LEARNER, /* a standby for good; earlier versions take it for another one */
};

struct ary_member {
	uint64_t id; /* of the machine's copy of the store: random, 1 to 2^53 - 1 */
	char address[ARY_MEMBER_ADDRESS_BYTES]; /* HOST:PORT, printable ASCII */
	enum ary_member_role role;
	uint64_t replaces; /* the id of the member that goes when this one can vote; 0: none */
};

struct ary_members {
	struct ary_member all[ARY_MEMBERS_MAX];
	size_t count;
};

/* Appends the text of MEMBERS to OUT. False: no memory. */
ARY_MUST_CHECK bool ary_members_write(const struct ary_members *members, struct ary_buf *out);

/* Reads TEXT. CORRUPT: it names no members, one of them twice, or more than this program can have.
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_members_read(struct ary_bytes text, struct ary_members *out,
						struct ary_error *err);

/* Returns the member with ID, borrowed from MEMBERS, or NULL. */
const struct ary_member *ary_members_find(const struct ary_members *members, uint64_t id);

#endif
