#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the program also links on a system without libraft. There, src/cluster/raft is only its
# stub, which must define every function of raft.h.
set -euo pipefail
export LC_ALL=C

top=${abs_top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}
work=$(mktemp -d "${TMPDIR:-/tmp}/no-libraft-test.XXXXXX")
trap 'rm -rf "$work"' EXIT
command -v nm >/dev/null || { echo "skipped: no nm here"; exit 77; }

cd "$work"
${CC:-cc} -D_GNU_SOURCE -I"$top/src" -c "$top"/src/cluster/raft/*.c
sed -n 's/^[A-Za-z].*\b\(ary_[a-z_]*\)(.*/\1/p' "$top/src/cluster/raft/raft.h" | sort >declared
[[ -s declared ]] || { echo "not ok: no function of raft.h is seen"; exit 1; }
missing=$(nm -P ./*.o | awk '$2 == "T" { print $1 }' | sort | comm -23 declared -)
[[ -z $missing ]] || { printf 'not ok: the stub lacks\n%s\n' "$missing"; exit 1; }
echo "ok: the stub has all $(wc -l <declared) functions"
