/* SPDX-License-Identifier: MIT */
#include "app/restore/locks.h"

#include <stdlib.h>

#include "api/message/call.h"
#include "app/client/connection.h"
#include "app/options/console.h"
#include "base/alloc.h"
#include "base/check.h"
#include "index/index.h"
#include "log/lock_mark.h"
#include "store/update/holder.h"

/* The `if_seq` of a line that must change nothing. */
#define NO_KEY_SEQ ARY_SEQ_MAX

struct ary_restore_lock {
	struct ary_buf key;
	uint64_t seq;  /* of the key's last change in the backup */
	bool is_plain; /* that change sets an ordinary value, such as Gemfile.lock */
	bool is_pinned;
	uint64_t if_seq; /* the precondition of that change, if `is_pinned` */
};

/* ---- The backup ---- */

static struct ary_restore_lock *find(const struct ary_restore_locks *locks, struct ary_bytes key)
{
	struct ary_entry entry;

	return locks->index != NULL && ary_index_get(locks->index, key, &entry)
		       ? &locks->all[entry.seq]
		       : NULL;
}

static enum ary_status make_room(struct ary_restore_locks *locks, struct ary_error *err)
{
	size_t capacity = 2 * locks->capacity + 16;
	struct ary_hash_secret secret;

	if (locks->index == NULL) {
		enum ary_status status =
			ary_random(ary_env_posix(), secret.bytes, sizeof(secret.bytes), err);

		if (status != ARY_OK)
			return status;
		locks->index = ary_index_create(&secret);
	}
	struct ary_restore_lock *all = ary_try_realloc(locks->all, capacity * sizeof(*all));
	if (all == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the locks");
	locks->all = all;
	locks->capacity = capacity;
	return ARY_OK;
}

static enum ary_status add(struct ary_restore_locks *locks, struct ary_bytes key,
			   struct ary_error *err)
{
	const struct ary_entry entry = {.seq = locks->count};
	enum ary_status status = locks->count < locks->capacity ? ARY_OK : make_room(locks, err);
	struct ary_entry old;
	bool had;

	if (status != ARY_OK)
		return status;
	ARY_CHECK(locks->all != NULL);
	struct ary_restore_lock *lock = &locks->all[locks->count++];
	*lock = (struct ary_restore_lock){.seq = 0};
	if (!ary_buf_append(&lock->key, key) ||
	    ary_index_put(locks->index, key, &entry, &had, &old) != ARY_OK)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the locks");
	return ARY_OK;
}

enum ary_status ary_restore_locks_note(struct ary_restore_locks *locks,
				       const struct ary_change *line, struct ary_error *err)
{
	if (!ary_lock_mark_has_suffix(line->key))
		return ARY_OK;
	struct ary_restore_lock *lock = find(locks, line->key);
	if (lock == NULL) {
		enum ary_status status = add(locks, line->key, err);
		if (status != ARY_OK)
			return status;
		lock = &locks->all[locks->count - 1];
	}
	lock->seq = line->seq;
	const struct ary_value value = {.value = line->value, .attributes = line->attributes};
	lock->is_plain = line->op == ARY_CHANGE_SET && !ary_holder_exists(line->key, &value);
	return ARY_OK;
}

bool ary_restore_locks_edit(void *context, struct ary_bytes line, struct ary_buf *out)
{
	struct ary_restore_locks *locks = context;
	struct ary_record record;
	struct ary_change change;
	enum ary_status status = ary_record_decode_head(line, &locks->scratch, &record, NULL);
	const struct ary_restore_lock *lock =
		status == ARY_OK && ary_lock_mark_has_suffix(record.key) ? find(locks, record.key)
									 : NULL;

	/* The importer refuses a line that has been damaged since it was checked. */
	if (lock == NULL || (record.seq == lock->seq && !lock->is_pinned))
		return status != ARY_NO_MEMORY && ary_buf_append(out, line);
	status = ary_change_decode(line, &locks->scratch, &change, NULL);
	if (status != ARY_OK)
		return status != ARY_NO_MEMORY && ary_buf_append(out, line);
	change.has_if_seq = true;
	change.if_seq = change.seq == lock->seq ? lock->if_seq : NO_KEY_SEQ;
	return ary_change_encode(&change, out);
}

void ary_restore_locks_release(struct ary_restore_locks *locks)
{
	for (size_t i = 0; i < locks->count; i++)
		ary_buf_release(&locks->all[i].key);
	free(locks->all);
	ary_index_destroy(locks->index);
	ary_buf_release(&locks->scratch);
}

/* ---- The target ---- */

static enum ary_status pin_local(struct ary_store *store, struct ary_restore_lock *lock,
				 struct ary_error *err)
{
	struct ary_bytes key = ary_buf_view(&lock->key);
	struct ary_value value;
	enum ary_status status = ary_store_get(store, key, &value, err);

	if (status != ARY_OK)
		return status;
	lock->if_seq = ary_holder_exists(key, &value) ? NO_KEY_SEQ : value.seq;
	ary_value_release(&value);
	return ARY_OK;
}

/* Keeps a value only until it is too long to name a holder. */
static bool keep_start(void *context, struct ary_bytes bytes)
{
	struct ary_buf *text = context;

	return text->size > ARY_HOLDER_TEXT_BYTES_MAX || ary_buf_append(text, bytes);
}

static enum ary_status pin_remote(struct ary_connection *remote, struct ary_restore_lock *lock,
				  struct ary_error *err)
{
	const struct ary_transfer *transfer = &remote->transfer;
	const struct ary_transfer_request request = {.method = ARY_GET,
						     .sink = keep_start,
						     .sink_context = &remote->page};
	struct ary_bytes key = ary_buf_view(&lock->key);

	remote->page.size = 0;
	enum ary_status status = ary_connection_request_key(remote, key, &request, err);
	if (status != ARY_OK)
		return status;
	const struct ary_value value = {
		.value = ary_buf_view(&remote->page),
		.attributes.expires_ms = *ary_transfer_header(transfer, "Aryavarth-Expires") !=
					 '\0',
	};
	bool is_held = *ary_transfer_header(transfer, ARY_META_PREFIX ARY_LOCK_MARK_NAME) != '\0' ||
		       ary_holder_exists(key, &value);
	lock->if_seq = is_held ? NO_KEY_SEQ : ary_transfer_etag(transfer);
	return lock->if_seq != 0 ? ARY_OK
				 : ary_fail(err, ARY_CORRUPT,
					    "the response's ETag is missing, or is not a revision");
}

enum ary_exit ary_restore_locks_pin(struct ary_restore_locks *locks,
				    const struct ary_config *config, struct ary_store *store)
{
	struct ary_connection remote;
	struct ary_error err;
	enum ary_exit code = store == NULL ? ary_connection_open(config, ARY_LOCAL_READ, &remote)
					   : ARY_EXIT_OK;

	if (code != ARY_EXIT_OK)
		return code;
	for (size_t i = 0; code == ARY_EXIT_OK && i < locks->count; i++) {
		struct ary_restore_lock *lock = &locks->all[i];
		enum ary_status status = store != NULL ? pin_local(store, lock, &err)
						       : pin_remote(&remote, lock, &err);

		/* A restored or salvaged shard shows no keys. There only an ordinary value may
		 * replace a key, and nothing removes one. */
		lock->is_pinned = status != ARY_UNPLACED || !lock->is_plain;
		if (status != ARY_OK && status != ARY_NOT_FOUND && status != ARY_UNPLACED) {
			ary_console_name("Cannot tell whether this lock is held",
					 ary_buf_view(&lock->key));
			code = ary_complain(ARY_EXIT_STORE, "%s; nothing was restored", err.text);
		} else if (lock->if_seq == NO_KEY_SEQ) {
			ary_console_name("This lock is held, and stays", ary_buf_view(&lock->key));
		}
	}
	if (store == NULL)
		ary_connection_close(&remote);
	return code;
}
