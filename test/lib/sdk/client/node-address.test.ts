/** Addresses of nodes that are no strings, or contain a comma. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ReplicatedLogClient } from '../../../../src/client.ts';

const parseNodes = (...nodes: string[]) => new ReplicatedLogClient({ nodes }).nodes;

describe('the address of a node', () => {
  it('is not a comma-separated list, unless the client has another node to work with', () => {
    assert.throws(() => parseNodes('8080,8081'), /^TypeError: each node must be its own item/);
    assert.equal(parseNodes('8080', '8081,8082').length, 2);
  });

  it('is a string, even if it is only a port', () => {
    assert.throws(() => parseNodes(8080 as never), /^TypeError: a node must be a string such as/);
  });

  it('may have a comma in its path', () => {
    assert.deepEqual(parseNodes('127.0.0.1:8080/a,b'), ['http://127.0.0.1:8080/a,b']);
  });
});
