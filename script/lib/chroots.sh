# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# New systems of Debian in folders, for scripts that build or install in them. They are kept in
# $ROOTS (build/roots) for the next time. Source this after common.sh, and run it as root.
# shellcheck disable=SC2154 # root is from there
roots=${ROOTS:-$root/build/roots}

# in_root SYSTEM COMMAND...: runs it in system $roots/SYSTEM, without systemd, and with the network
# of this host. The project is in /src there. It has terminals, and its root is a mount point, so
# that tests can make mount namespaces.
in_root() {
	mkdir -p "$roots/$1/src" &&
		unshare --mount --pid --fork sh -c 'mount --bind "$0" "$0" &&
			mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" &&
			mount --bind "$1" "$0/src" && shift &&
			exec chroot "$0" "$@"' "$roots/$1" "$root" \
			env DEBIAN_FRONTEND=noninteractive LC_ALL=C "${@:2}"
}

# make_root RELEASE SYSTEM: a new system of this release of Debian in $roots/SYSTEM, as a copy of
# one that is made once.
make_root() {
	local base=$roots/$1-base
	mkdir -p "$roots" || return
	if [[ ! -e $base/made ]]; then
		rm -rf --one-file-system "$base"
		say "making a system of Debian $1"
		with_dots "$roots/$1.log" debootstrap --variant=minbase --include=systemd,curl \
			"$1" "$base" http://deb.debian.org/debian || return
		: >"$base/made"
	fi
	rm -rf --one-file-system "${roots:?}/$2"
	cp -a "$base" "$roots/$2" && rm "$roots/$2/made" &&
		cp /etc/resolv.conf "$roots/$2/etc"
}

# Debian 12 has libraft only in bookworm-backports, from which nothing else is taken.
install_for_arm64='
echo "deb http://deb.debian.org/debian bookworm-backports main" \
	>/etc/apt/sources.list.d/backports.list
dpkg --add-architecture arm64
apt-get -qq update
apt-get -qq install -y --no-install-recommends libraft-dev:arm64/bookworm-backports \
	libraft0:arm64/bookworm-backports libcmocka-dev:arm64 gcc-aarch64-linux-gnu \
	qemu-user-static
apt-get -qq build-dep -y --no-install-recommends -a arm64 /src'

# Makes system arm64, which builds for arm64: its compiler runs on this machine, and it has the
# libraries of arm64 and an emulator.
make_arm64_root() {
	local made=$roots/arm64/made
	[[ ! -e $made || $root/debian/control -nt $made ||
		$root/script/lib/chroots.sh -nt $made ]] ||
		return 0
	say "making a system that builds for arm64"
	make_root bookworm arm64 &&
		with_dots "$roots/arm64.log" in_root arm64 sh -ec "$install_for_arm64" &&
		: >"$made"
}
