#!/bin/sh
# Runs tests under c8, and reports the coverage.
#   coverage.sh          all tests, in depth; requires every line and branch of the core, and 95 % elsewhere
#   coverage.sh --core   the core's unit tests; requires every line and branch of the core
#   coverage.sh FILE...  requires nothing
set -eu
node test/support/require-node.cjs
set -f # the patterns are for c8, not for the shell

# measure PATTERN ARGUMENT...: the tests run compiled files, and c8 maps them back to their sources.
measure() {
  pattern=$1
  shift
  npx c8 --exclude-node-modules=false --include "node_modules/.cache/compiled/$pattern" \
    --skip-full --reporter text --reporter html --reporter json-summary npm test --silent -- "$@"
}

case "${1:-}" in
  '')
    export TEST_ALL=1
    measure 'src/**' --counted
    node test/runner/coverage-check.mjs
    for part in --uncounted --simulations --releases --docker --soak; do npm test --silent -- "$part"; done
    ;;
  --core)
    measure 'src/lib/{core/**,consumers/**,replication/backup-rules.js}' --core
    node test/runner/coverage-check.mjs --core
    ;;
  *) measure 'src/**' "$@" ;;
esac
