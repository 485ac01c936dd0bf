#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: each line of docs/TUTORIAL.md prints what the page shows, from the first server to the
# failover. The page itself kills its servers and loses its disk. Only the IP address differs.
# Tier: tsan_soak
# shellcheck source=tests/lib/job.sh
. "$(dirname "$0")/../lib/job.sh"
# shellcheck source=tests/lib/page.sh
. "$(dirname "$0")/../lib/page.sh"

page=docs/TUTORIAL.md
mkdir "$work/page"
# People see curl's progress; it is not part of the output.
echo silent >"$work/.curlrc"
export CURL_HOME="$work" ARYAVARTH_LISTEN="$host:8080"
# On a busy host, the leader would change again and again.
export ARYAVARTH_PEER_ELECTION_MS=3000

# Where the page sleeps, the test waits for the event that the page means.
is_watched() {
	command curl -s -u "me:$(cat me.token)" "http://$host:8080/metrics" |
		grep -q '^aryavarth_watchers [1-9]'
}

# Otherwise the shell would report the killed job amid the output of a later line.
crash() {
	kill -9 "$1" || return
	wait "$1" || :
} 2>/dev/null

cd "$work/page" || exit 1
at_exit 'cd "$work"; end_processes_in "$work/page"'
sed -e "s/127\.0\.0\.1/$host/g" -e 's/^sleep 1$/wait_for is_watched/' \
	-e 's/^sleep 4$/wait_for grep -q expire changes.txt/' -e 's/^kill -9 /crash /' \
	"$installed_manual/TUTORIAL.md" >page.md
has_cluster_support || sed -i '/^## 6\. /,$d' page.md
run_blocks page.md
check "there are lines to run" [ "$compared" -ge 40 ]
finish
