/* SPDX-License-Identifier: MIT */
#include "lib/http/certificates.h"

#include <string.h>
#include <time.h>

#include "base/check.h"

enum { LIFE_SECONDS = 3600 };

static void set_use(gnutls_x509_crt_t crt, const char *name, enum certificate_use use)
{
	const char *purpose = use == CERTIFICATE_OF_SERVER ? GNUTLS_KP_TLS_WWW_SERVER
							   : GNUTLS_KP_TLS_WWW_CLIENT;

	ARY_CHECK(gnutls_x509_crt_set_ca_status(crt, use == CERTIFICATE_OF_CA) == 0);
	if (use == CERTIFICATE_OF_CA) {
		ARY_CHECK(gnutls_x509_crt_set_key_usage(crt, GNUTLS_KEY_KEY_CERT_SIGN) == 0);
		return;
	}
	ARY_CHECK(gnutls_x509_crt_set_key_purpose_oid(crt, purpose, 0) == 0);
	ARY_CHECK(gnutls_x509_crt_set_subject_alt_name(crt, GNUTLS_SAN_DNSNAME, name,
						       (unsigned)strlen(name), 0) == 0);
}

void certificate_make(const char *name, enum certificate_use use, const struct certificate *issuer,
		      struct certificate *out)
{
	static unsigned char serial;
	const struct certificate *signer = issuer != NULL ? issuer : out;
	time_t now = time(NULL);

	serial++;
	ARY_CHECK(gnutls_x509_privkey_init(&out->key) == 0);
	ARY_CHECK(gnutls_x509_privkey_generate(out->key, GNUTLS_PK_ECDSA,
					       GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1),
					       0) == 0);
	ARY_CHECK(gnutls_x509_crt_init(&out->crt) == 0);
	ARY_CHECK(gnutls_x509_crt_set_version(out->crt, 3) == 0);
	ARY_CHECK(gnutls_x509_crt_set_serial(out->crt, &serial, 1) == 0);
	ARY_CHECK(gnutls_x509_crt_set_dn_by_oid(out->crt, GNUTLS_OID_X520_COMMON_NAME, 0, name,
						(unsigned)strlen(name)) == 0);
	ARY_CHECK(gnutls_x509_crt_set_activation_time(out->crt, now - LIFE_SECONDS) == 0);
	ARY_CHECK(gnutls_x509_crt_set_expiration_time(out->crt, now + LIFE_SECONDS) == 0);
	ARY_CHECK(gnutls_x509_crt_set_key(out->crt, out->key) == 0);
	set_use(out->crt, name, use);
	ARY_CHECK(gnutls_x509_crt_sign2(out->crt, signer->crt, signer->key, GNUTLS_DIG_SHA256, 0) ==
		  0);
	ARY_CHECK(gnutls_x509_crt_export2(out->crt, GNUTLS_X509_FMT_PEM, &out->crt_text) == 0);
	ARY_CHECK(gnutls_x509_privkey_export2(out->key, GNUTLS_X509_FMT_PEM, &out->key_text) == 0);
}

void certificate_release(struct certificate *certificate)
{
	gnutls_free(certificate->crt_text.data);
	gnutls_free(certificate->key_text.data);
	gnutls_x509_crt_deinit(certificate->crt);
	gnutls_x509_privkey_deinit(certificate->key);
}
