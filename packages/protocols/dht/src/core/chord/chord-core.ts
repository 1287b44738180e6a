import type { Core, Effect, LateAnswers } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { ChordMessage, Contact, Neighbour, Pointers as RemotePointers } from "../../gen/dht.ts";
import { distance, type Identifier } from "../identifiers.ts";
import { Requests } from "../requests.ts";
import { ChordLookups } from "./lookups.ts";
import {
  following,
  isCloser,
  isNearer,
  joined,
  type Pointers,
  rectified,
  withoutSuccessor,
} from "./pointers.ts";
import { placeAmong, RingFounding } from "./ring-founding.ts";
import type { Lookup } from "./routing.ts";

export interface ChordOptions {
  readonly self: Contact;
  readonly bits: number;
  /** Length of every member's successor list, r. */
  readonly successors: number;
  readonly stabilizeIntervalMs: number;
  /** Whether a node is expected to stop, because it has handed over its values. */
  readonly hasLeft?: (node: NodeId) => boolean;
  /** How long to wait for a reply. A node that does not reply to two requests is considered dead. */
  readonly requestTimeoutMs: number;
  /** Request numbers start after this one: see `Requests`. */
  readonly after: number;
  readonly lateAnswers?: LateAnswers;
  /** The pointers of a node that is already a member. */
  readonly pointers?: Pointers | undefined;
  /** The first members of the ring, including this node. Other nodes join. */
  readonly founders?: readonly Contact[];
  readonly seeds: readonly Contact[];
}

export type ChordOwn =
  | { readonly type: "joined" }
  /** Another node has the same identifier, so this node cannot join. */
  | { readonly type: "taken"; readonly by: Contact }
  /** A lookup has ended. There are no owners if no node was left to ask. */
  | {
      readonly type: "found";
      readonly lookup: number;
      readonly owners: readonly Contact[];
      readonly path: readonly Contact[];
    };

/** How many periods pass between two searches for a ring that this member was separated from. */
const mergeEvery = 5;
const consideredDeadMax = 16;
const lastFoundMax = 32;
/** For this many periods after a successor has left, a node bridges a gap. It may meet further nodes that have left. */
const bridgingPeriods = 60;

export type ChordEffect = Effect<ChordMessage, never, ChordOwn>;

type Question = Extract<ChordMessage["kind"], { $case: "ask" | "find" }>;
type Answer = Extract<ChordMessage["kind"], { $case: "pointers" | "hop" }>;

/** A member of a Chord ring, or a node that is joining one. The rules for changing its pointers are in pointers.ts. */
export class ChordCore implements Core<ChordMessage, never, ChordOwn> {
  readonly #options: ChordOptions;
  readonly #requests: Requests<Question, Answer>;
  readonly #lookups: ChordLookups;
  /** Undefined while this node is not a member. */
  pointers: Pointers | undefined;
  /** The nodes before the predecessor, nearest first, as the predecessor reported them. Correctness does not depend on them. */
  #behind: readonly Contact[] = [];
  readonly #founding: RingFounding;
  /** Nodes that were considered dead, the latest last. */
  #consideredDead: readonly Contact[] = [];
  /** The results of the latest lookups. A table that is leaving has found the nodes that stay. */
  #lastFound: readonly Contact[] = [];
  /** A possible successor reported by another node. It is checked like the successor's predecessor. */
  #candidate: Contact | undefined;
  #bridgesUntil = Number.NEGATIVE_INFINITY;
  #periods = 0;
  /** Nodes to join through: the seeds, and all nodes known when this node lost the ring. */
  #entryPoints: readonly Contact[];
  #stabilizeAt = Number.NEGATIVE_INFINITY;
  #isBusy = false;
  #isChecking = false;
  #lookupCount = 0;
  readonly #effects: ChordEffect[] = [];

  constructor(options: ChordOptions) {
    this.#options = options;
    this.pointers = options.pointers;
    this.#founding = new RingFounding(2 * options.stabilizeIntervalMs);
    this.#entryPoints = options.seeds;
    this.#lookups = new ChordLookups({
      ...options,
      ask: (contact, value, now, settle) =>
        this.#requests.ask(contact.node, { $case: "find", value }, now, (answer, then) =>
          settle(answer?.$case === "hop" ? answer.value : undefined, then),
        ),
    });
    this.#requests = new Requests({
      timeoutMs: options.requestTimeoutMs,
      attempts: 2,
      after: options.after,
      lateAnswers: options.lateAnswers,
      send: (to, number, kind) => this.#send(to, number, kind),
    });
  }

  /** At most `successors` contacts, nearest first. */
  get predecessors(): readonly Contact[] {
    return this.pointers ? [this.pointers.predecessor, ...this.#behind] : [];
  }

  get deadline(): number {
    return Math.min(this.#requests.deadline, this.#isBusy ? Number.POSITIVE_INFINITY : this.#stabilizeAt);
  }

  advance(now: number): void {
    this.#requests.advance(now);
    if (this.#isBusy || now < this.#stabilizeAt) return;
    this.#isBusy = true;
    if (this.pointers === undefined) this.#join(now);
    else {
      this.#lookups.fix(this.pointers, now);
      if (++this.#periods % mergeEvery === 0) this.#lookForOtherRing(now);
      this.#stabilize(this.pointers.successors[0]!, now);
    }
  }

  receive(from: NodeId, { number, kind }: ChordMessage, now: number): void {
    switch (kind?.$case) {
      case "ask":
        return this.#send(from, number, { $case: "pointers", value: this.#describe(now) });
      case "find":
        return this.#send(from, number, {
          $case: "hop",
          value: this.#lookups.hop(kind.value, this.pointers),
        });
      case "before":
        return this.#rectify(kind.value, now);
      case "pointers":
      case "hop":
        return this.#requests.answered(from, number, kind, now);
    }
  }

  drain(): readonly ChordEffect[] {
    return this.#effects.splice(0);
  }

  // --- Lookups -------------------------------------------------------------------------------------------------------

  /** Looks up the owner of an identifier. Returns the number that the `found` effect will have. */
  find(id: Identifier, now: number): number {
    const number = ++this.#lookupCount;
    this.#lookUp(id, now, ({ owners = [], path }) => {
      this.#lastFound = [...this.#lastFound, ...owners].slice(-lastFoundMax);
      this.#effects.push({ type: "found", lookup: number, owners, path });
    });
    return number;
  }

  /** Starts at this node, or at known nodes if this node is not a member. */
  #lookUp(id: Identifier, now: number, ended: (lookup: Lookup, now: number) => void): void {
    if (this.pointers) this.#lookups.find(id, this.pointers, now, ended);
    else this.#lookups.findThrough(this.#entryPoints, id, now, ended);
  }

  // --- Joining -------------------------------------------------------------------------------------------------------

  #join(now: number): void {
    const { self, founders = [] } = this.#options;
    if (this.#founding.isReady(now)) return this.#found(founders, now);
    this.#lookUp(self.id, now, ({ owners, path }, then) => {
      if (path.length === 0 && founders.length > 0) return this.#found(founders, then);
      this.#endPeriod(then);
      if (!this.#isList(owners)) return;
      const [successor] = owners;
      // Another node still lists an earlier process of this node, and will soon find that process dead.
      if (successor!.node === self.node) return;
      if (successor!.id === self.id) return void this.#effects.push({ type: "taken", by: successor! });
      this.pointers = joined(self, path.at(-1)!, owners);
      this.#behind = [];
      this.#effects.push({ type: "joined" });
      this.#stabilizeAt = then;
    });
  }

  /** No node is on a ring: the founders start one. */
  #found(founders: readonly Contact[], since: number): void {
    const { self, successors, stabilizeIntervalMs } = this.#options;
    const remote: (RemotePointers | undefined)[] = [];
    const others = founders.filter(({ node }) => node !== self.node);
    for (const { node } of others)
      this.#requests.ask(node, { $case: "ask", value: {} }, since, (answer, now) => {
        remote.push(answer?.$case === "pointers" ? answer.value : undefined);
        if (remote.length < others.length) return;
        const mayStart = this.#founding.heard(remote, since, now);
        this.#endPeriod(now);
        if (mayStart) {
          ({ pointers: this.pointers, behind: this.#behind } = placeAmong(founders, self, successors));
          this.#effects.push({ type: "joined" });
          // Gives the other founders time to start.
          this.#stabilizeAt = now + 2 * stabilizeIntervalMs;
        } else if (this.#founding.isReady(now)) this.#stabilizeAt = now + stabilizeIntervalMs / 10;
      });
  }

  // --- Stabilize and rectify -----------------------------------------------------------------------------------------

  /** Step 1: ask the successor for its successor list and predecessor. */
  #stabilize(successor: Contact, now: number): void {
    this.#ask(successor, now, (remote, then) => {
      if (remote === undefined) return this.#dropSuccessor(then);
      this.#follow(successor, remote);
      const [own, candidate] = [this.pointers!, this.#candidate];
      this.#candidate = undefined;
      if (isNearer(own, remote.predecessor!)) this.#approach(remote.predecessor!, then);
      else if (candidate && isNearer(own, candidate)) this.#approach(candidate, then);
      else this.#endStabilization(then);
    });
  }

  /**
   * After a partition there may be two rings whose members consider each other dead. So a member regularly looks up its own
   * successor through one of the dead nodes or a seed. If the result is nearer than the current successor, the rings merge.
   */
  #lookForOtherRing(now: number): void {
    const { self, seeds } = this.#options;
    const entryPoints = [...this.#consideredDead, ...seeds];
    const entryPoint = entryPoints[(this.#periods / mergeEvery) % entryPoints.length];
    if (entryPoint === undefined) return;
    this.#lookups.findThrough([entryPoint], this.#lookups.next, now, ({ owners }) => {
      this.#candidate = owners?.find(({ node }) => node !== "" && node !== self.node);
    });
  }

  #markDead(contact: Contact): void {
    this.#lookups.fingers.forget(contact);
    if (contact.node === "") return;
    this.#consideredDead = [...this.#consideredDead.filter(({ id }) => id !== contact.id), contact].slice(
      -consideredDeadMax,
    );
  }

  /** Step 2: the successor's predecessor is nearer. That node becomes the successor once it has replied. */
  #approach(nearer: Contact, now: number): void {
    this.#ask(nearer, now, (remote, then) => {
      if (remote !== undefined) this.#follow(nearer, remote);
      this.#endStabilization(then);
    });
  }

  /** Only the successor knows its current address. Other nodes copy that address from this node's list. */
  #follow(successor: Contact, { address = successor.address, successors }: RemotePointers): void {
    this.pointers = following(this.pointers!, { ...successor, address }, successors);
  }

  #dropSuccessor(now: number): void {
    const dead = this.pointers!.successors[0]!;
    const { hasLeft, stabilizeIntervalMs } = this.#options;
    if (hasLeft?.(dead.node)) this.#bridgesUntil = now + bridgingPeriods * stabilizeIntervalMs;
    this.#markDead(dead);
    this.pointers = withoutSuccessor(this.pointers!, this.#options.bits);
    if (this.pointers.successors.some(({ node }) => node !== "")) this.#endStabilization(now);
    else if (now < this.#bridgesUntil) return this.#bridgeGap(now);
    else this.#loseRing(this.pointers, now);
    this.#stabilizeAt = now;
  }

  /**
   * The successors have left together. If this node gave up the ring, its predecessor would have no successor either, and so on.
   * So it follows the nearest member that it knows, and stabilization leads it back to the end of the gap. Failures alone do not
   * allow this, because a few nodes that are cut off would form a ring.
   */
  #bridgeGap(since: number): void {
    const { self, seeds, bits } = this.#options;
    const all = [...seeds, ...this.#lastFound, ...this.#lookups.fingers, ...this.predecessors];
    const known = [...new Map(all.map((contact) => [contact.id, contact])).values()]
      .filter(({ id }) => id !== self.id)
      .sort((one, other) => distance(self.id, one.id, bits) - distance(self.id, other.id, bits));
    const replies = new Map<Contact, RemotePointers | undefined>();
    const decide = (now: number): void => {
      if (replies.size < known.length) return;
      const nearest = known.find((contact) => replies.get(contact));
      if (nearest) {
        this.#follow(nearest, replies.get(nearest)!);
        this.#endStabilization(now);
      } else this.#loseRing(this.pointers!, now);
      this.#stabilizeAt = now;
    };
    if (known.length === 0) decide(since);
    for (const contact of known)
      this.#ask(contact, since, (remote, now) => {
        replies.set(contact, remote);
        decide(now);
      });
  }

  /** All successors are dead, so this node has to join again. A single node does not form a ring. */
  #loseRing({ predecessor }: Pointers, now: number): void {
    this.#entryPoints = [...this.#options.seeds, predecessor, ...this.#lookups.fingers];
    this.pointers = undefined;
    this.#endPeriod(now);
  }

  #endStabilization(now: number): void {
    const value = { ...this.#options.self, behind: [...this.predecessors] };
    this.#send(this.pointers!.successors[0]!.node, 0, { $case: "before", value });
    this.#endPeriod(now);
  }

  #endPeriod(now: number): void {
    this.#isBusy = false;
    this.#stabilizeAt = now + this.#options.stabilizeIntervalMs;
  }

  /** A node reports that it precedes this node. */
  #rectify({ behind, ...candidate }: Neighbour, now: number): void {
    const own = this.pointers;
    if (own === undefined || !this.#isContact(candidate)) return;
    const { self, predecessor } = own;
    if (candidate.id === self.id) return;
    const follow = (pointers: Pointers): void => {
      this.pointers = pointers;
      this.#behind = behind.slice(0, this.#options.successors - 1);
    };
    // The same predecessor may have a new address.
    if (candidate.id === predecessor.id || isCloser(own, candidate)) return follow(rectified(own, candidate));
    if (this.#isChecking) return;
    this.#isChecking = true;
    this.#ask(predecessor, now, (remote) => {
      this.#isChecking = false;
      if (remote === undefined && this.pointers?.predecessor.id === predecessor.id)
        follow(rectified(this.pointers, candidate));
    });
  }

  // --- Messages ------------------------------------------------------------------------------------------------------

  /** Asks a node for its pointers. `undefined`: it did not reply or is not a member, and counts as dead. */
  #ask(
    contact: Contact,
    now: number,
    settle: (remote: RemotePointers | undefined, now: number) => void,
  ): void {
    if (contact.node === "") return settle(undefined, now);
    this.#requests.ask(contact.node, { $case: "ask", value: {} }, now, (answer, then) => {
      const remote = answer?.$case === "pointers" ? answer.value : undefined;
      const isSound =
        remote?.member && this.#isList(remote.successors) && this.#isContact(remote.predecessor);
      settle(isSound ? remote : undefined, then);
    });
  }

  #describe(now: number): RemotePointers {
    const ready = this.#founding.isReady(now);
    if (this.pointers === undefined) return { member: false, predecessor: undefined, successors: [], ready };
    const { self, predecessor, successors } = this.pointers;
    return { member: true, predecessor, successors: [...successors], ready, address: self.address };
  }

  #isContact(contact: Contact | undefined): contact is Contact {
    return contact !== undefined && contact.id < 2 ** this.#options.bits;
  }

  #isList(contacts: readonly Contact[] | undefined): contacts is readonly Contact[] {
    return (
      contacts?.length === this.#options.successors && contacts.every((contact) => this.#isContact(contact))
    );
  }

  #send(to: NodeId, number: number, kind: ChordMessage["kind"]): void {
    this.#effects.push({ type: "send", to, message: { number, kind } });
  }
}
