/* SPDX-License-Identifier: MIT */
/* Admission: the checks of a request's head, before its body is read. Threads: any. */
#ifndef ARY_API_ADMISSION_H
#define ARY_API_ADMISSION_H

#include "api/api.h"

/* Checks the head of CALL, the cheapest checks first. Authorization comes before every other check
 * that depends on the route. Returns GO_ON, RESPOND, or PARK if CALL must first wait for a
 * ReadIndex (api/proxy/stale_map.h). */
enum ary_step ary_admission_check(struct ary_api *api, struct ary_call *call);

/* Runs the remaining checks after the ReadIndex wait. Returns GO_ON or RESPOND. */
enum ary_step ary_admission_resume(struct ary_api *api, struct ary_call *call);

/* Refuses CALL, because it has a body and its action takes none. Returns RESPOND. */
enum ary_step ary_admission_refuse_body(struct ary_call *call);

#endif
