/* SPDX-License-Identifier: MIT */
/* Lists of the addresses of nodes. A backup or restore opens many endpoints. It keeps a list of the
 * addresses that have failed, so that a frozen node does not cost a timeout at each endpoint.
 *
 * A list is divided by commas, has no credentials, and is empty or ends with a NUL.
 *
 * Threads: one. */
#ifndef ARY_APP_CLIENT_ADDRESS_LIST_H
#define ARY_APP_CLIENT_ADDRESS_LIST_H

#include "app/client/endpoint.h"

bool ary_address_list_has(const struct ary_buf *list, const char *url);

/* Adds URL to LIST, unless LIST has it. False: no memory. */
bool ary_address_list_add(struct ary_buf *list, const char *url);

/* Adds to FAILED the addresses that have failed since FIRST was the current one of SERVER. */
void ary_address_list_note(struct ary_buf *failed, const struct ary_endpoint *server,
			   const char *first);

/* Advances SERVER to an address that is not in FAILED, if it has one. */
void ary_address_list_skip(const struct ary_buf *failed, struct ary_endpoint *server);

/* Returns a copy of URLS, which may have credentials, with the addresses of FAILED at its end. The
 * caller frees the copy. */
char *ary_address_list_reorder(const char *urls, const struct ary_buf *failed);

#endif
