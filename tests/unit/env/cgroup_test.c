/* SPDX-License-Identifier: MIT */
/* Promise: the least limit of the host, the process's cgroup and its ancestors is found, with
 * cgroup v1 and v2, on a host and in a container. Swap counts as far as it is granted. A damaged
 * file never raises the limit above the host's memory. */
/* Tier: asan */
#include "env/cgroup.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/test.h"
#include "lib/tmpdir.h"

#define MIB (UINT64_C(1) << 20)
#define MOUNTS_V2 \
	"22 1 8:1 / / rw - ext4 /dev/sda1 rw\n" \
	"30 22 0:26 / /cg rw,nosuid shared:4 master:2 - cgroup2 cgroup2 rw,nsdelegate\n"

static struct tmpdir root;

static void put(const char *name, const char *text)
{
	char path[TMPDIR_PATH_BYTES];

	tmpdir_join(&root, name, path);
	for (char *at = path + strlen(root.path); at != NULL; at = strchr(at + 1, '/')) {
		*at = '\0';
		(void)mkdir(path, 0700);
		*at = '/';
	}
	FILE *file = fopen(path, "w");
	assert_non_null(file);
	fputs(text, file);
	assert_int_equal(fclose(file), 0);
}

#define EXPECT(memory_mib, swap_mib, cpu_count) \
	do { \
		struct ary_cgroup_limits found = ary_cgroup_read_limits(root.path); \
		assert_int_equal(found.memory_bytes, MIB * (memory_mib)); \
		assert_int_equal(found.swap_bytes, MIB * (swap_mib)); \
		assert_int_equal(found.cpus, cpu_count); \
	} while (0)

static int setup(void **state)
{
	(void)state;
	tmpdir_create(&root);
	put("proc/meminfo", "MemTotal:        4096000 kB\nMemFree: 1 kB\nSwapTotal:  102400 kB\n");
	put("proc/sys/vm/swappiness", "0\n");
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	tmpdir_remove(&root);
	return 0;
}

EACH(setup, teardown);

TEST(host_limits_apply_without_cgroups)
{
	EXPECT(4000, 0, UINT64_MAX);
	put("proc/sys/vm/swappiness", "60\n");
	EXPECT(4100, 100, UINT64_MAX);
	assert_false(ary_cgroup_read_limits(root.path).is_confined);
	put("proc/meminfo", "");
	EXPECT(0, 0, UINT64_MAX);
	assert_true(ary_cgroup_read_limits("").memory_bytes > 0);
}

TEST(v2_takes_the_least_limit_of_all_ancestors)
{
	put("proc/self/mountinfo", MOUNTS_V2);
	put("proc/self/cgroup", "0::/pods/a b:c/own\n");
	put("cg/pods/a b:c/own/memory.max", "max\n");
	put("cg/pods/a b:c/own/cpu.max", "max 100000\n");
	put("cg/pods/memory.max", "99999999999999\n");
	EXPECT(4000, 0, UINT64_MAX);
	put("cg/pods/a b:c/own/memory.max", "268435456\n");
	put("cg/pods/a b:c/own/cpu.max", "400000 100000\n");
	EXPECT(256, 0, 4);
	put("cg/pods/memory.max", "134217728\n");
	put("cg/pods/cpu.max", "25000 10000\n");
	EXPECT(128, 0, 3);
	put("cg/pods/a b:c/memory.high", "67108864\n");
	EXPECT(64, 0, 3);
	assert_true(ary_cgroup_read_limits(root.path).is_confined);
}

TEST(v2_memory_limit_includes_swap_allowed_by_both_cgroup_and_host)
{
	put("proc/self/mountinfo", MOUNTS_V2);
	put("proc/self/cgroup", "0::/\n");
	put("cg/memory.max", "67108864\n");
	put("cg/cpu.max", "50000 100000\n");
	put("cg/memory.swap.max", "67108864\n");
	EXPECT(64, 0, 1);
	put("proc/sys/vm/swappiness", "1\n");
	EXPECT(128, 64, 1);
	put("cg/memory.swap.max", "max\n");
	EXPECT(164, 100, 1);
	put("cg/memory.swap.max", "0\n");
	EXPECT(64, 0, 1);
	put("proc/self/cgroup", "0::/..\n");
	EXPECT(4100, 100, UINT64_MAX);
}

TEST(v1_limits_in_a_container_honor_parent_cgroups_and_swappiness)
{
	put("proc/self/mountinfo",
	    MOUNTS_V2 "31 22 0:27 /docker/1 /set ro - cgroup cgroup rw,cpuset\n"
		      "32 22 0:28 /docker/1 /cpu ro - cgroup cgroup rw,cpu,cpuacct\n"
		      "33 22 0:29 /docker/1 /mem ro - cgroup cgroup rw,memory\n");
	put("proc/self/cgroup",
	    "5:cpuset:/docker/1\n4:memory:/docker/1\n3:cpu,cpuacct:/docker/1/own\n0::/\n");
	put("cg/memory.max", "1\n");
	put("mem/memory.limit_in_bytes", "9223372036854771712\n");
	put("cpu/own/cpu.cfs_quota_us", "-1\n");
	put("cpu/own/cpu.cfs_period_us", "100000\n");
	put("cpu/cpu.cfs_period_us", "100000\n");
	EXPECT(4000, 0, UINT64_MAX);
	put("mem/memory.limit_in_bytes", "268435456\n");
	put("cpu/cpu.cfs_quota_us", "300000\n");
	EXPECT(256, 0, 3);
	put("mem/memory.stat",
	    "cache 0\nhierarchical_memory_limit 67108864\nhierarchical_memsw_limit 100663296\n");
	put("cpu/own/cpu.cfs_quota_us", "150000\n");
	EXPECT(64, 0, 2);
	put("mem/memory.swappiness", "60\n");
	EXPECT(96, 32, 2);
}

TEST(corrupt_cgroup_files_never_give_more_than_host_memory_or_zero_cpus)
{
	static const char *const files[][2] = {
		{"proc/self/mountinfo", MOUNTS_V2},
		{"proc/self/cgroup", "0::/own\n"},
		{"cg/own/memory.max", "67108864\n"},
		{"cg/own/cpu.max", "1 1\n"},
	};
	static const char damage[] = " \n:/-0";

	for (size_t i = 0; i < 4; i++)
		put(files[i][0], files[i][1]);
	for (size_t i = 0; i < 4; i++) {
		for (size_t n = 0; n < strlen(files[i][1]) * sizeof(damage); n++) {
			char text[sizeof(MOUNTS_V2)];

			snprintf(text, sizeof(text), "%s", files[i][1]);
			text[n / sizeof(damage)] = damage[n % sizeof(damage)];
			put(files[i][0], text);
			struct ary_cgroup_limits found = ary_cgroup_read_limits(root.path);
			assert_true(found.memory_bytes <= 4000 * MIB && found.cpus > 0);
		}
		put(files[i][0], files[i][1]);
	}
}
