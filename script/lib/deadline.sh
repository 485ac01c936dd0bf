# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# A deadline for a run of steps. A watchdog ends the steps that remain, and records what their
# processes wait for. steps.sh sources this.
# shellcheck disable=SC2154 # run_steps sets logs

watchdog=
# The watchdog's file, which stays empty until the deadline. Removing it stops the watchdog.
overdue_report=

# descendants_of PID EXCEPT: prints the descendants of a process, each before its children. Leaves
# out the process EXCEPT and its descendants.
descendants_of() {
	ps -e -o pid= -o ppid= | awk -v top="$1" -v except="$2" '
		function walk(parent,    pids, i) {
			for (i = split(children[parent], pids); i > 0; i--) {
				print pids[i]
				walk(pids[i])
			}
		}
		$1 != except { children[$2] = children[$2] " " $1 }
		END { walk(top) }'
}

# unfinished_steps STEP...: prints on one line those of the steps that have no result yet.
unfinished_steps() {
	local name
	for name in "${@#[-+^]}"; do
		[[ -s $logs/$name.result ]] || echo "$name"
	done | xargs
}

is_overdue() {
	[[ -s $overdue_report ]]
}

# watch_steps SECONDS STEP...: the watchdog. It also ends if the run is interrupted.
watch_steps() {
	local self=$BASHPID processes
	while ((SECONDS < $1)); do
		sleep 1
		[[ -e $overdue_report ]] && kill -0 $$ || return 0
	done
	say "FAILED: the run has reached its limit of $1 seconds (RUN_SECONDS_MAX)"
	say "unfinished steps: $(unfinished_steps "${@:2}")"
	mapfile -t processes < <(descendants_of $$ "$self")
	ps --forest -ww -o pid,stat,ni,etime,time,wchan:20,args -p "$$ ${processes[*]}" |
		cut -c -200
	# SIGTERM lets tests remove their mounts and cgroups. A stopped process also needs SIGCONT.
	kill -s TERM "${processes[@]}"
	kill -s CONT "${processes[@]}"
}

# start_watchdog STEP...: sets the deadline to RUN_SECONDS_MAX after the start of the script.
# Without that variable, there is no deadline.
start_watchdog() {
	[[ -n ${RUN_SECONDS_MAX-} ]] || return 0
	[[ $RUN_SECONDS_MAX =~ ^[1-9][0-9]{0,8}$ ]] ||
		die "RUN_SECONDS_MAX must be a number of seconds, not $RUN_SECONDS_MAX"
	overdue_report=$logs/overdue-$$.log
	# The braces create the file before the watchdog starts, and so before stop_watchdog runs.
	{ watch_steps "$RUN_SECONDS_MAX" "$@" 2>/dev/null & } >"$overdue_report"
	watchdog=$!
	# A step may run steps of its own.
	unset RUN_SECONDS_MAX
}

stop_watchdog() {
	[[ -n $watchdog ]] || return 0
	is_overdue || rm "$overdue_report"
	wait "$watchdog"
}
