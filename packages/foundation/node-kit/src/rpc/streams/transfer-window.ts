import type { NodeId, Transport } from "@coterie/ports";

type Measuring = Pick<Transport, "link">;

/** The windows for one peer grow to this sum. It is half of a default outbox, which is all that a link keeps in flight. */
const peerBytesMax = 4 * 2 ** 20;
/** All windows of a transport together grow by at most this much. */
const budgetBytes = 12 * 2 ** 20;
/** A window holds what is consumed in this many round trips. With only one, a window that limits the rate could not grow. */
const roundTrips = 2;
/** A shorter measurement would show a burst, not a rate. */
const roundMsMin = 25;

const windowsOf: WeakMap<Measuring, Set<TransferWindow>> = new WeakMap();

/**
 * How far the sender of a stream or snapshot may be ahead of its consumer. Only consumed bytes count, so a thin link, a slow
 * source and a slow consumer all leave the window at `bytesMin`. So does a transport that measures no round trips.
 */
export class TransferWindow {
  readonly #transport: Measuring;
  readonly #peer: NodeId;
  readonly #bytesMin: number;
  readonly #all: Set<TransferWindow>;
  #bytes: number;
  #targetBytes: number;
  #round: { readonly begunAt: number; readonly roundTripMs: number; bytes: number } | undefined;
  /** What the previous round has justified. It still counts, because a round may fall between two bursts. */
  #justifiedBytes = 0;

  constructor(transport: Measuring, peer: NodeId, bytesMin: number) {
    this.#transport = transport;
    this.#peer = peer;
    this.#bytes = this.#targetBytes = this.#bytesMin = bytesMin;
    this.#all = windowsOf.get(transport) ?? new Set();
    windowsOf.set(transport, this.#all.add(this));
  }

  get bytes(): number {
    return this.#bytes;
  }

  consumed(bytes: number, now: number): void {
    // Credit cannot be taken back, and a writer that gets no new credit gives up. So the window's end keeps advancing.
    this.#bytes = Math.max(this.#targetBytes, this.#bytes - Math.floor(bytes / 2));
    const round = this.#round;
    if (round !== undefined) {
      round.bytes += bytes;
      const tookMs = now - round.begunAt;
      if (tookMs < Math.max(round.roundTripMs, roundMsMin)) return;
      this.#resize((round.bytes / tookMs) * roundTrips * round.roundTripMs);
    }
    this.#round = {
      begunAt: now,
      roundTripMs: this.#transport.link?.(this.#peer)?.roundTripMs ?? 0,
      bytes: 0,
    };
  }

  #resize(justifiedBytes: number): void {
    const wanted = Math.max(justifiedBytes, this.#justifiedBytes);
    this.#justifiedBytes = justifiedBytes;
    const allowed = wanted > this.#bytesMin ? Math.min(wanted, this.#share()) : 0;
    this.#targetBytes = Math.max(this.#bytesMin, Math.floor(allowed));
    this.#bytes = Math.max(this.#bytes, this.#targetBytes);
  }

  /** The largest size that the other windows leave for this one. */
  #share(): number {
    let free = budgetBytes;
    let ofPeer = 1;
    for (const other of this.#all) {
      if (other === this) continue;
      free -= other.#bytes - other.#bytesMin;
      if (other.#peer === this.#peer) ofPeer++;
    }
    // More would only fill a smaller outbox, which other channels need. A reader knows only the size of its own.
    const { inFlightBytesMax = peerBytesMax } = this.#transport.link?.(this.#peer) ?? {};
    return Math.min(this.#bytesMin + free, Math.min(peerBytesMax, inFlightBytesMax) / ofPeer);
  }

  /** Returns this window's share of the budget. */
  close(): void {
    this.#all.delete(this);
  }
}
