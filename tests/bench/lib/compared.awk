# SPDX-License-Identifier: MIT
# Reads the tables of a report. Prints a line for each cell of another server:
#   TITLE <tab> ROW <tab> SERVER <tab> OUR CELL <tab> ITS CELL
# TITLE is the first cell of the table's head. The row "... TEXT" continues the last full row, and
# gets the name of that row, up to its colon, as a prefix. The row "... SERVER" is that server's
# version of the last full row: each column is a comparison, and ROW ends with the column's name.
BEGIN { FS = " *\\| *"; OFS = "\t" }

!/^\|/ { line = 0; next }

++line == 1 { split($0, head); next }

line == 2 { next }

$2 ~ /^\.\.\. (Redis|etcd)$/ {
	for (i = 3; i < NF; i++)
		if ($i != "-")
			print head[2], full[2] ", " head[i], substr($2, 5), full[i], $i
	next
}

{
	row = $2
	if (sub(/^\.\.\. /, "", row))
		row = substr(full[2], 1, index(full[2] ":", ":") - 1) ", " row
	else
		split($0, full)
	for (i = 4; i < NF; i++)
		if (head[3] == "Aryavarth" && $i != "-")
			print head[2], row, head[i], $3, $i
}
