#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the recipes of CONFIGURATION.md may be killed before any command. The watcher restarts
# the app once for a deploy, and misses no change. A rotation never leaves the app without a token.
# Tier: plain
# shellcheck source=tests/lib/job.sh
. "$(dirname "$0")/../lib/job.sh"
# shellcheck source=tests/lib/recipe.sh
. "$(dirname "$0")/../lib/recipe.sh"

page=use/CONFIGURATION.md

# is_killed_at N SCRIPT: runs the script, and kills it before its Nth command. Fails if the script
# has succeeded before.
is_killed_at() {
	local status=0
	bash -Tc 'trap "((++count <= $1)) || kill -KILL $$" DEBUG; . "./$2"' bash "$@" ||
		status=$?
	((status == 0 || status == 137)) || fail "$2 exits with $status"
	((status == 137))
} 2>/dev/null

# run_and_kill_after COMMAND SCRIPT: the kill follows the first command that begins so.
run_and_kill_after() {
	bash -Tc 'trap "[[ \$last != \$1* ]] || kill -KILL $$; last=\$BASH_COMMAND" DEBUG
		. "./$2"; :' bash "$@"
} 2>/dev/null

# Stands in for systemd. The app only writes its variables to the file `app`.
make_systemctl() {
	mkdir bin
	cat >bin/systemctl <<-'END'
		#!/bin/sh
		[ "$*" = 'restart shop' ] && [ ! -e broken ] || exit 1
		echo >>restarts
		aryavarth run --token-file shop.token prod/app/ --optional prod/secrets/ -- \
			sh -c 'echo "$A,$B,$C,$DB_PASSWORD" >app'
	END
	chmod +x bin/systemctl
	PATH=$work/bin:$PATH
}

deploy() {
	printf '%s\n' "$@" >prod.env
	expect 0 import --token-file deploy.token --sync --prefix prod/app/ prod.env
}

start_watcher() {
	spawn watcher sh watch.sh
	watcher_pid=$!
}

# app_has VALUES: and the script has noted that restart.
app_has() {
	aryavarth list --json prod/ | cmp - started && equals "the app's values" "$(<app)" "$1"
}

restarts_once_for_a_deploy() {
	deploy A=1 B=1 C=1
	start_watcher
	wait_for app_has 1,1,1,
	deploy A=2 B=2
	wait_for app_has 2,2,,
	# The watcher handles changes in order, so this one shows that it is past the deploy.
	run_recipe "$page" 'Rotate a secret' sh >/dev/null
	wait_for app_has '2,2,,correct horse'
	equals "the restarts" "$(wc -l <restarts)" 3
	end_process TERM "$watcher_pid" 143
}

catches_up() {
	expect 0 rm prod/secrets/DB_PASSWORD
	start_watcher
	wait_for app_has 2,2,,
	touch broken
	deploy A=3
	await_exit 3 "$watcher_pid"
	rm broken
	start_watcher
	wait_for app_has 3,,,
	end_process TERM "$watcher_pid" 143
}

# After the kill, the deploy is reverted, or stays. Deleting B brings the earlier listing back.
restart_survives_kills() {
	local step=1
	while deploy A=3 B=4 && is_killed_at "$step" restart.sh; do
		deploy A=3
		sh restart.sh
		app_has 3,,,
		deploy A=3 B=5
		is_killed_at "$step" restart.sh
		sh restart.sh
		app_has 3,5,,
		deploy A=3
		sh restart.sh
		((++step))
	done
	((step > 6))
}

is_refused() {
	expect 3 list --token-file "$1" prod/
}

has_working_token() {
	expect 0 run --token-file shop.token prod/app/ -- true
	# The server may not have read the file yet.
	grep -q "$(tr -d '\n' <shop.token | sha256sum | cut -c -64)" tokens
}

# The loop has no fixed number of commands, so each kill follows one of the programs instead.
rotation_survives_kills() {
	local program
	recipe "$page" 'Rotate a token' sh >rotate.sh
	for program in 'aryavarth token' 'aryavarth list' mv sed; do
		exits 137 run_and_kill_after "$program" rotate.sh
		has_working_token
	done
	start_watcher
	deploy A=5
	wait_for app_has 5,,,
	cp shop.token old.token
	sh rotate.sh
	has_working_token
	equals "the tokens" "$(cut -d ' ' -f 1 tokens | tr -d 0-9 | xargs)" \
		'prod-deploy ann prod-shop-'
	wait_for is_refused old.token
	deploy A=6
	wait_for app_has 6,,,
	end_process TERM "$watcher_pid" 143
}

cd "$work" || exit 1
touch tokens
serve --dir store --tokens tokens
make_systemctl
eval "$(recipe "$page" 'Environments and tokens' sh | sed "s|http://127.0.0.1:8080|$server_url|")"
eval "$(recipe "$page" 'Restart on a change' sh)"
recipe "$page" 'Restart on a change' shell >watch.sh

check "a deploy restarts the app once" restarts_once_for_a_deploy
check "a new watcher catches up" catches_up
check "restart.sh may be killed" restart_survives_kills
check "a rotation may be killed" rotation_survives_kills
stop_server TERM
finish
