import type { Host } from "@coterie/node-kit";
import { getOrCreate } from "../../core/maps.ts";
import { isOlder, type TransactionId } from "../../core/transaction-id.ts";

/** Time that the other readers wait to see whether the first reader of a key writes it. */
const graceMs = 50;

interface Turn {
  readonly holder: TransactionId;
  phase: "locking" | "read" | "written";
  /** Younger readers, the oldest first. */
  readonly waiting: { readonly owner: TransactionId; readonly proceed: () => void }[];
  cancelTimer?: (() => void) | undefined;
}

/**
 * Prevents conflicts on hot keys. If several transactions read a key and then write it, all but one must be aborted. So
 * younger readers wait for the first reader. If it writes the key, they read one after another; if it does not, they all
 * proceed. This only delays reads: the locks alone provide isolation. Readers wait only for older transactions, as in
 * wound-wait, so there are no deadlocks.
 */
export class ReadTurns {
  readonly #clock: Host["clock"];
  readonly #turns: Map<string, Turn> = new Map();
  /** The keys that each transaction has used, with its wait for each of them. */
  readonly #keys: Map<TransactionId, Map<string, Promise<void> | undefined>> = new Map();
  /** The waits that have not ended. */
  readonly #waits: Set<Promise<void> | undefined> = new Set();

  constructor(clock: Host["clock"]) {
    this.#clock = clock;
  }

  /** Called before each operation. Returns undefined if it need not wait. Operations on one key keep their order. */
  enter(owner: TransactionId, key: string, isWrite: boolean): Promise<void> | undefined {
    const keys = getOrCreate(this.#keys, owner, () => new Map());
    if (!keys.has(key)) keys.set(key, isWrite ? undefined : this.#queue(owner, key));
    return keys.get(key);
  }

  #queue(owner: TransactionId, key: string): Promise<void> | undefined {
    const turn = getOrCreate(
      this.#turns,
      key,
      (): Turn => ({ holder: owner, phase: "locking", waiting: [] }),
    );
    if (turn.holder === owner || !isOlder(turn.holder, owner)) return undefined;
    const { promise, resolve } = Promise.withResolvers<void>();
    const proceed = (): void => {
      this.#waits.delete(promise);
      resolve();
    };
    this.#waits.add(promise);
    const place = turn.waiting.findLastIndex((other) => isOlder(other.owner, owner)) + 1;
    turn.waiting.splice(place, 0, { owner, proceed });
    this.#startTimer(key, turn);
    return promise;
  }

  /** The transactions whose turns `owner` waits for, unless a timer ends the wait. */
  blockersOf(owner: TransactionId): TransactionId[] {
    return [...(this.#keys.get(owner) ?? [])].flatMap(([key, wait]) => {
      const turn = this.#turns.get(key);
      return this.#waits.has(wait) && turn && turn.phase !== "read" ? [turn.holder] : [];
    });
  }

  /** Called when a transaction has the lock for a read. */
  hasRead(owner: TransactionId, key: string): void {
    const turn = this.#turns.get(key);
    if (turn?.holder !== owner || turn.phase !== "locking") return;
    turn.phase = "read";
    this.#startTimer(key, turn);
  }

  /** Called before a write. */
  writes(owner: TransactionId, key: string): void {
    const turn = this.#turns.get(key);
    if (turn?.holder !== owner) return;
    turn.phase = "written";
    turn.cancelTimer?.();
  }

  /** Called when a transaction loses its locks. */
  leave(owner: TransactionId): void {
    for (const key of this.#keys.get(owner)?.keys() ?? []) {
      const turn = this.#turns.get(key);
      if (turn === undefined) continue;
      const place = turn.holder === owner ? -1 : turn.waiting.findIndex((reader) => reader.owner === owner);
      if (place >= 0) turn.waiting.splice(place, 1)[0]!.proceed();
      if (turn.holder !== owner) continue;
      const next = turn.phase === "read" ? undefined : turn.waiting.shift();
      if (next === undefined) this.#open(key, turn);
      else this.#turns.set(key, { holder: next.owner, phase: "locking", waiting: turn.waiting });
      next?.proceed();
    }
    this.#keys.delete(owner);
  }

  #startTimer(key: string, turn: Turn): void {
    if (turn.phase === "read" && turn.waiting.length > 0)
      turn.cancelTimer ??= this.#clock.wake(this.#clock.now() + graceMs, () => this.#open(key, turn));
  }

  #open(key: string, turn: Turn): void {
    turn.cancelTimer?.();
    this.#turns.delete(key);
    for (const { proceed } of turn.waiting) proceed();
  }
}
