# SPDX-License-Identifier: MIT
# What build-aux/tidy asks of a C file. Arguments: LAYERS, then the files.
#
# It reads lines, not C: functions are what begins with a brace in the first column and ends with
# one, which is how this house writes them.

function finding(line, what) {
	print path ":" line ": " what
}

function columns(text,   width, tab) {
	gsub(/[\200-\277]/, "", text)
	for (width = 0; (tab = index(text, "\t")) > 0; text = substr(text, tab + 1)) {
		width += tab - 1
		width += 8 - width % 8
	}
	return width + length(text)
}

function retire(   i) {
	any_retired = any_retired (any_retired == "" ? "" : "|") $2
	for (i = 3; i <= NF; i++)
		successor[$2] = successor[$2] (i > 3 ? " or " : "") $i
}

function plan_row(   i) {
	if ($1 == "layers")
		for (i = 2; i <= NF; i++)
			height[$i] = i - 2
	else if ($1 == "folders")
		for (i = 3; i <= NF; i++)
			rank[$i == "." ? $2 : $2 "/" $i] = ++ranked[$2]
	else if ($1 == "public")
		for (i = 2; i <= NF; i++)
			public[$i] = 1
	else if ($1 == "door")
		for (i = 3; i <= NF; i++)
			door[$2, $i] = 1
	else if ($1 == "call")
		for (i = 3; i <= NF; i++)
			caller[$i] = $2
	else if ($1 == "banned")
		for (i = 2; i <= NF; i++)
			banned[$i] = 1
	else if ($1 == "retired")
		retire()
	if ($1 == "door")
		known[$2] = 1
	if ($1 == "about")
		for (i = 3; i <= NF; i++)
			about["src/" $2, $i] = 1
}

function folder_of(name) {
	sub(/^src\//, "", name)
	sub(/\/[^\/]*$/, "", name)
	return name
}

function look_at_folder(   module) {
	if (!(layer in height))
		finding(1, "no such layer: " layer)
	else if (layer in ranked && !(folder_of(path) in rank))
		finding(1, "no such folder in LAYERS: " folder_of(path))
	module = path
	sub(/\.[ch]$/, "", module)
	if (!is_counted[module]++ && ++modules_in[folder_of(path)] == 31)
		finding(1, "more than 30 modules in src/" folder_of(path))
}

function file_begin(   part, parts) {
	file_end()
	path = FILENAME
	parts = split(path, part, "/")
	in_src = part[1] == "src"
	layer = in_src ? part[2] : ""
	test_layer = part[1] == "tests" && part[2] == "unit" ? part[3] : ""
	if (in_src)
		look_at_folder()
	is_header = path ~ /\.h$/
	guard = ""
	in_comment = in_function = 0
	lines = 0
	if ($0 != "/* SPDX-License-Identifier: MIT */")
		finding(1, "the first line is not the SPDX line")
}

function file_end() {
	if (path == "")
		return
	if (lines > 600)
		finding(lines, "file of " lines " lines, more than 600")
	if (is_header && (guard == "" || !guarded))
		finding(1, "no header guard")
	path = ""
}

function expected_guard(   name) {
	name = path
	sub(/^src\//, "", name)
	name = toupper(name)
	gsub(/[^A-Z0-9]/, "_", name)
	return "ARY_" name
}

# The first #ifndef is the guard, and the #define of the same name follows it.
function look_at_guard() {
	if ($1 == "#ifndef" && guard == "") {
		guard = $2
		guarded = 0
		if (guard != expected_guard() && (in_src || "ARY_" guard != expected_guard()))
			finding(FNR, "header guard " guard " should be " expected_guard())
	} else if ($1 == "#define" && $2 == guard)
		guarded = 1
}

function look_at_include(   name, of) {
	if ($0 ~ /^#[ \t]*include[ \t]*</) {
		name = $0
		sub(/^[^<]*</, "", name)
		sub(/>.*/, "", name)
		if (in_src)
			look_at_door(name)
		return
	}
	name = $0
	sub(/^[^"]*"/, "", name)
	sub(/".*/, "", name)
	if (path == "src/" name)
		finding(FNR, "it includes itself")
	of = name
	sub(/\/.*/, "", of)
	if (of in height) {
		if (in_src && height[of] > height[layer])
			finding(FNR, layer "/ includes " name ", of a higher layer")
		if (of == layer && of in ranked && !(name in public) && folder_of(path) in rank &&
		    folder_of(name) in rank && rank[folder_of(name)] > rank[folder_of(path)])
			finding(FNR, folder_of(path) "/ includes " name ", of a higher folder")
		if (test_layer in height && height[of] > height[test_layer])
			finding(FNR, "a test of " test_layer "/ includes " name ", higher up")
	} else if (in_src)
		finding(FNR, "include \"" name "\" is not \"layer/file\"")
}

function look_at_door(name,   folder) {
	folder = name
	if (sub(/\/.*/, "/*", folder) && !(name in known))
		name = folder
	if ((name, layer) in door || (name, "any") in door)
		return
	if (name in known)
		finding(FNR, layer "/ is no door for <" name ">")
	else
		finding(FNR, "no door for <" name ">")
}

# The line without comments, and with strings and characters emptied.
function code_of(text,   out, c, two, quote) {
	out = ""
	while (text != "") {
		if (in_comment) {
			c = index(text, "*/")
			if (!c)
				return out
			text = substr(text, c + 2)
			in_comment = 0
			continue
		}
		c = substr(text, 1, 1)
		two = substr(text, 1, 2)
		if (two == "//")
			return out
		if (two == "/*") {
			in_comment = 1
			text = substr(text, 3)
		} else if (c == "\"" || c == "'") {
			quote = c
			text = substr(text, 2)
			while (text != "" && substr(text, 1, 1) != quote)
				text = substr(text, substr(text, 1, 1) == "\\" ? 3 : 2)
			text = substr(text, 2)
			out = out quote quote
		} else if (match(text, /^[^\/"']+/)) {
			out = out substr(text, 1, RLENGTH)
			text = substr(text, RLENGTH + 1)
		} else {
			out = out c
			text = substr(text, 2)
		}
	}
	return out
}

# Names before a parenthesis, but for members: `file->read(` is a call of ours.
function look_at_calls(code,   name, before) {
	before = ""
	while (index(code, "(") && match(code, /[A-Za-z_][A-Za-z0-9_]*[ \t]*\(/)) {
		name = substr(code, RSTART, RLENGTH - 1)
		sub(/[ \t]+$/, "", name)
		before = before substr(code, 1, RSTART - 1)
		if (before !~ /(->|[.])$/)
			look_at_name(name)
		before = before name "("
		code = substr(code, RSTART + RLENGTH)
	}
}

function look_at_name(name) {
	if (name in banned)
		finding(FNR, "banned: " name "()")
	else if (in_src && name in caller && index("," caller[name] ",", "," layer ",") == 0)
		finding(FNR, name "() belongs to " caller[name] "/")
}

function look_at_words(code,   name, count, i, word) {
	if (tolower(code) !~ any_retired)
		return
	count = split(code, name, /[^A-Za-z0-9_]+/)
	for (i = 1; i <= count; i++)
		for (word in successor)
			if ("_" tolower(name[i]) "_" ~ "_" word "(s|es)?_")
				finding(FNR, name[i] " has the retired word " word "; say " \
				    successor[word])
}

function look_at_function() {
	if ($0 == "{") {
		in_function = 1
		function_line = FNR
	} else if ($0 ~ /^}/ && in_function) {
		if (FNR - function_line + 1 > 70)
			finding(function_line, "function of " FNR - function_line + 1 \
			    " lines, more than 70")
		in_function = 0
	} else if ($0 ~ /^[A-Za-z].*\)[ \t]*[{]$/ && !in_function)
		finding(FNR, "the brace of a function stands on its own line")
}

# The main of all tests is in tests/lib/test.c.
function look_at_main() {
	if (path ~ /_test[.]c$/)
		finding(FNR, "a test file has no main: TEST(name) of lib/test.h registers a test")
}

# ---- The names of our functions ----
# `functions` has each one that a header declares, with the place; `users` how many other files
# name it in their code, and `told` where a comment first names something.

function note_names(text, code,   name) {
	while (index(text, "ary_") && match(text, /[A-Za-z0-9_]*ary_[a-z0-9_]*[*(]?/)) {
		name = substr(text, RSTART, RLENGTH)
		text = substr(text, RSTART + RLENGTH)
		if (name !~ /^ary_.*[a-z0-9][(]?$/)
			continue
		sub(/[(]$/, "", name)
		if (index(code, name) == 0) {
			if (in_src && !(name in told))
				told[name] = path ":" FNR
		} else if (!((name, path) in seen)) {
			seen[name, path] = 1
			users[name]++
		}
	}
}

function look_at_declaration(code,   name) {
	if (code ~ /^(struct|enum) .*ary_[a-z0-9_]+ *[{;]$/) {
		name = code
		sub(/ *[{;]$/, "", name)
		sub(/.*ary_/, "", name)
		about[path, name] = 1
	}
	if (code !~ /^[A-Za-z]/ || code ~ /^typedef/ || !match(code, /ary_[a-z0-9_]+\(/))
		return
	name = substr(code, RSTART, RLENGTH - 1)
	functions[name] = path
	if (code ~ /^static inline/)
		users[name]++
	line_of[name] = FNR
}

# Whether NAME says what the header PATH is about: a word begins like one of the name of the
# header or of its folder in the layer, or the name begins with a struct that it declares, or with
# what LAYERS adds.
function fits(name, path,   i, j, count, parts, word, part, stem) {
	sub(/^ary_/, "", name)
	stem = path
	sub(/^src\/[^\/]*\//, "", stem)
	sub(/[.]h$/, "", stem)
	if (stem ~ /(_private|\/hooks)$/)
		return 1
	count = split(name, word, "_")
	parts = split(stem, part, /[_\/]/)
	for (i = 1; i <= count; i++)
		for (j = 1; j <= parts; j++)
			if (substr(word[i], 1, 4) == substr(part[j], 1, 4))
				return 1
	for (stem = ""; count > 0; count--) {
		name = word[1]
		for (i = 2; i <= count; i++)
			name = name "_" word[i]
		if ((path, name) in about || (path, substr(name, 1, length(name) - 1)) in about)
			return 1
	}
	return 0
}

function look_at_names(   name, place) {
	for (name in functions) {
		path = functions[name]
		if (!fits(name, path))
			finding(line_of[name], name "() has another name than its header")
		if (users[name] < 3)
			finding(line_of[name], "no other file calls " name "()")
	}
	for (name in told)
		if (!(name in users))
			print told[name] ": there is no " name
	path = ""
}

NR == FNR { plan_row(); next }
FNR == 1 { file_begin() }
{ lines = FNR }
/[ \t]$/ { finding(FNR, "white space at the end of the line") }
/^  +[^ *]/ { if (!in_comment && path ~ /[.][ch]$/) finding(FNR, "indented by spaces") }
/(^|[^A-Za-z0-9_])(TO[D]O|FIX[M]E|XX[X])([^A-Za-z0-9_]|$)/ { finding(FNR, "leftover: " $0) }
columns($0) > 100 { finding(FNR, "line of more than 100 columns") }
is_header { look_at_guard() }
/^int main\(/ { look_at_main() }
/^#[ \t]*include/ { look_at_include(); next }
{
	code = code_of($0)
	look_at_function()
	look_at_calls(code)
	look_at_words(code)
	note_names($0, code)
	if (in_src && is_header)
		look_at_declaration(code)
}
END {
	file_end()
	look_at_names()
}
