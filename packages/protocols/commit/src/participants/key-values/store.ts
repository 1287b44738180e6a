import { OptionError } from "@coterie/options";
import { getOrCreate } from "../../core/maps.ts";
import type { Site, TransactionId } from "../../core/transaction-id.ts";
import { ConflictError } from "../../errors.ts";
import type { Participant, ParticipantHost, PreparedTransaction } from "../participant.ts";
import { addBytes, type KeyValueSession, keyValueSession, parse, validate } from "./key-value-session.ts";
import { type Deadlocks, Locks } from "./locks.ts";
import { ReadTurns } from "./read-turns.ts";
import { applyChanges, type StoreJournal, type StoreState } from "./store-journal.ts";

/** A key-value store that takes part in transactions. */
export interface KeyValues extends Participant<KeyValueSession>, AsyncDisposable {
  /** Reads the committed value, outside of any transaction. */
  peek<Value = unknown>(key: string): Value | undefined;
  readonly size: number;
}

interface Work {
  /** The new value of each key as JSON; undefined for a deleted key. */
  readonly changes: Map<string, string | undefined>;
  bytes: number;
  /** Whether the transaction is prepared or preparing. It then keeps its locks. */
  isPrepared: boolean;
  /** Whether an older transaction has taken the locks. The transaction can then only be aborted. */
  wounded: boolean;
}

function newWork(changes: Iterable<readonly [string, string | undefined]> = []): Work {
  return { changes: new Map(changes), bytes: 0, isPrepared: false, wounded: false };
}

export interface StoreOptions {
  readonly name: string;
  readonly transactionBytesMax: number;
  readonly deadlocks: Deadlocks;
}

/**
 * Strict two-phase locking: a transaction holds all its locks until it has ended, so that histories are serializable across
 * all stores. Changes stay in memory until `prepare` writes them to disk.
 */
export class Store implements KeyValues {
  readonly name: string;
  readonly session: typeof keyValueSession = keyValueSession;
  /** Tells the node that a `get` has its lock once it returns. */
  readonly locksReads = true;
  readonly #options: StoreOptions;
  readonly #journal: StoreJournal | undefined;
  readonly #data: Map<string, string>;
  readonly #prepared: StoreState["prepared"];
  readonly #works: Map<TransactionId, Work> = new Map();
  readonly #locks: Locks;
  #turns: ReadTurns | undefined;

  constructor(options: StoreOptions, state: StoreState, journal?: StoreJournal) {
    this.name = options.name;
    this.#options = options;
    this.#locks = new Locks((owner) => this.#wound(owner), options.deadlocks);
    this.#journal = journal;
    this.#data = state.data;
    this.#prepared = state.prepared;
    for (const [id, { changes, reads }] of state.prepared) {
      this.#works.set(id, { ...newWork(changes), isPrepared: true });
      for (const key of reads) this.#locks.restore(id, key, false);
      for (const key of changes.keys()) this.#locks.restore(id, key, true);
    }
  }

  get size(): number {
    return this.#data.size;
  }

  peek<Value>(key: string): Value | undefined {
    return parse(this.#data.get(key)) as Value | undefined;
  }

  async recover(host?: ParticipantHost): Promise<readonly PreparedTransaction[]> {
    // Deadlock detection would not see a reader that waits for its turn.
    if (host !== undefined && this.#options.deadlocks === "wound-wait")
      this.#turns ??= new ReadTurns(host.clock);
    return [...this.#prepared].map(([transaction, { participants }]) => ({ transaction, participants }));
  }

  async perform(id: TransactionId, operation: unknown): Promise<unknown> {
    const checked = validate(operation);
    const { op, key, text } = checked;
    // The journal stores UTF-8, so the change would apply to another key after a restart.
    if (this.#journal && op !== "get" && !key.isWellFormed())
      throw new OptionError(
        `${this.name} cannot store the key ${JSON.stringify(key)}, which has half of a surrogate pair. Cut text between whole characters.`,
      );
    const work = getOrCreate(this.#works, id, () => newWork());
    if (work.wounded) throw new ConflictError(this.name);
    const turn = this.#turns?.enter(id, key, op !== "get");
    if (turn !== undefined) {
      await turn;
      if (work.wounded || this.#works.get(id) !== work) throw new ConflictError(this.name);
    }
    if (op !== "get") this.#turns?.writes(id, key);
    await this.#locks.acquire(id, key, op !== "get");
    this.#turns?.hasRead(id, key);
    if (work.wounded || this.#works.get(id) !== work) throw new ConflictError(this.name);
    if (op === "get") return parse(work.changes.has(key) ? work.changes.get(key) : this.#data.get(key));
    addBytes(work, checked, this.#options);
    work.changes.set(key, text);
    return undefined;
  }

  /** Aborts a younger transaction if an older transaction needs its lock. */
  #wound(id: TransactionId): boolean {
    const work = this.#works.get(id);
    if (work === undefined || work.isPrepared) return false;
    work.wounded = true;
    this.#turns?.leave(id);
    this.#locks.release(id, new ConflictError(this.name));
    return true;
  }

  #end(id: TransactionId): void {
    this.#works.delete(id);
    this.#prepared.delete(id);
    this.#turns?.leave(id);
    this.#locks.release(id, new ConflictError(this.name));
  }

  blockersOf(id: TransactionId): TransactionId[] {
    return [...this.#locks.blockersOf(id), ...(this.#turns?.blockersOf(id) ?? [])];
  }

  /** Reads are valid as long as the transaction has its locks. */
  async validateReads(id: TransactionId): Promise<boolean> {
    return this.#works.get(id)?.wounded === false;
  }

  async prepare(id: TransactionId, participants: readonly Site[]): Promise<"yes" | "read-only"> {
    const work = this.#works.get(id);
    if (work === undefined || work.wounded) throw new ConflictError(this.name);
    // Other participants may take locks when they prepare. So a reader keeps its own until the decision, also over a crash.
    if (work.changes.size === 0 && participants.length === 0) {
      this.#end(id);
      return "read-only";
    }
    work.isPrepared = true;
    const transaction = { changes: work.changes, reads: this.#locks.sharedBy(id), participants };
    this.#prepared.set(id, transaction);
    await this.#journal?.prepare(id, transaction);
    return "yes";
  }

  async commit(id: TransactionId): Promise<void> {
    const work = this.#works.get(id);
    if (work === undefined) return;
    // Other transactions cannot read the changes yet: the locks are released once the commit is durable.
    applyChanges(this.#data, work.changes);
    this.#prepared.delete(id);
    await this.#journal?.commit(id);
    this.#end(id);
  }

  async abort(id: TransactionId): Promise<void> {
    const prepared = this.#prepared.has(id);
    this.#end(id);
    if (prepared) this.#journal?.abort(id);
  }

  async commitAlone(id: TransactionId): Promise<void> {
    const work = this.#works.get(id);
    if (work === undefined || work.wounded) throw new ConflictError(this.name);
    work.isPrepared = true;
    const before = [...work.changes.keys()].map((key): [string, string | undefined] => [
      key,
      this.#data.get(key),
    ]);
    applyChanges(this.#data, work.changes);
    try {
      if (work.changes.size > 0) await this.#journal?.change(work.changes);
    } catch (error) {
      applyChanges(this.#data, before);
      throw error;
    } finally {
      this.#end(id);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#journal?.[Symbol.asyncDispose]();
  }
}
