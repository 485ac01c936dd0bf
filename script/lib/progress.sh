# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# How far a long step is. A terminal gets one line, which is written again and again. A file or a
# pipe gets a new line every few seconds. common.sh sources this.

progress_seconds=10
progress_shown_at=-$progress_seconds

# show_progress DONE TOTAL TEXT: prints "[DONE/TOTAL] TEXT".
show_progress() {
	if [[ -t 1 ]]; then
		printf '\r\e[K%.79s' "[$1/$2] $3"
	elif (($1 == $2 || SECONDS - progress_shown_at >= progress_seconds)); then
		printf '[%d/%d] %s\n' "$1" "$2" "$3"
		progress_shown_at=$SECONDS
	fi
}

# Takes the line of show_progress off the terminal.
end_progress() {
	[[ ! -t 1 ]] || printf '\r\e[K'
}

# Prints a line that stays, between calls of show_progress.
keep_line() {
	end_progress
	printf '%s\n' "$1"
}

# follow_make TOTAL: shows the output of make as progress. TOTAL is the number of files that make is
# going to write. Other lines stay, such as the warnings of the compiler.
follow_make() {
	local line done=0 writes='^  (CC|CCLD|AR|GEN) +(.*)'
	while IFS= read -r line; do
		if [[ $line =~ $writes ]]; then
			done=$((done + 1))
			show_progress $done $((done > $1 ? done : $1)) "${BASH_REMATCH[2]}"
		else
			keep_line "$line"
		fi
	done
	end_progress
}

# with_dots LOG COMMAND...: runs a command that cannot tell how far it is, with its output in LOG.
# Prints a dot every few seconds, and the end of LOG if the command fails.
with_dots() {
	local status=0
	(
		set -o pipefail
		# The pipe is open for as long as the subshell on its left runs.
		("${@:2}" >"$1" 2>&1 || exit) | print_dots
	) || status=$?
	((status == 0)) || tail -n 30 "$1"
	return $status
}

# Prints a dot every two seconds, until standard input ends.
print_dots() {
	until read -r -t 2 || (($? <= 128)); do
		printf .
	done
	echo
}
