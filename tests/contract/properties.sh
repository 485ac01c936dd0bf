#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the responses to generated requests, valid or not, match the API description, and a GET
# returns what was PUT. ARYAVARTH_SEED sets the choices, and ARYAVARTH_REQUESTS their number
# (10,000, sampled by ARYAVARTH_ONE_IN).
# Tier: tsan_soak
set -u

seed=${ARYAVARTH_SEED:-1}
requests=${ARYAVARTH_REQUESTS:-$((10000 / ${ARYAVARTH_ONE_IN:-1}))}
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml jsonschema hypothesis
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
check "the property test detects a faulty server" "$python" "$contract/properties_test.py"
serve --dir "$work/store" --durability never --max-value-bytes 4096 --listen 127.0.0.1:0 \
	--cors-origin https://app.example
check "all responses match the description" \
	"$python" "$contract/properties.py" "$top/openapi/aryavarth.yaml" "${server_url##*:}" \
	"$requests" "$seed"
stop_server TERM
finish
