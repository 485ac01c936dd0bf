#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a script that drives a browser is online, sees none of the host's addresses, and keeps
# its arguments and exit status. Without the permission for a namespace, it still runs.
# Tier: plain
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

unshare --net ip link add type veth 2>/dev/null ||
	{ echo "skipped: needs root, network namespaces and iproute2"; exit 77; }

cd "$work" || exit 1
cat >run <<'END'
. "$1/script/lib/browser.sh"
need_packages() { :; }
enter_own_network "$@"
ip -oneline address show up | awk '$4 != "::1/128" { print $4 }' | xargs >addresses
ip -oneline link show >links
readlink /proc/self/ns/net >network
echo "$2" >argument
exit 3
END

ends_with_3() {
	local status=0
	"$@" bash run "$top" 'two words' || status=$?
	[[ $status = 3 && $(<argument) = 'two words' ]]
}

check "the script runs" ends_with_3 env
check "the script sees only its own addresses" [ "$(<addresses)" = '127.0.0.1/8 192.0.2.1/32' ]
check "the script's interface has a carrier" grep -q ' eth0@.*LOWER_UP' links
for capability in sys_admin net_admin; do
	check "the script runs without $capability" \
		ends_with_3 setpriv --inh-caps "-$capability" --bounding-set "-$capability"
	check "the script falls back to the host's network" \
		[ "$(<network)" = "$(readlink /proc/self/ns/net)" ]
done
finish
