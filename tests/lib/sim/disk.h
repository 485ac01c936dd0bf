/* SPDX-License-Identifier: MIT */
/* A disk in memory with the folder of a store's segments, the one around it, and `history` in that
 * one. Names in the outer folder begin with SIM_OUTER, and those in `history` with SIM_ARCHIVE.
 *
 * The disk knows what a power failure can leave of it: it keeps what is in the cache, what is
 * durable, and every version between the two. After a power failure
 * - a sector (512 bytes) written since the last sync of its file is as any of these writes left it,
 *   independently of other sectors;
 * - the size of a file is any that it had since its last sync, or any sector boundary between them;
 *   bytes that nobody wrote are zero;
 * - creations, renames and removals are there if their folder was synced after them. Any of the
 *   others may be there, in order per name.
 * After a failed sync the written data can be read, but is not on the disk, and no later sync
 * stores it.
 *
 * A disk that is `always_durable` keeps no versions. It is for tests that cut no power.
 *
 * The test program ends if memory runs out. Threads: one at a time.
 * Limits: SIM_NAMES_MAX files at once. SIM_INODES_MAX files in the life of a disk; if it is always
 * durable, that many that have a name or are open. */
#ifndef ARY_TESTS_LIB_SIM_DISK_H
#define ARY_TESTS_LIB_SIM_DISK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

#define SIM_OUTER "../"
#define SIM_ARCHIVE SIM_OUTER "history/"

enum { SIM_SECTOR_BYTES = 512, SIM_INODES_MAX = 512, SIM_NAMES_MAX = 256, SIM_NAME_BYTES = 64 };

/* The contents of one sector after an unsynced write. */
struct sim_version {
	uint64_t sector;
	uint8_t bytes[SIM_SECTOR_BYTES];
};

struct sim_inode {
	struct ary_buf cache;	      /* the contents in the page cache, which readers see */
	struct ary_buf durable;	      /* what was on disk at the last sync */
	struct sim_version *versions; /* sector writes since the last sync, oldest first; owned */
	size_t version_count;
	size_t version_capacity;
	uint64_t *sizes; /* the file's sizes since the last sync; owned */
	size_t size_count;
	size_t size_capacity;
	bool truncated;	     /* the last change was a truncation */
	unsigned handles;    /* the number of open handles */
	bool always_durable; /* copied from the file's disk */
};

struct sim_name {
	char name[SIM_NAME_BYTES];
	int inode;
};

struct sim_names {
	struct sim_name names[SIM_NAMES_MAX];
	size_t count;
};

enum sim_change { SIM_LINK, SIM_RENAME, SIM_EXCHANGE, SIM_UNLINK };

/* A change of a folder that is not durable yet. */
struct sim_dir_change {
	enum sim_change change;
	int inode;
	char name[SIM_NAME_BYTES];
	char to[SIM_NAME_BYTES]; /* the new name, for SIM_RENAME and SIM_EXCHANGE */
	int other_inode;	 /* for SIM_EXCHANGE: the file that gets `name` */
};

struct sim_disk {
	bool always_durable;
	/* NULL: a freed slot (only if `always_durable`) */
	struct sim_inode *inodes[SIM_INODES_MAX];
	int inode_count;
	struct sim_names cache;
	struct sim_names durable;
	struct sim_dir_change *changes; /* oldest first; owned */
	size_t change_count;
	size_t change_capacity;
};

/* Frees all files of DISK. A disk that is all zero is empty, and needs no initialization. */
void sim_disk_release(struct sim_disk *disk);
/* Copies DISK to OUT (all zero), including the changes that are not durable. */
void sim_disk_copy(const struct sim_disk *disk, struct sim_disk *out);

/* Whether NAME is outside the folder of segments. */
bool sim_name_outer(const char *name);
/* Returns the length of the folder prefix of NAME. */
size_t sim_name_folder_bytes(const char *name);
/* Returns the inode of the file NAME, or -1. */
int sim_names_find(const struct sim_names *names, const char *name);
/* Applies CHANGE to NAMES. */
void sim_names_change(struct sim_names *names, const struct sim_dir_change *change);

/* A file as its readers see it; borrowed until the disk changes. */
struct sim_entry {
	const char *name;
	struct ary_buf *bytes; /* NULL: there is no such file */
};

/* Returns file I of DISK, in the order of the names in `cache`. */
struct sim_entry sim_disk_entry(const struct sim_disk *disk, size_t i);
struct sim_entry sim_disk_find(const struct sim_disk *disk, const char *name);

/* Returns the size of all files that have a name or are open. */
uint64_t sim_disk_used_bytes(const struct sim_disk *disk);

/* Adds an empty file without a name. */
int sim_disk_new_inode(struct sim_disk *disk);
/* Count an open or a close of a handle of INODE. */
void sim_disk_open(struct sim_disk *disk, int inode);
void sim_disk_close(struct sim_disk *disk, int inode);
/* Creates the empty file NAME, which must not exist. Returns its inode. */
int sim_disk_create(struct sim_disk *disk, const char *name);
/* Adds NAME with BYTES, durably. */
void sim_disk_put(struct sim_disk *disk, const char *name, struct ary_bytes bytes);
void sim_disk_rename(struct sim_disk *disk, const char *from, const char *to);
void sim_disk_exchange(struct sim_disk *disk, const char *a, const char *b);
void sim_disk_unlink(struct sim_disk *disk, const char *name);
/* Makes the changes of FOLDER durable: "", SIM_OUTER or SIM_ARCHIVE. */
void sim_disk_sync_dir(struct sim_disk *disk, const char *folder);

void sim_inode_write(struct sim_inode *inode, uint64_t offset, const void *data, size_t size);
void sim_inode_truncate(struct sim_inode *inode, uint64_t size);
/* Makes what was written durable. */
void sim_inode_sync(struct sim_inode *inode);
/* Does what the kernel does after a failed fsync: marks the dirty pages as clean, although they are
 * not on the disk. */
void sim_inode_forget(struct sim_inode *inode);

#endif
