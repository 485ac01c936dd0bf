/* SPDX-License-Identifier: MIT */
#include "api/auth/refusals.h"

#include "base/diag.h"

void ary_refusals_note(struct ary_api *api, enum ary_jwt_reason reason, struct ary_bytes issuer,
		       const char *detail)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];

	(void)api;
	ary_diag(ARY_DIAG_DEBUG, "jwt_refused", "reason=%s issuer=%.*s detail=%s",
		 ary_reason_name(reason), (int)issuer.size,
		 issuer.size > 0 ? (const char *)issuer.data : "", ary_diag_quote(detail, quoted));
}
