#!/bin/sh
# Prints a Compose override that adds secondaries to docker-compose.yml: s3 on port 8083, s4 on 8084 and so on. Each is
# a copy of the s2 service, and counts for `w`. `make up MORE_SECONDARIES=2` calls this script. Without make:
#   deploy/more-secondaries.sh 2 >docker-compose.override.yml
#   docker compose up
set -eu
cd "$(dirname "$0")/.."
case ${1:-} in '' | *[!0-9]*) echo "usage: $0 NUMBER" >&2; exit 1 ;; esac

value_of() { sed -n "s/^ *$1: //p" docker-compose.yml; }
numbers=$(n=3; while [ "$n" -le $(($1 + 2)) ]; do echo "$n"; n=$((n + 1)); done)
secondaries=$(value_of SECONDARIES)
nodes=$(value_of REPLICATED_LOG_NODES)
for n in $numbers; do
  url=http://s$n:$((8080 + n))
  secondaries="$secondaries,s$n=$url"
  nodes="$nodes,$url"
done

# Copy the YAML anchors that the services refer to.
sed -n '/^x-/,/^services:/p' docker-compose.yml | sed "s|^\( *REPLICATED_LOG_NODES: \).*|\1$nodes|"
echo "  master: { environment: { SECONDARIES: \"$secondaries\", REPLICATED_LOG_NODES: \"$nodes\" } }"
for name in s1 s2 reader streams; do echo "  $name: { environment: { REPLICATED_LOG_NODES: \"$nodes\" } }"; done
echo
for n in $numbers; do
  sed -n '/^services:/,/^volumes:/{ /^  s2:/,/^$/p; }' docker-compose.yml |
    sed "s/s2/s$n/g; s/S2_/S${n}_/g; s/8082/$((8080 + n))/g"
done
printf 'volumes:\n  cluster:\n  no-tokens:\n'
for n in $numbers; do echo "  s$n:"; done
