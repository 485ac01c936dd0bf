# SPDX-License-Identifier: MIT
# The call graph of calls_test.sh. Arguments: LAYERS, the header of the hooks, the symbols.

function folder_of(file) {
	sub(/\/[^\/]*$/, "", file)
	return file
}

function layer_of(file) {
	sub(/\/.*/, "", file)
	return file
}

# Marks each file that START reaches from FILE on.
function visit(start, file,   callee, i) {
	for (i = split(callees[file], callee, " "); i > 0; i--)
		if (!((start, callee[i]) in reaches)) {
			reaches[start, callee[i]] = 1
			visit(start, callee[i])
		}
}

function add_call(caller, symbol,   callee) {
	callee = home[symbol]
	if (layer_of(caller) != layer_of(callee))
		return
	if (rank[folder_of(callee)] > rank[folder_of(caller)]) {
		if (!(symbol in hook))
			print caller " calls " symbol " of " callee ", in a higher folder"
	}
	if (caller ~ /^(api|cluster|store)\//)
		callees[caller] = callees[caller] " " callee
}

function report_cycle(file,   other, count, names) {
	for (other in files)
		if ((file, other) in reaches && (other, file) in reaches) {
			reported[other] = 1
			names = names " " other
			count++
		}
	if (count > 5)
		print "a cycle of " count " files:" names
}

FILENAME == ARGV[1] {
	if ($1 == "folders")
		for (i = 3; i <= NF; i++)
			rank[$i == "." ? $2 : $2 "/" $i] = ++ranked[$2]
	next
}

FILENAME == ARGV[2] {
	if (/^[A-Za-z]/ && match($0, /ary_[a-z0-9_]+\(/))
		hook[substr($0, RSTART, RLENGTH - 1)] = 1
	next
}

{ files[$1] = 1 }
$3 == "U" { uses[$1, $2] = 1 }
$3 != "U" { home[$2] = $1 }

END {
	for (use in uses) {
		split(use, part, SUBSEP)
		if (part[2] in home)
			add_call(part[1], part[2])
	}
	for (file in files)
		visit(file, file)
	for (file in files)
		if (!(file in reported))
			report_cycle(file)
}
