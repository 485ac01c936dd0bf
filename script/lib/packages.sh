# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# Installs Debian packages, on machines as they are: another program may hold apt's lock, and an
# earlier installation may have been interrupted. common.sh sources this.
# shellcheck disable=SC2154 # root is from there

# Whether this user can install packages.
can_install() {
	command -v apt-get >/dev/null && { (($(id -u) == 0)) || command -v sudo >/dev/null; }
}

# Runs apt-get or dpkg as root. Its messages are in English, as with_lock reads them.
as_root() {
	local sudo=()
	(($(id -u) == 0)) || sudo=(sudo)
	"${sudo[@]}" env LC_ALL=C DEBIAN_FRONTEND=noninteractive "$@"
}

# follow_apt LOG: shows the status lines of apt-get as progress, and writes the other lines to LOG.
follow_apt() {
	local line status='^(dl|pm)status:.*:([0-9]+)(\.[0-9]+)?:([A-Z].*)'
	while IFS= read -r line; do
		if [[ $line =~ $status ]]; then
			((BASH_REMATCH[2] == 100)) ||
				show_progress "${BASH_REMATCH[2]}" 100 "${BASH_REMATCH[4]}"
		else
			printf '%s\n' "$line" >&3
		fi
	done 3>"$1"
	end_progress
}

# with_lock COMMAND...: runs apt-get or dpkg as root, as soon as no other program holds their locks.
# Shows the output if it fails. apt's own DPkg::Lock::Timeout covers only two of the four locks.
with_lock() {
	local log status holder waited=0
	log=$(mktemp) || return
	while :; do
		status=0
		(set -o pipefail && as_root "$@" 2>&1 | follow_apt "$log") || status=$?
		((status != 0)) || break
		holder=$(grep -m 1 -e 'Could not get lock' -e 'locked by another process' "$log") ||
			break
		((waited++ % 30 > 0)) ||
			say "waiting for another program that installs packages (${holder#E: })"
		sleep 2
	done
	((status == 0)) || tail -n 30 "$log" >&2
	rm -f "$log"
	return $status
}

# The status needs a descriptor of its own, because apt closes it for the scripts of the packages.
# sudo would not pass that descriptor on.
apt_get() {
	with_lock sh -c 'exec apt-get -qq -o Dpkg::Use-Pty=0 -o APT::Status-Fd=3 "$@" 3>&1' sh "$@"
}

# Prints the packages that are unpacked or configured only in part.
unfinished_packages() {
	dpkg-query -W -f '${db:Status-Status} ${binary:Package}\n' 2>/dev/null |
		sed -n 's/^\(half-[a-z]*\|unpacked\|triggers-[a-z]*\) //p'
}

# Whether an installation was interrupted, or still runs. dpkg keeps a journal until it is done.
is_interrupted() {
	compgen -G "${DPKG_ADMINDIR:-/var/lib/dpkg}/updates/[0-9]*" >/dev/null ||
		[[ -n $(unfinished_packages) ]]
}

# Finishes an installation that was interrupted. dpkg alone cannot configure a package whose
# dependencies were not unpacked yet, or one that was unpacked in part. apt-get fetches those.
finish_installation() {
	local rest
	is_interrupted || return 0
	say "finishing an installation that was interrupted"
	with_lock dpkg --configure -a 2>/dev/null || :
	is_interrupted || return 0
	mapfile -t rest < <(dpkg-query -W -f '${db:Status-Eflag} ${binary:Package}\n' |
		sed -n 's/^reinstreq //p')
	apt_get install -y --no-install-recommends --no-remove --fix-broken --reinstall "${rest[@]}"
}

# Makes apt ready to install.
prepare_apt() {
	apt_get update && finish_installation
}

install_packages() {
	prepare_apt && apt_get install -y --no-install-recommends "$@"
}

# Installs those of the Debian packages that are missing.
need_packages() {
	local missing=() package
	for package; do
		dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null |
			grep -qx installed || missing+=("$package")
	done
	((${#missing[@]} > 0)) || return 0
	can_install || die "please install, as root: ${missing[*]}"
	say "installing ${missing[*]}"
	in_turn "$root/script/bootstrap" install_packages "${missing[@]}"
}

# Whether the PATH has Node.js 26 or later, with its npm.
has_node() {
	[[ $(node --version 2>/dev/null) =~ ^v([0-9]+) ]] && ((BASH_REMATCH[1] >= 26)) &&
		command -v npm >/dev/null
}

# Ends the script without such a Node.js. Debian's is too old, so apt cannot help.
need_node() {
	has_node || die "this needs Node.js 26 or later with npm, and found" \
		"$(node --version 2>/dev/null || echo none); install it from https://nodejs.org"
}

# need_npm_packages SOURCE TARGET: installs the packages of SOURCE/package-lock.json in the folder
# TARGET, unless they are there.
need_npm_packages() {
	need_node
	mkdir -p "$2" && in_turn "$2" install_npm_packages "$@"
}

install_npm_packages() {
	cmp -s "$1/package-lock.json" "$2/installed" && return
	cp "$1"/package*.json "$2" &&
		(cd "$2" && npm ci --no-audit --no-fund --ignore-scripts) &&
		cp "$1/package-lock.json" "$2/installed"
}
