/* SPDX-License-Identifier: MIT */
#include "net/tls/ca_bundle.h"

#include <gnutls/x509.h>
#include <string.h>

#include "env/input.h"
#include "net/tls/tls_private.h"

#define BEGIN "-----BEGIN "
#define END "-----END "

enum { FILE_BYTES_MAX = 4 * 1024 * 1024 };

/* Returns 0, or the error code of GnuTLS for BLOCK, which has both its boundary lines. */
static int decode(struct ary_bytes block, struct ary_bytes label)
{
	const gnutls_datum_t text = ary_tls_datum_of(block);
	gnutls_datum_t der = {NULL, 0};
	gnutls_x509_crt_t certificate = NULL;
	int code = gnutls_pem_base64_decode2(NULL, &text, &der);

	if (code == 0 && ary_bytes_equal(label, ary_bytes_of("CERTIFICATE-----"))) {
		code = gnutls_x509_crt_init(&certificate);
		if (code == 0)
			code = gnutls_x509_crt_import(certificate, &der, GNUTLS_X509_FMT_DER);
		gnutls_x509_crt_deinit(certificate);
	}
	gnutls_free(der.data);
	return code;
}

/* Removes the first line from *REST, and returns it without the white space at its end. */
static struct ary_bytes take_line(struct ary_bytes *rest)
{
	struct ary_bytes line = ary_bytes_cut(*rest, '\n', rest);

	while (line.size > 0 && line.data[line.size - 1] <= ' ')
		line.size--;
	return line;
}

/* Checks the block whose first line is FIRST, and removes its other lines from *REST. */
static int take_block(struct ary_bytes first, struct ary_bytes *rest)
{
	struct ary_bytes label = ary_bytes_skip(first, strlen(BEGIN));
	struct ary_bytes line = first;

	while (rest->size > 0 && !ary_bytes_start_with(line, ary_bytes_of(END)))
		line = take_line(rest);
	if (!ary_bytes_start_with(line, ary_bytes_of(END)) ||
	    !ary_bytes_equal(ary_bytes_skip(line, strlen(END)), label))
		return GNUTLS_E_BASE64_UNEXPECTED_HEADER_ERROR;
	return decode((struct ary_bytes){first.data, (size_t)(line.data - first.data) + line.size},
		      label);
}

static bool is_certificate(struct ary_bytes first)
{
	static const char end[] = " CERTIFICATE-----";

	return memmem(first.data, first.size, end, strlen(end)) != NULL;
}

enum ary_status ary_ca_bundle_check(const struct ary_tls_file *file, size_t *count_out,
				    struct ary_error *err)
{
	struct ary_bytes rest = ary_bytes_skip_bom(file->text);
	size_t count = 0;
	int code = 0;

	while (rest.size > 0 && code == 0) {
		struct ary_bytes line = take_line(&rest);

		if (ary_bytes_start_with(line, ary_bytes_of(BEGIN))) {
			code = take_block(line, &rest);
			count += is_certificate(line);
		} else if (line.size > 0 && rest.size == 0 &&
			   ary_bytes_start_with(ary_bytes_of(BEGIN), line)) {
			/* The file ends within the first line of a block. */
			code = GNUTLS_E_BASE64_UNEXPECTED_HEADER_ERROR;
		}
	}
	if (code == GNUTLS_E_MEMORY_ERROR)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for %s", file->name);
	if (code != 0)
		return ary_fail(err, ARY_INVALID, "%s has a certificate that is damaged or cut off",
				file->name);
	if (count == 0)
		return ary_fail(err, ARY_INVALID, "%s has no certificate in PEM", file->name);
	*count_out = count;
	return ARY_OK;
}

enum ary_status ary_ca_bundle_read(const char *path, struct ary_buf *pem, struct ary_error *err)
{
	struct ary_buf text = {0};
	uint64_t bytes;
	size_t count;

	if (!ary_input_repeatable(path, &bytes))
		return ary_fail(err, ARY_INVALID, "%s must be a regular file", path);
	enum ary_status status = ary_input_read_all(path, FILE_BYTES_MAX, &text, err);
	const struct ary_tls_file file = {path, ary_buf_view(&text)};

	/* A command reads the file for each request, and the check parses each certificate. */
	if (status == ARY_OK && (pem->size == 0 || !ary_bytes_equal(file.text, ary_buf_view(pem))))
		status = ary_ca_bundle_check(&file, &count, err);
	if (status != ARY_OK) {
		ary_buf_release(&text);
		return status;
	}
	ary_buf_release(pem);
	*pem = text;
	return ARY_OK;
}
