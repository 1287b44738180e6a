import {
  type Done,
  type KeyValue,
  keysWithPrefix,
  leaseFields,
  oneKey,
  type Page,
  type Result,
  type Transaction,
} from "@coterie/store/internal/face";
import type { Rights } from "../../access/rights.ts";
import { EtcdError } from "../../errors.ts";
import * as errors from "../../etcd-errors.ts";
import { statusOf } from "../../grpc/status.ts";
import type { Backend, Caller } from "../backend.ts";
import { done } from "../kv/kv.ts";
import { requireSteps } from "../kv/transactions.ts";

/** TTL of the lease that is created for a caller without a lease. */
const ttlMs = 60_000;
const all = 2 ** 31;

/** The key of a waiting caller. It consists of the queue's name and the id of the caller's lease. */
export interface QueueEntry {
  readonly key: string;
  /** The revision that created the key. */
  readonly created: number;
  /** As in etcd's API: a decimal number. */
  readonly lease: string;
  /** The latest revision when the caller joined. */
  readonly revision: number;
  /** Whether this call has created the key. Otherwise, the lease was already in the queue. */
  readonly isNew: boolean;
}

/** In etcd, these calls go through etcd's own client, which replaces the status code of errors with Unknown. */
async function asClient(answer: Promise<Result>): Promise<Done> {
  try {
    return done(await answer);
  } catch (error) {
    throw error instanceof EtcdError ? new EtcdError(statusOf("Unknown"), error.message, "") : error;
  }
}

/**
 * A queue for a lock or an election. Each waiting caller has a key that starts with the queue's name, and the oldest key is
 * first. etcd's client libraries use the same keys, so their callers wait in the same queue.
 */
export class WaitQueue {
  readonly #backend: Backend;
  readonly #caller: Caller;
  readonly #prefix: string;

  constructor(backend: Backend, caller: Caller, name: string) {
    this.#backend = backend;
    this.#caller = caller;
    this.#prefix = `${name}/`;
  }

  /** Joins the queue or finds the lease's existing entry, and sets the entry's value. Lease 0 creates a new lease. */
  async join(given: string, value: string): Promise<QueueEntry> {
    const lease = given === "0" ? await this.#grant() : given;
    const key = `${this.#prefix}${BigInt(lease).toString(16)}`;
    const keys = oneKey(key);
    const isNew = { keys, target: "created", relation: "=", operand: 0 } as const;
    const { succeeded, revision, answers } = await this.commit({
      if: [isNew],
      do: [{ type: "put", key, value, ...leaseFields(lease) }],
      else: [{ type: "get", keys, limit: 1 }],
    });
    if (succeeded) return { key, created: revision, lease, revision, isNew: true };
    const [{ created, value: before }] = (answers[0] as Page).entries as [KeyValue];
    const entry = { key, created, lease, revision, isNew: false };
    return before === value ? entry : { ...entry, revision: await this.setValue(entry, value) };
  }

  async #grant(): Promise<string> {
    const check = (rights: Rights): void => rights.requireLogin();
    const { lease } = await asClient(this.#backend.propose({ type: "grant", ttlMs }, this.#caller, check));
    return String(lease);
  }

  /** Resolves when the entry is first. Leaves the queue if the caller gives up. */
  async waitForTurn(entry: QueueEntry, signal: AbortSignal): Promise<void> {
    try {
      for (;;) {
        const { entries, revision } = await this.#entries();
        const before = entries.filter(({ created }) => created < entry.created);
        if (before.length === 0) {
          if (entry.isNew) signal.throwIfAborted();
          return;
        }
        const next = before.reduce((latest, one) => (one.created > latest.created ? one : latest));
        await this.#waitForDeletion(next.key, revision, signal);
      }
    } catch (error) {
      await this.leave(entry);
      throw signal.aborted ? errors.canceled() : error;
    }
  }

  async first(): Promise<{ readonly entry: KeyValue | undefined; readonly revision: number }> {
    const { entries, revision } = await this.#entries();
    const [first, ...others] = entries;
    return {
      entry: first && others.reduce((oldest, one) => (one.created < oldest.created ? one : oldest), first),
      revision,
    };
  }

  async #entries(): Promise<{ readonly entries: readonly KeyValue[]; readonly revision: number }> {
    const keys = keysWithPrefix(this.#prefix);
    const query = { revision: 0, if: [], do: [{ type: "get", keys, limit: all } as const], else: [] };
    const read = this.#backend.read(query, false, this.#caller, (rights) => rights.requireRead(keys));
    const { answers, revision } = await asClient(read);
    return { entries: (answers[0] as Page).entries, revision };
  }

  async #waitForDeletion(key: string, revision: number, signal: AbortSignal): Promise<void> {
    const bytes = Buffer.from(key, "latin1");
    await using watch = this.#backend.store.watch(bytes, { from: revision + 1, signal });
    for await (const { type } of watch) if (type === "delete") return;
  }

  /** Changes the value of an entry, and returns the revision. */
  async setValue(
    { key, created, lease }: Pick<QueueEntry, "key" | "created" | "lease">,
    value: string,
  ): Promise<number> {
    const isThere = { keys: oneKey(key), target: "created", relation: "=", operand: created } as const;
    const result = await this.commit({
      if: [isThere],
      do: [{ type: "put", key, value, ...leaseFields(lease) }],
      else: [],
    });
    if (!result.succeeded) throw errors.notElected();
    return result.revision;
  }

  /** Removes an entry if it still exists, and returns the revision. */
  async leave({ key, created }: Pick<QueueEntry, "key" | "created">): Promise<number> {
    const keys = oneKey(key);
    const isThere = { keys, target: "created", relation: "=", operand: created } as const;
    return (await this.commit({ if: [isThere], do: [{ type: "delete", keys }], else: [] })).revision;
  }

  commit(transaction: Transaction): Promise<Done> {
    const whole = [{ type: "nested", ...transaction }] as const;
    const command = { type: "transaction", ...transaction } as const;
    const check = (rights: Rights): void => requireSteps(whole, rights, this.#backend.keysOfLease);
    // An entry that stays behind would block all others.
    return asClient(this.#backend.propose(command, { ...this.#caller, insists: true }, check));
  }
}
