#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: after a move or `places --repair`, each shard has a direct route to each owner and no
# needless entry. A repair writes nothing unless it is sure of the owners, and may die at any time.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck source=tests/lib/repair.sh
. "$(dirname "$0")/../lib/repair.sh"

start_at a "$a"
start_at b "$b"
start_at c "$c"
start_at d "$d"
for key in other p/1 q/1; do
	ask 201 -X PUT -d "$key" "$a/keys/$key"
done
expect 0 places --repair --server "$a"
ask 200 "$a/places"
is_body '{}'

# ---- 20 moves leave one hop, and no more entries than ranges ----
for to in "$b" "$c" "$d" "$a" "$c" "$b" "$a" "$d" "$c" "$d"; do
	move p/ "$a" "$to"
	[ "$to" != "$d" ] || to=$b
	move q/ "$a" "$to"
done
has_routes "$a" "p/>$d,q/>$b"
has_routes "$b" ">$a,p/>$d,q/>here"
has_routes "$d" ">$a,p/>here,q/>$b"
map_has "$b" "\"at\":\"$d\",\"store\":$(id_of "$d")"

# ---- An emptied shard can be switched off ----
expect 0 places --server "$c"
has out "^shard $(id_of "$d") is at $d$"
has out "^$c can be switched off"
check "only the emptied shard can be switched off" [ "$(count 'switched off' out)" = 1 ]
stop TERM c
for key in other p/1 q/1; do
	serves "$key" "$key" "$a" "$b" "$d"
done
expect 0 places --server "$b"
before=$(map_revisions "$a" "$b" "$d")
expect 0 places --repair --server "$d"
has out 'need no repair'
check "a needless repair writes nothing" [ "$(map_revisions "$a" "$b" "$d")" = "$before" ]

# ---- It is needed while a route names it. The address of --server gets into no route. ----
start_at c "$c"
misroute "$b" p/ "$c"
expect 0 places --server "$c"
! grep -q 'switched off' out || fail "a shard in a route is said to be needless"
expect 0 places --repair --server "$b"
has out "^$c can be switched off"
has_routes "$b" ">$a,p/>$d,q/>here"

# hooked COMMAND: breaks two routes. COMMAND runs once, before $proxy forwards a new map.
hooked() {
	echo "[ \"\$2\" != /places ] || { rm d.hook; $1; }" >d.hook
	misroute "$d" q/ "$a"
	misroute "$b" p/ "$a"
}
if has_command python3; then
	python3 -B "$top/tests/lib/hook_proxy.py" d "$d" 2>/dev/null &
	check "the proxy listens" wait_for test -s d.urls
	proxy=$(cut -d , -f 1 d.urls)

	# ---- The command is killed, and its write arrives afterwards ----
	# shellcheck disable=SC2016 # the hook's shell expands it
	hooked 'kill -9 "$(cat pid)"'
	exits 137 sh -c 'echo $$ >pid; exec "$@"' sh "$aryavarth" places --repair --server "$proxy"
	check "the write arrives" wait_for sh -c "curl -qs $d/places | grep -q $b"
	has_routes "$b" ">$a,p/>$a,q/>here"
	serves p/1 p/1 "$a" "$b" "$d"
	expect 0 places --repair --server "$proxy"
	has_routes "$b" ">$a,p/>$d,q/>here" # and not the address of --server
	map_lacks "$b" "$proxy"

	# ---- A move overtakes the repair, which begins again ----
	hooked "'$aryavarth' move q/ --server $b --to $d >/dev/null"
	expect 0 places --repair --server "$proxy"
	has_routes "$b" ">$a,p/>$d,q/>$d"
	has_routes "$d" ">$a,p/>here,q/>here"
	move q/ "$a" "$b"

	# ---- A route that does not work is taken back: its address dies with the write ----
	echo "touch d1.dead" >b.hook
	python3 -B "$top/tests/lib/hook_proxy.py" b "$b" 2>/dev/null &
	check "the second proxy listens" wait_for test -s b.urls
	expect 1 places --set "$(id_of "$d")" "$proxy" --server "$(cat b.urls)"
	assert_stderr "requests for 'p/' keep their route"
	has_routes "$a" "p/>$d,q/>$b"
	has_routes "$b" ">$a,p/>$d,q/>here"
fi

# ---- The routes to a dead shard stay, and the others are repaired ----
misroute "$d" "" "$b"
stop TERM a
expect 1 places --repair --server "$b"
check "the dead shard is named once" [ "$(count "$a" err)" = 1 ]
has_routes "$d" ">$b,p/>here"
start_at a "$a"
stop TERM d
misroute "$b" "" "$c"
expect 1 places --repair --server "$b"
assert_stderr 'when it is back'
has_routes "$b" ">$a,p/>$d,q/>here"
move q/ "$a" "$c"
check "a move only warns" grep -q "$d" moved
start_at d "$d"
expect 0 places --repair --server "$d"
has_routes "$d" ">$a,p/>here,q/>$c"

# ---- A shard that was switched off comes back with routes to one that is gone ----
stop TERM b
move q/ "$a" "$d"
stop TERM c
start_at b "$b"
expect 0 places --repair --server "$b"
has_routes "$b" ">$a,p/>$d,q/>$d"

# ---- Moving entries stay. The copy of a move that is over is abandoned, and removed. ----
send_step "$d" q/ here "\"to\":\"$b\",\"move\":$(map_revisions "$b" | tr -dc 0-9)"
number=$tag
send_step "$b" q/ copying "\"at\":\"$d\",\"move\":$number"
printf '%s\n' '{"cmd":"Set","key":"q/1","value":"copy"}' '{"cmd":"Mark"}' >lines
ask 200 -H 'Content-Type: application/x-ndjson' --data-binary @lines "$b/changes?move=$number"
expect 0 places --repair --server "$b"
! grep -q 'switched off' out || fail "the target of a move is said to be needless"
has_routes "$b" ">$a,p/>$d,q/>copying"
assert_key_count 1 "$b"
send_step "$d" q/ here "\"move\":$number"
expect 0 places --repair --server "$b"
has_routes "$b" ">$a,p/>$d,q/>$d"
assert_key_count 0 "$b"
ask 409 -X PUT -d "{\"q/\":{\"state\":\"copying\",\"at\":\"$d\",\"move\":$number}}" "$b/places"

# ---- The source's old copy stays until the target has taken over ----
send_step "$d" q/ here "\"to\":\"$b\",\"move\":$number"
number=$tag
send_step "$b" q/ copying "\"at\":\"$d\",\"move\":$number"
ask 200 -H 'Content-Type: application/x-ndjson' --data-binary @lines "$b/changes?move=$number"
handed="\"move\":$number,\"copied\":$number"
send_step "$b" q/ copying "\"at\":\"$d\",$handed"
send_step "$d" q/ away "\"at\":\"$b\",$handed"
expect 1 places --repair --server "$b"
map_has "$d" copied
send_step "$b" q/ here "$handed"
expect 0 places --repair --server "$b"
map_lacks "$d" copied
assert_key_count 1 "$d"
move q/ "$b" "$d"

# ---- An old copy of a directory answers to the same ID ----
stop TERM a
cp -r storea storee
start_at a "$a"
start_at e "$c"
ask 204 -X PUT -d other "$a/keys/other"
misroute "$b" "" "$c"
before=$(map_revisions "$a" "$b" "$c" "$d")
for option in --repair ''; do
	expect 1 places $option --server "$b"
	assert_stderr "two stores for shard $(id_of "$a")"
done
check "a repair writes nothing if two stores share an ID" \
	[ "$(map_revisions "$a" "$b" "$c" "$d")" = "$before" ]
stop TERM e
misroute "$b" "" "$a"

# ---- Two owners ----
move r/ "$a" "$b"
move p/ "$a" "$b"
stop TERM a
rm -r storea
mv storee storea
start_at a "$a"
before=$(map_revisions "$a" "$b" "$d")
expect 1 places --repair --server "$b"
assert_stderr "both own 'r/'"
check "a repair writes nothing in a split brain" [ "$(map_revisions "$a" "$b" "$d")" = "$before" ]

# ---- A frozen node is waited for once, and no shard gets the blame ----
for name in a b d; do
	stop TERM "$name"
done
rm -r storea storeb storec stored
start_at a "$a"
start_at b "$b"
start_at c "$c"
start_at d "$d"
for prefix in p/ r/ s/; do
	move "$prefix" "$a" "$b"
done
move q/ "$a" "$c"
send_step "$a" p/ away "\"at\":\"$d\",\"also\":[\"$b\"],\"store\":$(id_of "$b")"
# shellcheck disable=SC2154 # `start` sets it
kill -STOP "$pid_d"
expect 0 places --repair --server "$d,$a" --timeout-ms 1000
check "no shard is blamed: $(cat err)" [ ! -s err ]
check "no proxy has waited" [ "$(cat loga logc | count address_failed)" = 0 ]
map_has "$c" "\"at\":\"$b\",\"also\":\[\"$d\"\]"
kill -CONT "$pid_d"
stop TERM d

# ---- The keys of a shard are lost for good, and an empty store gives its prefixes away ----
stop TERM b
rm -r storeb
start_at b "$b"
expect 0 move p/ --server "$b" --to "$c" --force
ask 201 -X PUT -d new "$a/keys/p/1"
ask 503 "$a/keys/r/1"
expect 0 move r/ --server "$b" --to "$a" --force
ask 404 "$c/keys/r/1"

# ---- A shard that has missed such a move keeps its route, until the operator says otherwise ----
stop TERM a
expect 0 move s/ --server "$b" --to "$c" --force
stop TERM b
start_at a "$a"
expect 1 places --repair --server "$a"
assert_stderr 'gone for good.*--force'
ask 503 "$a/keys/s/1"
expect 0 places --repair --force --server "$a"
has_routes "$a" "p/>$c,q/>$c,s/>$c"
expect 0 places --server "$a"

# ---- A repair needs an admin's token ----
"$aryavarth" token reader read >tokens 2>reader
stop TERM a
start a --tokens tokens
# shellcheck disable=SC2154 # `start` sets it
expect 1 places --repair --server "$url_a" --token-file reader
assert_stderr 'needs a token with the permission admin'
finish
