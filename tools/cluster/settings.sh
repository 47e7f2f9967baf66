# The reader of settings for every script: a variable comes from the environment, which includes the command line of
# make, and then from .env. The caller has sourced words.sh.

# The Compose command; empty if no Docker engine is available.
compose_command=$(
  docker info >/dev/null 2>&1 || exit 0
  if docker compose version >/dev/null 2>&1; then say docker compose
  elif command -v docker-compose >/dev/null; then say docker-compose; fi
)
has_docker() { [ -n "$compose_command" ]; }

# Prints a setting. Uses Compose to parse .env if Docker is available, because the host may have no Node.
setting() {
  has_docker || { node tools/cluster/env-file.mjs "$1"; return; }
  resolved=$(say "services: { x: { image: x, command: [\"=\${$1:-}\"] } }" | $compose_command -f - config)
  say "$resolved" | sed -n "s/^ *- *['\"]\{0,1\}=\(.*[^'\"]\)['\"]\{0,1\}$/\1/p"
}

# Exports the named variables from .env, unless they are already set.
read_env_file() {
  for name in "$@"; do
    eval "is_set=\${$name+yes}"
    [ -z "$is_set" ] && grep -qs "$name" .env || continue
    value=$(setting "$name")
    eval "export $name=\$value"
  done
}

ensure_token() {
  token=$(setting CLUSTER_TOKEN) # A separate assignment, so that `set -e` catches a failure.
  [ -z "$token" ] || return 0
  [ ! -s .env ] || printf '\n' >>.env
  (umask 077 && printf 'CLUSTER_TOKEN=%s\n' "$(od -An -N24 -tx1 /dev/urandom | tr -d ' \n')" >>.env)
}
