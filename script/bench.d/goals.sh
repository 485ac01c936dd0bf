# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# The goals of the project for speed and size, and whether the figures meet them.

# goal TEXT most|least LIMIT CASE FIGURE [SERVER]: with SERVER, the figure is ours divided by its.
goal() {
	local name verdict='**not met**' versus=${6:+/$6}
	has_figure "$4" "aryavarth$versus" "$5" || return 0
	awk -v x="${median_of[$4|aryavarth$versus|$5]}" -v limit="${3//,/}" -v sense="$2" \
		'BEGIN { exit !(sense == "most" ? x <= limit : x >= limit) }' && verdict=met
	printf '| %s | at %s %s |' "$1" "$2" "$3"
	for name in "${shown[@]}"; do
		printf ' %s |' "$(figure "$4" "$name$versus" "$5")"
	done
	echo " $verdict |"
}

print_goals() {
	printf '\n## Goals\n\n'
	begin_table goal limit "${shown[@]}" ''
	goal 'p99 of a key in memory beside 16 cold readers, ms' most 1 'cold GET' 'warm p99'
	goal 'cold GETs a second by 16 readers, on a disk of 1 ms' least 8,000 'cold GET' rate
}
