# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# Runs the shell blocks of a page of the docs, command by command, in the current folder. A command
# may have several lines. Lines that begin with "#> " are its output; ... stands for any text, and
# alone in the last line for any more lines. The commands of a crontab are run once. The caller sets
# $page to the page's name, and has sourced assert.sh.
# shellcheck disable=SC2154 # the caller sets $page

# Whether the lines of file $2 are those of file $1.
matches() {
	awk -v wanted_file="$1" '
		function fits(line, wanted,    n, parts, i, at) {
			n = split(wanted, parts, /\.\.\./)
			if (n == 1)
				return line == wanted
			if (substr(line, 1, length(parts[1])) != parts[1])
				return 0
			line = substr(line, length(parts[1]) + 1)
			for (i = 2; i < n; i++) {
				at = index(line, parts[i])
				if (at == 0)
					return 0
				line = substr(line, at + length(parts[i]))
			}
			return length(line) >= length(parts[n]) &&
				substr(line, length(line) - length(parts[n]) + 1) == parts[n]
		}
		BEGIN {
			while ((getline wanted < wanted_file) > 0)
				lines[++count] = wanted
		}
		{
			sub(/\r$/, "")
			if (NR > count ? lines[count] != "..." : !fits($0, lines[NR]))
				wrong = 1
		}
		END { exit wrong || NR < count }' "$2"
}

# Compares what the last command printed with what the page shows.
compare() {
	[ -n "$command" ] || return 0
	[ "$result" -eq 0 ] || fail "$page: $command: exit status $result"
	matches shown printed || {
		fail "$page: $command"
		sed 's/^/  shown:   /' shown
		sed 's/^/  printed: /' printed
		echo
	}
	compared=$((compared + 1))
}

# Prints what there is to run in file $1.
commands_of() {
	awk '
		/^```/ {
			kind = $0 == "```sh" || $0 == "```crontab" ? substr($0, 4) : ""
			next
		}
		kind == "crontab" && !/^[A-Z]*=/ {
			for (i = 0; i < 5; i++)
				sub(/^[^ ]+ +/, "")
			$0 = "(" $0 ")"
		}
		kind != "" { print }' "$1"
}

# Whether the shell needs more lines than $1 to run it.
is_unfinished() {
	case $1 in
	*\\) return 0 ;;
	*"<<'END'"* | *'<<END'*)
		[ "$(printf '%s\n' "$1" | tail -n 1)" != END ]
		return
		;;
	esac
	! sh -n -c "$1" 2>/dev/null
}

# Runs the blocks of file $1. Sets $compared to the number of commands.
run_blocks() {
	commands_of "$1" >block
	command=
	compared=0
	: >shown
	: >printed
	while IFS= read -r line <&3; do
		case $line in
		'#> '*)
			printf '%s\n' "${line#"#> "}" >>shown
			;;
		'' | '#'*) ;;
		*)
			compare
			: >shown
			while is_unfinished "$line" && IFS= read -r more <&3; do
				line="$line
$more"
			done
			command=$line
			result=0
			eval "$line" >printed 2>&1 || result=$?
			;;
		esac
	done 3<block
	compare
}

# Ends what a page has left in the background: all that runs in its folder $1. Otherwise `watch`
# would look for its server for ever, and one day find that of another test at the same port.
end_processes_in() {
	find /proc -maxdepth 2 -path '/proc/[0-9]*/cwd' -lname "$1" 2>/dev/null |
		while IFS=/ read -r _ _ process _; do
			kill "$process" 2>/dev/null || :
		done
}
