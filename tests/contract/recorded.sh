#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: every answer that a test saw is one that openapi/aryavarth.yaml describes, and a
# successful one to a request of 0.4.0 fits that release's schemas. It runs after all others
# (tests/local.mk), on what they recorded; and what it looks with is tested itself.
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
"$python" "$contract/check_recorded.py" "$top/openapi/aryavarth.yaml" \
	"${EXCHANGES:-$PWD/tests/exchanges}"
finish
