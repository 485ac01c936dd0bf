# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# The programs of a run: ours and the benchmark's tools, which are built here, and the other
# servers, which are installed from Debian's packages.

# Which command shows that a package is there.
declare -A command_of=([nginx]=nginx [redis-server]=redis-server [webdis]=webdis
	[etcd-server]=etcd [valgrind]=valgrind [openssl]=openssl [e2fsprogs]=mkfs.ext4 [iproute2]=ip
	[nftables]=nft)
server_packages='nginx redis-server webdis etcd-server'
policy=/usr/sbin/policy-rc.d
made_policy=no
as_root=()
((EUID == 0)) || as_root=(sudo)

is_installed() {
	if [[ $1 = libfuse3-dev ]]; then
		pkg-config --exists fuse3
	elif [[ $1 = libnghttp2-dev ]]; then
		pkg-config --exists libnghttp2
	elif [[ $1 = 'Node.js 26' ]]; then
		has_node
	elif [[ $1 = python3-* ]]; then
		/usr/bin/python3 -c "import $(tr - _ <<<"${1#python3-}")" 2>/dev/null
	else
		command -v "${command_of[$1]}" >/dev/null
	fi
}

# Whether --no-peers leaves out package $1.
is_left_out() {
	[[ $with_peers = no && " $server_packages " = *" $1 "* ]]
}

# Packages of servers start them at once; Debian's way to prevent that is a file that says no.
forbid_services() {
	[[ ! -e $policy ]] || return 0
	printf '#!/bin/sh\nexit 101\n' | "${as_root[@]}" tee "$policy" >/dev/null
	"${as_root[@]}" chmod 755 "$policy"
	made_policy=yes
}

allow_services() {
	[[ $made_policy = no ]] || "${as_root[@]}" rm -f "$policy"
	made_policy=no
}

# Installs those of the packages that are missing, as far as they can be had.
get_peers() {
	local package
	command -v apt-get >/dev/null || return 0
	for package; do
		is_installed "$package" || is_left_out "$package" && continue
		forbid_services
		need_packages "$package" || say "$package could not be installed"
	done
	allow_services
}

# Whether all of the packages $2... are there; says that $1 is left out when not.
can_have() {
	local what=$1 package
	shift
	for package; do
		! is_left_out "$package" || return 1
		is_installed "$package" && continue
		skip "$what" "$package is not installed"
		return 1
	done
}

skip() {
	say "SKIPPED: $1: $2"
	echo "- Skipped in \`$section\`: $1, because $2." >>"$work/about"
}

# build_tool NAME 'LIBRARY...' SOURCE...: a program of tests/bench, unless it is up to date.
build_tool() {
	local tool=$tools/$1
	[[ ! -x $tool || -n $(find "$root/tests/bench" -newer "$tool" -print -quit) ]] || return 0
	mkdir -p "$tools"
	# shellcheck disable=SC2046,SC2086 # lists of words
	"${CC:-cc}" -O2 -g -Wall -Wextra -D_GNU_SOURCE -I"$root/tests" -pthread -o "$tool" \
		"${@:3}" $(pkg-config --cflags --libs $2) -lm || fail "$1 cannot be built"
}

build_tools() {
	get_peers libnghttp2-dev
	build_tool load 'gnutls libnghttp2' "$root"/tests/bench/load/*.c
	build_tool bare_http libmicrohttpd "$root/tests/bench/bare_http.c"
	! is_installed libfuse3-dev || build_tool slow_disk fuse3 "$root/tests/bench/slow_disk.c"
}

# Sets the programs that are measured. --before may name a commit, which is built once.
find_programs() {
	local hash flags='-O2 -g -flto=auto' # as the packages
	if [[ -z $program ]]; then
		configure_tree "$root_of_build" "CFLAGS=$flags" &&
			run_make "$root_of_build" aryavarth || fail "the build failed"
		program=$root_of_build/aryavarth
		origin="commit $(git -C "$root" describe --always --dirty || echo unknown)"
	fi
	program_of[aryavarth]=$(realpath "$program")
	[[ -n $before ]] || return 0
	if [[ ! -f $before ]]; then
		hash=$(git -C "$root" rev-parse -q --verify "$before^{commit}") ||
			fail "$before is neither a program nor a commit"
		before=$root_of_build/before/$hash/aryavarth
		build_commit "$hash" "${before%/*}" "$flags" || fail "the build of $hash failed"
	fi
	program_of[before]=$(realpath "$before")
	ours+=(before)
}

# The conditions of a section. The report shows each different line once.
print_conditions() {
	local model versions
	model=$(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -n 1)
	echo "- $(date -u +%F), $(nproc) processors (${model:-unknown model})," \
		"$(awk '/^MemTotal/ { printf "%.0f", $2 / 2 ^ 20 }' /proc/meminfo) GiB of memory," \
		"Linux $(uname -r | cut -d- -f1), $(findmnt -no FSTYPE -T "$work")."
	versions="libmicrohttpd $(pkg-config --modversion libmicrohttpd)"
	! is_installed nginx || versions+=", nginx $(nginx -v 2>&1 | sed 's|.*/||')"
	! is_installed redis-server ||
		versions+=", Redis $(redis-server --version | sed 's/.* v=\([^ ]*\).*/\1/')"
	! is_installed webdis ||
		versions+=", webdis $(dpkg-query -W -f '${Version}' webdis | cut -d+ -f1)"
	! is_installed etcd-server ||
		versions+=", etcd $(etcd --version 2>&1 | sed -n '1s/.*: //p')"
	echo "- $versions."
	echo "- Aryavarth $("$program" --version | awk 'NR == 1 { print $NF }'), $origin." \
		"Rounds: $rounds, with turns of $seconds s."
}
