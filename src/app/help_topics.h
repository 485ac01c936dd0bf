/* SPDX-License-Identifier: MIT */
/* The rarer rules of the commands, by topic. `help COMMAND --all` and the manual page print them.
 * The rules that every user meets are in command_table.c. */
#ifndef ARY_APP_HELP_TOPICS_H
#define ARY_APP_HELP_TOPICS_H

#include <stdint.h>

struct ary_help_topic {
	uint64_t commands; /* ARY_FOR_* bits */
	const char *title;
	const char *rules; /* each ends with a newline */
};

/* Returns the topic of COMMAND, an ARY_FOR_* bit, that follows AFTER, or the first one if AFTER is
 * NULL. Returns NULL after the last one. Topics are static. */
const struct ary_help_topic *ary_help_topics_next(uint64_t command,
						  const struct ary_help_topic *after);

#endif
