/**
 * Fault injection. `GET|PUT /faults` on a secondary reads and sets artificial delays and errors for
 * its frames. `/secondaries/{id}/faults` on a master forwards the request to that secondary, so
 * that the web UI only has to call the master.
 */

import type { Faults } from '../core/faults.ts';
import type { Member } from '../core/member-list.ts';
import { HttpProblem } from '../http/problems.ts';
import { decodePathSegment } from '../http/server/query.ts';
import { type RequestContext, sendJson } from '../http/server/request-context.ts';
import { JSON_ONLY, type Route, route } from '../http/server/server.ts';
import {
  callPeer,
  describeFailure,
  PeerRejection,
  readResponseBody,
} from '../replication/peer-rpc.ts';
import { parseFaults } from '../wire/faults.ts';
import { parseJson } from '../wire/fields.ts';
import { readJsonBody } from './json-body.ts';
import { FAULTS_TIMEOUT_MS, SMALL_BODY_BYTES_MAX } from './limits.ts';
import type { NodePort } from './ports.ts';

/** The routes of `GET|PUT /faults`. */
export function faultRoutes(port: NodePort): Route[] {
  const send = ({ res }: RequestContext) =>
    sendJson(res, 200, JSON.stringify(port.core.secondary.faults));
  return [
    route('GET', '/faults', 'client', JSON_ONLY, send),
    route('PUT', '/faults', 'client', JSON_ONLY, (context) => {
      readFaults(context, (faults) => {
        port.core.secondary.setFaults(faults);
        port.tick();
        send(context);
      });
    }),
  ];
}

/** Reads the body of `PUT /faults`; 400 or 415 if it is invalid. */
function readFaults(
  context: RequestContext,
  onFaults: (faults: Partial<Faults>) => void | Promise<void>,
): void {
  readJsonBody(context, SMALL_BODY_BYTES_MAX, 'delayMs=2000', (body) =>
    onFaults(parseFaults(parseJson(body))),
  );
}

/**
 * The routes of `GET|PUT /secondaries/{id}/faults`.
 * @param apiToken the client token, which the other nodes also require; null for none
 */
export function secondaryFaultRoutes(port: NodePort, apiToken: string | null): Route[] {
  const path = '/secondaries/{}/faults';
  const forward = async (context: RequestContext, faults: Partial<Faults> | null) => {
    const current = await callSecondary(findSecondary(context, port), apiToken, faults);
    sendJson(context.res, 200, JSON.stringify(current));
  };
  return [
    route('GET', path, 'client', JSON_ONLY, (context) => forward(context, null)),
    {
      ...route('PUT', path, 'client', JSON_ONLY, (context) =>
        readFaults(context, (faults) => forward(context, faults)),
      ),
      prepare: (context) => findSecondary(context, port),
    },
  ];
}

function findSecondary({ parameter }: RequestContext, port: NodePort): Member {
  const secondaries = listSecondaries(port);
  const secondary = secondaries.find(({ id }) => id === decodePathSegment(parameter));
  if (secondary !== undefined) return secondary;
  const ids = secondaries.map(({ id }) => id);
  const known =
    ids.length === 0 ? 'the cluster has no secondaries' : `known secondaries: ${ids.join(', ')}`;
  throw new HttpProblem('not-found', `no such secondary; ${known}`);
}

/**
 * The nodes that faults can be injected into, as far as this node knows. Only the master knows the
 * read replicas.
 */
function listSecondaries(port: NodePort): readonly Member[] {
  const { activeMaster, members } = port.core;
  const now = port.now();
  if (activeMaster === null) return members ?? [];
  return [...activeMaster.secondaries(now), ...activeMaster.readers(now)];
}

async function callSecondary(
  { id, url }: Member,
  token: string | null,
  faults: Partial<Faults> | null,
): Promise<Partial<Faults>> {
  const signal = AbortSignal.timeout(FAULTS_TIMEOUT_MS);
  const headers = { 'content-type': 'application/json' };
  const change = faults === null ? {} : { method: 'PUT', headers, body: JSON.stringify(faults) };
  try {
    const response = await callPeer(`${url}/faults`, token, signal, change);
    return parseFaults(parseJson(await readResponseBody(response, signal)));
  } catch (error) {
    if (error instanceof PeerRejection && error.status === 404) {
      throw new HttpProblem(
        'not-found',
        `fault injection is disabled on ${id}: it needs FAULT_INJECTION=true`,
      );
    }
    const reason = describeFailure(error);
    throw new HttpProblem('no-answer', `no valid response from ${id}: ${reason}`);
  }
}
