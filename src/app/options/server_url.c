/* SPDX-License-Identifier: MIT */
#include "app/options/server_url.h"

#include <curl/curl.h>
#include <stdlib.h>
#include <string.h>

#include "api/message/uri.h"
#include "base/alloc.h"

#define FORM "it is not http://HOST[:PORT][/PATH], https://... or HOST:PORT"

/* Returns PART of URL, owned. NULL if the part is missing or cannot be decoded. */
static char *part_of(CURLU *url, CURLUPart part, unsigned flags)
{
	char *text = NULL;
	char *copy;

	if (curl_url_get(url, part, &text, flags) != CURLUE_OK)
		return NULL;
	copy = ary_strdup(text);
	curl_free(text);
	return copy;
}

static bool is_http(CURLU *url)
{
	char *scheme = part_of(url, CURLUPART_SCHEME, 0);
	bool valid = scheme != NULL &&
		     (strcmp(scheme, "http") == 0 || strcmp(scheme, "https") == 0);

	free(scheme);
	return valid;
}

/* Moves the user name and password out of the parsed URL FROM, and into URL. Returns false if they
 * cannot be decoded. */
static bool extract_credentials(CURLU *from, struct ary_server_url *url)
{
	CURLUcode code;
	char *raw = NULL;

	url->user = part_of(from, CURLUPART_USER, CURLU_URLDECODE);
	url->password = part_of(from, CURLUPART_PASSWORD, CURLU_URLDECODE);
	code = curl_url_get(from, CURLUPART_USER, &raw, 0);
	curl_free(raw);
	if (code == CURLUE_OK && url->user == NULL)
		return false;
	raw = NULL;
	code = curl_url_get(from, CURLUPART_PASSWORD, &raw, 0);
	curl_free(raw);
	if (code == CURLUE_OK && url->password == NULL)
		return false;
	return curl_url_set(from, CURLUPART_USER, NULL, 0) == CURLUE_OK &&
	       curl_url_set(from, CURLUPART_PASSWORD, NULL, 0) == CURLUE_OK;
}

static void drop_slashes(char *text)
{
	size_t size = strlen(text);

	while (size > 0 && text[size - 1] == '/')
		text[--size] = '\0';
}

/* Parses an address without a scheme. HOST:PORT means http, and a port alone means 127.0.0.1, as
 * for --listen. A host alone is refused, because its port could be 80, as in a browser, or 8080. */
static bool set_short_url(CURLU *from, const char *text)
{
	bool is_port = text[0] == ':' || text[strspn(text, "0123456789")] == '\0';
	struct ary_buf url = {.size = 0};
	char *port = NULL;
	bool set;

	set = ary_buf_printf(&url, "http://%s%s%s%c", is_port ? "127.0.0.1" : "",
			     is_port && text[0] != ':' ? ":" : "", text, '\0') &&
	      curl_url_set(from, CURLUPART_URL, (const char *)url.data, CURLU_PATH_AS_IS) ==
		      CURLUE_OK &&
	      curl_url_get(from, CURLUPART_PORT, &port, 0) == CURLUE_OK;
	curl_free(port);
	ary_buf_release(&url);
	return set;
}

static bool set_url(CURLU *from, const char *text)
{
	if (strstr(text, "://") == NULL)
		return set_short_url(from, text);
	return curl_url_set(from, CURLUPART_URL, text, CURLU_PATH_AS_IS) == CURLUE_OK &&
	       is_http(from);
}

static enum ary_status parse_parts(CURLU *from, const char *text, struct ary_server_url *url,
				   struct ary_error *err)
{
	/* The paths of requests are appended to the base, and a question mark would make them part
	 * of its query. */
	if (strpbrk(text, "?#") != NULL)
		return ary_fail(err, ARY_INVALID, "it has a '?' or a '#'");
	if (!set_url(from, text))
		return ary_fail(err, ARY_INVALID, "%s", FORM);
	if (!extract_credentials(from, url))
		return ary_fail(err, ARY_INVALID, "its user or password cannot be decoded");
	url->base = part_of(from, CURLUPART_URL, 0);
	if (url->base == NULL)
		return ary_fail(err, ARY_INVALID, "%s", FORM);
	drop_slashes(url->base);
	return ARY_OK;
}

enum ary_status ary_server_url_parse(const char *text, struct ary_server_url *out,
				     struct ary_error *err)
{
	struct ary_server_url url = {.base = NULL};
	CURLU *parser = curl_url();
	enum ary_status status;

	if (parser == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for an address");
	status = parse_parts(parser, text, &url, err);
	curl_url_cleanup(parser);
	if (status == ARY_OK)
		*out = url;
	else
		ary_server_url_release(&url);
	return status;
}

void ary_server_url_release(struct ary_server_url *url)
{
	free(url->base);
	free(url->user);
	free(url->password);
	*url = (struct ary_server_url){.base = NULL};
}

void ary_server_url_copy_credentials(const struct ary_server_url *from, struct ary_server_url *to)
{
	if (!to->has_default_token && (to->user != NULL || to->password != NULL))
		return;
	free(to->user);
	free(to->password);
	to->user = from->user != NULL ? ary_strdup(from->user) : NULL;
	to->password = from->password != NULL ? ary_strdup(from->password) : NULL;
	to->has_default_token = from->has_default_token;
}

void ary_server_url_default_token(struct ary_server_url *url, const char *token)
{
	if (token == NULL || (url->password != NULL && *url->password != '\0'))
		return;
	/* Basic authentication needs a user name, which the server ignores. */
	if (url->user == NULL)
		url->user = ary_strdup("token");
	free(url->password);
	url->password = ary_strdup(token);
	url->has_default_token = true;
}

enum ary_status ary_server_url_key_path(struct ary_bytes key, struct ary_buf *out,
					struct ary_error *err)
{
	out->size = 0;
	if (ary_path_put_key(key, false, out) && ary_buf_append_nul(out))
		return ARY_OK;
	return ary_fail(err, ARY_NO_MEMORY, "no memory for the path of a key");
}
