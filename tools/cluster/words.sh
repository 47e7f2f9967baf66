# Shared shell helpers for printing messages and validating settings.
say() { printf '%s\n' "$*"; }
fail() { say "$*" >&2; exit 1; }

# Normalizes the named boolean variable to 1 or empty.
read_yes_or_no() {
  eval "value=\${$1:-}"
  case $(say "$value" | tr '[:upper:]' '[:lower:]') in
    1 | true | yes | y | on) eval "$1=1" ;;
    '' | 0 | false | no | n | off) eval "$1=" ;;
    *) fail "$1 must be 1 (or yes, true, on) or 0 (or no, false, off); got '$value'" ;;
  esac
}

# A failover cluster has no fixed secondaries, so MORE_SECONDARIES would be silently ignored.
reject_more_secondaries() {
  [ "${MORE_SECONDARIES:-0}" = 0 ] || fail 'FAILOVER=1 starts three members and no secondaries: omit MORE_SECONDARIES.
To add members, see docs/operate/deployment.md'
}

require_number() {
  eval "value=\${$1:-0}"
  case $value in *[!0-9]*) fail "$1 must be a number; got '$value'" ;; esac
}
