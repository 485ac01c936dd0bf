# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# The report: the goals, and of each section what it says (print_SECTION) and draws (draw_SECTION,
# which not all have).

print_table() {
	awk -F'\t' -v section="$1" -v medians="$work/medians" '
	function figure(format, what,   name) {
		name = row ":" what
		return name in value ? sprintf(format, value[name]) : "-"
	}
	BEGIN {
		while ((getline line < medians) > 0) {
			split(line, part, "\t")
			value[part[1]] = part[2]
		}
		print "| connections | server | requests/s | / Aryavarth | CPU us/request |" \
			" / Aryavarth | p50 ms | p99 ms | errors |"
		print "|---:|---|---:|---:|---:|---:|---:|---:|---:|"
	}
	$1 != section { next }
	{ row = $1 ":" $2 ":" $4; errors[row] += $9 }
	!seen[row]++ { order[++rows] = row; connections[row] = $2; label[row] = $4 }
	END {
		for (i = 1; i <= rows; i++) {
			row = order[i]
			printf "| %s | %s | %s | %s | %s | %s | %s | %s | %d |\n",
				connections[row], label[row], figure("%.0f", "rps"),
				figure("%.2f", "faster"), figure("%.2f", "cpu"),
				figure("%.2f", "dearer"), figure("%.2f", "p50"),
				figure("%.2f", "p99"), errors[row]
		}
	}' "$work/figures"
}

# print_standing SECTION CONNECTIONS FIGURE LESS MORE: how we stand beside each of the others, in a
# figure that is Aryavarth / theirs; LESS and MORE say what one below 1 and one above 1 mean.
print_standing() {
	local section=$1 connections=$2 figure=$3 label
	list_labels "$section" | tail -n +2 | while read -r label; do
		printf '%s\t%s\n' "$label" "$(median "$section:$connections:$label:$figure")"
	done | awk -F'\t' -v less="$4" -v more="$5" -v n="$connections" '
		{ text = sprintf("%s (%.2f times)", $1, $2) }
		$2 < 1 { below = below (below == "" ? "" : ", ") text }
		$2 >= 1 { above = above (above == "" ? "" : ", ") text }
		END {
			printf "With %s connections, ours ", n
			if (below != "")
				printf "%s than %s%s", less, below, above == "" ? ".\n" : "; it "
			if (above != "")
				printf "%s than %s.\n", more, above
		}' | fold -s -w 100 | sed 's/ *$//'
}

# row TEXT FORMAT NAME [FACTOR]: a row of a table with two columns, with a figure times FACTOR.
row() {
	awk -v text="$1" -v format="$2" -v value="$(median "$3")" -v factor="${4-1}" \
		'BEGIN { printf "| %s | " format " |\n", text, value * factor }'
}

print_head() {
	local line
	cat <<-END
		Medians of $rounds rounds of $seconds s a server.

		## Measured on

	END
	cat "$work/about"
	for line in "${skipped[@]}"; do
		echo "- SKIPPED: $line"
	done
}

# What a section says; one that has nothing to say has a table.
print_section() {
	if declare -F "print_$1" >/dev/null; then
		"print_$1"
	else
		"${table_of[$1]-print_table}" "$1"
	fi
}

print_results() {
	local section
	print_head
	printf '\n## Goals\n\n%s.\n\n' "$(count_goals)"
	print_goals
	for section in "${sections[@]}"; do
		printf '\n## %s: %s\n\n' "$section" "${title_of[$section]}"
		print_section "$section"
	done
	! ((errors > 0)) ||
		printf '\n**FAILED: %s errors; these figures mean nothing.**\n' "$errors"
}

# The samples as they were taken, for other calculations.
keep_samples() {
	mkdir -p "$root_of_build/raw"
	cp "$work/figures" "$work/notes" "$work/medians" "$work/about" "$root_of_build/raw/"
}

# The whole report, in build/bench.
make_report() {
	local section
	{ print_machine; print_versions; } >"$work/about"
	write_medians
	read_medians
	keep_samples
	mkdir -p "$root_of_build/plots"
	for section in "${sections[@]}"; do
		! declare -F "draw_$section" >/dev/null || "draw_$section"
	done
	print_results >"$root_of_build/results.md"
}

# The figures that README.md shows.
print_headlines() {
	printf '| 64 connections, values of 100 bytes | a second |\n|---|---:|\n'
	row GET '%.0f' http:64:aryavarth:rps
	row 'PUT, on disk before the reply' '%.0f' durable:64:aryavarth:rps
	row 'PUT, on the disks of two of three machines before the reply' '%.0f' \
		cluster-put:64:aryavarth:rps
}

# put_between MARK FILE: standard input takes the place of what FILE has between its two lines
# "<!-- MARK: begin -->" and "<!-- MARK: end -->".
put_between() {
	cat >"$work/new"
	awk -v new="$work/new" -v mark="$1" '
	$0 == "<!-- " mark ": end -->" { inside = 0 }
	!inside
	$0 == "<!-- " mark ": begin -->" {
		while ((getline line < new) > 0)
			print line
		inside = 1
	}' "$2" >"$work/page"
	cat "$work/page" >"$2"
}

print_title() {
	cat <<-'END'
		# Benchmarks

		`script/bench --report` writes this page. Compare only figures within one table,
		because rates of different runs or machines differ.

	END
}

print_method() {
	cat <<-'END'
		## How it measures

		- **Servers** of a section all run, on 127.0.0.1, and are measured in turn with the
		  same client (`wrk -t1` with prepared requests). Every other round is in reverse
		  order, because leftover work of one server slows the next one. An error is any
		  status of 400 or more, a broken connection or a timeout.
		- **Settings** are the defaults of each program. Only redis differs: it does not
		  rewrite its log. `libmicrohttpd` is the HTTP library alone. It sends our server's
		  reply byte for byte, except for the date, with the same number of threads
		  (`tests/bench/bare_http.c`).
		- **Engines** (`tests/bench/engine`) run in a process each, with the same keys in
		  the same order, and without compression. Ours has up to 2,048 writes in progress.
		  The others write one at a time, or with 64 threads if the table says 64. Every
		  value is copied and checked. The time to open ends with the first value that was
		  read. All files are in the page cache.
		- **`/ Aryavarth`** is the figure of the other program divided by ours. It is the
		  median of the ratios of all rounds, so other load on the machine affects both
		  sides.
		- **Processor time** per request includes all processes and threads of a server, and
		  varies least. The client shares the processors, so the rate also depends on how
		  much time it gets.
		- **A sync** takes a tenth of a millisecond on some virtual disks and ten on some
		  real ones. The longer it takes, the more it matters how many writes share it.

	END
}

publish_report() {
	{
		print_title
		print_headlines
		echo
		print_method
		cat "$root_of_build/results.md"
		echo
		cat "$here/by-hand.md"
	} >"$root/docs/BENCHMARKS.md"
	mkdir -p "$root/docs/plots"
	rm -f "$root"/docs/plots/*.svg
	cp "$root_of_build"/plots/*.svg "$root/docs/plots/"
	print_headlines | put_between figures "$root/README.md"
	"$root/build-aux/sources"
}
