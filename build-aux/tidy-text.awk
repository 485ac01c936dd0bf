# SPDX-License-Identifier: MIT
# What build-aux/tidy asks of a script or makefile.

function finding(line, what) {
	print FILENAME ":" line ": " what
}

function columns(text,   width, tab) {
	gsub(/[\200-\277]/, "", text)
	for (width = 0; (tab = index(text, "\t")) > 0; text = substr(text, tab + 1)) {
		width += tab - 1
		width += 8 - width % 8
	}
	return width + length(text)
}

FNR <= 2 && /SPDX-License-Identifier: MIT/ { licensed = 1 }
/[ \t]$/ { finding(FNR, "white space at the end of the line") }
length($0) > 12 && columns($0) > 100 { finding(FNR, "line of more than 100 columns") }
/(^|[^A-Za-z0-9_])(TO[D]O|FIX[M]E|XX[X])([^A-Za-z0-9_]|$)/ { finding(FNR, "leftover: " $0) }

# ESLint checks these lengths in JavaScript.
FILENAME ~ /^clients\/.*\.py$/ && match($0, /[^ ]/) {
	if (RSTART <= def_column && !/^ *\)/)
		def_column = 0
	if (!def_column && /^ *(async )?def /) {
		def_column = RSTART
		def_line = FNR
	}
	if (def_column && FNR - def_line >= 70 && !reported[def_line]++)
		finding(def_line, "function of more than 70 lines")
	if (FNR > 600 && !reported["file"]++)
		finding(FNR, "file of more than 600 lines")
}

END {
	if (!licensed)
		finding(1, "no SPDX line at the top")
}
