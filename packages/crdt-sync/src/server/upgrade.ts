import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import type { Chosen, Host } from "@coterie/node-kit";
import { type WebSocket, WebSocketServer } from "ws";
import type { ServeOptions } from "../options.ts";
import type { Socket } from "../wire/outbox.ts";
import { type AccessRights, Connection, type ConnectionSettings } from "./connection.ts";
import type { Documents } from "./documents.ts";
import type { Handlers } from "./requests.ts";

/** A connection is closed if no message arrives for this long. Pages send a ping every 20 s. */
const TIMEOUT_MS = 60_000;

/** Accepts the WebSockets of pages. */
export class PageSockets {
  readonly connections: Set<Connection> = new Set();
  readonly #options: Chosen<ServeOptions>;
  readonly #isOpenToAll: boolean;
  readonly #settings: Omit<ConnectionSettings, "authorize">;
  readonly #sockets = new WebSocketServer({
    noServer: true,
    // Longer messages are split into parts by the client.
    maxPayload: 1 << 20,
    perMessageDeflate: false,
    clientTracking: false,
  });
  #isStopped = false;

  /** `isOpenToAll`: the server has no `authorize`. */
  constructor(
    { clock }: Host,
    documents: Documents,
    handlers: Handlers,
    options: Chosen<ServeOptions>,
    isOpenToAll: boolean,
  ) {
    this.#options = options;
    this.#isOpenToAll = isOpenToAll;
    const later = (ms: number, run: () => void): (() => void) => clock.wake(clock.now() + ms, run);
    this.#settings = { ...options, later, documents, handlers, timeoutMs: TIMEOUT_MS };
  }

  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const refusal = this.#isStopped
      ? "503 Service Unavailable"
      : mayConnect(request, this.#options.origins)
        ? undefined
        : "403 Forbidden";
    if (refusal !== undefined) {
      socket.end(`HTTP/1.1 ${refusal}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`);
      return;
    }
    this.#sockets.handleUpgrade(request, socket, head, (opened) => this.#open(opened, request));
  }

  close(): void {
    this.#isStopped = true;
    for (const connection of this.connections) connection.restart();
    this.#sockets.close();
  }

  #open(socket: WebSocket, request: IncomingMessage): void {
    const connection = new Connection(wrapSocket(socket), {
      ...this.#settings,
      authorize: (document, token) => this.#accessRights(document, token, request),
    });
    this.connections.add(connection);
    socket.on("message", (data) => connection.receive(new Uint8Array(data as Buffer)));
    socket.on("error", () => {});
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
    // Rights that have expired, or whose time is NaN, are no rights.
    if ((rights !== "write" && rights !== "read") || !((expiresInMs ?? 1) > 0)) return undefined;
    return { mayWrite: rights === "write", user, isOpenToAll: this.#isOpenToAll, expiresInMs };
  }
}

function wrapSocket(socket: WebSocket): Socket {
  return {
    send: (bytes) => socket.send(bytes),
    get bufferedBytes() {
      return socket.bufferedAmount;
    },
    close: (code, reason) => socket.close(code, reason),
  };
}

/** Rejects pages of other sites, which could otherwise open documents with their visitor's cookies. */
function mayConnect({ headers }: IncomingMessage, origins: readonly string[]): boolean {
  const { origin, host } = headers;
  if (origin === undefined || origins.includes("*") || origins.includes(origin)) return true;
  return URL.canParse(origin) && new URL(origin).host === host;
}
