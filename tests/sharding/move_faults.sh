#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a move between clusters outlives a node that dies at any of its writes, and a repair
# before any of them. It renews the pause of writes for a slow target, but not beyond --pause-max.
# Of the faults, one in ARYAVARTH_ONE_IN is tried. ARYAVARTH_SEED chooses the sample.
# Tier: tsan
seed=${ARYAVARTH_SEED:-$$}
one_in=${ARYAVARTH_ONE_IN:-3}
[ "$one_in" -le 16 ] || one_in=16
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

command -v python3 >/dev/null || { echo "skipped: there is no python3"; exit 77; }
cd "$work" || exit 1

start a
start b
export aryavarth url_a url_b
for name in a b; do
	eval "python3 -B \"\$top/tests/lib/hook_proxy.py\" $name \$url_$name 2>>logp &"
done
check "the proxies listen" wait_for test -s a.urls -a -s b.urls
from=a
to=b
ask 201 -X PUT -d 0 "$url_a/keys/p/1"

# hook: standard input is the hook of both shards.
hook() {
	tee a.hook >b.hook
}

# moves VALUE: p/ moves to the other shard, with this value of p/1.
moves() {
	expect 0 move p/ --server "$(cat "$from.urls")" --to "$(cat "$to.urls")"
	rm -f ./*.dead ./*.hook
	eval "assert_key_count 0 \$url_$from; assert_key_count 1 \$url_$to;" \
		"map_lacks \$url_$from copied"
	ask 200 "$url_a/keys/p/1"
	is_body "$1"
	set -- "$from"
	from=$to
	to=$1
}

# ---- A node dies before or after each write of the command, of which a move has eight ----
echo "ARYAVARTH_SEED=$seed"
moves 0
for event in $(seq $((seed % one_in + 1)) "$one_in" 16); do
	ask 204 -X PUT -d "$event" "$url_a/keys/p/1"
	: >events
	hook <<-EOF
		echo >>events
		[ \$(wc -l <events) != $event ] || : >\$3.dead
	EOF
	moves "$event"
	assert_stderr 'trying again'
done

# ---- A repair comes before each write, also one that changes the number of a removal ----
hook <<'EOF'
[ "$1" = before ] && mkdir repairing 2>/dev/null || exit 0
"$aryavarth" places --repair --server "$url_a" >/dev/null 2>&1
rmdir repairing
EOF
moves "$event"
[ "$from" = b ] || moves "$event"
mkfifo paused resumed
hook <<'EOF'
[ "$1 ${2%%=*}" = 'before /changes?move' ] && mkdir raised 2>/dev/null || exit 0
echo >paused
cat resumed
EOF
{ cat paused && { flatten_map "$url_b" "$url_a"; : >flattened; }; : >resumed; } &
moves "$event"
check "a repair has raised the move's number" test -e flattened

# ---- A slow target ----
# slow_down CONDITION: a client writes during each round until a handover is refused. The next round
# lasts until CONDITION holds.
slow_down() {
	rm -f refused waited renewals
	cat >a.hook <<-'EOF'
		[ "$1" = after ] && body=$(grep '"away".*"copied"') || exit 0
		case $body in *'"copied":1'[,}]*) echo >>renewals ;; *) : >refused ;; esac
	EOF
	cat >b.hook <<-EOF
		write() {
			curl -qs -o /dev/null -w '%{http_code}' -X PUT -d "\$1" "$url_a/keys/p/1"
		}
		case "\$1 \$2" in 'before /changes'*) ;; *) exit 0 ;; esac
		[ -e refused ] || { write slow >/dev/null; exit 0; }
		for _ in \$(seq 400); do
			if $1; then write late >waited; break; fi
			sleep 0.05
		done 2>/dev/null
	EOF
}

# shellcheck disable=SC2016 # the hook expands it
slow_down '[ "$(write slow)" = 204 ]'
expect 3 move p/ --server "$(cat a.urls)" --to "$(cat b.urls)" --pause-max 1s
assert_stderr 'must pause for about [0-9.]* s; raise --pause-max to [0-9]*s'
check "the pause has lapsed by itself" grep -q 204 waited
ask 204 -X PUT -d free "$url_a/keys/p/1"

# shellcheck disable=SC2016
slow_down '[ "$(wc -l <renewals)" -ge 9 ]'
expect 0 move p/ --server "$(cat a.urls)" --to "$(cat b.urls)" --pause-max 60s
check "renewals make the pause longer than two seconds" grep -q 503 waited
assert_stderr '^round [0-9]*: [0-9]* values, [0-9]* bytes, backlog .*; writes are paused$'
ask 200 "$url_b/keys/p/1"
is_body slow
finish
