/** What a peer is told, and asks of its environment. */

import type { Replica } from '../log/replica.ts';
import type { HeartbeatRequest, OutgoingFrame } from '../protocol.ts';
import type { LogEvent } from '../refusal.ts';
import type { Voters } from '../voters.ts';
import type { AttemptsConfig } from './attempts.ts';
import type { FailureDetectorConfig } from './failure-detector.ts';
import type { HeartbeatConfig } from './heartbeat.ts';
import type { Linger } from './linger.ts';

/** Why a peer has not answered, if no more is known than that. */
export const NO_ANSWER_IN_TIME = 'no answer in time';

interface StreamConfig {
  /** The stream ends when its oldest frame in flight makes no progress for so long, in ms. */
  readonly replicationTimeoutMs: number;
  /** Bytes of messages in one frame; default `FRAME_MESSAGE_BYTES_MAX`. */
  readonly frameBytesMax?: number;
  /** Epochs in one frame; default `FRAME_EPOCHS_MAX`. */
  readonly frameEpochsMax?: number;
  /** Default `LINGER`. */
  readonly linger?: Linger;
  /** Default `COMMIT_NOTICE_MS`. */
  readonly commitNoticeMs?: number;
}

export interface PeerConfig extends StreamConfig, AttemptsConfig {
  readonly heartbeat: HeartbeatConfig;
  readonly failureDetector: FailureDetectorConfig;
  /** Whether it logs each ack; default false. */
  readonly isVerbose?: boolean;
}

/** What all peers of one master share. */
export interface PeerContext {
  readonly config: PeerConfig;
  readonly replica: Replica;
  readonly voters: Voters;
  /** The number of the question that the master has asked last, of any peer. */
  readonly questions: { last: number };
  readonly effects: PeerEffects;
  /** The largest seq that a client waits for; 0 if none does. */
  lastAwaited(): number;
  /** How many readers there are. */
  readers(): number;
}

/** What a peer asks of its environment. Secondaries are named by their number, which they keep. */
export interface PeerEffects {
  /** Open stream number `stream`; its outcome comes back as `acked` or `streamFailed`. */
  openStream(secondary: number, stream: number): void;
  /** Send this frame on the open stream. */
  sendFrame(secondary: number, frame: OutgoingFrame): void;
  /** Close the stream: everything that was sent is acked. */
  closeStream(secondary: number): void;
  /** Abort the stream; none of its outcomes is reported any more. */
  abortStream(secondary: number): void;
  /** Ask for a heartbeat; exactly one `heartbeatAnswered` or `heartbeatMissed` follows. */
  askHeartbeat(secondary: number, request: HeartbeatRequest, timeoutMs: number): void;
  logEvent(event: LogEvent): void;
}
