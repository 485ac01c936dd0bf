#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the API description has an example for everything, open response schemas, and exactly the
# server's problem types. The linter that checks this is tested too.
# Tier: plain
set -u

# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

check "the linter's own tests pass" "$python" "$contract/lint_test.py"
serve --dir "$work/store"
check "the server lists its problems" \
	curl -sSf -H 'Accept: application/json' -o "$work/problems" "$server_url/problems"
check "the description lacks nothing" \
	"$python" "$contract/lint.py" "$top/openapi/aryavarth.yaml" "$work/problems"
stop_server TERM
finish
