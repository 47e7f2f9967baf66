#!/bin/sh
# Builds dist/. A wrapper for scripts that call this path; see build.mjs.
exec node "$(dirname "$0")/build.mjs"
