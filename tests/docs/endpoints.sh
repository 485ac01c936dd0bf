#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the table of endpoints in HTTP.md has every method and path of the API description,
# and no other. The table leaves out HEAD and OPTIONS, which every path answers.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

# Prints "METHOD PATH" for each operation of the OpenAPI description in file $1.
described_in() {
	awk '
		/^[a-z]/ { is_inside = $0 == "paths:" }
		is_inside && /^  \// { path = substr($1, 1, length($1) - 1) }
		is_inside && /^    (get|put|post|delete|patch):/ {
			print toupper(substr($1, 1, length($1) - 1)), path
		}' "$1" | sort -u
}

# Prints the same for the table in file $1. A row may have several methods and several paths.
listed_in() {
	awk -F '|' '
		/^## / { is_inside = $0 == "## Endpoints" }
		is_inside && /^\|/ && ++row > 2 {
			gsub(/[ `]/, "")
			split($2, methods, ",")
			split($3, paths, ",")
			for (method in methods)
				for (path in paths)
					print methods[method], paths[path]
		}' "$1" | sort -u
}

# Prints how the table in file $1 differs from the description.
differences() {
	listed_in "$1" >listed
	comm -23 described listed | sed 's/^/missing: /'
	comm -13 described listed | sed 's/^/unknown: /'
}

cd "$work" || exit 1
page=$top/docs/use/HTTP.md
described_in "$top/openapi/aryavarth.yaml" >described
check "the description has operations" grep -qxF 'PUT /keys/{key}' described

differences "$page" >found
[ ! -s found ] || fail "the table of docs/use/HTTP.md differs from the description: $(cat found)"

# The comparison finds a wrong path and a wrong method.
sed 's|/whoami|/whoareyou|; s/^| GET, PUT |/| GET, PATCH |/' "$page" >wrong.md
differences wrong.md >found
for line in 'missing: GET /whoami' 'unknown: GET /whoareyou' 'missing: PUT /places' \
	'unknown: PATCH /places'; do
	check "the comparison reports $line" grep -qxF "$line" found
done
finish
