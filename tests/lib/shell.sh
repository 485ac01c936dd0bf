# SPDX-License-Identifier: MIT
# shellcheck shell=sh
# What the tests in tests/cli share. A test sources this, calls `check` and `expect`, and ends
# with `finish`. It has a folder of its own, $work, which goes away with it, like its servers.
# shellcheck disable=SC2034 # what is set here is used there

aryavarth=${ARYAVARTH:-$PWD/aryavarth}
[ -x "$aryavarth" ] || {
	echo "set ARYAVARTH to the program to be tested; there is none at $aryavarth"
	exit 1
}
top=${abs_top_srcdir:-$(cd "$(dirname "$0")" && echo "${PWD%/tests/*}")}
# shellcheck source=tests/lib/own_host.sh
. "$top/tests/lib/own_host.sh"
work=$(mktemp -d "${TMPDIR:-/tmp}/aryavarth-cli.XXXXXX")
server_pid=
server_url=

# As in tests/lib/settings.h, for is_due.
one_in_few=$((${ARYAVARTH_ONE_IN:-1} > 15 ? ${ARYAVARTH_ONE_IN:-1} / 5 : 1))
case_number=${ARYAVARTH_SEED:-0}

# The settings of whoever runs the tests are not part of them.
for name in $(env | sed -n 's/^\(ARYAVARTH_[A-Z_]*\)=.*/\1/p'); do
	unset "$name"
done
LC_ALL=C
export LC_ALL

# What the servers said last says more than the checks that failed.
show_logs() {
	for log in "$work"/serve "$work"/log?; do
		[ ! -f "$log" ] || [ ! -s "$log" ] ||
			{ echo "${log##*/}:"; tail -n 30 "$log" | cut -c -600; }
	done
}

# signal_children SIGNAL PID...: skips each PID that is no child of this shell any more. It may by
# now be that of another test's process.
signal_children() {
	child_signal=$1
	shift
	for child; do
		! grep -qs "^PPid:.$$\$" "/proc/$child/status" ||
			kill -s "$child_signal" "$child" 2>/dev/null
	done
}

stop_all() {
	! has_failed || show_logs
	if [ -n "$server_pid" ]; then
		kill -9 "$server_pid" 2>/dev/null
		wait "$server_pid" 2>/dev/null
	fi
	chmod -R u+rwx "$work"
	rm -rf "$work"
}
trap stop_all EXIT
trap 'exit 1' INT TERM HUP

# Failures are lines of a file, so that those in a subshell or a pipeline count too.
fail() {
	echo "FAILED: $*"
	echo >>"$work/.failed"
}

has_failed() {
	[ -e "$work/.failed" ]
}

# Whether the next of a test's few cases is in the sample. ARYAVARTH_SEED chooses another sample.
is_due() {
	case_number=$((case_number + 1))
	[ $((case_number % one_in_few)) -eq 0 ]
}

# link_preload NAME: links the library of tests/lib/preload/NAME.c to $work/NAME.so, as LD_PRELOAD
# cannot name a path with blanks.
link_preload() {
	preload=$(dirname "$aryavarth")/tests/lib/preload/$1.so
	[ -e "$preload" ] || preload=${abs_top_builddir:-$top/build/test}/tests/lib/preload/$1.so
	[ -e "$preload" ] || { echo "$1.so is not built; run script/test first"; exit 1; }
	ln -s "$(realpath "$preload")" "$work/$1.so"
}

# check WHAT COMMAND...: the command ends with 0.
check() {
	check_what=$1
	shift
	"$@" || fail "$check_what"
}

# run ARGUMENT...: runs the program; $status, $work/out and $work/err are what came of it.
run() {
	status=0
	"$aryavarth" "$@" >"$work/out" 2>"$work/err" </dev/null || status=$?
}

# expect STATUS ARGUMENT...: as run, with this exit status.
expect() {
	expect_status=$1
	shift
	run "$@"
	if [ "$status" -ne "$expect_status" ]; then
		fail "aryavarth $*: exit status $status instead of $expect_status"
		sed 's/^/  | /' "$work/err"
	fi
}

# printed TEXT: the last run's standard output is exactly TEXT (printf escapes, no newline added).
printed() {
	# shellcheck disable=SC2059
	printf -- "$1" >"$work/wanted"
	if ! cmp -s "$work/wanted" "$work/out"; then
		fail "printed something else than '$1':"
		od -c "$work/out" | head -n 5
	fi
}

# complained PATTERN: the last run's standard error has a line that matches.
complained() {
	if ! grep -q -e "$1" "$work/err"; then
		fail "standard error says nothing of '$1':"
		sed 's/^/  | /' "$work/err"
	fi
}

# Tries COMMAND up to about 30 seconds, until it ends with 0. Each try starts processes, so later
# tries are further apart.
wait_for() {
	wait_count=0
	until "$@" >/dev/null 2>&1; do
		wait_count=$((wait_count + 1))
		[ $wait_count -lt 150 ] || return 1
		if [ $wait_count -le 3 ]; then sleep 0.05; else sleep 0.2; fi
	done
}

# serve ARGUMENT...: starts a server on a free port, and waits until it serves. Sets $server_pid
# and $server_url; its messages are in $work/serve.
serve() {
	# What the server before it said must not be taken for what this one says.
	: >"$work/serve"
	"$aryavarth" serve --listen 127.0.0.1:0 --threads 2 "$@" 2>"$work/serve" >/dev/null \
		</dev/null &
	server_pid=$!
	if ! wait_for grep -q 'event=serving' "$work/serve"; then
		fail "the server does not serve:"
		cat "$work/serve"
		exit 1
	fi
	server_url=http://$(sed -n 's/.*event=listening address=\([^ ]*\).*/\1/p' "$work/serve")
}

# stop_server SIGNAL: ends the server; $status is its exit status.
stop_server() {
	kill -s "$1" "$server_pid"
	status=0
	wait "$server_pid" || status=$?
	server_pid=
}

# Makes curl's traces cheap. LD_PRELOAD cannot name a path with a blank or a colon.
short_trace=${abs_top_builddir-}/tests/lib/preload/short_trace.so
case $short_trace in *[\ :]*) short_trace= ;; esac
[ -e "$short_trace" ] || short_trace=

# As curl; what is asked and answered is kept for tests/contract, see tests/lib/http/exchange.h.
# Of what is sent and received only the beginning is. Signed requests are not for our server.
curl() {
	case "${EXCHANGES-} $*" in
	" "* | *--aws-sigv4*)
		command curl "$@"
		return
		;;
	esac
	# A subshell has the same variables, but another process id than $$ says.
	read -r curl_pid _ </proc/self/stat
	curl_count=$((${curl_count-0} + 1))
	curl_trace=$curl_pid-$curl_count
	curl_status=0
	LD_PRELOAD="$short_trace ${LD_PRELOAD-}" \
		command curl --trace "$work/trace.$curl_pid" "$@" || curl_status=$?
	awk '/^[=<]/ { lines = 0; data = / data, / } !data || lines++ < 200' \
		"$work/trace.$curl_pid" >"$EXCHANGES/${0##*/}.$curl_trace"
	return $curl_status
}

# has_command NAME: whether the checks that need this command can run. script/test shows why not.
has_command() {
	command -v "$1" >/dev/null && return
	echo "skipped: $1 is not installed"
	return 1
}

# Whether the checks of file permissions can run.
obeys_permissions() {
	[ "$(id -u)" -ne 0 ] && return
	echo "skipped: file permissions do not stop root"
	return 1
}

# Whether the program was built so that machines can share a store.
can_share() {
	! "$aryavarth" serve --peers none 2>&1 | grep -q 'built without clusters'
}

# Sets HAS_JWTS to yes if the program was built with libjose, and else to no. With libjose, the
# missing JWK set is refused.
detect_jwts() {
	echo 'issuer app https://id.example/ audience none.jwks' >"$work/issuer"
	run serve --dir "$work/none" --listen 127.0.0.1:0 --tokens "$work/issuer"
	export HAS_JWTS=yes
	! grep -q "without libjose" "$work/err" || HAS_JWTS=no
}

# Skips the test if the program was built without libjose.
need_jwts() {
	detect_jwts
	[ "$HAS_JWTS" = no ] || return 0
	echo "skipped: built without libjose"
	exit 77
}

# Bytes of the logs of store $1.
log_bytes() {
	cat "$1"/logs/*.log | wc -c
}

finish() {
	! has_failed || exit 1
	exit 0
}
