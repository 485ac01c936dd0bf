#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: examples/shell/worker.sh runs a job of any size, bytes and key at most once, with several
# addresses, a token and TLS. It loses no job and blocks no later one, wherever it is killed.
# Tier: plain
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
has_command openssl || exit 77

cd "$work" || exit 1
cp "$top/examples/shell/worker.sh" .
mkdir bin
# The worker's aryavarth. Before its Nth call, it runs the file before.N.
cat >bin/aryavarth <<'END'
#!/bin/sh
echo "$1" >>calls
hook=before.$(wc -l <calls)
if [ -e "$hook" ]; then mv "$hook" hook && . ./hook; fi
exec "$PROGRAM" "$@"
END
chmod +x bin/aryavarth
export PROGRAM=$aryavarth PATH=$work/bin:$PATH TMPDIR=$work
# The numbers of these calls.
lock=2 copy=4 delete=6 clean_up=7

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=queue \
	-addext "subjectAltName=IP:$host" -keyout tls.key -out tls.crt 2>/dev/null
"$aryavarth" token worker write >tokens 2>token
serve --tokens tokens --tls-cert tls.crt --tls-key tls.key
# Nothing listens at the first address.
options=(--server "https://$host:1,${server_url/http/https}" --token-file token --tls-ca tls.crt)

kv() {
	"$aryavarth" "$1" "${options[@]}" "${@:2}"
}

# work_on COUNT: a worker handles this many changes.
work_on() {
	kv watch jobs/ --after reset --limit $(($1 + 1)) --exec 'sh worker.sh'
}

# begin CALL HOOK: the store has just one job, and the worker will run HOOK before this call.
begin() {
	kv rm --prefix '' --all >/dev/null
	kv set jobs/a first
	: >calls
	echo "$2" >"before.$1"
}

# leaves KEYS: the store has just these keys.
leaves() {
	equals 'the list' "$(kv list | xargs)" "$1"
}

# ---- Any size, bytes and key ----

head -c 1200000 /dev/urandom >large
kv set jobs/1 - <large
kv set 'jobs/2 c#?%41+"*/../' ''
printf 'a\0\\n\n\n' | kv set $'jobs/3\xff\n' -
work_on 3 >out
check "each job runs whole" cmp out \
	<(printf 'done: ' && cat large && printf '\ndone: \ndone: a\0\\n\n\n\n')
leaves ''

# Plain HTTP is cheaper for the other cases.
stop_server TERM
serve --default-ttl 1h --durability never
options=(--server "$server_url")

# ---- Jobs that cannot be claimed stay, and block no other ----

kv import - <<<'{"cmd":"Set","key_b64":"am9icy8A","value":"NUL"}' >/dev/null
kv set "jobs/$(printf %01019d 0)" longest
kv set jobs/z next
work_on 3 >out 2>err
assert_stdout 'done: next\n'
has err 'NUL byte' 'refuses its copy'
equals 'the number of keys' "$(kv list | wc -l)" 2

# ---- A worker is killed before each of its calls ----

for ((call = 1; call <= clean_up; call++)); do
	# shellcheck disable=SC2016 # for the hook
	begin "$call" 'kill -KILL $PPID; exit 3'
	exits 3 work_on 1 >out 2>err
	((call == clean_up)) || work_on 1 >>out
	assert_stdout 'done: first\n'
	if ((call < clean_up)); then leaves ''; else leaves taken/jobs/a; fi
done

# ---- A claim whose response is lost leaves the job under taken/, for a retry ----

# shellcheck disable=SC2016
begin $delete '"$PROGRAM" "$@"; exit 3'
exits 3 work_on 1 >out 2>err
assert_stdout ''
leaves taken/jobs/a
kv stat taken/jobs/a >out
has out '^expires none'
kv get taken/jobs/a | kv set jobs/a -
work_on 1 >out
has out '^done: first$'
leaves ''

# ---- A copy that fails once is repeated ----

begin $copy 'exit 3'
work_on 1 >out
assert_stdout 'done: first\n'

# ---- A slow worker neither runs another's failed job, nor removes its copy ----

begin $lock 'printf first | sh worker.sh >/dev/full 2>&1'
work_on 1 >out
assert_stdout ''
leaves taken/jobs/a

# ---- A job that is replaced during the claim does not run ----

begin $delete 'aryavarth set jobs/a newer'
work_on 2 >out
assert_stdout 'done: newer\n'
leaves ''

# ---- The copy of a newer job stays ----

begin $clean_up 'aryavarth set taken/jobs/a newer'
work_on 1 >out
leaves taken/jobs/a

# ---- A truncated job does not run ----

begin 1 :
kv watch jobs/ --after reset --limit 2 --exec 'head -c 2 | sh worker.sh' >out 2>err
assert_stdout ''
leaves jobs/a

# ---- Of three workers, one runs the job ----

kv watch jobs/ --after reset --limit 2 \
	--exec 'for n in 1 2 3; do printf first | sh worker.sh || echo failed & done; wait' >out
assert_stdout 'done: first\n'
leaves ''
stop_server TERM
finish
