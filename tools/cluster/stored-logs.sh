# Finds logs on disk that a cluster does not use. FAILOVER, DATA_DIR, PORT_BASE and WHERE each select another location, so
# a start with other values serves another log. The caller has sourced words.sh.

# warn_of_unused_log LOCATION COMMAND
warn_of_unused_log() { say "Warning: this cluster does not use the log in $1. To serve that log: $2" >&2; }

# Prints those of the volumes that this engine has, with a log in them. A node that keeps its log in memory has a
# volume too. One container reads them all, because its start takes most of the time.
#   list_volumes_with_log IMAGE VOLUME...
list_volumes_with_log() (
  image=$1
  shift
  names=
  mounts=
  for volume in "$@"; do
    docker volume inspect "$volume" >/dev/null 2>&1 || continue
    names="$names $volume"
    mounts="$mounts --volume $volume:/volumes/$volume:ro"
  done
  [ -z "$names" ] || docker run --rm --pull never --network none $mounts --entrypoint node "$image" -e '
    for (const volume of process.argv.slice(1))
      if (fs.readdirSync(`/volumes/${volume}`).some((name) => /^log[-.]/.test(name))) console.log(volume)' $names 2>/dev/null || true
)

directory_has_log() { ls "$1" 2>/dev/null | grep -q '^log[-.].*ndjson'; }

# Warns of each data directory with a log, except the one in use. RECORD lists the directories of earlier starts.
#   warn_of_unused_directories RECORD USED
warn_of_unused_directories() {
  found=$(list_data_directories "$@" | while read -r directory; do
    # A node expands the tilde itself.
    case $directory in '~/'*) directory=$HOME${directory#?} ;; esac
    ! directory_has_log "$directory" || (cd -- "$directory" >/dev/null && pwd -P)
  done | sort -u)
  [ -n "$found" ] || return 0
  root=$(pwd -P)
  mkdir -p "$(dirname "$1")"
  say "$found" | while read -r directory; do say "${directory#"$root"/}"; done >"$1"
  used=$2
  case $used in '~/'*) used=$HOME${used#?} ;; esac
  while read -r directory; do
    [ "$directory" -ef "$used" ] || warn_of_unused_log "$directory" "make down && $(format_start "$directory")"
  done <"$1"
}

# The directories that may have the log of a cluster's first node. `restore` can also have written DATA_DIR itself, and
# `replicated-log demo` or an earlier version leaves no record.
list_data_directories() {
  cat "$1" 2>/dev/null || true
  for directory in "$2" "${DATA_DIR:-}"; do [ -z "$directory" ] || say "$directory"; done
  for parent in "${DATA_DIR:-data}" data .cluster/data .cluster/data/*; do printf '%s\n' "$parent/master" "$parent/a"; done
}

# The command that serves the log in a node's directory.
format_start() {
  case /$1 in
    */master) say "make up WHERE=local FAILOVER=0 DATA_DIR=$(quote "$(dirname "$1")")" ;;
    */a) say "make up WHERE=local FAILOVER=1 DATA_DIR=$(quote "$(dirname "$1")")" ;;
    *) say "DATA_DIR=$(quote "$1") node src/master.ts" ;;
  esac
}

quote() {
  case $1 in
    *[!A-Za-z0-9_./-]*) say "'$(say "$1" | sed "s/'/'\\\\''/g")'" ;;
    *) say "$1" ;;
  esac
}
