#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `move` makes no second owner, and takes no emptied store for an owner. It hands a prefix
# only to a store that the source can reach, and that has the same tokens.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

cd "$work" || exit 1

# renew NAME OPTION...: replaces store NAME by an empty one.
renew() {
	stop TERM "$1"
	rm -r "store$1"
	start "$@"
}

start a
start b --listen "$host:7082"
start c
ask 201 -X PUT -d first "$url_a/keys/p/1"

# ---- The owner starts without its disk ----
move p/ "$url_a" "$url_b"
ask 200 "$url_b/changes?after=now"
before=$(cut -d , -f 1 body | cut -d : -f 2)
ask 200 "$url_b/keys/p/1"
value=$(cat body)
for url in "$url_a" "$url_b"; do
	ask 204 -X PUT -d changed "$url_a/keys/p/1"
	expect 0 undo --at "$before" --prefix p/ --server "$url"
	ask 200 "$url_b/keys/p/1"
	is_body "$value"
done
cp -r storea/logs logs_before
stop TERM b
mv storeb disk
start b --listen "$host:7082"
expect 3 move p/ --server "$url_a" --to "$url_c"
assert_stderr 'was its disk lost'
expect 3 move p/ --server "$url_a" --to "$url_c" --force
expect 3 move p/ --server "$url_a" --to "$url_a"
expect 3 move p/ --server "$url_b" --to "$url_a"
assert_stderr 'has no placement map.*--force'
expect 3 move p/ --server "$url_a" --to "$url_b"
assert_stderr 'has no copy; mount its disk'
expect 1 places --server "$url_a"
assert_stderr 'no shard owns.*restore it'
check "the source is as it was" diff -r storea/logs logs_before
for url in "$url_b" "$url_c"; do
	ask 200 "$url/places"
	is_body '{}'
done
stop TERM b
rm -r storeb
mv disk storeb
start b --listen "$host:7082"
serves p/1 first "$url_a"

# ---- The disk is lost for good ----
renew b --listen "$host:7082"
expect 0 move p/ --server "$url_b" --to "$url_a" --force
ask 201 -X PUT -d second "$url_a/keys/p/1"

# ---- The source cannot reach the target ----
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=shard \
	-addext "subjectAltName=IP:$host" -keyout key.pem -out cert.pem 2>/dev/null
secure=https://$host:7082

# renew_secure OPTION...: store b is empty, at $secure.
renew_secure() {
	renew b --listen "$host:7082" --tls-cert cert.pem --tls-key key.pem "$@"
}

# stays URL: no move is left at the store, and p/ is served.
stays() {
	serves p/1 second "$1"
	ask 200 "$1/places"
	! grep -q '"to"\|"away"' body || fail "a move is left: $(cat body)"
}

renew_secure
expect 3 move p/ --server "$url_a" --to "$secure" --tls-ca cert.pem --force
assert_stderr 'source cannot reach the target.*certificate'
stays "$url_a"
ask 200 --cacert cert.pem "$secure/places"
! grep -q copying body || fail "the target still waits for the copy"
ask 400 "$url_a/places?peer=p/"

renew a --tls-ca cert.pem
ask 201 -X PUT -d second "$url_a/keys/p/1"
renew_secure --tls-client-ca cert.pem
expect 3 move p/ --server "$url_a" --to "$secure" --tls-ca cert.pem --client-cert cert.pem \
	--client-key key.pem
assert_stderr 'source cannot reach the target'
stays "$url_a"

# ---- A store on the way keeps its route if it cannot reach the target ----
renew_secure
move q/ "$url_a" "$url_c"
expect 0 move p/ --server "$url_c" --to "$secure" --tls-ca cert.pem
assert_stderr 'take an extra proxy hop'
serves p/1 second "$url_c"

# ---- The target cannot reach the source ----
renew c
ask 201 --cacert cert.pem -X PUT -d third "$secure/keys/p/2"
expect 0 move p/2 --server "$secure" --to "$url_c" --tls-ca cert.pem
assert_stderr 'target cannot reach the source'

# ---- Taking back from a target that may own the keys ----
# step URL STATE MEMBERS: a step of a move of p/. $tag is the number in the reply.
step() {
	ask 204 --cacert cert.pem -X PUT -d "{\"p/\":{\"state\":\"$2\",$3}}" "$1/places"
	tag=$(sed -n 's/^ETag: "\([0-9]*\)".*/\1/p' head)
}

# transfer_prefix URL: the store at URL takes p/ over from an empty a, which keeps its copy.
transfer_prefix() {
	renew a --tls-ca cert.pem
	step "$url_a" here "\"to\":\"$1\""
	numbers="\"move\":$tag,\"copied\":$tag"
	step "$1" copying "\"at\":\"$url_a\",\"move\":$tag"
	step "$1" copying "\"at\":\"$url_a\",$numbers"
	step "$url_a" away "\"at\":\"$1\",$numbers"
	step "$1" here "$numbers"
	ask 201 -X PUT -d later "$url_a/keys/p/1"
}

renew_secure
transfer_prefix "$secure"
expect 3 move p/ --take-back --server "$url_a"
assert_stderr 'may be running.*--force'
kill -STOP "$pid_b"
expect 3 move p/ --take-back --server "$url_a" --tls-ca cert.pem --timeout-ms 300
kill -CONT "$pid_b"
expect 3 move p/ --take-back --server "$url_a" --tls-ca cert.pem --force
assert_stderr 'has these keys'
# Only the command's own way to the target is closed: its proxy has stopped.
renew c --listen "$host:7083"
stop TERM c
https_proxy=$url_c
export https_proxy
expect 3 move p/ --take-back --server "$url_a" --tls-ca cert.pem
unset https_proxy
start c
serves p/1 later "$url_a"
expect 0 move p/ --take-back --server "$url_a" --force
ask 404 "$url_a/keys/p/1"

# The target has given the keys on, and is getting them back.
renew b --listen "$host:7082"
renew c
transfer_prefix "$url_b"
ask 200 "$url_b/changes"
mv body backup
# Else the move's repair would remove the old copy.
stop TERM a
move p/ "$url_b" "$url_c"
start a
step "$url_c" here "\"to\":\"$url_b\""
step "$url_b" copying "\"at\":\"$url_c\",\"move\":$tag"
expect 3 move p/ --take-back --server "$url_a"
assert_stderr "has given them to $url_c"
# It was restored.
renew b --listen "$host:7082"
ask 200 -X POST -T backup "$url_b/changes"
expect 3 move p/ --take-back --server "$url_a"
assert_stderr 'was restored'
# Nothing listens.
stop TERM b
expect 0 move p/ --take-back --server "$url_a"
assert_stderr 'never start that server'
start b

# ---- The target loses its disk while the source has the last copy ----
renew b
renew a
ask 201 -X PUT -d last "$url_a/keys/p/1"
step "$url_a" here "\"to\":\"$url_b\""
step "$url_a" away "\"at\":\"$url_b\",\"move\":$tag,\"copied\":$tag"
for prefix in p/ p/1; do
	for force in '' --force; do
		expect 3 move $prefix --server "$url_b" --to "$url_a" $force
		assert_stderr "last copy of 'p/'.*--take-back --server $url_a"
	done
done
expect 0 move p/ --take-back --server "$url_a"
serves p/1 last "$url_a"

# ---- Tokens ----
"$aryavarth" token root admin >tokens 2>root
"$aryavarth" token ann write p/ann/ >>tokens 2>ann
"$aryavarth" token monitor stats >>tokens 2>monitor
"$aryavarth" token root admin >foreign 2>stranger
sed 's|p/ann/|p/|' tokens >wider
{ echo '# another order, and another name'; sort tokens | sed 's/^ann /anna /'; } >alike

# as FILE URL: prints URL with the token in FILE.
as() {
	echo "http://x:$(cat "$1")@${2#http://}"
}

# differs TOKEN: p/ does not move from a to b, where TOKEN is an admin's.
differs() {
	expect 3 move p/ --server "$(as root "$url_a")" --to "$(as "$1" "$url_b")"
	assert_stderr 'different tokens.*--force'
	stays "$(as root "$url_a")"
}

renew a --tokens tokens
ask 201 -X PUT -d second "$(as root "$url_a")/keys/p/1"
ask 200 "$(as monitor "$url_a")/places"
! grep -qi '^Aryavarth-Tokens' head || fail "the fingerprint is not for admins only"
renew b
differs root
renew b --tokens wider
differs root
renew b --tokens foreign
differs stranger
expect 0 move q/ --server "$(as root "$url_a")" --to "$(as stranger "$url_b")" --force
renew a --tokens tokens
ask 201 -X PUT -d second "$(as root "$url_a")/keys/p/1"
renew b --tokens alike
expect 0 move p/ --server "$(as root "$url_a")" --to "$(as root "$url_b")"
check "a good move warns of nothing" sh -c '! grep ^aryavarth: err'
serves p/1 second "$(as root "$url_a")"
finish
