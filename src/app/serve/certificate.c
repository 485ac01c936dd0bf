/* SPDX-License-Identifier: MIT */
#include "app/serve/certificate.h"

#include "api/message/date.h"
#include "base/diag.h"
#include "base/number.h"
#include "env/env.h"

/* The order of the files. */
enum { CERTIFICATE, KEY, CLIENT_CA };

static struct ary_tls_file file_of(const struct ary_certificate *certificate,
				   const struct ary_file_texts *texts, unsigned index)
{
	return (struct ary_tls_file){certificate->files.paths[index],
				     ary_buf_view(&texts->bytes[index])};
}

static enum ary_status read_identity(const struct ary_certificate *certificate,
				     const struct ary_file_texts *texts,
				     struct ary_tls_identity **out, struct ary_error *err)
{
	const struct ary_tls_files files = {
		.certificate = file_of(certificate, texts, CERTIFICATE),
		.key = file_of(certificate, texts, KEY),
		.client_ca = file_of(certificate, texts, CLIENT_CA),
	};

	return ary_tls_identity_create(&files, out, err);
}

static void tell(const struct ary_certificate *certificate, const struct ary_tls_identity *identity)
{
	uint64_t expires_ms = ary_min_u64(ary_tls_identity_expires_ms(identity), ARY_DATE_MS_MAX);
	bool has_expired = expires_ms <= ary_wall_ms(ary_env_posix());
	char quoted[ARY_DIAG_QUOTED_BYTES];
	char date[ARY_DATE_INTERNET_BYTES];

	ary_date_format_internet(expires_ms, date);
	ary_diag(has_expired ? ARY_DIAG_WARN : ARY_DIAG_INFO,
		 has_expired ? "certificate_expired" : "certificate_read", "file=%s expires=%s",
		 ary_diag_quote(certificate->files.paths[CERTIFICATE], quoted), date);
}

static bool take(void *context, const struct ary_file_texts *texts)
{
	struct ary_certificate *certificate = context;
	struct ary_tls_identity *identity;
	struct ary_error err;
	enum ary_status status = read_identity(certificate, texts, &identity, &err);

	if (status != ARY_OK) {
		ary_diag_failure(ARY_DIAG_ERROR, "certificate_refused", &err);
		return status != ARY_NO_MEMORY;
	}
	tell(certificate, identity);
	ary_server_set_identity(certificate->server, identity);
	return true;
}

enum ary_status ary_certificate_open(struct ary_certificate *certificate,
				     const struct ary_config *config, struct ary_error *err)
{
	const char *const paths[ARY_WATCHED_FILES_MAX] = {
		[CERTIFICATE] = config->tls_cert,
		[KEY] = config->tls_key,
		[CLIENT_CA] = *config->tls_client_ca != '\0' ? config->tls_client_ca : NULL,
	};
	enum ary_status status;

	if (*config->tls_cert == '\0' && *config->tls_key == '\0' && paths[CLIENT_CA] == NULL)
		return ARY_OK;
	if (*config->tls_cert == '\0' || *config->tls_key == '\0')
		return ary_fail(err, ARY_INVALID, "HTTPS needs both --tls-cert and --tls-key");
	status = ary_watched_files_open(&certificate->files, paths, err);
	if (status != ARY_OK)
		return status;
	status = read_identity(certificate, &certificate->files.known, &certificate->identity, err);
	if (status != ARY_OK)
		ary_certificate_close(certificate);
	return status;
}

enum ary_status ary_certificate_watch(struct ary_certificate *certificate,
				      struct ary_server *server, struct ary_error *err)
{
	const struct ary_files_user user = {"certificate", "certificate_not_read", take,
					    certificate};

	if (certificate->identity == NULL)
		return ARY_OK;
	tell(certificate, certificate->identity);
	certificate->server = server;
	return ary_watched_files_watch(&certificate->files, &user, err);
}

void ary_certificate_close(struct ary_certificate *certificate)
{
	ary_watched_files_close(&certificate->files);
	ary_tls_identity_unref(certificate->identity);
	certificate->identity = NULL;
}
