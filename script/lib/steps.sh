# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# What .ci/run and script/soak share: they run steps, each a function `step_NAME`, keep what each
# printed, and add up the tests of all. script/lib/shared-steps.sh has the steps that both know.

# As in script/lib/common.sh.
[ -n "${BASH_VERSION-}" ] || exec bash "$0" "$@"
# shellcheck source=script/lib/common.sh
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"
# shellcheck source=script/lib/shared-steps.sh
. "$root/script/lib/shared-steps.sh"
# shellcheck source=script/lib/deadline.sh
. "$root/script/lib/deadline.sh"
# shellcheck source=script/lib/step-times.sh
. "$root/script/lib/step-times.sh"
passed=0
failed=0
verdicts=()
failed_steps=()

# time_step STEP [NAME]: runs it, and notes its status, its seconds and its processor's seconds in
# NAME.result. It is a subshell, so that a step that calls `die` does not end the others.
time_step() (
	! is_overdue || { say "not run, because the time is up"; exit; }
	status=0
	TIMEFORMAT='%0R %0U %0S'
	{ took=$({ time ("step_$1" >&3 2>&1 3>&- </dev/null); } 2>&1) || status=$?; } 3>&1
	echo "$status ${took##*$'\n'}" >"$logs/${2:-$1}.result"
)

# Prints the first failures in log $1 for the summary, as a long log is often read only at its end.
name_failures() {
	sed -nE 's/^(.*==> )?((seed [0-9]+ )?(FAILED|NOT OK): [^;]*).*/    \2/p' "$1" | head -n 5 |
		cut -c -400
	sed -nE 's/^.*==> (REPEATED: [^;]*).*/    \1/p' "$1"
}

# count_log NAME: prints how many tests passed and failed, by the last count in NAME.log. A step
# that failed without a count counts as one.
count_log() {
	local status line p=0 f=0
	read -r status _ <"$logs/$1.result" || status=1
	line=$(grep -E '^[0-9]+ passed, [0-9]+ failed$' "$logs/$1.log" | tail -n 1)
	[[ $line =~ ^([0-9]+)\ passed,\ ([0-9]+)\ failed$ ]] &&
		p=${BASH_REMATCH[1]} f=${BASH_REMATCH[2]}
	((status != 0 && f == 0)) && f=1
	echo "$p $f"
}

# Adds step $1 to the sums and to the summary.
count_step() {
	local name=$1 took user system p f
	read -r _ took user system <"$logs/$name.result"
	read -r p f < <(count_log "$name")
	passed=$((passed + p))
	failed=$((failed + f))
	verdicts+=("$(printf '%-12s %-6s %4d passed, %d failed, %5s, processor %5s' "$name" \
		"$( ((f == 0)) && echo ok || echo FAILED)" "$p" "$f" \
		"$(as_minutes $((took)))" "$(as_minutes $((user + system)))")")
	((f > 0)) || return 0
	failed_steps+=("$name")
	mapfile -t -O ${#verdicts[@]} verdicts < <(name_failures "$logs/$name.log")
}

run_step() {
	printf '\n######## %s (%s after the start)\n' "$1" "$(as_minutes $SECONDS)"
	time_step "$1" | tee "$logs/$1.log"
	count_step "$1"
}

# Runs steps one after the other in silence, for show_beside.
run_beside() {
	local name
	for name; do
		time_step "$name" >"$logs/$name.log"
	done
}

# Shows what steps printed that ran in the background.
show_beside() {
	local name
	for name; do
		printf '\n######## %s (beside the others)\n' "$name"
		cat "$logs/$name.log"
		count_step "$name"
	done
}

# Runs steps like run_beside, but only on processor time that nothing else wants.
run_idle() {
	renice -n 19 -p "$BASHPID" >/dev/null
	run_beside "$@"
}

# Makes `python3` mean Debian's, through a link in folder $1. Another one on the PATH, such as
# pyenv's, starts through scripts and is often built without profile-guided optimisation.
prefer_system_python() {
	mkdir -p "$1" && ln -sf /usr/bin/python3 "$1/python3" && PATH=$1:$PATH
}

# list_steps STEP...: prints each step with the first line of the comment above its function.
list_steps() {
	local name
	for name in "${@#[-+^]}"; do
		awk -v name="$name" '
			$1 == "step_" name "()" { printf "%-12s  %s\n", name, summary; exit }
			!/^#/ { summary = "" }
			/^#/ && summary == "" { summary = substr($0, 3) }
		' "$0" "$root/script/lib/shared-steps.sh"
	done
}

# run_quick STEP...: runs steps one after the other, until one fails.
run_quick() {
	local name
	for name; do
		run_step "$name"
		((failed == 0)) || return
	done
}

# run_rows STEP...: runs steps one after the other. Those with a plus sign before their names are a
# second row, which runs in the background from the place of the first of them on. Those with a
# minus sign are a third row, which runs from the start at the lowest priority.
run_rows() {
	local name beside=() idle=() row='' idle_row rest
	for name; do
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
	rest=$(unfinished_steps "${beside[@]}" "${idle[@]}")
	[[ -z $rest ]] || is_overdue || say "waiting for the steps in the background: $rest"
	wait "$idle_row" ${row:+"$row"}
	show_beside "${beside[@]}" "${idle[@]}"
}

# Runs each failed step once more, while no other step runs, and notes whether it fails again. A
# step that has repeated its failed tests by itself is left out. So is one of over ten minutes.
repeat_steps() {
	local name took log result failures end=$((SECONDS + repeat_seconds_max))
	for name in "${failed_steps[@]}"; do
		! is_overdue || return 0
		! grep -aq '==> REPEATED: ' "$logs/$name.log" || continue
		read -r _ took _ <"$logs/$name.result"
		log=$logs/$name.again.log
		if ((took > 600 || SECONDS >= end)); then
			verdicts+=("The step $name was not repeated, as that would take too long.")
			continue
		fi
		say "repeating the step $name alone; that log is $log"
		result='passed alone, so its failure is rare'
		time_step "$name" "$name.again" >"$log"
		! is_overdue || return 0
		read -r _ failures < <(count_log "$name.again")
		((failures == 0)) || result='failed again alone'
		verdicts+=("REPEATED: the step $name $result")
	done
}

# run_steps LOG-FOLDER STEP...: the steps with a caret before their names are the quick checks. They
# run first, and if one fails, the run ends there. The others follow, as in run_rows. The last line
# is "N passed, N failed". Fails if any step did, or if the run has missed its deadline.
run_steps() {
	local name quick=() others=()
	logs=$root/build/$1
	shift
	mkdir -p "$logs"
	rm -f "$logs/program-is-built"
	prefer_system_python "$logs/bin"
	for name in "${@#[-+^]}"; do
		declare -F "step_$name" >/dev/null || die "no such step: $name"
		: >"$logs/$name.log"
		: >"$logs/$name.result"
		rm -f "$logs/$name".again.*
	done
	for name; do
		if [[ $name = ^* ]]; then quick+=("${name#^}"); else others+=("$name"); fi
	done
	start_watchdog "$@"
	if run_quick "${quick[@]}"; then
		beside_busy_loops run_rows "${others[@]}"
		BUSY_LOOPS=0 repeat_steps
	else
		verdicts+=("A quick check has failed, so the later steps did not run.")
	fi
	stop_watchdog
	printf '\n######## %s after the start\n' "$(as_minutes $SECONDS)"
	! is_overdue || { cat "$overdue_report"; failed=$((failed + 1)); }
	printf '%s\n' "${verdicts[@]}"
	name_grown_steps "$@"
	printf '%d passed, %d failed\n' "$passed" "$failed"
	((failed == 0))
}
