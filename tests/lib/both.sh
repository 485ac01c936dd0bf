# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# Runs commands on a server and on the directory $work/local, which must agree. Source it after
# shell.sh, and start the server with `serve`.
# shellcheck disable=SC2154 # shell.sh sets the variables

# The file that the next `both` gives its commands as standard input.
input=/dev/null

# Revisions differ between two stores, and so do times.
comparable() {
	sed -e 's/\(seq"\{0,1\}[ :]\)[0-9]*/\1N/' -e 's/[0-9-]\{10\}T[0-9:.]*Z/TIME/g' "$1"
}

# seq_at STORE KEY: prints the revision of KEY. STORE is --server=URL or --dir=DIR.
seq_at() {
	"$aryavarth" list --json --limit 1 --prefix "$2" "$1" | sed 's/.*"seq":\([0-9]*\)}$/\1/'
}

# run_at STORE STATUS ARGUMENT...: as `expect`, with $input. An argument @KEY stands for the
# revision of KEY.
run_at() {
	local word arguments=()
	store_option=$1
	wanted_status=$2
	shift 2
	for word; do
		case $word in @?*) word=$(seq_at "$store_option" "${word#@}") ;; esac
		arguments+=("$word")
	done
	set -- "${arguments[@]}"
	status=0
	"$aryavarth" "$store_option" "$@" >"$work/out" 2>"$work/err" <"$input" || status=$?
	[ "$status" -eq "$wanted_status" ] ||
		fail "$store_option $1 ${2-}: status $status, not $wanted_status:" \
			"$(head -n 3 "$work/err")"
}

# both STATUS ARGUMENT...: the server and the directory give STATUS and the same output. With the
# statuses 0 and 1, standard error is the same too.
both() {
	run_at "--server=$server_url" "$@"
	comparable "$work/out" >"$work/remote.out"
	mv "$work/err" "$work/remote.err"
	run_at "--dir=$work/local" "$@"
	comparable "$work/out" | cmp -s - "$work/remote.out" ||
		fail "$2 ${3-}: the server's output differs: $(head -c 300 "$work/remote.out")"
	[ "$1" -gt 1 ] ||
		check "$2 ${3-}: server and directory give the same messages" diff \
		"$work/remote.err" "$work/err"
	input=/dev/null
}
