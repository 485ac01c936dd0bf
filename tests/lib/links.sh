# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# Follows the links of Markdown pages.

# Prints the anchors of the headings of file $1, on one line.
anchors_of() {
	sed -n 's/^###* //p' "$1" | tr 'A-Z ' 'a-z-' | tr -cd 'a-z0-9_\n-' | tr '\n' ' '
}

# broken_links PAGE...: prints each link to a file or heading that is not there.
broken_links() {
	local from name heading to
	local -A anchors
	for from; do
		[[ $from = */* ]] || from=./$from
		while IFS='#' read -r name heading; do
			to=${from%/*}/${name:-${from##*/}}
			if [[ -e $to ]]; then
				[[ -n $heading ]] || continue
				: "${anchors[$to]=$(anchors_of "$to")}"
				[[ " ${anchors[$to]} " != *" $heading "* ]] || continue
			fi
			echo "${from##*/} links to $name#$heading in vain"
		done < <(grep -o ']([^):]*)' "$from" | sed 's/^](//; s/)$//' | sort -u)
	done
}
