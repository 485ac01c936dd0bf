# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# Tells rare failures from steady ones. Busy loops provoke races, and a failed test is repeated
# alone. A repetition changes no verdict, and keeps the first log. common.sh sources this.

# No repetition begins once the earlier ones have taken so long.
repeat_seconds_max=300

# beside_busy_loops COMMAND...: runs it in this shell, beside as many busy loops as BUSY_LOOPS says.
# The loops also end if the script is killed.
beside_busy_loops() {
	local loops=() status=0 i
	[[ ${BUSY_LOOPS:-0} =~ ^(0|[1-9][0-9]?)$ ]] ||
		die "BUSY_LOOPS must be a number from 0 to 99, not $BUSY_LOOPS"
	for ((i = 0; i < ${BUSY_LOOPS:-0}; i++)); do
		while kill -0 $$; do :; done &>/dev/null &
		loops+=($!)
	done
	BUSY_LOOPS=0 "$@" || status=$?
	((${#loops[@]} == 0)) || { kill "${loops[@]}" && wait "${loops[@]}"; } 2>/dev/null || :
	return $status
}

# run_alone DIR TEST MAKE-ARGUMENT...: runs a test as `make check` does, but writes no log.
# Succeeds if the test passes or is skipped.
# shellcheck disable=SC2016 # variables of make
run_alone() {
	local runner='$(LOG_COMPILER)' path=./$2
	[[ $2 != *.sh ]] || runner='$(SH_LOG_COMPILER)'
	[[ -e $1/$2 ]] || path='$(srcdir)'/$2
	local command='$(AM_TESTS_ENVIRONMENT) $(TESTS_ENVIRONMENT) '"$runner $path"
	in_memory make -rs -C "$1" "${@:3}" --eval="alone: ; @$command"' || test $$? = 77' alone \
		</dev/null
}

# repeat_test DIR TEST MAKE-ARGUMENT...: runs a failed test up to three times, with the seed that it
# has printed. Says whether it fails again.
repeat_test() (
	log=$1/${2%.sh}
	seed=${ARYAVARTH_SEED:-$(grep -aoP 'ARYAVARTH_SEED=\K\d+' "$log.log" | head -n 1)} || :
	[[ -z $seed ]] || export ARYAVARTH_SEED=$seed
	for try in 1 2 3; do
		run_alone "$@" >"$log.again.log" 2>&1 && continue
		say "REPEATED: $2 failed again alone, in try $try of 3; that log is $log.again.log"
		exit 0
	done
	say "REPEATED: $2 did not fail in 3 tries alone, so its failure is rare; read its log"
)

# repeat_tests DIR MAKE-ARGUMENT...: repeats the failed tests on standard input, one at a time.
repeat_tests() {
	local test count=0 left_out=0 end=$((SECONDS + repeat_seconds_max))
	while read -r test; do
		if ((++count <= 5 && SECONDS < end)); then
			say "repeating $test alone"
			repeat_test "$1" "$test" "${@:2}"
		else
			left_out=$((left_out + 1))
		fi
	done
	((left_out == 0)) || say "$left_out more failed tests were not repeated"
}
