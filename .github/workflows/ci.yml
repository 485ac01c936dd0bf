# SPDX-License-Identifier: MIT
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  ci:
    strategy:
      fail-fast: false
      matrix:
        debian: [12, 13]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:${{ matrix.debian }}
      # The steps make network namespaces, mounts and containers. Their images need a volume,
      # because an overlay cannot lie on another one.
      options: --privileged --init --tmpfs /dev/shm:exec,size=6g --volume /var/lib/containers
    steps:
      - run: | # Node.js needs libatomic1
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git libatomic1
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the upgrade builds earlier releases
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: git config --global --add safe.directory "$PWD" && bash .ci/run
