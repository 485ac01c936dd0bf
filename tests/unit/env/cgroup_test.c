/* SPDX-License-Identifier: MIT */
/* Promise: the least limit of the host, the process's cgroup and its ancestors is found, with
 * cgroup v1 and v2, on a host and in a container. Swap counts as far as it is granted. A damaged
 * file never raises the limit above the host's memory. What the kernel can reclaim is available. */
/* Tier: asan */
#include "env/cgroup.h"

#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>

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
	assert_true(ary_cgroup_read_limits("").memory_bytes > 0);
}

#define EXPECT_AVAILABLE(whole_mib, available_mib) \
	do { \
		struct ary_cgroup_memory found; \
		assert_true(ary_cgroup_read_memory(root.path, &found)); \
		assert_int_equal(found.whole_bytes, MIB * (whole_mib)); \
		assert_int_equal(found.available_bytes, MIB * (available_mib)); \
	} while (0)

#define MEMINFO \
	"MemTotal: 4096000 kB\nMemAvailable: 1024000 kB\nSwapTotal: 102400 kB\nSwapFree: 51200 kB\n"

TEST(host_without_meminfo_has_the_total_of_sysinfo_and_nothing_known_to_be_available)
{
	struct sysinfo info;

	assert_int_equal(sysinfo(&info), 0);
	put("proc/meminfo", "");
	assert_int_equal(ary_cgroup_read_limits(root.path).memory_bytes,
			 (uint64_t)info.totalram * info.mem_unit);
	EXPECT_AVAILABLE(0, 0);
}

TEST(v2_available_memory_is_that_of_the_tightest_level_with_its_caches_and_swap)
{
	put("proc/meminfo", MEMINFO);
	put("proc/self/mountinfo", MOUNTS_V2);
	put("proc/self/cgroup", "0::/pod/own\n");
	put("cg/pod/own/memory.max", "max\n");
	EXPECT_AVAILABLE(4000, 1000);
	put("cg/pod/own/memory.max", "268435456\n");
	put("cg/pod/own/memory.current", "268435456\n");
	put("cg/pod/own/memory.stat", "inactive_file 10485760\nactive_file 20971520\n"
				      "slab_reclaimable 1048576\nshmem 99999999\n");
	EXPECT_AVAILABLE(256, 31);
	put("cg/pod/memory.max", "536870912\n");
	put("cg/pod/memory.current", "524288000\n");
	EXPECT_AVAILABLE(512, 12);
	put("proc/sys/vm/swappiness", "60\n");
	EXPECT_AVAILABLE(562, 62);
	put("cg/pod/own/memory.swap.max", "10485760\n");
	put("cg/pod/own/memory.swap.current", "4194304\n");
	EXPECT_AVAILABLE(518, 18);
}

TEST(v1_available_memory_is_the_limit_less_anonymous_and_shared_memory)
{
	put("proc/meminfo", MEMINFO);
	put("proc/self/mountinfo", "33 22 0:29 / /mem ro - cgroup cgroup rw,memory\n");
	put("proc/self/cgroup", "4:memory:/own\n");
	put("mem/own/memory.stat", "hierarchical_memory_limit 67108864\ntotal_cache 99999999\n"
				   "total_rss_huge 1\ntotal_rss 41943040\ntotal_shmem 4194304\n");
	EXPECT_AVAILABLE(64, 20);
}

TEST(own_memory_includes_swap)
{
	put("proc/self/status", "RssAnon:\t    2048 kB\nRssFile:\t 9 kB\nVmSwap:\t1024 kB\n");
	assert_int_equal(ary_cgroup_read_own_bytes(root.path), 3 * MIB);
}

TEST(reading_without_descriptors_fails_and_does_not_lift_the_limit)
{
	struct ary_cgroup_memory found;
	struct rlimit before;

	assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, before.rlim_max}), 0);
	bool is_read = ary_cgroup_read_memory(root.path, &found);

	assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
	assert_false(is_read);
	assert_true(ary_cgroup_read_memory(root.path, &found));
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

TEST(socket_takes_less_only_in_a_group_of_a_kernel_before_6_12)
{
	static const struct {
		const char *release, *limit;
		uint64_t bytes;
	} rows[] = {
		{"6.1.0-40-amd64\n", "67108864\n", 1536}, {"5.15.0\n", "67108864\n", 1536},
		{"6.12.57+deb13\n", "67108864\n", 4096},  {"7.0.1\n", "67108864\n", 4096},
		{"6.1.0-40-amd64\n", "max\n", 4096},	  {"", "67108864\n", 4096},
	};

	put("proc/self/cgroup", "0::/\n");
	put("proc/self/mountinfo", MOUNTS_V2);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		put("proc/sys/kernel/osrelease", rows[i].release);
		put("cg/memory.max", rows[i].limit);
		assert_int_equal(ary_cgroup_read_limits(root.path).socket_bytes, rows[i].bytes);
	}
}
