#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: openapi/aryavarth.json and openapi/docs.html, which the server sends, say what
# openapi/aryavarth.yaml says; all three have the version of configure.ac; and a difference would
# be found.
# Tier: plain
set -euo pipefail

# shellcheck source=tests/lib/assert.sh
. "$(dirname "$0")/../lib/assert.sh"
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml

"$python" "$top/build-aux/describe" --check
"$python" - "$top/openapi" <<'END'
import json, sys, yaml
with open(sys.argv[1] + "/aryavarth.yaml") as one, open(sys.argv[1] + "/aryavarth.json") as other:
    sys.exit(yaml.load(one, getattr(yaml, "CSafeLoader", yaml.SafeLoader)) != json.load(other))
END

# A word more in the description, and both are out of date.
mkdir "$work/build-aux"
cp "$top/build-aux/describe" "$work/build-aux/describe"
cp "$top/configure.ac" "$work/configure.ac"
cp -R "$top/openapi" "$work/openapi"
chmod -R u+w "$work"
sed -i 's/^  summary: /&A different one, /' "$work/openapi/aryavarth.yaml"
found=$("$python" "$work/build-aux/describe" --check) &&
	fail "describe --check misses a changed summary"
[[ $(wc -l <<<"$found") = 2 ]] || fail "describe --check does not name both files: $found"
"$python" "$work/build-aux/describe"
"$python" "$work/build-aux/describe" --check

# A release changes only configure.ac. Then all three are out of date, and no example has a version
# that must follow.
old=$(sed -n 's/^AC_INIT(\[Aryavarth\], \[\([^]]*\)\].*/\1/p' "$work/configure.ac")
sed -i "/^AC_INIT/s/\[$old\]/[99.10]/" "$work/configure.ac"
found=$("$python" "$work/build-aux/describe" --check) &&
	fail "describe --check misses a new version"
[[ $(wc -l <<<"$found") = 3 ]] || fail "describe --check does not name all three files: $found"
"$python" "$work/build-aux/describe"
grep -qF '"version":"99.10"' "$work/openapi/aryavarth.json" ||
	fail "aryavarth.json lacks the new version"
! grep -lwF "$old" "$work"/openapi/* || fail "these still have version $old"
finish
