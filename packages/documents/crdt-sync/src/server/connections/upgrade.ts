import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import type { Host } from "@coterie/node-kit";
import { isLocalRequest, isLoopback, SILENCE_MS_MAX, WebSocketAcceptor } from "@coterie/node-kit/web-server";
import type { Chosen } from "@coterie/options";
import type { WebSocket } from "ws";
import type { Grant, ServeOptions } from "../../options.ts";
import { CHECKED_PROTOCOL, PROTOCOL, VERSION_PREFIX } from "../../wire/handshake.ts";
import type { Socket } from "../../wire/outbox.ts";
import type { Documents } from "../documents/documents.ts";
import { type AccessRights, Connection, type ConnectionSettings } from "./connection.ts";
import { RefusedConnection } from "./refused-connection.ts";
import type { Handlers } from "./requests.ts";

/** The log names at most this many addresses of refused clients. */
const REFUSED_ADDRESSES_MAX = 100;

const NOT_LOCAL =
  'The document server has no authorize, so it serves only clients on its own machine that use no proxy. Pass authorize to it. To let every client write, pass () => "write".';

/** Accepts the WebSockets of clients. */
export class ClientSockets {
  readonly connections: Set<Connection> = new Set();
  readonly #options: Chosen<ServeOptions>;
  readonly #isOpenToAll: boolean;
  readonly #settings: Omit<ConnectionSettings, "authorize">;
  readonly #acceptor: WebSocketAcceptor;
  readonly #host: Host;
  readonly #refused = new Set<RefusedConnection>();
  readonly #refusedAddresses = new Set<string>();
  #hasWarnedOfGrant = false;
  #hasWarnedOfRemote = false;

  /** `isOpenToAll`: the server has no `authorize`. */
  constructor(
    host: Host,
    documents: Documents,
    handlers: Handlers,
    options: Chosen<ServeOptions>,
    isOpenToAll: boolean,
  ) {
    const { clock } = host;
    this.#host = host;
    this.#options = options;
    this.#isOpenToAll = isOpenToAll;
    const later = (ms: number, run: () => void): (() => void) => clock.wake(clock.now() + ms, run);
    this.#settings = { ...options, later, documents, handlers, timeoutMs: SILENCE_MS_MAX };
    this.#acceptor = new WebSocketAcceptor(host, {
      origins: options.origins,
      isOpenToAll,
      protocol: PROTOCOL,
      checkedProtocol: CHECKED_PROTOCOL,
      // Longer messages are split into parts by the client.
      messageBytesMax: 1 << 20,
      upgradeName: "documents.upgrade",
      open: (socket, request) => this.#open(socket, request),
    });
  }

  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    this.#acceptor.upgrade(request, socket, head);
  }

  close(): void {
    this.#acceptor.close();
    for (const connection of [...this.connections, ...this.#refused]) connection.restart();
  }

  #open(socket: WebSocket, request: IncomingMessage): void {
    const offered = offeredVersion(request);
    if (offered === undefined) return this.#refuse(socket, request);
    const isDenied = this.#isOpenToAll && !isLocalClient(request);
    if (isDenied && !this.#hasWarnedOfRemote)
      this.#host.warn(`A client was denied. ${NOT_LOCAL} This is reported once.`);
    this.#hasWarnedOfRemote ||= isDenied;
    const connection = new Connection(wrapSocket(socket), {
      ...this.#settings,
      denial: isDenied ? NOT_LOCAL : undefined,
      authorize: async (document, token) =>
        isDenied ? undefined : this.#accessRights(document, token, request),
    });
    this.connections.add(connection);
    connection.welcome(offered);
    socket.on("message", (data) => connection.receive(new Uint8Array(data as Buffer)));
    request.socket.on("data", ({ length }: Buffer) => connection.noticeBytes(length));
    socket.on("pong", () => connection.markAlive());
    socket.on("close", () => {
      this.connections.delete(connection);
      connection.close();
    });
  }

  #refuse(socket: WebSocket, request: IncomingMessage): void {
    const { later, timeoutMs } = this.#settings;
    const awaitsLimits = this.#acceptor.offersProtocol(request);
    const connection = new RefusedConnection(wrapSocket(socket), later, timeoutMs, awaitsLimits);
    this.#refused.add(connection);
    socket.on("message", (data) => connection.receive(new Uint8Array(data as Buffer)));
    socket.on("pong", () => connection.markAlive());
    socket.on("close", () => {
      this.#refused.delete(connection);
      connection.close();
    });
    this.#warnOfRefusal(request.socket.remoteAddress ?? "an unknown address");
  }

  #warnOfRefusal(address: string): void {
    const known = this.#refusedAddresses;
    if (known.has(address) || known.size === REFUSED_ADDRESSES_MAX) return;
    known.add(address);
    const rest =
      known.size === REFUSED_ADDRESSES_MAX
        ? "Further refusals are not reported."
        : "This is reported once for each address.";
    this.#host.warn(
      `A page or client of Coterie 1.x at ${address} was refused. Upgrade its @coterie/crdt-sync to 2.0, and reload it. ${rest}`,
    );
  }

  async #accessRights(
    document: string,
    token: string,
    request: IncomingMessage,
  ): Promise<AccessRights | undefined> {
    const grant = await this.#options.authorize({ document, token, request });
    if (!grant) return undefined;
    const {
      rights,
      user = "",
      history,
      expiresInMs,
    }: Grant = typeof grant === "string" ? { rights: grant } : grant;
    if (rights !== "write" && rights !== "read") {
      if (!this.#hasWarnedOfGrant)
        this.#host.warn(
          'authorize must return "write", "read", { rights, user } or undefined. It has returned something else, so the page was rejected. This is reported once.',
        );
      this.#hasWarnedOfGrant = true;
      return undefined;
    }
    // Rights that have expired, or whose time is NaN, are no rights.
    if (!((expiresInMs ?? 1) > 0)) return undefined;
    // Programs without types pass numeric ids.
    return {
      mayWrite: rights === "write",
      mayReadHistory: (history ?? rights === "write") === true,
      user: String(user ?? ""),
      expiresInMs,
    };
  }
}

/** Whether a handshake, whose origin is allowed, comes straight from this machine. */
function isLocalClient({ headers, rawHeaders, httpVersion, socket }: IncomingMessage): boolean {
  const { origin, connection, ...others } = headers;
  // A page of a development server has another port.
  if (origin !== undefined && !isLoopback(URL.parse(origin)?.hostname ?? "")) return false;
  // Node's own WebSocket sends `connection: upgrade` like nginx. But nginx writes `Host` with a capital letter.
  const isNode = rawHeaders[0] === "host" && rawHeaders.includes("connection");
  return isLocalRequest({ headers: isNode ? others : { ...others, connection }, httpVersion, socket });
}

/** Undefined for a client of 1.x, which offers no version. */
function offeredVersion({ headers }: IncomingMessage): number | undefined {
  const offer = headers["sec-websocket-protocol"]
    ?.split(/ *, */)
    .find((name) => name.startsWith(VERSION_PREFIX));
  const version = Number(offer?.slice(VERSION_PREFIX.length));
  return Number.isSafeInteger(version) && version > 0 ? version : undefined;
}

function wrapSocket(socket: WebSocket): Socket {
  return {
    send: (bytes) => socket.send(bytes),
    get bufferedBytes() {
      return socket.bufferedAmount;
    },
    close: (code, reason) => socket.close(code, reason),
    ping: () => socket.ping(),
  };
}
