/* SPDX-License-Identifier: MIT */
#include "net/tls/credentials.h"

#include <gnutls/x509.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "net/tls/tls_private.h"

/* TLS 1.2 and 1.3, with only AEAD ciphers, and with forward secrecy: a stolen server key does not
 * decrypt recorded connections. */
static const char priority[] =
	"NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:-MAC-ALL:+AEAD:"
	"-CIPHER-ALL:+AES-128-GCM:+AES-256-GCM:+CHACHA20-POLY1305:-KX-ALL:+ECDHE-ECDSA:+ECDHE-RSA:"
	"-SIGN-RSA-SHA1:-SIGN-ECDSA-SHA1";

struct ary_tls_credentials {
	atomic_uint refs;
	gnutls_priority_t priorities;
	gnutls_certificate_credentials_t x509;
	gnutls_datum_t ticket_key;     /* for session resumption by tickets */
	bool verifies_clients;	       /* clients need a certificate (mutual TLS) */
	gnutls_typed_vdata_st purpose; /* extended key usage required of client certificates */
	uint64_t expires_ms;
};

/* ---- Files ---- */

static enum ary_status refuse(const struct ary_tls_file *file, const char *what, int code,
			      struct ary_error *err)
{
	return ary_fail(err, code == GNUTLS_E_MEMORY_ERROR ? ARY_NO_MEMORY : ARY_INVALID,
			"%s: %s: %s", file->name, what, gnutls_strerror(code));
}

static enum ary_status read_key(const struct ary_tls_file *file, gnutls_x509_privkey_t key,
				struct ary_error *err)
{
	const gnutls_datum_t text = ary_tls_datum_of(file->text);
	int code = gnutls_x509_privkey_import2(key, &text, GNUTLS_X509_FMT_PEM, NULL, 0);

	if (code == GNUTLS_E_DECRYPTION_FAILED)
		return ary_fail(err, ARY_INVALID,
				"%s: the key has a passphrase; 'openssl pkey -in FILE -out "
				"NEW-FILE' removes it",
				file->name);
	return code < 0 ? refuse(file, "cannot read a private key", code, err) : ARY_OK;
}

/* Puts the certificate chain LIST into CREDENTIALS. The first certificate is the server's own. */
static enum ary_status set_certificates(struct ary_tls_credentials *credentials,
					const struct ary_tls_files *files, gnutls_x509_crt_t *list,
					unsigned count, struct ary_error *err)
{
	gnutls_x509_privkey_t key;
	time_t expires = gnutls_x509_crt_get_expiration_time(list[0]);
	int code = gnutls_x509_privkey_init(&key);

	if (code < 0)
		return refuse(&files->key, "cannot read a private key", code, err);
	credentials->expires_ms = expires > 0 ? (uint64_t)expires * 1000 : 0;
	enum ary_status status = read_key(&files->key, key, err);
	if (status == ARY_OK) {
		code = gnutls_certificate_set_x509_key(credentials->x509, list, (int)count, key);
		if (code == GNUTLS_E_CERTIFICATE_KEY_MISMATCH)
			status = ary_fail(err, ARY_INVALID,
					  "%s is not the key of the certificate in %s",
					  files->key.name, files->certificate.name);
		else if (code < 0)
			status = refuse(&files->certificate, "cannot use the certificate", code,
					err);
	}
	gnutls_x509_privkey_deinit(key);
	return status;
}

static enum ary_status read_certificates(struct ary_tls_credentials *credentials,
					 const struct ary_tls_files *files, struct ary_error *err)
{
	const gnutls_datum_t text = ary_tls_datum_of(files->certificate.text);
	gnutls_x509_crt_t *list;
	unsigned count;
	int code = gnutls_x509_crt_list_import2(&list, &count, &text, GNUTLS_X509_FMT_PEM,
						GNUTLS_X509_CRT_LIST_SORT);

	if (code < 0)
		return refuse(&files->certificate, "cannot read a certificate", code, err);
	enum ary_status status = set_certificates(credentials, files, list, count, err);
	for (unsigned i = 0; i < count; i++)
		gnutls_x509_crt_deinit(list[i]);
	gnutls_free(list);
	return status;
}

static enum ary_status read_client_ca(struct ary_tls_credentials *credentials,
				      const struct ary_tls_file *file, struct ary_error *err)
{
	const gnutls_datum_t text = ary_tls_datum_of(file->text);
	int code;

	if (file->name == NULL)
		return ARY_OK;
	credentials->verifies_clients = true;
	code = gnutls_certificate_set_x509_trust_mem(credentials->x509, &text, GNUTLS_X509_FMT_PEM);
	if (code == 0)
		code = GNUTLS_E_NO_CERTIFICATE_FOUND;
	return code < 0 ? refuse(file, "cannot read a certificate", code, err) : ARY_OK;
}

/* ---- Credentials ---- */

enum ary_status ary_tls_credentials_create(const struct ary_tls_files *files,
					   struct ary_tls_credentials **out, struct ary_error *err)
{
	struct ary_tls_credentials *credentials = ARY_NEW(struct ary_tls_credentials);
	enum ary_status status;
	int code;

	atomic_init(&credentials->refs, 1);
	credentials->purpose = (gnutls_typed_vdata_st){
		.type = GNUTLS_DT_KEY_PURPOSE_OID,
		.data = ary_tls_datum_of(ary_bytes_of(GNUTLS_KP_TLS_WWW_CLIENT)).data,
	};
	code = gnutls_priority_init(&credentials->priorities, priority, NULL);
	if (code == 0)
		code = gnutls_certificate_allocate_credentials(&credentials->x509);
	if (code == 0)
		code = gnutls_session_ticket_key_generate(&credentials->ticket_key);
	status = code == 0 ? read_certificates(credentials, files, err)
			   : ary_fail(err, ARY_NO_MEMORY, "cannot use TLS: %s",
				      gnutls_strerror(code));
	if (status == ARY_OK)
		status = read_client_ca(credentials, &files->client_ca, err);
	if (status != ARY_OK) {
		ary_tls_credentials_unref(credentials);
		return status;
	}
	*out = credentials;
	return ARY_OK;
}

struct ary_tls_credentials *ary_tls_credentials_ref(struct ary_tls_credentials *credentials)
{
	atomic_fetch_add(&credentials->refs, 1);
	return credentials;
}

void ary_tls_credentials_unref(struct ary_tls_credentials *credentials)
{
	if (credentials == NULL || atomic_fetch_sub(&credentials->refs, 1) > 1)
		return;
	if (credentials->priorities != NULL)
		gnutls_priority_deinit(credentials->priorities);
	if (credentials->x509 != NULL)
		gnutls_certificate_free_credentials(credentials->x509);
	if (credentials->ticket_key.data != NULL)
		gnutls_memset(credentials->ticket_key.data, 0, credentials->ticket_key.size);
	gnutls_free(credentials->ticket_key.data);
	free(credentials);
}

uint64_t ary_tls_credentials_expires_ms(const struct ary_tls_credentials *credentials)
{
	return credentials->expires_ms;
}

/* ---- Sessions ---- */

static int set_up(struct ary_tls_credentials *credentials, gnutls_session_t session)
{
	const gnutls_datum_t protocols[] = {
		ary_tls_datum_of(ary_bytes_of("http/1.1")),
		ary_tls_datum_of(ary_bytes_of("http/1.0")),
	};
	int code = gnutls_priority_set(session, credentials->priorities);

	if (code == 0)
		code = gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, credentials->x509);
	/* Negotiate the application protocol (ALPN). It is mandatory only for clients that use
	 * ALPN. */
	if (code == 0)
		code = gnutls_alpn_set_protocols(session, protocols,
						 sizeof(protocols) / sizeof(*protocols),
						 GNUTLS_ALPN_MANDATORY);
	if (code < 0 || credentials->verifies_clients)
		return code;
	return gnutls_session_ticket_enable_server(session, &credentials->ticket_key);
}

int ary_tls_credentials_new_session(struct ary_tls_credentials *credentials, gnutls_session_t *out)
{
	/* No session tickets with mutual TLS: a ticket would let an expired certificate back in. */
	unsigned tickets = credentials->verifies_clients ? GNUTLS_NO_TICKETS : 0;
	gnutls_session_t session;
	int code =
		gnutls_init(&session, GNUTLS_SERVER | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL | tickets);

	if (code < 0)
		return code;
	code = set_up(credentials, session);
	if (code < 0) {
		gnutls_deinit(session);
		return code;
	}
	if (credentials->verifies_clients) {
		gnutls_certificate_server_set_request(session, GNUTLS_CERT_REQUIRE);
		gnutls_session_set_verify_cert2(session, &credentials->purpose, 1, 0);
	}
	*out = session;
	return 0;
}
