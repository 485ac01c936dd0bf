/* SPDX-License-Identifier: MIT */
/* Promise: a CA bundle is refused if it has no certificate, or one that is damaged or cut off. */
/* Tier: asan */
#include "net/tls/ca_bundle.h"

#include "lib/http/certificates.h"
#include "lib/test.h"

/* Returns the number of certificates in the first SIZE bytes of TEXT; 0: they are refused. */
static size_t count_in(const struct ary_buf *text, size_t size)
{
	const struct ary_tls_file file = {"ca.crt", {text->data, size}};
	size_t count = 0;
	enum ary_status status = ary_ca_bundle_check(&file, &count, NULL);

	assert_int_equal(status, count > 0 ? ARY_OK : ARY_INVALID);
	return count;
}

static void add_certificate(struct ary_buf *text)
{
	struct certificate ca;

	certificate_make("ca", CERTIFICATE_OF_CA, NULL, &ca);
	assert_true(ary_buf_append(text, (struct ary_bytes){ca.crt_text.data, ca.crt_text.size}));
	certificate_release(&ca);
}

TEST(truncated_or_damaged_certificate_invalidates_the_bundle)
{
	struct ary_buf text = {0};

	add_certificate(&text);
	size_t first = text.size;
	add_certificate(&text);
	for (size_t size = 0; size < text.size - 1; size++)
		assert_int_equal(count_in(&text, size), size == first - 1 || size == first);
	assert_int_equal(count_in(&text, text.size), 2);
	/* The first byte of the second certificate is its ASN.1 tag. */
	text.data[first + sizeof("-----BEGIN CERTIFICATE-----")] = 'A';
	assert_int_equal(count_in(&text, text.size), 0);
	ary_buf_release(&text);
}

TEST(ca_bundle_parser_skips_comments_and_non_certificate_pem_blocks)
{
	struct ary_buf text = {0};

	assert_true(ary_buf_printf(&text, "# ours\r\n-----BEGIN X509 CRL-----\r\nAAAA\r\n"
					  "-----END X509 CRL-----\r\n"));
	assert_int_equal(count_in(&text, text.size), 0);
	add_certificate(&text);
	assert_int_equal(count_in(&text, text.size), 1);
	ary_buf_release(&text);
}
