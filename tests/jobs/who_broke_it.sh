#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: an operator finds out who broke prod/ yesterday, sees what has changed, and takes it
# back. The operator knows no time or revision, and types the examples of `aryavarth help log`.
#
# The server has tokens and default options. Its clock is behind while the earlier days pass.
# Tier: plain
# shellcheck source=tests/lib/job.sh
. "$(dirname "$0")/../lib/job.sh"

cd "$work" || exit 1
aryavarth token --add tokens deploy write prod/ staging/ >deploy.token
aryavarth token --add tokens web write prod/ >web.token
aryavarth token --add tokens ann write prod/ >ann.token
aryavarth token --add tokens shop read prod/ >shop.token

# deploy PREFIX LINE...
deploy() {
	printf '%s\n' "${@:2}" >deployed.env
	expect 0 import --token-file deploy.token --sync --prefix "$1" deployed.env
}

settings() {
	env -i "$aryavarth" run --server "$server_url" --token-file shop.token prod/ -- \
		"$(command -v env)" | sort | xargs
}

earlier_days() {
	deploy prod/ WORKERS=4 DEBUG=false SMTP_HOST=old.example
	echo $((-30 * 3600)) >clock
	expect 0 set --token-file web.token prod/SMTP_HOST mail.example
	settings >good
	echo $((-20 * 3600)) >clock
	deploy prod/ WORKERS=800 SMTP_HOST=mail.example TRACE=on
	deploy staging/ WORKERS=1
	echo 0 >clock
	check "the deploy has broken the settings" [ "$(settings)" != "$(<good)" ]
}

# example COMMAND: runs that example of the help, with the revision that the log has shown.
example() {
	local words
	read -ra words < <(aryavarth help log | sed -n "s/^ *aryavarth \($1 \)/\1/p")
	expect 0 "${words[@]/42/${revision-}}"
	equals "what $1 says" "$(<err)" ''
}

finds_the_writer() {
	example log
	equals "yesterday's changes" "$(awk '{print $3, $4, $5}' out | sort)" \
		'deploy delete prod/DEBUG
deploy set prod/TRACE
deploy set prod/WORKERS'
	read -r revision _ < <(tail -n 1 out)
	expect 0 stat prod/WORKERS
	has out '^by deploy$'
}

sees_the_changes() {
	example diff
	assert_stdout 'deleted  prod/DEBUG\n-false\nadded    prod/TRACE\n+on
changed  prod/WORKERS\n-4\n+800\n'
}

takes_them_back() {
	example undo
	equals "the app's settings" "$(settings)" "$(<good)"
	example diff
	assert_stdout ''
	expect 0 log prod/ --by ann
	equals "the changes of the undo" "$(wc -l <out)" 3
	expect 0 get --token-file deploy.token staging/WORKERS
}

link_preload wrong_clock
echo $((-3 * 86400)) >clock
LD_PRELOAD=$work/wrong_clock.so WRONG_CLOCK_FILE=clock serve --dir store --tokens tokens
export ARYAVARTH_SERVER=$server_url ARYAVARTH_TOKEN_FILE=ann.token

check "yesterday's deploy breaks prod/" earlier_days
check "the log names the writer" finds_the_writer
check "the diff shows what has changed" sees_the_changes
check "the undo takes it back" takes_them_back
stop_server TERM
finish
