/* SPDX-License-Identifier: MIT */
#include "api/jwt/ed25519.h"

#include <gnutls/abstract.h>
#include <string.h>

#include "base/base64.h"
#include "base/number.h"

enum { SIGNATURE_BYTES = 64, SIGN_OF_X = 0x80 };

/* A key is the y of a point, in little-endian order, with the sign of x in its last bit. These are
 * all y of the eight points whose order divides the curve's cofactor, with that order. */
/* clang-format off */
static const char *const small_order[] = {
	"0100000000000000000000000000000000000000000000000000000000000000", /* 1 */
	"eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f", /* 1, unreduced */
	"ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f", /* 2 */
	"0000000000000000000000000000000000000000000000000000000000000000", /* 4 */
	"edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f", /* 4, unreduced */
	"26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05", /* 8 */
	"c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a", /* 8 */
};
/* clang-format on */

bool ary_ed25519_has_small_order(const uint8_t key[ARY_ED25519_KEY_BYTES])
{
	uint8_t y[ARY_ED25519_KEY_BYTES], digits[2 * ARY_ED25519_KEY_BYTES];

	memcpy(y, key, sizeof(y));
	y[sizeof(y) - 1] &= (uint8_t)~SIGN_OF_X;
	ary_format_hex((struct ary_bytes){y, sizeof(y)}, digits);
	for (size_t i = 0; i < sizeof(small_order) / sizeof(small_order[0]); i++) {
		if (memcmp(digits, small_order[i], sizeof(digits)) == 0)
			return true;
	}
	return false;
}

static gnutls_datum_t datum_of(const struct ary_buf *buf)
{
	return (gnutls_datum_t){buf->data, (unsigned)buf->size};
}

static enum ary_status verify(gnutls_datum_t input, gnutls_datum_t signature,
			      const uint8_t key[ARY_ED25519_KEY_BYTES])
{
	uint8_t copy[ARY_ED25519_KEY_BYTES]; /* a datum cannot point to constant bytes */
	const gnutls_datum_t point = {copy, sizeof(copy)};
	gnutls_pubkey_t public_key;
	int result;

	memcpy(copy, key, sizeof(copy));
	if (gnutls_pubkey_init(&public_key) < 0)
		return ARY_NO_MEMORY;
	result = gnutls_pubkey_import_ecc_raw(public_key, GNUTLS_ECC_CURVE_ED25519, &point, NULL);
	if (result >= 0)
		result = gnutls_pubkey_verify_data2(public_key, GNUTLS_SIGN_EDDSA_ED25519, 0,
						    &input, &signature);
	gnutls_pubkey_deinit(public_key);
	if (result == GNUTLS_E_MEMORY_ERROR)
		return ARY_NO_MEMORY;
	return result >= 0 ? ARY_OK : ARY_DENIED;
}

enum ary_status ary_ed25519_verify(const struct ary_jws *jws,
				   const uint8_t key[ARY_ED25519_KEY_BYTES])
{
	struct ary_buf input = {0}, signature = {0};
	enum ary_status status = ARY_NO_MEMORY;

	if (ary_buf_append(&input, jws->header) && ary_buf_append(&input, ary_bytes_of(".")) &&
	    ary_buf_append(&input, jws->payload))
		status = ary_base64url_decode(jws->signature, &signature);
	if (status == ARY_OK && signature.size == SIGNATURE_BYTES)
		status = verify(datum_of(&input), datum_of(&signature), key);
	else if (status != ARY_NO_MEMORY)
		status = ARY_DENIED;
	ary_buf_release(&input);
	ary_buf_release(&signature);
	return status;
}
