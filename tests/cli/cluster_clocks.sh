#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: a machine whose clock is wrong is reported everywhere, and does not lead. So values live
# as long as they should. If no clocks agree, a machine leads all the same.

# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

# Only the wall clock is set. The file says how, and is read at each look at the clock.
library=$(find /usr/lib /usr/local/lib -name libfaketimeMT.so.1 2>/dev/null | head -n 1)
cat >"$work/clocked" <<END
#!/bin/sh
exec env LD_PRELOAD="$library" FAKETIME_NO_CACHE=1 FAKETIME_DONT_FAKE_MONOTONIC=1 \\
	DONT_FAKE_MONOTONIC=1 NO_FAKE_STAT=1 "$aryavarth" "\$@"
END
chmod +x "$work/clocked"

# set_clock N SECONDS: the clock of machine N is ahead by so much.
set_clock() {
	printf '%+d\n' "$2" >"$work/clock$1.new"
	mv "$work/clock$1.new" "$work/clock$1"
}

begin() {
	FAKETIME_TIMESTAMP_FILE=$work/clock$1
	export FAKETIME_TIMESTAMP_FILE
	plain=$aryavarth
	aryavarth=$work/clocked
	start "$@" --peer-election-ms 1000
	aryavarth=$plain
	unset FAKETIME_TIMESTAMP_FILE
}

for number in 1 2 3; do
	set_clock $number 0
done
if [ -z "$library" ] ||
	! FAKETIME_TIMESTAMP_FILE=$work/clock1 "$work/clocked" --version >/dev/null 2>&1; then
	echo "skipped: no libfaketime here, or it does not go with this build"
	exit 77
fi

# answers PATTERN URL: the body has a line that matches.
answers() {
	command curl -sf "$2" | grep -q -e "$1"
}

# The first machine begins the cluster. Its clock is wrong from the start.
set_clock 1 18000
for number in 1 2 3; do
	begin $number
done
check "all are ready" wait_for answers '^ok$' "$url1/readyz"
# On a busy machine it may lead for a moment, until it has heard the clocks of both others.
right_one_leads() {
	find_leader && [ "$leader" -ne 1 ]
}
check "the wrong one does not lead" wait_for right_one_leads
know_roles
set_clock 1 0
is_silent() {
	[ "$(command curl -s "$1/readyz")" = ok ]
}
check "no clock is reported any more" wait_for is_silent "$url1"
ask 201 -X PUT -d me "$lead_url/keys/lock?ttl=3600"

# The clock of the leader is set five hours ahead.
wrong=$leader
wrong_url=$lead_url
set_clock "$wrong" 18000
check "it says so" wait_for grep -q event=clock_wrong "$work/log$wrong"
check "another one leads" wait_for grep -q 'event=leader .*this=true' \
	"$work/log$follower" "$work/log$other"
know_roles
check "not the wrong one" [ "$leader" -ne "$wrong" ]
check "the others report it" \
	wait_for grep -q "event=clock_differs address=$host:707$wrong ahead_ms=1[78]" \
	"$work/log$leader"
ask 200 "$wrong_url/readyz"
has body '^\[!\]clock of .* is 1[78][0-9.]* s behind that of this machine' '^ok$'
ask 200 "$lead_url/metrics"
has body "^aryavarth_cluster_clock_ahead_seconds{member=\"$host:707$wrong\"} 1[78]"
expect 0 cluster --server "$lead_url"
check "the table has a column for it" grep -q "^$host:707$wrong .* +1[78][0-9.]*$" "$work/out"
expect 1 cluster --check --server "$lead_url"
complained "$host:707$wrong has a clock that differs"
expect 3 cluster lead "$host:707$wrong" --server "$lead_url" --timeout-ms 20000
complained 'differs by more than a minute'
ask 200 "$lead_url/keys/lock"

# It is right again, and at the same moment that of the next leader is wrong.
set_clock "$wrong" 0
set_clock "$leader" 18000
wrong=$leader
check "the next one says so" wait_for grep -q event=clock_wrong "$work/log$wrong"
has_another_leader() {
	find_leader && [ "$leader" -ne "$wrong" ]
}
check "another one leads again" wait_for has_another_leader
know_roles
ask 200 "$lead_url/keys/lock"

# The one that leads now is lost. The wrong one and a right one are left.
stop KILL "$leader"
lost=$leader
right=$((6 - wrong - lost))
: >"$work/log$lost"
check "the right one leads" wait_for grep -q 'event=leader .*this=true' "$work/log$right"
ask 200 "$(url_of "$right")/keys/lock"

# Each has another time, so any may lead. A lock ends in time, although the next leader's clock is
# hours behind.
set_clock "$lost" 36000
begin "$lost"
check "the lost one is back" wait_for answers '^ok$' "$(url_of "$lost")/readyz"
expect 0 cluster lead "$host:707$lost" --server "$(url_of "$right")" --timeout-ms 20000
ask 201 -X PUT -d you "$(url_of "$lost")/keys/short?ttl=2"
stop KILL "$lost"
: >"$work/log$lost"
know_roles
ask 201 -X PUT -d 1 "$lead_url/keys/new"
check "the lock has ended" wait_for ask 404 "$lead_url/keys/short"

set_clock "$wrong" 0
check "the clocks agree" wait_for grep -q event=clock_agrees "$work/log$leader"
finish
