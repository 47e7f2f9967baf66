#!/bin/sh
# One cluster on this machine: in Docker where an engine answers, else as local processes (local.mjs). It is a master
# and two secondaries, or more; with FAILOVER=1 at `up` it is three equal members a, b, c, on disk, which elect their master.
# The other commands find out which of the two it is. Settings come from the environment of `up`, then from .env.
#   cluster.sh up [VARIABLE ...] | down | forget | logs | ps | start NODE | stop NODE
# The variables are those that were typed behind `make up`, whose names may have a slip.
set -eu
cd "$(dirname "$0")/.."
state=.cluster
# This file is there while the cluster is one of equal members.
marker=$state/failover
# With the token that clients need, for the commands that ready.mjs prints.
authorization=$state/authorization
# What Compose reads beside docker-compose.yml, and how it begins where `up` has made it for more secondaries.
override=docker-compose.override.yml
made_by_up='# Made by `make up`; `make down` removes it.'

. deploy/words.sh
# Runs a command, and shows its output only if it fails.
quietly() {
  output=$(mktemp)
  if "$@" >"$output" 2>&1; then rm "$output"; else cat "$output" >&2; rm "$output"; return 1; fi
}

# How Compose is called; nothing if no engine answers.
compose_command=$(
  docker info >/dev/null 2>&1 || exit 0
  if docker compose version >/dev/null 2>&1; then say docker compose
  elif command -v docker-compose >/dev/null; then say docker-compose; fi
)
has_docker() { [ -n "$compose_command" ]; }
# Ends with a message where there is no Node, or an old one.
need_node() {
  command -v node >/dev/null || fail "$1"
  node deploy/require-node.cjs
}

# --- which cluster ---------------------------------------------------------------------------------

# Compose may have started members without this script.
if has_docker && [ ! -e "$marker" ] && [ -n "$($compose_command -f docker-compose.failover.yml ps -q a 2>/dev/null)" ]; then
  mkdir -p "$state" && : >"$marker"
fi
is_failover() { [ -e "$marker" ]; }
nodes() { if is_failover; then say 'a b c'; else say master s1 s2 $(more_secondaries); fi; }
# Those beside s1 and s2: s3 and so on.
more_secondaries() {
  if is_local; then ls "$state" 2>/dev/null | sed -n 's/^\(s[0-9]*\)\.json$/\1/p'; else compose config --services; fi |
    sed -n '/^s[12]$/d; /^s[0-9]*$/p' | sort -k 1.2n
}
# Readers, where they have names: as local processes. And the front end of streams, if there is one.
others() {
  ls "$state" 2>/dev/null | sed -n 's/^\(reader[0-9]*\)\.json$/\1/p; s/^streams\.json$/streams/p'
  is_local || [ -z "$(compose ps -a -q streams 2>/dev/null)" ] || say streams
}
first() { if is_failover; then say a; else say master; fi; }

require_node() {
  all=$(echo $(nodes) $(others))
  case " $all " in *" ${1:-?} "*) ;; *) fail "no node '${1:-}'; there are: $all" ;; esac
}

# Decides between Docker and local processes.
choose_where() {
  case ${WHERE:=} in '' | docker | local) ;; *) fail "WHERE must be docker or local; got '$WHERE'" ;; esac
  running=
  if runs_locally; then running=local; elif has_docker && runs_in_docker; then running=docker; fi
  where=${running:-$WHERE}
  [ "$where" = "${WHERE:-$where}" ] || fail "the cluster runs already, with WHERE=$running; stop it first: make down"
  if [ -z "$where" ]; then if has_docker; then where=docker; else where=local; fi; fi
  [ "$where" = local ] || has_docker || fail 'no Docker engine answers; start it, or leave out WHERE=docker'
}

# Notes which kind of cluster this is, unless one of the other kind runs.
choose_kind() {
  if [ -n "$FAILOVER" ]; then
    is_failover || [ -z "$running" ] || fail 'a master and its secondaries run here; stop them first: make down'
    refuse_secondaries
    mkdir -p "$state" && : >"$marker"
  else
    ! is_failover || [ -z "$running" ] || fail 'members that elect their master run here; stop them first: make down'
    rm -f "$marker"
  fi
}

# Sets MORE_SECONDARIES to a number. The list of a master that runs stays: fewer could lose what only the others hold.
choose_number() {
  read_env_file MORE_SECONDARIES
  require_number MORE_SECONDARIES
  # An `up` that was interrupted may have left a file.
  [ "$where" = local ] || [ -n "$(compose ps -a -q)" ] || remove_more_secondaries
  there=$(more_secondaries | wc -l)
  if [ -n "$running" ]; then
    [ "${MORE_SECONDARIES:-$there}" -eq "$there" ] ||
      fail "$((there + 2)) secondaries run here; for another number type: make down && make up MORE_SECONDARIES=$MORE_SECONDARIES"
  elif [ "$where" = local ]; then there=0; fi
  export MORE_SECONDARIES="${MORE_SECONDARIES:-$((there))}"
  [ -z "${TLS_DIR:-}" ] || [ "$where" = local ] || [ "$MORE_SECONDARIES" -eq 0 ] ||
    fail 'more secondaries in containers have no TLS: leave out MORE_SECONDARIES or TLS_DIR, or add WHERE=local'
}

# --- settings --------------------------------------------------------------------------------------

# A setting: that of the environment, else of .env, which Compose itself reads where it is.
setting() {
  has_docker || { node deploy/env-file.mjs "$1"; return; }
  resolved=$(say "services: { x: { image: x, command: [\"=\${$1:-}\"] } }" | $compose_command -f - config)
  say "$resolved" | sed -n "s/^ *- *['\"]\{0,1\}=\(.*[^'\"]\)['\"]\{0,1\}$/\1/p"
}

# Puts what this script itself needs of .env into the environment.
read_env_file() {
  for name in "$@"; do
    eval "is_set=\${$name+yes}"
    [ -z "$is_set" ] && grep -qs "$name" .env || continue
    value=$(setting "$name")
    eval "export $name=\$value"
  done
}

make_token() {
  token=$(setting CLUSTER_TOKEN) # An assignment of its own, so that a failure ends the script.
  [ -z "$token" ] || return 0
  [ ! -s .env ] || printf '\n' >>.env
  (umask 077 && printf 'CLUSTER_TOKEN=%s\n' "$(od -An -N24 -tx1 /dev/urandom | tr -d ' \n')" >>.env)
}

# --- local processes -------------------------------------------------------------------------------

local_nodes() { node deploy/local.mjs "$@"; }
was_local() { ls "$state"/*.json >/dev/null 2>&1; }
runs_locally() { was_local && local_nodes runs; }
# From `up` to `down` commands mean the local cluster, also where Docker answers.
is_local() { ! has_docker || runs_locally || { was_local && ! runs_in_docker; }; }

up_locally() {
  need_node 'local processes need Node: install it, or leave out WHERE=local'
  # Where no node runs, the stored settings count no more.
  [ -n "$running" ] || rm -f "$state"/*.json
  make_token
  # Later versions of Node read TypeScript by themselves.
  if [ ! -d node_modules/tsx ] && [ "$(node -p '!!process.features.typescript')" = false ]; then
    say 'Installing the development packages (npm ci).'
    quietly npm ci --no-audit --no-fund
  fi
  # The nodes' pages then name the commands of make. In Docker they name those of Compose, which may have started them.
  STARTED_BY=make local_nodes up
}

# --- Docker ----------------------------------------------------------------------------------------

# The files of the cluster; none for docker-compose.yml, so that an override file of the user counts.
compose_files() {
  if is_failover; then say "-f docker-compose.failover.yml ${TLS_DIR:+-f deploy/tls-failover.yml}"
  elif [ -n "${TLS_DIR:-}" ]; then say '-f docker-compose.yml -f deploy/tls.yml'; fi
}

compose() { $compose_command $(compose_files) "$@"; }

runs_in_docker() { [ -n "$(compose ps -q 2>/dev/null)" ]; }

# Compose names its containers after the folder, so another clone may have the same ones.
require_own_containers() {
  for container in $(compose ps -a -q); do
    folder=$(docker inspect -f '{{index .Config.Labels "com.docker.compose.project.working_dir"}}' "$container")
    [ "$folder" = "$PWD" ] || fail "the cluster of $folder has the same name in Docker.
Stop it there (make down), or give this one another name: export COMPOSE_PROJECT_NAME=another"
  done
}

# The ports that the containers get on this machine.
choose_ports() {
  port=${PORT_BASE:-}
  [ -n "$port" ] || return 0
  for node in $(nodes); do
    name=$(say "$node" | tr '[:lower:]' '[:upper:]')_PORT
    eval "export $name=\${$name:-$port}"
    port=$((port + 1))
  done
  export STREAMS_PORT="${STREAMS_PORT:-$((PORT_BASE + 10))}"
}

# Lets Compose know as many more secondaries as are wanted, also where it is called without this script.
write_more_secondaries() {
  [ "$(more_secondaries | wc -l)" -ne "$MORE_SECONDARIES" ] || return 0
  is_made_by_up || [ ! -e "$override" ] ||
    fail "$override is yours, and stays as it is. Put into it what this prints: deploy/more-secondaries.sh $MORE_SECONDARIES"
  { say "$made_by_up"; deploy/more-secondaries.sh "$MORE_SECONDARIES"; } >"$override"
}
is_made_by_up() { [ "$(head -n 1 "$override" 2>/dev/null)" = "$made_by_up" ]; }
remove_more_secondaries() { ! is_made_by_up || rm "$override"; }

up_in_docker() {
  [ -z "${TLS_DIR:-}" ] || [ "${READERS:-0}" = 0 ] || fail 'readers in containers have no name for a certificate: leave out READERS or TLS_DIR'
  [ -z "${TLS_DIR:-}" ] || [ "$STREAMS" = 0 ] || fail 'streams in a container have no TLS: leave out STREAMS or TLS_DIR, or add WHERE=local'
  require_own_containers
  is_failover || write_more_secondaries
  # Containers that `docker compose up` has made have a token of their own.
  [ -n "$(compose ps -a -q)" ] || make_token
  choose_ports
  say 'Building the image.'
  if ! quietly compose build; then
    # A company's proxy, or no network.
    [ -z "$running$WHERE" ] || exit 1
    need_node 'Docker cannot build the image; the reason is above. Without Docker the nodes need Node: install it, and repeat this.'
    say 'Docker cannot build the image; the reason is above. So Node runs the nodes. If you want Docker alone: WHERE=docker'
    remove_more_secondaries
    up_locally
    return
  fi
  set -- $(nodes)
  say "Starting $# containers."
  if ! quietly compose up -d --no-build; then
    published=$(compose config | sed -n 's/.*published: "\([0-9]*\)"/\1/p')
    [ -n "$running" ] || { quietly compose down && remove_more_secondaries; }
    if command -v node >/dev/null; then node deploy/ports.mjs $published; fi
    exit 1
  fi
  # The nodes have fixed ports in their containers, and look at each other from there: the host needs no tools.
  inside=8080
  scheme=http${TLS_DIR:+s}
  set --
  for node in $(nodes); do
    port=$(compose port "$node" "$inside")
    set -- "$@" "$node=${port##*:}=$scheme://$node:$inside"
    inside=$((inside + 1))
  done
  reader=0
  while [ "$reader" -lt "${READERS:-0}" ]; do
    reader=$((reader + 1))
    port=$(compose port --index "$reader" reader 8083)
    set -- "$@" "reader$reader=${port##*:}"
  done
  if [ "$STREAMS" = 1 ]; then
    port=$(compose port streams 8090)
    set -- "$@" "streams=${port##*:}=http://streams:8090"
  fi
  compose exec -T ${TLS_DIR:+-e "TLS_DIR=$TLS_DIR"} "$(first)" node --input-type=module - "$@" <deploy/ready.mjs ||
    { compose logs --tail=50 >&2; fail 'see the logs above'; }
  keep_authorization
}

keep_authorization() {
  rm -f "$authorization"
  token=$(setting API_TOKEN)
  [ -n "$token" ] || return 0
  mkdir -p "$state"
  (umask 077 && compose exec -T "$(first)" node -p '`authorization: Bearer ${process.env.API_TOKEN}`' >"$authorization")
}

# --- commands --------------------------------------------------------------------------------------

up() {
  for name in "$@"; do
    require_known "$name" FAILOVER MORE_SECONDARIES PORT_BASE READERS STREAMS TLS_DIR WHERE DATA_DIR API_TOKEN
  done
  require_number PORT_BASE
  require_number READERS
  read_yes_or_no FAILOVER
  choose_where
  choose_kind
  is_failover || choose_number
  if [ "$where" = local ]; then up_locally; else up_in_docker; fi
}

down() {
  ! was_local || local_nodes down
  if has_docker; then
    require_own_containers
    compose down --remove-orphans
    remove_more_secondaries
  fi
  rm -f "$marker" "$authorization"
}

# Also removes what the containers of either kind stored on disk.
forget() {
  down
  has_docker || return 0
  # `down` has removed the file that names the volumes of s3 and so on.
  MORE_SECONDARIES=0
  while [ -n "$(docker volume ls -q --filter "label=com.docker.compose.volume=s$((MORE_SECONDARIES + 3))")" ]; do
    MORE_SECONDARIES=$((MORE_SECONDARIES + 1))
  done
  [ -e "$override" ] || write_more_secondaries
  compose down --volumes --remove-orphans --rmi local
  remove_more_secondaries
  mkdir -p "$state" && : >"$marker"
  compose down --volumes --remove-orphans --rmi local
  rm -f "$marker"
}

# The lines of all nodes in one order, so that a message can be followed. Each begins with its time, once an erasure that
# Compose puts before it is gone.
logs() {
  set --
  read_yes_or_no FOLLOW
  if [ -n "$FOLLOW" ]; then set -- -f; fi
  if ! is_local; then set -- compose logs --tail=200 --no-color --no-log-prefix "$@"
  else
    set -- tail -q -n 200 "$@"
    for node in $(nodes) $(others); do set -- "$@" "$state/$node.log"; done
  fi
  if [ -n "$FOLLOW" ]; then "$@"; else "$@" | sed "s/^.\[2K//" | LC_ALL=C sort -s -k1,1; fi
}

ps_() { if is_local; then local_nodes ps; else compose ps; fi; }

until_it_answers='const ask = () => require("net").connect(process.env.PORT).on("connect", () => process.exit()).on("error", () => setTimeout(ask, 50));
ask(); setTimeout(() => process.exit(1), 30000)'

# `compose up` would create a container with the settings of now; `start` starts the stopped one.
start() {
  if is_local; then local_nodes start "$1"; return; fi
  require_own_containers
  # Compose does not start a service of which it wants none.
  [ "$1" != streams ] || STREAMS=1
  if [ -n "$(compose ps -a -q "$1")" ]; then quietly compose start "$1"; else quietly compose up -d --no-deps "$1"; fi
  # What was pasted behind the command is for the shell, not for the container.
  compose exec -T "$1" node -e "$until_it_answers" </dev/null || fail "$1 does not answer: make logs"
  say "started $1"
}

stop() {
  if is_local; then local_nodes stop "$1"; return; fi
  require_own_containers
  quietly compose stop "$1"
  say "stopped $1"
}

has_docker || need_node 'neither a Docker engine nor node is here; install one of them'
read_env_file FAILOVER PORT_BASE READERS STREAMS STREAMS_PORT TLS_DIR WHERE
# Compose wants a number.
read_yes_or_no STREAMS
export STREAMS="${STREAMS:-0}"
case ${1:-} in
  up) shift && up "$@" ;;
  down | forget | logs) "$1" ;;
  token) make_token ;; # for deploy/swarm.sh
  ps) ps_ ;;
  start | stop) require_node "${2:-}" && "$1" "$2" ;;
  *) fail "usage: $0 up | down | forget | logs | ps | start NODE | stop NODE" ;;
esac
