import { type Cancel, type Host, StoppedError, type Wait } from "@coterie/host";
import type { LogStatus, ReadOptions } from "@coterie/log-engine";
import { type Link, RemoteLog } from "@coterie/service-kit/remote";
import {
  type Command,
  type Done,
  isListing,
  type Query,
  type Refusal,
  type Result,
} from "../core/commands.ts";
import { type KeyRange, oneKey } from "../core/key-range.ts";
import type { Page } from "../core/keyspace.ts";
import { StoreLimitError, StoreOptionError } from "../errors.ts";
import type { Base, KeptLease, Position, Put, Written } from "../node/base.ts";
import { ChangeFeed } from "../node/change-feed.ts";
import { StoreNode } from "../node/store-node.ts";
import type { Store } from "../store.ts";
import type { Granted } from "./messages.ts";
import { type PositionParts, RemotePosition } from "./remote-position.ts";

export interface RemoteStoreOptions {
  /** The default time limit of a call. Default: 10,000. */
  readonly timeoutMs?: number | undefined;
  /** Whether the process may exit while a watch is read or a lease is held. Default: false. */
  readonly isBackground?: boolean | undefined;
}

/** The store of the cluster that a link connects to. Disposing of the store leaves the link open. */
export function remoteStore(host: Host, link: Link, options: RemoteStoreOptions = {}): Store {
  return new StoreNode(host, new RemoteBase(link, options), new ChangeFeed(host.clock));
}

/** Sends every request to a gateway. */
class RemoteBase implements Base {
  readonly isRemote = true;
  /** The latest revision in any reply. An empty store has revision 1. */
  revision = 1;
  readonly #log: RemoteLog<Command | Put, Result, Query, Result>;
  readonly #parts: PositionParts;
  #isClosed = false;

  constructor(link: Link, { timeoutMs = 10_000, isBackground = false }: RemoteStoreOptions) {
    this.#log = new RemoteLog(link, {
      service: "store",
      timeoutMs,
      isRepeatable: ({ type }) => type === "renew" || type === "revoke" || type === "compact",
      errors: { StoreLimitError, StoreOptionError },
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
    return result;
  }

  async propose(command: Command | Put, wait?: Wait): Promise<Result> {
    this.#demandOpen();
    return this.#seen(await this.#log.propose(command, wait));
  }

  put(put: Put, wait: Wait): Promise<Written | Refusal> {
    return this.propose(put, wait);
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
