/* SPDX-License-Identifier: MIT */
/* The types of the route table, and look-ups in it. The table itself is api/routes.c. */
#ifndef ARY_API_MESSAGE_ROUTE_H
#define ARY_API_MESSAGE_ROUTE_H

#include "api/api.h"
#include "api/message/permission.h"

#define ARY_KEYS_PATH "/keys/"
#define ARY_KEYS_BASE64_PATH "/keys-b64/"
#define ARY_CHANGES_PATH "/changes"

/* How the server handles one method of one target. */
struct ary_action {
	/* Actions that a query parameter selects in place of this one. The first match wins. A row
	 * without a `selector` ends them. NULL: none. */
	const struct ary_action *variants;
	/* Set if there are `variants`: checks the query before one is selected, and so before
	 * authorization. May change the key of CALL. GO_ON or RESPOND. */
	enum ary_step (*check_selectors)(struct ary_call *call);
	const char *selector;  /* of a variant: the query parameter that selects it */
	bool selector_is_flag; /* `selector` must be true; otherwise any value selects */

	enum ary_permission permission; /* what the caller needs, and for which keys */
	enum ary_scope scope;
	bool takes_body;
	uint64_t body_bytes_max; /* 0: as many as a value has */
	bool reads_first;	 /* `begin` reads the store, and must see all earlier writes */
	bool ignores_query;	 /* parameters are not checked; see ary_route_ignores_query */
	const char *const *parameters; /* known query parameters, NULL at the end; NULL: none */
	/* Checks the head. GO_ON: it is fine. NULL: there is nothing to check. */
	enum ary_step (*check)(struct ary_api *api, struct ary_call *call);
	/* Takes the body of a call that `is_streamed`; see ary_api_take. */
	enum ary_step (*take)(struct ary_api *api, struct ary_call *call, struct ary_bytes *data);
	/* Store or proxy one chunk of a long body; see ary_api_begin_chunk and
	 * ary_api_finish_chunk. Both are needed only if `chunk_bytes` of the call may be set. */
	enum ary_step (*begin_chunk)(struct ary_api *api, struct ary_call *call);
	enum ary_step (*finish_chunk)(struct ary_call *call);
	/* Returns RESPOND, PARK or HAND_OVER. */
	enum ary_step (*begin)(struct ary_api *api, struct ary_call *call);
	/* Both are needed only if `begin` may park. If `finish` sets no status, the call parks
	 * again. */
	void (*launch)(struct ary_api *api, struct ary_call *call);
	void (*finish)(struct ary_api *api, struct ary_call *call);
};

struct ary_route {
	const char *path;
	bool has_suffix;	/* the path continues after `path`, by at least one byte */
	bool has_key;		/* what follows `path` is a key */
	bool is_base64;		/* the key is in base64url */
	bool needs_store;	/* 503 until the store is open */
	bool allows_any_origin; /* pages of every origin may read it */
	bool is_probe;		/* answered even if there are too many connections */
	/* One for each method. GET's also serves HEAD. OPTIONS needs none: all routes have it. */
	struct ary_action actions[ARY_METHOD_COUNT];
};

struct ary_route_table {
	const struct ary_route *routes; /* the first one that matches a path serves it */
	size_t count;
	struct ary_action options; /* serves OPTIONS of every route, and of the target `*` */
};

/* The method called NAME, or ARY_METHOD_COUNT. */
enum ary_method ary_method_parse(struct ary_bytes name);

/* The name of METHOD; of ARY_METHOD_COUNT: "other". */
const char *ary_method_name(enum ary_method method);

/* All routes have numbers from 0 to ary_route_count() - 1. Number 0 is that of a missing route
 * (NULL). */
size_t ary_route_count(const struct ary_route_table *table);
size_t ary_route_number(const struct ary_route_table *table, const struct ary_route *route);
const struct ary_route *ary_route_at(const struct ary_route_table *table, size_t number);

/* The route of PATH, which is decoded, or NULL. *SUFFIX_OUT is what follows the route's own path;
 * it may be empty. */
const struct ary_route *ary_route_find(const struct ary_route_table *table, struct ary_bytes path,
				       struct ary_bytes *suffix_out);

/* The action of METHOD on ROUTE (NULL: the target `*`), or NULL. The action of OPTIONS belongs to
 * the table, so this is NULL for OPTIONS. */
const struct ary_action *ary_route_action(const struct ary_route *route, enum ary_method method);

/* The name of the query parameter NAME (still encoded), if ACTION knows it, or NULL. */
const char *ary_action_parameter(const struct ary_action *action, struct ary_bytes name);

/* The name of the query parameter NAME (still encoded), if METHOD knows it on ROUTE (NULL: the
 * target `*`), or NULL. OPTIONS knows the parameters of all other methods, because a browser sends
 * its preflight to the target that it will use. */
const char *ary_route_parameter(const struct ary_route *route, enum ary_method method,
				struct ary_bytes name);

/* Whether METHOD on ROUTE (NULL: the target `*`) accepts any query. Probes, reports and pages do,
 * because monitors add parameters so that no cache answers them, and because other sites add them
 * to links. OPTIONS does if GET does. */
bool ary_route_ignores_query(const struct ary_route *route, enum ary_method method);

enum { ARY_ALLOW_BYTES = 64, ARY_PARAMETERS_BYTES = 160 };

/* Writes the names of the query parameters that ACTION knows, for people to read. */
void ary_route_parameters(const struct ary_action *action, char out[ARY_PARAMETERS_BYTES]);

/* Writes the methods of ROUTE (NULL: those of all routes) as `Allow` lists them. */
void ary_route_allow(const struct ary_route_table *table, const struct ary_route *route,
		     char out[ARY_ALLOW_BYTES]);

/* Whether CALL is for /changes. */
bool ary_route_is_changes(const struct ary_call *call);

#endif
