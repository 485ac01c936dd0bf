#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: at each start, a server warns if it is open to other hosts without authentication, or if
# it listens on loopback inside a container. Otherwise it does not.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
unset container KUBERNETES_SERVICE_HOST

# warns EVENTS ARGUMENT...: a server with these arguments logs exactly these warnings.
warns() {
	wanted=$1
	shift
	serve --dir data "$@"
	stop_server TERM
	got=$(sed -n 's/.* level=warn event=\([a-z_]*\) hint=".*"$/\1/p' serve)
	check "serve $*: the warnings are '$got', not '$wanted'" [ "$got" = "$wanted" ]
}

# The second start finds a store.
warns no_authentication --listen 0.0.0.0:0 --insecure
warns no_authentication --listen 0.0.0.0:0 --insecure

touch tokens
openssl req -x509 -newkey ed25519 -nodes -subj /CN=localhost -keyout tls.key -out tls.crt \
	2>/dev/null
set -- --listen 0.0.0.0:0 --insecure
warns tokens_unencrypted "$@" --tokens tokens
set -- "$@" --tls-cert tls.crt --tls-key tls.key
warns no_authentication "$@"
warns '' "$@" --tokens tokens
warns '' "$@" --tls-client-ca tls.crt

# This test may itself run in a container.
here=
[ ! -e /.dockerenv ] && [ ! -e /run/.containerenv ] || here=loopback_in_container
warns "$here" --insecure
for name in container KUBERNETES_SERVICE_HOST; do
	export "$name=x"
	warns loopback_in_container
	warns '' "$@" --tokens tokens
	unset "$name"
done
finish
