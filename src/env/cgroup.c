/* SPDX-License-Identifier: MIT */
#include "env/cgroup.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/sysinfo.h>

#include "base/number.h"
#include "env/input.h"

/* A host with many containers has a long list of mounts. */
enum { FILE_BYTES_MAX = 4 * 1024 * 1024 };

/* The kernel's objects for a TCP socket: all of them, and all but its protocol state. */
enum { SOCKET_BYTES = 4096, SOCKET_FILE_BYTES = 1536 };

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

/* A read has failed for lack of descriptors or memory. */
static _Thread_local bool has_run_out;

/* Returns the text of FOLDER/NAME, owned. It is empty if the file cannot be read. */
static struct ary_buf read_text(const char *folder, const char *name)
{
	struct ary_buf text = {0};
	struct ary_error err = {0};
	char path[PATH_MAX];

	if (snprintf(path, sizeof(path), "%s/%s", folder, name) >= (int)sizeof(path))
		return text;
	enum ary_status status = ary_input_read_all(path, FILE_BYTES_MAX, &text, &err);

	if (status != ARY_OK)
		ary_buf_release(&text);
	if (status == ARY_NO_MEMORY || err.os_errno == EMFILE || err.os_errno == ENFILE ||
	    err.os_errno == ENOMEM)
		has_run_out = true;
	return text;
}

/* Returns the word of LINE that has SKIPPED words before it. */
static struct ary_bytes word_at(struct ary_bytes line, unsigned skipped)
{
	while (skipped-- > 0)
		ary_bytes_cut(ary_bytes_trim(line), ' ', &line);
	return ary_bytes_cut(ary_bytes_trim(line), ' ', &line);
}

/* Returns the first line of *TEXT that contains WORD, or else an empty one. *TEXT is then what
 * follows that line. */
static struct ary_bytes take_line_with(struct ary_bytes *text, const char *word)
{
	const uint8_t *at = text->size > 0 ? memmem(text->data, text->size, word, strlen(word))
					   : NULL;

	if (at == NULL)
		return *text = ary_bytes_of("");
	const uint8_t *before = memrchr(text->data, '\n', (size_t)(at - text->data));
	size_t start = before != NULL ? (size_t)(before - text->data) + 1 : 0;

	return ary_bytes_cut(ary_bytes_skip(*text, start), '\n', text);
}

/* Returns the first line of TEXT that begins with LABEL, or else an empty one. */
static struct ary_bytes find_line(const struct ary_buf *text, const char *label)
{
	struct ary_bytes rest = ary_buf_view(text), line;

	do
		line = take_line_with(&rest, label);
	while (line.size > 0 && !ary_bytes_start_with(line, ary_bytes_of(label)));
	return line;
}

/* Returns the number after SKIPPED words of that line. NONE if there is no number, as for "max" and
 * "-1". */
static uint64_t find_field(const struct ary_buf *text, const char *label, unsigned skipped)
{
	uint64_t number;

	return ary_parse_u64(word_at(find_line(text, label), skipped), &number) ? number : NONE;
}

/* As find_field, in FOLDER/NAME. */
static uint64_t read_field(const char *folder, const char *name, const char *label,
			   unsigned skipped)
{
	struct ary_buf text = read_text(folder, name);
	uint64_t number = find_field(&text, label, skipped);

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
		struct ary_bytes line =
			take_line_with(&lines, out->is_v1 ? controller : " - cgroup2 ");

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

/* Returns the bytes of a line "LABEL  NUMBER kB" in TEXT, where a tab may follow LABEL. */
static uint64_t find_host_bytes(const struct ary_buf *text, const char *label, uint64_t otherwise)
{
	struct ary_bytes line = find_line(text, label);
	uint64_t kib;

	ary_bytes_cut(line, ':', &line);
	return ary_parse_u64(word_at(line, 0), &kib) && kib < NONE / 1024 ? kib * 1024 : otherwise;
}

static uint64_t ask_ram_bytes(void)
{
	struct sysinfo info;

	return sysinfo(&info) == 0 ? (uint64_t)info.totalram * info.mem_unit : NONE;
}

/* The host, and the memory group of the process. */
struct view {
	bool has_group;
	struct group group;
	struct grant host;
	uint64_t available_bytes; /* of the host's RAM; NONE: unknown */
	uint64_t free_swap_bytes;
};

static void read_view(const char *root, struct view *out)
{
	out->has_group = find_group(root, "memory", &out->group);
	uint64_t swappiness = out->has_group ? read_number(out->group.path, "memory.swappiness")
					     : NONE;
	struct ary_buf meminfo = read_text(root, "proc/meminfo");

	if (swappiness == NONE)
		swappiness = read_number(root, "proc/sys/vm/swappiness");
	out->host = (struct grant){
		.ram_bytes = find_host_bytes(&meminfo, "MemTotal:", NONE),
		.swap_bytes = swappiness > 0 ? find_host_bytes(&meminfo, "SwapTotal:", 0) : 0,
		.total_bytes = NONE,
	};
	if (out->host.ram_bytes == NONE)
		out->host.ram_bytes = ask_ram_bytes();
	out->available_bytes = find_host_bytes(&meminfo, "MemAvailable:", NONE);
	out->free_swap_bytes = swappiness > 0 ? find_host_bytes(&meminfo, "SwapFree:", 0) : 0;
	ary_buf_release(&meminfo);
}

static uint64_t total_of(const struct grant *grant)
{
	uint64_t sum = grant->ram_bytes + ary_min_u64(grant->swap_bytes, NONE - grant->ram_bytes);

	return ary_min_u64(sum, grant->total_bytes);
}

static void read_limit(const struct view *view, struct ary_cgroup_limits *out)
{
	struct group group = view->group;
	struct grant grant = view->host;

	if (view->has_group && group.is_v1)
		confine_by_v1(&group, &grant);
	else if (view->has_group)
		confine_by_v2(&group, &grant);
	out->memory_bytes = total_of(&grant) != NONE ? total_of(&grant) : 0;
	out->swap_bytes = ary_less_u64(out->memory_bytes, grant.ram_bytes);
	out->is_confined = total_of(&grant) < total_of(&view->host);
}

/* ---- What is available ---- */

static uint64_t or_zero(uint64_t number)
{
	return number != NONE ? number : 0;
}

/* The limits of one group, and what it holds that the kernel cannot drop. */
struct usage {
	uint64_t ram_bytes, used_ram_bytes;
	uint64_t swap_bytes, used_swap_bytes;
};

/* memory.stat of v1 does not say how much of the kernel's memory is a cache. So none counts. */
static struct usage read_usage_v1(const char *path)
{
	struct ary_buf stat = read_text(path, "memory.stat");
	uint64_t ram = ary_min_u64(read_number(path, "memory.limit_in_bytes"),
				   find_field(&stat, "hierarchical_memory_limit ", 1));
	const struct usage usage = {
		.ram_bytes = ram,
		.used_ram_bytes = or_zero(find_field(&stat, "total_rss ", 1)) +
				  or_zero(find_field(&stat, "total_shmem ", 1)),
		.swap_bytes = ary_less_u64(find_field(&stat, "hierarchical_memsw_limit ", 1), ram),
		.used_swap_bytes = or_zero(find_field(&stat, "total_swap ", 1)),
	};

	ary_buf_release(&stat);
	return usage;
}

static struct usage read_usage_v2(const char *path)
{
	struct usage usage = {
		.ram_bytes = ary_min_u64(read_number(path, "memory.max"),
					 read_number(path, "memory.high")),
		.swap_bytes = read_number(path, "memory.swap.max"),
	};

	if (usage.swap_bytes != NONE || usage.ram_bytes != NONE)
		usage.used_swap_bytes = or_zero(read_number(path, "memory.swap.current"));
	if (usage.ram_bytes == NONE)
		return usage;
	struct ary_buf stat = read_text(path, "memory.stat");

	usage.used_ram_bytes =
		ary_less_u64(or_zero(read_number(path, "memory.current")),
			     or_zero(find_field(&stat, "active_file ", 1)) +
				     or_zero(find_field(&stat, "inactive_file ", 1)) +
				     or_zero(find_field(&stat, "slab_reclaimable ", 1)));
	ary_buf_release(&stat);
	return usage;
}

/* Lowers OUT to the group of VIEW, or to an ancestor, if that has less available. */
static void find_tightest(const struct view *view, struct ary_cgroup_memory *out)
{
	struct group group = view->group;
	uint64_t free_swap_bytes = view->free_swap_bytes;

	do {
		const struct usage usage = group.is_v1 ? read_usage_v1(group.path)
						       : read_usage_v2(group.path);

		lower(&free_swap_bytes, ary_less_u64(usage.swap_bytes, usage.used_swap_bytes));
		if (usage.ram_bytes >= view->host.ram_bytes)
			continue;
		uint64_t available = ary_less_u64(usage.ram_bytes, usage.used_ram_bytes) +
				     free_swap_bytes;

		if (available < out->available_bytes) {
			out->available_bytes = available;
			out->whole_bytes = usage.ram_bytes + usage.used_swap_bytes +
					   free_swap_bytes;
		}
	} while (ascend(&group));
}

bool ary_cgroup_read_memory(const char *root, struct ary_cgroup_memory *out)
{
	struct ary_cgroup_limits limits;
	struct view view = {0};

	has_run_out = false;
	read_view(root, &view);
	read_limit(&view, &limits);
	*out = (struct ary_cgroup_memory){.limit_bytes = limits.memory_bytes};
	if (view.available_bytes == NONE)
		return !has_run_out;
	out->whole_bytes = total_of(&view.host);
	out->available_bytes = view.available_bytes + view.free_swap_bytes;
	if (view.has_group)
		find_tightest(&view, out);
	return !has_run_out;
}

uint64_t ary_cgroup_read_own_bytes(const char *root)
{
	struct ary_buf status = read_text(root, "proc/self/status");
	uint64_t bytes = find_host_bytes(&status, "RssAnon:", 0) +
			 find_host_bytes(&status, "VmSwap:", 0);

	ary_buf_release(&status);
	return bytes;
}

/* Before Linux 6.12, no group is charged for the protocol state of an accepted socket. */
static uint64_t read_socket_bytes(const char *root, bool is_confined)
{
	struct ary_buf release = read_text(root, "proc/sys/kernel/osrelease");
	struct ary_bytes rest = find_line(&release, "");
	uint64_t major, minor;
	bool is_old = ary_parse_u64(ary_bytes_cut(rest, '.', &rest), &major) &&
		      ary_parse_u64(ary_bytes_cut(rest, '.', &rest), &minor) &&
		      (major < 6 || (major == 6 && minor < 12));

	ary_buf_release(&release);
	return is_confined && is_old ? SOCKET_FILE_BYTES : SOCKET_BYTES;
}

/* ---- Processors ---- */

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
	struct view view = {0};
	struct group group;

	read_view(root, &view);
	read_limit(&view, &limits);
	limits.socket_bytes = read_socket_bytes(root, limits.is_confined);
	for (bool exists = find_group(root, "cpu", &group); exists; exists = ascend(&group))
		lower(&limits.cpus, read_quota(&group));
	return limits;
}
