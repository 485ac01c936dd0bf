# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# Instructions of a request, counted by valgrind: the same on a busy host as on an idle one, so
# that a change of a hundredth is seen. Only what runs in the process counts, not the kernel.
# Comparisons use the program's own count, because most of the total is libmicrohttpd's memset.

packages_of[instructions]=valgrind
counted_requests=200
# The samples of the host's memory are left out: they come by the clock, not with requests.
callgrind=(valgrind -q --tool=callgrind --compress-strings=no --compress-pos=no
	'--toggle-collect=ary_cgroup_read_*' --collect-atstart=yes)

# The keys of the warm-up and of the counted requests, as globs of curl. What is behind # is not
# sent, and makes curl repeat itself.
warming_keys="bench#[1-$counted_requests]"
counted_keys=$warming_keys

# send_requests KEYS SERVER CURL-ARGUMENT...
send_requests() {
	answers -f "${@:3}" "${url_of[$2]}/keys/$1" || fail_server "$2" "does not answer"
}

# tell_valgrind SERVER OPTION
tell_valgrind() {
	callgrind_control "$2" "${pid_of[$1]}" >"$work/control" 2>&1 &&
		grep -q OK "$work/control" ||
		fail_showing "$work/control" "valgrind does not do as it is told"
}

# count_requests CASE SERVER CURL-ARGUMENT...: the lines "PLACE FUNCTION INSTRUCTIONS" of a request
# stay in build/bench/functions, most first. The place is the program or a library.
count_requests() {
	local case=$1 name=$2 functions=$root_of_build/functions/$1-$2.tsv
	# The first requests make what is made only once.
	send_requests "$warming_keys" "${@:2}"
	tell_valgrind "$name" --zero
	send_requests "$counted_keys" "${@:2}"
	tell_valgrind "$name" --dump
	awk -v requests="$counted_requests" -f "$here/lib/callgrind.awk" \
		"$work/callgrind.${pid_of[$name]}.1" | sort -t $'\t' -k 3,3gr >"$functions"
	sample "$case" "$name" instructions "$(sum_instructions '' "$functions")"
	sample "$case" "$name" 'own instructions' "$(grep -vE '^(lib|ld-)' "$functions" |
		sum_instructions '' -)"
	sample "$case" "$name" 'memset instructions' "$(sum_instructions memset "$functions")"
}

sum_instructions() {
	awk -F'\t' -v pattern="$1" '$0 ~ pattern { sum += $3 } END { print sum + 0 }' "$2"
}

# count_method CASE BARE-SERVER CURL-ARGUMENT...
count_method() {
	local beneath=("${callgrind[@]}" "--callgrind-out-file=$work/callgrind.%p") threads=1 name
	is_wanted "$1" || return 0
	start_ours --threads 1
	for name in "${ours[@]}"; do
		answers -f "${small_put[@]}" "${url_of[$name]}/keys/bench"
	done
	start_bare "$2" "${@:3}" "${url_of[aryavarth]}/keys/bench"
	for name in "${ours[@]}" "$2"; do
		count_requests "$1" "$name" "${@:3}"
	done
	stop_servers
}

# has_last_modified SERVER KEY: a value gets that header only when it is a second old.
has_last_modified() {
	answers -fI "${url_of[$1]}/keys/$2" && grep -q '^Last-Modified:' "$work/answer"
}

# GETs that miss the reply cache, because each key is read once.
count_misses() {
	local beneath=("${callgrind[@]}" "--callgrind-out-file=$work/callgrind.%p") name
	local warming_keys="warming/[1-$counted_requests]"
	local counted_keys="counted/[1-$counted_requests]"
	is_wanted 'uncached GET' || return 0
	start_ours --threads 1
	for name in "${ours[@]}"; do
		send_requests "$counted_keys" "$name" "${small_put[@]}"
		send_requests "$warming_keys" "$name" "${small_put[@]}"
		wait_until "$name" has_last_modified "$name" "warming/$counted_requests"
		count_requests 'uncached GET' "$name"
	done
	stop_servers
}

section_instructions() {
	local small_put=(-X PUT -H 'Content-Type:' -d "$(printf %0100d 7)")
	can_have 'the section' valgrind || return 0
	mkdir -p "$root_of_build/functions"
	count_method GET libmicrohttpd
	count_misses
	count_method PUT inline-sync "${small_put[@]}"
}

print_instructions() {
	local method
	paragraph <<-END
		## Instructions per request (\`instructions\`)

		Callgrind counts $counted_requests requests for 100 B on one connection, without
		the kernel. The reply cache answers \`GET\`, and \`uncached GET\` reads each key
		once. Compare the program's own count: most of the total is the \`memset\` of
		libmicrohttpd, which counts once per byte. Use a quiet host: other load moves
		\`PUT\` by a few percent. \`build/bench/functions\` gets the count of each function.
	END
	begin_table '' "${shown[@]}" libmicrohttpd inline-sync
	for method in GET 'uncached GET' PUT; do
		stat_row "$method, in the program itself" "$method" 'own instructions'
		stat_row '... with its libraries' "$method" instructions
		stat_row '... of that in `memset`' "$method" 'memset instructions'
	done
}
