# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# Bulk load of a file into an empty server: `aryavarth import` beside `redis-cli --pipe`.

packages_of[import]='redis-server'

# start_import_target NAME: starts that server, or replaces it by an empty one.
start_import_target() {
	stop "$1"
	rm -rf "${data:?}/$1"
	if [[ $1 = Redis ]]; then
		start_redis Redis "${redis_durable[@]}" "${redis_no_rewrite[@]}"
	else
		begin_ours "$1" "${program_of[$1]}"
		await_ours "$1"
	fi
}

# send_import NAME FILE
send_import() {
	if [[ $1 = Redis ]]; then
		redis-cli -h 127.0.0.1 -p "${url_of[$1]##*:}" --pipe <"$work/resp"
	else
		no_proxy='*' "${program_of[$1]}" import --server "${url_of[$1]}" "$2"
	fi >"$work/sent" 2>&1
}

# take_import_turn CASE NAME FILE COUNT
take_import_turn() {
	local name=$2 count=$4 begin_us client_s TIMEFORMAT='%3U + %3S'
	begin_us=$(cpu_us "$name")
	client_s=$({ time send_import "$name" "$3"; } 2>&1) ||
		fail_showing "$work/sent" "the import into $name has failed"
	grep -qxE "sets $count|errors: 0, replies: $count" "$work/sent" ||
		fail_showing "$work/sent" "$name has not imported all keys"
	await_idle "$name" 100
	sample "$1" "$name" cpu "(($client_s) * 1e6 + $(cpu_us "$name") - $begin_us) / $count"
	load run "$name" "keys=$count" ms=20
	start_import_target "$name"
}

section_import() {
	local name count=$((keys / 5)) servers="${ours[*]} Redis"
	"$tools/load" print "keys=$count" protocol=resp >"$work/resp"
	"$tools/load" print "keys=$count" protocol=lines >"$work/compact"
	sed 's/"cmd":"Set",//; s/"key":/& /; s/,"value":/, "value": /; s|/|\\u002f|
		s/}$/, "cmd": "Set"}\r/' "$work/compact" >"$work/spaced"
	for name in $servers; do
		start_import_target "$name"
	done
	for name in compact spaced; do
		in_rounds take_import_turn "import, $name lines" "$servers" "$work/$name" "$count"
	done
	stop_servers
}

print_import() {
	paragraph <<-'END'
		## Bulk load (`import`)

		`aryavarth import --server` and `redis-cli --pipe` load a file of 200,000 keys into
		an empty server. The values are 100 B of JSON. Both servers sync before they reply.
		The processor time is that of the client and the server together.

		The lines have no checksum. Compact lines are as `jq -c` writes them. Spaced lines
		have spaces, a `\u` escape, `cmd` as the last field, and CRLF.
	END
	begin_table 'us per key (ours / theirs)' "${shown[@]}" Redis
	print_rows import cost_cell
}
