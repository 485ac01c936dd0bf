# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# The report, from the samples that the sections have left in $kept.

print_results() {
	local section
	print_goals
	for section in "${all_sections[@]}"; do
		[[ ! -s $kept/$section.samples ]] || "print_$section"
	done
	printf '\n## Measured on\n\n'
	awk '!seen[$0]++' "$kept"/*.about
}

# build/bench/results.md, which also shows the program of --before.
make_results() {
	read_medians "$kept"/*.samples
	shown=(aryavarth)
	! grep -q $'\tbefore\t' "$kept"/*.samples || shown+=(before)
	print_results | cat -s >"$root_of_build/results.md"
}
