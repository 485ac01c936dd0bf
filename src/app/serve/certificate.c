/* SPDX-License-Identifier: MIT */
#include "app/serve/certificate.h"

#include "api/message/date.h"
#include "app/options/secret_file.h"
#include "base/diag.h"
#include "base/number.h"
#include "env/env.h"
#include "net/tls/ca_bundle.h"

/* The index of each file in the file watcher. */
enum { CERTIFICATE, KEY, CLIENT_CA };

/* ---- The server's certificate ---- */

static struct ary_tls_file file_of(const struct ary_certificate *certificate,
				   const struct ary_file_contents *contents, unsigned index)
{
	return (struct ary_tls_file){certificate->watcher.paths[index],
				     ary_buf_view(&contents->bytes[index])};
}

static enum ary_status read_identity(const struct ary_certificate *certificate,
				     const struct ary_file_contents *contents,
				     struct ary_tls_credentials **out, struct ary_error *err)
{
	const struct ary_tls_files files = {
		.certificate = file_of(certificate, contents, CERTIFICATE),
		.key = file_of(certificate, contents, KEY),
		.client_ca = file_of(certificate, contents, CLIENT_CA),
	};

	return ary_tls_credentials_create(&files, out, err);
}

static void log_loaded(const struct ary_certificate *certificate,
		       const struct ary_tls_credentials *identity)
{
	uint64_t expires_ms =
		ary_min_u64(ary_tls_credentials_expires_ms(identity), ARY_DATE_MS_MAX);
	bool has_expired = expires_ms <= ary_wall_ms(ary_env_posix());
	char quoted[ARY_DIAG_QUOTED_BYTES];
	char date[ARY_DATE_RFC3339_BYTES];

	ary_date_format_rfc3339(expires_ms, date);
	ary_diag(has_expired ? ARY_DIAG_WARN : ARY_DIAG_INFO,
		 has_expired ? "certificate_expired" : "certificate_read", "file=%s expires=%s",
		 ary_diag_quote(certificate->watcher.paths[CERTIFICATE], quoted), date);
}

static bool reload(void *context, const struct ary_file_contents *contents)
{
	struct ary_certificate *certificate = context;
	struct ary_tls_credentials *identity;
	struct ary_error err;
	enum ary_status status = read_identity(certificate, contents, &identity, &err);

	if (status != ARY_OK) {
		ary_diag_failure(ARY_DIAG_ERROR, "certificate_refused", &err);
		return status != ARY_NO_MEMORY;
	}
	log_loaded(certificate, identity);
	ary_server_set_credentials(certificate->server, identity);
	return true;
}

/* ---- The CAs that verify other shards ---- */

static bool check_ca(const struct ary_certificate *certificate, struct ary_bytes pem,
		     size_t *count_out, struct ary_error *err)
{
	const struct ary_tls_file file = {certificate->ca_path, pem};

	if (ary_ca_bundle_check(&file, count_out, err) == ARY_OK)
		return true;
	ary_diag_failure(ARY_DIAG_ERROR, "ca_refused", err);
	return false;
}

static void log_ca_loaded(const struct ary_certificate *certificate, size_t count)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];

	ary_diag(ARY_DIAG_INFO, "ca_read", "file=%s certificates=%zu",
		 ary_diag_quote(certificate->ca_path, quoted), count);
}

static bool reload_ca(void *context, const struct ary_file_contents *contents)
{
	struct ary_certificate *certificate = context;
	struct ary_bytes pem = ary_buf_view(&contents->bytes[0]);
	struct ary_error err;
	size_t count;

	if (!check_ca(certificate, pem, &count, &err))
		return err.status != ARY_NO_MEMORY;
	if (!ary_server_set_ca(certificate->server, pem))
		return false;
	log_ca_loaded(certificate, count);
	return true;
}

/* At the start there are no earlier CAs to keep. So the proxy gets even a file that is refused,
 * and trusts what libcurl finds in it. Without a file, the proxy trusts no CA. */
static enum ary_status watch_ca(struct ary_certificate *certificate, struct ary_error *err)
{
	const char *const paths[ARY_WATCHED_FILES_MAX] = {certificate->ca_path};
	const struct ary_file_listener listener = {"ca", "ca_not_read", reload_ca, certificate,
						   NULL};
	struct ary_file_watcher *watcher = &certificate->ca_watcher;
	struct ary_error why;
	size_t count;

	if (ary_file_watcher_open(watcher, paths, &why) != ARY_OK)
		ary_diag_failure(ARY_DIAG_ERROR, "ca_not_read", &why);
	else if (check_ca(certificate, ary_buf_view(&watcher->known.bytes[0]), &count, &why))
		log_ca_loaded(certificate, count);
	if (!ary_server_set_ca(certificate->server, ary_buf_view(&watcher->known.bytes[0])))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for %s", certificate->ca_path);
	return ary_file_watcher_start(watcher, &listener, err);
}

/* ---- Open, watch and close ---- */

enum ary_status ary_certificate_open(struct ary_certificate *certificate,
				     const struct ary_config *config, struct ary_error *err)
{
	const char *const paths[ARY_WATCHED_FILES_MAX] = {
		[CERTIFICATE] = config->tls_cert,
		[KEY] = config->tls_key,
		[CLIENT_CA] = *config->tls_client_ca != '\0' ? config->tls_client_ca : NULL,
	};
	enum ary_status status;

	certificate->ca_path = config->tls_ca;
	if (*config->tls_cert == '\0' && *config->tls_key == '\0' && *config->tls_client_ca == '\0')
		return ARY_OK;
	if (*config->tls_cert == '\0' || *config->tls_key == '\0')
		return ary_fail(err, ARY_INVALID, "HTTPS needs both --tls-cert and --tls-key");
	/* The file of the certificate may have the key too. */
	status = ary_secret_file_check("--tls-cert", config->tls_cert, err);
	if (status == ARY_OK)
		status = ary_secret_file_check("--tls-key", config->tls_key, err);
	if (status == ARY_OK)
		status = ary_file_watcher_open(&certificate->watcher, paths, err);
	if (status != ARY_OK)
		return status;
	status = read_identity(certificate, &certificate->watcher.known, &certificate->identity,
			       err);
	if (status != ARY_OK)
		ary_certificate_close(certificate);
	return status;
}

enum ary_status ary_certificate_watch(struct ary_certificate *certificate,
				      struct ary_server *server, struct ary_error *err)
{
	const struct ary_file_listener listener = {"certificate", "certificate_not_read", reload,
						   certificate, NULL};

	certificate->server = server;
	enum ary_status status = *certificate->ca_path != '\0' ? watch_ca(certificate, err)
							       : ARY_OK;
	if (status != ARY_OK || certificate->identity == NULL)
		return status;
	log_loaded(certificate, certificate->identity);
	return ary_file_watcher_start(&certificate->watcher, &listener, err);
}

void ary_certificate_close(struct ary_certificate *certificate)
{
	ary_file_watcher_close(&certificate->watcher);
	ary_file_watcher_close(&certificate->ca_watcher);
	ary_tls_credentials_unref(certificate->identity);
	certificate->identity = NULL;
}
