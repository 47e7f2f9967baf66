# Adds two nodes with disks, d and e, to docker-compose.failover.yml. They join as read replicas, and `replicated-log
# members add` promotes them:
#   docker compose -f docker-compose.failover.yml -f deploy/more-members.yml up -d
services:
  d:
    extends: { file: docker-compose.failover.yml, service: reader }
    deploy: { replicas: 1 }
    volumes: ["data-d:/data"]
    environment: { NODE_ID: d, DATA_DIR: /data }

  e:
    extends: { file: docker-compose.failover.yml, service: reader }
    deploy: { replicas: 1 }
    volumes: ["data-e:/data"]
    environment: { NODE_ID: e, DATA_DIR: /data }

volumes:
  data-d:
  data-e:
