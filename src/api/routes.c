/* SPDX-License-Identifier: MIT */
#include "api/routes.h"

#include "api/admin/admin.h"
#include "api/admin/cluster.h"
#include "api/admin/membership.h"
#include "api/admin/metrics.h"
#include "api/admin/pages.h"
#include "api/auth/cors.h"
#include "api/auth/whoami.h"
#include "api/changes/feed.h"
#include "api/changes/import.h"
#include "api/changes/remove_ranges.h"
#include "api/history/log.h"
#include "api/history/query.h"
#include "api/history/undo.h"
#include "api/history/versions.h"
#include "api/keys/consistency.h"
#include "api/keys/create.h"
#include "api/keys/kv.h"
#include "api/keys/long_poll.h"
#include "api/keys/upload.h"
#include "api/list/count.h"
#include "api/list/list.h"
#include "api/list/walk.h"
#include "api/lock/lock.h"
#include "api/message/route.h"
#include "api/multiget/multiget.h"
#include "api/proxy/placement.h"
#include "api/update/update.h"
#include "store/update/holder.h"
#include "store/update/update.h"

static const char *const list_parameters[] = {
	"prefix",   "start",   "after", "end",	       "limit", "reverse", "next",   "delimiter",
	"contains", "include", "count", "consistency", "key",	"key_b64", "shards", NULL,
};
static const char *const multiget_parameters[] = {"key", "key_b64", "include", "consistency", NULL};
static const char *const multiget_post_parameters[] = {"include", "consistency", NULL};
/* The parameters of a GET of a key. They include `fence`, which only writes use, because Terraform
 * sends the same URL with all methods. */
static const char *const get_parameters[] = {"at",	    "history", "limit", "next",
					     "consistency", "fence",   NULL};
static const char *const add_parameters[] = {"prefix", "ttl", "durability", NULL};
static const char *const remove_parameters[] = {"prefix", "confirm", "durability", "move",
						"shards", "start",   "end",	   NULL};
static const char *const remove_ranges_parameters[] = {"prefix", "confirm", "durability", "shards",
						       "start",	 "end",	    NULL};
static const char *const put_parameters[] = {"ttl", "durability", "lock", "renew",
					     "ID",  "fence",	  NULL};
static const char *const delete_parameters[] = {"durability", "lock", "fence", NULL};
static const char *const increment_parameters[] = {"incr",	 "min", "max",	 "ttl",
						   "durability", "ID",	"fence", NULL};
static const char *const patch_parameters[] = {"ttl", "durability", "ID", "fence", NULL};
static const char *const full_parameters[] = {"full", "consistency", NULL};
static const char *const change_parameters[] = {"add",	"remove", "replace", "by",
						"lead", "copy",	  NULL};
static const char *const run_parameters[] = {"run", NULL};
static const char *const lines_parameters[] = {"durability", "move", "restoring", NULL};
static const char *const changes_parameters[] = {"after", "prefix",	 "follow",	"store",
						 "undo",  "at",		 "lastEventId", "limit",
						 "next",  "consistency", "timeline",	"diff",
						 "until", "include",	 "deleted",	NULL};
static const char *const whoami_parameters[] = {"required", NULL};
static const char *const history_parameters[] = {"history",	"limit", "next",
						 "consistency", "fence", NULL};
static const char *const at_parameters[] = {"at", "history", "consistency", "fence", NULL};
static const char *const acquire_parameters[] = {"lock", "renew", "ttl", "durability",
						 "ID",	 "fence", NULL};
static const char *const release_parameters[] = {"lock", "durability", "fence", NULL};
static const char *const undo_parameters[] = {"undo",	     "prefix",	"limit", "next",
					      "consistency", "deleted", NULL};
static const char *const diff_parameters[] = {"diff",  "until", "prefix",      "include",
					      "limit", "next",	"consistency", NULL};
static const char *const log_parameters[] = {"prefix", "since", "until",       "by", "include",
					     "limit",  "next",	"consistency", NULL};
static const char *const state_parameters[] = {"at", "prefix", "consistency", NULL};

/* GET /keys/KEY?history and GET /keys/KEY?at= */
static const struct ary_action get_variants[] = {
	{
		.selector = "history",
		.selector_is_flag = true,
		.permission = ARY_PERMISSION_WRITE,
		.scope = ARY_SCOPE_KEY,
		.reads_first = true,
		.parameters = history_parameters,
		.check = ary_kv_check,
		.begin = ary_versions_list,
		.launch = ary_history_request_launch,
		.finish = ary_versions_finish_list,
	},
	{
		.selector = "at",
		.permission = ARY_PERMISSION_WRITE,
		.scope = ARY_SCOPE_KEY,
		.reads_first = true,
		.parameters = at_parameters,
		.check = ary_kv_check,
		.begin = ary_versions_get,
		.launch = ary_history_request_launch,
		.finish = ary_versions_finish_get,
	},
	{.selector = NULL},
};

/* PUT /keys/KEY?lock&renew and PUT /keys/KEY?lock */
static const struct ary_action put_variants[] = {
	{
		.selector = "renew",
		.selector_is_flag = true,
		.permission = ARY_PERMISSION_WRITE,
		.scope = ARY_SCOPE_KEY,
		.takes_body = true,
		.body_bytes_max = ARY_HOLDER_TEXT_BYTES_MAX,
		.parameters = acquire_parameters,
		.check = ary_lock_check_renew,
		.begin = ary_lock_renew,
		.launch = ary_lock_launch,
		.finish = ary_lock_finish_renew,
	},
	{
		.selector = "lock",
		.selector_is_flag = true,
		.permission = ARY_PERMISSION_WRITE,
		.scope = ARY_SCOPE_KEY,
		.takes_body = true,
		.parameters = acquire_parameters,
		.check = ary_lock_check_acquire,
		.begin_chunk = ary_keys_begin_chunk,
		.finish_chunk = ary_keys_finish_chunk,
		.begin = ary_lock_acquire,
		.launch = ary_kv_launch,
		.finish = ary_lock_finish_acquire,
	},
	{.selector = NULL},
};

/* DELETE /keys/KEY?lock */
static const struct ary_action delete_variants[] = {
	{
		.selector = "lock",
		.selector_is_flag = true,
		.permission = ARY_PERMISSION_WRITE,
		.scope = ARY_SCOPE_KEY,
		.takes_body = true,
		.body_bytes_max = ARY_HOLDER_TEXT_BYTES_MAX,
		.parameters = release_parameters,
		.check = ary_lock_check_release,
		.begin = ary_lock_release,
		.launch = ary_lock_launch,
		.finish = ary_lock_finish_release,
	},
	{.selector = NULL},
};

/* A variant of GET /changes that streams from the history. */
#define FROM_HISTORY(parameter, accepted) \
	{ \
		.selector = (parameter), \
		.permission = ARY_PERMISSION_WRITE, \
		.scope = ARY_SCOPE_FILTERED, \
		.reads_first = true, \
		.parameters = (accepted), \
		.begin = ary_undo_begin, \
		.launch = ary_history_request_launch, \
		.finish = ary_undo_finish, \
	}

static const struct ary_action changes_variants[] = {
	FROM_HISTORY("undo", undo_parameters),
	FROM_HISTORY("at", state_parameters),
	FROM_HISTORY("diff", diff_parameters),
	{.selector = NULL},
};

/* The action of a multi-get, which PARAMETER selects. */
#define MULTIGET(parameter) \
	{ \
		.selector = (parameter), \
		.permission = ARY_PERMISSION_GET, \
		.scope = ARY_SCOPE_NAMED, \
		.reads_first = true, \
		.parameters = multiget_parameters, \
		.begin = ary_multiget_get, \
	}

/* GET /keys?key=, GET /keys?key_b64= and GET /keys?count&shards=all */
static const struct ary_action list_variants[] = {
	MULTIGET("key"),
	MULTIGET("key_b64"),
	{
		.selector = "shards",
		.permission = ARY_PERMISSION_READ,
		.scope = ARY_SCOPE_FILTERED,
		.reads_first = true,
		.parameters = list_parameters,
		.check = ary_list_check_count_shards,
		.begin = ary_list_count_shards,
		.launch = ary_walk_launch,
		.finish = ary_walk_finish,
	},
	{.selector = NULL},
};

/* DELETE /keys?shards=all */
static const struct ary_action remove_variants[] = {
	{
		.selector = "shards",
		.permission = ARY_PERMISSION_WRITE,
		.scope = ARY_SCOPE_FILTERED,
		.reads_first = true,
		.parameters = remove_ranges_parameters,
		.check = ary_changes_check_remove,
		.begin = ary_remove_ranges_begin,
		.launch = ary_walk_launch,
		.finish = ary_walk_finish,
	},
	{.selector = NULL},
};

/* The route of the key collection: list, multi-get, create with a generated key, and prefix delete.
 * The path may end with a slash. */
#define COLLECTION(target) \
	{ \
		.path = (target), \
		.needs_store = true, \
		.sheds_reads = true, \
		.actions = { \
			[ARY_GET] = {.permission = ARY_PERMISSION_READ, \
				     .scope = ARY_SCOPE_FILTERED, \
				     .reads_first = true, \
				     .parameters = list_parameters, \
				     .variants = list_variants, \
				     .check_selectors = ary_multiget_check_selectors, \
				     .begin = ary_list_get, \
				     .launch = ary_list_launch_count, \
				     .finish = ary_list_finish_count}, \
			[ARY_POST] = {.permission = ARY_PERMISSION_WRITE, \
				      .scope = ARY_SCOPE_PREFIX, \
				      .takes_body = true, \
				      .parameters = add_parameters, \
				      .check = ary_keys_create_check, \
				      .begin_chunk = ary_keys_begin_chunk, \
				      .finish_chunk = ary_keys_finish_chunk, \
				      .begin = ary_keys_create, \
				      .launch = ary_kv_launch, \
				      .finish = ary_keys_create_finish}, \
			[ARY_DELETE] = {.permission = ARY_PERMISSION_WRITE, \
					.scope = ARY_SCOPE_FILTERED, \
					.reads_first = true, \
					.parameters = remove_parameters, \
					.variants = remove_variants, \
					.check_selectors = ary_remove_ranges_check_selectors, \
					.check = ary_changes_check_remove, \
					.begin = ary_changes_remove, \
					.launch = ary_changes_launch_remove, \
					.finish = ary_changes_finish_remove}, \
		}, \
	}

/* The route of one key, which is percent-encoded or in base64url. */
#define KEY(target, in_base64) \
	{ \
		.path = (target), \
		.has_suffix = true, \
		.has_key = true, \
		.is_base64 = (in_base64), \
		.needs_store = true, \
		.sheds_reads = true, \
		.actions = { \
			[ARY_GET] = {.permission = ARY_PERMISSION_GET, \
				     .scope = ARY_SCOPE_KEY, \
				     .reads_first = true, \
				     .parameters = get_parameters, \
				     .variants = get_variants, \
				     .check_selectors = ary_versions_check_selectors, \
				     .check = ary_kv_check, \
				     .begin = ary_long_poll_get, \
				     .launch = ary_long_poll_launch, \
				     .finish = ary_long_poll_finish}, \
			[ARY_PUT] = {.permission = ARY_PERMISSION_WRITE, \
				     .scope = ARY_SCOPE_KEY, \
				     .takes_body = true, \
				     .parameters = put_parameters, \
				     .variants = put_variants, \
				     .check_selectors = ary_lock_check_selectors, \
				     .check = ary_kv_check_put, \
				     .begin_chunk = ary_keys_begin_chunk, \
				     .finish_chunk = ary_keys_finish_chunk, \
				     .begin = ary_kv_put, \
				     .launch = ary_kv_launch, \
				     .finish = ary_kv_finish_put}, \
			[ARY_DELETE] = {.permission = ARY_PERMISSION_WRITE, \
					.scope = ARY_SCOPE_KEY, \
					.parameters = delete_parameters, \
					.variants = delete_variants, \
					.check_selectors = ary_lock_check_selectors, \
					.check = ary_kv_check_delete, \
					.begin = ary_kv_delete, \
					.launch = ary_kv_launch, \
					.finish = ary_kv_finish_delete}, \
			[ARY_POST] = {.selector = "incr", \
				      .permission = ARY_PERMISSION_WRITE, \
				      .scope = ARY_SCOPE_KEY, \
				      .parameters = increment_parameters, \
				      .check = ary_update_check_increment, \
				      .begin = ary_update_increment, \
				      .launch = ary_update_launch, \
				      .finish = ary_update_finish}, \
			[ARY_PATCH] = {.permission = ARY_PERMISSION_WRITE, \
				       .scope = ARY_SCOPE_KEY, \
				       .takes_body = true, \
				       .body_bytes_max = ARY_UPDATE_BYTES_MAX, \
				       .parameters = patch_parameters, \
				       .check = ary_update_check_patch, \
				       .begin = ary_update_patch, \
				       .launch = ary_update_launch, \
				       .finish = ary_update_finish}, \
		}, \
	}

/* A GET action for pages, probes and reports, which accepts any query parameters. NEEDED is its
 * permission, and ANSWER its handler. */
#define REPORT(needed, answer) \
	[ARY_GET] = {.permission = (needed), .ignores_query = true, .begin = (answer)}

#define READINESS \
	[ARY_GET] = { \
		.permission = ARY_PERMISSION_NONE, \
		.ignores_query = true, \
		.begin = ary_admin_readyz, \
		.launch = ary_consistency_launch, \
		.finish = ary_admin_readyz_finish, \
	}

static const struct ary_route routes[] =
	{
		KEY(ARY_KEYS_PATH, false),
		KEY(ARY_KEYS_BASE64_PATH, true),
		COLLECTION("/keys"),
		COLLECTION("/keys/"),
		{
			.path = "/multiget",
			.needs_store = true,
			.sheds_reads = true,
			.actions = {[ARY_POST] = {.permission = ARY_PERMISSION_GET,
						  .scope = ARY_SCOPE_NAMED,
						  .takes_body = true,
						  .is_read_post = true,
						  .body_bytes_max = ARY_MULTIGET_BODY_BYTES_MAX,
						  .reads_first = true,
						  .parameters = multiget_post_parameters,
						  .begin = ary_multiget_post}},
		},
		{
			.path = ARY_CHANGES_PATH,
			.needs_store = true,
			.actions =
				{
					[ARY_GET] = {.permission = ARY_PERMISSION_READ,
						     .scope = ARY_SCOPE_FILTERED,
						     .reads_first = true,
						     .parameters = changes_parameters,
						     .variants = changes_variants,
						     .check_selectors = ary_undo_check_selectors,
						     .check = ary_changes_check,
						     .begin = ary_changes_get},
					[ARY_POST] = {.permission = ARY_PERMISSION_WRITE,
						      .scope = ARY_SCOPE_BODY,
						      .takes_body = true,
						      .parameters = lines_parameters,
						      .check = ary_changes_check_post,
						      .take = ary_changes_take,
						      .begin = ary_changes_post,
						      .launch = ary_changes_launch_post,
						      .finish = ary_changes_finish_post},
				},
		},
		{
			.path = "/history",
			.needs_store = true,
			.actions = {[ARY_GET] = {.permission = ARY_PERMISSION_WRITE,
						 .scope = ARY_SCOPE_FILTERED,
						 .reads_first = true,
						 .parameters = log_parameters,
						 .begin = ary_history_log_begin,
						 .launch = ary_history_request_launch,
						 .finish = ary_history_log_finish}},
		},
		{
			.path = "/compact",
			.needs_store = true,
			.actions =
				{
					[ARY_GET] = {.permission = ARY_PERMISSION_ADMIN,
						     .parameters = run_parameters,
						     .begin = ary_admin_compact_progress},
					[ARY_POST] = {.permission = ARY_PERMISSION_ADMIN,
						      .parameters = full_parameters,
						      .check = ary_admin_compact_check,
						      .begin = ary_admin_compact,
						      .launch = ary_admin_compact_launch,
						      .finish = ary_admin_compact_finish},
					[ARY_DELETE] = {.permission = ARY_PERMISSION_ADMIN,
							.begin = ary_admin_compact_cancel},
				},
		},
		{
			.path = "/stats",
			.needs_store = true,
			.actions = {REPORT(ARY_PERMISSION_STATS, ary_admin_stats)},
		},
		{
			.path = "/cluster",
			.actions =
				{
					REPORT(ARY_PERMISSION_STATS, ary_admin_cluster),
					[ARY_POST] = {.permission = ARY_PERMISSION_ADMIN,
						      .parameters = change_parameters,
						      .begin = ary_admin_membership,
						      .launch = ary_admin_membership_launch,
						      .finish = ary_admin_membership_finish},
				},
		},
		{
			.path = "/places",
			.needs_store = true,
			.actions =
				{
					[ARY_GET] = {.permission = ARY_PERMISSION_STATS,
						     .ignores_query = true,
						     .reads_first = true,
						     .begin = ary_placement_get},
					[ARY_PUT] = {.permission = ARY_PERMISSION_ADMIN,
						     .takes_body = true,
						     .body_bytes_max = UINT64_C(1) << 20,
						     .begin = ary_placement_put,
						     .launch = ary_placement_launch_put,
						     .finish = ary_placement_finish_put},
				},
		},
		{
			.path = "/metrics",
			.actions = {REPORT(ARY_PERMISSION_STATS, ary_metrics_get)},
		},
		{
			.path = "/whoami",
			.actions = {[ARY_GET] = {.permission = ARY_PERMISSION_NONE,
						 .parameters = whoami_parameters,
						 .begin = ary_whoami_get}},
		},
		{
			.path = "/livez",
			.is_probe = true,
			.actions = {REPORT(ARY_PERMISSION_NONE, ary_admin_livez)},
		},
		{
			.path = "/readyz",
			.is_probe = true,
			.actions = {READINESS},
		},
		{
			.path = "/healthz",
			.is_probe = true,
			.actions = {READINESS},
		},
		{
			.path = "/",
			.actions = {REPORT(ARY_PERMISSION_NONE, ary_pages_root)},
		},
		{
			.path = "/openapi.yaml",
			.actions = {REPORT(ARY_PERMISSION_NONE, ary_pages_openapi_yaml)},
		},
		{
			.path = "/openapi.json",
			.actions = {REPORT(ARY_PERMISSION_NONE, ary_pages_openapi_json)},
		},
		{
			.path = "/docs",
			.actions = {REPORT(ARY_PERMISSION_NONE, ary_pages_docs)},
		},
		{
			.path = "/browse",
			.actions = {REPORT(ARY_PERMISSION_NONE, ary_pages_browse)},
		},
		{
			.path = "/style.css",
			.actions = {REPORT(ARY_PERMISSION_NONE, ary_pages_style)},
		},
		{
			.path = "/aryavarth.js",
			.allows_any_origin = true,
			.actions = {REPORT(ARY_PERMISSION_NONE, ary_pages_module)},
		},
		{
			.path = "/problems",
			.actions = {REPORT(ARY_PERMISSION_NONE, ary_pages_problems)},
		},
		{
			.path = "/problems/",
			.has_suffix = true,
			.actions = {REPORT(ARY_PERMISSION_NONE, ary_pages_problem)},
		},
};

const struct ary_route_table ary_routes = {
	.routes = routes,
	.count = sizeof(routes) / sizeof(routes[0]),
	.options = {.permission = ARY_PERMISSION_NONE, .begin = ary_cors_options},
};
