# SPDX-License-Identifier: MIT
# What build-aux/tidy asks of the tests: each says what it promises, and something runs it. Its
# arguments are the scripts and test programs of the tree.
#
# `make check` runs the tests that have a tier. Any other test must be named in the code of a script
# that runs: .ci/run, one of script/, a test with a tier, or a file that these name in turn.

function finding(file, what) {
	print file ":1: " what
}

# Notes that this file names each path or file name in TEXT.
function note_names(text,   count, word, i) {
	count = split(text, word, /[^A-Za-z0-9_.\/-]+/)
	for (i = 1; i <= count; i++)
		if (word[i] != "")
			names[FILENAME] = names[FILENAME] " /" word[i]
}

# Whether the words of FILE name TEST: with its folder, alone, or after a variable. A file name
# without an ending, such as `run`, is also a word of English, so its folder must come with it.
function is_named(file, test,   count, part, name) {
	count = split(test, part, "/")
	name = part[count]
	if (index(names[file] " ", "/" part[count - 1] "/" name " ") > 0)
		return 1
	return name ~ /\./ && (index(names[file] " ", " /" name " ") > 0 ||
	    match(names[file] " ", " /(\\.|[a-z_]+)/" name " ") > 0)
}

function reach(file,   other) {
	if (file in reached)
		return
	reached[file]
	for (other in names)
		if (other ~ /^tests\// && !(other in reached) && is_named(file, other))
			reach(other)
}

FNR == 1 {
	names[FILENAME] = ""
	is_python = FILENAME ~ /\.py$/ || /^#!.*python/
	in_docstring = 0
	if (FILENAME ~ /^tests\// && FILENAME !~ /^tests\/(lib|bench)\// &&
	    (/^#!/ || FILENAME ~ /(\.sh|\.mjs|_test\.py|_(test|fuzz)\.c)$/))
		tests[FILENAME]
}
FNR <= 3 && /Promise: / { promises[FILENAME] }
FNR <= 30 && /^(#|\/\*) Tier: / { tier[FILENAME] = $3 }
FILENAME ~ /\.c$/ {
	if (/^TEST(_WITH)?\(/ && FILENAME !~ /_test\.c$/)
		tests[FILENAME]
	next
}
is_python && (quotes = gsub(/"""/, "")) + in_docstring > 0 {
	in_docstring = (in_docstring + quotes) % 2
	next
}
is_python && /^(import|from) / { note_names($2 ".py") }
!/^[ \t]*(#|\/\/|\/?\*)/ {
	sub(/[ \t](#|\/\/) .*/, "")
	note_names($0)
}

END {
	for (file in names) {
		if (file in tier ? file ~ /(\.sh|_test\.c|_fuzz\.c)$/ : file !~ /^tests\//)
			reach(file)
		if (file in tier && tier[file] !~ /^(plain|asan|tsan)$/)
			finding(file, "its tier is not plain, asan or tsan")
	}
	for (file in tests) {
		if (file ~ /_(test|fuzz)\.c$/ && !(file in tier))
			finding(file, "has no tier in its head")
		else if (!(file in reached))
			finding(file, "nothing runs it; give it a tier, or name it in a script")
		if (file ~ /(\.sh|_test\.py|_(test|fuzz)\.c)$/ && file !~ /^tests\/clients\// &&
		    !(file in promises))
			finding(file, "does not begin with the promise that it checks")
	}
}
