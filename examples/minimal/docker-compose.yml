# A master and two secondaries: `docker compose up`. No service depends on another, so the self-check can begin with
# `docker compose up -d master s1`, and add s2 later with `docker compose up -d s2`.
x-node: &node
  build: .
  # Build on every `up`, so that the containers run the code that you have edited.
  pull_policy: build
  # As PID 1, Node would ignore SIGTERM, and `docker compose stop` would wait 10 s.
  init: true
  # A stopped node has no DNS record. This makes its lookup fail fast, without querying other DNS servers.
  dns_opt: ["ndots:1"]

# The nodes have no authentication, so their ports are published only on 127.0.0.1.
services:
  master:
    <<: *node
    command: [node, master.ts]
    ports: ["127.0.0.1:${MASTER_PORT:-8080}:8080"]
    environment:
      PORT: 8080
      SECONDARIES: s1=http://s1:8081,s2=http://s2:8082
      # Variables without a value are passed through if they are set.
      HEARTBEAT_INTERVAL_MS:
      HEARTBEAT_TIMEOUT_MS:
      SUSPECTED_AFTER_MISSES:
      UNHEALTHY_AFTER_MISSES:
      REPLICATION_TIMEOUT_MS:
      BACKOFF_BASE_MS:
      BACKOFF_MAX_MS:

  s1:
    <<: *node
    command: [node, secondary.ts]
    ports: ["127.0.0.1:${S1_PORT:-8081}:8081"]
    environment:
      PORT: 8081
      FAULT_INJECTION: "true"

  s2:
    <<: *node
    command: [node, secondary.ts]
    ports: ["127.0.0.1:${S2_PORT:-8082}:8082"]
    environment:
      PORT: 8082
      FAULT_INJECTION: "true"
