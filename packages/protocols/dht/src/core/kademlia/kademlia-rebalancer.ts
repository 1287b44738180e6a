import type { NodeId } from "@coterie/ports";
import type { Contact, Entry } from "../../gen/dht.ts";
import { type Identifier, identifierBits, xor } from "../identifiers.ts";
import { TransferWindow } from "../rebalancing/transfer-window.ts";
import { batches } from "../storage/entry.ts";
import type { KademliaReplica } from "./kademlia-replica.ts";

export interface KademliaRebalancerParts {
  readonly replica: KademliaReplica;
  readonly self: NodeId;
  readonly copies: number;
  readonly batchBytesMax: number;
  /** The known nodes nearest to an identifier, including this one. Others that are leaving count only `withLeavers`. */
  readonly nearest: (id: Identifier, count: number, withLeavers?: boolean) => readonly Contact[];
  /** Identifiers of the contacts that were added or removed since the last call. */
  readonly changed: () => readonly Identifier[];
  /** Whether the value may have been deleted while this node was away. */
  readonly isUnverified: (key: string) => boolean;
  /** Sends entries to a node. `done` receives whether the node stored them, apart from the keys that it cannot merge. */
  readonly give: (
    to: Contact,
    entries: readonly Entry[],
    done: (areKept: boolean, unmerged?: readonly string[]) => void,
    forSpares?: true,
  ) => void;
  readonly now: () => number;
}

/** The known copies of an entry. */
interface Known {
  readonly order: number;
  /** Nodes that have this version. */
  readonly nodes: Set<NodeId>;
  /** Nodes that cannot merge this version into theirs. They do not delay `leave()`. */
  unmerged?: readonly NodeId[];
  /** Nodes beyond the owners that have applied this tombstone to their spare copy, if they had one. */
  told?: readonly NodeId[];
  /** Nothing needs to be done until a node within this distance is added or removed. */
  reach?: number | undefined;
}

/** The entries that a round sends to each node. */
type Parcels = Map<NodeId, { readonly to: Contact; readonly entries: Entry[] }>;

function addTo(parcels: Parcels, to: Contact, entry: Entry): void {
  if (!parcels.has(to.node)) parcels.set(to.node, { to, entries: [] });
  parcels.get(to.node)!.entries.push(entry);
}

/** After this many rounds all entries are sent again, because other nodes may have lost their copies. */
const recallEvery = 100;

/**
 * Moves values to their owners when nodes join and leave. Each round sends every entry to the owners that are not known to have
 * it. Entries that this node does not own are dropped once all owners have them.
 */
export class KademliaRebalancer {
  readonly #parts: KademliaRebalancerParts;
  readonly #known: Map<string, Known> = new Map();
  /** Callers' writes that are on their way to an owner. */
  readonly #writes: Set<{ readonly node: NodeId; readonly entry: Entry }> = new Set();
  #leftWith: number | undefined;
  #underWay = 0;
  #rounds = 0;
  /** A key that an owner lacked in the last round, because it cannot merge it. */
  unmerged: string | undefined;

  constructor(parts: KademliaRebalancerParts) {
    this.#parts = parts;
  }

  get isBusy(): boolean {
    return this.#underWay > 0;
  }

  /**
   * Returns whether all owners have the entries stored here. `leftWith` is set while this node is leaving. The node then no
   * longer counts as an owner, and entries with a higher order do not delay the result.
   */
  round(leftWith: number | undefined): boolean {
    const { replica, self, copies, nearest, batchBytesMax } = this.#parts;
    replica.limitTombstones();
    const [lacking, untold]: [Parcels, Parcels] = [new Map(), new Map()];
    const foreign: string[] = [];
    let isSettled = true;
    this.unmerged = undefined;
    if (++this.#rounds % recallEvery === 0) this.#known.clear();
    // When this node starts to leave, other nodes become owners of its entries.
    if (this.#leftWith !== leftWith) this.review();
    this.#leftWith = leftWith;
    const changed = this.#parts.changed();
    const written = new Set(
      [...this.#writes].map(({ node, entry }) => `${node} ${replica.store.orderOf(entry)}`),
    );
    const isAsItWas = (id: Identifier, { reach }: Known): boolean =>
      reach !== undefined && !changed.some((other) => xor(other, id) <= reach);
    for (const { entry, id, order } of replica.store.values()) {
      const isDroppable = replica.isDroppable(entry);
      if (this.#parts.isUnverified(entry.key)) {
        isSettled = false;
        continue;
      }
      const known = this.#knownOf(entry.key, order);
      if (!isDroppable && isAsItWas(id, known)) continue;
      const near = nearest(id, 2 * copies + 1).filter(
        ({ node }) => !(leftWith !== undefined && node === self),
      );
      const owners = near.slice(0, copies);
      const { nodes } = known;
      // Nodes beyond the owners may keep the deleted value, and would bring it back once the tombstone is gone. So would leavers.
      const all = isDroppable ? nearest(id, 2 * copies + 1, true) : [];
      const around = [...near, ...all.filter(({ node }) => !near.some((one) => one.node === node))];
      // A node that is no longer among the nearest drops the entry.
      for (const node of nodes) if (!around.some((one) => one.node === node)) nodes.delete(node);
      const receivers = isDroppable ? around : owners;
      const missing = receivers.filter(({ node }) => node !== self && !nodes.has(node));
      for (const owner of missing) if (!written.has(`${owner.node} ${order}`)) addTo(lacking, owner, entry);
      // A spare copy must end early, because its node may be down just when the tombstone is dropped.
      const spares = (
        entry.deleted && !isDroppable && leftWith === undefined ? near.slice(copies) : []
      ).filter(({ node }) => node !== self && !known.told?.includes(node));
      for (const spare of spares) addTo(untold, spare, entry);
      isSettled &&= spares.length === 0;
      if (missing.some(({ node }) => known.unmerged?.includes(node))) this.unmerged = entry.key;
      if (missing.length > 0)
        isSettled &&=
          leftWith !== undefined &&
          (order > leftWith ||
            missing.every((one) => !near.includes(one) || known.unmerged?.includes(one.node)));
      else if (isDroppable) foreign.push(entry.key);
      // A few nodes beyond the owners keep the entry, in case a nearer node leaves.
      else if (owners.length === copies && !near.some(({ node }) => node === self)) foreign.push(entry.key);
      const isSpare = near.length > 2 * copies;
      known.reach =
        missing.length + spares.length > 0
          ? undefined
          : isSpare
            ? xor(near.at(-1)!.id, id)
            : 2 ** identifierBits;
    }
    for (const key of foreign) {
      replica.drop(key);
      this.#known.delete(key);
    }
    for (const { to, entries } of lacking.values())
      this.#give(to, [...batches(entries, batchBytesMax)], new TransferWindow());
    for (const { to, entries } of untold.values())
      this.#give(to, [...batches(entries, batchBytesMax)], new TransferWindow(), true);
    return isSettled;
  }

  /** The caller may have replaced the keys that could not be merged, so the owners must refuse them again. */
  retryUnmerged(): void {
    for (const known of this.#known.values()) delete known.unmerged;
  }

  #knownOf(key: string, order: number): Known {
    const before = this.#known.get(key);
    if (before?.order === order) return before;
    const known = { order, nodes: new Set<NodeId>() };
    this.#known.set(key, known);
    return known;
  }

  /** Sends the batches as the replies arrive. After a failure, the rest is left to the next round. */
  #give(to: Contact, left: Entry[][], window: TransferWindow, forSpares?: true): void {
    const { give, now, copies } = this.#parts;
    while (left.length > 0 && window.hasRoom) {
      const entries = left.pop()!;
      const all = entries.map(({ key }) => [key, this.#known.get(key)] as const);
      const end = window.begin(now());
      this.#underWay++;
      let isUnderWay = true;
      const done = (areKept: boolean, unmerged: readonly string[] = []): void => {
        this.#parts.replica.unmerged.push(...unmerged);
        for (const [key, known] of areKept ? all : [])
          if (known && forSpares) known.told = [...(known.told ?? []).slice(-2 * copies), to.node];
          else if (known && unmerged.includes(key))
            known.unmerged = [...new Set(known.unmerged).add(to.node)];
          else known?.nodes.add(to.node);
        if (!isUnderWay) return;
        isUnderWay = false;
        this.#underWay--;
        end(now());
        if (!areKept) left.length = 0;
        this.#give(to, left, window, forSpares);
      };
      give(to, entries, done, forSpares);
    }
  }

  /** Call when a caller's write is sent to an owner, and call the result with the outcome. Rounds then send no second copy. */
  writing(node: NodeId, entry: Entry): (isKept: boolean) => void {
    const write = { node, entry };
    this.#writes.add(write);
    return (isKept) => {
      this.#writes.delete(write);
      const order = isKept ? this.#parts.replica.store.orderOf(entry) : undefined;
      if (order !== undefined) this.#knownOf(entry.key, order).nodes.add(node);
    };
  }

  /** Call when a node starts to leave, or returns. The next round looks at the owners of all entries. */
  review(): void {
    for (const known of this.#known.values()) known.reach = undefined;
  }

  /** Call when a node has a new disk, or does not reply: it may return without its entries. */
  forget(node: NodeId): void {
    for (const known of this.#known.values()) if (known.nodes.delete(node)) known.reach = undefined;
  }
}
