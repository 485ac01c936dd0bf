# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# From samples to figures, and from figures to tables.
#
# A sample is a line of CASE, SERVER, FIGURE, ROUND and VALUE, separated by tabs. The figure
# CASE|SERVER|FIGURE is the median of its rounds. The server "aryavarth/nginx" stands for the ratio
# of the two within each round: what changes from round to round changes both.

declare -A median_of=()
shown=()                  # our programs in the page that is printed
columns=()                # the servers of the table that is printed

# Lines "NAME VALUE" of the samples in the files $@, and of their ratios.
list_samples() {
	awk -F'\t' -v OFS='\t' '
	{ value[$1, $2, $3, $4] = $5; print $1 "|" $2 "|" $3, $5 }
	END {
		split("aryavarth before", ours, " ")
		for (name in value) {
			split(name, part, SUBSEP)
			for (i in ours) {
				our = part[1] SUBSEP ours[i] SUBSEP part[3] SUBSEP part[4]
				if (our != name && our in value && value[name] > 0)
					print part[1] "|" ours[i] "/" part[2] "|" part[3],
						value[our] / value[name]
			}
		}
	}' "$@"
}

# Of lines "NAME VALUE", one line a name, with the median.
take_medians() {
	sort -t $'\t' -k 1,1 -k 2,2g | awk -F'\t' -v OFS='\t' '
	function flush(   half) {
		half = int((n + 1) / 2)
		if (n > 0)
			print name, n % 2 ? value[half] : (value[half] + value[half + 1]) / 2
		n = 0
	}
	$1 != name { flush(); name = $1 }
	{ value[++n] = $2 }
	END { flush() }'
}

read_medians() {
	local name value
	while IFS=$'\t' read -r name value; do
		median_of[$name]=$value
	done < <(list_samples "$@" | take_medians)
}

has_stat() {
	[[ -n ${median_of[$1|$2|$3]-} ]]
}

# median CASE SERVER FIGURE: as people read it, or "-" if it was not measured.
median() {
	has_stat "$@" || { echo -; return; }
	awk -v x="${median_of[$1|$2|$3]}" 'BEGIN {
		printf((x >= 100 || x == int(x) ? "%.0f\n" : x >= 10 ? "%.1f\n" : "%.2f\n"), x)
	}' | sed -E ':more; s/([0-9])([0-9]{3})(,|$)/\1,\2\3/; t more'
}

# Prints standard input with its paragraphs filled anew, between empty lines.
paragraph() {
	echo
	awk -v RS= '{ gsub(/\n/, " "); print (NR > 1 ? "\n" : "") $0 }' | fold -s -w 100 |
		sed 's/ *$//'
	echo
}

# begin_table TITLE SERVER...
begin_table() {
	columns=("${@:2}")
	printf '| %s |' "$1"
	printf ' %s |' "${columns[@]/#aryavarth/Aryavarth}"
	printf '\n|---|'
	printf -- '--:|%.0s' "${columns[@]}"
	echo
}

# stat_row TEXT CASE FIGURE: one figure of each server of the table.
stat_row() {
	local name
	has_stat "$2" aryavarth "$3" || return 0
	printf '| %s |' "$1"
	for name in "${columns[@]}"; do
		printf ' %s |' "$(median "$2" "$name" "$3")"
	done
	echo
}

# The cases of the files $2... that have figure $1, in the order in which they were measured.
list_cases() {
	awk -F'\t' -v figure="$1" '$3 == figure && !seen[$1]++ { print $1 }' "${@:2}"
}

# cost_cell CASE SERVER: the processor time, and for another server ours divided by that.
cost_cell() {
	printf '%s' "$(median "$1" "$2" cpu)"
	! has_stat "$1" "aryavarth/$2" cpu || printf ' (%s)' "$(median "$1" "aryavarth/$2" cpu)"
}

rate_cell() {
	printf '%s' "$(median "$1" "$2" rate)"
	! has_stat "$1" "$2" p99 || printf ' (%s)' "$(median "$1" "$2" p99)"
}

# print_rows SECTION CELL-FUNCTION
print_rows() {
	local case name
	list_cases cpu "$kept/$1.samples" | while read -r case; do
		printf '| %s |' "$case"
		for name in "${columns[@]}"; do
			printf ' %s |' "$("$2" "$case" "$name")"
		done
		echo
	done
}

# print_costs SECTION PEER...: the two tables of a section whose servers took turns.
print_costs() {
	begin_table 'us per request (ours / theirs)' "${shown[@]}" "${@:2}"
	print_rows "$1" cost_cell
	echo
	begin_table 'requests a second (p99, ms)' "${shown[@]}" "${@:2}"
	print_rows "$1" rate_cell
}
