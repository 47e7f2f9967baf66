import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Dice, preparing, seeds } from '../../../../harness/server/support.ts';
import {
  bytes,
  each,
  formatValue,
  itRejects,
  json,
} from '../../../../harness/server/wire/rejection-tables.ts';
import { PEER_NAME_LENGTH_MAX } from '../../../../src/lib/protocol/limits.ts';
import { EPOCH_MAX } from '../../../../src/lib/server/core/ballot.ts';
import type { HeartbeatRequest } from '../../../../src/lib/server/core/rpc.ts';
import {
  heartbeatHeaders,
  heartbeatJson,
  parseHeartbeat,
  parseHeartbeatRequest,
} from '../../../../src/lib/server/wire/heartbeat.ts';

const PREPARE = { logId: 'L', epoch: 3, writer: 'W' };
const HEADERS = { 'log-id': 'L', 'log-epoch': '3', 'log-writer': 'W' };
const SENDER = { sender: { id: 'a', bootId: 'A', members: 'digest' }, isCandidate: false };
const SENDER_HEADERS = { 'member-id': 'a', 'member-boot-id': 'A', 'log-members': 'digest' };
const MEMBER = { ...preparing(PREPARE), ...SENDER };
const MEMBER_HEADERS = { ...HEADERS, ...SENDER_HEADERS };
const LENGTH_MAX = Number.MAX_SAFE_INTEGER;

describe('heartbeatHeaders', () => {
  const prepare = preparing(PREPARE);
  const poll: HeartbeatRequest = { ...prepare, prepare: null };
  const details = { bootId: 'B', completeFrom: 0, committed: LENGTH_MAX };
  const detailHeaders = {
    ...{ 'boot-id': 'B', 'log-complete-from': '0' },
    'log-committed': '9007199254740991',
  };
  const handover = { epoch: EPOCH_MAX, writer: 'a/b %' };
  const ofHandover = { 'log-handover': '281474976710656/a%2Fb%20%25' };
  const ofBirth = { ...MEMBER_HEADERS, 'log-candidate': 'true', 'log-birth': 'true' };
  const table: [what: string, request: HeartbeatRequest, headers: Record<string, string>][] = [
    ['a poll', poll, { 'log-poll': 'true' }],
    ['a prepare for any incarnation', prepare, HEADERS],
    [
      'a prepare with all optional fields',
      { ...prepare, ...details },
      { ...HEADERS, ...detailHeaders },
    ],
    ['the poll of a member', { ...poll, ...SENDER }, { 'log-poll': 'true', ...SENDER_HEADERS }],
    [
      'the ballot of a leadership transfer',
      { ...MEMBER, handover },
      { ...MEMBER_HEADERS, ...ofHandover },
    ],
    [
      'a candidate that creates a log',
      { ...MEMBER, isCandidate: true, isBootstrap: true },
      ofBirth,
    ],
    [
      'a fixed master without its optional headers',
      { ...prepare, fixedMaster: { id: 'm', secondaries: 'list' } },
      { ...HEADERS, 'master-id': 'm', 'master-secondaries': 'list' },
    ],
    [
      "a master's poll",
      { ...poll, masterLogId: 'L/1' },
      { 'log-poll': 'true', 'master-log-id': 'L%2F1' },
    ],
    [
      'a fixed master that is stopping',
      {
        ...prepare,
        fixedMaster: { id: 'm', secondaries: 'list', addresses: ['1', '2'], bootId: 'M/1' },
        isStopping: true,
      },
      {
        ...HEADERS,
        'master-id': 'm',
        'master-secondaries': 'list',
        'master-addresses': '1,2',
        'master-boot-id': 'M%2F1',
        'master-stopping': 'true',
      },
    ],
  ];
  for (const [what, request, headers] of table) {
    it(`encodes ${what}, which parses back`, () => {
      assert.deepEqual(heartbeatHeaders(request), headers);
      assert.deepEqual(parseHeartbeatRequest(headers), request);
    });
  }

  it('omits the bootId from a poll, which has no side effects', () => {
    assert.deepEqual(heartbeatHeaders({ ...poll, bootId: 'B' }), { 'log-poll': 'true' });
  });

  it('omits candidacy and leadership transfer if the sender is not a member', () => {
    assert.deepEqual(heartbeatHeaders({ ...prepare, isCandidate: true, handover }), HEADERS);
    const headers = { ...HEADERS, 'log-candidate': 'true', 'log-handover': 'x' };
    assert.deepEqual(parseHeartbeatRequest(headers), prepare);
  });

  it('produces valid header values that parse back, for random names', () => {
    for (const seed of seeds(300)) {
      const dice = new Dice(seed);
      const longest = '漢'.repeat(PEER_NAME_LENGTH_MAX);
      const name = () => (dice.chance(0.1) ? longest : dice.text(20) || 'x');
      const handover = { epoch: dice.integer(1, 1e9), writer: name() };
      const member = {
        sender: { id: name(), bootId: name(), members: name() },
        isCandidate: dice.chance(0.5),
        ...(dice.chance(0.5) ? { handover } : {}),
      };
      const request = {
        ...(dice.chance(0.8) ? member : {}),
        prepare: { logId: name(), epoch: dice.pick([1, 7, EPOCH_MAX]), writer: name() },
        bootId: dice.chance(0.8) ? name() : null,
        completeFrom: dice.chance(0.8) ? dice.integer(0, 1e12) : null,
        committed: dice.chance(0.8) ? dice.integer(0, 1e12) : 0,
      };
      const headers = heartbeatHeaders(request);
      assert.match(Object.values(headers).join(''), /^[\x21-\x7e]*$/);
      assert.deepEqual(parseHeartbeatRequest(headers), request);
    }
  });
});

describe('parseHeartbeatRequest', () => {
  it('returns null without a poll or a prepare', () => {
    const otherHeaders = [
      { host: 'x' },
      { 'log-poll': 'false' },
      { 'boot-id': 'B', 'log-committed': '5' },
    ];
    for (const headers of otherHeaders) assert.equal(parseHeartbeatRequest(headers), null);
  });

  it('treats a prepare with Log-Poll as a prepare', () => {
    assert.deepEqual(parseHeartbeatRequest({ ...HEADERS, 'log-poll': 'true' }), preparing(PREPARE));
  });

  it('ignores Log-Birth unless Log-Candidate is exactly `true`', () => {
    const words = each({ 'log-candidate': ['false', 'TRUE', '1', ''] });
    for (const headers of [{ 'log-birth': 'true' }, ...words]) {
      assert.deepEqual(parseHeartbeatRequest({ ...MEMBER_HEADERS, ...headers }), MEMBER);
    }
  });

  const long = 'x'.repeat(PEER_NAME_LENGTH_MAX + 1);
  const names = ['', long, '%', '%ff', ['1', '2']];
  const epochs = [
    ...[undefined, '0', '-1', '1.5', '03', '3, 3', 'x', ['1', '2']],
    ...['281474976710657', '9007199254740991', '9007199254740992'],
  ];
  const lengths = [
    ...['', '-1', '+1', '1.5', '01', '00', '0x1', '1e3', ' 1', 'x', 'null', '1, 1', ['1', '2']],
    '9007199254740992',
  ];
  const handovers = [
    ...['', 'W', '4', '4/', '/W', '0/W', '-1/W', '04/W', '1.5/W', `${EPOCH_MAX + 1}/W`],
    ...['4/%', '4/%ff', '4/a/b', `4/${long}`, '4/W, 5/W/'],
  ];
  const parse = (headers: object) => parseHeartbeatRequest({ ...MEMBER_HEADERS, ...headers });
  itRejects(parse, 'bad-request', [
    [
      /^a prepare needs Log-Id and Log-Writer/,
      ...each({ 'log-id': [undefined, ...names], 'log-writer': [undefined, ...names] }),
      ...each({ 'log-epoch': epochs }),
    ],
    [
      /^Boot-Id must be 1 to 255 percent-encoded characters; Log-Complete-From/,
      ...each({ 'boot-id': names, 'log-complete-from': lengths, 'log-committed': lengths }),
    ],
    [
      /^Member-Id, Member-Boot-Id and Log-Members must be sent together/,
      ...Object.keys(SENDER_HEADERS).flatMap((name) => each({ [name]: [undefined, ...names] })),
    ],
    [
      /^Log-Handover must be an epoch, a slash and a percent-encoded writer$/,
      ...each({ 'log-handover': handovers }),
    ],
  ]);
});

describe('a heartbeat response', () => {
  const beat = { nodeId: 's1', bootId: 'B', logId: 'L', epoch: 1, length: 6 };
  const parse = (value: unknown) => parseHeartbeat(bytes(JSON.stringify(value)));
  const names = { writer: 'W', lastWriter: 'V' };
  const agreed = { ...beat, lastEpoch: 1, agreed: true };

  it('encodes an unnamed writer as null', () => {
    const rest = { lastEpoch: 1, isLogMatched: false, isComplete: true };
    const text = (writer: string, lastWriter: string) =>
      heartbeatJson({ ...beat, held: 2, prepareReply: { writer, lastWriter, ...rest } });
    const began = '{"nodeId":"s1","bootId":"B","logId":"L","epoch":1,"length":6,"held":2,';
    const ended = '"lastEpoch":1,"agreed":false,"complete":true}';
    assert.equal(text('W', ''), `${began}"writer":"W","lastWriter":null,${ended}`);
    assert.equal(text('', 'V'), `${began}"writer":null,"lastWriter":"V",${ended}`);
  });

  it('parses back, also for an empty node, and drops unknown fields', () => {
    const empty = { ...beat, logId: null, epoch: 0, length: 0 };
    for (const heartbeat of [beat, empty]) {
      assert.equal(heartbeatJson({ ...heartbeat, prepareReply: null }), JSON.stringify(heartbeat));
      assert.deepEqual(parse({ ...heartbeat, more: 1 }), { ...heartbeat, prepareReply: null });
    }
  });

  it('includes the reply to a prepare, if there was one', () => {
    const reply = { ...names, lastEpoch: 1, isLogMatched: true, isComplete: true };
    const replyTo = (more: object) => parse({ ...agreed, ...names, complete: true, ...more });
    assert.deepEqual(replyTo({}), { ...beat, prepareReply: reply });
    for (const writer of [null, undefined]) {
      assert.deepEqual(replyTo({ writer })?.prepareReply, { ...reply, writer: '' });
    }
    const omitted = replyTo({ complete: undefined })?.prepareReply;
    assert.deepEqual(omitted, { ...reply, isComplete: false }, 'complete defaults to false');
    const named = parse({ ...beat, writer: 'W' });
    assert.equal(named?.prepareReply, null, 'a writer alone is not a reply');
  });

  it('parses back with the additional fields of a member', () => {
    const prepareReply = { ...names, lastEpoch: 1, isLogMatched: false, isComplete: true };
    const member = { ...beat, held: 2, receivedBytes: 9, members: 'digest' };
    const withMaster = { ...member, master: { id: 'a', epoch: 1 } };
    for (const response of [withMaster, member, { ...withMaster, prepareReply }]) {
      const whole = { prepareReply: null, ...response };
      assert.deepEqual(parseHeartbeat(bytes(heartbeatJson(whole))), whole);
    }
    assert.deepEqual(
      parse({ ...withMaster, master: { ...withMaster.master, url: 'x' } })?.master,
      withMaster.master,
    );
  });

  const masters = json('null "a" {"id":"a"} {"id":"","epoch":1} {"id":"a","epoch":-1}');
  const invalid = each({
    nodeId: [7],
    bootId: [''],
    logId: ['\ud800', undefined, ''],
    epoch: [-1, 2 ** 53 - 1],
    length: ['6'],
    held: [-1],
    receivedBytes: ['9'],
    members: ['', 7, null],
    master: [...masters, { id: 'a', epoch: 2 ** 48 + 1 }],
    lastEpoch: [undefined, '1', -1, 2 ** 48 + 1],
    agreed: [undefined, 1],
    complete: [1, null],
    writer: [''],
    lastWriter: [1],
  });
  for (const changes of invalid) {
    it(`is invalid with ${formatValue(changes)}`, () => {
      assert.notEqual(parse(agreed), null);
      assert.equal(parse({ ...agreed, ...changes }), null);
    });
  }
  it('is invalid if it is null or an empty object', () =>
    assert.deepEqual([null, {}].map(parse), [null, null]));
});
