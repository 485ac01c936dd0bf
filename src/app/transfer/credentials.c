/* SPDX-License-Identifier: MIT */
#include "app/transfer/credentials.h"

#include <stdlib.h>
#include <string.h>

#include "app/options/client_token.h"
#include "http/upstream/trust.h"
#include "net/tls/ca_bundle.h"

/* Basic adds a third, for which a longer JWT leaves no room in the headers. */
enum { BASIC_TOKEN_BYTES_MAX = 8192 };

static void set_login(struct ary_credentials *credentials, const struct ary_endpoint *server,
		      CURL *curl)
{
	const struct ary_server_url *url = &server->url;
	const char *password = url->password;
	bool is_bearer;

	if (url->has_default_token) {
		ary_client_token_reload(server->config->token_file, &credentials->token);
		if (credentials->token != NULL)
			password = credentials->token;
	}
	is_bearer = password != NULL && strlen(password) > BASIC_TOKEN_BYTES_MAX;
	curl_easy_setopt(curl, CURLOPT_HTTPAUTH, is_bearer ? CURLAUTH_BEARER : CURLAUTH_BASIC);
	curl_easy_setopt(curl, CURLOPT_XOAUTH2_BEARER, is_bearer ? password : NULL);
	if (url->user != NULL)
		curl_easy_setopt(curl, CURLOPT_USERNAME, url->user);
	if (password != NULL)
		curl_easy_setopt(curl, CURLOPT_PASSWORD, password);
}

/* libcurl verifies the server's certificate and host name by default. */
static bool set_ca(struct ary_credentials *credentials, const struct ary_endpoint *server,
		   CURL *curl)
{
	const char *path = server->config->tls_ca;

	if (!ary_trust_set_system(curl))
		return false;
	if (*path == '\0' || !ary_trust_is_needed(server->url.base))
		return true;
	/* While the file is bad, its last good contents count. */
	if (ary_ca_bundle_read(path, &credentials->ca, NULL) == ARY_OK || credentials->ca.size > 0)
		return ary_trust_set(curl, &credentials->ca);
	/* libcurl reads a pipe itself, and says what is wrong with a bad file. Without an empty
	 * CAPATH, it would also trust the system's CA directory. */
	curl_easy_setopt(curl, CURLOPT_CAPATH, (const char *)NULL);
	return curl_easy_setopt(curl, CURLOPT_CAINFO, path) == CURLE_OK;
}

bool ary_credentials_apply(struct ary_credentials *credentials, const struct ary_endpoint *server,
			   CURL *curl)
{
	const struct ary_config *config = server->config;

	set_login(credentials, server, curl);
	if (*config->client_cert)
		curl_easy_setopt(curl, CURLOPT_SSLCERT, config->client_cert);
	if (*config->client_key)
		curl_easy_setopt(curl, CURLOPT_SSLKEY, config->client_key);
	return set_ca(credentials, server, curl);
}

void ary_credentials_release(struct ary_credentials *credentials)
{
	free(credentials->token);
	credentials->token = NULL;
	ary_buf_release(&credentials->ca);
}
