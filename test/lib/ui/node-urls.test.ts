/** How the web UI maps cluster-internal URLs to URLs that the browser can reach. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openPage } from '../../../harness/ui/page.ts';

describe('the browser URL of another node', () => {
  /** The web UI is open at `here`, served by a node that listens on `port`. */
  const table: [what: string, here: string, port: number, other: string, expected: string][] = [
    ['is unchanged on a remote host', '10.0.0.1:8080', 8080, '10.0.0.2:8080', '10.0.0.2:8080'],
    ['is unchanged if both nodes are on localhost', 'localhost:1', 1, '127.0.0.1:2', '127.0.0.1:2'],
    ['uses the published port of a container', '127.0.0.1:8080', 8080, 'b:8081', '127.0.0.1:8081'],
    [
      'applies the port offset of the serving node',
      'localhost:9082',
      8082,
      'a:8080',
      'localhost:9080',
    ],
    ['is unchanged if all nodes use the same port', '127.0.0.1:8080', 8080, 'b:8080', 'b:8080'],
    ['is unchanged if the serving port is unknown', '127.0.0.1:8080', 0, 'b:81', 'b:81'],
  ];
  for (const [what, here, port, other, expected] of table) {
    it(what, async () => {
      const load = openPage({ port: String(port) }, { location: new URL(`http://${here}`) });
      const { toBrowserUrl } = await load('data/setup.js');
      assert.equal(toBrowserUrl(`http://${other}`), `http://${expected}`);
    });
  }
});
