/** A machine of docs/operate/production.md: a Docker container that boots systemd, on a network without outside access. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { packedTarball } from '../../harness/deploy/tarball.ts';
import { textOf } from '../../harness/manual/pages.ts';
import { findBlock } from '../../harness/manual/production-machine.ts';
import type { Ended } from '../../harness/support/command.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** The name of the image, which stays as a cache for the next run. */
const IMAGE = 'replicated-log-systemd-check';
/** The name of this run's network, and the label of its containers. */
const RUN = `${IMAGE}-${randomBytes(4).toString('hex')}`;
const COMMAND_MS_MAX = 300_000;
/** systemd mounts file systems for each service. Without `--privileged`, it sees no device of the host. */
const RUN_OPTIONS = [
  ...['--cap-add=SYS_ADMIN', '--security-opt=apparmor=unconfined', '--security-opt=label=disable'],
  ...['--cgroupns=private', '--tmpfs=/run', '--tmpfs=/run/lock'],
];
export const ENV_FILE = '/etc/replicated-log.env';

async function runDocker(args: readonly string[], input = ''): Promise<Ended> {
  const child = spawn('docker', args, { timeout: COMMAND_MS_MAX });
  child.stdin.on('error', () => {}).end(input);
  const [output, errors, [code, signal]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'close'),
  ]);
  return { code, signal, output, errors };
}

async function docker(args: readonly string[], input = ''): Promise<string> {
  const { code, output, errors } = await runDocker(args, input);
  assert.equal(code, 0, `docker ${args.join(' ')}\n${output}${errors}`);
  return output;
}

/** Why this machine cannot run the containers; false if it can. */
export function findObstacle(): string | false {
  const format = '{{.OSType}} {{.SecurityOptions}}';
  const { status, stdout } = spawnSync('docker', ['info', '-f', format], { encoding: 'utf8' });
  if (status !== 0 || !stdout.startsWith('linux ')) return 'it needs a Docker engine for Linux';
  return /rootless|userns/.test(stdout) && 'it needs a Docker engine without user namespaces';
}

/** Builds the image, and creates a network that is removed when the process ends. */
export async function prepareDocker(): Promise<void> {
  await docker(['build', '--quiet', '--tag', IMAGE, '-'], textOf('e2e/systemd/Dockerfile'));
  process.once('exit', () => {
    removeContainers();
    spawnSync('docker', ['network', 'rm', RUN]);
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1));
  await docker(['network', 'create', '--internal', RUN]);
}

export function removeContainers(): void {
  const list = ['ps', '--all', '--quiet', '--filter', `label=${RUN}`];
  const ids = spawnSync('docker', list, { encoding: 'utf8' }).stdout.match(/\w+/g);
  if (ids !== null) spawnSync('docker', ['rm', '--force', ...ids]);
}

export class Container {
  readonly #id: string;
  /** The addresses that replace 10.0.0.1 and so on, which may be in use on the host's network. */
  readonly #addresses: readonly string[];

  /** Boots the next machine of a site, installs the tarball, and adds its address to `addresses`. */
  static async boot(addresses: string[] = []): Promise<Container> {
    const options = [...RUN_OPTIONS, `--network=${RUN}`, `--label=${RUN}`];
    const id = (await docker(['run', '--detach', ...options, IMAGE])).trim();
    const container = new Container(id, addresses);
    await container.#waitForBoot();
    addresses.push((await container.run('hostname -I')).split(' ')[0] as string);
    await docker(['cp', await packedTarball(), `${id}:/root/replicated-log-1.tgz`]);
    await container.run(`export npm_config_offline=true\n${findBlock('npm install')}`);
    return container;
  }

  private constructor(id: string, addresses: readonly string[]) {
    this.#id = id;
    this.#addresses = addresses;
  }

  /** Runs shell commands as root, up to the first that fails. */
  attempt(commands: string): Promise<Ended> {
    return runDocker(this.#execArgs(commands));
  }

  /** As `attempt`, but asserts exit code 0, and returns stdout. */
  run(commands: string): Promise<string> {
    return docker(this.#execArgs(commands));
  }

  /** Runs `replicated-log` with the machine's settings. */
  call(args: string): Promise<string> {
    return this.run(`set -a; . ${ENV_FILE}; replicated-log ${args}`);
  }

  async write(path: string, content: string): Promise<void> {
    await docker(this.#execArgs(`cat >${path}`), `${this.#localize(content)}\n`);
  }

  /** Adds or replaces lines of the env file. */
  async set(lines: string): Promise<void> {
    const all = `${await this.run(`cat ${ENV_FILE}`)}\n${lines}`.split('\n');
    const byName = new Map(all.map((line) => [line.split('=')[0], line]));
    await this.write(ENV_FILE, [...byName.values()].join('\n'));
  }

  /** Mounts what looks like a new ext4 disk. It is a bind mount, because loop devices belong to the host. */
  async mountDisk(path: string): Promise<void> {
    await this.run(`disk=$(mktemp -d /srv/disk.XXXXXX)
      chmod 755 $disk; mkdir -m 700 $disk/lost+found; mkdir -p ${path}
      echo "$disk ${path} none bind,nofail" >>/etc/fstab
      systemctl daemon-reload; mount ${path}`);
  }

  async copyTo(other: Container, path: string): Promise<void> {
    const archive = await this.run(`tar -c ${path} | base64`);
    await docker(other.#execArgs('base64 -d | tar -x -C /'), archive);
  }

  async reboot(): Promise<void> {
    await docker(['restart', '--time=60', this.#id]);
    await this.#waitForBoot();
  }

  /** Repeats the page's `health` until it prints the pattern, and returns that output. */
  async waitForHealth(pattern = /^ok: appends are possible/m): Promise<string> {
    let output = '';
    return waitFor(`health to print ${pattern}`, async () => {
      ({ output } = await this.attempt(findBlock('replicated-log health')));
      return pattern.test(output) && output;
    }).catch(async (error) => {
      assert.fail(`${error}\n${output}${await this.run('journalctl -u replicated-log -n 30')}`);
    });
  }

  async #waitForBoot(): Promise<void> {
    await waitFor('systemd to boot', async () => {
      const { output } = await this.attempt('systemctl is-system-running');
      return /^(?:running|degraded)$/m.test(output);
    }).catch(async (error) => {
      const { output, errors } = await runDocker(['logs', this.#id]);
      assert.fail(`${error}\n${output}${errors}`);
    });
  }

  #execArgs(commands: string): string[] {
    return ['exec', '-i', '--workdir=/root', this.#id, 'sh', '-ec', this.#localize(commands)];
  }

  #localize(content: string): string {
    return content.replaceAll(
      /10\.0\.0\.(\d):/g,
      (_, n) => `${this.#addresses[Number(n) - 1] ?? assert.fail(`machine ${n} has not booted`)}:`,
    );
  }
}
