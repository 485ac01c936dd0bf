/* SPDX-License-Identifier: MIT */
/* Serves the HTML pages, the API description and the other static files that are embedded in the
 * program. */
#ifndef ARY_API_ADMIN_PAGES_H
#define ARY_API_ADMIN_PAGES_H

#include <stddef.h>
#include <stdint.h>

#include "api/message/response.h"

#define ARY_TYPE_HTML "text/html; charset=utf-8"

/* The Content-Security-Policy of pages without a script. Such a page may load only our style sheet
 * and inline images, and no site may show it in a frame. /browse and /docs have a script, so they
 * have their own policies. */
#define ARY_PAGE_POLICY                                                                            \
	"default-src 'none'; style-src 'self'; img-src data:; base-uri 'none'; "                   \
	"form-action 'none'; frame-ancestors 'none'"

/* The default Cache-Control of pages: clients revalidate on each use. */
#define ARY_PAGE_CACHING "no-cache"

/* Adds the headers that all pages have to RESPONSE. CACHING is its Cache-Control. */
void ary_pages_add_headers(struct ary_response *response, const char *caching, bool is_html);

/* A file that is embedded in the program. build-aux/embed generates these structs. */
struct ary_embedded {
	const unsigned char *data; /* without a terminating NUL */
	size_t size;
	uint64_t sum; /* a checksum that changes when the file changes; never 0 */
};

extern const struct ary_embedded ary_openapi_yaml; /* the OpenAPI description */
extern const struct ary_embedded ary_openapi_json; /* the OpenAPI description as JSON */
extern const struct ary_embedded ary_docs_html;	   /* the /docs page, which shows the API */
extern const struct ary_embedded ary_browse_html;  /* a page to view and edit keys */
extern const struct ary_embedded ary_root_html;
extern const struct ary_embedded ary_root_text;
extern const struct ary_embedded ary_style_css; /* for all our pages */
extern const struct ary_embedded ary_module_js; /* the JavaScript client module */

/* The handlers that serve the built-in pages and files; see struct ary_action. */
enum ary_step ary_pages_root(struct ary_api *api, struct ary_call *call);
enum ary_step ary_pages_openapi_yaml(struct ary_api *api, struct ary_call *call);
enum ary_step ary_pages_openapi_json(struct ary_api *api, struct ary_call *call);
enum ary_step ary_pages_docs(struct ary_api *api, struct ary_call *call);
enum ary_step ary_pages_browse(struct ary_api *api, struct ary_call *call);
enum ary_step ary_pages_style(struct ary_api *api, struct ary_call *call);
enum ary_step ary_pages_module(struct ary_api *api, struct ary_call *call);
enum ary_step ary_pages_problem(struct ary_api *api, struct ary_call *call);
enum ary_step ary_pages_problems(struct ary_api *api, struct ary_call *call);

#endif
