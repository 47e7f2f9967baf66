/** How the gate installs system packages. Shell functions replace the system's commands. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';

const SCRIPT = `
  set -euo pipefail
  . .ci/tools.sh
  PATH=/nonexistent
  exec 3>&1
  id() { echo "$USER_ID"; }
  env() { shift; "$@"; }
  sudo() { [ "$SUDO" = yes ] && [ "$1" = -kn ] && shift && USER_ID=0 "$@"; }
  apt-get() {
    case $* in
      *unknown*) return 100 ;;
      --version | *--simulate*) ;;
      update*) [ "$USER_ID" = 0 ] ;;
      *) [ "$USER_ID" = 0 ] && echo "installed \${*: -1}" >&3 ;;
    esac
  }
  install_debian $TOOLS`;

describe('install_debian', () => {
  for (const [behaviour, USER_ID, SUDO, TOOLS, expected] of [
    ['installs as root', '0', 'no', 'jq:jq', /^installed jq\n$/],
    ['installs through passwordless sudo', '1000', 'yes', 'jq:jq', /^installed jq\n$/],
    [
      'lists the missing packages without sudo',
      '1000',
      'no',
      'jq:jq',
      /^Not installed.*: jq\..*\n$/,
    ],
    [
      'omits a package that apt-get lacks',
      '0',
      'no',
      'x:unknown jq:jq',
      /cannot install unknown.*\ninstalled jq\n$/,
    ],
  ] as const) {
    it(behaviour, () => {
      const env = { PATH: process.env.PATH, USER_ID, SUDO, TOOLS };
      assert.match(
        execFileSync('bash', ['--norc', '-c', SCRIPT], { encoding: 'utf8', env }),
        expected,
      );
    });
  }
});
