/* SPDX-License-Identifier: MIT */
/* GET /keys: a page of a listing, or all keys as text.
 *
 * A page is made in steps. A step copies some entries from the index, and then reads the line of
 * each (store/core/listed.h). So a long page does not show one moment's state, and no writer waits
 * longer than one step takes. But each key that exists all the time is listed exactly once. If a
 * line is not in the page cache, a reader thread makes the page again from its beginning.
 *
 * Programs that read text hardly ever ask for a second page. So they get all keys, unless they set
 * a limit. The first page is sent with its size. If there are more, http asks for one page after
 * the other while it sends the body.
 *
 * A page ends where the keys of another store begin, and its `next` goes on there. A text goes on
 * with the pages of the other stores. */
#ifndef ARY_API_LIST_LIST_H
#define ARY_API_LIST_LIST_H

#include "api/api.h"

/* The handler; see struct ary_action. */
enum ary_step ary_list_get(struct ary_api *api, struct ary_call *call);

#endif
