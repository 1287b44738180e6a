import type { Effect } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { BroadcastOptions, ProtocolSettings } from "../../options.ts";
import { type Links, replyMsOf } from "../links.ts";
import type { DisseminationCore, Heard, Lost } from "./dissemination-core.ts";
import { type ForwardedItem, ItemCache } from "./item-cache.ts";
import { type Announcer, MissingItems } from "./missing-items.ts";
import { RecentIds } from "./recent-ids.ts";
import { TreeChoice } from "./tree-choice.ts";
import { sharedTree, TreeLinks } from "./tree-links.ts";

export interface Announcement {
  readonly id: string;
  readonly hops: number;
  readonly onOwnTree?: boolean | undefined;
}

export type TreeMessage<Item> =
  | { readonly $case: "gossip"; readonly value: ForwardedItem<Item> }
  | { readonly $case: "iHave"; readonly value: { readonly announcements: Announcement[] } }
  /** Makes the link eager. A non-empty id requests a missing item. */
  | { readonly $case: "graft"; readonly value: { readonly id: string; readonly tree: string } }
  | { readonly $case: "prune"; readonly value: { readonly tree: string } };

export interface PlumtreeCoreOptions<Item> extends ProtocolSettings<BroadcastOptions<never>> {
  readonly id: NodeId;
  readonly links?: Links;
  readonly idOf: (item: Item) => string;
  readonly bytesOf: (item: Item) => number;
  /** The node that has told the item with this id. */
  readonly senderOf: (id: string) => NodeId;
  /** How many announced items may wait beyond `missingMax`. */
  readonly waitingMax: number;
}

const announcementsMax = 256;
/** Neighbours usually request an announced item within this many times `graftTimeoutMs`. */
const requestTimeouts = 4;
/** On a slow link, an item may arrive after it was given up. So the loss is reported after this many more timeouts. */
const reportTimeouts = 16;

type OutEffect<Item> = Effect<TreeMessage<Item>, never, Heard<Item> | Lost>;

/**
 * Epidemic broadcast trees, or Plumtree (Leitão, Pereira and Rodrigues, 2007). Items are sent along the eager links, which form a
 * tree; a link that delivers a duplicate becomes lazy. Lazy links only announce items, and repair the tree when an item is
 * missing. In steady state every node receives each item once. Senders share one tree, and frequent ones get their own:
 * see tree-choice.ts.
 */
export class PlumtreeCore<Item> implements DisseminationCore<Item, TreeMessage<Item>> {
  readonly #options: PlumtreeCoreOptions<Item>;
  readonly #links: TreeLinks;
  readonly #choice: TreeChoice;
  readonly #seen: RecentIds;
  readonly #kept: ItemCache<Item>;
  readonly #missing: MissingItems;
  readonly #announce: Map<NodeId, Announcement[]> = new Map();
  #announceAt = Number.POSITIVE_INFINITY;
  /** Items that were given up and are still missing, and when to report them. */
  readonly #givenUp: Set<string> = new Set();
  #hasGivenUpMore = false;
  #reportAt = Number.POSITIVE_INFINITY;
  /** The time of the latest input. */
  #now = 0;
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
    this.#choice = new TreeChoice(options.id, options.graftTimeoutMs);
    this.#seen = new RecentIds(options.rememberMax);
    this.#kept = new ItemCache(options.keepBytesMax, options.bytesOf);
    this.#missing = new MissingItems(
      options.graftTimeoutMs,
      options.missingMax,
      options.links,
      options.waitingMax,
    );
  }

  get deadline(): number {
    return Math.min(this.#announceAt, this.#missing.deadline, this.#reportAt);
  }

  /** Whether this node received or sent the item and still remembers it. The cache may hold more small items than `rememberMax`. */
  has(id: string): boolean {
    return this.#seen.has(id) || this.#kept.get(id) !== undefined;
  }

  tell(item: Item, now: number): void {
    this.#now = now;
    this.#links.refresh();
    const { neighbours } = this.#links;
    const { lazyIntervalMs, links } = this.#options;
    const crossingMs = (): number =>
      Math.max(lazyIntervalMs, ...[...neighbours].map((id) => replyMsOf(links?.(id))));
    this.#spread({ item, hops: 0, ...this.#choice.next(neighbours.size, crossingMs, now) }, undefined, now);
  }

  advance(now: number): void {
    this.#now = now;
    if (now >= this.#announceAt) this.#sendAnnouncements();
    if (now >= this.#reportAt) this.#reportLoss();
    for (const { id, peer, tree = sharedTree } of this.#missing.overdue(now))
      if (peer === undefined) this.#giveUp(id);
      else this.#graft(peer, id, tree);
  }

  /** Sends this node's recent items again. A split tree can leave it without eager links, so it may have the only copies. */
  flush(now: number): void {
    const { lazyIntervalMs, graftTimeoutMs, idOf } = this.#options;
    for (const value of this.#kept.since(now - lazyIntervalMs - requestTimeouts * graftTimeoutMs))
      if (value.hops === 0 && this.#seen.has(idOf(value.item)))
        for (const to of this.#links.neighbours) this.#send(to, { $case: "gossip", value });
  }

  receive(from: NodeId, message: TreeMessage<Item>, now: number): void {
    this.#now = now;
    this.#links.refresh();
    switch (message.$case) {
      case "gossip":
        return this.#gossip(from, message.value, now);
      case "iHave":
        for (const { id, hops, onOwnTree } of message.value.announcements) {
          if (this.has(id)) continue;
          if (!this.#missing.announced(id, { peer: from, hops, tree: this.#treeOf(id, onOwnTree) }, now))
            this.#giveUp(id);
        }
        return;
      case "graft":
        return this.#grafted(from, message.value.id, message.value.tree);
      case "prune":
        return this.#links.makeLazy(from, message.value.tree);
    }
  }

  drain(): readonly OutEffect<Item>[] {
    return this.#effects.splice(0);
  }

  metrics(): Readonly<Record<string, number>> {
    const lazy = this.#links.lazyIn(sharedTree).size;
    return {
      ...this.#counts,
      eager: this.#links.neighbours.size - lazy,
      lazy,
      missing: this.#missing.size,
      kept_bytes: this.#kept.bytes,
    };
  }

  #treeOf(id: string, onOwnTree: boolean | undefined): string {
    return onOwnTree ? this.#options.senderOf(id) : sharedTree;
  }

  #mayPrune(id: string, { onOwnTree, keepsLinks }: ForwardedItem<Item>): boolean {
    return !keepsLinks && (onOwnTree || this.#choice.prunesShared(this.#options.senderOf(id)));
  }

  #gossip(from: NodeId, carried: ForwardedItem<Item>, now: number): void {
    const { item, hops, onOwnTree } = carried;
    const id = this.#options.idOf(item);
    const tree = this.#treeOf(id, onOwnTree);
    if (this.has(id)) {
      // Another link delivered the item first, so this link is not part of the tree.
      this.#counts.repeated_total++;
      if (this.#mayPrune(id, carried)) this.#prune(from, tree);
      return;
    }
    this.#counts.heard_total++;
    this.#givenUp.delete(id);
    this.#effects.push({ type: "heard", item, from });
    this.#missing.measure(id, from, now);
    const announcers = this.#missing.arrived(id);
    this.#spread({ ...carried, hops: hops + 1 }, from, now);
    if (!this.#mayPrune(id, carried)) return;
    this.#links.makeEager(from, tree);
    this.#optimise({ peer: from, hops, tree }, announcers);
  }

  #spread(carried: ForwardedItem<Item>, from: NodeId | undefined, now: number): void {
    const { hops, onOwnTree } = carried;
    const id = this.#options.idOf(carried.item);
    this.#seen.add(id);
    this.#kept.add(id, carried, now);
    this.#choice.saw(this.#options.senderOf(id), !onOwnTree, now);
    const lazy = this.#links.lazyIn(this.#treeOf(id, onOwnTree));
    for (const to of this.#links.neighbours)
      if (to !== from && !lazy.has(to)) this.#send(to, { $case: "gossip", value: carried });
    for (const to of lazy) {
      if (to === from) continue;
      const waiting = this.#announce.get(to);
      if (waiting) waiting.push({ id, hops, onOwnTree });
      else this.#announce.set(to, [{ id, hops, onOwnTree }]);
      this.#announceAt = Math.min(this.#announceAt, now + this.#options.lazyIntervalMs);
      if (waiting && waiting.length >= announcementsMax) this.#sendAnnouncements();
    }
  }

  /** Replaces the link that delivered an item with a link that has fewer hops (section 3.8 of the paper). */
  #optimise({ peer: from, hops, tree }: Required<Announcer>, announcers: readonly Announcer[]): void {
    const better = announcers.find(
      ({ peer, hops: theirs }) => peer !== from && hops - theirs >= this.#options.optimiseHops,
    );
    if (better === undefined) return;
    this.#counts.optimised_total++;
    this.#graft(better.peer, "", tree);
    this.#prune(from, tree);
  }

  #prune(peer: NodeId, tree: string): void {
    this.#counts.prunes_total++;
    this.#links.makeLazy(peer, tree);
    this.#send(peer, { $case: "prune", value: { tree } });
  }

  #graft(peer: NodeId, id: string, tree: string): void {
    this.#counts.grafts_total++;
    this.#links.makeEager(peer, tree);
    this.#send(peer, { $case: "graft", value: { id, tree } });
  }

  #grafted(from: NodeId, id: string, tree: string): void {
    this.#links.makeEager(from, tree);
    const carried = this.#kept.get(id);
    // A late copy takes other paths than the current items, so its duplicates say nothing about the tree.
    if (carried) this.#send(from, { $case: "gossip", value: { ...carried, keepsLinks: true } });
  }

  #giveUp(id: string): void {
    const { missingMax, graftTimeoutMs } = this.#options;
    this.#counts.given_up_total++;
    if (this.#givenUp.size === 0) this.#reportAt = this.#now + reportTimeouts * graftTimeoutMs;
    if (this.#givenUp.size < missingMax) this.#givenUp.add(id);
    else this.#hasGivenUpMore = true;
  }

  #reportLoss(): void {
    if (this.#givenUp.size > 0 || this.#hasGivenUpMore)
      this.#effects.push({ type: "lost", metric: "given_up_total" });
    this.#givenUp.clear();
    this.#hasGivenUpMore = false;
    this.#reportAt = Number.POSITIVE_INFINITY;
  }

  #sendAnnouncements(): void {
    for (const [to, announcements] of this.#announce)
      this.#send(to, { $case: "iHave", value: { announcements } });
    this.#announce.clear();
    this.#announceAt = Number.POSITIVE_INFINITY;
  }

  #send(to: NodeId, message: TreeMessage<Item>): void {
    this.#effects.push({ type: "send", to, message });
  }
}
