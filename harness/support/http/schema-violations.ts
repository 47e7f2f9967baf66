/**
 * The responses that have violated `openapi.yaml`. They also fail the process at exit, so that a test that
 * expects its requests to fail cannot hide them.
 */
export const schemaViolations: unknown[] = [];
process.on('exit', () => {
  if (schemaViolations.length === 0) return;
  for (const error of schemaViolations) console.error(error);
  process.exitCode = 1;
});
