import { type Core, deleteOldest, type Effect } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { MulticastMessage, Parcel, Post } from "../../gen/dht.ts";
import { identifierOf } from "../identifiers.ts";
import { KnownRing, placed } from "../known-ring.ts";
import { type Delay, isMuchNearer, parentOf } from "./tree.ts";

export interface MulticastCoreOptions {
  readonly self: NodeId;
  /** Unique for each process of this node, because message numbers start again after a restart. */
  readonly processId: string;
  readonly members: () => readonly NodeId[];
  /** How often `members` is called, and parents are told to keep this node as a child. */
  readonly refreshIntervalMs: number;
  readonly delay?: Delay | undefined;
}

/** A message for this node. `missed` is the number of lost messages before it. */
export interface Delivery {
  readonly type: "deliver";
  readonly group: string;
  readonly from: NodeId;
  readonly payload: Uint8Array;
  readonly missed: number;
}

export type MulticastEffect = Effect<MulticastMessage, never, Delivery>;

/** A child that was silent for this many intervals is removed. */
const patience = 3;
/** Maximum number of hops to the root, in case nodes disagree on which node is the root. */
const hopsMax = 8;
/** How many recent roots of a group are remembered, each with the number of its last message. */
const rootsMax = 8;
/** Maximum number of groups that a node forwards messages for, and of unused numberings. */
const groupsMax = 100_000;
/** How long a root keeps the numbering of a group that has neither members nor messages. */
const unusedMsMax = 600_000;

/** A root's name in a group's messages, and the number of the last message. */
interface Numbering {
  readonly name: string;
  number: number;
}

/** The state of a group that this node is a member of or forwards for. */
interface Branch {
  isMember: boolean;
  parent: NodeId | undefined;
  /** The children, each with the time until which it counts as present. */
  readonly children: Map<NodeId, number>;
  /** Used while this node is the root. */
  readonly numbering: Numbering;
  /** The last message number of each recent root. */
  readonly heard: Map<string, number>;
}

/**
 * Groups on multicast trees. A joining node tells its parent, which then joins as well. The root sends messages down the tree.
 * Parents are computed from the list of members, so a tree repairs itself as soon as a membership change is known.
 */
export class MulticastCore implements Core<MulticastMessage, never, Delivery> {
  readonly #options: MulticastCoreOptions;
  readonly #branches = new Map<string, Branch>();
  /** The numberings of removed branches, oldest first. A member that was only silent needs them to count its losses. */
  readonly #unused = new Map<string, { readonly numbering: Numbering; readonly until: number }>();
  /** The groups that were left since the last `drain`. A group that is joined again by then keeps its branch. */
  readonly #left = new Set<string>();
  #members: readonly NodeId[] = [];
  #ring = new KnownRing([]);
  deadline: number = Number.NEGATIVE_INFINITY;
  #forwarded = 0;
  #begun = 0;
  readonly #effects: MulticastEffect[] = [];

  constructor(options: MulticastCoreOptions) {
    this.#options = options;
  }

  advance(now: number): void {
    if (now < this.deadline) return;
    this.deadline = now + this.#options.refreshIntervalMs;
    const isNewRing = this.#refreshMembers();
    for (const [group, { until }] of this.#unused) {
      if (until > now) break;
      this.#unused.delete(group);
    }
    for (const [group, branch] of this.#branches) {
      for (const [child, until] of branch.children) if (until <= now) branch.children.delete(child);
      this.#updateParent(group, branch, isNewRing);
    }
  }

  receive(from: NodeId, { group, kind }: MulticastMessage, now: number): void {
    switch (kind?.$case) {
      case "join": {
        // A very short interval of the child must not turn each hiccup into a loss.
        const until =
          now + patience * Math.max(kind.value.refreshIntervalMs, this.#options.refreshIntervalMs);
        const isNew = !this.#branches.has(group);
        if (isNew && this.#branches.size >= groupsMax) return;
        const branch = this.#branch(group);
        branch.children.set(from, until);
        if (isNew) this.#updateParent(group, branch);
        return;
      }
      case "leave": {
        const branch = this.#branches.get(group);
        if (branch?.children.delete(from)) this.#updateParent(group, branch);
        return;
      }
      case "post":
        return this.#post(group, kind.value);
      case "parcel":
        return this.#forward(group, kind.value);
    }
  }

  drain(): readonly MulticastEffect[] {
    for (const group of this.#left) {
      const branch = this.#branches.get(group);
      if (branch?.isMember === false) this.#updateParent(group, branch);
    }
    this.#left.clear();
    return this.#effects.splice(0);
  }

  join(group: string, now: number): void {
    this.advance(now);
    const branch = this.#branch(group);
    branch.isMember = true;
    this.#updateParent(group, branch);
  }

  leave(group: string): void {
    const branch = this.#branches.get(group);
    if (branch === undefined) return;
    branch.isMember = false;
    this.#left.add(group);
  }

  send(group: string, payload: Uint8Array, now: number): void {
    this.advance(now);
    this.#post(group, { from: this.#options.self, payload, hops: 0 });
  }

  metrics(): Readonly<Record<string, number>> {
    const branches = [...this.#branches.values()];
    return {
      groups: branches.filter(({ isMember }) => isMember).length,
      forwarding: branches.filter(({ isMember, children }) => !isMember && children.size > 0).length,
      children: branches.reduce((sum, { children }) => sum + children.size, 0),
      forwarded_total: this.#forwarded,
    };
  }

  // --- The tree ------------------------------------------------------------------------------------------------------

  /** Returns whether the members have changed. Their order does not matter. */
  #refreshMembers(): boolean {
    const members = new Set(this.#options.members());
    if (members.size === this.#members.length && this.#members.every((node) => members.has(node)))
      return false;
    this.#members = [...members];
    this.#ring = KnownRing.of(this.#members, 1);
    return true;
  }

  #branch(group: string): Branch {
    const known = this.#branches.get(group);
    if (known) return known;
    const name = `${this.#options.processId}.${++this.#begun}`;
    const numbering = this.#unused.get(group)?.numbering ?? { name, number: 0 };
    this.#unused.delete(group);
    const branch = { isMember: false, parent: undefined, children: new Map(), numbering, heard: new Map() };
    this.#branches.set(group, branch);
    return branch;
  }

  /** Tells the parent whether this node still needs messages. */
  #updateParent(group: string, branch: Branch, isNewRing = false): void {
    const isNeeded = branch.isMember || branch.children.size > 0;
    const { self, delay } = this.#options;
    const refreshIntervalMs = Math.min(Math.ceil(this.#options.refreshIntervalMs), Number.MAX_SAFE_INTEGER);
    const former = branch.parent;
    const best = isNeeded ? parentOf(placed(self), identifierOf(group), this.#ring, delay) : undefined;
    // A change of the parent can lose messages, so the noise of a measured delay must not cause one.
    if (isNewRing || former === undefined || best === undefined || isMuchNearer(best, former, delay))
      branch.parent = best;
    if (former !== undefined && former !== branch.parent)
      this.#tell(former, group, { $case: "leave", value: {} });
    if (branch.parent !== undefined)
      this.#tell(branch.parent, group, { $case: "join", value: { refreshIntervalMs } });
    if (isNeeded) return;
    this.#branches.delete(group);
    if (branch.numbering.number > 0) this.#keepUnused(group, branch.numbering);
  }

  #keepUnused(group: string, numbering: Numbering): void {
    this.#unused.delete(group);
    this.#unused.set(group, { numbering, until: this.deadline + unusedMsMax });
    if (this.#unused.size > groupsMax) deleteOldest(this.#unused);
  }

  // --- Messages ------------------------------------------------------------------------------------------------------

  /** Sends a message to the root of the group. */
  #post(group: string, post: Post): void {
    const root = this.#ring.successors(identifierOf(group), 1)[0]?.node ?? this.#options.self;
    if (root !== this.#options.self) {
      if (post.hops < hopsMax)
        this.#tell(root, group, { $case: "post", value: { ...post, hops: post.hops + 1 } });
      return;
    }
    const branch = this.#branches.get(group);
    const numbering = (branch ?? this.#unused.get(group))?.numbering;
    if (numbering === undefined) return;
    if (branch === undefined) this.#keepUnused(group, numbering);
    const { from, payload } = post;
    this.#forward(group, { from, payload, root: numbering.name, number: ++numbering.number });
  }

  /** Forwards a message down the tree, and delivers it if this node is a member. Duplicates are dropped. */
  #forward(group: string, parcel: Parcel): void {
    const branch = this.#branches.get(group);
    if (branch === undefined) return;
    const { from, payload, root, number } = parcel;
    const last = branch.heard.get(root);
    if (last !== undefined && number <= last) return;
    branch.heard.set(root, number);
    if (branch.heard.size > rootsMax) branch.heard.delete(branch.heard.keys().next().value!);
    const missed = last === undefined ? 0 : number - last - 1;
    for (const child of branch.children.keys()) this.#tell(child, group, { $case: "parcel", value: parcel });
    this.#forwarded += branch.children.size;
    if (branch.isMember) this.#effects.push({ type: "deliver", group, from, payload, missed });
  }

  #tell(to: NodeId, group: string, kind: MulticastMessage["kind"]): void {
    this.#effects.push({ type: "send", to, message: { group, kind } });
  }
}
