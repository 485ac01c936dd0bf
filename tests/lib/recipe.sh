# SPDX-License-Identifier: MIT
# shellcheck shell=sh
# Reads recipes from the docs. Source it after shell.sh.
# shellcheck disable=SC2154 # shell.sh sets $top

# recipe PAGE HEADING LANGUAGE: prints the first block of code in LANGUAGE below HEADING.
recipe() {
	awk -v heading="## $2" -v fence="\`\`\`$3" '
		$0 == heading { is_below = 1 }
		is_inside && /^```/ { exit }
		is_inside && !/^#>/ { print }
		is_below && $0 == fence { is_inside = 1 }' "$top/docs/$1"
}
