/* SPDX-License-Identifier: MIT */
#include "env/cgroup.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/number.h"
#include "env/input.h"

/* A host with many containers has a long list of mounts. */
enum { FILE_BYTES_MAX = 4 * 1024 * 1024 };

#define NONE UINT64_MAX

/* The folder of a control group. */
struct group {
	char path[PATH_MAX];
	size_t mount_size; /* this many bytes of `path` name the topmost group that is visible */
	bool is_v1;
};

/* The least limits that were found so far, or NONE. */
struct grant {
	uint64_t ram_bytes;
	uint64_t swap_bytes;
	uint64_t total_bytes;
};

/* Returns the text of FOLDER/NAME, owned. It is empty if the file cannot be read. */
static struct ary_buf read_text(const char *folder, const char *name)
{
	struct ary_buf text = {0};
	char path[PATH_MAX];

	if (snprintf(path, sizeof(path), "%s/%s", folder, name) >= (int)sizeof(path) ||
	    ary_input_read_all(path, FILE_BYTES_MAX, &text, NULL) != ARY_OK)
		ary_buf_release(&text);
	return text;
}

/* Returns the word of LINE that has SKIPPED words before it. */
static struct ary_bytes word_at(struct ary_bytes line, unsigned skipped)
{
	while (skipped-- > 0)
		ary_bytes_cut(ary_bytes_trim(line), ' ', &line);
	return ary_bytes_cut(ary_bytes_trim(line), ' ', &line);
}

/* Returns the number after SKIPPED words, in the first line of FOLDER/NAME that begins with LABEL.
 * NONE if there is no number, as for "max" and "-1". */
static uint64_t read_field(const char *folder, const char *name, const char *label,
			   unsigned skipped)
{
	struct ary_buf text = read_text(folder, name);
	struct ary_bytes rest = ary_buf_view(&text);
	uint64_t number;

	while (rest.size > 0 && !ary_bytes_start_with(rest, ary_bytes_of(label)))
		ary_bytes_cut(rest, '\n', &rest);
	if (rest.size == 0 ||
	    !ary_parse_u64(word_at(ary_bytes_cut(rest, '\n', &rest), skipped), &number))
		number = NONE;
	ary_buf_release(&text);
	return number;
}

static uint64_t read_number(const char *folder, const char *name)
{
	return read_field(folder, name, "", 0);
}

static bool is_listed(struct ary_bytes list, const char *name)
{
	while (list.size > 0)
		if (ary_bytes_equal(ary_bytes_cut(list, ',', &list), ary_bytes_of(name)))
			return true;
	return false;
}

/* Returns the path of the process's group, from LINES of the form "ID:CONTROLLERS:PATH". A
 * CONTROLLER that no hierarchy of v1 has belongs to v2. */
static struct ary_bytes find_own_path(struct ary_bytes lines, const char *controller,
				      bool *is_v1_out)
{
	struct ary_bytes path = ary_bytes_of("");

	*is_v1_out = false;
	while (lines.size > 0 && !*is_v1_out) {
		struct ary_bytes line = ary_bytes_cut(lines, '\n', &lines);

		ary_bytes_cut(line, ':', &line);
		struct ary_bytes controllers = ary_bytes_cut(line, ':', &line);
		*is_v1_out = is_listed(controllers, controller);
		if (*is_v1_out || controllers.size == 0)
			path = line;
	}
	return path;
}

/* A LINE of mountinfo is "ID PARENT DEVICE ROOT POINT ... - TYPE SOURCE OPTIONS". */
static bool is_mount_of(struct ary_bytes line, const char *controller, bool is_v1)
{
	while (line.size > 0 && !ary_bytes_start_with(line, ary_bytes_of("- ")))
		ary_bytes_cut(line, ' ', &line);
	return ary_bytes_equal(word_at(line, 1), ary_bytes_of(is_v1 ? "cgroup" : "cgroup2")) &&
	       (!is_v1 || is_listed(word_at(line, 3), controller));
}

/* Returns PATH relative to the group TOP. If PATH is not below TOP, as in a nested container, TOP
 * stands in for it. */
static struct ary_bytes path_below(struct ary_bytes top, struct ary_bytes path)
{
	if (top.size == 1)
		return path;
	if (path.size > top.size && ary_bytes_start_with(path, top) && path.data[top.size] == '/')
		return ary_bytes_skip(path, top.size);
	return ary_bytes_of("");
}

/* Finds the process's group for CONTROLLER. False: it is not mounted. */
static bool find_group(const char *root, const char *controller, struct group *out)
{
	struct ary_buf groups = read_text(root, "proc/self/cgroup");
	struct ary_buf mounts = read_text(root, "proc/self/mountinfo");
	struct ary_bytes own = find_own_path(ary_buf_view(&groups), controller, &out->is_v1);
	struct ary_bytes lines = ary_buf_view(&mounts);
	bool is_found = false;

	while (lines.size > 0 && !is_found) {
		struct ary_bytes line = ary_bytes_cut(lines, '\n', &lines);

		if (!is_mount_of(line, controller, out->is_v1))
			continue;
		struct ary_bytes point = word_at(line, 4);
		struct ary_bytes below = path_below(word_at(line, 3), own);
		int size = snprintf(out->path, sizeof(out->path), "%s%.*s%.*s", root,
				    (int)point.size, (const char *)point.data, (int)below.size,
				    (const char *)below.data);

		out->mount_size = strlen(root) + point.size;
		is_found = size < (int)sizeof(out->path) &&
			   !ary_bytes_start_with(below, ary_bytes_of("/..")) &&
			   ary_input_exists(out->path);
	}
	ary_buf_release(&mounts);
	ary_buf_release(&groups);
	return is_found;
}

/* Turns GROUP into its parent. False: no parent is visible. */
static bool ascend(struct group *group)
{
	char *slash = strrchr(group->path + group->mount_size, '/');

	if (slash != NULL)
		*slash = '\0';
	return slash != NULL;
}

static void lower(uint64_t *least, uint64_t number)
{
	*least = ary_min_u64(*least, number);
}

/* memory.stat has the limits of all ancestors, also of those that a container does not see. */
static void confine_by_v1(const struct group *group, struct grant *grant)
{
	const char *path = group->path;

	lower(&grant->ram_bytes, read_number(path, "memory.limit_in_bytes"));
	lower(&grant->ram_bytes, read_field(path, "memory.stat", "hierarchical_memory_limit ", 1));
	lower(&grant->total_bytes, read_field(path, "memory.stat", "hierarchical_memsw_limit ", 1));
}

/* Above memory.high the kernel does not kill, but it all but stops the process. */
static void confine_by_v2(struct group *group, struct grant *grant)
{
	do {
		lower(&grant->ram_bytes, read_number(group->path, "memory.max"));
		lower(&grant->ram_bytes, read_number(group->path, "memory.high"));
		lower(&grant->swap_bytes, read_number(group->path, "memory.swap.max"));
	} while (ascend(group));
}

static uint64_t read_host_bytes(const char *root, const char *label, uint64_t otherwise)
{
	uint64_t kib = read_field(root, "proc/meminfo", label, 1);

	return kib < NONE / 1024 ? kib * 1024 : otherwise;
}

static uint64_t total_of(const struct grant *grant)
{
	uint64_t sum = grant->ram_bytes + ary_min_u64(grant->swap_bytes, NONE - grant->ram_bytes);

	return ary_min_u64(sum, grant->total_bytes);
}

static void read_memory(const char *root, struct ary_cgroup_limits *out)
{
	struct group group;
	bool has_group = find_group(root, "memory", &group);
	uint64_t swappiness = has_group ? read_number(group.path, "memory.swappiness") : NONE;

	if (swappiness == NONE)
		swappiness = read_number(root, "proc/sys/vm/swappiness");
	const struct grant host = {
		.ram_bytes = read_host_bytes(root, "MemTotal:", NONE),
		.swap_bytes = swappiness > 0 ? read_host_bytes(root, "SwapTotal:", 0) : 0,
		.total_bytes = NONE,
	};
	struct grant grant = host;

	if (has_group && group.is_v1)
		confine_by_v1(&group, &grant);
	else if (has_group)
		confine_by_v2(&group, &grant);
	out->memory_bytes = total_of(&grant) != NONE ? total_of(&grant) : 0;
	out->swap_bytes = ary_less_u64(out->memory_bytes, grant.ram_bytes);
	out->is_confined = total_of(&grant) < total_of(&host);
}

static uint64_t read_quota(const struct group *group)
{
	uint64_t quota = read_number(group->path, group->is_v1 ? "cpu.cfs_quota_us" : "cpu.max");

	if (quota == NONE || quota == 0)
		return NONE;
	uint64_t period = group->is_v1 ? read_number(group->path, "cpu.cfs_period_us")
				       : read_field(group->path, "cpu.max", "", 1);
	return period == NONE || period == 0 ? NONE : (quota - 1) / period + 1;
}

struct ary_cgroup_limits ary_cgroup_read_limits(const char *root)
{
	struct ary_cgroup_limits limits = {.cpus = NONE};
	struct group group;

	read_memory(root, &limits);
	for (bool exists = find_group(root, "cpu", &group); exists; exists = ascend(&group))
		lower(&limits.cpus, read_quota(&group));
	return limits;
}
