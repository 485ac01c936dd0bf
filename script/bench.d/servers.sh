# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# How each server is started. A server has the name by which the report shows it.

declare -A url_of=()
declare -A settings_of=()          # server -> how the load generator reaches it
threads=$(($(nproc) - 1))          # as many as ours takes by default
((threads >= 1)) || threads=1
((threads <= 8)) || threads=8
beneath=()                         # a command that runs ours and the bare server, if any

# answers CURL-ARGUMENT...: the answer, if there is one, is in $work/answer.
answers() {
	curl -s --noproxy '*' -o "$work/answer" "$@"
}

# reach NAME PROTOCOL PORT
reach() {
	url_of[$1]=http://127.0.0.1:$3
	settings_of[$1]="protocol=$2 port=$3"
}

# begin_ours NAME PROGRAM OPTION...
begin_ours() {
	start "$1" "${beneath[@]}" "$2" serve --dir "$data/$1" --listen 127.0.0.1:0 "${@:3}"
}

await_ours() {
	wait_until "$1" grep -qs 'event=serving' "$work/$1.err"
	reach "$1" http "$(sed -n 's/.*event=listening address=[^ :]*:\([0-9]*\).*/\1/p' \
		"$work/$1.err")"
}

# start_ours OPTION...: the program, and that of --before.
start_ours() {
	local name
	for name in "${ours[@]}"; do
		begin_ours "$name" "${program_of[$name]}" "$@"
		await_ours "$name"
	done
}
