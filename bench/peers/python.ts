/** Finds the Python interpreter that runs both our client and Celery, and its packages. */
import { spawnSync } from 'node:child_process';
import { settings } from '../settings.ts';

/** Undefined if the interpreter is missing. */
export function findPythonVersion(path = settings.path): string | undefined {
  return runPython('import platform; print(platform.python_version())', path);
}

/** The versions of Celery and of what it runs on; undefined if anything but hiredis is missing. */
export function findCelery(path = settings.path): Record<string, string> | undefined {
  const python = findPythonVersion(path);
  const [celery, redis, hiredis] = ['celery', 'redis', 'hiredis'].map((name) =>
    runPython(`import ${name}; print(${name}.__version__)`, path),
  );
  if (!python || !celery || !redis) return undefined;
  return { python, celery, 'redis-py': redis, ...(hiredis && { hiredis }) };
}

function runPython(code: string, path: string): string | undefined {
  const options = { encoding: 'utf8', env: { PATH: path } } as const;
  const { status, stdout } = spawnSync(settings.python, ['-c', code], options);
  return status === 0 ? stdout.trim() : undefined;
}
