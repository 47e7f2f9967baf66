#!/bin/sh
# Runs tests under c8, and reports the coverage.
#   coverage.sh          all tests, in depth; requires every line and branch of the core, and 95 % elsewhere
#   coverage.sh --core   the core's unit tests, whole; requires every line and branch of the core
#   coverage.sh FILE...  requires nothing
set -eu

# measure PATTERN COMMAND...: V8 does not count the branches of functions from the compile cache.
measure() {
  pattern=$1
  shift
  NODE_COMPILE_CACHE= npx c8 --include "$pattern" --skip-full --reporter text --reporter html --reporter json-summary "$@"
}

case "${1:-}" in
  '')
    export TEST_ALL=1
    measure 'src/**' npm test --silent -- --counted
    node harness/runner/coverage-check.mjs
    for part in --uncounted --simulations --docker --soak; do npm test --silent -- "$part"; done
    ;;
  --core)
    export TEST_WHOLE=1
    measure "{$(node -p "require('./harness/support/imports.ts').listCoreSources().join()")}" npm test --silent -- --core
    node harness/runner/coverage-check.mjs --core
    ;;
  *) measure 'src/**' npm test --silent -- "$@" ;;
esac
