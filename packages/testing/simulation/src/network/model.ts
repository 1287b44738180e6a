import { outboxLimits } from "@coterie/transport/internal";
import type { Delay } from "../time/chance.ts";

/** How a network treats messages. Probabilities are per message, from 0 to 1. */
export interface NetworkModel {
  /** Latency. Default: 0.2 ms plus 0.3 ms on average. */
  readonly delay: Delay;
  /** Probability that a message is lost. Default 0. */
  readonly loss: number;
  /** Probability that a message arrives twice. Default 0. */
  readonly duplicate: number;
  /** Probability that a message arrives out of order. Default 0. */
  readonly reorder: number;
  /** Bandwidth of a link in bytes per ms, which all its channels and lanes share. 0: no limit. Default 0. */
  readonly bytesPerMs: number;
  /** Bandwidth of the sender in bytes per ms, which all its links with this field share. 0: no limit. Default 0. */
  readonly uplinkBytesPerMs?: number;
  /** How many round trips a connection takes to open. With TLS, the real transport needs about 4. Default 0. */
  readonly openingRoundTrips?: number;
  /** Bytes that may wait on a lane of a link before `send` fails. Default 8 MiB. */
  readonly linkBytesMax: number;
}

export const calmNetwork: NetworkModel = {
  delay: { minMs: 0.2, meanMs: 0.3 },
  loss: 0,
  duplicate: 0,
  reorder: 0,
  bytesPerMs: 0,
  linkBytesMax: outboxLimits({}).outboxBytesMax,
};
