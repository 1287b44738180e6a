import { setMaxListeners } from "node:events";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import type { Lease } from "@coterie/store";
import { GatewayError } from "../client/error.ts";
import { ConnectionKeys, connectMethod, type StoredConnection } from "../core/connections.ts";
import { encode } from "../core/values/json.ts";
import type { Objects } from "../definition.ts";
import { disconnect, type Ended } from "../node/disconnects.ts";
import type { GatewayCaller } from "./options.ts";
import { UNAVAILABLE } from "./problems.ts";

const RETRY_MS = 1_000;
const REVOKE_MS = 1_000;
/** While this many connections wait for `onDisconnect`, clients cannot open objects of the types that have hooks. */
const ENDING_MAX = 10_000;

type Target = { readonly type: string; readonly name: string };

/** The time of one lease. The connections of a term end with it. */
interface Term {
  readonly id: string;
  readonly lease: Lease;
  readonly ended: AbortSignal;
}

/** Runs the hooks for the connections of this gateway. Once its lease has ended, the nodes run `onDisconnect` instead. */
export class ConnectionHooks {
  readonly #objects: Objects;
  readonly #ttlMs: number;
  readonly #report: (error: unknown, object: Target) => void;
  readonly #closed = new AbortController();
  #term: Promise<Term> | undefined;
  #connections = 0;
  #ending = 0;

  constructor(objects: Objects, ttlMs: number, report: (error: unknown, object: Target) => void) {
    this.#objects = objects;
    this.#ttlMs = ttlMs;
    this.#report = report;
  }

  /**
   * Runs `onConnect`, and resolves with the object's sequence number before it. `onDisconnect` runs when `closed` is aborted,
   * which the caller must also do after an error. `onLost` is called if the nodes may take this gateway for dead.
   */
  async connect(
    { type, name }: Target,
    caller: GatewayCaller,
    closed: AbortSignal,
    onLost: () => void,
  ): Promise<number> {
    const objects = this.#objects;
    if (this.#ending >= ENDING_MAX) throw new GatewayError(UNAVAILABLE);
    this.#term ??= this.#newTerm();
    const term = await this.#term;
    closed.throwIfAborted();
    if (term.ended.aborted) throw new GatewayError(UNAVAILABLE);
    const id = `${term.id}.${++this.#connections}`;
    const keys = new ConnectionKeys(objects.prefix, type);
    const stored: StoredConnection = { name, caller: encode(caller, "The grant"), isConnected: false };
    // The write fails once the lease has ended, so no key can appear after the nodes have ended the term's connections.
    const written = objects.store.txn({
      do: [
        { put: keys.alive(term.id), value: "", lease: term.lease },
        { put: keys.gateway(term.id), value: "" },
        { put: keys.connection(id), value: JSON.stringify(stored) },
      ],
    });
    term.ended.addEventListener("abort", onLost);
    closed.addEventListener("abort", () => {
      term.ended.removeEventListener("abort", onLost);
      void this.#disconnect({ ...stored, type, id }, written, term.ended);
    });
    await written;
    const sequence = await objects.call(type, name, connectMethod, [id], { caller, signal: closed });
    if (sequence === null) throw new GatewayError(UNAVAILABLE);
    return sequence as number;
  }

  /** Leaves the open connections to the nodes. Without a majority, the lease expires instead. */
  async close(): Promise<void> {
    this.#closed.abort();
    if (this.#term === undefined) return;
    const revoked = new AbortController();
    const done = (): void => revoked.abort();
    this.#term.then(({ lease }) => lease[Symbol.asyncDispose]()).then(done, done);
    await this.#pause(REVOKE_MS, revoked.signal);
  }

  async #newTerm(): Promise<Term> {
    const { store, host } = this.#objects;
    const { signal } = this.#closed;
    const lease = await store.lease({ ttlMs: this.#ttlMs, signal }).catch((error: unknown) => {
      this.#term = undefined;
      throw error;
    });
    const ended = AbortSignal.any([lease.lost, signal]);
    // Each connection listens to the signal.
    setMaxListeners(0, ended);
    lease.lost.addEventListener("abort", () => {
      this.#term = undefined;
      void lease[Symbol.asyncDispose]();
    });
    // The ids of leases can repeat after a restore.
    return { id: `${lease.id}-${Math.floor(host.clock.wall()).toString(36)}`, lease, ended };
  }

  async #disconnect(ended: Ended, written: Promise<unknown>, signal: AbortSignal): Promise<void> {
    const report = (error: unknown): void => this.#report(error, ended);
    this.#ending++;
    await written.catch(() => {});
    while (!signal.aborted && !(await disconnect(this.#objects, ended, signal, report)))
      await this.#pause(RETRY_MS, signal);
    this.#ending--;
  }

  #pause(ms: number, signal: AbortSignal): Promise<unknown> {
    const { clock } = this.#objects.host;
    return new ChangeWaiter(clock).next([signal], clock.now() + ms);
  }
}
