import type { NodeId } from "@coterie/ports";
import { type Links, replyMsOf } from "../links.ts";

/** No measurement, and no claim of a member, makes this node wait longer for a reply. */
export const replyMsMax = 60_000;
const pingsMax = 128;
const peersMax = 16;
/** A reply may take this many times as long as the previous one. */
const margin = 1.25;

/** Measures how long the replies to this member's pings take, including those that come too late for their probe. */
export class ReplyTimes {
  readonly #links: Links;
  /** Unanswered pings by sequence number, oldest first. */
  readonly #pings: Map<number, { readonly to: NodeId; readonly at: number }> = new Map();
  /** The time to allow for each of the members that replied last, oldest first. */
  readonly #recent: Map<NodeId, { readonly ms: number; readonly reply: number }> = new Map();
  #replies = 0;

  constructor(links: Links) {
    this.#links = links;
  }

  /** The members that replied last. The links to them are probably open. */
  get latest(): Iterable<NodeId> {
    return this.#recent.keys();
  }

  /** How long a reply of this member may take; 0 if that is unknown. */
  of(id: NodeId): number {
    return this.#recent.get(id)?.ms ?? replyMsOf(this.#links(id));
  }

  /** The time that is enough for this share of the members that replied last. */
  enoughFor(share: number): number {
    const times = [...this.#recent.values()].map(({ ms }) => ms).sort((a, b) => a - b);
    return times[Math.ceil(share * times.length) - 1] ?? 0;
  }

  pinged(to: NodeId, sequence: number, now: number): void {
    this.#pings.set(sequence, { to, at: now });
    if (this.#pings.size > pingsMax) this.#pings.delete(this.#pings.keys().next().value!);
  }

  /** Returns how long the reply took, or undefined if it does not answer a ping to its sender. */
  replied(from: NodeId, sequence: number, now: number): number | undefined {
    const ping = this.#pings.get(sequence);
    if (ping?.to !== from) return undefined;
    this.#pings.delete(sequence);
    const tookMs = now - ping.at;
    if (tookMs > replyMsMax) return undefined;
    this.#recent.delete(from);
    const ms = Math.max(margin * tookMs, replyMsOf(this.#links(from), tookMs));
    this.#recent.set(from, { ms, reply: ++this.#replies });
    if (this.#recent.size > peersMax) this.#recent.delete(this.#recent.keys().next().value!);
    return tookMs;
  }

  /** Keeps only the times of the latest replies. A few neighbors would never displace the old times of other members. */
  forgetOld(): void {
    for (const [id, { reply }] of this.#recent) {
      if (reply > this.#replies - peersMax) return;
      this.#recent.delete(id);
    }
  }

  forget(id: NodeId): void {
    this.#recent.delete(id);
  }

  /** This process was stalled, so the open pings say nothing about the network. */
  stalled(): void {
    this.#pings.clear();
  }
}
