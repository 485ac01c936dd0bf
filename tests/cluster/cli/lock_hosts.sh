#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: twenty hosts run `lock` with jobs that ignore SIGTERM, while nodes freeze and die. No job
# makes a step after the next one has begun. ARYAVARTH_TAKEOVERS (2) is the number of faults.
# Tier: tsan_soak
takeovers=${ARYAVARTH_TAKEOVERS:-2}
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

cd "$work" || exit 1
start_all
: >steps

# A job never ends by itself while the test runs. Each step notes its fencing token and its host.
# shellcheck disable=SC2016 # the job expands its own variables
job='trap "" TERM
	while [ ! -e done ] && echo "$ARYAVARTH_LOCK_SEQ $0" >>steps; do sleep 0.05; done'

# node_of HOST: prints the node that this host asks first.
node_of() {
	echo $(($1 % 3 + 1))
}

# fails_over HOST: whether this host knows the other nodes too.
fails_over() {
	[ $(($1 % 4)) -eq 0 ]
}

# start_hosts NODE: starts `lock` on each host where it has ended, except on those of NODE.
start_hosts() {
	for each in $(seq 20); do
		eval "each_pid=\${lock$each-0}"
		# shellcheck disable=SC2154 # eval sets it
		[ ! -e "/proc/$each_pid/exe" ] || continue
		node=$(node_of "$each")
		[ "$node" != "$1" ] || continue
		servers=$(url_of "$node")
		next=$((node % 3 + 1))
		! fails_over "$each" ||
			servers=$servers,$(url_of "$next"),$(url_of $((next % 3 + 1)))
		"$aryavarth" lock --server "$servers" --ttl 3 job -- sh -c "$job" "$each" 2>>said &
		eval "lock$each=$!"
	done
}

# has_successor NODE: whether a job after that of $token has made five steps. NODE is down.
has_successor() {
	start_hosts "$1"
	awk -v token="$token" '$1 > token && ++count[$1] == 5 { last = $0 }
		END { print last; exit last == "" }' steps >successor
}

# await_successor NODE: sets $token and $holder to those of the next job.
await_successor() {
	check "a job follows that of revision $token" wait_for has_successor "$1"
	! has_failed || { tail said; finish; }
	read -r token holder <successor
}

# signal_lock SIGNAL PID: unless that `lock` has ended, and its PID may be another test's.
signal_lock() {
	! grep -qs "^PPid:.$$\$" "/proc/$2/status" || kill -s "$1" "$2" 2>/dev/null || :
}

token=0
await_successor none
for takeover in $(seq "$takeovers"); do
	victim=$(node_of "$holder")
	if [ $((takeover % 2)) -eq 1 ]; then fault=STOP; else fault=KILL; fi
	signal $fault "$victim"
	# Such a host would keep its lock, so its `lock` meets the same fault.
	eval "holder_pid=\$lock$holder"
	# shellcheck disable=SC2154 # eval sets it
	! fails_over "$holder" || signal_lock $fault "$holder_pid"
	await_successor "$victim"
	if [ $fault = STOP ]; then
		signal_lock CONT "$holder_pid"
		signal CONT "$victim"
	else
		await_node_exit "$victim" 137
		start_node "$victim"
	fi
	check "the nodes are ready again" wait_for are_ready 1 2 3
done

for each in $(seq 20); do
	eval "signal_lock TERM \$lock$each"
done
: >"done"
for each in $(seq 20); do
	eval "wait \$lock$each" || :
done
echo "$(cut -d ' ' -f 1 steps | sort -u | wc -l) jobs have made $(wc -l <steps) steps"
check "no two jobs overlap" sort -c -n steps
finish
