#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: each command has a short help, and the manual page has all commands.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

expect 0 help
cp "$work/out" "$work/overview"
commands=$(sed -n 's/^  \([a-z-]*\)  .*/\1/p' "$work/overview")
expect 0 help --all
equals "the commands of the overview" "$(sort <<<"$commands")" \
	"$(sed -n 's/^Usage: aryavarth \([a-z][a-z-]*\).*/\1/p' "$work/out" | sort)"
for word in --server ARYAVARTH_SERVER --token-file ARYAVARTH_TOKEN /browse 'undo --at'; do
	check "the overview tells a new user of $word" grep -q -e "$word" "$work/overview"
done
for word in -h --help; do
	expect 0 $word
	check "$word is help" cmp -s "$work/overview" "$work/out"
done
for command in $commands; do
	expect 0 help "$command"
	check "help $command begins with its usage" \
		grep -q "^Usage: aryavarth $command" "$work/out"
	case $command in
	serve | import | places) lines_max=90 ;;
	*) lines_max=60 ;;
	esac
	check "help $command is short" [ "$(wc -l <"$work/out")" -le $lines_max ]
	check "help $command fits 80 columns" [ "$(wc -L <"$work/out")" -le 80 ]
	cp "$work/out" "$work/$command.help"
	expect 0 "$command" --help
	check "$command --help is help $command" cmp -s "$work/$command.help" "$work/out"
done
equals "the options of help set" "$(grep -o '^  --[a-z-]*' "$work/set.help" | xargs)" \
	'--dir --server --token-file --ttl --if-absent --if-match --type --json --text'
check "help set points to the rest" grep -q 'help set --all' "$work/set.help"
statuses_of() { grep -o '^  [0-9] ' "$work/$1.help" | xargs; }
equals "the statuses of set" "$(statuses_of set)" '0 1 2 3'
equals "the statuses of list" "$(statuses_of list)" '0 2 3'
equals "the statuses of health" "$(statuses_of health)" '0 1 2'
expect 0 set --help --all
cp "$work/out" "$work/wanted"
expect 0 help set --all
check "set --help --all is help set --all" cmp -s "$work/wanted" "$work/out"
for option in dir durability rotate-bytes max-value-bytes; do
	check "help set --all tells --$option" grep -q -e "--$option" "$work/out"
done
check "help set does not tell --listen" [ "$(count -e --listen "$work/out")" -eq 0 ]
expect 0 help compact
tr -s ' \n' ' ' <"$work/out" >"$work/words"
check "help compact warns that --full deletes history" grep -q 'delete all history' "$work/words"

# The topics of src/app/help_topics.c: the table's first and last, a shared one, and two of a
# command. Each line has a command, a title, and words of the topic's last rule.
while IFS='|' read -r command title rule; do
	expect 0 help "$command" --all
	equals "topics '$title' in help $command --all" "$(count -xF "$title:" "$work/out")" 1
	tr -s ' \n' ' ' <"$work/out" >"$work/words"
	check "help $command --all has '$rule'" grep -qF -e "$rule" "$work/words"
	equals "topics '$title' in help $command" "$(count -xF "$title:" "$work/$command.help")" 0
	tr -s ' \n' ' ' <"$work/$command.help" >"$work/words"
	equals "rules '$rule' in help $command" "$(count -F -e "$rule" "$work/words")" 0
done <<'END'
set|On a server|cannot be combined with options such as --durability
watch|After a rollback|uses its lost revisions again
export|After a rollback|uses its lost revisions again
lock|When the lock is lost|on a busy host
lock|Signals|timeout --foreground
token|The URL in an issuer line|503 if the fetch fails
END
expect 0 help set --all
equals "topics of lock in help set --all" "$(count -xF 'Signals:' "$work/out")" 0

expect 0 help --man
cp "$work/out" "$work/aryavarth.1"
for section in NAME SYNOPSIS DESCRIPTION COMMANDS OPTIONS 'EXIT STATUS' ENVIRONMENT FILES; do
	check "the manual has $section" grep -q "^\.SH $section\$" "$work/aryavarth.1"
done
if has_command groff; then
	groff -man -Tascii -ww "$work/aryavarth.1" >"$work/page" 2>"$work/groff"
	check "groff has nothing to say: $(cat "$work/groff")" [ ! -s "$work/groff" ]
	# Without bold and its overstrikes.
	sed 's/.\x08//g; s/\x1b\[[0-9;]*m//g' "$work/page" >"$work/plain"
	for word in $commands EXIT --dir --shutdown-timeout-ms ARYAVARTH_DIR; do
		check "the rendered manual has $word" grep -q -e "$word" "$work/plain"
	done
fi
finish
