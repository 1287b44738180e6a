// One transaction with `answer: "decided"`, and a later one that uses the same database:
//
//   early   noteDatabases ... decision ............. confirmations ... all confirmed, or the deadline
//                             updateAwaitedCommits   updateAwaitedCommits
//                             forgetUnlessDecided
//   later                       unconfirmed, delayOperations ......... its operations start
import type { Host } from "@coterie/node-kit";
import { getOrCreate } from "../core/maps.ts";
import { type Site, siteKey, type TransactionId } from "../core/transaction-id.ts";
import { keyValueSession, withPlainValue } from "../participants/key-values/key-value-session.ts";
import { Store } from "../participants/key-values/store.ts";
import type { Participant, Target } from "../participants/participant.ts";
import { postgresSession } from "../participants/postgres/postgres-session.ts";
import { reporterOf } from "../participants/waits.ts";
import { copyOf } from "./remote-work.ts";
import type { Operate } from "./running-transaction.ts";
import { type ForwardedOperation, subordinateName } from "./subordinate.ts";

/** The pool of a participant of this node, or else a result of `siteKey`. */
type Database = object | string;
/** For each database, the end of the wait for its commits. */
export type Commits = ReadonlyMap<Database, Promise<unknown>>;

/** The commit of a transaction at one participant. */
interface Commit extends PromiseWithResolvers<void> {
  readonly databases: Set<Database>;
  hasFailed?: boolean;
}

/** The wait of an attempt at one database. */
interface Wait {
  done: Promise<unknown>;
  /** The number of delayed operations. */
  delayed: number;
  /** Set once an operation is delayed. `site` is a result of `siteKey`. */
  begun?: { readonly site: string; readonly fail: (error: unknown) => void };
}

/** A transaction with `answer: "decided"`. */
interface Early {
  /** When the default answer would stop waiting for the participants. */
  readonly deadline: number;
  /** The participants that have yet to commit, by `siteKey`. A gateway stands for several databases. */
  readonly sites: Map<string, Commit>;
  /** Once it is true, `#commits` has the databases of all `sites`, and the transaction stays until `#release`. */
  isDecided: boolean;
  /** Cancels the timer for `deadline`. */
  cancel?: () => void;
}

/** Makes transactions wait for the commits whose callers had their outcome early. Most reads wait for no lock. */
export class EarlyAnswers {
  readonly #host: Host;
  readonly #participants: ReadonlyMap<string, Participant>;
  readonly #early: Map<TransactionId, Early> = new Map();
  readonly #commits: Map<Database, Promise<unknown>> = new Map();
  readonly #waits: Map<TransactionId, Map<Database, Wait>> = new Map();
  /** The awaited commits that have failed more than once, with their latest error. */
  readonly #failing: Map<Commit, unknown> = new Map();
  /** The participants that have caused a warning, and have confirmed no commit in time since. */
  readonly #late: Set<string> = new Set();

  constructor(host: Host, participants: ReadonlyMap<string, Participant>) {
    this.#host = host;
    this.#participants = participants;
  }

  /** The commits that a transaction must see if it begins now. */
  unconfirmed(): Commits | undefined {
    return this.#commits.size === 0 ? undefined : new Map(this.#commits);
  }

  /** Delays the operations of an attempt until their database has the commits, or until `ended` resolves. */
  delayOperations(
    id: TransactionId,
    commits: Commits,
    deadline: number,
    ended: Promise<void>,
    operate: Operate,
  ): Operate {
    const waits = new Map<Database, Wait>(
      [...commits].map(([database, done]) => [database, { done, delayed: 0 }]),
    );
    this.#waits.set(id, waits);
    void ended.then(() => this.#waits.delete(id));
    return async (target, operation) => {
      const { site, database, local } = this.#destinationOf(target, operation);
      const wait = waits.get(database);
      if (wait === undefined) return operate(target, operation);
      const copy = this.#copy(target, operation, local);
      if (wait.delayed++ === 0) {
        const { promise: failed, reject: fail } = Promise.withResolvers<never>();
        wait.begun = { site, fail };
        wait.done = Promise.race([wait.done, ended, failed]);
        for (const [{ databases }, error] of this.#failing) if (databases.has(database)) fail(error);
      }
      await wait.done;
      // The outcome must be a timeout, whose timer may not have fired yet.
      if (this.#host.clock.now() >= deadline) await ended;
      // New operations wait until the last delayed one has started, so that they keep their order.
      if (--wait.delayed === 0) waits.delete(database);
      return operate(target, copy);
    };
  }

  /** A participant for which an attempt has waited in vain so far, as a result of `siteKey`. */
  awaitedBy(id: TransactionId): string | undefined {
    return [...(this.#waits.get(id)?.values() ?? [])].find(({ begun }) => begun)?.begun?.site;
  }

  /** Called when a local participant fails. If its next try fails too, so do the waiters, because they hold locks elsewhere. */
  failWaitersIfRepeated(id: TransactionId, name: string, error: unknown): void {
    const early = this.#early.get(id);
    const commit = early?.isDecided ? early.sites.get(siteKey({ node: this.#host.id, name })) : undefined;
    if (commit === undefined) return;
    if (commit.hasFailed) {
      this.#failing.set(commit, error);
      for (const waits of this.#waits.values())
        for (const database of commit.databases) waits.get(database)?.begun?.fail(error);
    } else void commit.promise.then(() => this.#failing.delete(commit));
    commit.hasFailed = true;
  }

  /** The caller may change its values during the wait. This copies what the participant would have read at once. */
  #copy({ node = this.#host.id, name }: Target<unknown>, operation: unknown, local?: Participant): unknown {
    if (node === this.#host.id && local !== undefined && local.session !== keyValueSession)
      return local.session === postgresSession ? withOwnValues(operation) : operation;
    return copyOf(withPlainValue(name, operation));
  }

  /** Follows an operation through its gateways. */
  #destinationOf(
    { node = this.#host.id, name }: ForwardedOperation["target"],
    operation: unknown,
  ): { readonly site: string; readonly database: Database; readonly local: Participant | undefined } {
    const { target, operation: inner } = (
      name === subordinateName ? (operation ?? {}) : {}
    ) as Partial<ForwardedOperation>;
    if (target) return this.#destinationOf({ node: target.node ?? node, name: target.name }, inner);
    const local = node === this.#host.id ? this.#participants.get(name) : undefined;
    const site = siteKey({ node, name });
    return { site, database: reporterOf(local)?.connections ?? site, local };
  }

  /** Notes the databases that an attempt with `answer: "decided"` uses. */
  noteDatabases(id: TransactionId, deadline: number, operate: Operate): Operate {
    const sites: Early["sites"] = new Map();
    this.#early.set(id, { deadline, sites, isDecided: false });
    return (target, operation) => {
      const key = siteKey({ node: target.node ?? this.#host.id, name: target.name });
      const site = getOrCreate(sites, key, () => ({
        ...Promise.withResolvers<void>(),
        databases: new Set<Database>(),
      }));
      const { database, local } = this.#destinationOf(target, operation);
      // A store's own locks delay exactly the operations that must see the commit.
      if (!(local instanceof Store)) site.databases.add(database);
      return operate(target, operation);
    };
  }

  /** Called at the decision, and after each confirmation. `isOver`: the default answer would wait no longer. */
  updateAwaitedCommits(id: TransactionId, unfinished: readonly Site[], isOver: boolean): void {
    const early = this.#early.get(id);
    if (early === undefined) return;
    const left = new Set(unfinished.map(siteKey));
    for (const [key, { resolve, databases, promise }] of early.sites)
      if (!left.has(key)) {
        early.sites.delete(key);
        if (early.isDecided) this.#late.delete(key);
        resolve();
      } else if (!early.isDecided) for (const database of databases) this.#add(database, promise);
    early.isDecided = true;
    if (isOver) this.#release(id, early);
    else early.cancel ??= this.#host.clock.wake(early.deadline, () => this.#release(id, early));
  }

  #add(database: Database, confirmed: Promise<void>): void {
    const all = Promise.all([this.#commits.get(database), confirmed]).then(() => {
      if (this.#commits.get(database) === all) this.#commits.delete(database);
    });
    this.#commits.set(database, all);
  }

  #release(id: TransactionId, { sites, cancel }: Early): void {
    this.#early.delete(id);
    cancel?.();
    for (const [key, { resolve }] of sites) {
      if (!this.#late.has(key))
        this.#host.warn(
          `${key} has not confirmed the commit of ${id} in time. Its caller had answer: "decided", and later transactions no longer wait for it, so they may read the old state. Check that the participant is running, or raise timeoutMs.`,
        );
      this.#late.add(key);
      resolve();
    }
  }

  /** Called when the caller gets the outcome. Unless that is a decision to commit, there is nothing to wait for. */
  forgetUnlessDecided(id: TransactionId): void {
    if (!this.#early.get(id)?.isDecided) this.#early.delete(id);
  }

  stop(): void {
    for (const { cancel } of this.#early.values()) cancel?.();
  }
}

function withOwnValues(operation: unknown): unknown {
  const { values, driverQuery } = (operation ?? {}) as Record<string, unknown>;
  if (driverQuery !== undefined) return { driverQuery: withOwnValues(driverQuery) };
  return Array.isArray(values) ? { ...(operation as object), values: [...values] } : operation;
}
