#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the generated tables of OPTIONS.md and METRICS.md are up to date, and the manual lists
# exactly the metrics, log events and alerts that exist.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

if has_command python3; then
	check "a page is stale; run build-aux/update-reference $aryavarth" \
		python3 "$top/build-aux/update-reference" --check "$aryavarth"
fi

# documented PAGE HEADING: prints the names in that table's first column, without their labels.
documented() {
	sed -n "/^## $2\$/,/^## /p" "$top/docs/$1" |
		grep '^| `' | cut -d '|' -f 2 |
		tr -d ' `' | sed 's/{[^}]*}//g' | tr ',' '\n' | sort
}

# compare PAGE HEADING LEAST: that table has each name in $work/names once, and no other. There
# are at least LEAST names, or else this test fails to find them in the sources.
compare() {
	sort -u "$work/names" >"$work/existing"
	documented "$1" "$2" >"$work/documented"
	check "$2: too few were found" [ "$(wc -l <"$work/existing")" -ge "$3" ]
	for name in $(comm -23 "$work/existing" "$work/documented"); do
		fail "$2: docs/$1 lacks $name"
	done
	for name in $(comm -13 "$work/existing" "$work/documented"); do
		fail "$2: docs/$1 has $name twice, or it does not exist"
	done
}

# Prints the C files below folder $1 as one line, because a call may have several.
sources_in() {
	find "$top/$1" -name '*.c' ! -path '*/base/diag.c' -exec cat {} + | tr '\t\n' '  '
}

# Prints the string literals in its input that are one word.
literals() {
	grep -o '"[a-z0-9_]*"' | tr -d '"'
}

sources_in src >"$work/sources"
sources_in src/app/serve >"$work/serve_sources"

# Finds a metric that the generator has overlooked, as in another file.
grep -oE '"(aryavarth|process)_[a-z0-9_]+"' "$work/sources" | literals >"$work/names"
compare reference/METRICS.md Metrics 30

sed -n 's/^ *- alert: //p' "$top/examples/monitoring/monitoring-rules.yaml" >"$work/names"
compare operate/MONITORING.md Alerts 10

# The event is the second argument of ary_diag and its variants. Three callers pass on a name
# that they were given: fail() of serve, the file watcher, and warn() of the copies of JWK sets. The
# access log writes its own lines.
grep -oE 'ary_diag(_failure|_cut_off)?\([^,]*,[^,]*,' "$work/sources" >"$work/calls"
check "a new caller logs an event that is no literal; teach this test to find its names" \
	[ "$(count -v '"' "$work/calls")" -eq 3 ]
{
	literals <"$work/calls"
	grep -oE '[^_a-z]fail\([^,]*,' "$work/serve_sources" | literals
	sources_in src/app/jwks | grep -oE '[^_a-z]warn\([^,]*,' | literals
	grep -oE 'ary_file_listener [a-z_]+ = \{[^,]*,[^,]*,' "$work/serve_sources" |
		cut -d , -f 2 | literals
	grep -oE '"level=[a-z]+ event=[a-z_]+' "$work/sources" | sed 's/.*=//'
} >"$work/names"
compare reference/METRICS.md 'Log events' 90
finish
