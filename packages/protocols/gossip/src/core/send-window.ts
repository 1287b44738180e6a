import { isStalled } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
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
  /** The messages that a reply can refer to, oldest first. */
  readonly messages: { readonly ids: readonly string[]; readonly bytes: number }[];
}

/**
 * Limits the gossip that waits in the transport, so that a timer sends no faster than the network delivers. The total is limited
 * too, because gossip goes to ever different peers over the same uplink.
 */
export class SendWindow {
  readonly #links: Links;
  readonly #inFlight: Map<NodeId, InFlight> = new Map();
  #total = 0;
  /** The bytes that were sent since the last refresh. */
  #roundBytes = 0;

  constructor(links: Links) {
    this.#links = links;
  }

  /** Subtracts what has been delivered. Call it before each round of gossip. */
  refresh(now: number): void {
    this.#total = 0;
    this.#roundBytes = 0;
    for (const [peer, sent] of this.#inFlight) {
      const link = this.#links(peer);
      const { queuedBytes = 0, deliveredBytes = 0 } = link ?? {};
      sent.bytes = Math.min(queuedBytes, sent.bytes, sent.doneAt - deliveredBytes);
      while (sent.messages.length > 0 && bytesOf(sent) - sent.messages[0]!.bytes >= sent.bytes)
        sent.messages.shift();
      if (link === undefined || sent.bytes <= 0) this.#inFlight.delete(peer);
      else if (!isStalled(link, now - sent.since)) this.#total += sent.bytes;
    }
  }

  hasRoom(peer: NodeId): boolean {
    return this.#total < totalBytesMax && !this.isFull(peer);
  }

  /** Whether the peer's own part of the window is full, whatever the total is. */
  isFull(peer: NodeId): boolean {
    return (this.#inFlight.get(peer)?.bytes ?? 0) >= peerBytesMax;
  }

  /** Whether the total has room for a further message in this round. */
  get hasSpareRoom(): boolean {
    return this.#total + this.#roundBytes < totalBytesMax;
  }

  /** `ids` names the items, for `replied`. `isExtra`: the message is one of many in this round, so it counts even if it is small. */
  sent(peer: NodeId, bytes: number, now: number, ids?: readonly string[], isExtra = false): void {
    this.#roundBytes += bytes;
    const link = bytes < countedBytesMin && !isExtra ? undefined : this.#links(peer);
    if (link === undefined) return;
    const sent = this.#inFlight.get(peer) ?? { bytes: 0, doneAt: 0, since: now, messages: [] };
    if (ids) sent.messages.push({ ids, bytes });
    sent.bytes += bytes;
    sent.doneAt = link.deliveredBytes + Math.max(link.queuedBytes + bytes, sent.bytes);
    this.#inFlight.set(peer, sent);
  }

  /**
   * A reply about an item shows that its message has arrived, and all earlier ones. On a fast link, the transport may take a
   * second to report that.
   */
  replied(peer: NodeId, id: string): void {
    const sent = this.#inFlight.get(peer);
    const index = sent?.messages.findIndex(({ ids }) => ids.includes(id)) ?? -1;
    if (sent === undefined || index < 0) return;
    sent.messages.splice(0, index + 1);
    sent.bytes = Math.min(sent.bytes, bytesOf(sent));
  }
}

function bytesOf({ messages }: InFlight): number {
  return messages.reduce((sum, { bytes }) => sum + bytes, 0);
}
