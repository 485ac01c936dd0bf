/* SPDX-License-Identifier: MIT */
/* Promise: any bytes are a JWK set or are refused. Each key that is kept reads back unchanged, and
 * verifies no made-up signature. */
/* Tier: asan */
#include "api/jwt/jwk_set.h"
#include "api/jwt/signature.h"
#include "fuzz/fuzz.h"

const char fuzz_name[] = "jwks";
const unsigned long fuzz_runs = 3000;

static void check_key(const struct ary_jwk *key)
{
	const struct ary_jws jws = {ary_bytes_of("e30"), ary_bytes_of("e30"), ary_bytes_of("AQ")};
	struct ary_buf text = {0};
	struct ary_jwk_set *again;

	ARY_CHECK(ary_signature_verify(&jws, ary_buf_view(&key->text)) == ARY_DENIED);
	ARY_CHECK(ary_buf_printf(&text, "{\"keys\":[%.*s]}", (int)key->text.size,
				 (const char *)key->text.data));
	ARY_CHECK(ary_jwk_set_parse(ary_buf_view(&text), NULL, NULL, &again, NULL) == ARY_OK);
	ARY_CHECK(again->count == 1 && again->keys[0].algorithm == key->algorithm &&
		  ary_bytes_equal(ary_buf_view(&again->keys[0].text), ary_buf_view(&key->text)));
	ary_jwk_set_unref(again);
	ary_buf_release(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct ary_jwk_set *set = NULL;
	enum ary_status status =
		ary_jwk_set_parse((struct ary_bytes){data, size}, NULL, NULL, &set, NULL);

	ARY_CHECK(status == ARY_OK || status == ARY_INVALID);
	for (size_t i = 0; set != NULL && i < set->count; i++)
		check_key(&set->keys[i]);
	ary_jwk_set_unref(set);
	return 0;
}
