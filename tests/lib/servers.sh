# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# Starts and stops the servers of a shell test. shell.sh sources this.
#
# A server listens on a free port of $host, which no other test has. An argument such as
# `--listen 127.0.0.1:0` overrides that, for a test that needs the name `localhost`.
# shellcheck disable=SC2034,SC2154 # what is set here is used there, and the other way round

# shellcheck source=tests/lib/own_host.sh
. "$top/tests/lib/own_host.sh"
host=$(own_host)
server_pid=
server_url=
# Many tests run at once.
server_options=(--threads 2)

# The last log messages of the servers often say more than the failed assertion.
show_logs() {
	local log
	for log in "$work"/serve "$work"/log? "$work"/log??; do
		[ ! -f "$log" ] || [ ! -s "$log" ] ||
			{ echo "${log##*/}:"; tail -n 30 "$log" | cut -c -600; }
	done
}
at_exit '! has_failed || show_logs'

# spawn LOG COMMAND...: runs it in the background. Its output goes to $work/LOG, and $! is its
# process.
spawn() {
	# The messages of an earlier process must not be taken for those of this one.
	: >"$work/$1"
	"${@:2}" >"$work/$1" 2>&1 </dev/null &
}

# launch LOG ARGUMENT...: spawns a server, and does not wait for it.
launch() {
	spawn "$1" "$aryavarth" serve --listen "$host:0" "${server_options[@]}" "${@:2}"
}

# Polled at each start of a server, so it starts no process.
log_has_event() {
	[[ $(<"$work/$1") = *"event=$2"* ]]
}

has_logged_or_ended() {
	log_has_event "$1" "$2" || ! kill -0 "$3"
}

# await_event LOG EVENT PID: waits until the server has logged EVENT. Without that, the test ends.
await_event() {
	wait_for has_logged_or_ended "$@" && log_has_event "$1" "$2" && return
	fail "no event '$2' in $1:"
	tail -n 30 "$work/$1" >&2
	exit 1
}

# url_in LOG: prints the URL of the server that has this log.
url_in() {
	sed -n 's|.*event=listening address=\([^ ]*\).*|http://\1|p; T; q' "$work/$1"
}

# start NAME ARGUMENT...: starts a server in $work/storeNAME, and waits until it logs $awaited_event
# (serving). Sets $pid_NAME and $url_NAME. Its log messages are in $work/logNAME.
start() {
	launch "log$1" --dir "$work/store$1" "${@:2}"
	printf -v "pid_$1" %s $!
	await_event "log$1" "${awaited_event:-serving}" $!
	printf -v "url_$1" %s "$(url_in "log$1")"
}

# serve ARGUMENT...: as start, for a test's main server, whose directory is the program's default.
# Sets $server_pid and $server_url. Its log messages are in $work/serve.
serve() {
	launch serve "$@"
	server_pid=$!
	await_event serve serving $!
	server_url=$(url_in serve)
}

# pid_of NAME: prints the process of this server.
pid_of() {
	local name=pid_$1
	echo "${!name}"
}

# signal SIGNAL NAME: sends it to this server.
signal() {
	kill -s "$1" "$(pid_of "$2")"
}

# await_exit STATUS PID: waits for this child process, which exits with STATUS.
await_exit() {
	exits "$1" wait "$2"
}

# end_process SIGNAL PID [STATUS]: sends the signal to a running process, which exits with STATUS.
# That is by default 137 after KILL, and 0 after any other signal.
end_process() {
	local usual=0
	[ "$1" != KILL ] || usual=137
	kill -s "$1" "$2"
	await_exit "${3:-$usual}" "$2"
}

# stop SIGNAL NAME [STATUS]: ends this server, as end_process does.
stop() {
	end_process "$1" "$(pid_of "$2")" "${3-}"
}

# stop_server SIGNAL [STATUS]: ends the server of `serve`, as end_process does.
stop_server() {
	end_process "$1" "$server_pid" "${2-}"
	server_pid=
}

# serves KEY VALUE URL...: each of these servers gives this value.
serves() {
	local url
	needs 3 "$@"
	for url in "${@:3}"; do
		ask 200 "$url/keys/$1"
		is_body "$2"
	done
}

readonly -f start stop
