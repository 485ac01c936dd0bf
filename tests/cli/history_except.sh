#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: an undo or export leaves a prefix of --history-except alone if its history is gone, and
# names it to those who may write there. Commands on the directory inherit the option.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

for list in ',' 'a,' a,,b 'a, b'; do
	expect 2 compact --history-except "$list"
done
expect 2 compact --history-except a --history-except b

"$aryavarth" token operator admin >tokens 2>root
"$aryavarth" token user write busy/ann/ >>tokens 2>ann

# send USER PATH [OPTION...]: saves the head and the body of the response in the file `reply`.
send() {
	curl -qsS -i -H "Authorization: Bearer $(cat "$1")" "$server_url/$2" "${@:3}" |
		tr -d '\r' >reply
}
write_all() {
	for key in quiet busy/ann/1 n:1; do
		send root "keys/$key" -X PUT -d "$1"
	done
}
revision() {
	sed -n 's/^ETag: "\([0-9]*\)"/\1/p' reply
}

# The list has the most bytes.
serve --dir data --tokens tokens --history-except "busy/,n:,$(printf '%0503d' 0)"
write_all first
first=$(revision)
write_all second
send root "keys/n:1?at=$first"
has reply '^first'
stop_server TERM
expect 0 compact
check "compact inherits the option" fails grep -rq busy/ data/history
expect 0 undo --dry-run --at "$first"
assert_stderr "below 'busy/' are left out"

serve --dir data --tokens tokens
send root "keys/n:1?at=$first"
has reply '^HTTP/1.1 410'
has reply '"since":"2'
send root 'keys/n:1?history'
has reply '"since":"2'
send root 'keys/quiet?history'
has reply '"since":null'
send root "changes?undo=$first&prefix=busy/ann/"
has reply '^HTTP/1.1 410'
send root "changes?at=$first"
has reply '^Aryavarth-History-Except: busy/,n%3A$'
has reply '"partial":true'
send ann "changes?undo=$first"
has reply '^Aryavarth-History-Except: busy/$'

expect 0 undo --server "$server_url" --token-file root --at "$first"
assert_stderr "below 'n:' are left out"
send root keys/quiet
has reply '^first'
send root keys/n:1
has reply '^second'

write_all third
third=$(revision)
write_all fourth
expect 0 compact --server "$server_url" --token-file root
send root "changes?undo=$third"
has reply '"key":"n:1".*"third"'
check "a later undo is complete" fails grep -q 'partial\|History-Except' reply
stop_server TERM

finish
