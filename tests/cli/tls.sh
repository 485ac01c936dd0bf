#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: with --tls-cert, everything that clients do over HTTP works over HTTPS. The server takes
# a new certificate while it serves, and no request fails. It starts only with files that are right,
# and says which one is not. The program's own commands check the certificate of a server.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

# new_key NAME FILE
new_key() {
	openssl req -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj "/CN=$1" \
		-keyout "$2.key" -out "$2.csr" 2>openssl.log || fail "openssl: $(cat openssl.log)"
}

# make_ca FILE
make_ca() {
	new_key "$1" "$1"
	echo 'basicConstraints=critical,CA:TRUE' >extensions
	openssl x509 -req -in "$1.csr" -signkey "$1.key" -days 2 -extfile extensions \
		-out "$1.crt" 2>openssl.log || fail "openssl: $(cat openssl.log)"
}

# sign CA FILE: FILE.crt is for localhost, as a server or a client.
sign() {
	mkdir -p "$(dirname "$2")"
	new_key localhost "$2"
	echo 'subjectAltName=DNS:localhost' >extensions
	openssl x509 -req -in "$2.csr" -CA "$1.crt" -CAkey "$1.key" -CAcreateserial -days 2 \
		-extfile extensions -out "$2.crt" 2>openssl.log ||
		fail "openssl: $(cat openssl.log)"
}

make_ca ca
make_ca next-ca
sign ca first/tls
sign next-ca second/tls
sign ca client

# serve_tls ARGUMENT...: as serve, with the certificate in the folder `now`. Sets $url.
serve_tls() {
	serve --tls-cert now/tls.crt --tls-key now/tls.key "$@"
	url=https://localhost:${server_url##*:}
}

# Wrong files.
expect 2 serve --dir data --tls-cert first/tls.crt
assert_stderr 'both --tls-cert and --tls-key'
expect 2 serve --dir data --tls-cert nothing --tls-key first/tls.key
assert_stderr 'nothing: No such file'
expect 2 serve --dir data --tls-cert first/tls.crt --tls-key second/tls.key
assert_stderr 'second/tls.key is not the key of the certificate in first/tls.crt'
openssl ec -in client.key -aes128 -passout pass:x -out secret.key 2>openssl.log
expect 2 serve --dir data --tls-cert client.crt --tls-key secret.key
assert_stderr 'secret.key: the key has a passphrase'
expect 2 serve --dir data --tls-cert first/tls.crt --tls-key first/tls.key --tls-client-ca ca.key
assert_stderr 'ca.key: '
check "a refused start creates no store" [ ! -e data ]

iconv -t UTF-16 first/tls.crt >wide.crt
iconv -t UTF-16 first/tls.key >wide.key
serve --dir wide --tls-cert wide.crt --tls-key wide.key
stop_server TERM

# What clients do.
ln -s first now
touch tokens
"$aryavarth" token anyone admin >>tokens
serve_tls --dir data --listen 0.0.0.0:0 --tokens tokens --probe-listen 127.0.0.1:0
check "no warning about TLS" [ "$(count event=tokens_unencrypted serve)" -eq 0 ]
head -c 5000000 /dev/urandom >large
check "a value is stored" curl -sf --cacert ca.crt -T large "$url/keys/large"
check "a value is read" curl -sf --cacert ca.crt -o copy "$url/keys/large"
check "the value is intact over HTTPS" cmp large copy
curl -s --cacert ca.crt "$url/" >page
check "the server knows its URL" grep -q "$url/keys/greeting" page
curl -s "http://${url#https://}/keys/large" >page
check "HTTP gets an answer" grep -q '"status":400,"detail":"this port speaks HTTPS' page

# The commands.
expect 3 get --server "$url" large
assert_stderr 'certificate'
assert_stderr '--tls-ca'
expect 0 get --server "$url" --tls-ca ca.crt large
check "get prints the value" cmp large out
ARYAVARTH_TLS_CA=ca.crt
export ARYAVARTH_TLS_CA
expect 0 health --server "$url"
expect 0 set --server "$url" greeting hello
expect 0 watch --server "$url" --after 0 --limit 1 --exec "'$aryavarth' get greeting >got"

# Probes have a port without TLS, where nothing else is.
probes=http://$(sed -n 's/.*event=listening_for_probes address=\([^ ]*\).*/\1/p' serve)
check "the log describes that port" \
	grep -q 'event=listening_for_probes .* threads=1 connections_max=64 tls=false' serve
check "the probe port serves /readyz" [ "$(curl -s "$probes/readyz")" = ok ]
check "the probe port serves no key" \
	[ "$(curl -s -o /dev/null -w '%{http_code}' "$probes/keys/large")" = 421 ]

# A new certificate, as Kubernetes brings it, while clients send requests all the time. Its file
# never stops changing.
cat ca.crt next-ca.crt >both.crt
ask_on() {
	while [ ! -e enough ]; do
		command curl -sS --cacert both.crt -o /dev/null -o /dev/null -w '%{http_code}\n' \
			"$url/livez" "$url/keys/greeting" >>answers 2>&1
		echo >>second/tls.crt
	done
}
ask_on &
asking=$!
ln -s second next
mv -T next now
check "the server loads the new certificate" \
	wait_for command curl -sf --cacert next-ca.crt "$url/livez"
touch enough
wait $asking
check "no request failed" [ "$(sort -u answers)" = 200 ]
check "there were requests" [ "$(wc -l <answers)" -gt 2 ]

# A mismatched certificate is reported, and the server keeps the previous one.
cp first/tls.crt second/tls.crt
check "a wrong file is reported" wait_for grep -q \
	'event=certificate_refused error="now/tls.key is not the key' serve
check "the previous certificate stays in use" \
	command curl -sf --cacert next-ca.crt -o /dev/null "$url/livez"

# A stream of changes ends in order when the server does.
curl -sN --cacert next-ca.crt "$url/changes?follow" >stream &
following=$!
check "a watch gets changes over HTTPS" wait_for grep -q greeting stream
stop_server TERM
check "the stream is whole" wait $following
check "the stream ends with a Mark" [ "$(tail -n 1 stream | count Mark)" -eq 1 ]

# With --tls-client-ca, a certificate is enough beyond loopback, and needed.
# The process may open few files, so there are fewer connections, which need three each.
rm now
ln -s first now
sign ca first/tls
# shellcheck disable=SC3045 # every shell of Debian has it
ulimit -n 700
serve_tls --dir data --listen 0.0.0.0:0 --tls-client-ca ca.crt --access-log
check "there are fewer connections" grep -q 'event=connections_limited .* files=700' serve
expect 3 get --server "$url" greeting
expect 0 get --server "$url" --client-cert client.crt --client-key client.key greeting
assert_stdout 'hello'
check "the log has the client" wait_for grep -q 'status=200 .* client=127.0.0.1$' serve
check "the log names a client without a certificate" \
	grep -q 'event=refused client=127.0.0.1 error="Certificate is required' serve
sign next-ca stranger
for option in --tls-ca --client-cert --client-key; do
	expect 3 get --server "$url" --client-cert client.crt --client-key client.key \
		$option wide.crt greeting
	assert_stderr 'wide.crt is UTF-16'
done
# A secret in place of the name of its file is not shown.
for option in --client-cert --client-key --token-file --tls-cert --tls-key --tokens; do
	case $option in
	--tls-* | --tokens) set -- serve --dir unused --tls-cert client.crt --tls-key client.key ;;
	*) set -- get greeting --server "$url" --client-cert client.crt --client-key client.key ;;
	esac
	run "$@" $option "$(cat client.key)"
	assert_stderr ".$option"
	check "$option hides the key" [ "$(count -F -f client.key "$work/err")" -eq 0 ]
done
expect 3 get --server "$url" --client-cert stranger.crt --client-key stranger.key greeting
check "the log names an unknown issuer" wait_for \
	grep -q 'event=refused client=127.0.0.1 error=".*issuer is unknown' serve
stop_server TERM

finish
