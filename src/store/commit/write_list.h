/* SPDX-License-Identifier: MIT */
/* The operations of a FIFO list of writes. They are inline, because every write takes them. */
#ifndef ARY_STORE_COMMIT_WRITE_LIST_H
#define ARY_STORE_COMMIT_WRITE_LIST_H

#include "base/check.h"
#include "store/core/state.h"

static inline void ary_write_list_push(struct ary_write_list *list, struct ary_write *write)
{
	write->next = NULL;
	if (list->last != NULL)
		list->last->next = write;
	else
		list->first = write;
	list->last = write;
	list->count++;
}

/* LIST must not be empty. */
static inline struct ary_write *ary_write_list_pop(struct ary_write_list *list)
{
	struct ary_write *write = list->first;
	ARY_CHECK(write != NULL);
	list->first = write->next;
	if (list->first == NULL)
		list->last = NULL;
	list->count--;
	return write;
}

#endif
