import type { NodeId } from "@coterie/host";
import { isStalled } from "@coterie/node-kit";
import type { Links } from "./links.ts";

const peerBytesMax = 64 * 1_024;
const totalBytesMax = 192 * 1_024;
/** Smaller messages burden no link, and the transport may acknowledge them late. */
const countedBytesMin = 2_048;

interface InFlight {
  bytes: number;
  /** The link's count of delivered bytes at which all of them have arrived. */
  doneAt: number;
  readonly since: number;
}

/**
 * Limits the gossip that waits in the transport, so that a timer sends no faster than the network delivers. The total is limited
 * too, because gossip goes to ever different peers over the same uplink.
 */
export class SendWindow {
  readonly #links: Links;
  readonly #inFlight: Map<NodeId, InFlight> = new Map();
  #total = 0;

  constructor(links: Links) {
    this.#links = links;
  }

  /** Subtracts what has been delivered. Call it before each round of gossip. */
  refresh(now: number): void {
    this.#total = 0;
    for (const [peer, sent] of this.#inFlight) {
      const link = this.#links(peer);
      const { queuedBytes = 0, deliveredBytes = 0 } = link ?? {};
      sent.bytes = Math.min(queuedBytes, sent.bytes, sent.doneAt - deliveredBytes);
      if (link === undefined || sent.bytes <= 0) this.#inFlight.delete(peer);
      else if (!isStalled(link, now - sent.since)) this.#total += sent.bytes;
    }
  }

  hasRoom(peer: NodeId): boolean {
    return this.#total < totalBytesMax && (this.#inFlight.get(peer)?.bytes ?? 0) < peerBytesMax;
  }

  sent(peer: NodeId, bytes: number, now: number): void {
    const link = bytes < countedBytesMin ? undefined : this.#links(peer);
    if (link === undefined) return;
    const sent = this.#inFlight.get(peer) ?? { bytes: 0, doneAt: 0, since: now };
    sent.bytes += bytes;
    sent.doneAt = link.deliveredBytes + Math.max(link.queuedBytes + bytes, sent.bytes);
    this.#inFlight.set(peer, sent);
  }
}
