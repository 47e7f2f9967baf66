/** How the web UI maps cluster-internal URLs to URLs that the browser can reach. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openPage } from './page.ts';

describe('the address of another node', () => {
  /** The web UI is open at `here`, served by a node that listens on `port`. */
  const table: [what: string, here: string, port: number, other: string, wanted: string][] = [
    ['is its own', '10.0.0.1:8080', 8080, '10.0.0.2:8080', '10.0.0.2:8080'],
    ['is its own on one machine', 'localhost:1', 1, '127.0.0.1:2', '127.0.0.1:2'],
    ['is the published port of a container', '127.0.0.1:8080', 8080, 'b:8081', '127.0.0.1:8081'],
    ['is moved like this one', 'localhost:9082', 8082, 'a:8080', 'localhost:9080'],
    ['is its own where all have one port', '127.0.0.1:8080', 8080, 'b:8080', 'b:8080'],
    ['is its own where this port is not known', '127.0.0.1:8080', 0, 'b:81', 'b:81'],
  ];
  for (const [what, here, port, other, wanted] of table) {
    it(what, async () => {
      const load = openPage({ port: String(port) }, { location: new URL(`http://${here}`) });
      const { addressHere } = await load('data/setup.js');
      assert.equal(addressHere(`http://${other}`), `http://${wanted}`);
    });
  }
});
