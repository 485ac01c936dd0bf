# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# What .ci/run and script/soak share: they run steps, each a function `step_NAME`, keep what each
# printed, and add up the tests of all.

# As in script/lib/common.sh.
[ -n "${BASH_VERSION-}" ] || exec bash "$0" "$@"
# shellcheck source=script/lib/common.sh
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"
passed=0
failed=0
verdicts=()

# Adds up what step $1 said last in its log. A step that failed without a count counts as one.
count_step() {
	local name=$1 status=$2 took=$3 line p=0 f=0
	line=$(grep -E '^[0-9]+ passed, [0-9]+ failed$' "$logs/$name.log" | tail -n 1)
	[[ $line =~ ^([0-9]+)\ passed,\ ([0-9]+)\ failed$ ]] &&
		p=${BASH_REMATCH[1]} f=${BASH_REMATCH[2]}
	((status != 0 && f == 0)) && f=1
	passed=$((passed + p))
	failed=$((failed + f))
	verdicts+=("$(printf '%-12s %-6s %4d passed, %d failed, %d s' "$name" \
		"$( ((f == 0)) && echo ok || echo FAILED)" "$p" "$f" "$took")")
}

run_step() {
	local name=$1 status=0 begin=$SECONDS
	printf '\n######## %s (%d:%02d after the start)\n' "$name" $((SECONDS / 60)) \
		$((SECONDS % 60))
	"step_$name" 2>&1 </dev/null | tee "$logs/$name.log" || status=$?
	count_step "$name" "$status" $((SECONDS - begin))
}

# Runs steps one after the other in silence, for show_beside.
run_beside() {
	local name status begin
	for name; do
		status=0
		begin=$SECONDS
		"step_$name" >"$logs/$name.log" 2>&1 </dev/null || status=$?
		echo "$status $((SECONDS - begin))" >"$logs/$name.result"
	done
}

# Shows what steps printed that ran in the background.
show_beside() {
	local name status took
	for name; do
		printf '\n######## %s (beside the others)\n' "$name"
		cat "$logs/$name.log"
		read -r status took <"$logs/$name.result"
		count_step "$name" "$status" "$took"
	done
}

# test_in NAME CONFIGURE-ARGUMENT...: runs the tests in build/NAME, except $left_out and those that
# only read the sources, and $put_in. Less debug information makes these large programs quicker to
# build. The replies are not recorded, as the step `test` has checked them.
test_in() {
	local dir=$root/build/$1 tests
	tests="\$(filter-out $source_tests ${left_out-},\$(check_PROGRAMS) \$(shell_tests))"
	shift
	"$root/script/bootstrap" && build_tree "$dir" 'CFLAGS=-O1 -g1' "$@" &&
		LARGE_TEST_MIB=6 ARYAVARTH_FLIPS=4 ARYAVARTH_HISTORIES=200 \
			ARYAVARTH_CRASH_STATES=200 check_tree "$dir" TESTS="$tests ${put_in-}" \
			TESTS_ENVIRONMENT='EXCHANGES=; export EXCHANGES;'
}

# Runs steps like run_beside, but only on processor time that nothing else wants.
run_idle() {
	renice -n 19 -p "$BASHPID" >/dev/null
	run_beside "$@"
}

# run_steps LOG-FOLDER STEP...: runs steps one after the other. Those with a plus sign before their
# names are a second row, which runs in the background from the place of the first of them on. Those
# with a minus sign are a third row, which runs from the start at the lowest priority. The last line
# is "N passed, N failed". Fails if any step did.
run_steps() {
	local name beside=() idle=() row='' idle_row
	logs=$root/build/$1
	shift
	mkdir -p "$logs"
	for name; do
		declare -F "step_${name#[+-]}" >/dev/null || die "no such step: $name"
		[[ $name != +* ]] || beside+=("${name#+}")
		[[ $name != -* ]] || idle+=("${name#-}")
	done
	run_idle "${idle[@]}" &
	idle_row=$!
	for name; do
		if [[ $name != [+-]* ]]; then
			run_step "$name"
		elif [[ $name = +* && -z $row ]]; then
			run_beside "${beside[@]}" &
			row=$!
		fi
	done
	wait "$idle_row" ${row:+"$row"}
	show_beside "${beside[@]}" "${idle[@]}"
	printf '\n######## %d:%02d after the start\n' $((SECONDS / 60)) $((SECONDS % 60))
	printf '%s\n' "${verdicts[@]}"
	printf '%d passed, %d failed\n' "$passed" "$failed"
	((failed == 0))
}
