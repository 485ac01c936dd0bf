# SPDX-License-Identifier: MIT
# A cluster of three containers, reachable from this host only, at the ports 8081 to 8083:
#   docker compose -f docker/compose.cluster.yaml up --build
# For containers on several hosts, docs/operate/CLUSTER.md says what each of them needs.
x-store: &store
  # The service `key` builds the image. Builds of one tag by several services would collide.
  image: aryavarth
  pull_policy: never
  command: >-
    serve --dir /data --listen 0.0.0.0:8080 --insecure
    --peer-key /key/peer.key --peers store1:7070,store2:7070,store3:7070
  depends_on:
    key:
      condition: service_completed_successfully
  # 256 MiB hold about 2.7 million keys of 30 bytes. Further keys get 507.
  # Before you limit an existing store, see docs/operate/OPERATIONS.md, "Memory".
  # mem_limit: 256m
  # memswap_limit: 256m
  # The image brings a volume for /tmp, which commands such as undo need.
  read_only: true
  cap_drop:
    - ALL
  security_opt:
    - no-new-privileges:true
  healthcheck:
    test: ["CMD", "aryavarth", "health"]
    interval: 10s
    timeout: 5s
    start_period: 60s
    retries: 3
  stop_grace_period: 30s
  restart: unless-stopped

services:
  # Makes the peer key, with which the nodes authenticate each other, and exits.
  key:
    build: ..
    image: aryavarth
    pull_policy: never
    entrypoint:
      - sh
      - -c
      - umask 077; test -s /data/peer.key || aryavarth cluster-key >/data/peer.key
    read_only: true
    network_mode: none
    volumes:
      - key:/data

  store1:
    <<: *store
    environment:
      ARYAVARTH_PEER_ADDRESS: store1:7070
      ARYAVARTH_HOST_NAMES: store1
    ports:
      - "127.0.0.1:8081:8080"
    volumes:
      - store1:/data
      - key:/key:ro

  store2:
    <<: *store
    environment:
      ARYAVARTH_PEER_ADDRESS: store2:7070
      ARYAVARTH_HOST_NAMES: store2
    ports:
      - "127.0.0.1:8082:8080"
    volumes:
      - store2:/data
      - key:/key:ro

  store3:
    <<: *store
    environment:
      ARYAVARTH_PEER_ADDRESS: store3:7070
      ARYAVARTH_HOST_NAMES: store3
    ports:
      - "127.0.0.1:8083:8080"
    volumes:
      - store3:/data
      - key:/key:ro

volumes:
  key:
  store1:
  store2:
  store3:
