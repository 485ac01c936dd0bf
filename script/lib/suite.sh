# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# Runs the tests of a build folder, and tells what came of them. common.sh sources this.
# shellcheck disable=SC2154 # root and jobs are from there

# Sums up the lines "# WORD: N" of file $1, for each WORD that follows.
count_results() {
	local file=$1 word
	shift
	for word; do
		sed -n "s/^# $word: *\([0-9][0-9]*\).*/\1/p" "$file"
	done | awk '{ sum += $1 } END { print sum + 0 }'
}

# print_verdict LOG STATUS [DIR]: prints how many tests of LOG were skipped, passed and failed, and
# which features the build in DIR lacks. STATUS is 0 when make was content; if it was not, and no
# test failed, then something else did, and counts as one. Answers whether all went well; the last
# line is always "N passed, N failed".
print_verdict() {
	local log=$1 status=$2 passed=0 failed=0 skipped=0
	if [[ -f $log ]]; then
		passed=$(count_results "$log" PASS XFAIL)
		failed=$(count_results "$log" FAIL XPASS ERROR)
		skipped=$(count_results "$log" SKIP)
	fi
	if ((status != 0 && failed == 0)); then
		failed=1
	fi
	if ((failed > 0)); then
		say "FAILED"
	elif ((passed == 0)); then
		say "FAILED: no test ran"
		failed=1
	else
		say "all tests passed"
	fi
	((skipped == 0)) || say "$skipped skipped"
	[[ -z ${3-} ]] || tell_omissions "$3"
	printf '%d passed, %d failed\n' "$passed" "$failed"
	((failed == 0))
}

# Ends a script whose tree could not be built.
end_unbuilt() {
	say "the build failed"
	print_verdict /dev/null 1 || exit 1
}

# in_memory COMMAND...: the tests keep their files in memory, if there is room for them and TMPDIR
# does not say otherwise. On a disk they spend much of their time waiting for syncs. Some tests
# write programs, which a container's /dev/shm may refuse to run.
in_memory() {
	local free_mib
	free_mib=$(df --output=avail -BM /dev/shm 2>/dev/null | tail -n 1 | tr -dc 0-9)
	if ((${free_mib:-0} >= 4096)) && [[ -w /dev/shm ]] &&
		! grep -q '^[^ ]* /dev/shm [^ ]* [^ ]*noexec' /proc/mounts; then
		TMPDIR=${TMPDIR:-/dev/shm} "$@"
	else
		"$@"
	fi
}

# print_make DIR TEXT MAKE-ARGUMENT...: prints the words of TEXT, which has variables of make.
print_make() {
	make -rs -C "$1" --eval="printed: ; @: \$(info $2)" printed "${@:3}" |
		tr -s ' \t' '\n' | sed '/^$/d'
}

# slowest_first DIR: sorts the tests on standard input by their seconds in the last run in DIR. A
# new folder goes by tests/seconds. Otherwise one slow test would end long after the others.
slowest_first() {
	local records=("$root/tests/seconds")
	[[ ! -e $1/seconds ]] || records+=("$1/seconds")
	awk 'FILENAME != "-" { seconds[$2] = $1; next }
		!seen[$1]++ { print seconds[$1] + 0, $1 }' "${records[@]}" - |
		LC_ALL=C sort -s -k 1,1rn | cut -d ' ' -f 2
}

# record_seconds DIR TEST...: notes in DIR/seconds how long these tests took, the slowest first.
record_seconds() (
	cd "$1" && shift && touch seconds || exit
	for test; do
		[[ ! -e ${test%.sh}.log ]] || echo "test=$test" "${test%.sh}.log"
	done | xargs awk '/^seconds: / { print $2 + 0, test }' /dev/null | cat - seconds |
		awk '!seen[$2]++' | LC_ALL=C sort -k 1,1rn -k 2 >seconds.new
	mv seconds.new seconds
)

# follow_tests TOTAL: shows the output of `make check` as progress. Failures stay on the screen, and
# so do the messages of make, unless they are about a failed test.
follow_tests() {
	local line done=0 result='^(PASS|SKIP|XFAIL|FAIL|XPASS|ERROR): (.*)'
	local routine='^(=====|# [A-Z]+: |Testsuite summary|See \./|Some test|Please report)'
	routine+='|\*\*\* \[.*(test-suite.log|check[-A-Za-z]*)\]'
	while IFS= read -r line; do
		if [[ $line =~ $result ]]; then
			done=$((done + 1))
			case ${BASH_REMATCH[1]} in
			FAIL | XPASS | ERROR) keep_line "[$done/$1] FAILED: ${BASH_REMATCH[2]}" ;;
			*) show_progress $done "$1" "${BASH_REMATCH[2]}" ;;
			esac
		elif [[ ! $line =~ $routine ]]; then
			keep_line "$line"
		fi
	done
	end_progress
}

# has_result DIR PATTERN TEST...: prints those of the tests whose result in DIR matches.
has_result() {
	local test result
	for test in "${@:3}"; do
		result=
		read -r _ result 2>/dev/null <"$1/${test%.sh}.trs" || :
		[[ ! $result =~ ^($2)$ ]] || echo "$test"
	done
}

# tell_skipped DIR RESULT WORDS TEST...: prints the reasons in the logs of tests with this result.
tell_skipped() (
	cd "$1" || exit
	has_result . "$2" "${@:4}" | sort | sed 's/\.sh$//; s/$/.log/' |
		xargs -r grep -aH '^skipped: ' | uniq | sed "s/^\(.*\)\.log:skipped:/$3 \1:/" || :
)

# tell_results DIR TEST...: prints why tests were skipped, and the end of each failed test's log.
tell_results() {
	local dir=$1 test log telling='^(FAILED|\[ +(ERROR|LINE) +\]|SUMMARY: |ARYAVARTH_SEED=)'
	shift
	tell_skipped "$dir" PASS 'skipped a part of' "$@"
	tell_skipped "$dir" SKIP skipped "$@"
	for test in $(has_result "$dir" 'FAIL|XPASS|ERROR' "$@" | sort); do
		log=$dir/${test%.sh}.log
		say "FAILED: $test; its log is $log"
		# The first failure is often the cause of the later ones.
		head -n -40 "$log" | grep -a -m 10 -E "$telling" | cut -c -300 || :
		tail -n 40 "$log" | cut -c -300
	done
}

# Prints those of the tests on standard input that make must build.
keep_programs() {
	grep -E '_(test|fuzz)$' || :
}

# check_tree DIR MAKE-ARGUMENT...: builds and runs the tests of DIR, or those that an argument
# TESTS=... names. Shows the logs of those that fail, repeats them alone, and ends with the verdict.
# It runs several for each processor (TESTS_PER_PROCESSOR, 4), because most wait for deadlines,
# clients or syncs.
check_tree() {
	local dir=$1 status=0 chosen programs
	local at_once=$((${TESTS_PER_PROCESSOR:-4} * (jobs < 8 ? jobs : 8)))
	shift
	# shellcheck disable=SC2016 # variables of make
	mapfile -t chosen < <(print_make "$dir" '$(TESTS)' "$@" | slowest_first "$dir")
	programs=$(printf '%s\n' "${chosen[@]}" | keep_programs | xargs)
	set -- CONTRACT=required AM_COLOR_TESTS=no VERBOSE= "$@" check_PROGRAMS="$programs" \
		TESTS="${chosen[*]}"
	(cd "$dir" && stems=("${chosen[@]%.sh}") && rm -f test-suite.log \
		tests/contract/recorded.log "${stems[@]/%/.trs}" "${stems[@]/%/.again.log}")
	say "building the tests"
	# shellcheck disable=SC2086 # a list of words
	in_turn "$dir" run_make "$dir" "$@" libtestary.a $programs ||
		{ print_verdict /dev/null 1; return; }
	say "running ${#chosen[@]} tests in $dir"
	(set -o pipefail &&
		beside_busy_loops in_memory make -s -C "$dir" -j"$at_once" check "$@" 2>&1 |
		follow_tests ${#chosen[@]}) || status=$?
	record_seconds "$dir" "${chosen[@]}"
	((status != 0)) || rm -rf "$dir/tests/exchanges"
	grep -s 'held against the description' "$dir/tests/contract/recorded.log" || :
	tell_results "$dir" "${chosen[@]}"
	has_result "$dir" 'FAIL|ERROR' "${chosen[@]}" | sort | BUSY_LOOPS=0 repeat_tests "$dir" "$@"
	print_verdict "$dir/test-suite.log" "$status" "$dir"
}
