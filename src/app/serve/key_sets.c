/* SPDX-License-Identifier: MIT */
#include "app/serve/key_sets.h"

#include <stdlib.h>
#include <string.h>

#include "api/auth/jwks_source.h"
#include "api/jwt/jwk_set.h"
#include "app/jwks/fetcher.h"
#include "app/serve/file_watcher.h"
#include "base/alloc.h"
#include "base/diag.h"
#include "env/input.h"

/* What tells two sets apart. For a file, only `name` is set. */
struct identity {
	struct ary_buf name;	/* a path or a URL, with a terminator */
	struct ary_buf ca_path; /* with a terminator; empty: none */
	struct ary_buf iss;
};

struct ary_key_set {
	SLIST_ENTRY(ary_key_set) link;
	struct ary_key_sets *sets;
	struct identity identity;
	struct ary_fetcher *fetcher;	 /* NULL: the set is in a file */
	struct ary_file_watcher watcher; /* of that file */
	struct ary_error refusal; /* of the file's contents; its status is OK if they are valid */
	struct ary_issuer_keys keys; /* the last valid set */
	bool is_named;		     /* by the text that is being parsed */
	bool is_used;		     /* by the last text that parsed */
	bool is_started;
};

static const char *name_of(const struct ary_key_set *set)
{
	return (const char *)set->identity.name.data;
}

/* Puts KEYS (taken) to use for the set CONTEXT. False: out of memory. */
static bool apply(void *context, struct ary_jwk_set *keys)
{
	struct ary_key_set *set = context;
	const struct ary_key_listener *listener = &set->sets->listener;
	bool is_applied;

	ary_mutex_lock(listener->lock);
	ary_jwk_set_unref(set->keys.set);
	set->keys.set = keys;
	is_applied = !set->is_used || listener->on_change(listener->context);
	ary_mutex_unlock(listener->lock);
	return is_applied;
}

static void tick(void *context)
{
	const struct ary_key_set *set = context;

	set->sets->listener.tick(set->sets->listener.context);
}

/* ---- A set in a file ---- */

static void log_skipped(void *context, size_t position, const char *reason)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];

	ary_diag(ARY_DIAG_WARN, "jwk_skipped", "file=%s key=%zu reason=\"%s\"",
		 ary_diag_quote(name_of(context), quoted), position, reason);
}

static enum ary_status parse(struct ary_key_set *set, const struct ary_file_contents *contents,
			     struct ary_jwk_set **out, struct ary_error *err)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];
	enum ary_status status =
		ary_jwk_set_parse(ary_buf_view(&contents->bytes[0]), log_skipped, set, out, err);

	if (status != ARY_OK)
		return ary_error_wrap(err, status, "%s", name_of(set));
	ary_diag((*out)->count > 0 ? ARY_DIAG_INFO : ARY_DIAG_WARN, "jwks_read", "file=%s keys=%zu",
		 ary_diag_quote(name_of(set), quoted), (*out)->count);
	return ARY_OK;
}

static bool reload(void *context, const struct ary_file_contents *contents)
{
	struct ary_key_set *set = context;
	struct ary_jwk_set *keys = NULL;

	set->refusal.status = parse(set, contents, &keys, &set->refusal);
	if (set->refusal.status == ARY_OK)
		return apply(set, keys);
	ary_diag_failure(ARY_DIAG_ERROR, "jwks_refused", &set->refusal);
	return set->refusal.status != ARY_NO_MEMORY;
}

static void note_poll(void *context, const struct ary_error *failure)
{
	struct ary_key_set *set = context;

	if (failure == NULL && set->refusal.status != ARY_OK)
		failure = &set->refusal;
	ary_jwks_source_end(set->keys.source, failure);
	tick(set);
}

/* Reads the file of SET for the first time. A pipe is refused, because it could never withdraw a
 * key. */
static enum ary_status open_file(struct ary_key_set *set, struct ary_error *err)
{
	const char *const paths[ARY_WATCHED_FILES_MAX] = {name_of(set)};
	uint64_t bytes;

	set->keys.source = ary_jwks_source_create(ary_env_posix());
	if (!ary_input_repeatable(paths[0], &bytes))
		return ary_fail(err, ARY_NOT_FOUND, "%s must be a regular file", paths[0]);
	if (ary_file_watcher_open(&set->watcher, paths, err) == ARY_OK &&
	    parse(set, &set->watcher.known, &set->keys.set, err) == ARY_OK)
		return ARY_OK;
	err->status = ARY_NOT_FOUND;
	return ARY_NOT_FOUND;
}

/* ---- A set of either kind ---- */

static enum ary_status open_url(struct ary_key_set *set, struct ary_error *err)
{
	const struct ary_fetcher_options options = {
		.iss = ary_buf_view(&set->identity.iss),
		.url = name_of(set),
		.ca_path = (const char *)set->identity.ca_path.data,
		.copies = &set->sets->copies,
		.apply = apply,
		.tick = tick,
		.context = set,
	};

	return ary_fetcher_create(&options, &set->fetcher, &set->keys, err);
}

static enum ary_status start(struct ary_key_set *set, struct ary_error *err)
{
	const struct ary_file_listener listener = {"jwks", "jwks_not_read", reload, set, note_poll};
	enum ary_status status = set->fetcher != NULL
					 ? ary_fetcher_start(set->fetcher, err)
					 : ary_file_watcher_start(&set->watcher, &listener, err);

	set->is_started = status == ARY_OK;
	return status;
}

static void release_identity(struct identity *identity)
{
	ary_buf_release(&identity->name);
	ary_buf_release(&identity->ca_path);
	ary_buf_release(&identity->iss);
}

static void destroy(struct ary_key_set *set)
{
	ary_fetcher_destroy(set->fetcher);
	ary_file_watcher_close(&set->watcher);
	ary_jwk_set_unref(set->keys.set);
	ary_jwks_source_unref(set->keys.source);
	release_identity(&set->identity);
	free(set);
}

/* ---- All sets ---- */

/* Writes the path of NAME, which is relative to the folder of the token file, to OUT. */
static bool resolve(const struct ary_key_sets *sets, struct ary_bytes name, struct ary_buf *out)
{
	const char *slash = strrchr(sets->tokens_path, '/');
	struct ary_bytes folder = ary_bytes_of(sets->tokens_path);

	folder.size = slash != NULL && name.data[0] != '/' ? (size_t)(slash + 1 - sets->tokens_path)
							   : 0;
	return ary_buf_append(out, folder) && ary_buf_append(out, name) && ary_buf_append_nul(out);
}

/* Fills OUT, which the caller releases. False: out of memory. */
static bool identify(const struct ary_key_sets *sets, const struct ary_key_location *location,
		     struct identity *out)
{
	if (!location->is_url)
		return resolve(sets, location->name, &out->name);
	return ary_buf_append(&out->name, location->name) && ary_buf_append_nul(&out->name) &&
	       ary_buf_append(&out->iss, location->iss) &&
	       (location->ca_file.size == 0 || resolve(sets, location->ca_file, &out->ca_path));
}

static bool are_same(const struct identity *a, const struct identity *b)
{
	return ary_bytes_equal(ary_buf_view(&a->name), ary_buf_view(&b->name)) &&
	       ary_bytes_equal(ary_buf_view(&a->ca_path), ary_buf_view(&b->ca_path)) &&
	       ary_bytes_equal(ary_buf_view(&a->iss), ary_buf_view(&b->iss));
}

/* Adds the set with IDENTITY (taken) to SETS. */
static enum ary_status add(struct ary_key_sets *sets, struct identity identity, bool is_url,
			   struct ary_key_set **out, struct ary_error *err)
{
	struct ary_key_set *set = ARY_NEW(struct ary_key_set);
	enum ary_status status;

	set->sets = sets;
	set->identity = identity;
	status = is_url ? open_url(set, err) : open_file(set, err);
	if (status != ARY_OK) {
		destroy(set);
		return status;
	}
	SLIST_INSERT_HEAD(&sets->list, set, link);
	*out = set;
	return ARY_OK;
}

static enum ary_status load(void *context, const struct ary_key_location *location,
			    struct ary_issuer_keys *out, struct ary_error *err)
{
	struct ary_key_sets *sets = context;
	struct ary_key_set *set = SLIST_FIRST(&sets->list);
	struct identity identity = {.name = {0}};
	enum ary_status status = ARY_OK;

	if (!identify(sets, location, &identity)) {
		release_identity(&identity);
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the tokens");
	}
	while (set != NULL && !are_same(&set->identity, &identity))
		set = SLIST_NEXT(set, link);
	if (set != NULL)
		release_identity(&identity);
	else
		status = add(sets, identity, location->is_url, &set, err);
	if (status != ARY_OK)
		return status;
	set->is_named = true;
	out->set = set->keys.set != NULL ? ary_jwk_set_ref(set->keys.set) : NULL;
	out->source = ary_jwks_source_ref(set->keys.source);
	return ARY_OK;
}

void ary_key_sets_init(struct ary_key_sets *sets, const char *tokens_path, const char *dir,
		       const struct ary_key_listener *listener)
{
	*sets = (struct ary_key_sets){.tokens_path = tokens_path, .listener = *listener};
	ary_jwks_copies_init(&sets->copies, dir);
}

enum ary_status ary_key_sets_watch(struct ary_key_sets *sets, struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	sets->is_watching = true;
	for (struct ary_key_set *set = SLIST_FIRST(&sets->list); set != NULL && status == ARY_OK;
	     set = SLIST_NEXT(set, link)) {
		if (set->is_named && !set->is_started)
			status = start(set, err);
	}
	return status;
}

enum ary_status ary_key_sets_parse(struct ary_key_sets *sets, struct ary_bytes text,
				   struct ary_tokens **out, struct ary_error *err)
{
	const struct ary_key_loader loader = {load, sets};
	struct ary_tokens *tokens = NULL;
	struct ary_key_set *set;
	enum ary_status status;

	SLIST_FOREACH(set, &sets->list, link)
		set->is_named = false;
	status = ary_tokens_parse_with_keys(text, &loader, &tokens, err);
	/* Only now, or each retry of a refused text would cause a fetch. */
	if (status == ARY_OK && sets->is_watching && ary_key_sets_watch(sets, err) != ARY_OK) {
		ary_tokens_destroy(tokens);
		status = err->status = ARY_NOT_FOUND;
	}
	if (status != ARY_OK)
		return status;
	SLIST_FOREACH(set, &sets->list, link)
		set->is_used = set->is_named;
	*out = tokens;
	return ARY_OK;
}

void ary_key_sets_keep_copies(struct ary_key_sets *sets)
{
	ary_jwks_copies_enable(&sets->copies);
	ary_jwks_copies_sweep(&sets->copies);
}

/* Closes ALL sets, or only the unused ones. Returns whether there were any. */
static bool close_sets(struct ary_key_sets *sets, bool all)
{
	struct ary_key_set_list closing = SLIST_HEAD_INITIALIZER(closing);
	struct ary_key_set **link, *set;

	ary_mutex_lock(sets->listener.lock);
	for (link = &SLIST_FIRST(&sets->list); (set = *link) != NULL;) {
		if (set->is_used && !all) {
			link = &SLIST_NEXT(set, link);
			continue;
		}
		*link = SLIST_NEXT(set, link);
		set->is_used = false;
		SLIST_INSERT_HEAD(&closing, set, link);
	}
	ary_mutex_unlock(sets->listener.lock);
	if (SLIST_EMPTY(&closing))
		return false;
	while ((set = SLIST_FIRST(&closing)) != NULL) {
		SLIST_REMOVE_HEAD(&closing, link);
		destroy(set);
	}
	return true;
}

void ary_key_sets_close_unused(struct ary_key_sets *sets)
{
	if (close_sets(sets, false))
		ary_jwks_copies_sweep(&sets->copies);
}

void ary_key_sets_release(struct ary_key_sets *sets)
{
	(void)close_sets(sets, true);
	ary_jwks_copies_release(&sets->copies);
}
