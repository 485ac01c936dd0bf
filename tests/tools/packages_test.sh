#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the scripts wait while another program holds a lock of apt or dpkg, finish an
# installation that was interrupted, and show apt's progress, or else why it failed.
# They refuse an old Node.js.
# Tier: plain
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

# Stand-ins for the system's tools, with their messages. The files of this folder are their state.
cd "$work" || exit 1
mkdir bin updates
export DPKG_ADMINDIR=$work
cat >bin/apt-get <<'END'
#!/bin/sh
echo "apt-get $*" >>calls
if [ -s locks ]; then
	head -n 1 locks >&2
	sed -i 1d locks
	exit 100
fi
case $* in
*update) exit 0 ;;
*--fix-broken*) : >states ;;
*unknown) echo 'E: Unable to locate package unknown' >&2 && exit 100 ;;
esac
[ ! -e updates/0000 ] && [ ! -s states ] || { echo 'E: dpkg was interrupted' >&2; exit 100; }
echo 'Selecting previously unselected package jq.'
# The scripts of packages would lose their output if the status went there.
case $* in
*Status-Fd=3*) echo 'pmstatus:jq:amd64:42.8571:Unpacking jq (amd64)' >&3 ;;
esac
END
cat >bin/dpkg <<'END'
#!/bin/sh
echo "dpkg $*" >>calls
rm -f updates/0000
sed -i '/^unpacked/d' states
[ ! -s states ]
END
cat >bin/dpkg-query <<'END'
#!/bin/sh
case $* in
*Eflag*) sed -n 's/^half-installed/reinstreq/p' states ;;
*binary:Package*) cat states ;;
esac
END
printf '#!/bin/sh\nexec "$@"\n' >bin/sudo
printf '#!/bin/sh\n' >bin/sleep
chmod +x bin/*
touch locks states

# install STATUS PACKAGE: need_packages ends so. It takes no turns with the real scripts.
install() {
	: >calls
	status=0
	# shellcheck disable=SC2016 # for that shell
	PATH=$work/bin:$PATH bash -c '. "$0/script/lib/common.sh"; in_turn() { "${@:2}"; }
		set -euo pipefail; need_packages "$1"' "$top" "$2" >out 2>err || status=$?
	[ $status -eq "$1" ] || fail "installing $2 ends with $status: $(cat out err calls)"
}

install 0 jq
assert_stdout '==> installing jq\n[42/100] Unpacking jq (amd64)\n'
check "a sound system needs no repair" [ "$(count 'dpkg \|fix-broken' calls)" -eq 0 ]

cat >locks <<'END'
E: Could not get lock /var/lib/apt/lists/lock. It is held by process 7 (apt-get)
E: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 8 (unattended-upgr)
dpkg: error: dpkg frontend lock was locked by another process with pid 8
END
install 0 jq
check "the script names the lock's holder" grep -q 'waiting for .*process 7 (apt-get)' out
check "a held lock causes no error message" [ ! -s err ]
check "the script retries until the locks are free" [ "$(count update calls)" -eq 4 ]

install 100 unknown
assert_stderr 'Unable to locate package unknown'
check "another error is not tried again" [ "$(count unknown calls)" -eq 1 ]

touch updates/0000
echo 'unpacked make' >states
install 0 jq
check "the script announces the repair" grep -q 'finishing an installation' out
check "dpkg configures what was unpacked" grep -qx 'dpkg --configure -a' calls

echo 'half-installed gcc' >states
install 0 jq
check "a package that was unpacked in part comes again" grep -q -e '--reinstall gcc$' calls

# need_node_with VERSION: runs need_node with such a Node.js, or with none.
need_node_with() {
	printf '#!/bin/sh\n%s\n' "[ -n '$1' ] && echo $1" >bin/node
	cp bin/sleep bin/npm
	chmod +x bin/node
	# shellcheck disable=SC2016 # for that shell
	PATH=$work/bin:$PATH bash -c '. "$0/script/lib/common.sh"; need_node' "$top" 2>err
}

for version in v26.0.0 v100.1.0; do
	check "Node.js $version is accepted" need_node_with $version
done
for version in v25.9.0 v8.0.0 ''; do
	need_node_with "$version" && fail "Node.js '$version' is accepted"
	check "the refusal names both versions" grep -q "Node.js 26 .*found ${version:-none};" err
done
finish
