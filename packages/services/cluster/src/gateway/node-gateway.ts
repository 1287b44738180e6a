import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { AccessDeniedError, type Carrier, frameBytesMax } from "@coterie/client-protocol/internal";
import {
  type Access,
  Gateway,
  type GatewayLimits,
  type Methods,
  oneOf,
} from "@coterie/client-protocol/internal/gateway";
import { BusyError, type Cancel, errorText, StoppedError, type Wait, within } from "@coterie/host";
import { diskRoomOf } from "@coterie/storage";
import type { WebSocketServer } from "ws";
import { isConnectRequest, subprotocol, webSocketCarrier } from "../client/web-socket.ts";
import type { Cluster } from "../cluster.ts";
import { requestMemoryBytes } from "../heap.ts";
import { credentialOf } from "../http/credential.ts";
import { type HttpHandler, httpHandler } from "../http/handler.ts";
import type { ClientView, Inspector } from "../inspector.ts";
import type { NodeMeter } from "../metrics/node-meter.ts";
import { problemsOf } from "../node/problems.ts";
import type { ServiceList } from "../services/list.ts";
import { type Tokens, tokensThrough } from "../tokens.ts";
import type { HttpApi } from "./http-api.ts";
import { inspectorMethods } from "./inspector-methods.ts";
import { operatorMethods } from "./operator-methods.ts";
import { localAccess, type TokenKeeper } from "./token-keeper.ts";
import { tokenCall, tokenMethods } from "./token-methods.ts";

export interface GatewayParts {
  readonly cluster: Cluster;
  /** Resolves if this node can reach a majority. */
  readonly barrier: (wait: Wait) => Promise<void>;
  /** Resolves once this node has the current state of every service that the cluster uses. */
  readonly catchUp: (wait: Wait) => Promise<unknown>;
  /** Like `cluster.ready`, but also while a shared node lets its own jobs end. */
  readonly ready: Cluster["ready"];
  readonly tokens: TokenKeeper;
  readonly inspector: () => Inspector;
  readonly usesStore: () => boolean;
  readonly serviceList: ServiceList;
  /** Resolves with a service once this node has caught up with it. */
  readonly service: (name: string, wait: Wait) => Promise<AsyncDisposable>;
  readonly meter: NodeMeter;
  readonly limits: GatewayLimits;
}

const clientsMax = 50_000;
const checkEveryMs = 2_000;
/** How long a new client waits for a node that has just started, before it tries another one. */
const catchUpMs = 1_000;
/** The node continues to catch up for later clients. */
const catchUpMsMax = 600_000;

/** Serves this node's clients. */
export class NodeGateway implements Disposable {
  /** The tokens, as the node's own program manages them. */
  readonly tokens: Tokens;
  readonly handle: HttpHandler = httpHandler(async (...request) => (await this.http()).serve(...request));
  readonly #parts: GatewayParts;
  readonly #sharers: (() => void)[] = [];
  readonly #ignoreMembers: readonly Cancel[];
  #gateway: Gateway | undefined;
  #isStopped = false;
  /** The connections that may find another node. */
  readonly #remote: Set<Carrier> = new Set();
  readonly #origins: WeakMap<Carrier, Pick<ClientView, "address" | "connectedAt">> = new WeakMap();
  #sockets: Promise<WebSocketServer> | undefined;
  #http: Promise<HttpApi> | undefined;
  #isCutOff = false;
  #caughtUp: Promise<unknown> | undefined;
  /** Why the node takes no more clients from other machines. */
  #refusal: Error | undefined;
  #cancelCheck: Cancel | undefined;

  constructor(parts: GatewayParts) {
    this.#parts = parts;
    this.tokens = tokensThrough(tokenCall(parts.tokens, localAccess));
    this.#ignoreMembers = (["joined", "updated"] as const).map((event) =>
      parts.cluster.membership.on(event, () => this.#gateway && Gateway.spread(this.#gateway)),
    );
  }

  /** Created for the first client. */
  get gateway(): Gateway {
    const parts = this.#parts;
    const { cluster } = parts;
    this.#gateway ??= new Gateway(cluster.host, {
      limits: parts.limits,
      memoryBytes: requestMemoryBytes(),
      services: {
        http: async () => (await this.http()).methods,
        tokens: async () => tokenMethods(parts.tokens),
        inspector: async () => inspectorMethods(parts.inspector(), parts.usesStore),
        cluster: async (gateway) => ({ ...clusterMethods(parts), ...operatorMethods(gateway, parts) }),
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
  }

  #serve(carrier: Carrier, access: Access, address: string): void {
    this.#origins.set(carrier, { address, connectedAt: this.gateway.host.clock.wall() });
    this.gateway.accept(carrier, access);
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
    const { cluster, tokens } = this.#parts;
    this.#http ??= import("./http-api.ts").then(
      ({ HttpApi }) => new HttpApi(cluster, this.gateway, tokens, this.#parts.inspector),
    );
    return this.#http;
  }

  /** Takes over the socket if the request is a client's. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): boolean {
    if (!isConnectRequest(request)) return false;
    // Node has removed its own listener, so a reset by the client would end the process.
    socket.on("error", () => {});
    this.#accept(request, socket, head).catch((error: unknown) => {
      const status = error instanceof AccessDeniedError ? "401 Unauthorized" : "503 Service Unavailable";
      const reason = errorText(error).replaceAll(/[^ -~]/g, " ");
      const headers = `Coterie-Error: ${reason}\r\nConnection: close\r\nContent-Length: 0`;
      socket.end(`HTTP/1.1 ${status}\r\n${headers}\r\n\r\n`, () => socket.destroy());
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
    if (this.#isCutOff || this.#lacksRoom) throw this.#cutOff();
    if (gateway.size >= clientsMax) throw new Error(`Node ${gateway.host.id} has ${clientsMax} clients.`);
    const access = await this.#parts.tokens.accessOf(hash);
    await this.#demandCaughtUp();
    return access;
  }

  /** Serves a client that was admitted. Call the returned function when the connection has ended. */
  acceptRemote(carrier: Carrier, access: Access, address: string): () => void {
    this.#remote.add(carrier);
    this.#serve(carrier, access, address);
    if (this.#refusal) this.refuseRemote();
    else this.#checkLater();
    const endUse = this.#parts.tokens.noteConnection(access);
    return () => {
      if (this.#remote.delete(carrier)) endUse?.();
    };
  }

  async #accept(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    const access = await this.admit(credentialOf(request));
    this.#sockets ??= import("ws").then(({ WebSocketServer }) => {
      const options = { noServer: true, clientTracking: false, perMessageDeflate: false };
      return new WebSocketServer({
        ...options,
        maxPayload: frameBytesMax,
        handleProtocols: () => subprotocol,
      });
    });
    (await this.#sockets).handleUpgrade(request, socket, head, (opened) => {
      opened.once(
        "close",
        this.acceptRemote(
          webSocketCarrier(opened, () => socket),
          access,
          request.socket.remoteAddress ?? "",
        ),
      );
    });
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
  refuseRemote(): void {
    this.#refusal ??= new StoppedError(`Node ${this.#parts.cluster.host.id} is stopping.`);
    this.#gateway?.dismiss(this.#refusal, (carrier) => this.#remote.has(carrier));
  }

  /** Whether this node's disk is full, and another node can serve its clients. */
  get #lacksRoom(): boolean {
    const { host, membership } = this.#parts.cluster;
    if (!diskRoomOf(host)?.isFull) return false;
    return membership.alive().some(({ id, metadata }) => id !== host.id && problemsOf(metadata).length === 0);
  }

  #cutOff(): Error {
    if (this.#lacksRoom) return new StoppedError(`The disk of node ${this.gateway.host.id} is full.`);
    return new StoppedError(`Node ${this.gateway.host.id} cannot reach a majority of the voters.`);
  }

  /** A node that is cut off from the others still answers pings, so its clients would stay. */
  #checkLater(): void {
    const { clock } = this.gateway.host;
    if (this.gateway.closed.aborted || (this.#remote.size === 0 && !this.#isCutOff)) return;
    this.#cancelCheck ??= clock.wake(clock.now() + (this.#isCutOff ? 100 : checkEveryMs), async () => {
      const reading = this.#parts.barrier({
        signal: this.gateway.closed,
        timeoutMs: this.#parts.tokens.majorityMs,
      });
      this.#isCutOff = await reading.then(
        () => false,
        // An overloaded node has its majority, and other nodes are no better off.
        (error) => !(error instanceof BusyError),
      );
      if (this.#isCutOff || this.#lacksRoom)
        this.gateway.dismiss(this.#cutOff(), (carrier) => this.#remote.has(carrier));
      this.#cancelCheck = undefined;
      this.#checkLater();
    });
  }

  [Symbol.dispose](): void {
    this.#isStopped = true;
    for (const ignore of this.#ignoreMembers) ignore();
    for (const onStopping of this.#sharers.splice(0)) onStopping();
    this.#cancelCheck?.();
    this.#gateway?.[Symbol.dispose]();
  }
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
