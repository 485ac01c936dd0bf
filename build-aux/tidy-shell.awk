# SPDX-License-Identifier: MIT
# Finds retired words in the names of shell functions and variables. The first file is LAYERS. Of
# the others, only shell scripts are read.

function check_name(name,   word) {
	gsub(/[^A-Za-z0-9_]/, "", name)
	if (seen[FILENAME, name]++)
		return
	for (word in successor)
		if ("_" tolower(name) "_" ~ "_" word "(s|es)?_")
			print FILENAME ":" FNR ": " name " has the retired word " word "; say " \
			    successor[word]
}

NR == FNR {
	if ($1 == "retired") {
		any_retired = any_retired (any_retired == "" ? "" : "|") $2
		for (i = 3; i <= NF; i++)
			successor[$2] = successor[$2] (i > 3 ? " or " : "") $i
	}
	next
}

FNR == 1 { is_shell = FILENAME ~ /\.sh$/ || /^#!.*[\/ ](ba)?sh$/ }

# A name counts where a line begins with its definition, and wherever it is expanded. Other words
# may be released names, such as the command `places`.
is_shell && !/^[ \t]*#/ && tolower($0) ~ any_retired {
	if (match($0, /^[ \t]*[A-Za-z0-9_]+(\(\)|\+?=)/))
		check_name(substr($0, RSTART, RLENGTH))
	for (rest = $0; match(rest, /\$([{][#!]?|\(\()?[A-Za-z0-9_]+/);) {
		check_name(substr(rest, RSTART, RLENGTH))
		rest = substr(rest, RSTART + RLENGTH)
	}
}
