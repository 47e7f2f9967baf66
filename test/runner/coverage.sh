#!/bin/sh
# Runs all tests, or the given files, under c8. A full run enforces coverage: every line and branch
# of the core, 95 % elsewhere. SKIP_SIMULATIONS=1 leaves `npm test -- --simulations` to the caller.
set -eu
node test/support/require-node.cjs
# The tests run compiled files; c8 maps them back to their sources.
compiled='node_modules/.cache/compiled/src/**'
set -f # the pattern is for c8, not for the shell
npx c8 --exclude-node-modules=false --include "$compiled" --reporter text --reporter html --reporter json-summary \
  npm test --silent -- "${@:---counted}"
[ $# -eq 0 ] || exit 0
node test/runner/coverage-check.mjs
npm test --silent -- --uncounted
[ -n "${SKIP_SIMULATIONS:-}" ] || npm test --silent -- --simulations
