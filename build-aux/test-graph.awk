# SPDX-License-Identifier: MIT
# Which script runs which: the part that tidy-tests.awk and test-runners.awk share. Its arguments
# are the scripts and test programs of the tree.
#
# A node is a file, or a function of the scripts that define steps, as FILE:FUNCTION. A node runs
# each node that it names in its code. `make check` runs the tests that have a tier.

# Notes that this node names each path, file name or function in TEXT.
function note_names(text) {
	gsub(/[^A-Za-z0-9_.\/-]+/, " ", text)
	lines[node, ++line_count[node]] = text
}

function note_node(name) {
	line_count[node] += 0
	nodes[name] = nodes[name] " " node
}

# Notes by which words a script may name this file: with its folder, or alone. A file name without
# an ending, such as `run`, is also a word of English, so its folder must come with it. A file of C
# also has its program's name.
function note_file(   count, part) {
	count = split(FILENAME, part, "/")
	note_node(part[count - 1] "/" part[count])
	if (part[count] ~ /\./)
		note_node(part[count])
	if (sub(/\.c$/, "", part[count]))
		note_node(part[count - 1] "/" part[count])
}

function add_nodes(name, found,   count, list) {
	if (name in nodes)
		for (count = split(nodes[name], list, " "); count > 0; count--)
			found[list[count]]
}

function folder_of(path) {
	sub(/[^\/]*$/, "", path)
	return path
}

# Fills FOUND with the nodes that FROM names. In $here/NAME, the name counts as alone. A name alone
# means the file in FROM's folder, if there is one.
function find_named(from, found,   line, word, i, part, count, sibling) {
	split("", found)
	for (line = 1; line <= line_count[from]; line++)
		for (i = split(lines[from, line], word, " "); i > 0; i--) {
			count = split(word[i], part, "/")
			if (count > 1)
				add_nodes(part[count - 1] "/" part[count], found)
			sibling = folder_of(from) part[count]
			if (word[i] ~ /^((here|\.)\/)?[^\/]+\.[^\/]+$/ && sibling in line_count)
				found[sibling]
			else if (count <= 2)
				add_nodes(part[count], found)
		}
}

function is_run_by_make(file) {
	return file in tier && file ~ /(\.sh|_test\.c|_fuzz\.c)$/
}

FNR == 1 {
	node = FILENAME
	note_file()
	has_steps = FILENAME ~ /^(\.ci\/run|script\/soak|script\/lib\/shared-steps\.sh)$/
	is_python = FILENAME ~ /\.py$/ || /^#!.*python/
	in_docstring = 0
}
FNR <= 30 && /^(#|\/\*) Tier: / { tier[FILENAME] = $3 }
has_steps && /^[a-z0-9_]+\(\) [{(]$/ {
	node = FILENAME ":" substr($1, 1, length($1) - 2)
	note_node(substr($1, 1, length($1) - 2))
	next
}
has_steps && /^[})]$/ { node = FILENAME }
FILENAME ~ /\.[ch]$/ {
	if (/^#include "/)
		note_names($2)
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
