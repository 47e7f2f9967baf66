# TLS for docker-compose.yml: `TLS_DIR=certs make up`. The directory contains tls.crt, tls.key and ca.crt
# (docs/operate/deployment.md).
x-node: &node
  # Mount the directory, not the files, so that the nodes see renewed certificates.
  volumes: [{ type: bind, source: "${TLS_DIR}", target: /tls, read_only: true }]

x-environment: &environment
  TLS_CERT_FILE: /tls/tls.crt
  TLS_KEY_FILE: /tls/tls.key
  # The CA that this node trusts when it connects to other nodes.
  NODE_EXTRA_CA_CERTS: /tls/ca.crt
  REPLICATED_LOG_NODES: https://master:8080,https://s1:8081,https://s2:8082

services:
  master:
    <<: *node
    environment:
      <<: *environment
      SECONDARIES: s1=https://s1:8081,s2=https://s2:8082

  s1:
    <<: *node
    environment: &secondary
      <<: *environment
      MASTER_URL: https://127.0.0.1:${MASTER_PORT:-8080}
      # MASTER_URL is for browsers on the host, and does not lead to the master from a container.
      REPAIR_URL: https://master:8080

  s2:
    <<: *node
    environment: *secondary
