# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# Reads recipes from the docs. Source it after shell.sh.
# shellcheck disable=SC2154 # shell.sh sets $top

# recipe PAGE HEADING LANGUAGE [N]: prints the first or Nth code block in LANGUAGE below HEADING.
recipe() {
	local file=$top/docs/$1
	[[ -z ${installed_manual-} ]] || file=$installed_manual/${1##*/}
	awk -v heading="## $2" -v fence="\`\`\`$3" -v n="${4:-1}" '
		$0 == heading { is_below = 1 }
		is_inside && /^```/ { exit }
		is_inside && !/^#>/ { print }
		is_below && $0 == fence && --n == 0 { is_inside = 1 }' "$file"
}

# run_recipe PAGE HEADING LANGUAGE [N]: runs the lines of that block in this shell. Each succeeds.
# A line that ends with && is one with the next.
run_recipe() {
	recipe "$@" | sed -e :a -e '/&&$/{N;s/\n */ /;ba' -e '}' >"$work/recipe"
	check "$1 has a block below $2" [ -s "$work/recipe" ]
	while IFS= read -r recipe_line <&3; do
		eval "$recipe_line" || fail "$recipe_line"
	done 3<"$work/recipe"
}
