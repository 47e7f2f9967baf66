# What a swarm needs beside docker-compose.yml: `make swarm` deploys both as one stack. MORE_SECONDARIES is the number of
# secondaries beside s1 and s2, READERS that of nodes that count for nothing.
x-node: &node
  image: ${IMAGE:-replicated-log}
  deploy: &deploy
    # Addresses of nodes, not one of a balancing proxy: streams between nodes stay open.
    endpoint_mode: dnsrr
    restart_policy: { condition: any, delay: 1s }
    # Stop the old node before the new one: two masters would fence each other.
    update_config: { order: stop-first, parallelism: 1, delay: 10s, failure_action: pause }
    rollback_config: { order: stop-first, parallelism: 1 }
    resources: { limits: { memory: 2G } }

services:
  master:
    <<: *node
    # The port is published on the machine of the node; without `mode: host` a proxy would be in between.
    ports: !override [{ target: 8080, published: "${MASTER_PORT:-8080}", mode: host }]
    # On the machine with its disk, if that is named.
    deploy: { <<: *deploy, placement: { constraints: ["node.hostname${MASTER_MACHINE:+==}${MASTER_MACHINE:-!=-}"] } }
    environment:
      <<: &environment
        # A token that nodes made by themselves would be another one on each machine.
        CLUSTER_TOKEN: ${CLUSTER_TOKEN:?is missing; make swarm makes one}
        DATA_DIR: ${DATA_DIR:+/data}
        LOG_LEVEL: ${LOG_LEVEL:-info}
        LOG_FORMAT: ${LOG_FORMAT:-json}
        STARTED_BY: other
      SECONDARIES: s1=http://s1:8081,s2=http://s2:8082,more-{1..${MORE_SECONDARIES:-0}}=http://more-{1..${MORE_SECONDARIES:-0}}:8083

  s1:
    <<: *node
    ports: !override [{ target: 8081, published: "${S1_PORT:-8081}", mode: host }]
    deploy: { <<: *deploy, placement: { constraints: ["node.hostname${S1_MACHINE:+==}${S1_MACHINE:-!=-}"] } }
    environment: &secondary
      <<: *environment
      FAULT_INJECTION: ${FAULT_INJECTION:-false}
      # Browsers are on other machines.
      MASTER_URL: ${MASTER_URL:-}

  s2:
    <<: *node
    ports: !override [{ target: 8082, published: "${S2_PORT:-8082}", mode: host }]
    deploy: { <<: *deploy, placement: { constraints: ["node.hostname${S2_MACHINE:+==}${S2_MACHINE:-!=-}"] } }
    environment: *secondary

  more:
    <<: *node
    init: true
    read_only: true
    cap_drop: [ALL]
    stop_grace_period: 10s
    networks: [nodes]
    command: [secondary]
    # The number of the task is part of its name, so that the master can name each of them.
    hostname: more-{{.Task.Slot}}
    volumes: [more:/data]
    environment:
      CLUSTER_TOKEN: ${CLUSTER_TOKEN}
      API_TOKEN: ${API_TOKEN:-}
      LOG_LEVEL: ${LOG_LEVEL:-info}
      LOG_FORMAT: ${LOG_FORMAT:-json}
      DATA_DIR: ${DATA_DIR:+/data}
      FSYNC: ${FSYNC:-always}
      PORT: 8083
      NODE_ID: more-{{.Task.Slot}}
    deploy:
      <<: *deploy
      replicas: ${MORE_SECONDARIES:-0}
      placement: { constraints: ["node.hostname${MORE_MACHINE:+==}${MORE_MACHINE:-!=-}"] }

  reader:
    <<: *node
    # As above, so that a reader that is started again has its name.
    hostname: reader-{{.Task.Slot}}
    # This port of every machine leads to any of them.
    ports: !override [{ target: 8083, published: "${READER_PORT:-8083}" }]
    environment:
      <<: *environment
      DATA_DIR: ""
      NODE_ID: reader-{{.Task.Slot}}
      ADVERTISE_URL: http://reader-{{.Task.Slot}}:8083
    deploy: { <<: *deploy, endpoint_mode: vip }

  # It would take a port of every machine, also where nobody wants it.
  streams: !reset null

volumes:
  more:
    name: ${STACK:-replog}_more-{{.Task.Slot}}

networks:
  nodes:
    driver: overlay
