#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: every response that a test has recorded matches openapi/aryavarth.yaml, and a successful
# one to a request of 0.4.0 fits that release's schemas. This test runs last (tests/local.mk), and
# also tests its validator.
#
# Each difference is printed as a line of curl. Of a stream that was cut, the complete lines are
# checked.
# Tier: plain
set -euo pipefail

# shellcheck source=tests/lib/assert.sh
. "$(dirname "$0")/../lib/assert.sh"
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml jsonschema

"$python" "$contract/description_test.py"
"$python" "$contract/release_test.py"
"$python" "$contract/verdicts_test.py"
"$python" "$contract/check_recorded.py" "$top/openapi/aryavarth.yaml" \
	"${EXCHANGES:-$PWD/tests/exchanges}"
finish
