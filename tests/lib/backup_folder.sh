# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# What the tests of a backup folder over many days have in common. Source it after shell.sh.
# shellcheck disable=SC2154 # what is used here is set there

cd "$work" || exit 1
link_preload wrong_clock

# back_up_on_day DAY ARGUMENT...: backs up the directory `store`, with the clock DAY days ahead.
back_up_on_day() {
	echo $(($1 * 86400)) >clock
	shift
	LD_PRELOAD="$work/wrong_clock.so" WRONG_CLOCK_FILE=clock "$aryavarth" backup --dir store \
		"$@" 2>err || fail "backup $*: $(cat err)"
}

# newest FOLDER: prints the path of the backup with the highest number.
newest() {
	find "$1" -name 'backup-*.jsonl' | sort | tail -n 1
}

# has_backups FOLDER NAMES: the folder has exactly these backups, such as '1 2-move'.
has_backups() {
	got=$(find "$1" -name 'backup-*.jsonl' | sort |
		sed 's/.*backup-0*\([0-9]*\).*Z-[0-9]*\(.*\).jsonl/\1\2/' | xargs)
	check "$1 has the backups $2, not $got" [ "$got" = "$2" ]
}
