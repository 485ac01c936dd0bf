/* SPDX-License-Identifier: MIT */
#include "api/jwt/signature.h"

#if defined(HAVE_JOSE)

#include <jose/jose.h>

#include "log/json_guard.h"

/* libjose would print to standard error, once for each bad token. */
static void ignore_error(void *context, const char *file, int line, uint64_t code,
			 const char *format, va_list values)
{
	(void)context;
	(void)file;
	(void)line;
	(void)code;
	(void)format;
	(void)values;
}

static bool can_begin(jose_cfg_t *config, const json_t *jws, const json_t *key)
{
	jose_io_t *verifier = jose_jws_ver_io(config, jws, NULL, key, false);

	if (verifier == NULL)
		return false;
	jose_io_decref(verifier);
	return true;
}

/* Verifies JWS with JWK. If JWS is NULL, only begins to: libjose imports the key then, before it
 * looks at a signature. */
static bool passes(jose_cfg_t *config, const struct ary_jws *jws, struct ary_bytes jwk)
{
	json_t *key = json_loadb((const char *)jwk.data, jwk.size, 0, NULL);
	json_t *object = jws == NULL ? json_pack("{s:s}", "signature", "")
				     : json_pack("{s:s%,s:s%,s:s%}", "protected", jws->header.data,
						 jws->header.size, "payload", jws->payload.data,
						 jws->payload.size, "signature",
						 jws->signature.data, jws->signature.size);
	bool has_passed = key != NULL && object != NULL &&
			  (jws == NULL ? can_begin(config, object, key)
				       : jose_jws_ver(config, object, NULL, key, false));

	json_decref(key);
	json_decref(object);
	return has_passed;
}

static enum ary_status check(const struct ary_jws *jws, struct ary_bytes jwk)
{
	jose_cfg_t *config = jose_cfg();
	bool has_passed;

	if (config == NULL)
		return ARY_NO_MEMORY;
	jose_cfg_set_err_func(config, ignore_error, NULL);
	ary_json_guard_begin();
	has_passed = passes(config, jws, jwk);
	ary_json_guard_end();
	jose_cfg_decref(config);
	if (ary_json_guard_has_failed())
		return ARY_NO_MEMORY;
	return has_passed ? ARY_OK : ARY_DENIED;
}

bool ary_signature_is_supported(void)
{
	return true;
}

#else

static enum ary_status check(const struct ary_jws *jws, struct ary_bytes jwk)
{
	(void)jws;
	(void)jwk;
	return ARY_DENIED;
}

bool ary_signature_is_supported(void)
{
	return false;
}

#endif

enum ary_status ary_signature_check_key(struct ary_bytes jwk)
{
	return check(NULL, jwk);
}

enum ary_status ary_signature_verify(const struct ary_jws *jws, struct ary_bytes jwk)
{
	return check(jws, jwk);
}
