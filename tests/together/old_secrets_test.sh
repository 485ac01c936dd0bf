#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a token that may not write a key gets none of its old replaced values from the change
# feed, however it resumes, and also through another shard. It gets every recent change.
# Tier: tsan_soak
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

detect_jwts
check "old secrets stay out of the feed" \
	"$python" "$top/tests/together/old_secrets_test.py" "$aryavarth"
finish
