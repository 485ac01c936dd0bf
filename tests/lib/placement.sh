# SPDX-License-Identifier: MIT
# shellcheck shell=sh
# What tests of several stores have in common. Source it after shell.sh.
# shellcheck disable=SC2034,SC2154 # what is set here is used there, and the other way round

pids=
url_a=
url_b=
url_c=
url_d=
pid_a=
pid_b=
pid_c=
end_stores() {
	# shellcheck disable=SC2086 # these are words
	signal_children KILL $pids
	stop_all
}
trap end_stores EXIT

# start NAME ARGUMENT...: starts store NAME, which is a letter. Sets $pid_NAME and $url_NAME.
start() {
	name=$1
	shift
	: >"$work/log$name"
	"$aryavarth" serve --dir "$work/store$name" --listen 127.0.0.1:0 --threads 2 "$@" \
		2>"$work/log$name" >/dev/null </dev/null &
	eval "pid_$name=$!"
	pids="$pids $!"
	check "store $name serves" wait_for grep -q event=serving "$work/log$name"
	eval "url_$name=http://$(sed -n 's/.*event=listening address=\([^ ]*\).*/\1/p' \
		"$work/log$name")"
}

# stop NAME: stops store NAME, and waits until it has ended.
stop() {
	eval "stop_pid=\$pid_$1"
	kill "$stop_pid"
	wait "$stop_pid"
	pids=$(echo "$pids " | sed "s/ $stop_pid / /")
}

# move PREFIX FROM TO: moves PREFIX from the store at one URL to that at another.
move() {
	"$aryavarth" move "$1" --server "$2" --to "$3" >"$work/moved" 2>&1 ||
		fail "move $1 from $2 to $3: $(cat "$work/moved")"
}

# ask STATUS ARGUMENT...: curl gets this status; the body is in $work/body, the head in $work/head.
ask() {
	ask_status=$1
	shift
	ask_got=$(curl -qsS -o "$work/body" -D "$work/head" -w '%{http_code}' "$@" 2>"$work/said")
	[ "$ask_got" = "$ask_status" ] ||
		fail "curl $*: $ask_got, not $ask_status: $(head -c 400 "$work/body" "$work/said")"
}

# is_body TEXT: the last reply has this body.
is_body() {
	[ "$(cat "$work/body")" = "$1" ] || fail "the body is $(head -c 300 "$work/body"), not $1"
}

# has_head PATTERN: the last reply has a header line like this.
has_head() {
	grep -qi -- "$1" "$work/head" || fail "no '$1' in the head: $(cat "$work/head")"
}

# is_problem SLUG: the last reply is this problem.
is_problem() {
	grep -q "\"/problems/$1\"" "$work/body" || fail "this is not $1: $(cat "$work/body")"
}

# send_step URL PREFIX STATE MEMBERS: a step of a move. $tag is the revision in the reply.
send_step() {
	ask 204 -X PUT -d "{\"$2\":{\"state\":\"$3\",$4}}" "$1/places"
	tag=$(sed -n 's/^ETag: "\([0-9]*\)".*/\1/p' "$work/head")
}

# holds COUNT URL: the store has this many keys besides its placement map, hidden ones included.
holds() {
	ask 200 "$2/stats"
	grep -q "\"keys\":$(($1 + 1))[,}]" "$work/body" ||
		fail "$2 does not hold $1 keys: $(grep -o '"keys":[0-9]*' "$work/body")"
}

# map_has URL PATTERN, map_lacks URL PATTERN: the store's placement map matches, or does not.
map_has() {
	ask 200 "$1/places"
	grep -q -- "$2" "$work/body" || fail "no '$2' in the map of $1: $(cat "$work/body")"
}
map_lacks() {
	ask 200 "$1/places"
	! grep -q -- "$2" "$work/body" || fail "'$2' is in the map of $1: $(cat "$work/body")"
}

# flatten URL OWNER: the write of a repair that leaves the store one route, to OWNER. That route
# gets the number of a later move, which was cancelled.
flatten() {
	ask 200 "$1/places"
	flatten_move=$(grep -o '"move":[0-9]*' "$work/body" | cut -d : -f 2 | sort -n | tail -n 1)
	flatten_move=$((flatten_move + 9))
	send_step "$1" later/ copying "\"at\":\"$2\",\"move\":$flatten_move"
	send_step "$1" later/ away "\"at\":\"$2\",\"move\":$flatten_move"
	ask 204 -X PUT -H "If-Match: \"$tag\"" -d "{\"\":{\"state\":\"away\",\"at\":\"$2\"}}" \
		"$1/places"
}
