#!/bin/sh
# Builds dist/. A wrapper for scripts that call this path.
exec node "$(dirname "$0")/../../tools/package/build.mjs"
