#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: bash and zsh complete commands, options and their values as the help lists them.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

expect 0 help --bash
cp "$work/out" "$work/aryavarth.bash"
# shellcheck disable=SC1091 # the program has just written it
. "$work/aryavarth.bash"

# completions_of WORD...: prints what the last WORD can become, a line each.
completions_of() (
	# As in a user's shell. compgen fails if no word fits.
	set +o posix
	trap - ERR
	COMP_WORDS=(aryavarth "$@")
	COMP_CWORD=$#
	COMPREPLY=()
	_aryavarth
	printf '%s\n' "${COMPREPLY[@]}"
)

# completes WANTED WORD...: the last WORD, which may be empty, can become the words WANTED.
completes() {
	equals "the completion of '${*:2}'" "$(completions_of "${@:2}" | xargs)" "$1"
}

completes 'serve set' se
completes serve help serv
completes --durability serve --dur
completes 'always interval never' set --durability ''
completes 'info' serve --log-level i
completes '' import back
completes 'remove replace recover' cluster re
completes '' cluster remove re
completes '--if-absent --if-match' set --dir data key value --if

expect 0 help --zsh
cp "$work/out" "$work/_aryavarth"
for command in $("$aryavarth" help | sed -n 's/^  \([a-z-]*\)  .*/\1/p'); do
	"$aryavarth" help "$command" --all | sed -n 's/^  --\([a-z-]*\).*/--\1/p' |
		sort >"$work/wanted"
	completions_of "$command" -- | grep -vx -e --help | sort >"$work/bash"
	sed -n "/^	$command)/,/;;/ s/^[^']*'\(--[a-z-]*\).*/\1/p" "$work/_aryavarth" |
		sort >"$work/zsh"
	check "bash knows the options of $command" diff -B "$work/wanted" "$work/bash"
	check "zsh knows the options of $command" diff "$work/wanted" "$work/zsh"
done
if has_command zsh; then
	check "zsh reads its script" zsh -n "$work/_aryavarth"
fi
finish
