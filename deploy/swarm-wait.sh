# The waits of swarm.sh, each with progress and a time limit.

progress_seconds=5
# A task can fail once or twice on a network or a port that is not available yet.
task_failures_max=3
# A job ends by itself this long after its wait has failed, because removing its service does not stop it.
job_margin_seconds=30

# Runs caught-up.mjs as a job on the stack's network, the only place from which the nodes are reachable on every swarm.
#   wait_until_caught_up SERVICES OPTION...   the options are those of the job
wait_until_caught_up() {
  run_job replicated-job caught-up.mjs "$@" --network "${stack}_nodes" --env "REPLICATED_LOG_NODES=$urls"
}

# Checks every machine, also those without a node: a node that moves there would accept the tokens of an old copy.
wait_until_tokens_copied() {
  [ -n "$tokens_version" ] || return 0
  say "Waiting for all machines to have version $tokens_version of tokens.json."
  run_job global-job tokens-copied.mjs '' --env "TOKENS_VERSION=$tokens_version" --env 'MACHINE={{.Node.Hostname}}' \
    --mount "type=bind,source=$(cd "$TOKENS_DIR" && pwd),target=/tokens,readonly"
}

wait_until_tokens_loaded() {
  [ -n "$tokens_version" ] || return 0
  say "Waiting for all nodes to use version $tokens_version of tokens.json."
  wait_until_caught_up '' --env "READER_URLS=$(list_reader_urls)" --env "TOKENS_VERSION=$tokens_version"
}

#   run_job MODE SCRIPT SERVICES OPTION...
run_job() {
  mode=$1 script=$2 watched=$3
  shift 3
  remove_job
  job_output=$(mktemp)
  # The command returns when the job has succeeded, and never if the job cannot start.
  docker service create --quiet --name "${stack}_ready" --mode "$mode" \
    --restart-delay 1s --no-healthcheck --no-resolve-image --with-registry-auth \
    --env "WAIT_SECONDS=$((SWARM_WAIT_SECONDS + job_margin_seconds))" \
    "$@" "$image" --input-type=module -e "$(cat "tools/cluster/$script")" >"$job_output" 2>&1 &
  job=$!
  wait_for "ready $watched" has_job_ended
  status=0
  wait "$job" || status=$?
  job=
  [ "$status" = 0 ] || fail_rollout "the job that checks the nodes has failed: $(cat "$job_output")"
  remove_job
}

has_job_ended() {
  kill -0 "$job" 2>/dev/null || return 0
  reason=$(docker service logs --raw --tail 1 "${stack}_ready" 2>/dev/null | tail -n 1)
  : "${reason:=the job that checks the nodes is starting}"
  return 1
}

remove_job() {
  [ -z "${job:-}" ] || kill "$job" 2>/dev/null || true
  [ -z "${job_output:-}" ] || rm -f "$job_output"
  docker service rm "${stack}_ready" >/dev/null 2>&1 || return 0
  # Docker keeps the container of a job, and with it the image. A running one also prevents the network's removal.
  for container in $(docker ps --all --quiet --filter "label=com.docker.swarm.service.name=${stack}_ready"); do
    docker rm --force "$container" >/dev/null 2>&1 || true
  done
}

# Repeats a check until it succeeds, and prints the `reason` that it sets. Fails at the time limit, or as soon as one of
# the services has failed to start several times.
#   wait_for SERVICES CHECK...   SERVICES are names without the stack's prefix, separated by spaces
wait_for() {
  services=$1
  shift
  began_at=$(date +%s)
  reported_at=$began_at
  earlier_failures=$(list_failed_tasks | cut -d ' ' -f 1)
  until "$@"; do
    require_tasks_to_start
    now=$(date +%s)
    [ $((now - began_at)) -lt "$SWARM_WAIT_SECONDS" ] ||
      fail_rollout "after $SWARM_WAIT_SECONDS s, $reason. To wait longer, raise SWARM_WAIT_SECONDS"
    if [ $((now - reported_at)) -ge "$progress_seconds" ]; then
      say "Not ready yet: $reason." >&2
      reported_at=$now
    fi
    sleep 0.5
  done
}

# Prints the id, the name and the error of each failed task of `services`, the newest of a name first.
list_failed_tasks() {
  docker service ps --no-trunc --format '{{.CurrentState}}|{{.ID}} {{.Name}} {{.Error}}' \
    $(for listed in $services; do say "${stack}_$listed"; done) 2>/dev/null | grep -E '^(Failed|Rejected)' | cut -d '|' -f 2-
}

require_tasks_to_start() {
  failure=$(list_failed_tasks | grep -vF "${earlier_failures:-no earlier task}" |
    awk -v most="$task_failures_max" '++count[$2] == most { sub(/^[^ ]* /, ""); print; exit }')
  [ -n "$failure" ] || return 0
  task=${failure%% *}
  docker service logs --raw --tail 5 "${task%.*}" >&2 2>/dev/null || true
  [ "${task%.*}" != "${stack}_ready" ] || fail_rollout "the image $image does not start: ${failure#* }"
  fail_rollout "${task%.*} does not start: ${failure#* }"
}

fail_rollout() {
  fail "$1.
The rollout has stopped here. See docker stack ps --no-trunc $stack, correct the cause, and run make swarm again."
}
