#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: with the packed clients and the manual's settings, an Express app in CommonJS passes its
# Jest tests. A restart of the one server fails no request of that app, or of a Django app under
# gunicorn and uWSGI, and logs nobody out.
# Tier: plain
set -uo pipefail

# shellcheck source=script/lib/common.sh
. "$(dirname "$0")/../../script/lib/common.sh"
# shellcheck source=tests/lib/job.sh
. "$root/tests/lib/job.sh"
sources=$root/tests/jobs/web_apps
frameworks=$root/build/web_apps
unset NODE_PATH FORCE_COLOR "${!ARYAVARTH_@}"
export ARYAVARTH_SERVER=http://$host:8080 PYTHONPATH=$work/packages
declare -A ports=([express]=8001 [gunicorn]=8002 [uwsgi]=8003)
# The clients wait for the first three seconds of an outage.
PROMISED_MS=3000

# manual_block TEXT: prints the first code block of CLIENTS.md that has this text.
manual_block() {
	awk -v text="$1" '
		/^```/ && is_inside && index(block, text) { printf "%s", block; exit }
		/^```/ { is_inside = !is_inside; block = ""; next }
		{ block = block $0 "\n" }' "$installed_manual/CLIENTS.md" | grep .
}

install_apps() {
	cp -r "$sources" app
	echo '{}' >app/package.json
	# Node also looks for packages in the parent folders.
	ln -s "$frameworks/node_modules" node_modules
	env -C app npm install --offline --cache "$work/cache" --no-audit --no-fund \
		--loglevel error "$tarball"
	{
		echo 'module.exports = (app, secret) => {'
		manual_block 'new AryavarthStore' |
			sed -E 's/^import (.*) from (.*)/const \1 = require(\2)/'
		echo '}'
	} >app/sessions.js
	/usr/bin/python3 -m pip install --quiet --no-cache-dir --no-index --no-deps \
		--root-user-action ignore --target packages "$wheel"
	manual_block SESSION_ENGINE >app/manual_settings.py
}

# Not with `ask`, whose responses are checked against the store's API description.
is_up() {
	[[ $(command curl -qs -o /dev/null -w '%{http_code}' "$1/me") = 401 ]]
}

start_apps() {
	local app
	spawn express env -C app node server.js "$host" "${ports[express]}"
	spawn gunicorn env -C app /usr/bin/python3 -m gunicorn --workers 3 --preload \
		--bind "$host:${ports[gunicorn]}" shop
	spawn uwsgi env -C app PATH=/usr/bin:/bin uwsgi --plugin python3 --master --processes 2 \
		--enable-threads --need-app --die-on-term --disable-logging \
		--http-socket "$host:${ports[uwsgi]}" --module shop
	at_exit 'end_children TERM'
	at_exit '! has_failed || grep -v " connects$" "${!ports[@]}" | tail -n 100'
	for app in "${!ports[@]}"; do
		urls+=("http://$host:${ports[$app]}")
		wait_seconds=120 wait_for is_up "${urls[-1]}"
	done
}

# has_been_refused APP LINES: after so many lines of its log, a process of the app has tried to
# connect twice. So the first attempt is over.
has_been_refused() {
	awk -v old="$2" 'NR > old && / connects$/ && ++tries[$1] == 2 { found = 1 }
		END { exit !found }' "$1"
}

# Sets $outage_ms. The new server starts only when a request of each app has met the outage.
restart_server() {
	local app start_us=${EPOCHREALTIME/[.,]/}
	local -A lines
	stop_server TERM
	for app in "${!ports[@]}"; do lines[$app]=$(wc -l <"$app"); done
	for app in "${!ports[@]}"; do wait_for has_been_refused "$app" "${lines[$app]}"; done
	serve --listen "$host:8080" --dir store
	outage_ms=$(((${EPOCHREALTIME/[.,]/} - start_us) / 1000))
}

# A busy host may take longer for a restart than the clients promise to wait. Failed requests then
# prove nothing, and the restart is made again.
survives_restart() {
	local try users_pid
	for try in {1..10}; do
		spawn users /usr/bin/python3 app/users.py "restarted$try" "${urls[@]}"
		users_pid=$!
		wait_seconds=120 wait_for has users '^ready$'
		restart_server
		touch "restarted$try"
		echo "the outage took at most $outage_ms ms"
		wait "$users_pid" && return
		cat users
		((outage_ms >= PROMISED_MS)) && ! has_failed || break
	done
	fail "a user has noticed the restart"
}

need_packages gunicorn python3-django python3-httpx python3-pip uwsgi-core uwsgi-plugin-python3 &&
	need_npm_packages "$sources" "$frameworks" &&
	tarball=$("$root/script/package" npm | tail -n 1) &&
	wheel=$("$root/script/package" python | tail -n 1) ||
	die "the packages could not be built"
cd "$work" || exit
urls=()
check "the apps install" install_apps
serve --listen "$host:8080" --dir store
check "the Express app passes its Jest tests" env -C app "$frameworks/node_modules/.bin/jest" \
	--runInBand --cacheDirectory "$work/jest" --testTimeout 120000
check "the apps start" start_apps
check "a restart fails no request" survives_restart
stop_server TERM
finish
