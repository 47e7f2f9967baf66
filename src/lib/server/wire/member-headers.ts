/**
 * The additional heartbeat headers in a cluster with elections: the sending member and its
 * incarnation, its member list, whether it is a candidate, whether it is creating a new log, and
 * the ballot of the master that is transferring leadership to it.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { type Ballot, isEpoch } from '../core/ballot.ts';
import { parseMemberList } from '../core/member-list.ts';
import type { HeartbeatRequest, Sender } from '../core/rpc.ts';
import { parsePosition } from '../http/inbound/query.ts';
import { badRequest, decodeName, tryParseObject } from './fields.ts';

type MemberPart = Pick<
  HeartbeatRequest,
  'sender' | 'list' | 'isCandidate' | 'isBootstrap' | 'handover'
>;

/** Encodes the headers; empty if the sender is not a member. */
export function memberHeaders({
  sender,
  list,
  isCandidate,
  isBootstrap,
  handover,
}: MemberPart): Record<string, string> {
  if (sender === undefined) return {};
  return {
    'member-id': encodeURIComponent(sender.id),
    'member-boot-id': encodeURIComponent(sender.bootId),
    'log-members': encodeURIComponent(sender.members),
    ...(list === undefined ? {} : { 'member-list': JSON.stringify(list) }),
    ...(isCandidate ? { 'log-candidate': 'true' } : {}),
    ...(isBootstrap ? { 'log-birth': 'true' } : {}),
    ...(handover === undefined ? {} : { 'log-handover': ballotText(handover) }),
  };
}

/** Parses the headers. Throws a 400 if they are invalid. */
export function parseMemberHeaders(headers: IncomingHttpHeaders): MemberPart {
  const sender = parseSender(headers);
  if (sender === undefined) return {};
  const isCandidate = headers['log-candidate'] === 'true';
  const isBootstrap = isCandidate && headers['log-birth'] === 'true';
  const text = headers['log-handover'];
  const handover = text === undefined ? {} : { handover: parseBallotHeader(text) };
  const list = parseListHeader(headers['member-list']);
  return { sender, ...list, isCandidate, ...(isBootstrap ? { isBootstrap } : {}), ...handover };
}

function parseSender(headers: IncomingHttpHeaders): Sender | undefined {
  const texts = [headers['member-id'], headers['member-boot-id'], headers['log-members']];
  if (texts.every((text) => text === undefined)) return undefined;
  const [id, bootId, members] = texts.map(decodeName);
  if (id && bootId && members) return { id, bootId, members };
  throw badRequest(
    'Member-Id, Member-Boot-Id and Log-Members must be sent together, each as 1 to 255 percent-encoded characters',
  );
}

function parseListHeader(text: string | string[] | undefined): Pick<MemberPart, 'list'> {
  if (text === undefined) return {};
  const list = parseMemberList(tryParseObject(Buffer.from(String(text), 'latin1')));
  if (list === null) throw badRequest('Member-List must be a list of members, as JSON');
  return { list };
}

/** `<epoch>/<writer>`, the writer percent-encoded. */
function ballotText({ epoch, writer }: Ballot): string {
  return `${epoch}/${encodeURIComponent(writer)}`;
}

function parseBallotHeader(text: string | string[]): Ballot {
  const [epochText = '', writerText, ...rest] = String(text).split('/');
  const epoch = parsePosition(epochText);
  const writer = decodeName(writerText);
  if (isEpoch(epoch) && writer !== null && rest.length === 0) return { epoch, writer };
  throw badRequest('Log-Handover must be an epoch, a slash and a percent-encoded writer');
}
