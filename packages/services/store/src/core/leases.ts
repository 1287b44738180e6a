import type { Bytes } from "./key-range.ts";
import type { LeaseId } from "./lease-id.ts";
import { Tree } from "./tree.ts";

export interface Lease {
  /** Rounded if the id is not a safe integer. */
  readonly id: number;
  readonly exactId: LeaseId;
  readonly ttlMs: number;
  /** The log time at which the lease ends. */
  deadline: number;
  readonly keys: Set<Bytes>;
}

/** Leases use log time, which is the same on all members and stops while there is no leader. So leases never end early. */
export class Leases {
  readonly #byId: Map<LeaseId, Lease> = new Map();
  readonly #byDeadline: Tree<Lease, undefined> = new Tree<Lease, undefined>(
    undefined,
    (a, b) => a.deadline - b.deadline || (a.exactId < b.exactId ? -1 : a.exactId > b.exactId ? 1 : 0),
  );

  get size(): number {
    return this.#byId.size;
  }

  get first(): Lease | undefined {
    return this.#byDeadline.minKey();
  }

  get(id: LeaseId): Lease | undefined {
    return this.#byId.get(id);
  }

  add(id: LeaseId, ttlMs: number, deadline: number): Lease {
    const lease = { id: Number(id), exactId: id, ttlMs, deadline, keys: new Set<Bytes>() };
    this.#byId.set(id, lease);
    this.#byDeadline.set(lease, undefined);
    return lease;
  }

  renew(lease: Lease, now: number): void {
    this.#byDeadline.delete(lease);
    lease.deadline = now + lease.ttlMs;
    this.#byDeadline.set(lease, undefined);
  }

  remove(lease: Lease): void {
    this.#byDeadline.delete(lease);
    this.#byId.delete(lease.exactId);
  }

  /** Detaches a key from one lease, and attaches it to another. 0 means no lease. */
  move(key: Bytes, from: LeaseId, to: LeaseId): void {
    if (from === to) return;
    this.#byId.get(from)?.keys.delete(key);
    this.#byId.get(to)?.keys.add(key);
  }

  [Symbol.iterator](): IterableIterator<Lease> {
    return this.#byId.values();
  }
}
