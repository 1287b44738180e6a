import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import type { Chosen, Host } from "@coterie/node-kit";
import { SILENCE_MS_MAX, WebSocketAcceptor } from "@coterie/node-kit/web-server";
import type { WebSocket } from "ws";
import type { ServeOptions } from "../../options.ts";
import { CHECKED_PROTOCOL, PROTOCOL, SUMMARY_PROTOCOL } from "../../wire/handshake.ts";
import type { Socket } from "../../wire/outbox.ts";
import type { Documents } from "../documents/documents.ts";
import { type AccessRights, Connection, type ConnectionSettings } from "./connection.ts";
import type { Handlers } from "./requests.ts";

/** Accepts the WebSockets of clients. */
export class ClientSockets {
  readonly connections: Set<Connection> = new Set();
  readonly #options: Chosen<ServeOptions>;
  readonly #isOpenToAll: boolean;
  readonly #settings: Omit<ConnectionSettings, "authorize">;
  readonly #acceptor: WebSocketAcceptor;
  readonly #host: Host;
  #hasWarnedOfGrant = false;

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
    for (const connection of this.connections) connection.restart();
  }

  #open(socket: WebSocket, request: IncomingMessage): void {
    const connection = new Connection(wrapSocket(socket), {
      ...this.#settings,
      authorize: (document, token) => this.#accessRights(document, token, request),
    });
    this.connections.add(connection);
    const offered = request.headers["sec-websocket-protocol"]?.split(/, */);
    if (this.#acceptor.offersProtocol(request)) connection.sendLimits(offered?.includes(SUMMARY_PROTOCOL));
    socket.on("message", (data) => connection.receive(new Uint8Array(data as Buffer)));
    request.socket.on("data", ({ length }: Buffer) => connection.noticeBytes(length));
    socket.on("pong", () => connection.markAlive());
    socket.on("close", () => {
      this.connections.delete(connection);
      connection.close();
    });
  }

  async #accessRights(
    document: string,
    token: string,
    request: IncomingMessage,
  ): Promise<AccessRights | undefined> {
    const grant = await this.#options.authorize({ document, token, request });
    if (!grant) return undefined;
    const { rights, user = "", expiresInMs } = typeof grant === "string" ? { rights: grant } : grant;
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
      user: String(user ?? ""),
      isOpenToAll: this.#isOpenToAll,
      expiresInMs,
    };
  }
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
