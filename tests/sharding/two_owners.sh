#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `places PREFIX --winner` leaves one of two owners, and has saved every acknowledged write
# of the other. It may be killed after any step, and leaves longer prefixes with one owner alone.
# `places` tells stale routes from a lost shard.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck source=tests/lib/repair.sh
. "$(dirname "$0")/../lib/repair.sh"

has_command python3 || { echo "skipped: needs python3"; exit 77; }

# copy_a DIRECTORY: keeps the present directory of a.
copy_a() {
	stop TERM a
	cp -r storea "$1"
	start_at a "$a"
}

# put_back DIRECTORY: a starts with an older directory.
put_back() {
	stop TERM a
	rm -r storea
	mv "$1" storea
	start_at a "$a"
}

# has_keys FILE KEYS: the file sets exactly these keys.
has_keys() {
	has_keys=$(sed -n 's/.*"cmd":"Set","key":"\([^"]*\)".*/\1/p' "$1" | sort -u | xargs)
	[ "$has_keys" = "$2" ] || fail "$1 has the keys '$has_keys', not '$2'"
}

start_at a "$a"
start_at b "$b"
start_at c "$c"

# ---- The winner has missed its first move, and has no map ----
ask 201 -X PUT -d old "$a/keys/first/1"
copy_a old
move first/ "$a" "$b"
ask 204 -X PUT -d new "$a/keys/first/1"
put_back old
expect 0 places first/ --winner "$a" --save first --server "$b"
check "the newer value is saved" grep -q '"value":"new"' first
serves first/1 old "$a" "$b"
assert_key_count 0 "$b"
expect 0 places --server "$b"

# ---- Two owners of p/. Only a owns p/a/, and only c owns p/c/ ----
for key in p/1 p/a/1 q/1 other; do
	ask 201 -X PUT -d old "$a/keys/$key"
done
copy_a old
move p/ "$a" "$b"
move q/ "$a" "$b"
move p/a/ "$b" "$a"
move p/c/ "$b" "$c"
for key in p/1 q/1; do
	ask 204 -X PUT -d new "$a/keys/$key"
done
ask 201 -X PUT -d third "$a/keys/p/c/1"
put_back old
# The old directory has missed the move of p/c/ too.
expect 1 places p/c/ --winner "$c" --save nothing --server "$a"
assert_stderr "both own 'p/'"
has_keys nothing ''
head -c 3000000 /dev/urandom >large
ask 201 -T large "$a/keys/p/large"
ask 201 -T large "$a/keys/p/a/large"
ask 201 -X PUT -d '{}' -H 'Content-Type: application/json' -H 'Aryavarth-Meta-Color: red' \
	"$a/keys/p/typed?ttl=1000"

# ---- Other commands suggest --winner, which needs a split brain ----
for words in places "places --repair"; do
	# shellcheck disable=SC2086 # these are words
	expect 1 $words --server "$b"
	assert_stderr "own 'p/'.*--winner"
done
for force in '' --force; do
	expect 3 move q/ --server "$a" --to "$b" $force
	assert_stderr --winner
done
before=$(map_revisions "$a" "$b" "$c")
expect 1 places p/ --winner "$c" --save saved --server "$a"
assert_stderr 'cannot win'
expect 1 places p/ --winner "$b" --save saved --server "$c"
assert_stderr 'second owner'
expect 1 places p/ --winner "$b" --save saved --server "$b"
assert_stderr 'same shard'
serve --dir unrelated --await-data
expect 1 places p/ --winner "$server_url" --save saved --server "$a"
assert_stderr 'no route links'
ask 503 "$server_url/readyz"
stop_server TERM
expect 1 places p/ --winner "$b" --save first --server "$a"
assert_stderr 'first exists'
expect 1 places p/ --winner "$b" --save missing/saved --server "$a"
expect 2 places p/ --winner "$b" --server "$a"
ask 409 -X PUT -d "{\"p/\":{\"state\":\"here\",\"to\":\"$b\"},\"p/c/\":{\"state\":\"here\"}}" \
	"$a/places"
check "refused commands write no map and no file" \
	[ "$(map_revisions "$a" "$b" "$c")" = "$before" -a ! -e saved ]

# ---- The stale shard loses, and the command is killed after each step ----
python3 -B "$top/tests/lib/hook_proxy.py" a "$a" 2>/dev/null &
check "the proxy listens" wait_for test -s a.urls
proxy=$(cut -d , -f 1 a.urls)

# killed WHEN PATTERN [COMMAND]: the command dies at its first write like PATTERN. COMMAND runs
# before each of its writes. A write that is killed `before` never arrives, and its address dies.
killed() {
	cat >a.hook <<-END
		[ \$1 = after ] || ${3:-:}
		[ \$1 = $1 ] && grep -q '$2' || exit 0
		[ $1 = after ] || touch \$3.dead
		kill -9 \$(cat pid)
	END
	check "the command is killed $1 $2" exits 137 sh -c 'echo $$ >pid; exec "$@"' sh \
		"$aryavarth" places p/ --winner "$b" --save saved --server "$proxy" >out 2>err
	rm a.hook
}
handover='"p/":{[^}]*"copied":[0-9][0-9]'
killed after '"to"'
killed before "$handover"
proxy=$(cut -d , -f 2 a.urls)
has_keys saved 'p/1 p/large p/typed'
# A client writes before each step, for as long as the loser accepts that.
: >acknowledged
killed after "$handover" "{ key=p/late\$\$; curl -qsf -X PUT -d late -o /dev/null \
-H 'Aryavarth-Store: $(id_of "$a")' $a/keys/\$key && echo \$key >>acknowledged; }"
has_keys saved "$(printf 'p/1\np/large\np/typed\n' | sort - acknowledged | xargs)"
check "a late write was acknowledged" test -s acknowledged
has_keys saved.[0-9]* 'p/1 p/large p/typed'
check "only the parts of p/large are saved" \
	[ "$(grep '"cmd":"Part"' saved | count '"part":0')" = 1 ]
cp saved complete
killed after '"away"'
expect 1 places p/ --winner "$b" --save saved --server "$a"
assert_stderr "both own 'q/'"
assert_key_count 5 "$a"

# ---- The stale shard wins ----
expect 0 places q/ --winner "$a" --save newer --server "$b"
has_keys newer q/1
expect 0 places p/ --winner "$b" --save saved --server "$a"
check "a repeat leaves the file alone" cmp saved complete
expect 0 places --server "$a"
serves p/1 new "$a" "$b" "$c"
serves q/1 old "$a" "$b" "$c"
serves p/a/1 old "$a" "$b" "$c"
serves p/c/1 third "$a" "$b" "$c"

# ---- The file is an ordinary import ----
before=$(map_revisions "$a" "$b" "$c")
grep -e '"key":"p/large' -e '^{"cmd":"Part"' saved | "$aryavarth" import --server "$b" - >out
check "one large value can be taken" grep -q '^sets 1$' out
expect 0 import --server "$a" saved
check "no map has changed" [ "$(map_revisions "$a" "$b" "$c")" = "$before" ]
serves p/1 old "$b"
ask 200 "$b/keys/p/large"
check "the large value is whole" cmp body large
ask 200 "$b/keys/p/typed"
has head '^Content-Type: application/json'
has head '^Aryavarth-Meta-Color: red'
check "the expiry is saved" grep -q 'p/typed.*"expires"' saved

# ---- Stale routes ----
stop TERM c
start_at c "$d"
expect 1 places --server "$a"
assert_stderr 'may only have other addresses.*only if their disks are lost'
expect 1 places --server "$d"
check "no restore is suggested" sh -c '! grep restore err'
line=$(sed -n 's/^ *aryavarth \(places --set\)/\1/p' err)
check "places prints the exact --set command" \
	[ "$line" = "places --set $(id_of "$d") $d --server $d" ]
# shellcheck disable=SC2086 # these are words
expect 0 $line
expect 0 places --server "$a"

# ---- The loser was recovered from before its first move, so it has a new ID and no map ----
for name in a b c; do
	stop TERM "$name"
done
rm -r storea storeb
start_at a "$a"
start_at b "$b"
move p/ "$a" "$b"
expect 0 set --dir recovered p/1 stale
put_back recovered
expect 0 places p/ --winner "$b" --save last --server "$a"
has_keys last p/1
expect 0 places --server "$b"
ask 201 -X PUT -d new "$b/keys/other"
finish
