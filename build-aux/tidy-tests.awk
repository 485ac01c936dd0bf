# SPDX-License-Identifier: MIT
# What build-aux/tidy asks of the tests: each says what it promises, and something runs it.
# test-graph.awk follows this program.
#
# A test without a tier must be named in the code of a script that runs: .ci/run, one of script/, a
# test with a tier, or a file that these name in turn.

function finding(file, what) {
	print file ":1: " what
}

# Notes that FROM runs, and so do the nodes that it names.
function reach(from,   named, to) {
	if (from in reached)
		return
	reached[from]
	find_named(from, named)
	for (to in named)
		reach(to)
}

FNR == 1 && FILENAME ~ /^tests\// && FILENAME !~ /^tests\/(lib|bench)\// &&
    (/^#!/ || FILENAME ~ /(\.sh|\.mjs|_test\.py|_(test|fuzz)\.c)$/) {
	tests[FILENAME]
}
FILENAME ~ /\.c$/ && /^TEST(_WITH)?\(/ { tests[FILENAME] }
FNR <= 3 && /Promise: / { promises[FILENAME] }
# The shell ignores the status of `! COMMAND`, unless a condition or the end of a function takes it.
FNR == 1 { negation = 0 }
negation && !/^[ \t]*[})]/ {
	print FILENAME ":" negation ": `! COMMAND` cannot fail a test; write `fails COMMAND`"
}
{ negation = 0 }
FILENAME ~ /^tests\// && !is_python && /^[ \t]*! / && !/\|\||&&|[\\|"]$/ &&
    previous !~ /(&&|\|\|)$/ {
	negation = FNR
}
{ previous = $0 }

END {
	for (file in line_count) {
		if (is_run_by_make(file) || file !~ /^tests\//)
			reach(file)
		if (file in tier && tier[file] !~ /^(plain|asan|tsan|tsan_soak)$/)
			finding(file, "its tier is not plain, asan, tsan or tsan_soak")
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
