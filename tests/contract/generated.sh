#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: aryavarth.json and docs.html, which the build has made and the server sends, say what
# openapi/aryavarth.yaml says.
set -euo pipefail

# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml
# A release archive has them among the sources.
made=${abs_top_builddir:-$PWD}/openapi
[[ -e $made/docs.html ]] || made=$top/openapi

"$python" "$top/build-aux/describe" html | cmp - "$made/docs.html"
"$python" - "$top/openapi/aryavarth.yaml" "$made/aryavarth.json" <<'END'
import json, sys, yaml
with open(sys.argv[1]) as one, open(sys.argv[2]) as other:
    sys.exit(yaml.safe_load(one) != json.load(other))
END
echo "ok"
