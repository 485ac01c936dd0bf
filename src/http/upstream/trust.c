/* SPDX-License-Identifier: MIT */
#include "http/upstream/trust.h"

#include <stdlib.h>
#include <string.h>

#include "env/input.h"
#include "env/variable.h"

static const char *const SYSTEM_BUNDLES[] = {
	"/etc/ssl/certs/ca-certificates.crt",		     /* Debian, Ubuntu, Arch */
	"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Fedora, Red Hat */
	"/etc/pki/tls/certs/ca-bundle.crt",		     /* the same, and Amazon Linux */
	"/etc/ssl/ca-bundle.pem",			     /* SUSE */
	"/etc/ssl/cert.pem",				     /* Alpine */
};

/* Whether PATH leads to a regular file that is not empty. */
static bool has_contents(const char *path)
{
	uint64_t bytes;

	return ary_input_repeatable(path, &bytes) && bytes > 0;
}

/* Returns the first CA file that exists, borrowed. NULL: none. PREFERRED may be NULL. */
static const char *find_bundle(const char *preferred)
{
	if (preferred != NULL && has_contents(preferred))
		return preferred;
	for (size_t i = 0; i < sizeof(SYSTEM_BUNDLES) / sizeof(SYSTEM_BUNDLES[0]); i++) {
		if (has_contents(SYSTEM_BUNDLES[i]))
			return SYSTEM_BUNDLES[i];
	}
	return NULL;
}

/* The CAs also verify a forward proxy that `https_proxy` names with https://. A libcurl that lacks
 * TLS or proxies refuses these options, and needs no CAs for them. False: out of memory. */
static bool set_fallback(CURL *curl)
{
	char *preferred = ary_variable_read("SSL_CERT_FILE");
	const char *path = find_bundle(preferred);
	bool fits = path == NULL ||
		    (curl_easy_setopt(curl, CURLOPT_CAINFO, path) != CURLE_OUT_OF_MEMORY &&
		     curl_easy_setopt(curl, CURLOPT_PROXY_CAINFO, path) != CURLE_OUT_OF_MEMORY);

	free(preferred);
	return fits;
}

bool ary_trust_set_system(CURL *curl)
{
	char *built_in = NULL;

	/* A libcurl that was built without a CA file finds the CAs in another way. */
	curl_easy_getinfo(curl, CURLINFO_CAINFO, &built_in);
	return built_in == NULL || has_contents(built_in) || set_fallback(curl);
}

/* ---- Why a server was not trusted ---- */

/* The faults that no other CA mends. libcurl has one code for all faults of a certificate, and
 * CURLINFO_SSL_VERIFYRESULT differs with its TLS library. So the words of its message decide. */
static const struct {
	const char *words;
	const char *explanation;
} FAULTS[] = {
	{"subject name", "the certificate is for another host name; use that name in the URL"},
	{"has expired", "the certificate or its CA has expired; renew it, or correct the clock"},
	{"not yet valid", "the certificate or its CA is not yet valid; check the clock"},
};

bool ary_trust_explain(CURLcode code, const char *reason, const char *ca_option,
		       struct ary_error *err)
{
	/* CACERT_BADFILE: the system has no CA certificates, or CA_OPTION names no valid file. */
	if (code != CURLE_PEER_FAILED_VERIFICATION && code != CURLE_SSL_CACERT_BADFILE)
		return false;
	for (size_t i = 0; i < sizeof(FAULTS) / sizeof(FAULTS[0]); i++) {
		if (strstr(reason, FAULTS[i].words) != NULL) {
			(void)ary_fail(err, ARY_IO, "%s", FAULTS[i].explanation);
			return true;
		}
	}
	(void)ary_fail(err, ARY_IO, "%s; %s FILE trusts other certificates", reason, ca_option);
	return true;
}
