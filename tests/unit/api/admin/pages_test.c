/* SPDX-License-Identifier: MIT */
/* Promise: the server explains itself: text for curl, pages for browsers that load nothing but
 * their style, the contract it was built with, and every problem. */
/* Tier: asan */
#include <stdio.h>
#include <string.h>

#include "api/admin/pages.h"
#include "api/message/problem.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"

static void get_root(struct api_fixture *fixture, struct api_request *request, const char *accept)
{
	api_request_init(request, "GET", "/");
	if (accept != NULL)
		api_request_header(request, "Accept", accept);
	assert_int_equal(api_request_send(fixture, request), 200);
	assert_string_equal(api_request_field(request, "Link"),
			    "</openapi.json>; rel=\"service-desc\", </docs>; rel=\"service-doc\"");
	assert_string_equal(api_request_field(request, "Vary"), "Accept");
}

static bool body_has(const struct api_request *request, const char *text)
{
	const struct ary_bytes body = request->call.response.body;
	size_t size = strlen(text);

	for (size_t i = 0; i + size <= body.size; i++)
		if (memcmp(body.data + i, text, size) == 0)
			return true;
	return false;
}

TEST(root_page_is_plain_text_usage_for_a_non_browser)
{
	struct api_request request;

	get_root(*state, &request, "*/*");
	assert_string_equal(api_request_field(&request, "Content-Type"),
			    "text/plain; charset=utf-8");
	assert_true(body_has(&request, "curl -X PUT --data-binary"));
	assert_true(body_has(&request, "/keys/"));
	api_request_release(&request);
	get_root(*state, &request, NULL);
	assert_string_equal(api_request_field(&request, "Content-Type"),
			    "text/plain; charset=utf-8");
	api_request_release(&request);
}

/* What a page may load is our style sheet. */
static void expect_page(const struct api_request *request)
{
	assert_string_equal(api_request_field(request, "Content-Type"), "text/html; charset=utf-8");
	assert_non_null(strstr(api_request_field(request, "Content-Security-Policy"),
			       "default-src 'none'; style-src 'self'"));
	assert_true(body_has(request, "<!doctype html>"));
	assert_true(body_has(request, "style.css\""));
	assert_false(body_has(request, "<script"));
	assert_false(body_has(request, "src="));
	assert_false(body_has(request, "style="));
}

TEST(root_page_for_a_browser_is_html_without_scripts)
{
	struct api_request request;

	get_root(*state, &request, "text/html,application/xhtml+xml,*/*;q=0.8");
	expect_page(&request);
	assert_true(body_has(&request, "href=\"docs\""));
	api_request_release(&request);
}

static void get(struct api_fixture *fixture, struct api_request *request, const char *target,
		const char *accept)
{
	api_request_init(request, "GET", target);
	if (accept != NULL)
		api_request_header(request, "Accept", accept);
	assert_int_equal(api_request_send(fixture, request), 200);
}

TEST(static_routes_serve_the_embedded_files)
{
	static const struct {
		const char *target;
		const char *type;
		const struct ary_embedded *file;
		const char *part;
	} rows[] = {
		{"/openapi.yaml", "application/yaml", &ary_openapi_yaml, "openapi: 3.1.0"},
		{"/openapi.json", "application/json", &ary_openapi_json, "\"3.1.0\""},
		{"/docs", "text/html; charset=utf-8", &ary_docs_html, "id=\"putKey\""},
		{"/style.css", "text/css; charset=utf-8", &ary_style_css, "color-scheme"},
		{"/aryavarth.js", "text/javascript; charset=utf-8", &ary_module_js, "export"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct ary_bytes whole = {rows[i].file->data, rows[i].file->size};
		struct api_request request;

		get(*state, &request, rows[i].target, NULL);
		assert_string_equal(api_request_field(&request, "Content-Type"), rows[i].type);
		assert_true(ary_bytes_equal(request.call.response.body, whole));
		assert_true(body_has(&request, rows[i].part));
		api_request_release(&request);
	}
}

/* These pages have their script inside, and the policy names it by its digest. tests/clients/browse
 * shows that a browser agrees. */
static void expect_own_script(struct api_fixture *fixture, const char *target, const char *style)
{
	struct api_request request;
	const char *policy;

	get(fixture, &request, target, NULL);
	policy = api_request_field(&request, "Content-Security-Policy");
	assert_non_null(strstr(policy, "default-src 'none'; connect-src 'self'; "));
	assert_non_null(strstr(policy, style));
	assert_non_null(strstr(policy, "; script-src 'sha256-"));
	assert_null(strstr(policy, "unsafe"));
	assert_true(body_has(&request, "<!doctype html>"));
	assert_false(body_has(&request, "src="));
	assert_false(body_has(&request, "innerHTML"));
	api_request_release(&request);
}

TEST(csp_of_the_console_and_docs_allows_only_their_own_script)
{
	expect_own_script(*state, "/browse", "; style-src 'sha256-");
	expect_own_script(*state, "/docs", "; style-src 'self'; ");
}

/* A 304 has the size that a 200 has, for its Content-Length. */
static unsigned ask_when(struct api_fixture *fixture, const char *target, const char *name,
			 const char *value, size_t size)
{
	struct api_request request;
	unsigned status;

	api_request_init(&request, "GET", target);
	api_request_header(&request, name, value);
	status = api_request_send(fixture, &request);
	if (status == 304)
		assert_string_equal(api_request_field(&request, "ETag"), value);
	if (status == 304 || status == 200)
		assert_int_equal(request.call.response.body.size, size);
	if (status == 400)
		api_request_expect_problem(&request, "bad-condition");
	if (status == 412)
		api_request_expect_problem(&request, "precondition-failed");
	api_request_release(&request);
	return status;
}

TEST(static_files_honor_etag_preconditions)
{
	static const char *const targets[] = {"/",	 "/openapi.json", "/openapi.yaml", "/docs",
					      "/browse", "/style.css",	  "/aryavarth.js"};

	for (size_t i = 0; i < sizeof(targets) / sizeof(targets[0]); i++) {
		struct api_request request;
		char etag[64];
		size_t size;

		get(*state, &request, targets[i], NULL);
		size = request.call.response.body.size;
		(void)snprintf(etag, sizeof(etag), "%s", api_request_field(&request, "ETag"));
		api_request_release(&request);
		assert_int_equal(ask_when(*state, targets[i], "If-None-Match", etag, size), 304);
		assert_int_equal(ask_when(*state, targets[i], "If-None-Match", "\"1\"", size), 200);
		assert_int_equal(ask_when(*state, targets[i], "If-Match", etag, size), 200);
		assert_int_equal(ask_when(*state, targets[i], "If-Match", "\"1\"", size), 412);
		assert_int_equal(ask_when(*state, targets[i], "If-None-Match", "1", size), 400);
	}
}

/* A page of any origin can import the module, and load it from the browser's copy. The fixture has
 * no --cors-origin. */
TEST(any_origin_may_import_the_javascript_module)
{
	struct api_request request;
	char etag[64] = "\"1\"";
	const char *origins;

	for (unsigned status = 200; status <= 304; status += 104) {
		api_request_init(&request, "GET", "/aryavarth.js");
		api_request_header(&request, "Origin", "https://app.example");
		api_request_header(&request, "If-None-Match", etag);
		assert_int_equal(api_request_send(*state, &request), status);
		origins = api_request_field(&request, "Access-Control-Allow-Origin");
		assert_string_equal(origins, "*");
		assert_string_equal(api_request_field(&request, "Cache-Control"),
				    "max-age=60, stale-while-revalidate=31536000");
		(void)snprintf(etag, sizeof(etag), "%s", api_request_field(&request, "ETag"));
		api_request_release(&request);
	}
	api_request_init(&request, "GET", "/style.css");
	api_request_header(&request, "Origin", "https://app.example");
	assert_int_equal(api_request_send(*state, &request), 200);
	assert_null(api_request_field(&request, "Access-Control-Allow-Origin"));
	api_request_release(&request);
}

TEST(html_and_text_forms_of_the_root_page_have_different_etags)
{
	struct api_request text, page;

	get_root(*state, &text, NULL);
	get_root(*state, &page, "text/html");
	assert_string_not_equal(api_request_field(&text, "ETag"), api_request_field(&page, "ETag"));
	api_request_release(&text);
	api_request_release(&page);
}

TEST(error_type_page_is_text_html_or_json_by_the_accept_header)
{
	struct api_request request;

	get(*state, &request, "/problems/bad-target", NULL);
	assert_string_equal(api_request_field(&request, "Content-Type"),
			    "text/plain; charset=utf-8");
	assert_true(body_has(&request, "Remedy: Percent-encode"));
	api_request_release(&request);
	get(*state, &request, "/problems/bad-target", "text/html,*/*;q=0.8");
	expect_page(&request);
	assert_true(body_has(&request, "<code>bad-target</code>, status 400"));
	api_request_release(&request);
	get(*state, &request, "/problems/overloaded", "application/json");
	assert_string_equal(api_request_field(&request, "Content-Type"), "application/json");
	assert_true(body_has(&request, "\"type\":\"/problems/overloaded\""));
	assert_true(body_has(&request, "\"retry_after_seconds\":1"));
	api_request_release(&request);
}

static void expect_every_problem(const struct api_request *request)
{
	char link[96];

	for (unsigned kind = 0; kind < ARY_PROBLEM_COUNT; kind++) {
		(void)snprintf(link, sizeof(link), "problems/%s",
			       ary_problem((enum ary_problem_kind)kind)->slug);
		assert_true(body_has(request, link));
	}
	assert_string_equal(api_request_field(request, "Vary"), "Accept");
}

TEST(get_problems_lists_every_error_type_as_text_html_and_json)
{
	static const char *const accepts[] = {NULL, "text/html", "application/json"};

	for (size_t i = 0; i < sizeof(accepts) / sizeof(accepts[0]); i++) {
		struct api_request request;

		get(*state, &request, "/problems", accepts[i]);
		expect_every_problem(&request);
		api_request_release(&request);
	}
}

static int setup(void **state)
{
	static struct api_fixture fixture;

	api_fixture_create(&fixture, NULL);
	*state = &fixture;
	return 0;
}

static int teardown(void **state)
{
	api_fixture_destroy(*state);
	return 0;
}

GROUP(setup, teardown);
