/* SPDX-License-Identifier: MIT */
/* Reads the output of `etcdctl get -w json`, or of etcd's /v3/kv/range. Omits keys with a lease.
 * Refuses an export that is incomplete, or has keys but no value at all. */
#ifndef ARY_APP_FORMATS_ETCD_H
#define ARY_APP_FORMATS_ETCD_H

#include "app/formats/reader.h"

/* Returns borrowed until the process ends. */
const struct ary_format *ary_etcd_format(void);

#endif
