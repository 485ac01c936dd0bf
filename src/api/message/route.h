/* SPDX-License-Identifier: MIT */
/* The types of the route table, and look-ups in it. The table itself is api/routes.c. */
#ifndef ARY_API_MESSAGE_ROUTE_H
#define ARY_API_MESSAGE_ROUTE_H

#include "api/api.h"
#include "api/message/permission.h"

#define ARY_KEYS_PATH "/keys/"
#define ARY_KEYS_BASE64_PATH "/keys-b64/"
#define ARY_CHANGES_PATH "/changes"

/* An action: the handlers and requirements for one method of one route. */
struct ary_action {
	/* Alternative actions, each selected by a query parameter (its `selector`). The first match
	 * replaces this action. A row without a `selector` ends the array. NULL: none. */
	const struct ary_action *variants;
	/* Required with `variants`. Checks the query before a variant is selected, and so before
	 * authorization. May change the key of CALL. Returns GO_ON or RESPOND. */
	enum ary_step (*check_selectors)(struct ary_call *call);
	/* The query parameter that selects this action, if it is a row in another's `variants`.
	 * For any other action: without this parameter, the route lacks the method. */
	const char *selector;
	bool selector_is_flag; /* the `selector` parameter must be true, not only present */

	/* the permission that the caller needs on the keys in `scope` */
	enum ary_permission permission;
	enum ary_scope scope;
	bool takes_body;
	bool is_read_post;	 /* a POST that only reads; see ary_call_is_read */
	uint64_t body_bytes_max; /* body size limit; 0: the limit for values */
	bool reads_first;	 /* `begin` reads, so a cluster does a ReadIndex first */
	/* Parameters are not checked. Health probes, statistics and HTML pages set this, because
	 * monitors add cache busters, and other sites add parameters to links. */
	bool ignores_query;
	const char *const *parameters; /* accepted query parameters, NULL-terminated; or NULL */
	/* Optional. Checks the request line and headers before the body is read. Returns GO_ON or
	 * RESPOND. */
	enum ary_step (*check)(struct ary_api *api, struct ary_call *call);
	/* Consumes the body of a call that `is_streamed`; see ary_api_take. */
	enum ary_step (*take)(struct ary_api *api, struct ary_call *call, struct ary_bytes *data);
	/* These store or proxy one chunk of a long body; see ary_api_begin_chunk and
	 * ary_api_finish_chunk. They are needed only if the call's `chunk_bytes` may be set. */
	enum ary_step (*begin_chunk)(struct ary_api *api, struct ary_call *call);
	enum ary_step (*finish_chunk)(struct ary_call *call);
	/* The handler; runs when the body is complete. Returns RESPOND, PARK or HIJACK. */
	enum ary_step (*begin)(struct ary_api *api, struct ary_call *call);
	/* These two are needed only if `begin` may return PARK, which suspends the call. `launch`
	 * then starts the work that the call waits for, and `finish` runs once the call is woken.
	 * If `finish` sets no response status, the call is suspended again. The work of a
	 * write must not use the request's headers or socket (ary_api_may_abort). */
	void (*launch)(struct ary_api *api, struct ary_call *call);
	void (*finish)(struct ary_api *api, struct ary_call *call);
};

struct ary_route {
	const char *path;
	bool has_suffix;	/* `path` is a prefix, and at least one byte must follow */
	bool has_key;		/* what follows `path` is a key */
	bool is_base64;		/* the key is in base64url */
	bool needs_store;	/* 503 until the store is open */
	bool allows_any_origin; /* CORS: pages of every origin may read the response */
	bool is_probe;		/* health probe: answered even above the connection limit */
	bool sheds_reads;	/* reads may get 503 in an overload (api/rate/shed.h) */
	/* Indexed by method. The GET action also serves HEAD. OPTIONS needs no entry, because every
	 * route supports it. */
	struct ary_action actions[ARY_METHOD_COUNT];
};

struct ary_route_table {
	const struct ary_route *routes; /* the first route that matches a path wins */
	size_t count;
	struct ary_action options; /* serves OPTIONS of every route, and of the target `*` */
};

/* The method called NAME, or ARY_METHOD_COUNT. */
enum ary_method ary_method_parse(struct ary_bytes name);

/* The name of METHOD, or "other" for ARY_METHOD_COUNT. */
const char *ary_method_name(enum ary_method method);

/* Routes are numbered from 0 to ary_route_count() - 1. Number 0 stands for no route (NULL). */
size_t ary_route_count(const struct ary_route_table *table);
size_t ary_route_number(const struct ary_route_table *table, const struct ary_route *route);
const struct ary_route *ary_route_at(const struct ary_route_table *table, size_t number);

/* Returns the route of the decoded PATH, or NULL. *SUFFIX_OUT is the rest of PATH after the route's
 * own path, and may be empty. */
const struct ary_route *ary_route_find(const struct ary_route_table *table, struct ary_bytes path,
				       struct ary_bytes *suffix_out);

/* Returns the action for METHOD on ROUTE, or NULL if there is none. A NULL ROUTE stands for the
 * request target `*`. The result is always NULL for OPTIONS, because the route table has one action
 * for OPTIONS on all routes. */
const struct ary_action *ary_route_action(const struct ary_route *route, enum ary_method method);

/* Looks up the query parameter NAME (still percent-encoded) in the `parameters` of ACTION. Returns
 * the matching string of that list, or NULL if ACTION does not accept NAME. */
const char *ary_action_parameter(const struct ary_action *action, struct ary_bytes name);

/* Looks up the query parameter NAME (still encoded) for METHOD on ROUTE (NULL: the target `*`).
 * Returns the table's copy of the name, or NULL. OPTIONS accepts the parameters of all other
 * methods, because a preflight has the URL of the real request. */
const char *ary_route_parameter(const struct ary_route *route, enum ary_method method,
				struct ary_bytes name);

enum { ARY_ALLOW_BYTES = 64, ARY_PARAMETERS_BYTES = 160 };

/* Writes the query parameters that ACTION accepts as a comma-separated list, for error messages. */
void ary_route_parameters(const struct ary_action *action, char out[ARY_PARAMETERS_BYTES]);

/* Writes the value of the Allow header to OUT: the methods of ROUTE, or of all routes if ROUTE is
 * NULL. */
void ary_route_allow(const struct ary_route_table *table, const struct ary_route *route,
		     char out[ARY_ALLOW_BYTES]);

/* Whether CALL is for /changes. */
bool ary_route_is_changes(const struct ary_call *call);

#endif
