import type { Effect, NodeId } from "@coterie/host";
import type { BroadcastOptions, ProtocolSettings } from "../../options.ts";
import type { Links } from "../links.ts";
import type { DisseminationCore, Heard } from "./dissemination-core.ts";
import { type ForwardedItem, ItemCache } from "./item-cache.ts";
import { type Announcer, MissingItems } from "./missing-items.ts";
import { RecentIds } from "./recent-ids.ts";
import { TreeLinks } from "./tree-links.ts";

export interface Announcement {
  readonly id: string;
  readonly hops: number;
}

export type TreeMessage<Item> =
  | { readonly $case: "gossip"; readonly value: ForwardedItem<Item> }
  | { readonly $case: "iHave"; readonly value: { readonly announcements: Announcement[] } }
  /** Makes the link eager. A non-empty id requests a missing item. */
  | { readonly $case: "graft"; readonly value: { readonly id: string } }
  | { readonly $case: "prune"; readonly value: object };

export interface PlumtreeCoreOptions<Item> extends ProtocolSettings<BroadcastOptions<never>> {
  readonly id: NodeId;
  readonly links?: Links;
  readonly idOf: (item: Item) => string;
  readonly bytesOf: (item: Item) => number;
}

const announcementsMax = 256;
/** Neighbours usually request an announced item within this many times `graftTimeoutMs`. */
const requestTimeouts = 4;

type OutEffect<Item> = Effect<TreeMessage<Item>, never, Heard<Item>>;

/**
 * Epidemic broadcast trees, or Plumtree (Leitão, Pereira and Rodrigues, 2007). Items are sent along the eager links, which form a
 * tree; a link that delivers a duplicate becomes lazy. Lazy links only announce items, and repair the tree when an item is
 * missing. In steady state every node receives each item once.
 */
export class PlumtreeCore<Item> implements DisseminationCore<Item, TreeMessage<Item>> {
  readonly #options: PlumtreeCoreOptions<Item>;
  readonly #links: TreeLinks;
  readonly #seen: RecentIds;
  readonly #kept: ItemCache<Item>;
  readonly #missing: MissingItems;
  readonly #announce: Map<NodeId, Announcement[]> = new Map();
  #announceAt = Number.POSITIVE_INFINITY;
  readonly #effects: OutEffect<Item>[] = [];
  readonly #counts = {
    heard_total: 0,
    repeated_total: 0,
    grafts_total: 0,
    prunes_total: 0,
    optimised_total: 0,
    given_up_total: 0,
  };

  constructor(options: PlumtreeCoreOptions<Item>) {
    this.#options = options;
    this.#links = new TreeLinks(options.id, options.neighbours);
    this.#seen = new RecentIds(options.rememberMax);
    this.#kept = new ItemCache(options.keepBytesMax, options.bytesOf);
    this.#missing = new MissingItems(options.graftTimeoutMs, options.missingMax, options.links);
  }

  get deadline(): number {
    return Math.min(this.#announceAt, this.#missing.deadline);
  }

  /** Whether this node received or sent the item and still remembers its id. */
  has(id: string): boolean {
    return this.#seen.has(id);
  }

  tell(item: Item, now: number): void {
    this.#links.refresh();
    this.#spread({ item, hops: 0 }, undefined, now);
  }

  advance(now: number): void {
    if (now >= this.#announceAt) this.#sendAnnouncements();
    for (const { id, peer } of this.#missing.overdue(now))
      if (peer === undefined) this.#counts.given_up_total++;
      else this.#graft(peer, id);
  }

  /** Sends this node's recent items again. Concurrent senders can make all its links lazy, so it may have the only copies. */
  flush(now: number): void {
    const { lazyIntervalMs, graftTimeoutMs, idOf } = this.#options;
    const neighbours = [...this.#links.eager, ...this.#links.lazy];
    for (const value of this.#kept.since(now - lazyIntervalMs - requestTimeouts * graftTimeoutMs))
      if (value.hops === 0 && this.#seen.has(idOf(value.item)))
        for (const to of neighbours) this.#send(to, { $case: "gossip", value });
  }

  receive(from: NodeId, message: TreeMessage<Item>, now: number): void {
    this.#links.refresh();
    switch (message.$case) {
      case "gossip":
        return this.#gossip(from, message.value, now);
      case "iHave":
        for (const { id, hops } of message.value.announcements)
          if (!this.#seen.has(id)) this.#missing.announced(id, { peer: from, hops }, now);
        return;
      case "graft":
        return this.#grafted(from, message.value.id);
      case "prune":
        return this.#links.makeLazy(from);
    }
  }

  drain(): readonly OutEffect<Item>[] {
    return this.#effects.splice(0);
  }

  metrics(): Readonly<Record<string, number>> {
    return {
      ...this.#counts,
      eager: this.#links.eager.size,
      lazy: this.#links.lazy.size,
      missing: this.#missing.size,
      kept_bytes: this.#kept.bytes,
    };
  }

  #gossip(from: NodeId, carried: ForwardedItem<Item>, now: number): void {
    const id = this.#options.idOf(carried.item);
    if (this.#seen.has(id)) {
      // Another link delivered the item first, so this link is not part of the tree.
      this.#counts.repeated_total++;
      this.#links.makeLazy(from);
      return this.#send(from, { $case: "prune", value: {} });
    }
    this.#counts.heard_total++;
    this.#effects.push({ type: "heard", item: carried.item, from });
    this.#missing.measure(id, from, now);
    const announcers = this.#missing.arrived(id);
    this.#links.makeEager(from);
    this.#spread({ item: carried.item, hops: carried.hops + 1 }, from, now);
    this.#optimise(from, carried.hops, announcers);
  }

  #spread(carried: ForwardedItem<Item>, from: NodeId | undefined, now: number): void {
    const id = this.#options.idOf(carried.item);
    this.#seen.add(id);
    this.#kept.add(id, carried, now);
    for (const to of this.#links.eager) if (to !== from) this.#send(to, { $case: "gossip", value: carried });
    for (const to of this.#links.lazy) {
      if (to === from) continue;
      const waiting = this.#announce.get(to);
      if (waiting) waiting.push({ id, hops: carried.hops });
      else this.#announce.set(to, [{ id, hops: carried.hops }]);
      this.#announceAt = Math.min(this.#announceAt, now + this.#options.lazyIntervalMs);
      if (waiting && waiting.length >= announcementsMax) this.#sendAnnouncements();
    }
  }

  /** Replaces the link that delivered an item with a link that has fewer hops (section 3.8 of the paper). */
  #optimise(from: NodeId, hops: number, announcers: readonly Announcer[]): void {
    const better = announcers.find(
      ({ peer, hops: theirs }) => peer !== from && hops - theirs >= this.#options.optimiseHops,
    );
    if (better === undefined) return;
    this.#counts.optimised_total++;
    this.#graft(better.peer, "");
    this.#links.makeLazy(from);
    this.#send(from, { $case: "prune", value: {} });
  }

  #graft(peer: NodeId, id: string): void {
    this.#counts.grafts_total++;
    this.#links.makeEager(peer);
    this.#send(peer, { $case: "graft", value: { id } });
  }

  #grafted(from: NodeId, id: string): void {
    this.#links.makeEager(from);
    const carried = this.#kept.get(id);
    if (carried) this.#send(from, { $case: "gossip", value: carried });
  }

  #sendAnnouncements(): void {
    for (const [to, announcements] of this.#announce)
      this.#send(to, { $case: "iHave", value: { announcements } });
    this.#announce.clear();
    this.#announceAt = Number.POSITIVE_INFINITY;
  }

  #send(to: NodeId, message: TreeMessage<Item>): void {
    if (message.$case === "prune") this.#counts.prunes_total++;
    this.#effects.push({ type: "send", to, message });
  }
}
