/* SPDX-License-Identifier: MIT */
/* Both texts are outlined once. The names of the patch are sorted, and each member of a patched
 * object is looked up among them by binary search; so no choice of names makes a patch slow. The
 * result is put together from slices of the two texts. */
#include "change/merge_patch.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"
#include "change/json_outline.h"

/* New members do not copy longer spacing, which would multiply the size of the result. */
enum { SPACING_BYTES_MAX = 128 };

/* A member of the patch. `object` and `member` are indexes of nodes. */
struct entry {
	uint32_t hash; /* of the name */
	uint32_t object;
	uint32_t member;
};

struct patch {
	struct ary_json_outline outline;
	struct entry *entries; /* all members, sorted by object and name */
	size_t entry_count;
};

/* The `partner` of a target's node is the member of the patch that names it. The `partner` of a
 * patch's node is the last member of the target that it names. */
struct merge {
	struct ary_json_outline target;
	struct patch patch;
	struct ary_buf result;
	uint64_t bytes_max;
	enum ary_status status; /* of the first write that failed; later writes do nothing */
};

/* The text around the members of an object. */
struct spacing {
	struct ary_bytes opening; /* between the brace and the first member */
	struct ary_bytes comma;	  /* between two members */
	struct ary_bytes colon;	  /* between a name and its value */
	struct ary_bytes closing; /* between the last member and the brace */
};

static struct ary_bytes slice(const struct ary_json_outline *outline, uint32_t at, uint32_t end)
{
	return (struct ary_bytes){outline->text.data + at, end - at};
}

static bool is_object(const struct ary_json_outline *outline, uint32_t index)
{
	return outline->text.data[ary_json_outline_node(outline, index)->value_at] == '{';
}

static bool is_null(const struct ary_json_outline *outline, uint32_t index)
{
	return outline->text.data[ary_json_outline_node(outline, index)->value_at] == 'n';
}

static uint32_t next(const struct ary_json_outline *outline, uint32_t index)
{
	return ary_json_outline_node(outline, index)->next;
}

/* A name to look for among the members of an object of `patch`. */
struct wanted {
	const struct patch *patch;
	uint32_t object;
	struct ary_json_name name;
};

static struct ary_json_name name_of(const struct patch *patch, const struct entry *entry)
{
	return (struct ary_json_name){ary_json_outline_name_text(&patch->outline, entry->member),
				      entry->hash};
}

static int compare_wanted(const void *left, const void *right)
{
	const struct wanted *wanted = left;
	const struct entry *entry = right;

	if (wanted->object != entry->object)
		return wanted->object < entry->object ? -1 : 1;
	const struct ary_json_name name = name_of(wanted->patch, entry);

	return ary_json_name_compare(&wanted->name, &name);
}

static int compare_entries(const void *left, const void *right, void *patch)
{
	const struct entry *entry = left;

	return compare_wanted(&(struct wanted){patch, entry->object, name_of(patch, entry)}, right);
}

/* Fills the entries of PATCH. INVALID: a duplicate name. NO_MEMORY. */
static enum ary_status sort_names(struct patch *patch, struct ary_error *err)
{
	const struct ary_json_outline *outline = &patch->outline;
	uint32_t node_count = next(outline, 0);

	patch->entries = ary_try_alloc((node_count - 1) * sizeof(struct entry));
	if (patch->entries == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to parse the patch");
	for (uint32_t object = 0; object < node_count; object++) {
		for (uint32_t i = object + 1; i < next(outline, object); i = next(outline, i))
			patch->entries[patch->entry_count++] =
				(struct entry){ary_json_outline_name(outline, i).hash, object, i};
	}
	qsort_r(patch->entries, patch->entry_count, sizeof(struct entry), compare_entries, patch);
	for (size_t i = 1; i < patch->entry_count; i++) {
		const struct entry *a = &patch->entries[i - 1], *b = &patch->entries[i];

		if (compare_entries(a, b, patch) != 0)
			continue;
		uint32_t later = a->member > b->member ? a->member : b->member;
		return ary_fail(err, ARY_INVALID, "the patch has a duplicate name at offset %u",
				(unsigned)ary_json_outline_node(outline, later)->name_at);
	}
	return ARY_OK;
}

/* PATCH is all zero before the call, and must be released after a failure too. */
static enum ary_status parse_patch(struct patch *patch, struct ary_bytes text,
				   struct ary_error *err)
{
	enum ary_status status = ary_json_outline_init(&patch->outline, text,
						       ARY_MERGE_PATCH_DEPTH_MAX, "the patch", err);

	if (status != ARY_OK)
		return status;
	if (!is_object(&patch->outline, 0))
		return ary_fail(err, ARY_INVALID,
				"the patch is not a JSON object: expected '{' at offset %u",
				(unsigned)ary_json_outline_node(&patch->outline, 0)->value_at);
	return sort_names(patch, err);
}

static void release_patch(struct patch *patch)
{
	ary_json_outline_release(&patch->outline);
	free(patch->entries);
}

uint64_t ary_merge_patch_work_bytes(struct ary_bytes target, struct ary_bytes patch)
{
	uint64_t members = ary_json_outline_nodes_max(patch);
	uint64_t target_nodes = ary_json_outline_nodes_max(target);

	/* qsort_r has freed its copy of the entries before the target is outlined. */
	return members * (sizeof(struct ary_json_node) + sizeof(struct entry)) +
	       ary_max_u64(members * sizeof(struct entry),
			   target_nodes * sizeof(struct ary_json_node));
}

enum ary_status ary_merge_patch_check(struct ary_bytes patch, struct ary_error *err)
{
	struct patch parsed = {0};
	enum ary_status status = parse_patch(&parsed, patch, err);

	release_patch(&parsed);
	return status;
}

static void put(struct merge *merge, struct ary_bytes bytes)
{
	if (merge->status != ARY_OK)
		return;
	if (bytes.size > merge->bytes_max - merge->result.size)
		merge->status = ARY_TOO_LARGE;
	else if (!ary_buf_append(&merge->result, bytes))
		merge->status = ARY_NO_MEMORY;
}

/* Sets the partners of the members of the target's OBJECT and of the patch's object CHANGES. */
static void pair_members(struct merge *merge, uint32_t object, uint32_t changes)
{
	const struct ary_json_outline *target = &merge->target;
	const struct patch *patch = &merge->patch;

	for (uint32_t i = object + 1; i < next(target, object); i = next(target, i)) {
		const struct wanted wanted = {patch, changes, ary_json_outline_name(target, i)};
		const struct entry *found = bsearch(&wanted, patch->entries, patch->entry_count,
						    sizeof(*found), compare_wanted);

		if (found == NULL)
			continue;
		ary_json_outline_node(target, i)->partner = found->member;
		ary_json_outline_node(&patch->outline, found->member)->partner = i;
	}
}

/* Returns the spacing of the target's OBJECT, which has members. An object with one member has no
 * comma to copy, so `comma` is then only the white space that follows a comma. */
static struct spacing find_spacing(const struct ary_json_outline *target, uint32_t object)
{
	const struct ary_json_node *outer = ary_json_outline_node(target, object);
	const struct ary_json_node *last = ary_json_outline_node(target, object + 1);
	struct spacing spacing = {.opening = slice(target, outer->value_at + 1, last->name_at)};

	while (last->next < outer->next) {
		const struct ary_json_node *previous = last;

		last = ary_json_outline_node(target, last->next);
		spacing.comma = slice(target, previous->value_end, last->name_at);
	}
	spacing.colon = slice(target, last->name_end, last->value_at);
	spacing.closing = slice(target, last->value_end, outer->value_end - 1);
	if (spacing.comma.size == 0)
		spacing.comma = spacing.opening;
	if (spacing.comma.size == 0 && target->text.data[last->value_at - 1] == ' ')
		spacing.comma = ary_bytes_of(" ");
	if (spacing.comma.size > SPACING_BYTES_MAX)
		spacing.comma = ary_bytes_of(",");
	if (spacing.colon.size > SPACING_BYTES_MAX)
		spacing.colon = ary_bytes_of(":");
	return spacing;
}

/* NOLINTBEGIN(misc-no-recursion): no deeper than the patch, ARY_MERGE_PATCH_DEPTH_MAX */
static void put_new_value(struct merge *merge, uint32_t change);

/* Writes the members of the patch's object CHANGES that the target lacks. HAS_MEMBERS: whether
 * members of the object are written already. Returns whether there are any afterwards. */
static bool put_new_members(struct merge *merge, uint32_t changes, const struct spacing *spacing,
			    bool has_members)
{
	const struct ary_json_outline *patch = &merge->patch.outline;
	bool lacks_comma = ary_bytes_skip_space(spacing->comma).size == 0;

	for (uint32_t i = changes + 1; i < next(patch, changes); i = next(patch, i)) {
		const struct ary_json_node *change = ary_json_outline_node(patch, i);

		if (change->partner != 0 || is_null(patch, i))
			continue;
		if (has_members && lacks_comma)
			put(merge, ary_bytes_of(","));
		put(merge, has_members ? spacing->comma : spacing->opening);
		put(merge, slice(patch, change->name_at, change->name_end));
		put(merge, spacing->colon);
		put_new_value(merge, i);
		has_members = true;
	}
	return has_members;
}

/* Writes the value of the patch's node CHANGE, for which the target has nothing to merge. */
static void put_new_value(struct merge *merge, uint32_t change)
{
	const struct ary_json_outline *patch = &merge->patch.outline;
	const struct ary_json_node *node = ary_json_outline_node(patch, change);
	struct spacing compact = {.comma = ary_bytes_of(","), .colon = ary_bytes_of(":")};

	if (!is_object(patch, change)) {
		put(merge, slice(patch, node->value_at, node->value_end));
		return;
	}
	put(merge, ary_bytes_of("{"));
	(void)put_new_members(merge, change, &compact, false);
	put(merge, ary_bytes_of("}"));
}

/* Whether the patch removes the target's MEMBER: with a null, or as a duplicate. */
static bool is_removed(const struct merge *merge, uint32_t member)
{
	const struct ary_json_outline *patch = &merge->patch.outline;
	uint32_t change = ary_json_outline_node(&merge->target, member)->partner;

	return change != 0 &&
	       (is_null(patch, change) || ary_json_outline_node(patch, change)->partner != member);
}

static void put_patched_value(struct merge *merge, uint32_t index, uint32_t change);

/* Writes the members of the target's OBJECT that remain, and OPENING before the first one. Returns
 * whether there are any. */
static bool put_old_members(struct merge *merge, uint32_t object, struct ary_bytes opening)
{
	const struct ary_json_outline *target = &merge->target;
	bool has_members = false;
	uint32_t previous_end = 0;

	for (uint32_t i = object + 1; i < next(target, object); i = next(target, i)) {
		const struct ary_json_node *member = ary_json_outline_node(target, i);
		uint32_t from = has_members ? previous_end : member->name_at;

		previous_end = member->value_end;
		if (is_removed(merge, i))
			continue;
		if (!has_members)
			put(merge, opening);
		has_members = true;
		if (member->partner == 0) {
			put(merge, slice(target, from, member->value_end));
			continue;
		}
		put(merge, slice(target, from, member->value_at));
		put_patched_value(merge, i, member->partner);
	}
	return has_members;
}

/* Writes the value of the target's node INDEX, patched with the patch's node CHANGE. */
static void put_patched_value(struct merge *merge, uint32_t index, uint32_t change)
{
	/* Only an object with members has nodes inside it. */
	if (next(&merge->target, index) == index + 1 || !is_object(&merge->patch.outline, change)) {
		put_new_value(merge, change);
		return;
	}
	struct spacing spacing = find_spacing(&merge->target, index);

	pair_members(merge, index, change);
	put(merge, ary_bytes_of("{"));
	bool has_members = put_old_members(merge, index, spacing.opening);
	if (put_new_members(merge, change, &spacing, has_members))
		put(merge, spacing.closing);
	put(merge, ary_bytes_of("}"));
}
/* NOLINTEND(misc-no-recursion) */

static enum ary_status put_result(struct merge *merge, struct ary_error *err)
{
	const struct ary_json_outline *target = &merge->target;
	const struct ary_json_node *root = ary_json_outline_node(target, 0);

	/* Enough for most results, so that the buffer is not doubled. */
	if (!ary_buf_reserve(&merge->result,
			     (size_t)ary_min_u64(target->text.size + merge->patch.outline.text.size,
						 merge->bytes_max)))
		merge->status = ARY_NO_MEMORY;
	put(merge, slice(target, 0, root->value_at));
	put_patched_value(merge, 0, 0);
	put(merge, ary_bytes_skip(target->text, root->value_end));
	if (merge->status == ARY_TOO_LARGE)
		return ary_fail(err, ARY_TOO_LARGE,
				"the patched value would have more than %" PRIu64 " bytes",
				merge->bytes_max);
	if (merge->status != ARY_OK)
		return ary_fail(err, merge->status, "no memory for the patched value");
	return ARY_OK;
}

enum ary_status ary_merge_patch_apply(struct ary_bytes target, struct ary_bytes patch,
				      uint64_t bytes_max, struct ary_buf *out,
				      struct ary_error *err)
{
	struct merge merge = {.bytes_max = bytes_max};
	enum ary_status status = parse_patch(&merge.patch, patch, err);

	if (status == ARY_OK)
		status = ary_json_outline_init(&merge.target, target, ARY_MERGE_PATCH_DEPTH_MAX,
					       "the value", err);
	if (status == ARY_OK)
		status = put_result(&merge, err);
	if (status == ARY_OK) {
		ary_buf_release(out);
		*out = merge.result;
	} else {
		ary_buf_release(&merge.result);
	}
	ary_json_outline_release(&merge.target);
	release_patch(&merge.patch);
	return status;
}
