# SPDX-License-Identifier: MIT
# Finds retired words in the names of shell functions and variables, and assertions that serve as
# conditions. The first file is LAYERS. Of the others, only shell scripts are read.

function check_name(name,   word) {
	gsub(/[^A-Za-z0-9_]/, "", name)
	if (seen[FILENAME, name]++)
		return
	for (word in successor)
		if ("_" tolower(name) "_" ~ "_" word "(s|es)?_")
			print FILENAME ":" FNR ": " name " has the retired word " word "; say " \
			    successor[word]
}

# An assertion records its failure and exits with 0, so a branch or a retry on it is never taken.
function branches_on_assertion(line,   assertion) {
	assertion = "(check|equals|exits|expect|has|has_status|ask|ask_retrying|serves|" \
	    "is_body|is_problem|assert_stdout|assert_stderr) "
	gsub(/\\.|'[^']*'|"(\\.|[^"\\])*"/, "", line)
	sub(/(^|[ \t])#.*/, "", line)
	return line ~ "(^|[ \t])(if|elif|while|until|fails|!) " assertion ||
	    line ~ "(^|[;&|{])[ \t]*" assertion "[^;(]*(&&|[|][|])"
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

is_shell && branches_on_assertion($0) {
	print FILENAME ":" FNR ": an assertion is no condition; to retry it, use `wait_for`"
}
