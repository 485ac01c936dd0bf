/* SPDX-License-Identifier: MIT */
#include "app/client/endpoint.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "app/options/client_token.h"
#include "app/options/secret_file.h"
#include "base/alloc.h"
#include "env/input.h"

/* Removes the first address of LIST, and returns it. */
static struct ary_server_url take_first(struct ary_server_list *list)
{
	struct ary_server_url first = list->urls[0];

	list->count--;
	memmove(list->urls, list->urls + 1, list->count * sizeof(*list->urls));
	return first;
}

enum ary_status ary_endpoint_open(const struct ary_config *config, const char *url,
				  uint64_t timeout_ms, struct ary_endpoint *out,
				  struct ary_error *err)
{
	enum ary_status status;

	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		return ary_fail(err, ARY_NO_MEMORY, "cannot prepare an HTTP request");
	*out = (struct ary_endpoint){.timeout_ms = timeout_ms, .config = config};
	status = ary_server_list_parse(url, &out->others, err);
	if (status != ARY_OK) {
		curl_global_cleanup();
		return status;
	}
	for (size_t i = 0; i < out->others.count; i++)
		ary_server_url_default_token(&out->others.urls[i], config->token);
	out->url = take_first(&out->others);
	return ARY_OK;
}

void ary_endpoint_close(struct ary_endpoint *server)
{
	ary_server_url_release(&server->url);
	ary_server_list_release(&server->others);
	curl_global_cleanup();
}

static struct ary_server_url copy_url(const struct ary_server_url *url)
{
	struct ary_server_url copy = {.base = ary_strdup(url->base)};

	ary_server_url_copy_credentials(url, &copy);
	return copy;
}

enum ary_status ary_endpoint_copy(const struct ary_endpoint *server, struct ary_endpoint *out,
				  struct ary_error *err)
{
	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		return ary_fail(err, ARY_NO_MEMORY, "cannot prepare an HTTP request");
	*out = *server;
	out->url = copy_url(&server->url);
	out->timed_out = NULL;
	/* ary_endpoint_advance needs room for one more. */
	out->others.urls = ary_alloc((server->others.count + 1) * sizeof(*out->others.urls));
	for (size_t i = 0; i < server->others.count; i++)
		out->others.urls[i] = copy_url(&server->others.urls[i]);
	return ARY_OK;
}

void ary_endpoint_add(struct ary_endpoint *server, const char *base)
{
	struct ary_server_list *others = &server->others;
	/* ary_endpoint_advance needs room for one more. */
	struct ary_server_url *urls = ary_alloc((others->count + 2) * sizeof(*urls));

	memcpy(urls, others->urls, others->count * sizeof(*urls));
	free(others->urls);
	others->urls = urls;
	urls[others->count] = (struct ary_server_url){.base = ary_strdup(base)};
	ary_server_url_copy_credentials(&server->url, &urls[others->count++]);
}

void ary_endpoint_advance(struct ary_endpoint *server)
{
	/* The array has room: ary_endpoint_open has taken `url` out of it. */
	server->others.urls[server->others.count++] = server->url;
	server->url = take_first(&server->others);
}

void ary_endpoint_drop(struct ary_endpoint *server)
{
	if (server->timed_out == server->url.base)
		server->timed_out = NULL;
	ary_server_url_release(&server->url);
	server->url = take_first(&server->others);
}

void ary_endpoint_note_failure(const struct ary_endpoint *server, unsigned http_status,
			       const struct ary_error *err, struct ary_endpoint_failures *failures)
{
	const char *other = server->url.base;
	size_t size = strlen(failures->others);

	if (failures->count == 0 || (http_status != 0 && !failures->has_reply)) {
		other = failures->best_base;
		failures->best = *err;
		failures->best_base = server->url.base;
		failures->has_reply = http_status != 0;
	}
	if (failures->count++ > 0)
		snprintf(failures->others + size, sizeof(failures->others) - size, " %s", other);
}

enum ary_status ary_endpoint_sum_up(const struct ary_endpoint_failures *failures,
				    struct ary_error *err)
{
	*err = failures->best;
	if (failures->count == 1)
		return err->status;
	return ary_fail(err, err->status, "%s; also failed:%s", failures->best.text,
			failures->others);
}

static bool is_utf16_file(const char *path)
{
	struct ary_input *input;
	uint8_t start[2];
	uint64_t bytes;
	size_t got = 0;

	if (!ary_input_repeatable(path, &bytes) || ary_input_open(path, &input, NULL) != ARY_OK)
		return false;
	enum ary_status status = ary_input_read(input, start, sizeof(start), &got, NULL);
	ary_input_close(input);
	return status == ARY_OK && ary_bytes_are_utf16((struct ary_bytes){start, got});
}

enum ary_status ary_endpoint_check_tls_files(const struct ary_config *config, struct ary_error *err)
{
	const char *const paths[] = {config->tls_ca, config->client_cert, config->client_key};

	for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
		if (is_utf16_file(paths[i]))
			return ary_fail(err, ARY_INVALID, "%.100s is UTF-16; " ARY_UTF16_HINT,
					paths[i]);
	enum ary_status status = ary_secret_file_check("--client-cert", config->client_cert, err);
	return status == ARY_OK ? ary_secret_file_check("--client-key", config->client_key, err)
				: status;
}

static bool put_variables(const struct ary_config *config, const char *token, struct ary_buf *text)
{
	const char *const variables[ARY_ENDPOINT_VARIABLES][2] = {
		{"SERVER", config->running_server},
		/* The token itself, because its file may be a pipe that has been read. */
		{"TOKEN", token},
		{"TOKEN_FILE", ""},
		{"TLS_CA", config->tls_ca},
		{"CLIENT_CERT", config->client_cert},
		{"CLIENT_KEY", config->client_key},
	};

	for (size_t i = 0; i < ARY_ENDPOINT_VARIABLES; i++)
		if (!ary_buf_printf(text, "ARYAVARTH_%s=%s%c", variables[i][0], variables[i][1],
				    '\0'))
			return false;
	return true;
}

bool ary_endpoint_put_variables(const struct ary_config *config, struct ary_buf *text)
{
	char *token = ary_strdup(config->token != NULL ? config->token : "");

	ary_client_token_reload(config->token_file, &token);
	bool fits = put_variables(config, token, text);
	free(token);
	return fits;
}
