# SPDX-License-Identifier: MIT
# A single node, reachable from this host only:
#   docker compose -f docker/compose.yaml up --build
services:
  aryavarth:
    build: ..
    image: aryavarth
    # No registry has the image.
    pull_policy: never
    ports:
      - "127.0.0.1:8080:8080"
    environment:
      # The host name that other services use. The server refuses other names, which protects it
      # from DNS rebinding.
      ARYAVARTH_HOST_NAMES: aryavarth
    volumes:
      - data:/data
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

volumes:
  data:
