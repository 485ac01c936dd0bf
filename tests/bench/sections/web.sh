# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# A web app with many users: page loads, and many pages that come back online at once.

packages_of[web]=python3-cryptography
web_rounds_max=3
loads_a_turn=20

# tell_pages SERVER STEP[/NUMBER]: runs a step of pages.mjs. Its result is in $work/answer.
tell_pages() {
	run_client "$work/answer" curl -sSf --noproxy '*' "${url_of[$1-pages]}/$2" ||
		fail_server "$1-pages" "has failed in the step $2"
}

start_pages() {
	spawn "$1-pages" node "$here/pages.mjs" "${url_of[$1]}" "$work"/{RS256,file}.jwts \
		"$keys_of_user"
	wait_until "$1-pages" grep -qs '^port' "$work/$1-pages.out"
	reach "$1-pages" http "$(awk '{ print $2 }' "$work/$1-pages.out")"
}

take_load_turn() {
	local used_us
	count_cpu "$2" tell_pages "$2" "load/$loads_a_turn"
	sample "$1" "$2" 'cpu ms' "$used_us / 1000 / $loads_a_turn"
	sample "$1" "$2" live "$(<"$work/answer")"
	echo "    $1, round $round, $2: $((used_us / loads_a_turn)) us"
	tell_pages "$2" check
}

take_return_turn() {
	local used_us first median last
	tell_pages "$2" leave
	fill "$2" prefix=other "keys=$((keys / 10))"
	tell_pages "$2" edit
	warm_and_rest "$2"
	count_cpu "$2" tell_pages "$2" return
	stop hold
	read -r first median last <"$work/answer"
	sample "$1" "$2" 'cpu ms' "$used_us / 1000"
	sample "$1" "$2" first "$first"
	sample "$1" "$2" median "$median"
	sample "$1" "$2" last "$last"
	echo "    $1, round $round, $2: $((used_us / 1000)) ms"
	tell_pages "$2" check
}

# The pages that will return open while the store is empty: that is quick with any --before.
section_web() {
	local rounds=$((rounds < web_rounds_max ? rounds : web_rounds_max)) name
	local pages=$((keys / 1000)) users=$((keys / keys_of_user))
	can_have 'the section' python3-cryptography 'Node.js 26' || return 0
	make_users RS256 $((pages + rounds * loads_a_turn))
	start_ours --tokens "$work/RS256.tokens" --compact-stale-bytes 0 --connections-max 4000
	for name in "${ours[@]}"; do
		settings_of[$name]+=" token=$(<"$work/file.jwts")"
		start_pages "$name"
		tell_pages "$name" "open/$pages"
	done
	fill_all "${ours[*]}" "keys=$((users * keys_of_user))" "users=$users"
	hold "$data"
	in_rounds take_load_turn 'page load' "${ours[*]}"
	stop hold
	in_rounds take_return_turn returns "${ours[*]}"
	stop_servers
}

print_web() {
	paragraph <<-END
		## Web apps (\`web\`)

		50,000 users have $keys_of_user keys of 100 B each, spread over the log. A page is
		the server's own [JavaScript module](../use/JAVASCRIPT.md) in Node.js, with an RS256
		token, over plain HTTP. Compaction is off, and \`--connections-max\` is 4,000.
		There are at most $web_rounds_max rounds. After
		each, the keys of every page are compared with the server's list.

		A page load is \`open()\` until the first sync is complete, with a token that the
		server has not seen. For the returns, 1,000 pages go offline and miss 100,000
		changes of other prefixes. Half of them also miss a delete and a new key of their
		own. Then all come online at once, on new connections.
		One thread runs all pages, and its speed limits how soon they are live.
	END
	begin_table ms "${shown[@]}"
	stat_row 'a page load: processor time of the server' 'page load' 'cpu ms'
	stat_row '... until the page is live' 'page load' live
	stat_row '1,000 returns: processor time of the server' returns 'cpu ms'
	stat_row '... until the first page is live' returns first
	stat_row '... until the median page is live' returns median
	stat_row '... until all are live' returns last
}
