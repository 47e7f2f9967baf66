#!/bin/sh
# Deploys the cluster as a Docker swarm stack, merged from docker-compose.yml and swarm.yml, or with FAILOVER=1 from
# docker-compose.failover.yml and swarm-failover.yml.
#   swarm.sh up | down | config
# Settings come from the environment, then from .env: MORE_SECONDARIES, CLUSTER_TOKEN, DATA_DIR, MASTER_PORT, ...
# IMAGE names an image that all hosts can pull. Without it, an image is built on this host only.
# SWARM_WAIT_SECONDS limits each wait for a node.
set -eu
cd "$(dirname "$0")/.."
. tools/cluster/words.sh
. tools/cluster/settings.sh
. tools/cluster/stored-logs.sh
. deploy/swarm-wait.sh
if [ "${1:-}" = down ]; then
  # A mistake in .env must not prevent a removal, nor select the default stack in place of the named one.
  STACK=${STACK-$(setting STACK)} || fail 'cannot read .env; correct it, or name the stack: make swarm-down STACK=replog'
  read_env_file SWARM_WAIT_SECONDS 2>/dev/null || true
else
  require_valid_env_file
  read_env_file DATA_DIR FAILOVER IMAGE PORT_BASE READERS STACK SWARM_WAIT_SECONDS
fi
require_number SWARM_WAIT_SECONDS
: "${SWARM_WAIT_SECONDS:=300}"
stack=${STACK:-replog}
image=${IMAGE:-replicated-log}
files='-f docker-compose.yml -f deploy/swarm.yml'
# The nodes in update order, and the URLs at which to look for the master.
nodes='s1 s2 master'
urls=http://master:8080
description='a fixed master, with the log in memory'
[ -z "${DATA_DIR:-}" ] || description='a fixed master, with the log on disk'
read_yes_or_no FAILOVER
if [ -n "$FAILOVER" ]; then
  files='-f docker-compose.failover.yml -f deploy/swarm-failover.yml'
  nodes='a b c'
  urls=http://a:8080,http://b:8081,http://c:8082
  description='an elected master, with the log on disk'
fi

# `docker stack deploy` does not read .env and supports only part of the Compose format, so Compose resolves the files.
# Its output is then fixed up: a stack rejects quoted ports and Compose-only keys.
#   config [SERVICE...]
config() {
  [ -z "$FAILOVER" ] || reject_more_secondaries
  [ -n "${CLUSTER_TOKEN:-}" ] || ensure_token
  docker compose --project-name "$stack" $files config "$@" |
    sed -e '/^name:/d' -e '/^ *pull_policy:/d' -e '/^ *dns_opt:/d' -e '/^ *- ndots:1$/d' -e 's/published: "\([0-9]*\)"/published: \1/'
}

up() {
  require_number READERS
  require_same_log
  [ -z "${PORT_BASE:-}" ] || say 'Warning: PORT_BASE has no effect on a swarm. Set the port of each node, such as MASTER_PORT or A_PORT.' >&2
  [ -n "${IMAGE:-}" ] || deploy/image.sh
  require_no_second_log
  settings=$(config) # A separate assignment, so that `set -e` catches a failure.
  rolling_update
  say "$settings" | deploy --prune
  say 'Waiting for all nodes to have the log.'
  wait_until_caught_up "$nodes more reader" --env "READER_URLS=$(list_reader_urls)"
  wait_for 'more reader' are_replicas_updated
  say "Ready: the stack $stack has $description."
  warn_of_unused_volumes
}

deploy() {
  docker stack deploy --resolve-image "$([ -n "${IMAGE:-}" ] && echo changed || echo never)" \
    --with-registry-auth --compose-file - "$@" "$stack"
}

# --- the deployed log ------------------------------------------------------------------------------

is_deployed() { docker service inspect "${stack}_$1" >/dev/null 2>&1; }
is_on_disk() { docker service inspect "${stack}_$1" 2>/dev/null | grep -q 'DATA_DIR=/data'; }

# Fails if the deploy would serve another log at the addresses of the deployed one.
require_same_log() {
  removal='To replace it, first remove it: make swarm-down'
  if [ -n "$FAILOVER" ]; then
    ! is_deployed master || fail "a fixed-master cluster is deployed, and FAILOVER=1 would replace it with another log.
To keep it, omit FAILOVER, or set FAILOVER=0. $removal"
  elif is_deployed a; then
    fail "a failover cluster is deployed, and a fixed master would replace it with another log.
To keep it, set FAILOVER=1 in .env. $removal"
  elif [ -z "${DATA_DIR:-}" ] && is_on_disk master; then
    fail "the deployed cluster stores its log on disk, and would lose its disks without DATA_DIR.
To keep it, set DATA_DIR=data in .env. $removal"
  fi
}

# A log in memory can move to disks only if they are empty.
require_no_second_log() {
  [ -n "${DATA_DIR:-}" ] && is_deployed master && ! is_on_disk master || return 0
  ! volume_has_log "${stack}_master" "$image" ||
    fail "the deployed cluster has its log in memory, and the volume ${stack}_master has another log.
To keep the log in memory, omit DATA_DIR. To lose it and serve the stored log, first run: make swarm-down"
}

warn_of_unused_volumes() {
  if [ -z "$FAILOVER" ] && volume_has_log "${stack}_data-a" "$image"; then
    warn_of_unused_log "the volume ${stack}_data-a" 'make swarm-down && make swarm FAILOVER=1'
  fi
  if { [ -n "$FAILOVER" ] || [ -z "${DATA_DIR:-}" ]; } && volume_has_log "${stack}_master" "$image"; then
    warn_of_unused_log "the volume ${stack}_master" 'make swarm-down && make swarm FAILOVER=0 DATA_DIR=data'
  fi
}

# --- rollout ---------------------------------------------------------------------------------------

# Updates one node at a time, and fails at the first node that does not come back. The swarm would restart all nodes at
# once. Nodes that are not running go first, because the others may be waiting for them, and a fixed master goes last.
# The `more` service is left to the final deploy, because the master must know the new number of secondaries first.
rolling_update() {
  running=
  for node in $nodes; do
    is_deployed "$node" || continue
    case $(state_of "$node") in
      Running*) running="$running $node" ;;
      # No machine can run this node, so its update shows nothing.
      Pending*) config "$node" | deploy ;;
      *) update "$node" ;;
    esac
  done
  for node in $running; do
    # A restart loses nothing with a fixed master on disk, and nodes with a new CLUSTER_TOKEN could not catch up yet.
    if ! { is_on_disk master && is_on_disk s1 && is_on_disk s2; }; then
      say "Waiting for the other nodes to have the log before updating $node."
      wait_until_caught_up '' --env "EXCEPT=$node"
    fi
    update "$node"
  done
}

update() {
  config "$1" | deploy
  # Give the swarm time to replace the task. If nothing has changed, the old task keeps running.
  sleep 2
  wait_for "$1" is_running "$1"
}

state_of() { docker service ps --filter desired-state=running --format '{{.CurrentState}}' "${stack}_$1" 2>/dev/null || true; }

is_running() {
  state=$(state_of "$1")
  reason="$1 is not running${state:+ ($state)}"
  case $state in Running*) ;; *) return 1 ;; esac
}

# The swarm updates the replicas of these services by itself, one at a time.
are_replicas_updated() {
  for service in more reader; do
    reason="the swarm is updating the service $service"
    case $(docker service inspect -f '{{with .UpdateStatus}}{{.State}}{{end}}' "${stack}_$service" 2>/dev/null || true) in
      updating) return 1 ;;
      paused) fail_rollout "a replica of $service did not come back" ;;
    esac
  done
}

list_reader_urls() {
  reader=0
  while [ "$reader" -lt "${READERS:-0}" ]; do
    reader=$((reader + 1))
    printf 'http://reader-%s:8083,' "$reader"
  done
}

# Returns when the stack is gone, because a deploy before that fails on the old network.
down() {
  docker stack rm "$stack"
  wait_for '' is_removed
}

is_removed() {
  reason='the swarm is still removing the stack'
  [ -z "$(docker stack ps --quiet "$stack" 2>/dev/null)$(docker network ls --quiet --filter "label=com.docker.stack.namespace=$stack")" ]
}

case ${1:-} in
  up) trap remove_job EXIT; trap 'exit 130' INT TERM; up ;;
  down | config) "$1" ;;
  *) fail "usage: $0 up | down | config" ;;
esac
