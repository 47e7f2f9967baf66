#!/bin/sh
# More secondaries for docker-compose.yml: s3 on port 8083, s4 on 8084 and so on. They count for `w` as s1 and s2 do, whose
# text there is theirs, too. `make up MORE_SECONDARIES=2` calls this; with Compose alone:
#   deploy/more-secondaries.sh 2 >docker-compose.override.yml
#   docker compose up
set -eu
cd "$(dirname "$0")/.."
case ${1:-} in '' | *[!0-9]*) echo "usage: $0 NUMBER" >&2; exit 1 ;; esac

value_of() { sed -n "s/^ *$1: //p" docker-compose.yml; }
numbers=$(at=3; while [ "$at" -le $(($1 + 2)) ]; do echo "$at"; at=$((at + 1)); done)
secondaries=$(value_of SECONDARIES)
nodes=$(value_of REPLICATED_LOG_NODES)
for at in $numbers; do
  url=http://s$at:$((8080 + at))
  secondaries="$secondaries,s$at=$url"
  nodes="$nodes,$url"
done

# What the services refer to.
sed -n '/^x-/,/^services:/p' docker-compose.yml | sed "s|^\( *REPLICATED_LOG_NODES: \).*|\1$nodes|"
echo "  master: { environment: { SECONDARIES: \"$secondaries\", REPLICATED_LOG_NODES: \"$nodes\" } }"
for name in s1 s2 reader streams; do echo "  $name: { environment: { REPLICATED_LOG_NODES: \"$nodes\" } }"; done
echo
for at in $numbers; do
  sed -n '/^services:/,/^volumes:/{ /^  s2:/,/^$/p; }' docker-compose.yml |
    sed "s/s2/s$at/g; s/S2_/S${at}_/g; s/8082/$((8080 + at))/g"
done
printf 'volumes:\n  cluster:\n'
for at in $numbers; do echo "  s$at:"; done
