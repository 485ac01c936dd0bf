/* SPDX-License-Identifier: MIT */
/* Serves embedded files, with ETags, a Content-Security-Policy, and the server's URL filled in. */
#include "api/message/context.h"

#include <string.h>

#include "api/admin/pages.h"
#include "api/message/conditional.h"
#include "api/message/host.h"
#include "api/message/negotiate.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "base/base64.h"
#include "base/check.h"
#include "base/hash.h"

void ary_pages_add_headers(struct ary_response *response, const char *caching, bool is_html)
{
	ary_response_constant(response, "Cache-Control", caching);
	if (is_html)
		ary_response_constant(response, "Content-Security-Policy", ARY_PAGE_POLICY);
}

/* Appends the SHA-256 of the text between BEGIN and END in FILE, as a hash source for a
 * Content-Security-Policy. */
static bool append_digest(const struct ary_embedded *file, const char *begin, const char *end,
			  struct ary_buf *out)
{
	const uint8_t *from = memmem(file->data, file->size, begin, strlen(begin));
	uint8_t digest[ARY_SHA256_BYTES];
	uint8_t text[4 * (ARY_SHA256_BYTES + 2) / 3];
	const uint8_t *to;

	ARY_CHECK(from != NULL);
	from += strlen(begin);
	to = memmem(from, file->size - (size_t)(from - file->data), end, strlen(end));
	ARY_CHECK(to != NULL);
	ary_sha256((struct ary_bytes){from, (size_t)(to - from)}, digest);
	ary_base64_encode((struct ary_bytes){digest, sizeof(digest)}, text);
	return ary_buf_printf(out, "'sha256-%.*s'", (int)ary_base64_size(sizeof(digest)),
			      (const char *)text);
}

static bool has_script(const struct ary_embedded *file)
{
	return file == &ary_browse_html || file == &ary_docs_html;
}

/* Adds the Content-Security-Policy of a page with a script. The page may connect only to this
 * server, and run only its own script. So a key or value cannot run as script (XSS), even if it
 * gets into the page as markup. /browse also has an inline style sheet. */
static void add_script_policy(struct ary_response *response, const struct ary_embedded *file)
{
	struct ary_buf *text = &response->text;
	bool fits;

	ary_response_begin_field(response, "Content-Security-Policy");
	fits = ary_buf_append(text,
			      ary_bytes_of("default-src 'none'; connect-src 'self'; img-src data: "
					   "blob:; media-src blob:; base-uri 'none'; form-action "
					   "'none'; frame-ancestors 'none'; style-src "));
	if (file == &ary_browse_html)
		fits = fits && append_digest(file, "<style>", "</style>", text);
	else
		fits = fits && ary_buf_append(text, ary_bytes_of("'self'"));
	fits = fits && ary_buf_append(text, ary_bytes_of("; script-src ")) &&
	       append_digest(file, "<script type=\"module\">", "</script>", text);
	ary_response_end_field(response, fits);
}

/* An embedded file, with an optional text substitution for one client. */
struct page {
	const struct ary_embedded *file;
	const char *type;
	const char *caching;	    /* Cache-Control; NULL: ARY_PAGE_CACHING */
	const char *placeholder;    /* the text in the file to replace */
	struct ary_buf replacement; /* replaces `placeholder`; empty: the file is sent unchanged */
};

/* Returns the ETag of PAGE: the file's checksum, combined with that of `replacement`. */
static uint64_t etag_of(const struct page *page)
{
	return page->file->sum ^
	       (uint64_t)ary_crc32c(page->replacement.data, page->replacement.size) << 32;
}

/* Appends the file with each `placeholder` replaced. Returns false if out of memory. */
static bool write_page(const struct page *page, struct ary_buf *out)
{
	const struct ary_bytes placeholder = ary_bytes_of(page->placeholder);
	struct ary_bytes rest = {page->file->data, page->file->size};
	const uint8_t *at;
	bool written = true;

	while (written &&
	       (at = memmem(rest.data, rest.size, placeholder.data, placeholder.size)) != NULL) {
		size_t before = (size_t)(at - rest.data);

		written = ary_buf_append(out, (struct ary_bytes){rest.data, before}) &&
			  ary_buf_append(out, ary_buf_view(&page->replacement));
		rest = (struct ary_bytes){at + placeholder.size,
					  rest.size - before - placeholder.size};
	}
	return written && ary_buf_append(out, rest);
}

static const char *caching_of(const struct page *page)
{
	return page->caching != NULL ? page->caching : ARY_PAGE_CACHING;
}

static void respond(struct ary_response *response, const struct page *page)
{
	struct ary_bytes body = {page->file->data, page->file->size};
	struct ary_buf written = {0};
	bool fits;

	if (page->replacement.size == 0) {
		ary_respond_literal(response, 200, page->type, body);
	} else {
		fits = write_page(page, &written);
		ary_respond_owned(response, 200, page->type, &written);
		response->incomplete = response->incomplete || !fits;
	}
	ary_pages_add_headers(response, caching_of(page),
			      strcmp(page->type, ARY_TYPE_HTML) == 0 && !has_script(page->file));
	if (has_script(page->file))
		add_script_policy(response, page->file);
}

/* Turns RESPONSE into a 304. The body stays although it is not sent: the Content-Length of a 304
 * must be that of the 200 (RFC 9110 section 8.6), and the HTTP library always sends one. */
static void make_not_modified(struct ary_response *response, const struct page *page)
{
	response->status = 304;
	response->field_count = 0;
	ary_response_constant(response, "Cache-Control", caching_of(page));
}

/* Responds with PAGE or a 304, as the preconditions of CALL require. Returns false if it responded
 * with an error. */
static bool respond_conditional(struct ary_call *call, const struct page *page)
{
	enum ary_verdict verdict;

	if (ary_conditional_check(call) != ARY_STEP_GO_ON)
		return false;
	verdict = ary_conditional_evaluate(call, etag_of(page), 0, 0);
	if (verdict == ARY_VERDICT_FAILED) {
		(void)ary_problem_respond(call, ARY_PROBLEM_PRECONDITION_FAILED, "%s", "");
		return false;
	}
	respond(&call->response, page);
	if (verdict == ARY_VERDICT_NOT_MODIFIED)
		make_not_modified(&call->response, page);
	ary_response_add_etag(&call->response, etag_of(page));
	return true;
}

/* Responds with PAGE as respond_conditional does, then frees PAGE's `replacement` text. The caller
 * passes false for FITS if memory ran out while it built `replacement`. */
static bool respond_and_release(struct ary_call *call, struct page *page, bool fits)
{
	bool served = false;

	if (fits)
		served = respond_conditional(call, page);
	else
		(void)ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	ary_buf_release(&page->replacement);
	return served;
}

/* Responds with FILE, whose Content-Type is TYPE, or with a 304. Replaces the placeholder URL in
 * the file's examples by the URL that the client used. Returns false if it responded with an
 * error. */
static bool serve_with_url(const struct ary_api *api, struct ary_call *call,
			   const struct ary_embedded *file, const char *type)
{
	struct page page = {.file = file, .type = type, .placeholder = "http://HOST"};

	return respond_and_release(call, &page,
				   ary_forwarded_append_url(call, api->options.is_encrypted,
							    &page.replacement));
}

/* Responds with FILE, an API description whose Content-Type is TYPE. PLACEHOLDER is the text in
 * FILE that gives the server's URL; it ends with "/". Behind a reverse proxy, that "/" is replaced
 * by the prefix from X-Forwarded-Prefix. */
static enum ary_step serve_description(struct ary_call *call, const struct ary_embedded *file,
				       const char *type, const char *placeholder)
{
	struct ary_bytes prefix = ary_forwarded_prefix(call);
	struct page page = {.file = file, .type = type, .placeholder = placeholder};
	struct ary_bytes start = ary_bytes_of(placeholder);

	start.size--;
	(void)respond_and_release(call, &page,
				  prefix.size == 0 || (ary_buf_append(&page.replacement, start) &&
						       ary_buf_append(&page.replacement, prefix)));
	return ARY_STEP_RESPOND;
}

enum ary_step ary_pages_root(struct ary_api *api, struct ary_call *call)
{
	struct ary_bytes prefix = ary_forwarded_prefix(call);
	const char *at = (const char *)prefix.data;
	bool as_html = ary_accept_html(call);

	if (!serve_with_url(api, call, as_html ? &ary_root_html : &ary_root_text,
			    as_html ? ARY_TYPE_HTML : ARY_TYPE_TEXT))
		return ARY_STEP_RESPOND;
	if (call->response.status == 200)
		ary_response_field(&call->response, "Link",
				   "<%.*s/openapi.json>; rel=\"service-desc\", <%.*s/docs>; "
				   "rel=\"service-doc\"",
				   (int)prefix.size, at, (int)prefix.size, at);
	ary_response_constant(&call->response, "Vary", "Accept");
	return ARY_STEP_RESPOND;
}

enum ary_step ary_pages_openapi_yaml(struct ary_api *api, struct ary_call *call)
{
	(void)api;
	return serve_description(call, &ary_openapi_yaml, "application/yaml", "- url: /");
}

enum ary_step ary_pages_openapi_json(struct ary_api *api, struct ary_call *call)
{
	(void)api;
	return serve_description(call, &ary_openapi_json, ARY_TYPE_JSON, "\"url\":\"/");
}

enum ary_step ary_pages_docs(struct ary_api *api, struct ary_call *call)
{
	(void)serve_with_url(api, call, &ary_docs_html, ARY_TYPE_HTML);
	return ARY_STEP_RESPOND;
}

enum ary_step ary_pages_browse(struct ary_api *api, struct ary_call *call)
{
	const struct page page = {.file = &ary_browse_html, .type = ARY_TYPE_HTML};

	(void)api;
	(void)respond_conditional(call, &page);
	return ARY_STEP_RESPOND;
}

enum ary_step ary_pages_style(struct ary_api *api, struct ary_call *call)
{
	const struct page page = {.file = &ary_style_css, .type = "text/css; charset=utf-8"};

	(void)api;
	(void)respond_conditional(call, &page);
	return ARY_STEP_RESPOND;
}

/* Serves the JavaScript client module with stale-while-revalidate: a browser may use its cached
 * copy while it fetches a new one. So a page that imports the module also loads while the server is
 * down. */
enum ary_step ary_pages_module(struct ary_api *api, struct ary_call *call)
{
	const struct page page = {.file = &ary_module_js,
				  .type = "text/javascript; charset=utf-8",
				  .caching = "max-age=60, stale-while-revalidate=31536000"};

	(void)api;
	(void)respond_conditional(call, &page);
	return ARY_STEP_RESPOND;
}
