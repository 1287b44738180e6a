import { createHmac } from "node:crypto";
import { type Host, StoppedError, sleepUntil } from "@coterie/node-kit";
import type { Cancel, Wait } from "@coterie/ports";
import type { Carrier } from "../carrier.ts";
import { remoteLimits } from "../frames.ts";
import { publicMarkOf } from "../public-mark.ts";
import { warningOf1xClient } from "../versions.ts";
import type { Access } from "./access.ts";
import type { Caller, Method, Methods } from "./call.ts";
import { Connection } from "./connection.ts";
import { RequestMemory } from "./request-memory.ts";
import { Spreader } from "./spreader.ts";
import { defaultLimits, type GatewayLimits } from "./throttle.ts";
import { Turns } from "./turns.ts";

export interface GatewayOptions {
  /** Opens the methods of each service. A call of `store.read` opens `store`. After an error, the next call tries again. */
  readonly services: Readonly<Record<string, (gateway: Gateway, wait: Wait) => Promise<Methods>>>;
  readonly limits?: Partial<GatewayLimits> | undefined;
  /** The memory that the running requests of all clients may take. Default: 1 GiB. */
  readonly memoryBytes?: number | undefined;
  /** Whether a group on this node refuses calls with `DivergedError`. The node then counts as far behind, so no client moves to it. */
  readonly isDiverged?: (() => boolean) | undefined;
}

/** A client pings more often than this, unless its process is frozen or its machine is gone. */
const silenceMs: number = 3 * remoteLimits.pingMs;
const signatureBytes = 16;
const helloMs = 10_000;
/** With more clients than this, their renewals wait for each other, and share the writes to the disk. */
const fewClients = 32;
const gatherMs = 250;
const refusedPeersMax = 1_000;

/** Serves the clients of one node. It keeps nothing that a client needs, so a client can continue on any other node. */
export class Gateway implements Disposable {
  readonly host: Host;
  readonly limits: GatewayLimits;
  readonly turns: Turns;
  /** The budget that HTTP requests share with the connections. */
  readonly memory: RequestMemory;
  readonly #spreader: Spreader;
  readonly counts = { calls: 0, errors: 0, throttled: 0, dropped: 0 };
  readonly #services: GatewayOptions["services"];
  readonly #methods: Map<string, Method> = new Map();
  readonly #opening: Map<string, Promise<void>> = new Map();
  readonly #connections: Map<Connection, Carrier> = new Map();
  readonly #closing: AbortController = new AbortController();
  /** Aborted when the gateway is disposed of. */
  readonly closed: AbortSignal = this.#closing.signal;
  readonly #unmeasure: Cancel;
  /** The peers of Coterie 1.x that were reported. */
  readonly #refused: Set<string> = new Set();
  #cancelSweep: Cancel | undefined;
  #gathering: Promise<void> | undefined;

  constructor(
    host: Host,
    { services, limits, memoryBytes = 2 ** 30, isDiverged = () => false }: GatewayOptions,
  ) {
    this.host = host;
    this.limits = { ...defaultLimits, ...limits };
    this.turns = new Turns(host.clock);
    this.memory = new RequestMemory(memoryBytes);
    this.#spreader = new Spreader(host.clock, isDiverged);
    this.#services = services;
    this.#unmeasure = host.measure("gateway", () => {
      const totals = Object.entries(this.counts).map(([name, count]) => [`${name}_total`, count]);
      return { clients: this.size, ...Object.fromEntries(totals) };
    });
  }

  /** Opens all services, and returns their methods. */
  async allMethods(): Promise<ReadonlyMap<string, Method>> {
    for (const service of Object.keys(this.#services)) await this.method(service);
    return this.#methods;
  }

  /** Lets clients move to nodes that have fewer. Call it when a node has joined or returned. */
  spread(): void {
    this.#spreader.start();
  }

  /** Call it regularly. While the node is far behind, its clients move if they find a node that is not. */
  noteLag(isBehind: boolean): void {
    this.#spreader.noteLag(isBehind);
  }

  /** Call it repeatedly. While `isDiverged` holds, the clients move if they find a node that is neither diverged nor far behind. */
  checkDivergence(): void {
    this.#spreader.checkDivergence();
  }

  /** Like `dismiss`, but first answers the open changes, for up to `timeoutMs`. */
  async drain(
    reason: Error,
    timeoutMs: number,
    isMeant: (carrier: Carrier) => boolean = () => true,
  ): Promise<void> {
    const closing = [...this.#connections].map(([connection, carrier]) => {
      if (!isMeant(carrier)) return undefined;
      const closed = new Promise((resolve) => connection.closed.addEventListener("abort", resolve));
      connection.drain(reason, timeoutMs);
      return closed;
    });
    await Promise.all(closing);
  }

  /** The number of connections. */
  get size(): number {
    return this.#connections.size;
  }

  get connections(): ReadonlyMap<Caller, Carrier> {
    return this.#connections;
  }

  /** Serves a client that has proven its access. `address` is empty for a local client. */
  accept(carrier: Carrier, access: Access, address: string = ""): void {
    const connection = new Connection(this, this.memory, this.#spreader, carrier, access, address, () =>
      this.#connections.delete(connection),
    );
    this.#connections.set(connection, carrier);
    connection.start();
    if (this.closed.aborted) connection.close(this.closed.reason);
    else this.#sweepLater();
  }

  /** A client has a new name after each start, so its address and its token identify it. */
  note1xClient({ address, access }: Connection): void {
    const peer = address === "" ? "on this machine" : `at ${address}, token ${access.name}`;
    if (this.#refused.has(peer) || this.#refused.size >= refusedPeersMax) return;
    this.#refused.add(peer);
    this.host.warn(warningOf1xClient(this.host.id, peer));
  }

  /** Returns the method, or a promise if its service must be opened first. Undefined if there is no such method. */
  method(name: string): Method | undefined | Promise<Method | undefined> {
    const known = this.#methods.get(name);
    const service = known ? "" : name.split(".", 1)[0]!;
    if (!Object.hasOwn(this.#services, service)) return known;
    if (!this.#opening.has(service)) this.#opening.set(service, this.#open(service));
    return this.#opening.get(service)!.then(() => this.#methods.get(name));
  }

  async #open(service: string): Promise<void> {
    try {
      const methods = await this.#services[service]!(this, { signal: this.closed });
      for (const [name, method] of Object.entries(methods)) this.#methods.set(`${service}.${name}`, method);
    } catch (error) {
      queueMicrotask(() => this.#opening.delete(service));
      throw error;
    }
  }

  /** Only the nodes know these. A simulated host has none. */
  get #secrets(): readonly string[] {
    return this.host.founderMarks?.() ?? [""];
  }

  /** Texts that identify the cluster, and tell nothing about it. */
  get marks(): readonly string[] {
    return this.#secrets.map(publicMarkOf);
  }

  /** Returns signatures of a text. Any gateway of this cluster computes at least one of them too, and no client can. */
  sign(text: string): readonly string[] {
    return this.#secrets.map((mark) =>
      createHmac("sha256", mark).update(text).digest().toString("base64url", 0, signatureBytes),
    );
  }

  /** If there are many clients, returns a promise that all callers of the next 250 ms share. */
  gather(): Promise<void> | undefined {
    const { clock } = this.host;
    if (this.size <= fewClients) return undefined;
    this.#gathering ??= sleepUntil(clock, clock.now() + gatherMs, this.closed).finally(() => {
      this.#gathering = undefined;
    });
    return this.#gathering;
  }

  #sweepLater(): void {
    const { clock } = this.host;
    this.#cancelSweep ??= clock.wake(clock.now() + helloMs, () => {
      this.#cancelSweep = undefined;
      for (const connection of this.#connections.keys())
        if (clock.now() - connection.heardAt > (connection.hasGreeted ? silenceMs : helloMs))
          connection.close(new StoppedError("The client was silent for too long."));
      if (this.size > 0) this.#sweepLater();
    });
  }

  /** Ends connections, by default all. The clients continue on other nodes. */
  dismiss(reason: Error, isMeant: (carrier: Carrier) => boolean = () => true): void {
    for (const [connection, carrier] of this.#connections) if (isMeant(carrier)) connection.close(reason);
  }

  [Symbol.dispose](): void {
    if (this.closed.aborted) return;
    this.#closing.abort(new StoppedError(`Node ${this.host.id} is stopping.`));
    this.#cancelSweep?.();
    this.#unmeasure();
    this.dismiss(this.closed.reason);
    this.turns.stop();
  }
}
