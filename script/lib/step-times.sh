# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# The processor time of steps, as a table in a page records it. A script that sets $times_page to
# that page learns which steps have grown. steps.sh sources this.
# shellcheck disable=SC2154 # run_steps sets logs

times_page=
times_head='| step | what it does | processor time |'

as_minutes() {
	printf '%d:%02d' $(($1 / 60)) $(($1 % 60))
}

# recorded_seconds STEP: prints the step's processor time in the table, if it has a row.
recorded_seconds() {
	awk -v head="$times_head" -v step="\`$1\`" '
		$0 == head { is_inside = 1 }
		!/^\|/ { is_inside = 0 }
		is_inside && $2 == step { split($(NF - 1), t, ":"); print t[1] * 60 + t[2] }
	' "$times_page"
}

# name_grown_steps STEP...: names those that have needed half as much again as is recorded. Less
# than ten seconds more are noise.
name_grown_steps() {
	local name user system now recorded
	[[ -n $times_page ]] || return 0
	for name in "${@#[-+^]}"; do
		read -r _ _ user system <"$logs/$name.result" || continue
		now=$((user + system))
		recorded=$(recorded_seconds "$name")
		[[ -n $recorded ]] || continue
		((now * 2 >= recorded * 3 && now >= recorded + 10)) || continue
		echo "SLOWER: the step $name needed $(as_minutes $now) of processor time;" \
			"${times_page##*/} has $(as_minutes "$recorded")"
	done
}

# print_times_table FOLDER STEP...: prints the table for the run that has left its logs in FOLDER.
print_times_table() {
	local name summary status user system all=0
	printf '%s\n' "$times_head" '|---|---|--:|'
	while read -r name summary; do
		read -r status _ user system 2>/dev/null <"$1/$name.result" && ((status == 0)) ||
			die "the step $name has not passed; make a whole run first"
		echo "| \`$name\` | $summary | $(as_minutes $((user + system))) |"
		all=$((all + user + system))
	done < <(list_steps "${@:2}")
	echo "| all | | $(as_minutes $all) |"
}

# record_times FOLDER STEP...: replaces the table in the page.
record_times() {
	local table page
	table=$(print_times_table "$@") || return
	page=$(table=$table awk -v head="$times_head" '
		$0 == head { print ENVIRON["table"]; is_inside = was_found = 1 }
		!/^\|/ { is_inside = 0 }
		!is_inside
		END { exit !was_found }' "$times_page") || die "$times_page has no table of steps"
	printf '%s\n' "$page" >"$times_page"
}
