# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# Many users with a JWT each: the cost of a GET, the memory for their tokens, and what they notice
# of one user who floods the server.

packages_of[users]='python3-cryptography valgrind'

# make_users ALGORITHM COUNT: their tokens are in $work/ALGORITHM.jwts. $work/ALGORITHM.tokens is
# the server's token file, which also has the token in $work/file.jwts.
make_users() {
	"$here/user_tokens.py" "$1" "$2" "$work/$1.jwks" >"$work/$1.jwts" || fail "no JWT was made"
	printf '%043d\n' 7 >"$work/file.jwts"
	cat >"$work/$1.tokens" <<-END
		issuer app https://id.example/ bench $1.jwks
		app write jwt user/{sub}/
		app read jwt user/0/
		app read jwt bench
		file write $(printf %043d 7 | sha256sum | cut -d ' ' -f 1)
	END
}

# start_for_users NAME ALGORITHM USERS OPTION...: a server that has a key of each user.
start_for_users() {
	begin_ours "$1" "${program_of[aryavarth]}" --tokens "$work/$2.tokens" "${@:4}"
	await_ours "$1"
	load fill "$1" "keys=$3" "tokens=$work/file.jwts"
}

# The file-token server has the same keys and token file, and is sent the token of the file.
measure_jwt_cost() {
	is_wanted 'GET with a JWT' || return 0
	start_for_users aryavarth RS256 "$users"
	start_for_users file-token RS256 "$users"
	load each aryavarth "keys=$users" "tokens=$work/RS256.jwts"
	settings_of[aryavarth]+=" tokens=$work/RS256.jwts"
	settings_of[file-token]+=" tokens=$work/file.jwts"
	warm_up 'aryavarth file-token' "keys=$users"
	compare 'GET with a JWT' 'aryavarth file-token' "keys=$users"
	stop_servers
}

count_jwt_instructions() {
	local beneath=("${callgrind[@]}" "--callgrind-out-file=$work/callgrind.%p") name
	local -A list_of=([aryavarth]=RS256 [file-token]=file)
	is_wanted 'counted JWT' && can_have 'the instructions' valgrind || return 0
	mkdir -p "$root_of_build/functions"
	for name in aryavarth file-token; do
		start_for_users "$name" RS256 1 --threads 1
		answers -f -X PUT -H 'Content-Type:' -d "$(printf %0100d 7)" \
			--oauth2-bearer "$(<"$work/file.jwts")" "${url_of[$name]}/keys/bench"
		count_requests 'counted JWT' "$name" \
			--oauth2-bearer "$(head -n 1 "$work/${list_of[$name]}.jwts")"
	done
	stop_servers
}

# note_growth FIGURE TOKENS EMPTY-KIB: each of the first TOKENS users makes one request.
note_growth() {
	load each aryavarth "keys=$2" "tokens=$work/HS256.jwts"
	grown_kib+=($(($(memory_of aryavarth RssAnon) - $3)))
	sample 'many JWTs' aryavarth "$1" "${grown_kib[-1]} / 1024"
}

measure_jwt_memory() {
	local empty_kib grown_kib=()
	is_wanted 'many JWTs' || return 0
	make_users HS256 "$keys"
	start_for_users aryavarth HS256 1
	settings_of[aryavarth]+=' protocol=http-shared'
	empty_kib=$(memory_of aryavarth RssAnon)
	note_growth 'a quarter' $((keys / 4)) "$empty_kib"
	note_growth 'all tokens' "$keys" "$empty_kib"
	sample 'many JWTs' aryavarth growth "${grown_kib[1]} / ${grown_kib[0]}"
	stop_servers
}

# token_of USER
token_of() {
	sed -n "$(($1 + 1))p" "$work/RS256.jwts"
}

# take_flooded_turn CASE SERVER: a turn of the users, beside a flood unless SERVER is "calm". Each
# round has a new flooder, who has a whole burst left. An error of the load generator fails the run.
take_flooded_turn() {
	local flooder=$((users + round)) sent refused asked failed
	if [[ $2 != calm ]]; then
		spawn flood "$here/user_flood.py" "${url_of[$2]##*:}" \
			"$flooder" "$(token_of "$flooder")" "$users" "$(token_of "$users")"
		wait_until flood grep -qs flooding "$work/flood.out"
	fi
	load run "$2" "ms=$turn_ms" "keys=$users" "tokens=$work/RS256.jwts" writes=2 connections=16
	sample "$1" "$2" p99 "$p99_us / 1000"
	sample "$1" "$2" rate "$requests * 1e6 / $took_us"
	[[ $2 != calm ]] || return 0
	stop flood
	read -r sent refused asked failed < <(tail -n 1 "$work/flood.out")
	((refused > 0 && asked > 0)) || fail_server flood "has not reached a limit"
	sample "$1" "$2" refused "100 * $refused / $sent"
	flood_errors=$((flood_errors + failed))
}

measure_flood() {
	local name flood_errors=0
	is_wanted 'beside a flood' || return 0
	for name in aryavarth calm; do
		start_for_users "$name" RS256 "$users"
		load each "$name" "keys=$users" "tokens=$work/RS256.jwts"
	done
	in_rounds take_flooded_turn 'beside a flood' 'aryavarth calm'
	sample 'beside a flood' aryavarth errors "$flood_errors"
	stop_servers
}

section_users() {
	local users=$((keys / 100))
	can_have 'the section' python3-cryptography || return 0
	make_users RS256 $((users + 1 + rounds))
	measure_jwt_cost
	count_jwt_instructions
	measure_jwt_memory
	measure_flood
}

print_users() {
	paragraph <<-'END'
		## Users with JWTs (`users`)

		10,000 users read a key of 100 B each, with RS256 tokens of about 800 bytes.
		`file-token` gets one token of the file instead. For the memory, a million users
		make one request each. In the flood, one user sends writes, uploads that never end,
		streams, waits and history queries on 212 connections. The others have 16
		connections, with 2% writes; `calm` has no flood.
	END
	begin_table '' aryavarth file-token calm
	stat_row 'GET: processor time, us' 'GET with a JWT' cpu
	stat_row 'GET: instructions of the program itself' 'counted JWT' 'own instructions'
	stat_row 'MiB of memory for 250,000 tokens' 'many JWTs' 'a quarter'
	stat_row '... for a million' 'many JWTs' 'all tokens'
	stat_row 'flood: p99 of the others, ms' 'beside a flood' p99
	stat_row '... their requests a second' 'beside a flood' rate
	stat_row '... % of the flood that gets 429' 'beside a flood' refused
}
