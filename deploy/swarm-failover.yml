# What a swarm needs beside docker-compose.failover.yml: `make swarm FAILOVER=1` deploys both as one stack.
x-node: &node
  image: ${IMAGE:-replicated-log}
  deploy: &deploy
    # Addresses of members, not one of a balancing proxy: streams between members stay open.
    endpoint_mode: dnsrr
    restart_policy: { condition: any, delay: 1s }
    # A disk has one process at a time.
    update_config: { order: stop-first, parallelism: 1, delay: 10s, failure_action: pause }
    rollback_config: { order: stop-first, parallelism: 1 }
    resources: { limits: { memory: 2G } }

x-environment: &environment
  # A token that nodes made by themselves would be another one on each machine.
  CLUSTER_TOKEN: ${CLUSTER_TOKEN:?is missing; make swarm makes one}
  LOG_LEVEL: ${LOG_LEVEL:-info}
  LOG_FORMAT: ${LOG_FORMAT:-json}
  STARTED_BY: other
  FAULT_INJECTION: ${FAULT_INJECTION:-false}

services:
  a:
    <<: *node
    # The port is published on the machine of the member; without `mode: host` a proxy would be in between.
    ports: !override [{ target: 8080, published: "${A_PORT:-8080}", mode: host }]
    # On the machine with its disk, if that is named.
    deploy: { <<: *deploy, placement: { constraints: ["node.hostname${A_MACHINE:+==}${A_MACHINE:-!=-}"] } }
    environment: *environment

  b:
    <<: *node
    ports: !override [{ target: 8081, published: "${B_PORT:-8081}", mode: host }]
    deploy: { <<: *deploy, placement: { constraints: ["node.hostname${B_MACHINE:+==}${B_MACHINE:-!=-}"] } }
    environment: *environment

  c:
    <<: *node
    ports: !override [{ target: 8082, published: "${C_PORT:-8082}", mode: host }]
    deploy: { <<: *deploy, placement: { constraints: ["node.hostname${C_MACHINE:+==}${C_MACHINE:-!=-}"] } }
    environment: *environment

  # With a disk and a name of its own each can become a member: `make swarm FAILOVER=1 READERS=2`.
  reader:
    <<: *node
    hostname: reader-{{.Task.Slot}}
    # This port of every machine leads to any of them.
    ports: !override [{ target: 8083, published: "${READER_PORT:-8083}" }]
    volumes: [reader:/data]
    environment:
      <<: *environment
      DATA_DIR: /data
      NODE_ID: reader-{{.Task.Slot}}
      ADVERTISE_URL: http://reader-{{.Task.Slot}}:8083
    deploy:
      <<: *deploy
      endpoint_mode: vip
      placement: { constraints: ["node.hostname${READER_MACHINE:+==}${READER_MACHINE:-!=-}"] }

  # It would take a port of every machine, also where nobody wants it.
  streams: !reset null

volumes:
  reader:
    name: ${STACK:-replog}_reader-{{.Task.Slot}}

networks:
  nodes:
    driver: overlay
