/* SPDX-License-Identifier: MIT */
#include "app/jwks/download.h"

#include <curl/curl.h>
#include <stdio.h>

#include "app/jwks/freshness.h"
#include "base/check.h"
#include "base/number.h"
#include "env/env.h"
#include "http/upstream/dial.h"
#include "http/upstream/trust.h"
#include "net/tls/ca_bundle.h"
#include "net/socket.h"

/* libcurl walks over all headers to find one. */
enum { HEADER_LINES_MAX = 8 };

static enum ary_status fail_memory(struct ary_error *err)
{
	return ary_fail(err, ARY_NO_MEMORY, "no memory to fetch the JWK set");
}

/* ---- Which URLs are allowed ---- */

/* Whether HOST, as libcurl gives it, is a loopback address. */
static bool is_loopback(const char *host)
{
	struct ary_address address = {.port = 0};
	bool has_brackets = host[0] == '[';

	(void)snprintf(address.host, sizeof(address.host), "%.*s",
		       (int)strcspn(host + has_brackets, "]"), host + has_brackets);
	return ary_address_is_loopback(&address);
}

/* Checks URL with the parser that the download uses too. Sets *IS_LOCAL if its host is loopback. */
static enum ary_status check_url(const char *url, bool *is_local, struct ary_error *err)
{
	CURLU *parts = curl_url();
	char *host = NULL, *user = NULL;
	enum ary_status status = ARY_OK;

	*is_local = false;
	if (parts == NULL)
		return fail_memory(err);
	if (curl_url_set(parts, CURLUPART_URL, url, 0) != CURLUE_OK ||
	    curl_url_get(parts, CURLUPART_HOST, &host, 0) != CURLUE_OK)
		status =
			ary_fail(err, ARY_INVALID, "the address of the JWK set is not a valid URL");
	else if (curl_url_get(parts, CURLUPART_USER, &user, 0) == CURLUE_OK)
		status = ary_fail(err, ARY_INVALID,
				  "the URL of a JWK set is shown in logs, so it cannot have a user "
				  "or a password");
	*is_local = host != NULL && is_loopback(host);
	if (status == ARY_OK && !*is_local && !ary_trust_is_needed(url))
		status = ary_fail(
			err, ARY_INVALID,
			"a JWK set needs https://; only a loopback address may have http://");
	curl_free(host);
	curl_free(user);
	curl_url_cleanup(parts);
	return status;
}

enum ary_status ary_download_check(const char *url, const char *ca_path, struct ary_error *err)
{
	struct ary_buf pem = {0};
	bool is_local;
	enum ary_status status = check_url(url, &is_local, err);

	if (status == ARY_OK && ca_path != NULL && ary_ca_bundle_read(ca_path, &pem, err) != ARY_OK)
		status = err->status = ARY_NOT_FOUND;
	ary_buf_release(&pem);
	return status;
}

/* ---- One request ---- */

static size_t on_header(const char *data, size_t size, size_t count, void *context)
{
	struct ary_download *download = context;

	(void)data;
	download->received_bytes += size * count;
	return download->received_bytes <= ARY_DOWNLOAD_BYTES_MAX ? size * count : 0;
}

static size_t on_body(const char *data, size_t size, size_t count, void *context)
{
	struct ary_download *download = context;
	struct ary_bytes bytes = {(const uint8_t *)data, on_header(data, size, count, context)};

	return ary_buf_append(&download->body, bytes) ? bytes.size : 0;
}

static bool should_stop(void *context)
{
	const struct ary_download *download = context;

	return !download->goes_on(download->context);
}

static int on_progress(void *context, curl_off_t down_total, curl_off_t down, curl_off_t up_total,
		       curl_off_t up)
{
	(void)down_total;
	(void)down;
	(void)up_total;
	(void)up;
	return should_stop(context);
}

static enum ary_status configure(CURL *curl, struct ary_download *download, struct ary_error *err)
{
	struct ary_buf pem = {0};
	enum ary_status status = ARY_OK;

	curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
	curl_easy_setopt(curl, CURLOPT_USERAGENT, "aryavarth/" PACKAGE_VERSION);
	curl_easy_setopt(curl, CURLOPT_ACCEPT_ENCODING, "gzip");
	curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, on_header);
	curl_easy_setopt(curl, CURLOPT_HEADERDATA, download);
	curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_body);
	curl_easy_setopt(curl, CURLOPT_WRITEDATA, download);
	curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, on_progress);
	curl_easy_setopt(curl, CURLOPT_XFERINFODATA, download);
	curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
	if (!ary_trust_set_system(curl))
		return fail_memory(err);
	if (download->ca_path == NULL)
		return ARY_OK;
	/* The file is read for each download, so it can be renewed at any time. */
	status = ary_ca_bundle_read(download->ca_path, &pem, err);
	if (status == ARY_OK && !ary_trust_set(curl, &pem))
		status = fail_memory(err);
	ary_buf_release(&pem);
	return status;
}

static enum ary_status request(CURL *curl, struct ary_download *download, const char *url,
			       struct ary_error *err)
{
	uint64_t now_ms = ary_monotonic_ms(ary_env_posix());
	char reason[CURL_ERROR_SIZE] = "";
	bool is_local;
	enum ary_status status = check_url(url, &is_local, err);
	CURLcode code;

	if (status != ARY_OK)
		return status;
	if (download->has_used_tls && !ary_trust_is_needed(url))
		return ary_fail(err, ARY_INVALID, "the provider leads from HTTPS to plain HTTP");
	download->has_used_tls = ary_trust_is_needed(url);
	download->body.size = 0;
	download->received_bytes = 0;
	/* With a proxy from the environment, a request for loopback would leave this host. */
	if (curl_easy_setopt(curl, CURLOPT_PROXY, is_local ? "" : NULL) != CURLE_OK ||
	    curl_easy_setopt(curl, CURLOPT_URL, url) != CURLE_OK)
		return fail_memory(err);
	uint64_t left_ms = ary_max_u64(download->deadline_ms, now_ms + 1) - now_ms;
	struct ary_dial_request dial = {
		.url = url,
		.is_direct = is_local,
		.connect_ms = left_ms,
		.timeout_ms = left_ms,
		.should_stop = should_stop,
		.context = download,
		.reason = reason,
	};

	curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, reason);
	code = ary_dial_perform(curl, &dial);
	curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, (char *)NULL);
	if (download->received_bytes > ARY_DOWNLOAD_BYTES_MAX)
		return ary_fail(err, ARY_TOO_LARGE, "the response has more than 1 MiB");
	if (code == CURLE_OK)
		return ARY_OK;
	return ary_fail(err, code == CURLE_ABORTED_BY_CALLBACK ? ARY_CANCELLED : ARY_IO, "%s",
			reason[0] != '\0' ? reason : curl_easy_strerror(code));
}

/* ---- The response ---- */

/* Appends the values of the last response's headers NAME to OUT, with commas between them. */
static bool append_header(CURL *curl, const char *name, struct ary_buf *out)
{
	struct curl_header *header;
	bool fits = true;

	for (size_t i = 0; fits && i < HEADER_LINES_MAX &&
			   curl_easy_header(curl, name, i, CURLH_HEADER, -1, &header) == CURLHE_OK;
	     i++)
		fits = ary_buf_printf(out, "%s%s", i > 0 ? "," : "", header->value);
	return fits;
}

static enum ary_status accept_response(CURL *curl, struct ary_download *download,
				       struct ary_error *err)
{
	struct ary_buf cache_control = {0}, age = {0};
	long status = 0;
	bool fits;

	curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
	if (status != 200)
		return ary_fail(err, ARY_IO, "the response has the status %ld", status);
	if (download->body.size == 0)
		return ary_fail(err, ARY_IO, "the response is empty");
	fits = append_header(curl, "Cache-Control", &cache_control) &&
	       append_header(curl, "Age", &age);
	download->fresh_ms = ary_freshness_ms(ary_buf_view(&cache_control), ary_buf_view(&age));
	ary_buf_release(&cache_control);
	ary_buf_release(&age);
	return fits ? ARY_OK : fail_memory(err);
}

/* libcurl could follow redirects by itself, but would not check each URL by our rules. */
static enum ary_status follow(CURL *curl, struct ary_download *download, const char *url,
			      struct ary_error *err)
{
	struct ary_buf target = {0};
	enum ary_status status;

	for (unsigned redirects = 0; (status = request(curl, download, url, err)) == ARY_OK;
	     redirects++) {
		char *next = NULL;

		curl_easy_getinfo(curl, CURLINFO_REDIRECT_URL, &next);
		target.size = 0;
		if (next == NULL)
			status = accept_response(curl, download, err);
		else if (redirects == ARY_DOWNLOAD_REDIRECTS_MAX)
			status = ary_fail(err, ARY_IO, "there are more than %d redirects",
					  ARY_DOWNLOAD_REDIRECTS_MAX);
		else if (!ary_buf_append(&target, ary_bytes_of(next)) ||
			 !ary_buf_append_nul(&target))
			status = fail_memory(err);
		if (next == NULL || status != ARY_OK)
			break;
		url = (const char *)target.data;
		ARY_CHECK(url != NULL);
	}
	ary_buf_release(&target);
	return status;
}

enum ary_status ary_download_get(struct ary_download *download, const char *url,
				 struct ary_error *err)
{
	CURL *curl = curl_easy_init();
	enum ary_status status;

	if (curl == NULL)
		return fail_memory(err);
	status = configure(curl, download, err);
	if (status == ARY_OK)
		status = follow(curl, download, url, err);
	curl_easy_cleanup(curl);
	return status;
}
