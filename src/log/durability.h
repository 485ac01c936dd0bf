/* SPDX-License-Identifier: MIT */
/* The durability modes, and their names in Log and Mark records. */
#ifndef ARY_LOG_DURABILITY_H
#define ARY_LOG_DURABILITY_H

/* At which point a write is acknowledged. The modes are ordered from the weakest to the
 * strongest. */
enum ary_durability {
	ARY_DURABILITY_NEVER,	 /* after write(2); the system decides when it reaches the disk */
	ARY_DURABILITY_INTERVAL, /* after write(2); synced at most `sync_interval_ms` later */
	ARY_DURABILITY_ALWAYS,	 /* after fdatasync, which a group commit shares */
};

/* Returns the name of DURABILITY as a static string: "always", "interval" or "never". */
const char *ary_durability_name(enum ary_durability durability);

#endif
