#!/bin/sh
# Runs tests under c8, and reports the coverage.
#   coverage.sh          all tests, in depth; requires every line and branch of the core, and 95 % elsewhere
#   coverage.sh --core   the core's unit tests; requires every line and branch of the core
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
    measure "{$(node -p "require('./harness/support/imports.ts').listCoreSources().join()")}" \
      node --test --test-concurrency="$(node -p 'os.availableParallelism()')" --test-timeout=1200000 \
      --test-reporter=dot --test-reporter-destination=stdout --test-reporter=tap --test-reporter-destination=coverage/core.tap \
      $(node -p "require('./harness/runner/selection.ts').selectFiles('--core').join(' ')")
    # The totals, as `npm test` prints them.
    awk '/^# / { n[$2] = $3 } END { printf "%d passed, %d failed, %d skipped\n", n["pass"], n["fail"], n["skipped"] }' coverage/core.tap
    node harness/runner/coverage-check.mjs --core
    ;;
  *) measure 'src/**' npm test --silent -- "$@" ;;
esac
