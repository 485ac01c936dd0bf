#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: Terraform and OpenTofu can keep their state here and lock it, whether the lock has the
# address of the state or another one. These are the requests that their backend "http" makes.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

id=4f3c1f52-7a0e-0d5c-9a4e-0c1f4b1f9d10

# info ID: what Terraform sends to lock.
info() {
	printf '{"ID":"%s","Operation":"OperationTypeApply","Info":"","Who":"a@b",%s}' "$1" \
		'"Version":"1.9.8","Created":"2026-12-22T02:00:00.123456789Z","Path":""'
}

# send METHOD URL [BODY]: prints the status; what came is in $work/body.
send() {
	if [ $# -eq 2 ]; then
		curl -s -o "$work/body" -w '%{http_code}' -X "$1" "$2"
		return
	fi
	printf %s "$3" >"$work/sent"
	curl -s -o "$work/body" -w '%{http_code}' -X "$1" --data-binary "@$work/sent" \
		-H 'Content-Type: application/json' -H 'Accept-Encoding: gzip' \
		-H "Content-MD5: $(openssl dgst -md5 -binary "$work/sent" | base64)" "$2"
}

# answers STATUS METHOD URL [BODY]
answers() {
	answers_status=$1
	shift
	[ "$(send "$@")" = "$answers_status" ]
}

serve --dir "$work/store"
number=0
for suffix in '' .lock; do
	number=$((number + 1))
	state=$server_url/keys/infra$number.tfstate
	lock="$state$suffix?lock"

	check "there is no state yet" answers 404 GET "$state"
	check "the first client acquires the lock" answers 200 PUT "$lock" "$(info $id)"
	check "the lock creates no state" answers 404 GET "$state"
	check "a second client gets 423" answers 423 PUT "$lock" "$(info other)"
	check "the 423 names the holder" [ "$(jq -r .ID "$work/body")" = "$id" ]
	check "the holder stores the state" \
		answers 201 PUT "$state?ID=$id" '{"version":4,"serial":1}'
	check "the second client cannot unlock" answers 423 DELETE "$lock" "$(info other)"
	check "the holder unlocks" answers 200 DELETE "$lock" "$(info $id)"
	check "a repeated unlock succeeds" answers 200 DELETE "$lock" "$(info $id)"

	check "the second client acquires the lock" answers 200 PUT "$lock" "$(info other)"
	check "the second client reads the state" answers 200 GET "$state"
	check "the state is intact" [ "$(cat "$work/body")" = '{"version":4,"serial":1}' ]
	check "the second client stores the next state" \
		answers 204 PUT "$state?ID=other" '{"version":4,"serial":2}'
	# Terraform sends no text then, and OpenTofu no body.
	check "Terraform's force-unlock succeeds" answers 200 DELETE "$lock" ''
	check "the lock is free" answers 200 PUT "$lock" "$(info third)"
	check "OpenTofu's force-unlock succeeds" answers 200 DELETE "$lock"
	check "the state is still there" answers 200 GET "$state"
	check "the state has the last serial" [ "$(jq .serial "$work/body")" -eq 2 ]
done
stop_server TERM
finish
