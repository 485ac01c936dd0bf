#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the server behind --dir is invisible. It does not listen, needs no network, and adds no
# proxy, timeout, URL limit or form parsing to a command.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
export ARYAVARTH_DIR=store ARYAVARTH_TIMEOUT_MS=1
export http_proxy=unknown://proxy.invalid all_proxy=unknown://proxy.invalid no_proxy=

# sockets PID TABLE...: prints the lines of these tables of /proc/net that belong to PID.
sockets() {
	find "/proc/$1/fd" -lname 'socket:*' -printf '%l\n' | tr -dc '0-9\n' >inodes
	(cd /proc/net && cat "${@:2}" 2>/dev/null) | grep -wFf inodes || true
}

# ---- A write that waits for its input ----

mkfifo pipe
"$aryavarth" set slow - <pipe 2>err &
writer=$!
exec 3>pipe
head -c 3000000 /dev/zero >&3
check "the inner server has its socket pair" [ "$(sockets $writer unix | wc -l)" -ge 2 ]
equals "the Internet sockets" "$(sockets $writer tcp tcp6 udp udp6)" ''
# The fourth column has the flags, of which a listener has one.
equals "the listeners" "$(sockets $writer unix | awk '$4 != "00000000"')" ''
echo end >&3
exec 3>&-
check "the write outlasts the timeout" wait $writer
expect 0 get slow
equals "the size" "$(wc -c <out)" 3000004

# ---- What a server would refuse or change ----

long=$(printf '\1%.0s' {1..1024})
expect 0 set "$long" 1
expect 0 list --prefix "$long" --contains "$long"
assert_stdout "$long\\n"
overlong=$(printf 'k%.0s' {1..100000})
expect 2 set "$overlong" v
assert_stderr '100000 bytes'
for key in "$overlong" ''; do
	expect 0 get --versions "$key"
	assert_stdout ''
done
expect 1 get --at 1 "$overlong"
expect 0 set app/A 1
expect 0 run app/ --optional "$overlong" -- true

keys=()
for number in {1..1000}; do keys+=("a/key/with/a/name/of/some/length/$number"); done
printf '{"cmd":"Set","key":"%s","value":"v"}\n' "${keys[@]}" >lines
expect 0 import lines
expect 0 get "${keys[@]}"
equals "the values of a multi-get" "$(grep -c '"value":"v"' out)" 1000

form=$'--b\r\nContent-Disposition: form-data; name="f"\r\n\r\ninside\r\n--b--\r\n'
for type in 'multipart/form-data; boundary=b' application/x-www-form-urlencoded; do
	expect 0 set --type "$type" form -- "$form"
	expect 0 get form
	check "a value of $type is stored as it comes" cmp out <(printf %s "$form")
	expect 0 stat form
	check "the type $type stays" grep -qxF "type $type" out
done

# ---- Errors have the store's own words ----

expect 0 import lines --dir damaged
head -c 3000000 /dev/zero >zeros
"$aryavarth" set --dir damaged --rotate-bytes 1MiB --checkpoint-bytes-min 1 zeros - <zeros
sed -i 's|length/500","value":"v"|length/500","value":"w"|' damaged/logs/0.log
# on_damage ARGUMENT...: the command meets the damage, which the SNAPSHOT has hidden so far.
on_damage() {
	rm -rf copy
	cp -Rp damaged copy
	expect 3 --dir copy "$@"
	assert_stderr '0.log.* offset'
	check "$1 speaks of no server" fails grep -E 'server|transfer|_cut_off' err
}
on_damage list --values a/
equals "the intact values" "$(wc -l <out)" 999
assert_stderr 'length/500$'
on_damage list --values --limit 600 a/
equals "the intact values within the limit" "$(wc -l <out)" 599
on_damage export --changes
on_damage compact --full

if unshare --map-root-user --net true 2>/dev/null; then
	check "a command needs no loopback" unshare --map-root-user --net "$aryavarth" set alone 1
fi
finish
