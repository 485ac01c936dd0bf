#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `token` prints a line that the server understands, and the token on standard error alone.
# Beyond loopback, a server needs --tokens or --insecure. It starts only with a file that is right,
# and takes changes of it however the file is replaced.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

# The line has the digest of the token, and not the token.
expect 0 token web write 'two words/#%'
check "the token is one line" [ "$(wc -l <err)" -eq 1 ]
token=$(cat err)
digest=$(printf %s "$token" | sha256sum | cut -d' ' -f1)
assert_stdout "web      write $digest two%%20words/%%23%%25\n"
cp out tokens
expect 0 token anyone read public/
assert_stdout 'anyone   read  - public/\n'
check "the name anyone gets no token" [ ! -s err ]
cat out >>tokens
expect 2 token web
expect 2 token web delete
assert_stderr 'stats, get, read, write or admin'
expect 2 token 'two words' read
expect 2 token '#web' read
expect 2 token prom stats shop/
expect 2 token web read a b
expect 2 token web write shop/ keys=1
expect 0 token anyone read app/ prod/
assert_stdout 'anyone   read  - app/\nanyone   read  - prod/\n'
# As the only prefix, any word counts.
expect 0 token anyone read ''
assert_stdout 'anyone   read  -\n'
expect 0 token anyone read keys=1
has out ' - keys'

# A file that is wrong or missing: the server does not start, and repeats nothing of it.
expect 2 serve --dir data --tokens nothing
assert_stderr 'nothing'
echo "web read $token" >wrong
expect 2 serve --dir data --tokens wrong
assert_stderr 'line 1: '
check "no token is repeated" [ "$(count -e "$token" err)" -eq 0 ]
{ cat tokens && iconv -t UTF-16LE tokens; } >wrong
expect 2 serve --dir data --tokens wrong
assert_stderr 'line 3: UTF-16 from here on'
expect 2 serve --dir data --listen 0.0.0.0:0
assert_stderr 'add --tokens FILE, --tls-client-ca FILE, or --insecure'
check "a refused start creates no store" [ ! -e data ]

# Windows PowerShell writes UTF-16.
for encoding in UTF-16 UTF-16BE; do
	sed 's/$/\r/' tokens | iconv -t $encoding >wide
	serve --dir wide-data --tokens wide
	expect 0 set --server "http://web:$token@${server_url#*//}" 'two words/#%a' v
	stop_server TERM
done

# --tokens is enough beyond loopback, and --insecure does not switch it off.
mkdir first second
cp tokens first/tokens
ln -s first now
ln -s now/tokens link
serve --dir data --listen 0.0.0.0:0 --insecure --tokens link
port=${server_url##*:}
url=http://127.0.0.1:$port
check "the server warns of tokens without TLS" [ "$(count event=tokens_unencrypted serve)" -eq 1 ]
status_of() {
	curl -s -o /dev/null -w '%{http_code}' "$@"
}
check "a write without a token gets 401" [ "$(status_of -T tokens "$url/keys/public/a")" = 401 ]
target=$url/keys/two%20words/%23%25a
check "a token works as a password" [ "$(status_of -u "web:$token" -T tokens "$target")" = 201 ]
expect 0 get --server "http://web:$token@127.0.0.1:$port" 'two words/#%a'
expect 3 get --server "http://web:$token@127.0.0.1:$port" other
assert_stderr 'Not allowed'
expect 3 get --server "$url" other
assert_stderr 'Token required'

# The folder is replaced as Kubernetes does it.
"$aryavarth" token web read other >second/tokens 2>other.token
ln -s second next
mv -T next now
reads_other() {
	[ "$(status_of -H "Authorization: Bearer $(cat other.token)" "$url/keys/other")" = 404 ]
}
check "the server loads the new token file" wait_for reads_other
check "the old token gets 401" [ "$(status_of -u "web:$token" "$target")" = 401 ]

# A token is withdrawn from a file that never stops changing.
keep_changing() {
	while [ ! -e enough ] && echo '# one more' >>second/tokens; do
		sleep 0.05
	done
}
echo '# nobody' >second/tokens
keep_changing &
changing=$!
is_withdrawn() {
	[ "$(status_of -u "web:$(cat other.token)" "$url/keys/other")" = 401 ]
}
check "a constantly changing token file is reloaded" wait_for is_withdrawn
touch enough
wait $changing
check "no token in the messages" [ "$(count -e "$token" -e "$(cat other.token)" serve)" -eq 0 ]

# The error for a missing final newline has the command that mends the file.
printf 'anyone read -' >>second/tokens
check "the log has the command" wait_for grep -q "tokens_refused.*: echo >> 'link'" serve
stop_server TERM
odd="~ it's \$HOME \"ä\" \\ $(printf '%0220d' 0)"
printf 'anyone read -' >"$odd"
expect 2 serve --tokens "$odd"
assert_stderr 'line 1: the newline at its end is missing'
tail -n 1 err | sh
equals "the lines of the mended file" "$(wc -l <"$odd")" 1

finish
