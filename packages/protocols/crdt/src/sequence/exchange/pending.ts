import { equalBytes } from "@coterie/ports";
import { getOrCreate } from "../../collections.ts";
import { PendingFullError } from "../../errors.ts";
import type { MissingCause } from "../replicas.ts";

/** The updates that wait for the operations `[from, to)` of one replica. */
interface Waiting {
  from: number;
  to: number;
  /** No key of `updates` is lower. */
  lowest: number;
  /** The updates by the number of operations that they need. */
  readonly updates: Map<number, Uint8Array[]>;
}

const none: readonly MissingCause[] = [];

/** A bounded buffer for updates that depend on missing operations. No call visits the updates that keep waiting. */
export class Pending {
  readonly #bytesMax: number;
  /** Created for the first update, because most texts never buffer one. */
  #byReplica: Map<string, Waiting> | undefined;
  #byHash: Map<number, Uint8Array[]> | undefined;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The operations that the pending updates wait for, as one range for each replica. */
  get missing(): readonly MissingCause[] {
    if (this.#bytes === 0) return none;
    return Array.from(this.#byReplica!, ([replica, { from, to }]) => ({ replica, from, to }));
  }

  /** Throws PendingFullError if there is no room for an update of `bytes` bytes. */
  admit(bytes: number, sizeSoFar: number): void {
    if (this.#bytes + sizeSoFar + bytes > this.#bytesMax) throw new PendingFullError(bytes, this.#bytesMax);
  }

  hold(bytes: Uint8Array, { replica, from, to }: MissingCause): void {
    if (this.holds(bytes)) return;
    this.#byReplica ??= new Map();
    this.#byHash ??= new Map();
    const waiting = getOrCreate(this.#byReplica, replica, () => ({
      from,
      to,
      lowest: to,
      updates: new Map(),
    }));
    waiting.from = from;
    waiting.to = Math.max(waiting.to, to);
    waiting.lowest = Math.min(waiting.lowest, to);
    const copy = new Uint8Array(bytes);
    add(waiting.updates, to, copy);
    add(this.#byHash, hashOf(copy), copy);
    this.#bytes += copy.length;
  }

  holds(bytes: Uint8Array): boolean {
    return this.#byHash?.get(hashOf(bytes))?.some((held) => equalBytes(held, bytes)) === true;
  }

  /** Removes and returns the updates whose first missing operations have arrived. Others may still be missing. */
  takeReady(next: (replica: string) => number): Uint8Array[] {
    const ready: Uint8Array[] = [];
    if (this.#bytes === 0) return ready;
    for (const [replica, waiting] of this.#byReplica!) {
      const { lowest, updates } = waiting;
      const arrived = next(replica);
      waiting.from = arrived;
      if (arrived < lowest) continue;
      const count = arrived - lowest + 1;
      const keys =
        count < updates.size
          ? Array.from({ length: count }, (_, at) => lowest + at)
          : [...updates.keys()].filter((to) => to <= arrived).sort((a, b) => a - b);
      for (const to of keys) {
        for (const bytes of updates.get(to) ?? []) ready.push(bytes);
        updates.delete(to);
      }
      waiting.lowest = arrived + 1;
      if (updates.size === 0) this.#byReplica!.delete(replica);
    }
    for (const bytes of ready) {
      const hash = hashOf(bytes);
      const same = this.#byHash!.get(hash)!;
      if (same.length === 1) this.#byHash!.delete(hash);
      else same.splice(same.indexOf(bytes), 1);
      this.#bytes -= bytes.length;
    }
    return ready;
  }
}

function add(map: Map<number, Uint8Array[]>, key: number, bytes: Uint8Array): void {
  const others = map.get(key);
  if (others) others.push(bytes);
  else map.set(key, [bytes]);
}

/** FNV-1a. A CRC would not work, because it is the same for all updates that end with their own CRC. */
function hashOf(bytes: Uint8Array): number {
  let hash = 0x811c9dc5;
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x01000193);
  return hash >> 1;
}
