#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: an export of a running server is that of its directory, byte for byte; its changes are
# those that the directory has; and `watch` sees every key change once, also while the server is
# killed and started again.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

serve_data() {
	serve --dir data --max-value-bytes 8MiB --rotate-bytes 64k --listen "$host:7080"
}

# Keys and values of every kind, not in their order, and some that are gone.
serve_data
ARYAVARTH_SERVER=$server_url
export ARYAVARTH_SERVER
expect 0 export
assert_stdout ''
expect 0 export --changes
check "an empty server has a Mark" [ "$(jq -r .cmd out)" = Mark ]
mv out empty
expect 0 import --dir imported empty
head -c 3000000 /dev/urandom >large
for key in z a/2 a/10 'two words' "$(printf 'not utf-8 \377')" gone b; do
	"$aryavarth" set "$key" "value of $key" || fail "set $key"
done
"$aryavarth" set large - <large
"$aryavarth" set --type text/html --ttl 1h page '<p>'
head -c 100000 large | "$aryavarth" set middle -
"$aryavarth" set b again
"$aryavarth" rm gone
curl -s -X PUT -H 'Aryavarth-Meta-Author: John' -H 'Content-Encoding: gzip' --data-binary x \
	"$server_url/keys/described"

expect 0 export
mv out of-server
check "the server has 10 keys" [ "$(count '"cmd":"Set"' of-server)" -eq 10 ]
expect 0 export --prefix a/
check "keys are in the order of their bytes" [ "$(jq -r .value out)" = "value of a/10
value of a/2" ]
expect 0 export --changes
mv out changes
seq=$(tail -n 1 changes | jq .seq)
expect 0 export --changes --after "$seq"
check "nothing has changed since" [ "$(jq -r .cmd out)" = Mark ]
"$aryavarth" rm z
expect 0 export --changes --after "$seq"
check "a removal has come since" [ "$(jq -r '.cmd + " " + (.key // "")' out)" = "Rm z
Mark " ]
"$aryavarth" set z 'value of z'

# The temporary file is where TMPDIR says, and has no name.
status=0
TMPDIR=$work/nowhere "$aryavarth" export >out 2>err || status=$?
check "without a folder for it, export ends with 3, not $status" [ $status -eq 3 ]
check "the error names TMPDIR" grep -q 'TMPDIR.*nowhere' err

# Whoever reads only the beginning does not leave a process behind.
("$aryavarth" watch 2>err || :; echo yes >ended) | head -c 0
check "watch ends when nobody reads it" wait_for test -s ended

# The server dies and comes back, on the same port, while somebody watches.
expect 0 export --changes
seq=$(tail -n 1 out | jq .seq)
"$aryavarth" watch --after "$seq" --limit 20 n/ >seen 2>told &
watch_pid=$!
"$aryavarth" watch --after "$seq" --limit 20 --exec 'echo "$ARYAVARTH_CHANGE $ARYAVARTH_KEY"' n/ \
	>run 2>>told &
exec_pid=$!
: >wanted
for round in 1 2; do
	for i in 1 2 3 4 5 6 7 8 9 10; do
		"$aryavarth" set "n/$round/$i" "$i" || fail "set n/$round/$i"
		echo "set n/$round/$i" >>wanted
	done
	stop_server KILL
	serve_data
done
check "watch exits after the last change" wait "$watch_pid"
check "watch --exec exits after the last change" wait "$exec_pid"
check "watch has seen every change once" cmp wanted seen
check "watch has run its command for every change once" cmp wanted run

# What comes of a directory is the same.
expect 0 rm z
expect 0 set z 'value of z'
expect 0 export
mv out of-server
expect 0 export --changes
mv out changes
stop_server TERM
unset ARYAVARTH_SERVER
expect 0 export --dir data
check "the export of a server is that of its directory" cmp out of-server
expect 0 export --changes --dir data
grep -v '"cmd":"Mark"' out >of-directory
grep -v '"cmd":"Mark"' changes >of-server
check "the server's changes equal its directory's" cmp of-directory of-server
check "the changes end with a Mark" [ "$(tail -n 1 out | jq -r .cmd)" = Mark ]

# They lead to the same keys elsewhere.
expect 0 import --dir restored changes
expect 0 get --dir restored large
check "a large value comes back" cmp out large
expect 0 export --dir data --prefix n/
mv out wanted
expect 0 export --dir restored --prefix n/
check "the small values are restored" cmp out wanted
finish
