# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# What the tests of the backups of several shards have in common. Source it after sharding.sh.
# shellcheck disable=SC2034,SC2154 # what is set here is used there, and the other way round

cd "$work" || exit 1

# put KEY VALUE: through shard a.
put() {
	expect 0 set --server "$url_a" "$1" "$2"
}

# destroy_stores NAME...: these stores lose their process and their disk.
destroy_stores() {
	for lost; do
		stop KILL "$lost"
		rm -r "store$lost"
	done
}

# replace_stores NAME...: an empty store at a new address replaces each of these.
replace_stores() {
	destroy_stores "$@"
	for renewed; do
		start "$renewed"
	done
}

# id_of URL: prints the shard ID.
id_of() {
	curl -qsS -o /dev/null -D - "$1/places" | sed -n 's/^aryavarth-store: \([0-9]*\).*/\1/Ip'
}

# contents URL...: prints the keys and values that these shards have themselves.
contents() {
	for contents_url; do
		"$aryavarth" export --server "$contents_url" 2>/dev/null
	done | sed '/"aryavarth:places"/d; s/"upload":[0-9]*//' | sort
}

# record_keys NAME: notes what the three shards have.
record_keys() {
	contents "$url_a" "$url_b" "$url_c" >"$1.keys"
	check "the shards have keys" [ -s "$1.keys" ]
}

# has_keys NAME: the three shards have each key of NAME once, and a lists all through its routes.
has_keys() {
	contents "$url_a" "$url_b" "$url_c" >now.keys
	cmp -s "$1.keys" now.keys ||
		fail "these are not the keys of $1: $(diff "$1.keys" now.keys | head | cut -c -200)"
	expect 0 places --server "$url_a"
	expect 0 list --server "$url_a"
	listed=$(count -v '^aryavarth:places$' out)
	check "shard a lists all keys" [ "$listed" -eq "$(count '^{"cmd":"Set"' "$1.keys")" ]
}

# restore_all STATUS FOLDER ARGUMENT...: restores the shards $id_a, $id_b and $id_c into a, b and c.
restore_all() {
	restore_status=$1
	shift
	expect "$restore_status" restore "$@" "$id_a=$url_a" "$id_b=$url_b" "$id_c=$url_c"
}

# distribute_prefixes: gives p/ to b, and p/in/ within it to c. Sets $id_a, $id_b and $id_c.
distribute_prefixes() {
	move p/ "$url_a" "$url_b"
	move p/in/ "$url_b" "$url_c"
	id_a=$(id_of "$url_a")
	id_b=$(id_of "$url_b")
	id_c=$(id_of "$url_c")
}

# is_killed CALL N ARGUMENT...: runs the program, and whether it was killed at its N-th such call.
is_killed() {
	killed_call=$1
	killed_when=$2
	shift 2
	status=0
	LSAN_OPTIONS=detect_leaks=0 strace -o /dev/null -e trace="$killed_call" \
		-e inject="$killed_call:signal=KILL:when=$killed_when" \
		"$aryavarth" "$@" >out 2>err || status=$?
	[ $status -eq 137 ]
} 2>/dev/null

can_trace=$(strace -o /dev/null echo yes 2>/dev/null)
