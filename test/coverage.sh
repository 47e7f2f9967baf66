#!/bin/sh
# Runs every test, or those that are given, under c8, and enforces coverage: every line and branch of the core, 95 % elsewhere.
# Those of releases run last, for they take all processors; so do exhaustive searches, which coverage would slow down.
set -eu
node test/support/require-node.cjs
# What runs is compiled; c8 reports on the sources of it.
compiled='node_modules/.cache/compiled/src/**'
set -f # the pattern is for c8, not for the shell
npx c8 --exclude-node-modules=false --include "$compiled" --reporter text --reporter html --reporter json-summary \
  npm test --silent -- "${@:---all}"
[ $# -eq 0 ] || exit 0
node test/coverage-check.mjs
set +f
npm test --silent -- test/simulator/exhaustive.test.ts test/simulator/elections/small/*.test.ts test/releases/*.test.ts
