/* SPDX-License-Identifier: MIT */
/* A disk with a chosen read latency: a FUSE file system of one file, for a loop device.
 *
 *   slow_disk IMAGE MOUNT-FILE MICROSECONDS
 *
 * MOUNT-FILE shows the bytes of IMAGE. Each read is answered MICROSECONDS after it arrived, and
 * many reads can wait at once. Writes are not delayed, and nothing is synced. One thread does all
 * the work, so that the processors stay free for the server. SIGTERM unmounts the file. */
#define FUSE_USE_VERSION 34

#include <errno.h>
#include <fcntl.h>
#include <fuse3/fuse_lowlevel.h>
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum { READS_MAX = 1024, SECOND_NS = 1000000000 };

struct delayed_read {
	fuse_req_t request;
	size_t offset;
	size_t size;
	int64_t due_ns;
};

struct disk {
	int fd;
	struct stat status;
	const char *bytes;
	int64_t latency_ns;
	/* A ring. All reads have the same latency, so the oldest is due first. */
	struct delayed_read reads[READS_MAX];
	size_t arrived;
	size_t answered;
};

static void check(bool is_done, const char *what)
{
	if (is_done)
		return;
	perror(what);
	exit(1);
}

static int64_t now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t)now.tv_sec * SECOND_NS + now.tv_nsec;
}

static void on_init(void *context, struct fuse_conn_info *connection)
{
	(void)context;
	connection->max_background = READS_MAX;
	connection->congestion_threshold = READS_MAX;
}

static void on_getattr(fuse_req_t request, fuse_ino_t inode, struct fuse_file_info *file)
{
	const struct disk *disk = fuse_req_userdata(request);

	(void)inode;
	(void)file;
	fuse_reply_attr(request, &disk->status, 3600);
}

static void on_read(fuse_req_t request, fuse_ino_t inode, size_t size, off_t offset,
		    struct fuse_file_info *file)
{
	struct disk *disk = fuse_req_userdata(request);

	(void)inode;
	(void)file;
	if (offset + (off_t)size > disk->status.st_size ||
	    disk->arrived - disk->answered == READS_MAX) {
		fuse_reply_err(request, EIO);
		return;
	}
	disk->reads[disk->arrived++ % READS_MAX] = (struct delayed_read){
		.request = request,
		.offset = (size_t)offset,
		.size = size,
		.due_ns = now_ns() + disk->latency_ns,
	};
}

static void on_write(fuse_req_t request, fuse_ino_t inode, const char *bytes, size_t size,
		     off_t offset, struct fuse_file_info *file)
{
	const struct disk *disk = fuse_req_userdata(request);
	ssize_t wrote = pwrite(disk->fd, bytes, size, offset);

	(void)inode;
	(void)file;
	if (wrote < 0)
		fuse_reply_err(request, errno);
	else
		fuse_reply_write(request, (size_t)wrote);
}

/* Returns the nanoseconds until the next read is due, or a second if none waits. */
static int64_t answer_due_reads(struct disk *disk)
{
	for (; disk->answered < disk->arrived; disk->answered++) {
		const struct delayed_read *next = &disk->reads[disk->answered % READS_MAX];
		int64_t left_ns = next->due_ns - now_ns();

		if (left_ns > 0)
			return left_ns;
		fuse_reply_buf(next->request, disk->bytes + next->offset, next->size);
	}
	return SECOND_NS;
}

static void serve(struct disk *disk, struct fuse_session *session)
{
	struct pollfd kernel = {.fd = fuse_session_fd(session), .events = POLLIN};
	struct fuse_buf buffer = {0};

	while (!fuse_session_exited(session)) {
		int64_t wait_ns = answer_due_reads(disk);
		struct timespec wait = {wait_ns / SECOND_NS, wait_ns % SECOND_NS};

		if (ppoll(&kernel, 1, &wait, NULL) > 0 &&
		    fuse_session_receive_buf(session, &buffer) > 0)
			fuse_session_process_buf(session, &buffer);
	}
	free(buffer.mem);
}

int main(int argc, char **argv)
{
	static const struct fuse_lowlevel_ops operations = {.init = on_init,
							    .getattr = on_getattr,
							    .read = on_read,
							    .write = on_write};
	static struct disk disk;
	struct fuse_args arguments = FUSE_ARGS_INIT(1, argv);
	struct fuse_session *session;

	if (argc != 4) {
		fputs("usage: slow_disk IMAGE MOUNT-FILE MICROSECONDS\n", stderr);
		return 2;
	}
	disk.latency_ns = strtol(argv[3], NULL, 10) * 1000;
	disk.fd = open(argv[1], O_RDWR | O_CLOEXEC);
	check(disk.fd >= 0 && fstat(disk.fd, &disk.status) == 0, argv[1]);
	disk.bytes = mmap(NULL, (size_t)disk.status.st_size, PROT_READ, MAP_SHARED, disk.fd, 0);
	check(disk.bytes != MAP_FAILED, "mmap");
	check(prctl(PR_SET_TIMERSLACK, 1L) == 0, "prctl");
	session = fuse_session_new(&arguments, &operations, sizeof(operations), &disk);
	check(session != NULL && fuse_set_signal_handlers(session) == 0, "fuse_session_new");
	check(fuse_session_mount(session, argv[2]) == 0, argv[2]);
	serve(&disk, session);
	fuse_session_unmount(session);
	fuse_session_destroy(session);
	return 0;
}
