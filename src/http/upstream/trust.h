/* SPDX-License-Identifier: MIT */
/* Tells libcurl which CAs verify a server, for the proxy, for commands and for JWK sets. Also
 * explains why a server was not trusted.
 *
 * Of private CAs, libcurl gets the text, not the name of their file. It reuses a connection or a
 * TLS session only for the same text, so a withdrawn CA counts for neither. Given a name, libcurl
 * would keep the file's contents for a day.
 * Threads: any. */
#ifndef ARY_HTTP_UPSTREAM_TRUST_H
#define ARY_HTTP_UPSTREAM_TRUST_H

#include <curl/curl.h>
#include <strings.h>

#include "base/attr.h"
#include "base/bytes.h"
#include "base/status.h"

/* Whether a request to URL uses TLS. */
static inline bool ary_trust_is_needed(const char *url)
{
	return strncasecmp(url, "https:", sizeof("https:") - 1) == 0;
}

/* Makes CURL trust the system's CAs. Call it for each new or reset handle, before ary_trust_set.
 * libcurl knows only the CA file of the system that it was built for. If that file is missing, CURL
 * gets the file of SSL_CERT_FILE, or else that of another kind of system. False: out of memory. */
ARY_MUST_CHECK bool ary_trust_set_system(CURL *curl);

/* Makes CURL trust only the CAs in PEM, which is copied and not empty. False: out of memory. */
ARY_MUST_CHECK static inline bool ary_trust_set(CURL *curl, const struct ary_buf *pem)
{
	struct curl_blob blob = {pem->data, pem->size, CURL_BLOB_COPY};

	/* Otherwise libcurl would also trust the system's CAs. */
	curl_easy_setopt(curl, CURLOPT_CAINFO, (const char *)NULL);
	curl_easy_setopt(curl, CURLOPT_CAPATH, (const char *)NULL);
	return curl_easy_setopt(curl, CURLOPT_CAINFO_BLOB, &blob) == CURLE_OK;
}

/* Whether libcurl's CODE means that the server's certificate was refused. If so, writes the cause
 * and its remedy to ERR. REASON is libcurl's message, and CA_OPTION the option for other CAs. */
bool ary_trust_explain(CURLcode code, const char *reason, const char *ca_option,
		       struct ary_error *err);

#endif
