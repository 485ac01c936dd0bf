/* SPDX-License-Identifier: MIT */
/* What past.c and past_changes.c share. */
#ifndef ARY_STORE_PAST_PRIVATE_H
#define ARY_STORE_PAST_PRIVATE_H

#include "store/past.h"
#include "store/past_files.h"

struct ary_past {
	struct ary_store *store;
	struct ary_past_files *files; /* one use */
};

#endif
