# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2154 # common.sh sets $root
# For the scripts that drive a browser.

# need_browser chromium|firefox: installs this browser of Debian and the locked packages from npm,
# and tells tests/clients/browse/lib.mjs where those are.
need_browser() {
	unset http_proxy https_proxy all_proxy HTTP_PROXY HTTPS_PROXY ALL_PROXY
	export NPM_DIR=$root/build/browse
	case $1 in
	chromium) need_packages chromium-headless-shell ;;
	firefox) need_packages firefox-esr ;;
	*) die "there is no browser $1; name chromium or firefox" ;;
	esac
	need_npm_packages "$root/tests/clients/browse" "$NPM_DIR"
}

# enter_own_network ARGUMENT...: restarts this script with its arguments in a new network namespace.
# Chromium aborts its requests with ERR_NETWORK_CHANGED whenever the host gains or loses an address,
# as when a container starts. Install packages first: the namespace reaches no other host. Without
# the permission to make one, the script goes on in the host's network.
enter_own_network() {
	[[ -z ${HAS_OWN_NETWORK-} ]] && unshare --net true 2>/dev/null || return 0
	need_packages iproute2
	unshare --net ip link add type veth 2>/dev/null || return 0
	# With loopback alone, a browser counts as offline. A link-local address would appear late.
	HAS_OWN_NETWORK=yes exec unshare --net bash -ec '
		ip link set lo up
		ip link add eth0 type veth peer name eth1
		ip address add 192.0.2.1/32 dev eth0
		for link in eth0 eth1; do
			[[ ! -e /proc/net/if_inet6 ]] || ip link set "$link" addrgenmode none
			ip link set "$link" up
		done
		exec bash "$0" "$@"' "$0" "$@"
}
