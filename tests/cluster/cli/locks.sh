#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a follower judges a lock by the latest write, whichever node took that write. It refuses
# the state of a client that has lost its lock, also if the lock is lost while the state arrives.
# A renewal and a release get the same responses at every node.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

cd "$work" || exit 1
# An election would end the upload below.
start_steady
there=$other_url/keys/state
here=$follow_url/keys/state
head -c 2500000 /dev/zero | tr '\0' x >large

check "the lock is acquired" ask_retrying 200 -X PUT -d '{"ID":"one"}' "$there?lock"
check "the holder acquires it again at another node" \
	ask_retrying 200 -X PUT -d '{"ID":"one"}' "$here?lock"
check "a plain PUT renews the lock" ask_retrying 204 -X PUT -d '{"ID":"one"}' "$there.lock"
check "the lock is read" ask_retrying 200 "$here.lock"
check "the renewed key is still marked as a lock" has head '^aryavarth-meta-aryavarth-lock'
check "?renew renews the lock" ask_retrying 200 -X PUT -d '{"ID":"one"}' "$there?lock&renew&ttl=1h"
check "the holder writes a large state" ask_retrying 201 -T large "$here?ID=one&fence"
check "another node serves the state" ask_retrying 200 "$there?fence"
check "the large state is intact" cmp -s body large
check "the holder writes a small state" ask_retrying 204 -X PUT -d last "$here?ID=one&fence"
check "another client's write gets 409" ask_retrying 409 -X PUT -d other "$here?ID=two"

has_new_parts() {
	[ "$(cat "store$leader"/logs/*.log | count '"cmd":"Part"')" -gt "$1" ]
}

parts=$(cat "store$leader"/logs/*.log | count '"cmd":"Part"')
mkfifo arriving
command curl -qsS -o late -T - "$here?ID=one&fence" <arriving &
upload=$!
exec 3>arriving
cat large >&3
check "the state is stored while it arrives" wait_for has_new_parts "$parts"
check "force-unlock succeeds" ask_retrying 200 -X DELETE "$there?lock"
check "a second client acquires the lock" ask_retrying 200 -X PUT -d '{"ID":"two"}' "$there?lock"
exec 3>&-
wait "$upload"
check "the late state is refused" has late lock-lost
check "the state is read" ask_retrying 200 "$here"
check "the late upload has not changed the state" has body '^last$'
check "the former holder cannot renew" ask_retrying 423 -X PUT -d '{"ID":"one"}' \
	"$here?lock&renew&ttl=1h"

for node in "$follow_url" "$lead_url"; do
	job=$node/keys/job
	ask 201 -X PUT -H 'Content-Type: text/x-job' -H 'Aryavarth-Meta-Host: a' \
		-d '{"ID":"one","Who":"ann"}' "$job.lock"
	ask 200 -X PUT -d '{"ID":"one"}' "$job?lock&renew&ttl=1h"
	check "the response describes the stored lock" has body \
		'"size":24,"type":"text/x-job",.*"expires":.*"aryavarth-lock".*"host":"a"'
	ask 200 "$job.lock"
	check "the lock keeps its text" has body '"Who":"ann"'
	check "the lock expires" has head '^aryavarth-expires'
	ask 423 -X DELETE -d '{"ID":"two"}' "$job?lock"
	check "the refusal names the holder" has body '"Who":"ann"'
	for deleted in 1 0; do
		ask 200 -X DELETE -d '{"ID":"one"}' "$job?lock"
		check "the release deletes $deleted" has body "\"deleted\":$deleted"
	done
	ask 409 -X PUT -d '{"ID":"one"}' "$job?lock&renew&ttl=1h"
done
finish
