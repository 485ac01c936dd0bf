/* SPDX-License-Identifier: MIT */
/* Promise: a server's certificate, its key and the certificates that sign clients are taken if they
 * fit together. Otherwise the error names the file that is wrong, and says why. */
/* Tier: asan */
#include <string.h>
#include <time.h>

#include "lib/http/certificates.h"
#include "lib/test.h"
#include "net/tls/credentials.h"

/* Of ours, and of somebody else. */
struct fixture {
	struct certificate own;
	struct certificate other;
};

static int set_up(void **state)
{
	static struct fixture fixture;

	certificate_make("localhost", CERTIFICATE_OF_SERVER, NULL, &fixture.own);
	certificate_make("localhost", CERTIFICATE_OF_SERVER, NULL, &fixture.other);
	*state = &fixture;
	return 0;
}

static int tear_down(void **state)
{
	struct fixture *fixture = *state;

	certificate_release(&fixture->own);
	certificate_release(&fixture->other);
	return 0;
}

GROUP(set_up, tear_down);

static struct ary_bytes bytes_of(gnutls_datum_t text)
{
	return (struct ary_bytes){text.data, text.size};
}

static struct ary_tls_files files_of(const struct certificate *certificate)
{
	return (struct ary_tls_files){
		.certificate = {"a.crt", bytes_of(certificate->crt_text)},
		.key = {"a.key", bytes_of(certificate->key_text)},
	};
}

TEST(matching_certificate_and_key_are_accepted)
{
	struct fixture *fixture = *state;
	struct ary_tls_files files = files_of(&fixture->own);
	struct ary_tls_credentials *identity;
	uint64_t now_ms = (uint64_t)time(NULL) * 1000;

	assert_int_equal(ary_tls_credentials_create(&files, &identity, NULL), ARY_OK);
	assert_true(ary_tls_credentials_expires_ms(identity) > now_ms);
	assert_true(ary_tls_credentials_expires_ms(identity) <= now_ms + 3600 * 1000);
	ary_tls_credentials_unref(ary_tls_credentials_ref(identity));
	ary_tls_credentials_unref(identity);
	files.client_ca = (struct ary_tls_file){"ca.crt", bytes_of(fixture->other.crt_text)};
	assert_int_equal(ary_tls_credentials_create(&files, &identity, NULL), ARY_OK);
	ary_tls_credentials_unref(identity);
}

static void expect_refused(const struct ary_tls_files *files, const char *file, const char *reason)
{
	struct ary_tls_credentials *identity = NULL;
	struct ary_error err;

	assert_int_equal(ary_tls_credentials_create(files, &identity, &err), ARY_INVALID);
	assert_null(identity);
	if (strstr(err.text, file) == NULL || strstr(err.text, reason) == NULL)
		fail_msg("'%s' has no '%s' or no '%s'", err.text, file, reason);
}

TEST(invalid_certificate_key_or_ca_is_refused_with_its_file_name)
{
	static const char encrypted[] =
		"-----BEGIN ENCRYPTED PRIVATE KEY-----\n"
		"MIHsMFcGCSqGSIb3DQEFDTBKMCkGCSqGSIb3DQEFDDAcBAgNJcF0Xxy2iwICCAAw\n"
		"-----END ENCRYPTED PRIVATE KEY-----\n";
	struct fixture *fixture = *state;
	const struct ary_tls_files right = files_of(&fixture->own);
	struct ary_tls_files files = right;

	files.certificate.text = ary_bytes_of("");
	expect_refused(&files, "a.crt: ", "certificate");
	files.certificate.text = bytes_of(fixture->own.key_text);
	expect_refused(&files, "a.crt: ", "certificate");
	files = right;
	files.key.text = bytes_of(fixture->own.crt_text);
	expect_refused(&files, "a.key: ", "private key");
	files.key.text = ary_bytes_of(encrypted);
	expect_refused(&files, "a.key: ", "");
	files.key.text = bytes_of(fixture->other.key_text);
	expect_refused(&files, "a.key is not the key", "a.crt");
	files = right;
	files.client_ca = (struct ary_tls_file){"ca.crt", ary_bytes_of("nothing\n")};
	expect_refused(&files, "ca.crt: ", "certificate");
}
