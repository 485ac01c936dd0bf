/* SPDX-License-Identifier: MIT */
#include "env/rusage.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/number.h"

static uint64_t microseconds(struct timeval time)
{
	return (uint64_t)time.tv_sec * 1000000 + (uint64_t)time.tv_usec;
}

/* /proc/self/statm begins with the virtual size and the resident size, in pages. */
static void read_memory(struct ary_rusage *out)
{
	char text[128];
	int fd = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
	ssize_t size = fd >= 0 ? read(fd, text, sizeof(text)) : -1;
	struct ary_bytes rest = {(const uint8_t *)text, size > 0 ? (size_t)size : 0};
	uint64_t page_bytes = (uint64_t)sysconf(_SC_PAGESIZE);
	uint64_t all, resident;

	if (fd >= 0)
		close(fd);
	if (!ary_parse_u64(ary_bytes_cut(rest, ' ', &rest), &all) ||
	    !ary_parse_u64(ary_bytes_cut(rest, ' ', &rest), &resident))
		return;
	out->virtual_bytes = all * page_bytes;
	out->resident_bytes = resident * page_bytes;
}

/* Counts the open descriptors. Since Linux 6.2, the size of /proc/self/fd is that count. Listing
 * the folder would take milliseconds with ten thousand connections. */
static uint64_t count_files(void)
{
	struct stat status;
	uint64_t count = 0;
	DIR *folder;

	if (stat("/proc/self/fd", &status) == 0 && status.st_size > 0)
		return (uint64_t)status.st_size;
	folder = opendir("/proc/self/fd");
	if (folder == NULL)
		return 0;
	while (readdir(folder) != NULL) /* NOLINT(concurrency-mt-unsafe): not shared */
		count++;
	closedir(folder);
	return count > 3 ? count - 3 : 0; /* without ".", "..", and the descriptor of `folder` */
}

void ary_rusage_read(struct ary_rusage *out)
{
	struct rusage usage;
	struct rlimit limit;

	*out = (struct ary_rusage){0};
	if (getrusage(RUSAGE_SELF, &usage) == 0)
		out->cpu_us = microseconds(usage.ru_utime) + microseconds(usage.ru_stime);
	if (getrlimit(RLIMIT_NOFILE, &limit) == 0)
		out->files_max = limit.rlim_cur;
	out->files = count_files();
	read_memory(out);
}
