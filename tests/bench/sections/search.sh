# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# A page of a search beside a page of a plain list: its cost, and how long it delays a GET. One
# store answers both. In the samples, its plain list is the server `list`.

packages_of[search]=

# take_page_turn CASE SERVER TEXT: each round begins at other keys.
take_page_turn() {
	local used_us query="limit=1000&start=user/$((round % 9))"
	[[ $2 = list ]] || query+="&contains=$3"
	local pager=(python3 "$here/page_load.py" "${url_of[aryavarth]##*:}")
	count_cpu aryavarth follow_pages "${pager[@]}" "$turn_ms" "$query"
	sample "$1" "$2" page "$used_us / $(<"$work/pages") / 1000"
	spawn pager "${pager[@]}" 3600000 "$query"
	sleep 0.2
	load run aryavarth "keys=$((keys * 10))" "ms=$turn_ms" connections=1 pause_us=500
	is_running pager || fail_showing "$work/pager.err" "a page is wrong"
	stop pager
	sample "$1" "$2" delay "$p99_us / 1000"
	echo "    $1, round $round, $2: p99 of a GET $p99_us us"
}

follow_pages() {
	run_client "$work/pages" "$@" || fail_showing "$work/pages" "a page is wrong"
}

section_search() {
	((keys <= 1000000)) || fail "the store has ten times --keys, and at most ten million"
	need_packages python3
	begin_ours aryavarth "${program_of[aryavarth]}" --threads 1
	await_ours aryavarth
	fill_all aryavarth "keys=$((keys * 10))"
	warm_up aryavarth "keys=$((keys * 10))"
	served_by[list]=${served_by[aryavarth]}
	in_rounds take_page_turn 'search, no key matches' 'aryavarth list' nowhere
	in_rounds take_page_turn 'search, some keys match' 'aryavarth list' 77
	in_rounds take_page_turn 'search, all keys match' 'aryavarth list' user
	stop_servers
}

print_search_goals() {
	local case
	for case in 'search, '{'no key matches','some keys match','all keys match'}; do
		goal "$case: p99 of a GET / beside a list" most 1 "$case" delay list
	done
}

# print_search_table TITLE FIGURE
print_search_table() {
	local case
	echo
	begin_table "$1" aryavarth list
	list_cases "$2" "$kept/search.samples" | while read -r case; do
		stat_row "$case" "$case" "$2"
	done
}

print_search() {
	paragraph <<-'END'
		## Search (`search`)

		One client follows the pages of `GET /keys?limit=1000&contains=TEXT` through 10
		million keys. `list` is the same request without `contains`. Another client sends
		GETs meanwhile. The server has one event loop, so each GET can meet a page.
	END
	print_search_table 'ms of processor time per page' page
	print_search_table 'p99 of a GET, ms' delay
}
