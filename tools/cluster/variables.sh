# The variables that `make up` accepts on its command line. The caller has sourced words.sh.
# A node's address, name and peers are missing, because `make up` sets them.
known_variables='  the cluster:  FAILOVER MORE_SECONDARIES WITHOUT READERS STREAMS WHERE PORT_BASE TLS_DIR DATA_DIR
                IGNORE_STORED_LOG COMPOSE_FILE COMPOSE_PROJECT_NAME
  tokens:       CLUSTER_TOKEN API_TOKEN APPEND_TOKEN READ_TOKEN TOKENS_DIR TOKENS_FILE ALLOW_ANONYMOUS
  the gateway:  STREAMS_PORT STREAMS_TOKEN STREAMS_READ_TOKEN STREAMS_CORS
  all nodes:    LOG_LEVEL LOG_FORMAT STARTED_BY DEFAULT_W QUORUM_APPEND FSYNC FAULT_INJECTION
                MAX_MESSAGE_BYTES MAX_LOG_BYTES MAX_OVERFLOW_BYTES MAX_WAITING RETAIN_MESSAGES RETAIN_BYTES RETAIN_MS
                HEARTBEAT_INTERVAL_MS HEARTBEAT_TIMEOUT_MS SUSPECTED_AFTER_MISSES UNHEALTHY_AFTER_MISSES
                REPLICATION_TIMEOUT_MS BACKOFF_BASE_MS BACKOFF_MAX_MS RECOVERY_TIMEOUT_MS ELECTION_TIMEOUT_MS
                READER_GONE_MS KEEP_ALIVE_TIMEOUT_MS MASTER_URL REPAIR_URL ADVERTISE_URL TLS_CERT_FILE TLS_KEY_FILE
  one node:     <node>_PORT <node>_FAULT_DELAY_MS <node>_FAULT_ERROR_RATE <node>_FAULT_ERROR_AFTER_APPLY_RATE
                <node>_FAULT_REORDER <node>_FAULT_SEED'

# Fails if the named variable is unknown, because it would be silently ignored.
require_known() {
  case $1 in
    MASTER_URL) listed=$1 ;;
    MASTER_* | S[1-9]*_* | [ABC]_* | READER[1-9]*_*) listed="<node>_${1#*_}" ;;
    # These belong to other targets on the same command line, as in `make up logs FOLLOW=1`.
    FOLLOW | NODE) return 0 ;;
    *) listed=$1 ;;
  esac
  for known in $known_variables; do [ "$known" != "$listed" ] || return 0; done
  fail "make up has no variable $1. Its variables are:
$known_variables
<node> is a node's name in capitals, such as MASTER, S1 or A. Set a variable of another program in the environment."
}
