#!/bin/sh
# SPDX-License-Identifier: MIT
# Claims and runs one job of the work queue in RECIPES.md. `aryavarth watch --exec` calls it
# for each change, and passes on its addresses, token and TLS settings.
set -eu
[ "$ARYAVARTH_CHANGE" = set ] || exit 0
key=$ARYAVARTH_KEY

# Put your work here. The job is on standard input. Return non-zero if the work has failed.
work() {
	printf 'done: ' && cat && echo
}

# Leaves a job that this worker cannot claim in the queue, and goes on to the next.
skip() {
	echo "worker.sh: skipped the job with revision $ARYAVARTH_SEQ: $1" >&2
	exit 0
}

# Runs a command of aryavarth. Returns 1 if the answer is "no", and exits at a failure.
ask() {
	reply=$(aryavarth "$@" 2>&1) && return
	[ $? -ne 1 ] || return 1
	printf '%s\n' "$reply" >&2
	exit 1
}

# Prints a field of the last reply of `ask stat`.
field() {
	printf '%s\n' "$reply" | sed -n "s/^$1 //p"
}

is_waiting() {
	ask stat -- "$key" && [ "$(field seq)" = "$ARYAVARTH_SEQ" ]
}

copy() {
	aryavarth set --ttl none --type "$ARYAVARTH_TYPE" -- "taken/$key" - <"$1"
}

# Moves the job in file $1 to taken/. If this worker gets the job, prints the copy's revision.
# The copy comes first, so a crash loses nothing. The delete is a compare-and-swap, so only one
# worker succeeds.
claim() {
	is_waiting || return 0
	# The first try may meet a failover.
	if ! copy "$1" && ! copy "$1"; then
		is_waiting || return 0
		skip 'the server refuses its copy'
	fi
	ask stat -- "taken/$key"
	copied=$(field seq)
	if ask rm --if-match "$ARYAVARTH_SEQ" -- "$key"; then
		echo "$copied"
	else
		remove_copy
	fi
}

# The copy of a newer job with the same key stays.
remove_copy() {
	ask rm --if-match "$copied" -- "taken/$key" || :
}

if [ "${1-}" = --claim ]; then
	claim "$2"
	exit
fi

[ -n "$key" ] || skip 'its key has a NUL byte'
is_waiting || exit 0
job=$(mktemp)
trap 'rm -f "$job"' EXIT
trap 'exit 1' HUP INT TERM
cat >"$job"
# If watch was killed, the input is truncated.
[ "$(wc -c <"$job")" -eq "$(field size)" ] || skip 'it has arrived incomplete'

# The lock keeps other workers from overwriting the copy. Its name is short whatever the key is.
lock=taken/claim-$(printf %s "$key" | cksum | tr ' ' -)
copied=$(aryavarth lock "$lock" -- sh "$0" --claim "$job") || [ -n "$copied" ]
[ -n "$copied" ] || exit 0
work <"$job"
remove_copy
