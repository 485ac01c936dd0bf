/* SPDX-License-Identifier: MIT */
#include "app/client/inner_server.h"

#include <stdatomic.h>
#include <string.h>

#include "app/options/console.h"
#include "base/diag.h"
#include "base/number.h"
#include "http/server.h"

enum {
	NEVER_MS = INT32_MAX,
	CONNECTIONS_MAX = 8,
	HEADER_BYTES_MAX = 2048,
	HEADER_FIELDS_MAX = 16,
	/* The longest stored key, which a page's `next` or a Location may have. */
	STORED_KEY_BYTES_MAX = 4096,
};

static struct {
	const struct ary_config *config;
	bool may_write;
	struct ary_store *store;
	struct ary_replica *replica;
	struct ary_api *api;
	struct ary_server *server;
} inner;

/* The first cause for which the server has aborted a response. */
static struct {
	atomic_flag is_claimed;
	atomic_bool is_known;
	struct ary_error err;
} cut_off = {.is_claimed = ATOMIC_FLAG_INIT};

static void note_cut_off(const struct ary_error *err)
{
	if (atomic_flag_test_and_set(&cut_off.is_claimed))
		return;
	cut_off.err = *err;
	atomic_store(&cut_off.is_known, true);
}

static enum ary_status explain(struct ary_error *err)
{
	if (atomic_load(&cut_off.is_known))
		return ary_fail(err, cut_off.err.status, "%s", cut_off.err.text);
	return ary_fail(err, ARY_IO,
			"this process has too few open files or too little memory for the store");
}

/* Returns a bound for the bytes of the command line that one request names. */
static uint64_t count_named_bytes(const struct ary_config *config)
{
	uint64_t longest = strlen(config->import_prefix);

	for (size_t i = 0; i < config->argument_count; i++)
		longest = ary_max_u64(longest, strlen(config->arguments[i]));
	return longest + strlen(config->prefix) + strlen(config->contains) + strlen(config->at) +
	       strlen(config->since) + strlen(config->until) + strlen(config->by);
}

static enum ary_status serve(const struct ary_config *config, struct ary_error *err)
{
	const struct ary_server_options options = {
		.loops = 1,
		.connections_max = CONNECTIONS_MAX,
		.header_timeout_ms = NEVER_MS,
		.body_timeout_ms = NEVER_MS,
		.reply_timeout_ms = NEVER_MS,
		.idle_timeout_ms = NEVER_MS,
		/* Percent-encoding triples a byte. */
		.target_bytes_max = 3 * (count_named_bytes(config) + 2ULL * STORED_KEY_BYTES_MAX),
		.header_bytes_max = HEADER_BYTES_MAX,
		.header_fields_max = HEADER_FIELDS_MAX,
		.key_bytes_max = STORED_KEY_BYTES_MAX,
	};

	ary_diag_divert_cut_offs(note_cut_off);
	inner.api = ary_api_create(&(struct ary_api_options){
		.env = ary_env_posix(),
		.key_bytes_max = UINT32_MAX,
		.value_bytes_max = config->max_value_bytes,
		.target_bytes_max = UINT32_MAX,
		.header_bytes_max = HEADER_BYTES_MAX,
		.header_fields_max = HEADER_FIELDS_MAX,
		.flight_bytes_max = INT64_MAX,
		.watchers_max = CONNECTIONS_MAX,
		.version = PACKAGE_VERSION,
		.is_inner = true,
	});
	inner.replica = ary_replica_solo(inner.store);
	ary_api_set_serving(inner.api, inner.replica);
	return ary_server_start(&options, inner.api, NULL, &inner.server, err);
}

enum ary_exit ary_inner_server_start(const struct ary_config *config, enum ary_local_use use)
{
	struct ary_error err;

	if (inner.store != NULL)
		return ARY_EXIT_OK;
	enum ary_exit code = ary_local_open(config, use, &inner.store);
	inner.config = config;
	inner.may_write = use == ARY_LOCAL_WRITE || use == ARY_LOCAL_CREATE;
	if (inner.store == NULL || serve(config, &err) == ARY_OK)
		return code;
	return ary_inner_server_stop(ary_local_refused(&err));
}

static int connect_inner(void)
{
	return ary_server_connect(inner.server);
}

enum ary_exit ary_inner_server_reach(const struct ary_config *config, enum ary_local_use use,
				     struct ary_endpoint *out)
{
	enum ary_exit code = ary_inner_server_start(config, use);
	bool is_inner = inner.store != NULL;
	struct ary_error err;

	if (code != ARY_EXIT_OK)
		return code;
	if (ary_endpoint_open(config, is_inner ? "http://127.0.0.1" : config->server,
			      is_inner ? NEVER_MS : config->timeout_ms, out, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	out->direct = is_inner;
	out->connect = is_inner ? connect_inner : NULL;
	out->explain = is_inner ? explain : NULL;
	return ARY_EXIT_OK;
}

struct ary_store *ary_inner_server_store(void)
{
	return inner.store;
}

enum ary_exit ary_inner_server_stop(enum ary_exit code)
{
	if (inner.store == NULL)
		return code;
	if (inner.may_write && code <= ARY_EXIT_MISS)
		ary_local_compact_if_due(inner.store, inner.config);
	ary_replica_close_gate(inner.replica);
	while (ary_replica_drain(inner.replica, NEVER_MS) != ARY_OK)
		continue;
	ary_server_stop(inner.server);
	code = ary_local_close(inner.store, code);
	ary_replica_destroy(inner.replica);
	ary_api_destroy(inner.api);
	memset(&inner, 0, sizeof(inner));
	return code;
}
