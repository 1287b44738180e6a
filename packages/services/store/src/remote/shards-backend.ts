import { type ReadOptions, TimeoutError } from "@coterie/log-engine";
import type { Clock } from "@coterie/ports";
import { Admission } from "@coterie/service-kit/internal";
import type { Call, Caller } from "@coterie/service-kit/internal/gateway";
import { remoteLimits } from "@coterie/service-kit/internal/remote";
import { SessionExpiredError } from "@coterie/state-machine";
import type { Batch } from "../core/batch.ts";
import { type Command, isListing, type Result, type Transaction } from "../core/commands.ts";
import { StoreOptionError } from "../errors.ts";
import { batchBytes, bounded, type Cost, charge, costOfFewKeys, totalOf } from "../node/request-costs.ts";
import type { Shards } from "../node/shards/shards.ts";
import type { ChangeFeed } from "../node/watches/change-feed.ts";
import type { Backend, ClientPosition, Reading } from "./backend.ts";
import type { Cursor, NoSessions, Recent } from "./messages.ts";

/** The results that one client's reads may hold on a gateway. */
const readBytesMax = 64 * batchBytes;
/** A transaction whose keys must migrate first counts as this many calls. */
const migrationCalls = 1_000;
/** A client whose watch has no changes hears this often where it is, so that it can resume on another gateway. */
const moveEveryMs = 2_000;

/** Serves clients through the node's own access to the shards. The node needs no replica. */
export class ShardsBackend implements Backend {
  readonly name: string;
  readonly log: Backend["log"];
  readonly #shards: Shards;
  readonly #feed: ChangeFeed;
  readonly #clock: Clock;
  readonly #reads: WeakMap<Caller, Admission> = new WeakMap();

  constructor(shards: Shards, feed: ChangeFeed, clock: Clock) {
    this.name = shards.name;
    this.#shards = shards;
    this.#feed = feed;
    this.#clock = clock;
    this.log = {
      async propose(command, { once, timeoutMs, caller } = {}) {
        // The client has opened this session before the store was sharded.
        if (once) throw new SessionExpiredError(once.session);
        const wait = { timeoutMs, caller };
        const batch = command as Command | Batch;
        if (batch.type !== "batch") return shards.propose(command, wait);
        // The client has learned its batch size before the store was sharded.
        const results = await Promise.all(shards.proposeEach(batch, wait));
        return { revision: shards.revision, succeeded: true, answers: [], lease: 0, results };
      },
      read: (reading, options = {}) => this.#read(reading, options),
      barrier: (wait = {}) => shards.barrier(wait),
      openSession: () => Promise.reject(noSessions()),
      // Shards have no common index. With the revision in its place, a client's writes get rising revisions on any gateway.
      status: () => ({ ...shards.status(), appliedIndex: shards.revision }),
    };
  }

  afford(transaction: Command & Transaction, call: Call): Command | Promise<Command> {
    const cost = costOfFewKeys(transaction);
    if (!cost) return this.#pay(transaction, call).then(() => transaction);
    charge(call.caller, cost);
    if (this.#shards.isSpread(transaction)) call.caller.charge(migrationCalls);
    return transaction;
  }

  async #pay(transaction: Transaction, { caller, timeoutMs }: Call): Promise<Cost> {
    const costs = await this.#shards.costs(transaction, { timeoutMs });
    const cost = totalOf(costs);
    charge(caller, cost);
    if (costs.length > 1) caller.charge(migrationCalls);
    return cost;
  }

  /** A result may come from another node, so it cannot be read when the client has room. It keeps its place until then. */
  async #read({ query, call }: Reading, options: ReadOptions): Promise<() => Result> {
    const { revision } = query;
    const isPage: boolean = isListing(query);
    if (!isPage && revision > 0) throw new StoreOptionError("Only get and range can read at a revision.");
    const bytes = isPage ? batchBytes : (await this.#pay(query, call)).bytes;
    // A stale read could go back in time, because no single number says what the client has seen of each shard.
    const consistency = options.consistency === "lease" ? "lease" : "linearizable";
    const { signal, timeoutMs } = call;
    const { promise, resolve, reject } = Promise.withResolvers<() => Result>();
    const read = async (deadline: number): Promise<void> => {
      const left = Math.max(0, deadline - this.#clock.now());
      const result = await this.#shards.read(bounded(query), { consistency, timeoutMs: left });
      await new Promise<unknown>((release) => {
        if (signal.aborted) release(undefined);
        signal.addEventListener("abort", release);
        resolve(() => {
          release(undefined);
          return result;
        });
      });
    };
    this.#readsOf(call.caller).run(read, bytes, { signal, timeoutMs }).catch(reject);
    return promise;
  }

  #readsOf(caller: Caller): Admission {
    const reads =
      this.#reads.get(caller) ??
      new Admission(this.#clock, {
        countMax: remoteLimits.callsMax,
        bytesMax: readBytesMax,
        waitingMax: remoteLimits.callsMax,
        timeoutMs: remoteLimits.callMsMax,
        timedOut: (timeoutMs) => new TimeoutError("A read", timeoutMs, this.#shards.status().leader, false),
      });
    this.#reads.set(caller, reads);
    return reads;
  }

  recent(_known: number, { caller }: Call): Recent {
    const shards = this.#shards.recent();
    caller.charge(shards.length);
    return { shards };
  }

  follow({ keys, after, starts }: Cursor): ClientPosition {
    const position = this.#shards.follow(keys, after, starts);
    const dueAt = this.#clock.now() + moveEveryMs;
    return {
      position,
      isMoveDue: () => this.#clock.now() >= dueAt,
      next: (signal) =>
        position.canSleep
          ? this.#feed.nextFor(
              position,
              [signal],
              1,
              this.#clock.now() < dueAt ? dueAt : this.#clock.now() + moveEveryMs,
            )
          : this.#feed.next([signal], position.revision > after ? dueAt : undefined),
    };
  }
}

/** A session lives in one log, but the keys of a command may migrate to another between two attempts. */
function noSessions(): Error & NoSessions {
  const error = new StoreOptionError("A sharded store has no sessions.");
  return Object.assign(error, { hasNoSessions: true } as const);
}
