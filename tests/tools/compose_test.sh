#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: in each Compose file, one service builds the image, and no service pulls it. The others
# depend on that service, so that each can be started alone.
# build-aux/compose-arguments gives docker/check a service's flags, and drops none silently.
# Tier: plain
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

for file in "$top"/docker/compose*.yaml; do
	check "${file##*/} builds its image once" /usr/bin/python3 - "$file" <<'PYTHON'
import sys
import yaml

with open(sys.argv[1], encoding="utf-8") as file:
    services = yaml.safe_load(file)["services"]
builders = [name for name, service in services.items() if "build" in service]
assert len(builders) == 1, builders
for name, service in services.items():
    assert service["image"] == "aryavarth", name
    assert service.get("pull_policy") == "never", name
    assert builders[0] in [name, *service.get("depends_on", [])], name
PYTHON
done

cd "$work" || exit 1
arguments=$top/build-aux/compose-arguments
"$arguments" "$top/docker/compose.cluster.yaml" store2 project image >flags
has flags '^--read-only$' '^--cap-drop=ALL$' '^--volume=project-store2:/data$' '^--peers$'
sed 's/# mem_limit/mem_limit/' "$top/docker/compose.yaml" >limited.yaml
exits 1 "$arguments" limited.yaml aryavarth project image 2>err
has err 'unknown settings: mem_limit'
finish
