# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2154 # common.sh sets $root
# For the scripts that drive a browser through tests/clients/browse/lib.mjs.

# need_browser chromium|firefox: installs this browser of Debian and the locked packages from npm,
# and tells lib.mjs where those are.
need_browser() {
	local locked=$root/tests/clients/browse
	unset http_proxy https_proxy all_proxy HTTP_PROXY HTTPS_PROXY ALL_PROXY
	export NPM_DIR=$root/build/browse
	case $1 in
	chromium) need_packages chromium-headless-shell ;;
	firefox) need_packages firefox-esr ;;
	*) die "there is no browser $1; name chromium or firefox" ;;
	esac
	command -v npm >/dev/null || need_packages npm
	if ! cmp -s "$locked/package-lock.json" "$NPM_DIR/installed"; then
		mkdir -p "$NPM_DIR"
		cp "$locked"/package*.json "$NPM_DIR"
		(cd "$NPM_DIR" && npm ci --no-audit --no-fund --ignore-scripts)
		cp "$locked/package-lock.json" "$NPM_DIR/installed"
	fi
}
