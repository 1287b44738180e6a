import type { Channel, NodeId, Transport } from "@coterie/ports";

/** A question may have to open a connection with TLS, and so may its answer. */
const roundTripsPerAnswer = 10;
const peersMax = 1_024;

/** Lengthens a time limit by some round trips to the farthest of these peers. */
export function allowingForLinks(
  transport: Pick<Transport, "link">,
  peers: Iterable<NodeId>,
  ms: number,
  roundTrips: number,
): number {
  let longestMs = 0;
  for (const peer of peers) longestMs = Math.max(longestMs, transport.link?.(peer)?.roundTripMs ?? 0);
  return ms + Math.floor(roundTrips * longestMs);
}

interface Traffic {
  /** When the last answer arrived, and when its question was first sent. */
  answeredAt: number;
  askedAt: number;
  /** When the channel was last seen transferring. */
  transferredAt: number;
}

/**
 * Tells an answer that a long or busy link delays from one that is lost. Asking again for a delayed answer would only add to
 * the link's load.
 */
export class LateAnswers {
  readonly #transport: Pick<Transport, "link">;
  readonly #channel: Pick<Channel<unknown>, "isTransferring">;
  readonly #traffic = new Map<NodeId, Traffic>();
  /** The round trip to some peer, which stands in for that to a new one. */
  #roundTripMs = 0;

  constructor(transport: Pick<Transport, "link">, channel: Pick<Channel<unknown>, "isTransferring">) {
    this.#transport = transport;
    this.#channel = channel;
  }

  /** Records the answer to a question that was first sent at `askedAt`. */
  answered(peer: NodeId, askedAt: number, now: number): void {
    const traffic = this.#trafficOf(peer);
    traffic.answeredAt = now;
    traffic.askedAt = askedAt;
  }

  /** Whether a question or its answer may still be on its way. Ask whenever `limitMs` has passed without the answer. */
  mayArrive(peer: NodeId, askedAt: number, limitMs: number, now: number): boolean {
    this.#roundTripMs = this.#transport.link?.(peer)?.roundTripMs ?? this.#roundTripMs;
    const traffic = this.#trafficOf(peer);
    // A channel keeps its order. So answers to earlier questions are progress, and answers to later ones show a loss.
    const recentMs = Math.max(limitMs, 2 * this.#roundTripMs);
    if (now - traffic.answeredAt < recentMs) {
      if (traffic.askedAt <= askedAt) return true;
      // But a handler that waits for news lets later questions pass, and its own answer may be arriving now.
      return now - askedAt < limitMs + recentMs && this.#channel.isTransferring?.(peer) === true;
    }
    if (this.#channel.isTransferring?.(peer)) traffic.transferredAt = now;
    return (
      now - askedAt < roundTripsPerAnswer * this.#roundTripMs ||
      now - traffic.transferredAt < 1.5 * limitMs + this.#roundTripMs
    );
  }

  /** Call this when no answer is awaited any more. */
  clear(): void {
    if (this.#traffic.size > 0) this.#traffic.clear();
  }

  #trafficOf(peer: NodeId): Traffic {
    let traffic = this.#traffic.get(peer);
    if (traffic !== undefined) return traffic;
    if (this.#traffic.size >= peersMax) this.#traffic.delete(this.#traffic.keys().next().value!);
    traffic = { answeredAt: -Infinity, askedAt: -Infinity, transferredAt: -Infinity };
    this.#traffic.set(peer, traffic);
    return traffic;
  }
}
