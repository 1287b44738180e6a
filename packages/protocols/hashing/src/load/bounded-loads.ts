import { NoNodesError } from "../errors.ts";
import type { Key } from "../hash/key.ts";
import { checkedNumber, checkedPlacement } from "../options.ts";
import type { Placement } from "../placement.ts";

export interface BoundedLoadsOptions {
  /** How far above its fair share a node may be loaded: 0.01 to 100, default 0.25. */
  readonly epsilon?: number | undefined;
}

/** A key that moved to another node. */
export interface KeyMove {
  readonly key: Key;
  readonly from: string;
  readonly to: string;
}

interface Assigned {
  readonly key: Key;
  readonly hash: number;
  /** The owner according to the placement. */
  owner: string;
  /** The node that has the key. It differs from the owner if the owner was full. */
  node: string;
}

/**
 * Consistent hashing with bounded loads (Mirrokni, Thorup and Zadimoghaddam, 2018): of m assigned keys, no node holds
 * more than ceil((1 + epsilon) m share), where share is the node's weight divided by the sum of all weights. A key whose
 * owner is full goes to the next of its `owners` that has room.
 *
 * Works with any placement. A key's node depends on the keys that were assigned before it, so one process must decide
 * and tell the others. The paper moves a key back as soon as its owner has room. Here the key stays until its owner
 * changes or its node exceeds its bound. This moves fewer keys, but leaves a few more of them away from their owner.
 *
 * `assign` O(full nodes skipped). `release` O(nodes). The first call after a change of the placement O(keys).
 */
export class BoundedLoads {
  readonly epsilon: number;
  readonly #placement: Placement;
  readonly #keys: Map<string | number, Assigned> = new Map();
  /** The keys of each node. */
  #held: Map<string, Set<Assigned>> = new Map();
  /** Each node's weight, divided by the sum of all weights. */
  readonly #shares: Map<string, number> = new Map();
  /** The keys that have moved since the last call of `moves`, and the node that each of them was on at that time. */
  readonly #movedFrom: Map<Assigned, string> = new Map();
  #revision = -1;

  constructor(placement: Placement, options: BoundedLoadsOptions = {}) {
    this.epsilon = checkedNumber("epsilon", options.epsilon ?? 0.25, 0.01, 100);
    this.#placement = checkedPlacement(placement);
  }

  /** The number of assigned keys. */
  get size(): number {
    return this.#keys.size;
  }

  /** The key's node. Assigns the key if necessary. @throws NoNodesError, InvalidKeyError */
  assign(key: Key): string {
    const hash = this.#placement.hash(key);
    this.#synchronize();
    const known = this.#keys.get(mapKey(key));
    if (known !== undefined) return known.node;
    const owner = this.#placement.ownerAt(hash);
    const assigned: Assigned = { key, hash, owner, node: owner };
    this.#keys.set(mapKey(key), assigned);
    this.#put(assigned);
    return assigned.node;
  }

  /** The key's node, or undefined if the key is not assigned. @throws InvalidKeyError */
  owner(key: Key): string | undefined {
    this.#placement.hash(key);
    this.#synchronize();
    return this.#keys.get(mapKey(key))?.node;
  }

  /** Removes a key. Returns whether it was assigned. Other keys may have to move, because all bounds become lower. */
  release(key: Key): boolean {
    this.#placement.hash(key);
    this.#synchronize();
    const assigned = this.#keys.get(mapKey(key));
    if (assigned === undefined) return false;
    this.#keys.delete(mapKey(key));
    this.#movedFrom.delete(assigned);
    this.#held.get(assigned.node)!.delete(assigned);
    this.#enforceBounds();
    return true;
  }

  /** The keys that moved since the last call, because nodes were added or removed or keys released. Each is listed once. */
  moves(): KeyMove[] {
    this.#synchronize();
    const moves: KeyMove[] = [];
    for (const [{ key, node }, from] of this.#movedFrom)
      if (from !== node) moves.push({ key, from, to: node });
    this.#movedFrom.clear();
    return moves;
  }

  /** The number of keys on each node. */
  loads(): Map<string, number> {
    this.#synchronize();
    return new Map(Array.from(this.#held, ([id, held]) => [id, held.size]));
  }

  /** The maximum number of keys that the node may currently hold, or 0 for an unknown node. */
  bound(id: string): number {
    this.#synchronize();
    return this.#boundOf(id);
  }

  #boundOf(id: string): number {
    return Math.ceil((1 + this.epsilon) * this.#keys.size * (this.#shares.get(id) ?? 0));
  }

  /** Applies changes of the placement: moves keys whose owner changed or whose node was removed. */
  #synchronize(): void {
    const placement = this.#placement;
    if (this.#revision === placement.revision) return;
    if (placement.size === 0 && this.#keys.size > 0) throw new NoNodesError();
    this.#revision = placement.revision;
    const nodes = placement.nodes();
    const total = nodes.reduce((sum, node) => sum + node.weight, 0);
    const before = this.#held;
    this.#held = new Map(nodes.map((node) => [node.id, before.get(node.id) ?? new Set()]));
    this.#shares.clear();
    for (const node of nodes) this.#shares.set(node.id, node.weight / total);
    const displaced: Assigned[] = [];
    for (const assigned of this.#keys.values()) {
      const owner = placement.ownerAt(assigned.hash);
      if (owner === assigned.owner && this.#held.has(assigned.node)) continue;
      assigned.owner = owner;
      this.#held.get(assigned.node)?.delete(assigned);
      displaced.push(assigned);
    }
    for (const assigned of displaced) this.#move(assigned);
    this.#enforceBounds();
  }

  /** Moves keys away from nodes above their bound, starting with keys that another node owns. */
  #enforceBounds(): void {
    for (const [id, held] of this.#held) {
      let over = held.size - this.#boundOf(id);
      if (over <= 0) continue;
      const ownedLast = [...held].sort((a, b) => Number(a.owner === id) - Number(b.owner === id));
      for (const assigned of ownedLast) {
        if (over-- === 0) break;
        held.delete(assigned);
        this.#move(assigned);
      }
    }
  }

  #move(assigned: Assigned): void {
    if (!this.#movedFrom.has(assigned)) this.#movedFrom.set(assigned, assigned.node);
    this.#put(assigned);
  }

  /**
   * Puts a key on the first of its owners that has room. At least one owner has room, because the bounds add up to at least m.
   */
  #put(assigned: Assigned): void {
    for (let tried = 0, count = 1; ; tried = count, count *= 4) {
      for (const id of this.#placement.ownersAt(assigned.hash, count).slice(tried)) {
        const held = this.#held.get(id)!;
        if (held.size >= this.#boundOf(id)) continue;
        held.add(assigned);
        assigned.node = id;
        return;
      }
    }
  }
}

/** Converts a key to a key for a `Map`. Different keys have different results. */
function mapKey(key: Key): string | number {
  if (typeof key === "number") return key;
  if (typeof key === "string") return `s${key}`;
  let text = "b";
  for (const byte of key) text += String.fromCharCode(byte);
  return text;
}
