/* SPDX-License-Identifier: MIT */
/* Validates a JSON text (RFC 8259), and records where the members of its objects are. Nothing is
 * decoded, so numbers of any size and all \u escapes are accepted. An array is validated, but is
 * one opaque value: the objects in it are not recorded.
 *
 * Threads: any. Limits: a text is shorter than 4 GiB. Time and memory are linear in its length. */
#ifndef ARY_CHANGE_JSON_OUTLINE_H
#define ARY_CHANGE_JSON_OUTLINE_H

#include <stdint.h>

#include "base/attr.h"
#include "base/bytes.h"
#include "base/status.h"

/* The root value, or a member. Positions are byte offsets in the text; an end is exclusive. */
struct ary_json_node {
	uint32_t name_at; /* the name includes its quotes; the root has no name */
	uint32_t name_end;
	uint32_t value_at;
	uint32_t value_end;
	uint32_t next;	  /* the index of the first node that is not inside this one */
	uint32_t partner; /* for the caller's use; 0 at first */
};

/* The nodes are in the order of the text, and node 0 is the root. So the first member of node N is
 * N + 1, each member's `next` is the following one, and N's own `next` ends that list. */
struct ary_json_outline {
	struct ary_bytes text; /* borrowed */
	struct ary_buf nodes;  /* an array of struct ary_json_node */
};

/* Outlines TEXT, which may have a byte order mark and white space around its value. Borrows TEXT.
 * INVALID: TEXT is not JSON in UTF-8, or has more than DEPTH_MAX objects and arrays inside each
 * other; ERR has the cause and its offset, and begins with SUBJECT ("the patch"). NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_json_outline_init(struct ary_json_outline *outline,
						     struct ary_bytes text, unsigned depth_max,
						     const char *subject, struct ary_error *err);

/* As ary_json_outline_init, but only checks TEXT, which needs no memory. */
ARY_MUST_CHECK enum ary_status ary_json_outline_check(struct ary_bytes text, unsigned depth_max,
						      const char *subject, struct ary_error *err);

/* Returns an upper bound for the nodes of TEXT, without parsing it. */
size_t ary_json_outline_nodes_max(struct ary_bytes text);

void ary_json_outline_release(struct ary_json_outline *outline);

/* Returns the node with INDEX, borrowed until the release. */
static inline struct ary_json_node *ary_json_outline_node(const struct ary_json_outline *outline,
							  uint32_t index)
{
	return (struct ary_json_node *)(void *)outline->nodes.data + index;
}

/* The name of a member, without its quotes and with its escapes. Borrows from the text. */
struct ary_json_name {
	struct ary_bytes text;
	uint32_t hash; /* FNV-1a of the code points */
};

/* Returns the name of the member with INDEX, which is not 0. */
struct ary_json_name ary_json_outline_name(const struct ary_json_outline *outline, uint32_t index);

/* Returns only the `text` of that name. */
struct ary_bytes ary_json_outline_name_text(const struct ary_json_outline *outline, uint32_t index);

/* Orders names by hash, and then by the code points that they stand for. A lone surrogate is a code
 * point of its own. Returns a negative number, 0 or a positive number. */
int ary_json_name_compare(const struct ary_json_name *a, const struct ary_json_name *b);

#endif
