import { type Core, type Effect, Fifo, type Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { ProtocolSettings, RumorsOptions } from "../../options.ts";
import { type Links, noLinks } from "../links.ts";
import { listOf, samplePeers } from "../peers.ts";
import { SendWindow } from "../send-window.ts";
import type { Heard, Lost } from "./dissemination-core.ts";
import { ForgottenIds } from "./forgotten-ids.ts";
import { RecentIds } from "./recent-ids.ts";
import { type Offer, type Request, type Rumor, SkippedRumors } from "./skipped-rumors.ts";

/** Rumors, and the ids of received rumors that the sender already knew. */
export interface RumorMessage<Item> {
  readonly rumors: readonly Item[];
  readonly known: readonly string[];
  /** How many further rumors of the packet the receiver could not decode. */
  readonly unreadable?: number;
  /** With an offer, the rumors are late: they are delivered, but not relayed. */
  readonly offer?: Offer;
  readonly request?: Request;
}

export interface RumorCoreOptions<Item> extends ProtocolSettings<RumorsOptions<never>> {
  readonly id: NodeId;
  readonly random: Random;
  readonly idOf: (item: Item) => string;
  readonly bytesOf: (item: Item) => number;
  /**
   * Decides what to do with an item that is not remembered as a rumor. `known`: this node already has the item from another
   * source. `refused`: the item is neither spread nor reported as known. Default: every item is new.
   */
  readonly classify?: (item: Item, from: NodeId, now: number) => "new" | "known" | "refused";
  /** A rumor always ends after this many contacts, because peers that are down never report that they know it. */
  readonly contactsMax: number;
  /** Whether rumors beyond `rumorsMax` wait for their turn. Otherwise they replace others, and syncs must make up for that. */
  readonly queues?: boolean;
  readonly links?: Links | undefined;
  /** When this node began to remember ids. Default: 0. */
  readonly startedAt?: number;
}

/** The limits of the rumors that wait for their turn. */
const waitingMax = 32_768;
const waitingBytesMax = 64 * 2 ** 20;
/** `tell` is refused once a node holds this many shares of the queue, counting the rumors of others. */
const sharesMax = 3;
/** While others wait, a rumor ends after this many times `k` contacts. */
const contactsUnderLoad = 4;
/** A node that closes tells this many peers, because some may be down or closing too. */
const lastContacts = 3;
const largeBytesMin = 1_024;
/** The shortest wait for room in the send window. It doubles while there is none. */
const retryMsMin = 5;
/** An attempt to catch up ends after drawing this many peers that have no room. */
const fullPeersMax = 4;
/** Offers come late, so they are checked against this many ids beyond `rememberMax`. */
const earlierIdsMax = 16_384;

/** A rumor that this node is still spreading. */
interface Hot<Item> extends Rumor<Item> {
  contacts: number;
  /** Number of contacts that counted towards losing interest. */
  unnecessary: number;
  /** When the rumor was last sent, or else when its turn began. */
  at: number;
  /** The peers that were drawn for it, and whether each had room at least once. Only kept with `queues`. */
  drawn?: Map<NodeId, boolean>;
}

/**
 * Rumor mongering: a node that receives a rumor is infective. It sends the rumor to some random peers per period, and loses
 * interest sooner if many of them already knew the rumor. Some nodes are never reached (the residue). If all nodes must get the
 * item, combine rumors with anti-entropy.
 */
export class RumorCore<Item> implements Core<RumorMessage<Item>, never, Heard<Item> | Lost> {
  readonly #options: RumorCoreOptions<Item>;
  readonly #hot: Map<string, Hot<Item>> = new Map();
  #hotBytes = 0;
  readonly #seen: RecentIds;
  readonly #earlier: RecentIds = new RecentIds(earlierIdsMax);
  readonly #forgotten: ForgottenIds = new ForgottenIds();
  readonly #skipped: SkippedRumors<Item>;
  readonly #waiting: Fifo<Rumor<Item>> = new Fifo();
  #waitingBytes = 0;
  /** The waiting rumors that this node has started. */
  readonly #own: Set<Item> = new Set();
  #ownBytes = 0;
  readonly #window: SendWindow;
  #roundAt: number = Number.POSITIVE_INFINITY;
  #catchUpAt: number = Number.POSITIVE_INFINITY;
  #retryMs: number = retryMsMin;
  /** The time of the latest call. */
  #now = 0;
  #heardAt: number = Number.NEGATIVE_INFINITY;
  readonly #effects: Effect<RumorMessage<Item>, never, Heard<Item> | Lost>[] = [];
  #lateLosses = 0;
  readonly #counts = {
    heard_total: 0,
    told_total: 0,
    known_total: 0,
    refused_total: 0,
    crowded_out_total: 0,
  };

  constructor(options: RumorCoreOptions<Item>) {
    this.#options = options;
    this.#seen = new RecentIds(options.rememberMax);
    const links = options.links ?? noLinks;
    this.#window = new SendWindow(links);
    this.#skipped = new SkippedRumors({
      ...options,
      links,
      send: (to, rumors, offer) => {
        this.#counts.told_total += rumors.length;
        this.#effects.push({ type: "send", to, message: { rumors, known: [], offer } });
      },
      reportLoss: (count) => this.#reportLateLoss(count),
    });
  }

  get deadline(): number {
    return Math.min(this.#roundAt, this.#catchUpAt, this.#skipped.deadline);
  }

  /**
   * Every node relays every rumor, so each may fill only its share of the queue. Together with the rumors of others, it may hold a
   * few shares, but at most half of the queue, which leaves room for those that are still to arrive.
   */
  get isBusy(): boolean {
    if (this.#waiting.length === 0) return false;
    const { peers, id, rumorsMax } = this.#options;
    const others = listOf(peers).filter((peer) => peer !== id).length;
    if (others === 0) return false;
    const share = 1 / (others + 1);
    const hot = rumorsMax / waitingMax;
    const own = Math.max(this.#own.size / waitingMax, this.#ownBytes / waitingBytesMax);
    return own + hot >= share || this.#fullness + hot >= Math.min(sharesMax * share, 1 / 2);
  }

  get #fullness(): number {
    return Math.max(this.#waiting.length / waitingMax, this.#waitingBytes / waitingBytesMax);
  }

  /** Whether the rumors need further packets. Without a queue, syncs make up for those that do not fit. */
  get #isBehind(): boolean {
    const { queues = false, messageBytesMax, periodMs } = this.#options;
    // A node that is cut off would use up its rumors' contacts before any peer has heard them.
    if (this.#now - this.#heardAt > 2 * periodMs) return false;
    return queues && (this.#waiting.length > 0 || (this.#hot.size > 1 && this.#hotBytes > messageBytesMax));
  }

  /** When the next rumor needs a contact. The more rumors wait, the faster the others take their turns. */
  get #dueAt(): number {
    const { periodMs, fanout } = this.#options;
    const share = this.#hot.size / (this.#hot.size + this.#waiting.length);
    return this.#hot.values().next().value!.at + (share * periodMs) / fanout;
  }

  /** Whether the item was sent or received here recently. */
  remembers(id: string): boolean {
    return this.#seen.has(id);
  }

  /** Starts a rumor. Its first contacts are due immediately. */
  tell(item: Item, now: number): void {
    this.#now = now;
    this.#own.add(item);
    this.#ownBytes += this.#options.bytesOf(item);
    this.#addHot(item);
    this.#roundAt = now;
  }

  advance(now: number): void {
    this.#skipped.advance(now);
    if (now < Math.min(this.#roundAt, this.#catchUpAt)) return;
    this.#now = now;
    this.#window.refresh(now);
    if (now >= this.#roundAt) this.#round(now);
    this.#catchUp(now);
  }

  #round(now: number): void {
    const { peers, fanout, id, random } = this.#options;
    for (const to of samplePeers(peers, fanout, id, random)) {
      if (this.#hot.size === 0) break;
      if (this.#window.hasRoom(to)) this.#contact(to, now);
      else this.#skip(to);
    }
    this.#roundAt = this.#hot.size > 0 ? now + this.#options.periodMs : Number.POSITIVE_INFINITY;
  }

  /** Sends further packets, each to a random peer, so that a rumor spreads as fast among many others as it does alone. */
  #catchUp(now: number): void {
    const { peers, id, random, periodMs } = this.#options;
    this.#retryMs = Math.min(2 * this.#retryMs, periodMs);
    let fullPeers = 0;
    while (this.#isBehind && this.#dueAt <= now && this.#window.hasSpareRoom && fullPeers < fullPeersMax) {
      const [to] = samplePeers(peers, 1, id, random);
      if (to !== undefined && this.#window.hasRoom(to)) {
        this.#contact(to, now, true);
        this.#retryMs = retryMsMin;
      } else {
        if (to !== undefined) this.#skip(to);
        fullPeers++;
      }
    }
    if (!this.#isBehind || this.#dueAt > now) this.#retryMs = retryMsMin;
    this.#catchUpAt = this.#isBehind ? Math.max(this.#dueAt, now + this.#retryMs) : Number.POSITIVE_INFINITY;
  }

  /** Notes the rumors that a peer without room would have got, because the other peers may end them before its next turn. */
  #skip(to: NodeId): void {
    if (!this.#options.queues || !this.#window.isFull(to)) return;
    for (const [, rumor] of this.#batch()) {
      rumor.drawn ??= new Map();
      if (!rumor.drawn.has(to)) rumor.drawn.set(to, false);
    }
  }

  /** Ends a rumor that a later one replaces, if it is large and delays others. A small one lets watchers see each step. */
  supersede(id: string): void {
    const { messageBytesMax, bytesOf } = this.#options;
    const rumor = this.#hot.get(id);
    if (rumor && this.#hotBytes > messageBytesMax && bytesOf(rumor.item) >= largeBytesMin) this.#end(id);
  }

  /** Sends the rumors that would end with this node, without waiting for their turn. */
  flush(now: number = this.#now): void {
    this.#skipped.close(now);
    const { peers, id, random, bytesOf, messageBytesMax } = this.#options;
    const young = [...this.#hot.values()].filter(({ contacts }) => contacts < lastContacts);
    const batches: Item[][] = [];
    let bytes = 0;
    for (const { item } of [...young, ...this.#waiting]) {
      bytes += bytesOf(item);
      if (batches.length > 0 && bytes <= messageBytesMax) batches.at(-1)!.push(item);
      else {
        batches.push([item]);
        bytes = bytesOf(item);
      }
    }
    if (batches.length === 0) return;
    for (const to of samplePeers(peers, lastContacts, id, random))
      for (const rumors of batches) this.#effects.push({ type: "send", to, message: { rumors, known: [] } });
  }

  receive(from: NodeId, message: RumorMessage<Item>, now: number): void {
    const { rumors, known, unreadable = 0, offer, request } = message;
    this.#counts.refused_total += unreadable;
    if (unreadable > 0) this.#effects.push({ type: "lost", metric: "refused_total" });
    this.#skipped.heardFrom(from);
    if (request) this.#skipped.receive(from, request, now);
    if (offer) this.#receiveLate(from, rumors, offer, now);
    if (request || offer) return;
    this.#now = now;
    this.#heardAt = now;
    if (known[0] !== undefined) this.#window.replied(from, known[0]);
    if (this.#options.feedback) for (const id of known) this.#countUnnecessary(id);
    const repeated: string[] = [];
    for (const item of rumors)
      if (this.#learn(item, from, now) === "known") repeated.push(this.#options.idOf(item));
    this.#counts.known_total += repeated.length;
    if (this.#options.feedback && repeated.length > 0)
      this.#effects.push({ type: "send", to: from, message: { rumors: [], known: repeated } });
    // More rumors may be due now, and a reply shows that the window has room again.
    if (this.#isBehind) this.#catchUpAt = Math.min(this.#catchUpAt, Math.max(now, this.#dueAt));
  }

  drain(): readonly Effect<RumorMessage<Item>, never, Heard<Item> | Lost>[] {
    return this.#effects.splice(0);
  }

  metrics(): Readonly<Record<string, number>> {
    return {
      ...this.#counts,
      hot: this.#hot.size + this.#waiting.length,
      remembered: this.#seen.size,
      ...(this.#options.queues && { skipped: this.#skipped.size, too_late_total: this.#lateLosses }),
    };
  }

  /** Late rumors are not relayed, because the other nodes have finished with them, and some may have restarted since. */
  #receiveLate(from: NodeId, rumors: readonly Item[], { serial, ids }: Offer, now: number): void {
    const { idOf, startedAt = 0 } = this.#options;
    for (const item of rumors) {
      const id = idOf(item);
      if (this.#judgeLate(id) === "new") {
        this.#remember(id);
        this.#counts.heard_total++;
        this.#effects.push({ type: "heard", item, from });
      } else this.#counts.known_total++;
    }
    if (ids.length === 0) return;
    const { old = [], new: wanted = [] } = Object.groupBy(ids, (id) => this.#judgeLate(id));
    this.#reportLateLoss(old.length);
    const request = { serial, ids: wanted, uptimeMs: now - startedAt };
    this.#effects.push({ type: "send", to: from, message: { rumors: [], known: [], request } });
  }

  #judgeLate(id: string): "seen" | "old" | "new" {
    return this.#seen.has(id) || this.#earlier.has(id) ? "seen" : this.#forgotten.judge(id);
  }

  #reportLateLoss(count: number): void {
    this.#lateLosses += count;
    if (count > 0) this.#effects.push({ type: "lost", metric: "too_late_total" });
  }

  #remember(id: string): void {
    const earlier = this.#seen.add(id);
    if (earlier === undefined || !this.#options.queues) return;
    const forgotten = this.#earlier.add(earlier);
    if (forgotten !== undefined) this.#forgotten.add(forgotten);
  }

  #learn(item: Item, from: NodeId, now: number): "new" | "known" | "refused" {
    const id = this.#options.idOf(item);
    if (this.#seen.has(id)) return "known";
    const verdict = this.#options.classify?.(item, from, now) ?? "new";
    if (verdict === "refused") this.#counts.refused_total++;
    if (verdict !== "new") return verdict;
    this.#counts.heard_total++;
    this.#addHot(item);
    this.#roundAt = Math.min(this.#roundAt, now + this.#options.periodMs);
    this.#effects.push({ type: "heard", item, from });
    return "new";
  }

  #addHot(item: Item): void {
    const id = this.#options.idOf(item);
    this.#remember(id);
    const { rumorsMax, queues, bytesOf } = this.#options;
    if (this.#hot.size >= rumorsMax && (!queues || this.#fullness >= 1)) this.#evict();
    this.#waiting.push({ item, since: this.#now });
    this.#waitingBytes += bytesOf(item);
    this.#startNext();
  }

  #startNext(): void {
    const { rumorsMax, idOf, bytesOf } = this.#options;
    if (this.#hot.size >= rumorsMax || this.#waiting.length === 0) return;
    const { item, since } = this.#waiting.shift()!;
    this.#waitingBytes -= bytesOf(item);
    if (this.#own.delete(item)) this.#ownBytes -= bytesOf(item);
    const id = idOf(item);
    // An id that is no longer remembered can return while its rumor is still hot.
    if (this.#hot.delete(id)) this.#hotBytes -= bytesOf(item);
    this.#hotBytes += bytesOf(item);
    this.#hot.set(id, { item, since, contacts: 0, unnecessary: 0, at: this.#now });
  }

  #end(id: string): void {
    const rumor = this.#hot.get(id);
    if (rumor !== undefined) {
      this.#hotBytes -= this.#options.bytesOf(rumor.item);
      for (const [to, hadRoom] of rumor.drawn ?? [])
        if (!hadRoom) this.#skipped.add(to, id, rumor, this.#now);
    }
    this.#hot.delete(id);
    this.#startNext();
  }

  /** Makes room by dropping the rumor that was sent most often. */
  #evict(): void {
    let most: string | undefined;
    let contacts = -1;
    for (const [id, rumor] of this.#hot)
      if (rumor.contacts > contacts) [most, contacts] = [id, rumor.contacts];
    if (most === undefined) return;
    this.#end(most);
    this.#counts.crowded_out_total++;
    if (this.#options.queues) this.#effects.push({ type: "lost", metric: "crowded_out_total" });
  }

  #contact(to: NodeId, now: number, isExtra = false): void {
    const { k, bytesOf } = this.#options;
    const contactsMax = this.#waiting.length > 0 ? contactsUnderLoad * k : this.#options.contactsMax;
    const told = this.#batch();
    const bytes = told.reduce((sum, [, { item }]) => sum + bytesOf(item), 0);
    this.#window.sent(to, bytes, now, this.#options.queues ? told.map(([id]) => id) : undefined, isExtra);
    for (const [id, rumor] of told) {
      rumor.contacts++;
      rumor.at = now;
      if (this.#options.queues) rumor.drawn = (rumor.drawn ?? new Map()).set(to, true);
      // Move the rumor to the end: rumors that do not fit into this message come first in the next one.
      this.#hot.delete(id);
      this.#hot.set(id, rumor);
      if (!this.#options.feedback) this.#countUnnecessary(id);
      if (rumor.contacts >= contactsMax) this.#end(id);
    }
    this.#counts.told_total += told.length;
    this.#effects.push({
      type: "send",
      to,
      message: { rumors: told.map(([, { item }]) => item), known: [] },
    });
  }

  #batch(): [string, Hot<Item>][] {
    const { messageBytesMax, bytesOf } = this.#options;
    const batch: [string, Hot<Item>][] = [];
    let bytes = 0;
    for (const entry of this.#hot) {
      bytes += bytesOf(entry[1].item);
      if (bytes > messageBytesMax && batch.length > 0) break;
      batch.push(entry);
    }
    return batch;
  }

  /** Counts an unnecessary contact, and may end the rumor, by coin or counter. */
  #countUnnecessary(id: string): void {
    const rumor = this.#hot.get(id);
    if (rumor === undefined) return;
    const { loss, k, random } = this.#options;
    rumor.unnecessary++;
    if (loss === "coin" ? random.float() * k < 1 : rumor.unnecessary >= k) this.#end(id);
  }
}
