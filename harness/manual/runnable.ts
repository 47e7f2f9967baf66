/** Which examples of the manual a test can run. */
import type { Example } from './examples.ts';

/** Examples of the current manual or the baseline's that a test cannot run, each with the reason. */
const NOT_RUNNABLE: readonly [RegExp, string][] = [
  [
    /\b(?:docker|kubectl|make (?:image|swarm))\b/,
    'it needs a container engine; `make swarm-check` covers it',
  ],
  [/^node examples\/[\w-]+\.ts/, 'e2e/manual/examples.release.ts runs them'],
  [
    /^(?:cp -R|node) node_modules\//,
    'e2e/package/examples.release.ts runs it in an installed package',
  ],
  [/^npm run documents$/, 'e2e/outbox/sql-example.release.ts runs it in an installed package'],
  [
    /install .*\.tgz\b|^npx -p /,
    'it needs a registry; e2e/package/package.slow.ts installs the package',
  ],
  [
    /^npm install git\+file:/,
    'it needs a registry; e2e/package/git-address.release.ts installs from a git URL',
  ],
  [
    /^make (?:acceptance|bench|bun|chaos|failover-check|fuzz|kubernetes-check|lint|membership-check|model|mutants|platforms|release-check|simulate|soak|streams-check|systemd-check|test|worlds)|^npm test|--test /,
    'it is a test itself',
  ],
  [/^pip install /, 'e2e/python/package.slow.ts installs the Python package'],
  [/^import (?:django|pytest)$/m, 'e2e/python/production.slow.ts runs it'],
  [/^from opentelemetry /m, 'e2e/python/tracing.slow.ts runs it'],
  [/^prom/, 'e2e/monitoring/rules.release.ts runs it where Prometheus is installed'],
  [/\/\/(?!127\.0\.0\.1|localhost)\w|(?<![\d.])(?!127\.)(?:\d+\.){3}\d/, 'it names other machines'],
  [
    /^sudo |^replicated-log append World\nreplicated-log read$|^systemctl |\/(?:etc|var\/lib|mnt\/backup)\/replicated-log|\/etc\/systemd/,
    'it needs systemd; e2e/systemd/check.ts covers it',
  ],
  [
    /\b(?:secret\.txt|edits\.ndjson)\b|\(SEQ \+ 1\)|\{DATA_DIR:\?\}|^replicated-log restore clean /,
    'it needs a log with a secret; e2e/manual/remove-a-secret.slow.ts and .release.ts run it',
  ],
  [/acceptLoss/, 'it needs two lost disks; e2e/elections/disks.slow.ts covers it'],
  [/make logs \| .*seq=[789]/, 'it shows the log of one particular run, with timestamps'],
  [/^(?:[-{]|id: )/, 'it is not a command'],
];

export function isRunnable({ text }: Example): boolean {
  return !NOT_RUNNABLE.some(([pattern]) => pattern.test(text));
}
