#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: script/bootstrap takes libraft 0.22.1 from Debian's own repository, whatever else the
# system lists. If the libraries are too old, it fails and names the image and the archive.
# Tier: plain
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

has_command apt-get || exit 77
cd "$work" || exit 1
# A copy takes no turns with the real scripts.
cp -r "$top/script" .
mkdir -p bin versions etc/apt/{apt.conf,preferences,sources.list}.d var/lib/apt/lists/partial \
	var/cache/apt
touch status

# The real apt reads repositories in this folder. Only its installations are simulated.
cat >apt.conf <<END
Dir "$work";
Dir::State::status "$work/status";
APT::Sandbox::User "root";
APT::Get::AllowUnauthenticated "true";
Acquire::AllowInsecureRepositories "true";
END
cat >bin/apt-get <<END
#!/bin/sh
case \$* in
*' install '*.deb) for file; do :; done; cp "\$file" versions/raft ;;
*' install '*libraft-dev)
	apt-cache policy libraft-dev | sed -n 's/.*Candidate: \(.*\)-.*/\1/p' >versions/raft ;;
*' install '*) [ ! -d upgrades ] || cp upgrades/* versions ;;
*) exec $(command -v apt-get) "\$@" ;;
esac
END
# A library has the version in versions/NAME. Without that file, it is new enough.
cat >bin/pkg-config <<'END'
#!/bin/sh
version=$(cat "versions/$2" 2>/dev/null) || version=99
case $1 in
--modversion) [ -n "$version" ] && echo "$version" ;;
--exact-version=*) [ "$version" = "${1#*=}" ] ;;
*) dpkg --compare-versions "$version" ge "${1#*=}" ;;
esac
END
printf '#!/bin/sh\nexec "$@"\n' >bin/sudo
printf '#!/bin/sh\n' | tee bin/{sleep,gcc,autoreconf,automake} >bin/aclocal
chmod +x bin/*

# describe_package NAME VERSION: prints its entry in an index. Its file holds only the version.
describe_package() {
	printf 'Package: %s\nVersion: %s-1+b1\nArchitecture: all\nFilename: %s\n' "$1" "$2" "$2.deb"
	printf 'Size: %d\nSHA256: %s\n\n' $((${#2} + 1)) "$(sha256sum <<<"$2" | cut -c -64)"
}

# publish SITE ORIGIN SUITE VERSION: a repository with this version of libraft.
publish() {
	local suite=$1/dists/$3 index
	index=main/binary-$(dpkg --print-architecture)/Packages
	mkdir -p "$suite/${index%/*}"
	echo "$4" >"$1/$4.deb"
	{ describe_package libraft-dev "$4" && describe_package libraft0 "$4"; } >"$suite/$index"
	cat >"$suite/Release" <<-END
		Origin: $2
		Codename: $3
		Date: Mon, 01 Jan 2024 00:00:00 UTC
		NotAutomatic: $([[ $3 = *-backports ]] && echo yes || echo no)
		SHA256:
		 $(sha256sum <"$suite/$index" | cut -c -64) $(wc -c <"$suite/$index") $index
	END
}

# bootstrap STATUS SITE/SUITE...: the script exits so on a system with these and without libraft.
bootstrap() {
	local source status=0
	for source in "${@:2}"; do
		echo "deb copy:${work// /%20}/${source%/*} ${source#*/} main"
	done >etc/apt/sources.list
	: >versions/raft
	PATH=$work/bin:$PATH APT_CONFIG=$work/apt.conf DPKG_ADMINDIR=$work \
		script/bootstrap server >out 2>err || status=$?
	[[ $status = "$1" ]] || fail "with ${*:2}, bootstrap exits with $status: $(cat out err)"
}

publish debian Debian bookworm 0.15.0
publish debian 'Debian Backports' bookworm-backports 0.22.1
publish debian Debian trixie 0.22.1
publish partial Debian bookworm 0.15.0
publish vendor Vendor bookworm 0.15.0
publish vendor Vendor bookworm-backports 0.23.0
publish ubuntu Ubuntu jammy 0.11.3

bootstrap 0 vendor/bookworm debian/bookworm
check "libraft is Debian's, although a vendor comes first" grep -qx 0.22.1 versions/raft
bootstrap 0 partial/bookworm debian/bookworm
check "a mirror without backports is skipped" grep -qx 0.22.1 versions/raft
bootstrap 0 debian/bookworm debian/bookworm-backports
check "a system that lists backports gets their libraft" grep -qx 0.22.1 versions/raft
bootstrap 0 debian/trixie
check "Debian 13 gets its own libraft" grep -qx 0.22.1 versions/raft
bootstrap 0 ubuntu/jammy
check "another system builds without clusters" grep -q 'without clusters' out

: >versions/jansson
bootstrap 1 ubuntu/jammy
assert_stderr 'installed, but not found: libjansson-dev'

mkdir upgrades
echo 2.13.1 >upgrades/jansson
bootstrap 1 ubuntu/jammy
assert_stderr 'jansson 2.13.1 (needs 2.14)'
assert_stderr 'the image .* or the archive'

echo 2.14 >upgrades/jansson
bootstrap 0 debian/trixie
finish
