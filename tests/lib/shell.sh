# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# What the shell tests of the program share. A test sources this, calls `check` and `expect`, and
# ends with `finish`. assert.sh says what fails a test, and servers.sh starts and stops servers.
# shellcheck disable=SC2034 # what is set here is used there

aryavarth=${ARYAVARTH:-$PWD/aryavarth}
[ -x "$aryavarth" ] || {
	echo "set ARYAVARTH to the program to be tested; there is none at $aryavarth"
	exit 1
}
# shellcheck source=tests/lib/assert.sh
. "$(dirname "${BASH_SOURCE[0]}")/assert.sh"
# shellcheck source=tests/lib/servers.sh
. "$top/tests/lib/servers.sh"

# As in tests/lib/settings.h, for is_sampled.
one_in_few=$((${ARYAVARTH_ONE_IN:-1} > 15 ? ${ARYAVARTH_ONE_IN:-1} / 5 : 1))
case_number=${ARYAVARTH_SEED:-0}

# The settings of whoever runs the tests are not part of them.
for name in $(env | sed -n 's/^\(ARYAVARTH_[A-Z_]*\)=.*/\1/p'); do
	unset "$name"
done
LC_ALL=C
export LC_ALL

# A sanitizer's report fails the test, also that of a process which goes on or is killed.
export ASAN_OPTIONS="${ASAN_OPTIONS-}:log_path='$work/.sanitizer'"
export TSAN_OPTIONS="${TSAN_OPTIONS-}:log_path='$work/.sanitizer'"
check_sanitizers() {
	local report
	for report in "$work"/.sanitizer.*; do
		grep -qs '^SUMMARY: ' "$report" || continue
		head -n 100 "$report"
		fail "$(grep -m 1 '^SUMMARY: ' "$report")"
	done
}
at_exit check_sanitizers

# Whether the next of a test's few cases is in the sample. ARYAVARTH_SEED chooses another sample.
is_sampled() {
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
	if [ "$status" != "$expect_status" ]; then
		fail "aryavarth $*: exit status $status instead of $expect_status"
		show err
	fi
}

# assert_stdout TEXT: the last run printed exactly TEXT (printf escapes, no newline added).
assert_stdout() {
	# shellcheck disable=SC2059
	printf -- "$1" >"$work/wanted"
	if ! cmp -s "$work/wanted" "$work/out"; then
		fail "printed something else than '$1':"
		od -c "$work/out" | head -n 5 >&2
	fi
}

# assert_stderr PATTERN: the last run's standard error has a line that matches.
assert_stderr() {
	has err "$1"
}

# Makes curl's traces cheap. LD_PRELOAD cannot name a path with a blank or a colon.
short_trace=${abs_top_builddir-}/tests/lib/preload/short_trace.so
case $short_trace in *[\ :]*) short_trace= ;; esac
[ -e "$short_trace" ] || short_trace=

# As curl, but records the beginning of each request and response for tests/contract (see
# tests/lib/http/exchange.h). Signed requests are not for our server.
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

# Whether the program was built with clusters.
has_cluster_support() {
	! "$aryavarth" serve --peers none 2>&1 | grep -q 'built without clusters'
}

# Sets HAS_JWTS to yes if the program was built with libjose, and else to no. With libjose, the
# missing JWK set is refused.
detect_jwts() {
	echo 'issuer app https://id.example/ audience none.jwks' >"$work/issuer"
	run serve --dir "$work/none" --listen "$host:0" --tokens "$work/issuer"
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
