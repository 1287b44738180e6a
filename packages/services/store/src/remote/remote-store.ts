import { type LogStatus, OutcomeUnknownError, type ReadOptions } from "@coterie/log-engine";
import { closable, type Host, StoppedError } from "@coterie/node-kit";
import type { Cancel, Wait } from "@coterie/ports";
import { type Link, RemoteLog, receivedError, type SentError } from "@coterie/service-kit/internal/remote";
import { encodePooled } from "@coterie/state-machine";
import { type BatchResult, isFailure } from "../core/batch.ts";
import {
  type Command,
  type Done,
  isListing,
  type Query,
  type Refusal,
  type Result,
} from "../core/commands.ts";
import { type Bytes, type KeyRange, oneKey } from "../core/key-range.ts";
import type { Page } from "../core/keyspace/keyspace.ts";
import type { KeyValue } from "../core/keyspace/versions.ts";
import { done, StoreLimitError, StoreOptionError } from "../errors.ts";
import type { Base, KeptLease, Position, Put, Written } from "../node/base.ts";
import { StoreNode } from "../node/store-node.ts";
import { ChangeFeed } from "../node/watches/change-feed.ts";
import type { Store } from "../store.ts";
import { GatewayOffer } from "./batch-offer.ts";
import { GetBatcher } from "./get-batcher.ts";
import type { Found, FoundKeys, Granted, NoSessions } from "./messages.ts";
import { type PositionParts, RemotePosition } from "./remote-position.ts";

export interface RemoteStoreOptions {
  /** The default time limit of a call. Default: 10,000. */
  readonly timeoutMs?: number | undefined;
  /** Whether the process may exit while a watch is read or a lease is held. Default: false. */
  readonly isBackground?: boolean | undefined;
}

/** The store of the cluster that a link connects to. Disposing of the store leaves the link open. */
export function remoteStore(host: Host, link: Link, options: RemoteStoreOptions = {}): Store {
  return closable(new StoreNode(host, new RemoteBase(link, options), new ChangeFeed(host.clock)));
}

const isRepeatable = ({ type }: Command | Put): boolean =>
  type === "renew" || type === "revoke" || type === "compact";

const errors = { StoreLimitError, StoreOptionError };

/** The gateway adds the version itself. */
function withoutVersion(command: Command | Put): Command | Put {
  if (!("version" in command)) return command;
  const { version: _, ...rest } = command;
  return rest;
}

function withErrors(batch: BatchResult): BatchResult {
  const results = batch.results.map((one) =>
    isFailure(one) ? { error: receivedError(one.error as SentError, errors) } : one,
  );
  return { ...batch, results };
}

/** Sends every request to a gateway. */
class RemoteBase implements Base {
  readonly isRemote = true;
  /** The latest revision in any reply. An empty store has revision 1. */
  revision = 1;
  readonly #log: RemoteLog<Command | Put, Result, Query, Result>;
  readonly offer: GatewayOffer;
  readonly #gets: GetBatcher;
  readonly #parts: PositionParts;
  readonly #timeoutMs: number;
  /** False once a gateway has said that the store is sharded. */
  #hasSessions = true;
  #isClosed = false;

  constructor(link: Link, { timeoutMs = 10_000, isBackground = false }: RemoteStoreOptions) {
    this.#log = new RemoteLog(link, {
      service: "store",
      timeoutMs,
      isRepeatable,
      errors,
    });
    this.#timeoutMs = timeoutMs;
    this.offer = new GatewayOffer(this.#log);
    this.#gets = new GetBatcher({
      clock: link.clock,
      timeoutMs,
      countMax: () => this.offer.getsMax,
      readOne: (key, options) => this.#readOne(key, options),
      readMany: (keys, options) => this.#readMany(keys, options),
    });
    this.#parts = {
      clock: link.clock,
      hold: (): Cancel => (isBackground ? () => {} : link.hold()),
      call: (method, argument, options) => this.#log.call(method, argument, options),
      saw: (revision) => {
        this.revision = Math.max(this.revision, revision);
      },
    };
  }

  #demandOpen(): void {
    if (this.#isClosed)
      throw Object.assign(new StoppedError("The store has been closed."), { mayCommit: false });
  }

  #seen(result: Result): Result {
    if (result.refused === undefined) this.#parts.saw(result.revision);
    return "results" in result ? withErrors(result as BatchResult) : result;
  }

  async propose(given: Command | Put, wait: Wait = {}): Promise<Result> {
    const command = withoutVersion(given);
    this.#demandOpen();
    const { signal, timeoutMs = this.#timeoutMs } = wait;
    if (!this.#hasSessions && !isRepeatable(command)) return this.#proposeOnce(command, signal, timeoutMs);
    const { clock } = this.#parts;
    const began = clock.now();
    try {
      return this.#seen(await this.#log.propose(command, wait));
    } catch (error) {
      if (!(error as Partial<NoSessions> | undefined)?.hasNoSessions) throw error;
    }
    this.#hasSessions = false;
    return this.#proposeOnce(command, signal, Math.max(0, timeoutMs - (clock.now() - began)));
  }

  /** Without a session, a write must not be sent again. A second grant only leaves an unused lease, which expires. */
  async #proposeOnce(
    command: Command | Put,
    signal: AbortSignal | undefined,
    timeoutMs: number,
  ): Promise<Result> {
    const log = this.#log;
    const proposal = { command: encodePooled(command), seen: log.seen };
    const isOnce = command.type !== "grant";
    const options = { signal, timeoutMs, isChange: true, isOnce };
    try {
      return this.#seen(await log.call<Result>("propose", proposal, options));
    } catch (error) {
      // Callers take a `StoppedError` for the end of the store.
      if (!(error instanceof StoppedError) || log.link.stopped.aborted || signal?.aborted) throw error;
      const message = `${error.message} Read the keys to find out, or retry the write if it is idempotent.`;
      throw Object.assign(new OutcomeUnknownError(), { message });
    }
  }

  put(put: Put, wait: Wait): Promise<Written | Refusal> {
    return this.propose(put, wait);
  }

  get(key: Bytes, options: ReadOptions): Promise<KeyValue | undefined> {
    this.#demandOpen();
    return this.#gets.get(key, options);
  }

  async #readOne(key: Bytes, options: ReadOptions): Promise<KeyValue | undefined> {
    const query: Query = {
      revision: 0,
      if: [],
      do: [{ type: "get", keys: oneKey(key), limit: 1 }],
      else: [],
    };
    return (done(this.#seen(await this.#log.read(query, options))).answers[0] as Page).entries[0];
  }

  async #readMany(keys: readonly Bytes[], options: ReadOptions): Promise<readonly Found[]> {
    const { consistency, maxStalenessMs, signal, timeoutMs } = options;
    const reading = { query: keys, seen: this.#log.seen, consistency, maxStalenessMs };
    const { revision, found } = await this.#log.call<FoundKeys>("getMany", reading, { signal, timeoutMs });
    this.#parts.saw(revision);
    return found;
  }

  async read(query: Query, options: ReadOptions = {}): Promise<Result> {
    this.#demandOpen();
    const first = this.#seen(await this.#log.read(query, options));
    if (first.refused !== undefined || !isListing(query)) return first;
    const [{ keys, limit }] = query.do;
    const page = first.answers[0] as Page;
    if (!page.more || page.entries.length === limit) return first;
    // The gateway has cut a page of large values short. The rest is read at the same revision.
    const from = oneKey(page.entries.at(-1)!.key).to!;
    const get = { type: "get", keys: { from, to: keys.to }, limit: limit - page.entries.length } as const;
    const rest = await this.read(
      { ...query, revision: query.revision || first.revision, do: [get] },
      options,
    );
    if (rest.refused !== undefined) return rest;
    const { entries, more } = rest.answers[0] as Page;
    return { ...first, answers: [{ entries: [...page.entries, ...entries], more }] };
  }

  fullness(wait: Wait): Promise<number | null> {
    return this.#log.call("fullness", null, wait);
  }

  follow(keys: KeyRange, after?: number): Position {
    return new RemotePosition(this.#parts, keys, after ?? this.revision, after === undefined);
  }

  keepLease(granted: Done): KeptLease {
    const { signatures } = granted as Granted;
    return {
      propose: (command, wait) => this.propose({ ...command, ...{ signatures } }, wait),
      release: this.#parts.hold(),
    };
  }

  status(): LogStatus {
    return this.#log.status();
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.#log.metrics(), store_revision: this.revision };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
  }
}
