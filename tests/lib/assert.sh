# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# The assertions of all shell tests. They need no build; shell.sh adds the program and its servers.
#
# A test goes on after a failure, and exits with 1 however it ends. Each failure names its file, its
# line and the values. Besides an assertion, these fail a test:
# - a command whose exit status is not 0, unless `if`, `while`, `!`, `&&` or `||` handles it.
#   That holds in functions, subshells and `$(...)` too. Of a pipeline, the last command counts.
# - a command that does not exist, wherever it stands.
# - an error in an expansion, such as `$((1 + ))`.
#
# A test has the folder $work. The folder and the test's child processes end with the test.
# shellcheck disable=SC2034 # what is set here is used there

# Otherwise bash skips the whole statement that has a bad expansion, and goes on.
set -o posix

top=${abs_top_srcdir:-$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)}
start_folder=$PWD
work=$(mktemp -d "${TMPDIR:-/tmp}/aryavarth-test.XXXXXX") || exit 1
# Failures are lines of a file, so that those in a subshell or a pipeline count too. A try of
# wait_for has its own file, $try_failures.
test_failures=$(mktemp "$work.XXXXXX") || exit 1
readonly test_failures
try_failures=
check_label=
passed_checks=0
exit_commands=()
# Arguments that `ask` adds to each call of curl.
ask_options=()

# A user's proxy would not reach our servers.
unset http_proxy https_proxy all_proxy HTTP_PROXY HTTPS_PROXY ALL_PROXY
# Prefer the system's Python, as python.sh does. A version manager's shim takes 0.2 s to start.
[[ ! -x /usr/bin/python3 ]] || hash -p /usr/bin/python3 python3

# Prints FILE:LINE of each call that led here, from the test's own line down to the assertion.
call_stack() {
	local frame file stack=
	for ((frame = ${#BASH_SOURCE[@]} - 1; frame > 0; frame--)); do
		file=${BASH_SOURCE[frame]}
		[[ $file != "${BASH_SOURCE[0]}" ]] || continue
		[[ $file != */lib/*.sh ]] || file=lib/${file##*/}
		stack+="${stack:+ > }${file#"$top/"}:${BASH_LINENO[frame - 1]}"
	done
	echo "$stack"
}

# fail MESSAGE: records a failure.
fail() {
	local message
	message="FAILED: $(call_stack): ${check_label:+$check_label: }$*"
	echo "$message" >&2
	echo "${message%%$'\n'*}" >>"${try_failures:-$test_failures}"
}

has_failed() {
	[[ -s $test_failures ]]
}

# show FILE: prints the beginning of $work/FILE, which may be a large value, below a failure.
show() {
	head -c 1000 "$work/$1" | tr -c '[:print:]\n' '?' | awk '{ print "  | " $0 }' >&2
}

# fail_unhandled STATUS: the trap for ERR. `check` reports its command itself, with the values.
fail_unhandled() {
	[[ ${FUNCNAME[1]-} != check ]] || return 0
	local file=${BASH_SOURCE[1]}
	[[ $file = /* ]] || file=$start_folder/$file
	fail "exit status $1: $(sed -n "${BASH_LINENO[0]}s/^\s*//p" "$file" 2>&1 || :)"
}
set -E
trap 'fail_unhandled $?' ERR

command_not_found_handle() {
	# Not a failed try of wait_for: no later try would find the command.
	try_failures='' fail "no such command: $1"
	return 127
}

# needs COUNT ARGUMENT...: with fewer arguments, the calling assertion would check nothing.
needs() {
	(($# > $1)) || fail "${FUNCNAME[1]} needs $1 arguments, and has $(($# - 1))"
}

# check WHAT COMMAND...: the command exits with 0. In a function, each statement must succeed.
check() {
	local - check_label=$1 check_status
	needs 2 "$@"
	shift
	set +e
	"$@"
	check_status=$?
	((check_status == 0)) || fail "exit status $check_status: $(quoted "$@")"
	((check_status != 0)) || passed_checks=$((passed_checks + 1))
}

# Prints the arguments as a shell would read them, without the end of long ones.
quoted() {
	local word words=()
	for word; do
		((${#word} <= 200)) || word=${word::200}...
		[[ $word =~ ^[][A-Za-z0-9_./:=,+@%!-]+$ ]] || word=${word@Q}
		words+=("$word")
	done
	echo "${words[*]}"
}

# wait_for COMMAND...: tries COMMAND until it exits with 0 and none of its assertions fails. Of a
# function's other statements, only the last one counts. After about $wait_seconds (30), it shows
# the last try and returns 1. Each try starts processes, so later tries are further apart.
wait_for() {
	local tries=0 try=$work/.try.$BASHPID.${#FUNCNAME[@]}
	if [[ $1 =~ ^(\[|test)$ && $* =~ \ (!?=|-eq|-ne|-lt|-le|-gt|-ge|-n|-z)\  ]]; then
		fail "the values of '$*' cannot change; wait for a function that computes them"
		return 0
	fi
	until : >"$try.failures" && try_failures=$try.failures "$@" >"$try" 2>&1 &&
		[[ ! -s $try.failures ]]; do
		if ((++tries >= ${wait_seconds:-30} * 5)); then
			echo "waited in vain for: $(quoted "$@")" >&2
			show "${try##*/}"
			return 1
		fi
		if ((tries <= 3)); then sleep 0.05; else sleep 0.2; fi
	done
}

# equals WHAT GOT WANTED: two texts are the same.
equals() {
	needs 3 "$@"
	[[ $2 = "$3" ]] || fail "$1 is $(quoted "$2"), not $(quoted "$3")"
}

# exits STATUS COMMAND...: the command exits with this status.
exits() {
	local exit_status=0
	needs 2 "$@"
	"${@:2}" || exit_status=$?
	equals "the exit status of $(quoted "${@:2}")" "$exit_status" "$1"
}

# fails COMMAND...: whether it exits with another status than 0. Use it in place of `! FUNCTION`,
# which does not handle the failures inside that function.
fails() {
	if "$@"; then return 1; fi
}

# has FILE PATTERN...: each pattern matches a line of $work/FILE. In `head`, case does not matter.
has() {
	local pattern options=-aq
	needs 2 "$@"
	[[ $1 != head ]] || options=-aqi
	for pattern in "${@:2}"; do
		[[ -n $pattern ]] || fail 'an empty pattern matches any line'
		grep $options -e "$pattern" "$work/$1" ||
			{ fail "no '$pattern' in $1:"; show "$1"; }
	done
}

# count ARGUMENT...: prints the number of matching lines, as `grep -c` does. Zero is not a failure.
count() {
	grep -c "$@" || (($? == 1))
}

# request ARGUMENT...: sends it with curl, and sets $code to the response's status, with any error
# of curl. The body is in $work/body, the head in $work/head.
request() {
	: >"$work/body"
	: >"$work/head"
	code=$(curl -qsS "${ask_options[@]}" -o "$work/body" -D "$work/head" -w '%{http_code}' \
		"$@" 2>"$work/.curl") ||
		# A server that has refused a request may close the connection during the upload.
		[[ $code = [45]?? ]] || code+=" $(<"$work/.curl")"
}

# has_status STATUS ARGUMENT...: the last request, which had these arguments, got this status.
has_status() {
	[[ $code = "$1" ]] || { fail "$code instead of $1: $(quoted "${@:2}")"; show body; }
}

# ask STATUS ARGUMENT...: one request gets this status.
ask() {
	local code
	request "${@:2}"
	has_status "$@"
}

# ask_retrying STATUS ARGUMENT...: as ask, but with up to 100 tries. On a busy host, a cluster may
# have to elect a new leader first, so 503 is tried again. So is a write with an unknown outcome. If
# it was stored, the next response to a PUT is 204, and to a DELETE 404. A refused connection is
# also tried again, as a node that reopens its store closes its port.
ask_retrying() {
	local code tries is_unknown=
	for ((tries = 0; tries < 100; tries++)); do
		request "${@:2}"
		case $code:$1:$is_unknown in
		"$1:$1:"* | 204:201:yes | 404:204:yes) return 0 ;;
		503:* | '000 curl: (7) '*) ;;
		500:*) grep -q outcome-unknown "$work/body" && is_unknown=yes || break ;;
		*) break ;;
		esac
		sleep 0.1
	done
	has_status "$@"
}

# is_body TEXT: the last response has this body.
is_body() {
	equals 'the body' "$(<"$work/body")" "$1"
}

# is_problem SLUG: the last response is this problem.
is_problem() {
	has body "\"/problems/$1\""
}

# at_exit COMMAND: runs it when the test ends, before those given earlier. Its status is ignored.
at_exit() {
	exit_commands=("$1" "${exit_commands[@]}")
}

# end_children SIGNAL: sends it to the test's child processes, and waits for them.
end_children() {
	local child
	for child in $(grep -ls "^PPid:.$$\$" /proc/[0-9]*/status | cut -d / -f 3 || :); do
		kill -s "$1" "$child" || :
	done
	wait
} 2>/dev/null

# The trap for EXIT. It repeats the first failures, as they often cause the later ones.
end_test() {
	local exit_status=$? exit_command first_failures
	set +e
	trap - ERR
	for exit_command in "${exit_commands[@]}"; do
		eval "$exit_command"
	done
	first_failures=$(head -n 10 "$test_failures")
	[[ -z $first_failures ]] || exit_status=1
	end_children KILL
	[[ -z $first_failures ]] || cut -c -600 <<<"$first_failures"
	chmod -R u+rwx "$work"
	rm -rf "$work" "$test_failures"
	exit "$exit_status"
}
trap end_test EXIT
trap 'exit 1' INT TERM HUP

# Ends the test. This fails too, in case the test has replaced the trap for EXIT.
finish() {
	! has_failed || exit 1
	exit 0
}

# As finish, for a test that is a step of .ci/run, and so ends with "N passed, N failed".
finish_with_count() {
	echo "$passed_checks passed, $(wc -l <"$test_failures") failed"
	finish
}

# A test that defines one of these anew fails.
readonly -f fail check wait_for equals exits has count ask
