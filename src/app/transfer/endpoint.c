/* SPDX-License-Identifier: MIT */
#include "app/transfer/endpoint.h"

#include <curl/curl.h>
#include <stdlib.h>

#include "app/options/client_token.h"
#include "app/options/secret_file.h"
#include "app/transfer/health.h"
#include "base/alloc.h"
#include "base/check.h"
#include "env/input.h"
#include "http/upstream/dial.h"

enum ary_status ary_endpoint_open(const struct ary_config *config, const char *url,
				  uint64_t timeout_ms, struct ary_endpoint *out,
				  struct ary_error *err)
{
	enum ary_status status;

	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		return ary_fail(err, ARY_NO_MEMORY, "cannot prepare an HTTP request");
	*out = (struct ary_endpoint){.timeout_ms = timeout_ms, .config = config};
	status = ary_address_set_parse(url, &out->addresses, err);
	if (status != ARY_OK) {
		curl_global_cleanup();
		return status;
	}
	for (size_t i = 0; i < out->addresses.count; i++)
		ary_server_url_default_token(&out->addresses.urls[i], config->token);
	out->url = out->addresses.urls[0];
	return ARY_OK;
}

void ary_endpoint_close(struct ary_endpoint *server)
{
	ary_address_set_release(&server->addresses);
	curl_global_cleanup();
}

void ary_endpoint_prefetch(const struct ary_endpoint *server, bool (*should_stop)(void *context),
			   void *context)
{
	char reason[CURL_ERROR_SIZE];

	for (size_t i = server->addresses.count; i-- > 0;) {
		const struct ary_dial_request request = {
			.url = server->addresses.urls[i].base,
			.is_direct = server->direct,
			.connect_ms = i == 0 ? ARY_RESOLVER_LOOKUP_MS : 0,
			.should_stop = should_stop,
			.context = context,
			.reason = reason,
		};

		ary_dial_prefetch(&request);
	}
}

static size_t current_index(const struct ary_endpoint *server)
{
	return ary_address_set_find(&server->addresses, server->url.base);
}

enum ary_status ary_endpoint_copy(const struct ary_endpoint *server, struct ary_endpoint *out,
				  struct ary_error *err)
{
	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		return ary_fail(err, ARY_NO_MEMORY, "cannot prepare an HTTP request");
	*out = *server;
	out->addresses = ary_address_set_copy(&server->addresses);
	out->url = out->addresses.urls[current_index(server)];
	return ARY_OK;
}

void ary_endpoint_add(struct ary_endpoint *server, const char *base)
{
	struct ary_server_url url = server->url;

	url.base = ary_strdup(base);
	ary_address_set_add(&server->addresses, &url);
	free(url.base);
}

void ary_endpoint_inherit_credentials(struct ary_endpoint *server,
				      const struct ary_server_url *from)
{
	for (size_t i = 0; i < server->addresses.count; i++)
		ary_server_url_copy_credentials(from, &server->addresses.urls[i]);
	server->url = server->addresses.urls[current_index(server)];
}

static bool is_healthier(const struct ary_health *a, const struct ary_health *b)
{
	return a->state != b->state ? a->state < b->state
				    : a->state != ARY_HEALTH_GOOD && a->turn < b->turn;
}

size_t ary_endpoint_select(struct ary_endpoint *server, const bool *is_tried)
{
	const struct ary_address_set *addresses = &server->addresses;
	size_t first = current_index(server), best = addresses->count;
	struct ary_health best_health = {.turn = 0};

	for (size_t step = 0; step < addresses->count; step++) {
		size_t i = (first + step) % addresses->count;
		struct ary_health health = ary_health_of(addresses->urls[i].base);

		if ((is_tried == NULL || !is_tried[i]) &&
		    (best == addresses->count || is_healthier(&health, &best_health))) {
			best = i;
			best_health = health;
		}
	}
	ARY_CHECK(best < addresses->count);
	server->url = addresses->urls[best];
	return best;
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
