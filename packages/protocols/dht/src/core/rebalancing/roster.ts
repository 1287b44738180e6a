import { deleteOldest } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { TableStatus } from "../../gen/dht.ts";
import { majority, type Placement } from "../placement/member-placement.ts";
import type { Replica } from "../storage/replica.ts";
import type { Round } from "./round.ts";

/** Number of nodes of which a node remembers that they are lost, or have left its ring. */
const leftMax = 64;
const departedRounds = 10;

/**
 * The nodes that may hold values. A list of live members omits the nodes behind a partition and those that have not restarted
 * yet. The roster keeps them on disk until their values have been replicated again.
 */
export class Roster {
  readonly #replica: Replica;
  #placement: Placement;
  /** Nodes that have handed over their values, but are still listed as members. A ring may list them only later. */
  #left: Set<NodeId> = new Set();
  /** The nodes that have left, until the members list them again. Each has the time of the first doubt since then. */
  readonly #departed: Map<NodeId, number | undefined> = new Map();
  /** Number of members that have not left. */
  #staying = 0;
  /** The nodes that this one forgot when fewer than a quorum remained. They may still hand over their values. */
  #forgotten: Set<NodeId> = new Set();
  /** The nodes of the roster that are not members. */
  absent: readonly NodeId[] = [];

  constructor(replica: Replica, placement: Placement) {
    this.#replica = replica;
    this.#placement = placement;
    this.change(placement);
  }

  get nodes(): readonly NodeId[] {
    return this.#replica.state.roster?.nodes ?? [];
  }

  get left(): readonly NodeId[] {
    return [...this.#left].slice(-leftMax);
  }

  /** The nodes that have left, for peers that missed their handoff. A node in doubt may miss their return, so its news ends. */
  get departed(): readonly NodeId[] {
    const { wall, repairIntervalMs } = this.#replica.options;
    const isCurrent = (doubtMs: number | undefined): boolean =>
      doubtMs === undefined || Math.abs(wall() - doubtMs) < departedRounds * repairIntervalMs;
    return [...this.#departed].flatMap(([node, doubtMs]) => (isCurrent(doubtMs) ? node : []));
  }

  /** Whether the absent nodes may have all copies of a key, or may go on by themselves. */
  get isInDoubt(): boolean {
    return !this.tolerates(0);
  }

  /** Whether the remaining nodes are so few that the absent ones may have replaced them. */
  get isCutOff(): boolean {
    return this.isInDoubt && this.nodes.length - this.absent.length < this.#replica.state.members;
  }

  /** The absent nodes, and those that were replaced while some owner may still wait for their copies. */
  get missing(): readonly NodeId[] {
    const lost = this.#replica.state.lost?.nodes.filter((node) => this.#isAbsent(node));
    return lost ? [...new Set([...lost, ...this.absent])] : this.absent;
  }

  /** Whether so many nodes have failed together that they may have acknowledged a write by themselves. */
  get missesQuorum(): boolean {
    const { lost, members } = this.#replica.state;
    // One that has returned may have lost its disk.
    return this.missing.length >= (lost?.isQuorum ? 1 : majority(members));
  }

  /** Whether all other nodes have left, although some are still listed as members. */
  get isLast(): boolean {
    const { members, self } = this.#placement;
    const isOnly = members.length > 1 && this.#staying === 1 && members.includes(self);
    return isOnly && this.#replica.state.members === 1 && this.absent.length === 0;
  }

  /** Whether the absent nodes and this many silent ones are fewer than the copies of a key, and leave a strict majority. */
  tolerates(silent: number): boolean {
    const missing = this.absent.length + silent;
    return missing === 0 || (missing < this.#replica.state.members && 2 * missing < this.nodes.length);
  }

  change(placement: Placement): void {
    this.#placement = placement;
    const listed = placement.members.filter((node) => this.#left.has(node));
    this.#left = new Set(placement.isDistant ? this.left : listed);
    if (this.#departed.size > 0)
      for (const node of placement.members) if (!this.#left.has(node)) this.#departed.delete(node);
    this.#staying = placement.members.length - listed.length;
    if (this.#seesQuorum) this.#forgotten.clear();
    // The count does not fall with the members, so that an isolated node does not count itself as a majority.
    const members = Math.min(
      placement.holders,
      placement.isPartial ? Number.POSITIVE_INFINITY : this.#staying,
    );
    if (members > this.#replica.state.members) this.#replica.updateState({ members });
    this.#store(this.nodes);
    // New nodes must not make up for the absent ones.
    if (!this.isInDoubt) this.#store([...this.absent, ...placement.members]);
    else
      for (const [node, doubtMs] of this.#departed)
        this.#departed.set(node, doubtMs ?? this.#replica.options.wall());
  }

  #isAbsent(node: NodeId): boolean {
    return !this.#placement.members.includes(node) && !this.#placement.isDistant?.(node);
  }

  get #seesQuorum(): boolean {
    return this.#placement.members.length >= majority(this.#replica.state.members);
  }

  /** After a round, forgets absent nodes that have been replaced, and ends the founding once all members are complete. */
  review({ silent, tables, polls }: Round, own: TableStatus): void {
    const { foundedAt, founding, members } = this.#replica.state;
    for (const [node, table] of tables) if (table.ready) this.#restore(node);
    for (const table of tables.values()) this.#learnLeft(table);
    if (!polls || (silent.size > 0 && !this.tolerates(silent.size))) return;
    const ready = [...tables.values()].filter((one) => one.ready && one.foundedAt === foundedAt);
    // The absent nodes may have been replaced while this node was away.
    const current = ready.filter((one) => !one.inDoubt && one.rosterSize <= this.#placement.members.length);
    const doubting = 1 + [...tables.values()].filter((one) => one.inDoubt).length;
    const isOutdated = this.isCutOff && doubting < members && current.length >= majority(members);
    // A node that returns after it has left answers for nothing, so it may trust one peer, as a new node does.
    const beginsAgain = this.#placement.arcs.length > 0 && this.#replica.state.complete.length === 0;
    const allAreReady = ready.length === tables.size;
    if (isOutdated || (beginsAgain && this.isInDoubt && current.length > 0)) this.reset();
    else if (own.ready && !this.isCutOff)
      this.#replace(allAreReady && silent.size === 0 && ![own, ...ready].some((one) => one.waits));
    if (founding && own.ready && silent.size < majority(members) && allAreReady)
      this.#replica.updateState({ founding: false });
  }

  /** Forgets the absent nodes. */
  reset(): void {
    if (!this.#seesQuorum) for (const node of this.absent) this.#forgotten.add(node);
    this.#store(this.#placement.members);
  }

  /** Forgets the absent nodes, whose values have been copied. `isOver`: no owner waits for further copies. */
  #replace(isOver: boolean): void {
    const nodes = isOver ? [] : this.missing.slice(0, leftMax);
    const { lost } = this.#replica.state;
    if (nodes.length === 0 ? lost !== undefined : nodes.join() !== lost?.nodes.join())
      this.#replica.updateState({
        lost: nodes.length === 0 ? undefined : { nodes, isQuorum: this.missesQuorum },
      });
    this.reset();
  }

  /** Forgets the absent nodes, which will not return. */
  acceptLoss(): void {
    this.#replace(true);
    this.#lowerQuorum();
  }

  /** Forgets a node that has handed over its values. */
  remove(node: NodeId): void {
    const wasListed = this.nodes.includes(node) || this.#forgotten.delete(node);
    const { lost } = this.#replica.state;
    if (lost?.nodes.includes(node))
      this.#replica.updateState({
        lost: { nodes: lost.nodes.filter((one) => one !== node), isQuorum: false },
      });
    this.#left.add(node);
    this.#departed.set(node, undefined);
    if (this.#departed.size > leftMax) deleteOldest(this.#departed);
    this.#store(this.nodes);
    this.change(this.#placement);
    if (wasListed && this.#forgotten.size === 0) this.#lowerQuorum();
  }

  /** A table with fewer nodes than copies needs a majority of these nodes. Failures alone never show that a table has shrunk. */
  #lowerQuorum(): void {
    const { nodes } = this;
    if (this.#placement.isPartial) return;
    if (nodes.length < this.#replica.state.members && nodes.includes(this.#placement.self))
      this.#replica.updateState({ members: nodes.length });
  }

  /** A node that leaves tells only the members that it sees, which on a ring are its neighbours. Others may list it too. */
  #learnLeft(peer: TableStatus): void {
    for (const node of peer.left?.nodes ?? []) if (this.missing.includes(node)) this.remove(node);
  }

  /** A node that had left owns values again. */
  #restore(node: NodeId): void {
    if (this.#left.delete(node)) this.change(this.#placement);
  }

  #store(all: readonly NodeId[]): void {
    const placement = this.#placement;
    const nodes = all.filter((node) => !this.#left.has(node));
    const [before, members] = [new Set(this.nodes), new Set(placement.members)];
    this.absent = nodes.filter((node) => !members.has(node) && !placement.isDistant?.(node));
    // Before it knows of a table, a node has no values to miss.
    if (this.#replica.state.foundedAt === 0) this.absent = [];
    else if (nodes.length !== before.size || nodes.some((node) => !before.has(node)))
      this.#replica.updateState({ roster: { nodes } });
  }
}
