#!/bin/sh
# Deploys the cluster as a Docker swarm stack, merged from docker-compose.yml and swarm.yml, or with FAILOVER=1 from
# docker-compose.failover.yml and swarm-failover.yml.
#   swarm.sh up | down | config
# Settings come from the environment, then from .env: MORE_SECONDARIES, CLUSTER_TOKEN, DATA_DIR, MASTER_PORT, ...
# IMAGE names an image that all hosts can pull. Without it, an image is built on this host only.
set -eu
cd "$(dirname "$0")/.."
. tools/cluster/words.sh
stack=${STACK:-replog}
files='-f docker-compose.yml -f deploy/swarm.yml'
# The nodes in update order, and the URLs at which to look for the master.
nodes='s1 s2 master'
urls=http://master:8080
read_yes_or_no FAILOVER
if [ -n "$FAILOVER" ]; then
  files='-f docker-compose.failover.yml -f deploy/swarm-failover.yml'
  nodes='a b c'
  urls='http://a:8080 http://b:8081 http://c:8082'
fi

# `docker stack deploy` does not read .env and supports only part of the Compose format, so Compose resolves the files.
# Its output is then fixed up: a stack rejects quoted ports and Compose-only keys.
#   config [SERVICE...]
config() {
  [ -z "$FAILOVER" ] || reject_more_secondaries
  [ -n "${CLUSTER_TOKEN:-}" ] || tools/cluster/cluster.sh token
  docker compose --project-name "$stack" $files config "$@" |
    sed -e '/^name:/d' -e '/^ *pull_policy:/d' -e '/^ *dns_opt:/d' -e '/^ *- ndots:1$/d' -e 's/published: "\([0-9]*\)"/published: \1/'
}

up() {
  [ -n "${IMAGE:-}" ] || deploy/image.sh
  settings=$(config) # A separate assignment, so that `set -e` catches a failure.
  # The swarm would restart all nodes at once, which loses an in-memory log and costs a failover cluster its quorum.
  # Only a fixed master with DATA_DIR skips the rolling update.
  case $(docker service inspect "${stack}_master" 2>/dev/null || true) in *DATA_DIR=/data*) ;; *) rolling_update ;; esac
  printf '%s\n' "$settings" | deploy --prune
}

deploy() {
  docker stack deploy --resolve-image "$([ -n "${IMAGE:-}" ] && echo changed || echo never)" \
    --with-registry-auth --compose-file - "$@" "$stack"
}

# Rolling update. Nodes that are not running go first, because the others may be waiting for them. Each running node is
# then updated once all nodes have caught up, a fixed master last. The `more` service is left to the final deploy,
# because the master must know the new number of secondaries first.
rolling_update() {
  running=
  for node in $nodes; do
    case $(state_of "$node") in Running*) running="$running $node" ;; '') ;; *) config "$node" | deploy ;; esac
  done
  for node in $running; do
    say "Waiting for all nodes to catch up before updating $node"
    wait_until_caught_up
    config "$node" | deploy
    # Give the swarm time to replace the task. If nothing has changed, the old task keeps running.
    sleep 2
    until case $(state_of "$node") in Running*) ;; *) false ;; esac; do sleep 0.5; done
  done
}
state_of() { docker service ps --filter desired-state=running --format '{{.CurrentState}}' "${stack}_$1" 2>/dev/null || true; }

# Blocks until the master reports that all nodes are healthy and complete (have caught up). The check runs as a job on
# the stack's network, the only place from which the nodes are reachable on every swarm. A master with a full log or
# disk is `degraded`, which must not block the update that makes room.
wait_until_caught_up() {
  docker service rm "${stack}_ready" >/dev/null 2>&1 || true
  docker service create --quiet --name "${stack}_ready" --mode replicated-job --no-healthcheck --network "${stack}_nodes" \
    --no-resolve-image --with-registry-auth "$(say "$settings" | sed -n '/^ *image: /{s///p;q;}')" --input-type=module -e '
    const getHealth = (url) => fetch(`${url}/health`).then((response) => response.json()).catch(() => ({}));
    const isCaughtUp = ({ status, secondaries }) => ["ok", "degraded"].includes(status) &&
      secondaries?.every((secondary) => secondary.status === "Healthy" && secondary.complete);
    const urls = process.argv.slice(1);
    while (!(await Promise.all(urls.map(getHealth))).some(isCaughtUp)) await new Promise((resolve) => setTimeout(resolve, 500));' \
    $urls >/dev/null
  docker service rm "${stack}_ready" >/dev/null
}

down() { docker stack rm "$stack"; }

case ${1:-} in
  up | down | config) "$1" ;;
  *) fail "usage: $0 up | down | config" ;;
esac
