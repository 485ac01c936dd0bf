#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a team deploys three environments from files, changes a flag by command and in the
# console, removes a variable, and undoes that deploy. At each step, a Node app, a Python app and
# `run` see the same settings. A second deploy of a file writes nothing.
#
# Each environment has another format, and its own tokens. The apps run throughout, and watch.
# Tier: plain
set -uo pipefail

# shellcheck source=script/lib/common.sh
. "$(dirname "$0")/../../script/lib/common.sh"
# shellcheck source=script/lib/browser.sh
. "$root/script/lib/browser.sh"
need_browser chromium && need_packages jq python3-httpx python3-pip ||
	die "the packages could not be installed"
enter_own_network "$@"
# shellcheck source=tests/lib/job.sh
. "$root/tests/lib/job.sh"
sources=$root/tests/jobs/team
unset NODE_PATH FORCE_COLOR "${!ARYAVARTH_@}"
export PYTHONPATH=$work/packages
environments=(dev staging prod)
declare -A formats=([dev]=compose [staging]=json [prod]=env)

write_files() {
	cat >dev.file <<-'END'
		PORT=3000
		MAINTENANCE=false
		DEBUG=true
		DATABASE=postgres://${HOST:-localhost}:${PORT}/shop
		BANNER="say \"grüß\"\nfor $$5"
	END
	cat >staging.file <<-'END'
		{"PORT": 8000, "MAINTENANCE": false, "DEBUG": true, "LIMITS": {"cart": [1, 2]},
		 "ZIP": "007", "EMPTY": "", "BANNER": "say \"grüß\"\nfor $5"}
	END
	cat >prod.file <<-'END'
		# The shop.
		export PORT=80
		MAINTENANCE=false # until the launch
		DEBUG=true
		EMPTY=
		BANNER='say "grüß"
		for $5'
	END
	# What the apps must see.
	jq -n '{PORT: "3000", MAINTENANCE: "false", DEBUG: "true", BANNER: "say \"grüß\"\nfor $5",
		DATABASE: "postgres://localhost:3000/shop"}' >dev.wanted
	cp staging.file staging.wanted
	jq 'del(.DATABASE) | .PORT = "80" | .EMPTY = ""' dev.wanted >prod.wanted
}

install_apps() {
	cp "$sources"/app.* .
	echo '{}' >package.json
	npm install --offline --cache "$work/cache" --no-audit --no-fund --loglevel error "$tarball"
	/usr/bin/python3 -m pip install --quiet --no-cache-dir --no-index --no-deps \
		--root-user-action ignore --target packages "$wheel"
}

# each FUNCTION ARGUMENT...: calls the function with each environment as $name.
each() {
	local name
	for name in "${environments[@]}"; do "$@"; done
}

make_tokens() {
	aryavarth token --add tokens "$name-deploy" write "$name/app/" >"$name-deploy.token"
	aryavarth token --add tokens "$name-shop" read "$name/" >"$name-shop.token"
}

start_apps() {
	local -x ARYAVARTH_TOKEN
	ARYAVARTH_TOKEN=$(<"$name-shop.token")
	spawn "$name.node" node app.mjs "$name/app/"
	spawn "$name.python" /usr/bin/python3 app.py "$name/app/"
}

# deploy SETS REMOVES
deploy() {
	expect 0 import --token-file "$name-deploy.token" --sync --format "${formats[$name]}" \
		--prefix "$name/app/" "$name.file"
	equals "the changes of $name" "$(head -n 2 out | xargs)" \
		"sets ${1/all/$(jq length "$name.wanted")} removes $2"
}

# want FILTER: changes what the apps must see, with jq.
want() {
	jq "$1" "$name.wanted" >changed
	mv changed "$name.wanted"
}

# The flag stays a string or a boolean.
want_flag() {
	want ".MAINTENANCE |= if type == \"string\" then \"$1\" else $1 end"
}

app_agrees() {
	equals "what $1 sees" "$(tail -n 1 "$1" | jq -Sc .)" "$(jq -Sc . "$name.wanted")"
}

all_agree() {
	wait_for app_agrees "$name.node"
	wait_for app_agrees "$name.python"
	equals "what run passes in $name" "$(env -i "$aryavarth" run --server "$server_url" \
		--token-file "$name-shop.token" "$name/app/" --optional "$name/secrets/" -- \
		"$(command -v jq)" -nSc env)" "$(jq -Sc 'map_values(tostring)' "$name.wanted")"
}

deploys() {
	each deploy all 0
	each start_apps
	each all_agree
}

repeated_deploy_writes_nothing() {
	cat store/logs/*.log | grep -c '"cmd":"\(Set\|Rm\)"' >writes
	each deploy 0 0
	equals "the writes" "$(cat store/logs/*.log | grep -c '"cmd":"\(Set\|Rm\)"')" "$(<writes)"
}

tokens_stay_in_their_environment() {
	expect 3 import --token-file dev-deploy.token --sync --format compose --prefix prod/app/ \
		dev.file
	expect 3 run --token-file dev-shop.token prod/app/ -- true
	expect 3 set --token-file prod-shop.token prod/app/DEBUG false
	expect 3 get --token-file prod-deploy.token prod/secrets/DB_PASSWORD
	expect 0 import --token-file prod-shop.token --sync --dry-run --format env \
		--prefix prod/app/ prod.file
	assert_stdout ''
}

set_flag() {
	expect 0 set --token-file ann.token "$name/app/MAINTENANCE" "$1"
	equals "what set says" "$(<err)" ''
	want_flag "$1"
	all_agree
}

# The values are those of the files again, so a deploy finds no other type either.
edits_in_console() {
	node "$sources/console.mjs" "$server_url" ann.token {dev,staging,prod}/app/MAINTENANCE=false
	each want_flag false
	each all_agree
	repeated_deploy_writes_nothing
}

# The deploy also reverts the operator's change.
remove_variable() {
	set_flag true
	cp "$name.wanted" "$name.before"
	date -u +%FT%T.%3NZ >"$name.time"
	cp "$name.file" "$name.committed"
	sed -i '/^DEBUG=/d; s/"DEBUG": true, //' "$name.file"
	deploy 1 1
	want 'del(.DEBUG)'
	want_flag false
	all_agree
}

# After the revert in git, only the operator's change differs from the file.
undo_deploy() {
	expect 0 undo --token-file "$name-deploy.token" --prefix "$name/app/" \
		--at "$(<"$name.time")"
	assert_stdout 'sets 2\nremoves 0\nconflicts 0\n'
	mv "$name.before" "$name.wanted"
	each all_agree
	mv "$name.committed" "$name.file"
	deploy 1 0
	want_flag false
	all_agree
}

tarball=$("$root/script/package" npm | tail -n 1) &&
	wheel=$("$root/script/package" python | tail -n 1) ||
	die "the packages could not be built"
cd "$work" || exit
check "the apps install" install_apps
write_files
each make_tokens
aryavarth token --add tokens ann write "${environments[@]/%//}" >ann.token
# The browser of the tests reaches no other address.
serve --listen 127.0.0.1:0 --dir store --tokens tokens
export ARYAVARTH_SERVER=$server_url
at_exit 'end_children TERM'

check "three environments are deployed" deploys
check "a second deploy writes nothing" repeated_deploy_writes_nothing
check "tokens stay in their environment" tokens_stay_in_their_environment
check "a command changes the flag" each set_flag true
check "the console changes the flag" edits_in_console
check "a deploy removes a variable" each remove_variable
check "the deploy is undone" each undo_deploy
check "the last deploy writes nothing either" repeated_deploy_writes_nothing
stop_server TERM
finish
