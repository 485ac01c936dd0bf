/* SPDX-License-Identifier: MIT */
/* Reads the output of `consul kv export`, or of Consul's /v1/kv/?recurse. Flags become the metadata
 * `consul-flags`. Omits folders, and a key's session, namespace and partition. */
#ifndef ARY_APP_FORMATS_CONSUL_H
#define ARY_APP_FORMATS_CONSUL_H

#include "app/formats/reader.h"

/* Returns borrowed until the process ends. */
const struct ary_format *ary_consul_format(void);

#endif
