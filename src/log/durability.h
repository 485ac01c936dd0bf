/* SPDX-License-Identifier: MIT */
/* The durability modes, and their names in Log and Mark records. */
#ifndef ARY_LOG_DURABILITY_H
#define ARY_LOG_DURABILITY_H

/* When a write is acknowledged, from the weakest to the strongest. */
enum ary_durability {
	ARY_DURABILITY_NEVER,	 /* after write(2); the system decides when it reaches the disk */
	ARY_DURABILITY_INTERVAL, /* after write(2); synced at most `sync_interval_ms` later */
	ARY_DURABILITY_ALWAYS,	 /* after fdatasync, which a group commit shares */
};

/* "always", "interval" or "never". Returns borrowed for ever: the string is constant. */
const char *ary_durability_name(enum ary_durability durability);

#endif
