#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: --default-ttl and ttl=none work on a follower.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

# Prints how many expiry times the leader has for a value that a follower gets with target $1.
count_expiries() {
	curl -qfsS -X PUT -d v "$follow_url/keys/$1" &&
		curl -qfsSI "$lead_url/keys/${1%\?*}" | count Aryavarth-Expires
}

export ARYAVARTH_DEFAULT_TTL=30d
start_steady
check "the default applies" [ "$(count_expiries plain)" = 1 ]
check "ttl=none overrides the default" [ "$(count_expiries 'lasting?ttl=none')" = 0 ]
finish
