# SPDX-License-Identifier: MIT
# For script/repeat: prints what runs each of the files that the variable CHANGED lists.
# test-graph.awk follows this program. Each line is one of these:
#   test TEST       a test with a tier
#   ci STEP         a step of .ci/run
#   soak STEP       a step of script/soak, if neither runs the file
#   none FILE

# Notes in RUNNERS the nearest tests and steps that run FROM.
function climb(from, runners, seen,   count, user, step) {
	if (from in seen)
		return
	seen[from]
	step = from
	if (is_run_by_make(from)) {
		sub(/\.c$/, "", from)
		runners["test"] = runners["test"] "test " from "\n"
	} else if (sub(/.*:step_/, "", step)) {
		from = from ~ /^script\/soak/ ? "soak" : "ci"
		runners[from] = runners[from] from " " step "\n"
	} else {
		for (count = split(users[from], user, " "); count > 0; count--)
			climb(user[count], runners, seen)
	}
}

# A file that nothing names, such as a module that is found by a pattern, stands for its folder.
function print_runners(file,   runners, seen, other) {
	climb(file, runners, seen)
	if (!("test" in runners || "ci" in runners || "soak" in runners))
		for (other in line_count)
			if (folder_of(other) == folder_of(file) && !(other in tier))
				climb(other, runners, seen)
	if ("test" in runners || "ci" in runners)
		printf "%s%s", runners["test"], runners["ci"]
	else if ("soak" in runners)
		printf "%s", runners["soak"]
	else
		print "none", file
}

END {
	for (from in line_count) {
		find_named(from, named)
		# The tests of our scripts name other tests, but run none. Nor does a makefile.
		for (to in named)
			if (from !~ /^tests\/tools\/|\.mk$/ || to ~ /^tests\/tools\//)
				users[to] = users[to] " " from
	}
	for (i = split(ENVIRON["CHANGED"], changed, "\n"); i > 0; i--)
		print_runners(changed[i])
}
