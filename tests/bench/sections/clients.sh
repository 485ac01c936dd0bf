# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# The clients for JavaScript and Python: what a `get` costs beside the bare HTTP library, and
# what Django's calls with many keys cost beside those of its backend for Redis.

packages_of[clients]='python3-httpx redis-server'
client_key=session/42
client_rounds_factor=3
client_python=(env "PYTHONPATH=$root/clients/python" /usr/bin/python3 -B)
# From conda-forge: Django has a backend for Redis since version 4, and Debian 12 has 3.2.
django_packages=(python=3.13 django=5.2 httpx=0.28 redis-py=7)

# measure_client CASE COMMAND...: the command takes all turns, so that it stays warm.
measure_client() {
	local round name used_us
	is_wanted "$1" || return 0
	run_client "$work/costs" "${@:2}" "$client_key" $((rounds * client_rounds_factor)) ||
		fail_showing "$work/costs" "$1 has failed"
	while read -r round name used_us; do
		sample "$1" "$name" cpu "$used_us"
	done <"$work/costs"
}

# measure_clients TEXT URL,...
measure_clients() {
	measure_client "JavaScript, $1" node --no-warnings "$here/client_cost.mjs" "$2"
	measure_client "Python, $1" "${client_python[@]}" "$here/client_cost.py" sync "$2"
	measure_client "Python with asyncio, $1" \
		"${client_python[@]}" "$here/client_cost.py" async "$2"
}

measure_django() {
	local call dir=$tools/django
	local cost=(env "PYTHONPATH=$root/clients/python" "$dir/bin/python" -Bs
		"$here/django_cost.py")
	is_wanted 'Django, set_many of 50 keys' || is_wanted 'Django, delete_many of 50 keys' ||
		return 0
	can_have Django redis-server || return 0
	if ! "${cost[@]}" &>/dev/null &&
		! micromamba create -qy -p "$dir" -c conda-forge "${django_packages[@]}" >&2; then
		skip Django 'micromamba is missing, or could not install it'
		return 0
	fi
	start_redis Redis
	"${cost[@]}" >>"$work/about"
	for call in set_many delete_many; do
		measure_client "Django, $call of 50 keys" \
			"${cost[@]}" "$call" "${url_of[first]}" "${url_of[Redis]##*:}"
	done
}

section_clients() {
	local name value
	can_have 'the section' 'Node.js 26' python3-httpx || return 0
	printf -v value '{"user":"ann","cart":[17,42],"note":"%s"}' "$(printf 'x%.0s' {1..61})"
	for name in first second third; do
		begin_ours "$name" "${program_of[aryavarth]}"
		await_ours "$name"
		answers -f -X PUT --json "$value" "${url_of[$name]}/keys/$client_key" ||
			fail_server "$name" 'has refused the value'
	done
	printf -- '- The clients: Node.js %s, %s, httpx %s.\n' "$(node -p process.versions.node)" \
		"$(/usr/bin/python3 -V)" \
		"$(/usr/bin/python3 -c 'import httpx; print(httpx.__version__)')" >>"$work/about"
	measure_clients 'one address' "${url_of[first]}"
	measure_clients 'three addresses' "${url_of[first]},${url_of[second]},${url_of[third]}"
	measure_django
	stop_servers
}

print_client_goals() {
	local client
	for client in JavaScript Python 'Python with asyncio'; do
		cost_goal "$client, one address" bare 1.3
		cost_goal "$client, three addresses" bare 1.3
	done
	cost_goal 'Django, set_many of 50 keys' Redis 2.0
	cost_goal 'Django, delete_many of 50 keys' Redis 4.0
}

print_clients() {
	paragraph <<-END
		## The clients for JavaScript and Python (\`clients\`)

		Here the processor time is that of the [client's](../use/CLIENTS.md) process,
		with all its threads.
		A \`get\` reads 100 B of JSON over plain HTTP, one call at a time. \`bare\`
		reads and parses the same value with \`fetch\` without a timeout, or with an httpx
		client that keeps its connection. With three addresses, the first one answers, and
		the client also watches for a frozen node.

		Both take turns in one process, after a warm-up. A turn has 500 calls in JavaScript
		and 100 in Python. There are $client_rounds_factor times as many rounds as in other
		sections.

		The rows for Django compare our cache backend with Django's own for Redis, without
		hiredis. Each value is a small dict, and a turn has 20 calls. Only our server syncs
		each write to disk. After the wait for a sync, the same code takes more processor
		time. So these rows also depend on the disk, and on the machine's load.
	END
	begin_table 'us per call (ours / theirs)' aryavarth bare Redis
	print_rows clients cost_cell
}
