/** The warnings on a log that streams gateways write. Each blocks appends until it is overridden. */

import { isStreamsLog, streamsLogListeners } from '../../data/streams-log.js';
import { announce, byId, element, inputById } from '../dom.js';

/** @typedef {'composer' | 'self-check'} AppendSource */

const STREAMS_WARNING = 'Streams gateways write this log.';
const STREAMS_CONSEQUENCE =
  'One appended message stops its compaction: the log then grows until a gateway runs with --drop-foreign.';

/**
 * Fills in the warning of a control that appends.
 * @param {AppendSource} source @param {string} overrideLabel
 * @param {() => void} onChange called when `isAppendBlocked(source)` may have changed
 */
export function startStreamsWarning(source, overrideLabel, onChange) {
  const warning = byId(`${source}-streams`);
  const override = element('input', { type: 'checkbox', id: `${source}-anyway` });
  warning.append(
    element('p', '', element('b', '', `⚠ ${STREAMS_WARNING}`), ` ${STREAMS_CONSEQUENCE}`),
    element('label', '', override, ` ${overrideLabel}`),
  );
  override.addEventListener('change', onChange);
  streamsLogListeners.push(() => {
    warning.hidden = false;
    if (source === 'composer') announce(STREAMS_WARNING);
    onChange();
  });
}

/** Whether the warning is shown and not overridden. @param {AppendSource} source */
export function isAppendBlocked(source) {
  return isStreamsLog && !inputById(`${source}-anyway`).checked;
}
