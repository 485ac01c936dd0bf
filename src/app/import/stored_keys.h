/* SPDX-License-Identifier: MIT */
/* Reads the keys that an import's prefix has already, page by page, from all shards.
 *
 * Threads: one. Limits: memory for one page. */
#ifndef ARY_APP_IMPORT_STORED_KEYS_H
#define ARY_APP_IMPORT_STORED_KEYS_H

#include "app/client/connection.h"
#include "app/import/import_files.h"

/* A key of a page. The views are borrowed during the visit. */
struct ary_stored_key {
	struct ary_bytes key;
	uint64_t seq;
	uint64_t size;
	uint64_t modified_ms;
	bool has_value; /* a page has no large value */
	struct ary_bytes value;
	struct ary_attributes attributes; /* without `sha256` */
};

/* Any status but OK ends the read. */
typedef enum ary_status (*ary_stored_keys_visitor)(void *context, const struct ary_stored_key *key,
						   struct ary_error *err);

/* Calls VISIT for each key below the --prefix of FILES, in byte order. For .env files, the keys
 * below a further slash are not read. VISIT must not use REMOTE. Fails as VISIT or as
 * ary_transfer_run, or with CORRUPT if a reply is not a page. */
ARY_MUST_CHECK enum ary_status ary_stored_keys_list(struct ary_connection *remote,
						    const struct ary_import_files *files,
						    ary_stored_keys_visitor visit, void *context,
						    struct ary_error *err);

/* As ary_stored_keys_list, but reads no values, and at most PAGES_MAX pages of 1,000 keys. VISIT
 * gets only `key` and `seq`. */
ARY_MUST_CHECK enum ary_status ary_stored_keys_list_names(struct ary_connection *remote,
							  const struct ary_import_files *files,
							  uint64_t pages_max,
							  ary_stored_keys_visitor visit,
							  void *context, struct ary_error *err);

/* As ary_stored_keys_list, for KEY alone. A missing key is not visited. */
ARY_MUST_CHECK enum ary_status ary_stored_keys_get(struct ary_connection *remote,
						   struct ary_bytes key,
						   ary_stored_keys_visitor visit, void *context,
						   struct ary_error *err);

/* Sets *OUT to the member NAME or NAME_b64 of REPLY. *OUT borrows from REPLY or from STORAGE, which
 * is emptied first. False: there is no such member, or no memory. */
ARY_MUST_CHECK bool ary_stored_keys_read_bytes(const struct ary_reply *reply, const char *name,
					       struct ary_buf *storage, struct ary_bytes *out);

/* Returns the member NAME of REPLY in milliseconds since 1970. 0: there is no such time. */
uint64_t ary_stored_keys_read_time(const struct ary_reply *reply, const char *name);

/* As ary_stored_keys_read_bytes, for the member "key". */
ARY_MUST_CHECK bool ary_stored_keys_read_name(const struct ary_reply *reply,
					      struct ary_buf *storage, struct ary_bytes *out);

#endif
