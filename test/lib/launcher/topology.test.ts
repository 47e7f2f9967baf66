import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { configureNode, type Topology } from '../../../src/lib/launcher/topology.ts';

const peerUrl = (id: string) => `http://${id}`;
const FIXED: Topology = {
  hasElections: false,
  members: ['master', 's1', 's2'],
  directory: null,
  peerUrl,
};
const ELECTED: Topology = { hasElections: true, members: ['a', 'b'], directory: '/data', peerUrl };

describe('configureNode', () => {
  it('lists the secondaries only for a fixed master', () => {
    assert.deepEqual(configureNode(FIXED, 'master', 80), {
      entry: 'master',
      environment: { NODE_ID: 'master', PORT: '80', SECONDARIES: 's1=http://s1,s2=http://s2' },
    });
    assert.deepEqual(configureNode(FIXED, 's1', 81), {
      entry: 'secondary',
      environment: { NODE_ID: 's1', PORT: '81' },
    });
  });

  it('gives each member the member list and its own directory', () => {
    const MEMBERS = 'a=http://a,b=http://b';
    assert.deepEqual(configureNode(ELECTED, 'b', 81), {
      entry: 'master',
      environment: { NODE_ID: 'b', PORT: '81', DATA_DIR: '/data/b', MEMBERS },
    });
  });

  it('lets any other node join at the first member', () => {
    const { JOIN, ADVERTISE_URL } = configureNode(ELECTED, 'r', 82).environment;
    assert.deepEqual([JOIN, ADVERTISE_URL], ['http://a', 'http://r']);
  });
});
