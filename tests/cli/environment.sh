#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a flag overrides an environment variable, which overrides the default.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
export ARYAVARTH_DIR="$work/from-environment"
expect 0 set where environment
expect 0 set where flag --dir from-flag
expect 0 get where
assert_stdout 'environment'
expect 0 get where --dir=from-flag
assert_stdout 'flag'
check "the default was not used" [ ! -e data ]
ARYAVARTH_DIR=
expect 0 set where default
check "an empty variable counts as unset" [ -d data/logs ]
unset ARYAVARTH_DIR
expect 0 get where
assert_stdout 'default'

export ARYAVARTH_MAX_VALUE_BYTES=none
expect 2 set k v
assert_stderr ARYAVARTH_MAX_VALUE_BYTES
expect 0 get where
ARYAVARTH_MAX_VALUE_BYTES=2
expect 2 set k abc
expect 0 set k ab
expect 0 set k abc --max-value-bytes 3
unset ARYAVARTH_MAX_VALUE_BYTES

# A file with CRLF leaves a CR at the end of each value.
cr=$(printf '\r')
export ARYAVARTH_DIR="data$cr" ARYAVARTH_MAX_VALUE_BYTES="1k$cr" ARYAVARTH_SERVER="$cr"
expect 0 set where crlf
expect 0 get where --dir data
assert_stdout 'crlf'
serve
export ARYAVARTH_SERVER="$server_url$cr" ARYAVARTH_TOKEN="$cr" ARYAVARTH_TOKEN_FILE="$cr"
expect 0 get where
assert_stdout 'crlf'
stop_server TERM
unset ARYAVARTH_SERVER ARYAVARTH_TOKEN ARYAVARTH_TOKEN_FILE ARYAVARTH_MAX_VALUE_BYTES
# A store that has the CR in its name stays in use.
expect 0 set where old --dir "data$cr"
expect 0 get where
assert_stdout 'old'
unset ARYAVARTH_DIR

# start_with NAME=VALUE...: starts a server outside the tests, which ends after its warnings.
start_with() {
	exits 2 env -u ARYAVARTH "$@" "$aryavarth" serve --tls-cert missing 2>err
	assert_stderr 'both --tls-cert and --tls-key'
}
# is_ignored NAME HINT: the server warns of the variable, and does not log its value.
is_ignored() {
	start_with "ARYAVARTH_$1=secret"
	assert_stderr "level=warn event=variable_ignored name=\"ARYAVARTH_$1\" hint=\".*$2"
	check "the value of $1 is not logged" [ "$(count secret err)" -eq 0 ]
}
# are_fine NAME=VALUE...: the server warns of none of them.
are_fine() {
	start_with "$@"
	check "no warning: $(cat err)" [ "$(count variable_ignored err)" -eq 0 ]
}
for name in TOKNES TOKEN TOKEN_FILE TOKENS_FILE; do
	is_ignored $name 'ARYAVARTH_TOKENS?'
done
is_ignored TLS_CERT_FILE 'ARYAVARTH_TLS_CERT?'
is_ignored CERT_PATH 'ARYAVARTH_TLS_CERT?'
is_ignored TTL 'ARYAVARTH_DEFAULT_TTL?'
for name in aryavarth_tokens ARYAVRTH_TOKENS "$(printf '\357\273\277')ARYAVARTH_TOKENS"; do
	start_with "$name=secret"
	assert_stderr 'variable_ignored .*did you mean ARYAVARTH_TOKENS?'
done
assert_stderr 'byte order mark'
are_fine ARYA_TOKENS=x ARYAVARTH_=
is_ignored PORT 'ARYAVARTH_LISTEN?'
is_ignored DATA_DIR 'ARYAVARTH_DIR?'
is_ignored dir 'ARYAVARTH_DIR?'
is_ignored BECOME_CACHE 'use the flag'
is_ignored PASSWORD 'help serve --all'
are_fine ARYAVARTH_DIR=data ARYAVARTH_TLS_CA=ca ARYAVARTH_TOKNES= ARYAVARTH_SERVER=http://a
are_fine ARYAVARTH_TOKENS=tokens ARYAVARTH_TOKEN=secret ARYAVARTH_SEED=1 ARYAVARTH_ONE_IN=2
for service in ARYAVARTH ARYAVARTH_PEER; do
	are_fine ${service}_SERVICE_HOST=10.0.0.1 ${service}_SERVICE_PORT=80 \
		${service}_SERVICE_PORT_HTTP=80 ${service}_PORT=tcp://10.0.0.1:80 \
		${service}_PORT_80_TCP=tcp://10.0.0.1:80 ${service}_PORT_80_TCP_PORT=80 \
		${service}_NAME=/web/aryavarth ${service}_ENV_LANG=C
done
are_fine ARYAVARTH="$aryavarth" ARYAVARTH_KILLS=1 ARYAVARTH_PAGE=docs/use/HTTP.md

# Our own commands pass variables to their children.
serve --dir data
expect 0 set child v --server "$server_url" --type a/b --ttl 1h
child="env -u ARYAVARTH '$aryavarth' serve --tls-cert missing || true"
export ARYAVARTH_TOKEN=secret
expect 0 watch child --after 0 --limit 1 --server "$server_url" --exec "$child"
mv err watch.err
expect 0 lock job --server "$server_url" -- sh -c "$child"
check "both children have run" [ "$(cat watch.err err | count 'both --tls-cert')" -eq 2 ]
check "no child warns" [ "$(cat watch.err err | count variable_ignored)" -eq 0 ]
unset ARYAVARTH_TOKEN
stop_server TERM

export ARYAVARTH_LISTEN=0.0.0.0:0
expect 2 serve --dir data
assert_stderr 'insecure'
finish
