/** The streams gateway, which has no time limit for a write that it has sent. Any 2xx reports success. */
import assert from 'node:assert/strict';
import { senderTo, startGateway } from '../../../harness/streams/gateway.ts';
import type { Row } from '../table.ts';
import { forwardSignals, SIGNAL_COLUMNS } from './support.ts';

export const GATEWAY_ROW: Row = {
  name: 'streams gateway',
  columns: SIGNAL_COLUMNS,
  async run(cell) {
    const gateway = await startGateway(cell.t, cell.nodes);
    forwardSignals(cell, gateway.run);
    const send = senderTo(gateway);
    assert.equal((await send('PUT', `/${cell.id}`)).summary, '201');
    return cell.write(async () => {
      const { summary } = await send('POST', `/${cell.id}`, cell.text);
      if (!summary.startsWith('2')) throw new Error(summary);
      return 'success';
    });
  },
};
