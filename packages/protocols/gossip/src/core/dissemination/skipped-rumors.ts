import { oldestKey } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { type Links, watchProgress } from "../links.ts";
import { listOf, type Peers } from "../peers.ts";

/** The ids of rumors that have skipped the receiver. The message's own rumors are those that it wanted of the previous offer. */
export interface Offer {
  readonly serial: number;
  readonly ids: readonly string[];
}

/** The reply to an offer. */
export interface Request {
  readonly serial: number;
  /** The offered ids that the node lacks. */
  readonly ids: readonly string[];
  /** How long the node's channel has been open. */
  readonly uptimeMs: number;
}

export interface SkippedRumorsOptions<Item> {
  readonly peers: Peers;
  readonly links: Links;
  readonly periodMs: number;
  readonly messageBytesMax: number;
  readonly bytesOf: (item: Item) => number;
  readonly send: (to: NodeId, rumors: readonly Item[], offer: Offer) => void;
  /** Called with the number of rumors that were dropped for a peer that runs. */
  readonly reportLoss: (count: number) => void;
}

/** The limits for all peers together. A rumor counts once for each peer that it has skipped. */
const countMax = 65_536;
const bytesMax = 64 * 2 ** 20;
/** Late rumors are not relayed, so an earlier offer would weaken a rumor that other nodes still spread. */
const delayPeriods = 10;
const firstOfferIds = 16;
const offerIdsMax = 256;
const packetBytesMin = 1_024;
const slowReplyMs = 1_000;
const retryMs = 5_000;
/** A peer counts as down after this many offers without a sign of life. */
const triesMax = 6;
/** How often a retry is put off because the link is still carrying data. */
const patienceMax = 24;

export interface Rumor<Item> {
  readonly item: Item;
  /** When this node received or started it. */
  readonly since: number;
}

/** The rumors that have skipped one peer, in the order in which they ended here. */
interface Backlog<Item> {
  readonly rumors: Map<string, Rumor<Item> & { readonly endedAt: number }>;
  bytes: number;
  /** When the next offer, or the retry of the open one, is due. */
  dueAt: number;
  open?: { readonly offer: Offer; readonly at: number; readonly hasProgress: () => boolean } | undefined;
  tries: number;
  packetBytes: number;
  /** Whether the peer lacked any rumor of the last offer. */
  isBehind: boolean;
  /** Dropped rumors. They are reported only if the peer shows that it runs. */
  dropped: number;
}

/**
 * Keeps the ended rumors that have skipped a peer because its send window was full, and offers their ids to that peer. Only the
 * rumors that it lacks are sent, one packet at a time, so that they hold up neither other peers nor new rumors.
 */
export class SkippedRumors<Item> {
  readonly #options: SkippedRumorsOptions<Item>;
  readonly #backlogs: Map<NodeId, Backlog<Item>> = new Map();
  #size = 0;
  #bytes = 0;
  #serial = 0;
  #deadline: number = Number.POSITIVE_INFINITY;

  constructor(options: SkippedRumorsOptions<Item>) {
    this.#options = options;
  }

  get size(): number {
    return this.#size;
  }

  get deadline(): number {
    return this.#deadline;
  }

  add(to: NodeId, id: string, { item, since }: Rumor<Item>, now: number): void {
    const backlog: Backlog<Item> = this.#backlogs.get(to) ?? {
      rumors: new Map(),
      bytes: 0,
      dueAt: Number.POSITIVE_INFINITY,
      tries: 0,
      packetBytes: packetBytesMin,
      isBehind: false,
      dropped: 0,
    };
    if (backlog.rumors.has(id)) return;
    const bytes = this.#options.bytesOf(item);
    this.#backlogs.set(to, backlog);
    backlog.rumors.set(id, { item, since, endedAt: now });
    backlog.bytes += bytes;
    this.#bytes += bytes;
    this.#size++;
    if (!backlog.open) this.#schedule(backlog, Math.min(backlog.dueAt, now + this.#delayMsOf(backlog)));
    while (this.#size > countMax || this.#bytes > bytesMax) this.#evict();
  }

  advance(now: number): void {
    if (now < this.#deadline) return;
    this.#deadline = Number.POSITIVE_INFINITY;
    for (const [to, backlog] of this.#backlogs) {
      if (now < backlog.dueAt) this.#schedule(backlog, backlog.dueAt);
      else if (backlog.tries >= triesMax || !listOf(this.#options.peers).includes(to))
        this.#discard(to, backlog);
      else if (backlog.open) this.#retry(to, backlog, backlog.open, now);
      else this.#offer(to, backlog, [], firstOfferIds, now);
    }
  }

  /** Call it for each message of a peer. */
  heardFrom(from: NodeId): void {
    const backlog = this.#backlogs.get(from);
    if (backlog === undefined) return;
    this.#options.reportLoss(backlog.dropped);
    backlog.dropped = 0;
    backlog.tries = 0;
  }

  receive(from: NodeId, { serial, ids, uptimeMs }: Request, now: number): void {
    const backlog = this.#backlogs.get(from);
    if (backlog?.open?.offer.serial !== serial) return;
    const { peers, links, periodMs, messageBytesMax, bytesOf } = this.#options;
    if (!listOf(peers).includes(from)) {
      this.#discard(from, backlog);
      return;
    }
    const { offer, at: offeredAt } = backlog.open;
    // A new rumor may have to wait behind this packet, which should therefore take about one period at most.
    const isQuick = now - offeredAt <= periodMs + (links(from)?.roundTripMs ?? 0);
    const packetBytes = Math.max(packetBytesMin, backlog.packetBytes * (isQuick ? 2 : 1 / 2));
    backlog.packetBytes = Math.min(packetBytes, messageBytesMax);
    const wanted = new Set(ids);
    const packet: Item[] = [];
    let bytes = 0;
    let left = 0;
    for (const id of offer.ids) {
      const rumor = backlog.rumors.get(id);
      // A peer may have delivered a rumor from before its start in an earlier process.
      if (rumor && wanted.has(id) && rumor.since >= offeredAt - uptimeMs) {
        bytes += bytesOf(rumor.item);
        if (packet.length > 0 && bytes > backlog.packetBytes) {
          left++;
          continue;
        }
        packet.push(rumor.item);
      }
      this.#remove(backlog, id);
    }
    backlog.isBehind = packet.length > 0;
    // The rest is offered again, because other nodes may send it in the meantime.
    this.#offer(from, backlog, packet, Math.min(2 * (offer.ids.length - left), offerIdsMax), now);
  }

  /** Reports the rumors that end with this node, for each peer that lacks some, or that runs but is slow to say so. */
  close(now: number): void {
    const { links, reportLoss } = this.#options;
    for (const [to, { isBehind, open, rumors }] of this.#backlogs) {
      const waitedMs = now - (open?.at ?? now);
      const isSlow = waitedMs > slowReplyMs && waitedMs > (links(to)?.silentMs ?? waitedMs);
      if (isBehind || isSlow) reportLoss(rumors.size);
    }
  }

  /** Sends a packet with the next offer, which may be empty. */
  #offer(to: NodeId, backlog: Backlog<Item>, packet: readonly Item[], count: number, now: number): void {
    const delayMs = this.#delayMsOf(backlog);
    const ids: string[] = [];
    let dueAt = Number.POSITIVE_INFINITY;
    for (const [id, { endedAt }] of backlog.rumors) {
      dueAt = endedAt + delayMs;
      if (dueAt > now || ids.length >= count) break;
      ids.push(id);
    }
    const offer = { serial: ++this.#serial, ids };
    if (ids.length + packet.length > 0) this.#options.send(to, packet, offer);
    backlog.open = undefined;
    if (ids.length > 0) {
      backlog.open = { offer, at: now, hasProgress: watchProgress(this.#options.links, to, patienceMax) };
      this.#schedule(backlog, now + retryMs);
    } else if (backlog.rumors.size === 0) this.#discard(to, backlog);
    // One more period collects several rumors for one offer.
    else this.#schedule(backlog, dueAt + this.#options.periodMs);
  }

  #retry(to: NodeId, backlog: Backlog<Item>, open: NonNullable<Backlog<Item>["open"]>, now: number): void {
    this.#schedule(backlog, now + retryMs);
    if (open.hasProgress()) return;
    backlog.tries++;
    this.#options.send(to, [], open.offer);
  }

  /** A large backlog does not wait, or fast peers could fill the limits too. */
  #delayMsOf(backlog: Backlog<Item>): number {
    return fullnessOf(backlog) * this.#backlogs.size < 1 / 4 ? delayPeriods * this.#options.periodMs : 0;
  }

  #schedule(backlog: Backlog<Item>, at: number): void {
    backlog.dueAt = at;
    this.#deadline = Math.min(this.#deadline, at);
  }

  /** Drops the oldest rumor of the largest backlog, so that a dead peer does not crowd out a slow one. */
  #evict(): void {
    const largest = [...this.#backlogs.values()].reduce((a, b) => (fullnessOf(b) > fullnessOf(a) ? b : a));
    this.#remove(largest, oldestKey(largest.rumors)!);
    largest.dropped++;
  }

  #remove(backlog: Backlog<Item>, id: string): void {
    const rumor = backlog.rumors.get(id);
    if (rumor === undefined) return;
    const bytes = this.#options.bytesOf(rumor.item);
    backlog.rumors.delete(id);
    backlog.bytes -= bytes;
    this.#bytes -= bytes;
    this.#size--;
  }

  #discard(to: NodeId, { rumors, bytes }: Backlog<Item>): void {
    this.#backlogs.delete(to);
    this.#size -= rumors.size;
    this.#bytes -= bytes;
  }
}

function fullnessOf({ rumors, bytes }: Backlog<unknown>): number {
  return Math.max(rumors.size / countMax, bytes / bytesMax);
}
