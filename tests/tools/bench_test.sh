#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: script/bench waits for a busy cluster, but not for the heartbeats of an idle one. If it
# gives up, it says why, and shows the logs of the nodes. A report of some sections keeps the other
# sections with their origins, and counts the losses of both.
# Tier: plain
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
cp "$top/tests/bench/lib/processes.sh" .
# run PERCENT: waits for three nodes that together use so much of a processor, in simulated time.
cat >run <<'END'
set -euo pipefail
. ./processes.sh
unset SECONDS
SECONDS=0 work=. percent=$1
served_by[cluster]='1 2 3'
sleep() { SECONDS=$((SECONDS + 1)); }
cpu_us() { echo $((SECONDS * percent * 10000)); }
await_idle cluster 1000
END
touch cluster{1,2,3}.{out,err}
echo compacting >cluster2.err

check "heartbeats count as idle" bash run 9
! bash run 11 2>said || fail "a busy cluster counts as idle"
check "the last line says why" [ "$(tail -n 1 said)" = 'run: FAILED: cluster does not become idle' ]
check "the log of a node is shown" grep -q compacting said

mkdir -p tree/{script,tests,docs/reference,build/bench/report}
cp -r "$top"/script/{bench,lib} tree/script
cp -r "$top/tests/bench" tree/tests
cp "$top/README.md" tree
page=tree/docs/reference/BENCHMARKS.md
cp "$top/docs/reference/BENCHMARKS.md" $page
chmod -R u+w tree

# measured SECTION CASE OUR-US REDIS-US: as if that had just been measured.
measured() {
	printf '%s\t%s\tcpu\t1\t%s\n' "$2" aryavarth "$3" "$2" Redis "$4" \
		>>"tree/build/bench/report/$1.samples"
	echo '- Just now.' >"tree/build/bench/report/$1.about"
}
# part HEADING FILE
part() {
	awk -v heading="$1" '/^## / { inside = index($0, heading) } inside' "$2"
}
measured hot 'hot GET 16 KB' 1980 20
measured idle 'idle, a million keys' 7 700
measured lists 'multi-get of 100 keys' 130 100
cp $page old
! tree/script/bench --rewrite >said 2>&1 || fail "a row of README.md may be missing"
check "the missing row is named" grep -q "lacks the row 'transaction of 100 keys'" said
check "a failed report leaves the page" cmp old $page

measured lists 'transaction of 100 keys' 200 100
tree/script/bench --rewrite >said || fail "a report needs the samples of all sections"
check "a measured section is replaced" grep -qF '| multi-get of 100 keys | 130 | 100 (1.30)' $page
equals "a section without samples" "$(part '(`tail`)' $page)" "$(part '(`tail`)' old)"
check "the new origin is shown" grep -qzP '`hot`, `lists`, `idle`:\n\n- Just now.\n' $page
equals "the old origins" "$(grep '^- The clients' $page)" "$(grep '^- The clients' old)"
check "new rows count as losses" grep -qzP 'hot\s+GET\s+16\s+KB:\s+99.00\s+times' $page
equals "the losses of old rows" "$(grep 'disk space than' $page | cut -d '(' -f 1)" \
	"$(grep 'disk space than' old | cut -d '(' -f 1)"
check "README.md has the new figures" grep -qF '| - | 7 µs | Redis: 700 µs |' tree/README.md
cp $page first
rm tree/build/bench/report/{hot,idle}.*
tree/script/bench --rewrite >said || fail "the second report has failed"
check "a second report keeps what the first one wrote" cmp first $page
finish
