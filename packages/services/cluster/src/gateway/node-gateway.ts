import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { DivergedError } from "@coterie/log-engine";
import { BusyError, type Deadline, StoppedError, sleep, TimeoutError, within } from "@coterie/node-kit";
import type { Cancel, Wait } from "@coterie/ports";
import {
  type Access,
  type Call,
  Gateway,
  type GatewayLimits,
  type Method,
  type Methods,
  oneOf,
} from "@coterie/service-kit/internal/gateway";
import { type Carrier, drainMs } from "@coterie/service-kit/internal/remote";
import { acceptWebSocket, isConnectRequest } from "@coterie/service-kit/internal/sockets";
import { diskRoomOf } from "@coterie/storage";
import type { ClusterHandle } from "../cluster.ts";
import { requestMemoryBytes } from "../heap.ts";
import type { HttpApi } from "../http/api.ts";
import { hashIfAny, tokenOf } from "../http/credential.ts";
import { type HttpHandler, httpHandler } from "../http/handler.ts";
import { OpenRequests } from "../http/open-requests.ts";
import type { ClientView, Inspector } from "../inspector.ts";
import type { NodeMeter } from "../metrics/node-meter.ts";
import { problemsOf } from "../problems/problem-watch.ts";
import type { ServiceList } from "../services/list.ts";
import type { ReaderTokens } from "../tokens/reader-tokens.ts";
import { localAccess, type TokenKeeper } from "../tokens/token-keeper.ts";
import { tokenCall, tokenMethods } from "../tokens/token-methods.ts";
import { type Tokens, tokensThrough } from "../tokens/tokens.ts";
import { inspectorMethods } from "./inspector-methods.ts";
import type { LagWatch } from "./lag-watch.ts";
import { type LocalWork, operatorMethods } from "./operator-methods.ts";

export interface GatewayParts {
  readonly cluster: ClusterHandle;
  /** Resolves if this node can reach a majority. */
  readonly barrier: (wait: Wait) => Promise<void>;
  /** Resolves once this node has the current state of every service that the cluster uses. */
  readonly catchUp: (wait: Wait) => Promise<unknown>;
  /** Like `cluster.ready`, but also while a shared node lets its own jobs end. */
  readonly ready: ClusterHandle["ready"];
  readonly lag: LagWatch;
  /** Whether one of the groups on this node refuses calls with `DivergedError`. */
  readonly isDiverged: () => boolean;
  readonly tokens: TokenKeeper;
  readonly readers: ReaderTokens;
  readonly inspector: () => Inspector;
  readonly usesStore: () => boolean;
  /** A sole node still serves clients while it closes. */
  readonly isClosing: () => boolean;
  readonly serviceList: ServiceList;
  /** Resolves with a service once this node has caught up with it. */
  readonly service: (name: string, wait: Wait) => Promise<AsyncDisposable>;
  readonly meter: NodeMeter;
  readonly limits: GatewayLimits;
}

const clientsMax = 50_000;
const checkEveryMs = 2_000;
/** The time that a removed node has to send the answer to its removal. */
const lastAnswerMs = 100;
/** A removed node can still forward writes to shards. Its other calls cannot end, so it waits only briefly. */
const removedDrainMs = 250;
/** How long a new client waits for a node that has just started, before it tries another one. */
const catchUpMs = 1_000;
/** The node continues to catch up for later clients. */
const catchUpMsMax = 600_000;

/** Serves this node's clients. */
export class NodeGateway implements Disposable {
  /** The tokens, as the node's own program manages them. */
  readonly tokens: Tokens;
  readonly handle: HttpHandler = httpHandler((...request) =>
    this.#requests.add(this.http().then((api) => api.serve(...request, this.#requests.closing))),
  );
  readonly #requests: OpenRequests = new OpenRequests();
  /** The requests that only a member of the groups can answer. */
  readonly #dataRequests: OpenRequests = new OpenRequests();
  readonly #parts: GatewayParts;
  readonly #sharers: (() => void)[] = [];
  readonly #ignoreEvents: readonly (Cancel | undefined)[];
  readonly #localWork: LocalWork = { mustFinish: false, unfinished: new WeakSet() };
  #gateway: Gateway | undefined;
  #isStopped = false;
  /** The connections that may find another node. */
  readonly #remote: Set<Carrier> = new Set();
  readonly #origins: WeakMap<Carrier, Pick<ClientView, "address" | "connectedAt">> = new WeakMap();
  #http: Promise<HttpApi> | undefined;
  /** What the last check has found, if the node cannot serve its clients. */
  #finding: Error | undefined;
  #isChecking = false;
  #caughtUp: Promise<unknown> | undefined;
  /** Why the node takes no more clients from other machines. */
  #refusal: Error | undefined;
  #cancelCheck: Cancel | undefined;
  #isRemoved = false;
  /** The calls that may remove this node, until their answers are sent. */
  readonly #removals: Set<Call> = new Set();

  constructor(parts: GatewayParts) {
    this.#parts = parts;
    this.tokens = tokensThrough(tokenCall(parts.tokens, localAccess));
    const { host, membership } = parts.cluster;
    const spread = (): void => this.#gateway?.spread();
    this.#ignoreEvents = [
      membership.on("joined", spread),
      membership.on("updated", spread),
      host.health?.onProblem(() => this.#onProblem()),
    ];
  }

  /** Created for the first client. */
  get gateway(): Gateway {
    const parts = this.#parts;
    const { cluster } = parts;
    this.#gateway ??= new Gateway(cluster.host, {
      limits: parts.limits,
      isDiverged: parts.isDiverged,
      memoryBytes: requestMemoryBytes(),
      services: {
        http: async () => {
          const { methods } = await this.http();
          return { ...methods, request: this.#noteRemovals(methods.request!, changesMembers) };
        },
        tokens: async () => tokenMethods(parts.tokens),
        inspector: async () => inspectorMethods(parts.inspector(), parts.usesStore),
        cluster: async (gateway) => {
          const methods = operatorMethods(gateway, parts, this.#localWork);
          const remove = this.#noteRemovals(methods.remove!, (id) => id === cluster.host.id);
          return { ...clusterMethods(parts), ...methods, remove };
        },
        ...serviceMethods(parts),
      },
    });
    if (this.#isStopped) this.#gateway[Symbol.dispose]();
    return this.#gateway;
  }

  /** Whether the node has clients on this machine to serve, or may get some. */
  get isShared(): boolean {
    return this.#sharers.length > 0;
  }

  /** Prepares the node for clients on this machine. Calls `onStopping` when it no longer serves them. */
  share(onStopping: () => void): void {
    this.#sharers.push(onStopping);
  }

  /** Serves a client that may use this node's folder. */
  acceptLocal(carrier: Carrier): void {
    this.#serve(carrier, localAccess, "");
    if (this.#requests.closing.aborted) this.gateway.dismiss(this.#refuse(), (one) => one === carrier);
  }

  /** Has the clients on this machine finish their work, because the node leaves. Throws `TimeoutError`. */
  async finishLocalWork(deadline: Deadline): Promise<void> {
    this.#localWork.mustFinish = true;
    while ([...(this.#gateway?.connections ?? [])].some(([one]) => this.#localWork.unfinished.has(one)))
      await deadline.pause("A process that shares the node has not finished its work.");
  }

  #serve(carrier: Carrier, access: Access, address: string): void {
    this.#origins.set(carrier, { address, connectedAt: this.gateway.host.clock.wall() });
    this.gateway.accept(carrier, access, address);
  }

  /** The clients that are connected to this node. */
  clients(): ClientView[] {
    const node = this.#parts.cluster.host.id;
    return [...(this.#gateway?.connections ?? [])].flatMap(([{ id, access }, carrier]) => {
      const origin = this.#origins.get(carrier);
      return id !== "" && origin ? { id, node, token: access.name, ...origin } : [];
    });
  }

  /** The routes for plain HTTP, which are loaded for the first request. */
  http(): Promise<HttpApi> {
    const { cluster, tokens, readers, inspector } = this.#parts;
    this.#http ??= import("../http/api.ts").then(
      ({ HttpApi }) =>
        new HttpApi({
          ...{ cluster, tokens, readers, inspector },
          gateway: this.gateway,
          diskTrouble: () => this.#diskTrouble,
          dataRequests: this.#dataRequests,
          ending: () => this.#refusal ?? (this.#parts.isClosing() ? this.#stopping() : undefined),
        }),
    );
    return this.#http;
  }

  /** Takes over the socket if the request is a client's. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): boolean {
    if (!isConnectRequest(request)) return false;
    acceptWebSocket(request, socket, head, async () => {
      const access = await this.admit(hashIfAny(tokenOf(request)));
      return (carrier) => this.acceptRemote(carrier, access, request.socket.remoteAddress ?? "");
    });
    return true;
  }

  /**
   * Decides whether this node takes a client from another machine. `hash` is that of its token. Throws `AccessDeniedError`, or
   * another error if the client should try another node.
   */
  async admit(hash: string | undefined): Promise<Access> {
    const { gateway } = this;
    gateway.closed.throwIfAborted();
    if (this.#refusal) throw this.#refusal;
    const trouble = this.#trouble;
    if (trouble) throw trouble;
    if (gateway.size >= clientsMax) throw new Error(`Node ${gateway.host.id} has ${clientsMax} clients.`);
    const access = await this.#parts.tokens.accessOf(hash);
    await this.#demandCaughtUp();
    return access;
  }

  /** Serves a client that was admitted. Call the returned function when the connection has ended. */
  acceptRemote(carrier: Carrier, access: Access, address: string): () => void {
    this.#remote.add(carrier);
    this.#serve(carrier, access, address);
    if (this.#refusal) this.gateway.dismiss(this.#refusal, (one) => one === carrier);
    else this.#checkLater();
    const endUse = this.#parts.tokens.noteConnection(access);
    return () => {
      if (this.#remote.delete(carrier)) endUse?.();
    };
  }

  /** After a start, reading the data may take minutes. A load balancer without probes sends clients here all the same. */
  #demandCaughtUp(): Promise<unknown> {
    const { closed, host } = this.gateway;
    const behind = (): Error => new Error(`Node ${host.id} is still catching up.`);
    this.#caughtUp ??= this.#parts
      .catchUp({ signal: closed, timeoutMs: catchUpMsMax })
      .catch((error: Error) => {
        // A service that cannot open must not keep the clients from the other services.
        if (error.name !== "TimeoutError") return;
        this.#caughtUp = undefined;
        throw behind();
      });
    return within(host.clock, this.#caughtUp, { timeoutMs: catchUpMs }, behind);
  }

  /** Sends the clients that may find another node there, because this node closes. */
  refuseRemote(timeoutMs: number): void {
    const reason = this.#refuse();
    if (this.#gateway) void this.#gateway.drain(reason, timeoutMs, (one) => this.#remote.has(one));
  }

  get isIdle(): boolean {
    return this.#requests.size === 0 && !this.#gateway?.size;
  }

  /** Takes no more calls, also from this machine or over HTTP, and answers the open ones. */
  async drain(timeoutMs: number): Promise<void> {
    const { clock, failed } = this.#parts.cluster.host;
    if (failed.aborted) return;
    await Promise.all([
      this.#requests.drain(clock, timeoutMs),
      this.#gateway?.drain(this.#refuse(), timeoutMs),
    ]);
  }

  #refuse(): Error {
    this.#refusal ??= this.#stopping();
    return this.#refusal;
  }

  #stopping(): Error {
    return new StoppedError(`Node ${this.#parts.cluster.host.id} is stopping.`);
  }

  /** Answers the open calls of a leaving node, and sends their callers to other nodes. Call it before the groups drop the node. */
  async drainBeforeLeaving(): Promise<void> {
    const { id, clock } = this.#parts.cluster.host;
    this.#refusal ??= new StoppedError(`Node ${id} is leaving the cluster.`);
    await Promise.all([
      this.#dataRequests.drain(clock, drainMs, `Node ${id} is leaving the cluster.`),
      this.#gateway?.drain(this.#refusal, drainMs, this.#remoteExceptRemovers()),
    ]);
  }

  /** Sends the remaining clients of a removed node to other nodes. The regular check would take seconds to do so. */
  onRemoved(): void {
    this.#isRemoved = true;
    if (this.#remote.size > 0) this.#afterAnswers(() => this.#dismissIfTroubled());
  }

  #afterAnswers(act: () => void): void {
    const { closed, host } = this.gateway;
    sleep(host.clock, lastAnswerMs, closed).then(act, () => {});
  }

  /** Lets a removed node answer the call that has removed it. Its client may know no other node, or be unable to repeat it. */
  #noteRemovals(method: Method, isRemoval: (argument: unknown) => boolean): Method {
    const remove: Method["run"] = async (argument, call) => {
      this.#removals.add(call);
      try {
        return await method.run(argument, call);
      } finally {
        this.#afterAnswers(() => {
          this.#removals.delete(call);
          if (this.#isRemoved) this.#dismissIfTroubled();
        });
      }
    };
    return {
      ...method,
      run: (sent, call) => (isRemoval(sent) ? remove(sent, call) : method.run(sent, call)),
    };
  }

  #dismissIfTroubled(): void {
    const trouble = this.#trouble;
    if (!trouble) return;
    if (this.#isRemoved) void this.gateway.drain(trouble, removedDrainMs, this.#remoteExceptRemovers());
    else this.gateway.dismiss(trouble, (carrier) => this.#remote.has(carrier));
  }

  #remoteExceptRemovers(): (carrier: Carrier) => boolean {
    const removers = new Set([...this.#removals].map(({ caller }) => this.gateway.connections.get(caller)));
    return (carrier) => this.#remote.has(carrier) && !removers.has(carrier);
  }

  /** Whether another node can serve this node's clients. */
  get #hasHealthyPeer(): boolean {
    const { host, membership } = this.#parts.cluster;
    return membership.alive().some(({ id, metadata }) => id !== host.id && problemsOf(metadata).length === 0);
  }

  /** Why changes over HTTP should go to another node. Here, they would time out with an unknown outcome. */
  get #diskTrouble(): string | undefined {
    const { host } = this.gateway;
    const disk = `The disk of node ${host.id}`;
    // The host reports a disk that hangs only with these words.
    const hangs = host.health?.problems.some((text) => text.startsWith(`${disk} hangs`));
    if (!(hangs || diskRoomOf(host)?.isFull) || !this.#hasHealthyPeer) return undefined;
    return `${disk} ${hangs ? "hangs" : "is full"}. Send the request to another node.`;
  }

  /** Why clients should use another node for now. */
  get #trouble(): Error | undefined {
    const { host } = this.gateway;
    if (this.#isRemoved) return new StoppedError(`Node ${host.id} has left the cluster.`);
    if (!diskRoomOf(host)?.isFull || !this.#hasHealthyPeer) return this.#finding;
    return new StoppedError(`The disk of node ${host.id} is full.`);
  }

  /** A node that is cut off from the others, or whose disk hangs, still answers pings. So its clients would stay. */
  #checkLater(): void {
    if (this.#remote.size > 0 || this.#finding || this.#parts.lag.isBehind)
      this.#checkIn(this.#finding ? 100 : checkEveryMs);
  }

  #checkIn(ms: number): void {
    const { closed, host } = this.gateway;
    if (closed.aborted) return;
    this.#cancelCheck ??= host.clock.wake(host.clock.now() + ms, async () => {
      this.#isChecking = true;
      this.#finding = await this.#examine();
      this.#isChecking = false;
      if (!this.#finding) void this.#checkLag();
      this.#dismissIfTroubled();
      this.#cancelCheck = undefined;
      this.#checkLater();
    });
  }

  /** A node that is only behind or diverged still serves the clients that find no other. */
  async #checkLag(): Promise<void> {
    const { lag } = this.#parts;
    await lag.check(this.gateway.closed);
    this.gateway.noteLag(lag.isBehind);
    this.gateway.checkDivergence();
  }

  /** The leases of the clients would not last until the next regular check. */
  #onProblem(): void {
    if (this.#gateway === undefined || this.#isChecking) return;
    this.#cancelCheck?.();
    this.#cancelCheck = undefined;
    this.#checkIn(0);
  }

  async #examine(): Promise<Error | undefined> {
    const { barrier, catchUp, tokens } = this.#parts;
    const { closed: signal, host } = this.gateway;
    try {
      await barrier({ signal, timeoutMs: tokens.majorityMs });
    } catch (error) {
      // An overloaded node has its majority, and other nodes are no better off.
      if (error instanceof BusyError) return undefined;
      // Without its record, the node does not know which tokens are valid.
      if (error instanceof DivergedError) return new StoppedError(error.message);
      return new StoppedError(`Node ${host.id} cannot reach a majority of the voters.`);
    }
    // The barrier needs no disk while the cluster's record does not change. Some problems do not concern clients.
    const [problem] = host.health?.problems ?? [];
    if (problem === undefined || !this.#hasHealthyPeer) return undefined;
    const wait = { signal, timeoutMs: catchUpMs };
    const late = (): Error => new TimeoutError("The node is behind.");
    const isBehind = await within(host.clock, catchUp(wait), wait, late).then(
      () => false,
      (error: Error) => error.name === "TimeoutError",
    );
    return isBehind
      ? new StoppedError(`Node ${host.id} cannot keep up with the others. ${problem}`)
      : undefined;
  }

  [Symbol.dispose](): void {
    this.#isStopped = true;
    this.#requests.refuse();
    for (const ignore of this.#ignoreEvents) ignore?.();
    for (const onStopping of this.#sharers.splice(0)) onStopping();
    this.#cancelCheck?.();
    this.#gateway?.[Symbol.dispose]();
  }
}

/** Takes a forwarded HTTP request that has not been checked yet. */
function changesMembers(request: unknown): boolean {
  const target = (request as { readonly target?: unknown } | null)?.target;
  return typeof target === "string" && target.startsWith("/members/");
}

type OpenMethods = (gateway: Gateway, wait: Wait) => Promise<Methods>;

/** The first call of one of a service's methods opens the service. */
function serviceMethods({ serviceList, service }: GatewayParts): Record<string, OpenMethods> {
  const all: Record<string, OpenMethods> = {};
  for (const { name, methods = {} } of serviceList.values())
    for (const [prefix, methodsOf] of Object.entries(methods))
      all[prefix] = async (gateway, wait) => methodsOf(gateway, await service(name, wait));
  return all;
}

function clusterMethods({ serviceList, service, barrier }: GatewayParts): Methods {
  const serviceName = oneOf(
    ...[...serviceList.values()].flatMap(({ name, connect }) => (connect ? name : [])),
  );
  return {
    open: {
      run: async (name, { timeoutMs }) =>
        void (await service(serviceName("service", name as never), { timeoutMs })),
    },
    barrier: { run: (_, { timeoutMs }) => barrier({ timeoutMs }) },
  };
}
