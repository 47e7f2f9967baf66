#!/bin/sh
# Builds the image IMAGE (default: replicated-log). Its labels record the version in package.json, the commit (with
# `-dirty` if there are uncommitted changes), and the repository URL if it uses https. IMAGE comes from the environment,
# then from .env.
set -eu
cd "$(dirname "$0")/.."
if [ -e .env ]; then
  . tools/cluster/words.sh
  . tools/cluster/settings.sh
  require_valid_env_file
  read_env_file IMAGE
fi
image=${IMAGE:-replicated-log}

label() { [ -z "$2" ] || echo "--label=org.opencontainers.image.$1=$2"; }

version=$(sed -n 's/^  "version": "\(.*\)",$/\1/p' package.json)
revision=$(git describe --always --abbrev=40 --exclude='*' --dirty 2>/dev/null || true)
# Strip any credentials from the URL.
source=$(git remote get-url origin 2>/dev/null | sed -n 's#^https://\([^/]*@\)\{0,1\}#https://#p')
# A swarm task gets its DNS record only once it is healthy, so check every second during startup. Docker before 25 (API
# 1.44) fails to build with this option.
case $(docker version --format '{{.Server.APIVersion}}') in
  1.4[4-9] | 1.[5-9][0-9]) option='--start-interval=1s ' ;;
  *) option= ;;
esac
# Use a temporary file: `docker build` leaves behind its copy of a Dockerfile read from stdin.
dockerfile=$(mktemp)
trap 'rm "$dockerfile"' EXIT
sed "s/^HEALTHCHECK /&$option/" Dockerfile >"$dockerfile"
docker build --quiet --file "$dockerfile" --tag "$image" \
  $(label version "$version"; label revision "$revision"; label source "$source") . >/dev/null
echo "Built the image $image, version $version."
