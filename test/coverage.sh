#!/bin/sh
# Runs every test, or those that are given, under c8, and enforces coverage: every line and branch of the core, 95 % elsewhere.
set -eu
node test/support/require-node.cjs
# What runs is compiled; c8 reports on the sources of it.
compiled='node_modules/.cache/compiled/src/**'
set -f # the pattern is for c8, not for the shell
npx c8 --exclude-node-modules=false --include "$compiled" --reporter text --reporter html --reporter json-summary \
  npm test --silent -- "${@:---counted}"
[ $# -eq 0 ] || exit 0
node test/coverage-check.mjs
npm test --silent -- --uncounted
