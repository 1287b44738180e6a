import type { NodeId } from "@coterie/host";
import type { TableStatus } from "../../gen/dht.ts";
import type { Placement } from "../placement/member-placement.ts";
import type { Replica } from "../storage/replica.ts";

/**
 * The nodes that may hold values. A list of live members omits the nodes behind a partition and those that have not restarted
 * yet. The roster keeps them on disk until their values have been replicated again.
 */
export class Roster {
  readonly #replica: Replica;
  #placement: Placement;
  /** Nodes that have handed over their values, but are still listed as members. */
  #left: Set<NodeId> = new Set();
  /** The nodes that this one forgot when it became the only member. They may still hand over their values. */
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

  /** Whether the absent nodes are enough to have all copies of a key. */
  get isInDoubt(): boolean {
    return !this.tolerates(0);
  }

  /** Whether the remaining nodes are so few that the absent ones may have replaced them. */
  get isCutOff(): boolean {
    return this.isInDoubt && this.nodes.length - this.absent.length < this.#replica.state.members;
  }

  /** Whether all other nodes have left, although some are still listed as members. */
  get isLast(): boolean {
    const { members, self } = this.#placement;
    const isOnly = this.#left.size > 0 && members.length === this.#left.size + 1 && members.includes(self);
    return isOnly && this.#replica.state.members === 1 && this.absent.length === 0;
  }

  /** Whether the absent nodes and this many silent ones are fewer than the copies of a key. */
  tolerates(silent: number): boolean {
    return this.absent.length + silent < Math.max(1, this.#replica.state.members);
  }

  /** Whether this member may see no holder of a key, while a peer sees more of the table. */
  seesLessThan(peer: TableStatus): boolean {
    const { arcs, members } = this.#placement;
    return arcs.length > 0 && this.isInDoubt && !peer.inDoubt && peer.rosterSize > members.length;
  }

  change(placement: Placement): void {
    this.#placement = placement;
    this.#left = new Set(placement.members.filter((node) => this.#left.has(node)));
    if (placement.members.length > 1) this.#forgotten.clear();
    // The count does not fall with the members, so that an isolated node does not count itself as a majority.
    const members = this.isLast ? 1 : placement.holders;
    if (members > this.#replica.state.members) this.#replica.updateState({ members });
    this.#store(this.nodes);
    // New nodes must not make up for the absent ones.
    if (!this.isInDoubt) this.#store([...this.absent, ...placement.members]);
  }

  /** Forgets the absent nodes. */
  reset(): void {
    if (this.#placement.members.length === 1 && this.absent.length > 0)
      this.#forgotten = new Set(this.absent);
    this.#store(this.#placement.members);
  }

  /** Forgets the absent nodes, which will not return. */
  acceptLoss(): void {
    this.reset();
    this.#continueIfLast();
  }

  /** Forgets a node that has handed over its values. */
  remove(node: NodeId): void {
    const wasListed = this.nodes.includes(node) || this.#forgotten.delete(node);
    this.#left.add(node);
    this.#store(this.nodes);
    this.change(this.#placement);
    if (wasListed && this.#forgotten.size === 0) this.#continueIfLast();
  }

  /** The last node is a majority by itself. Failures alone never show that a node is the last. */
  #continueIfLast(): void {
    if (this.nodes.length === 1 && this.nodes[0] === this.#placement.self)
      this.#replica.updateState({ members: 1 });
  }

  /** A node that had left owns values again. */
  restore(node: NodeId): void {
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
