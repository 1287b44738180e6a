import { randomBytes } from "node:crypto";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { type Chosen, errorText, type Host } from "@coterie/node-kit";
import type { WebSocket, WebSocketServer } from "ws";
import type { ServeOptions } from "../options.ts";
import { CHECKED_PROTOCOL, ORIGIN_COOKIE, PROTOCOL, WRONG_ORIGIN } from "../wire/handshake.ts";
import type { Socket } from "../wire/outbox.ts";
import { type AccessRights, Connection, type ConnectionSettings } from "./connection.ts";
import type { Documents } from "./documents.ts";
import { judgeOrigin } from "./origin.ts";
import type { Handlers } from "./requests.ts";

/** A connection is closed if neither a message nor an answer to a ping arrives for this long. */
const TIMEOUT_MS = 60_000;
/** How long a page has to name its origin cookie. */
const CHECK_SECONDS = 15;
/** Node publishes each plain HTTP request of this process here. */
const HTTP_REQUESTS = "http.server.request.start";

/** Accepts the WebSockets of pages. */
export class PageSockets {
  readonly connections: Set<Connection> = new Set();
  readonly #options: Chosen<ServeOptions>;
  readonly #isOpenToAll: boolean;
  readonly #settings: Omit<ConnectionSettings, "authorize">;
  /** Created for the first page, because `ws` loads HTTP and TLS, and many nodes never serve a page. */
  #sockets: Promise<WebSocketServer> | undefined;
  readonly #host: Host;
  /** The origin cookies of handshakes whose pages must prove their origin. */
  readonly #cookies = new WeakMap<IncomingMessage, string>();
  /** Sockets whose pages have not proved their origin yet. */
  readonly #unchecked = new Set<WebSocket>();
  #hasWarnedOfOrigin = false;
  #hasWarnedOfGrant = false;
  #isStopped = false;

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
    this.#settings = { ...options, later, documents, handlers, timeoutMs: TIMEOUT_MS };
    subscribe(HTTP_REQUESTS, this.#noticePlainHandshake);
  }

  async #createServer(): Promise<WebSocketServer> {
    const { WebSocketServer } = await import("ws");
    const sockets = new WebSocketServer({
      noServer: true,
      // Longer messages are split into parts by the client.
      maxPayload: 1 << 20,
      perMessageDeflate: false,
      clientTracking: false,
      handleProtocols: (offered, request) =>
        this.#cookies.has(request) ? CHECKED_PROTOCOL : offered.has(PROTOCOL) ? PROTOCOL : [...offered][0]!,
    });
    sockets.on("headers", (headers, request) => {
      const cookie = this.#cookies.get(request);
      const secure = request.headers.origin?.startsWith("https:") ? "; Secure" : "";
      if (cookie)
        headers.push(`Set-Cookie: ${cookie}=1; Max-Age=${CHECK_SECONDS}; Path=/; SameSite=Strict${secure}`);
    });
    return sockets;
  }

  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    if (this.#isStopped) return refuse(socket, "503 Service Unavailable");
    const verdict = judgeOrigin(request, this.#options.origins);
    if (verdict !== "allowed" && !offersProtocol(request)) {
      this.#warnOfOrigin(request);
      return refuse(socket, "403 Forbidden");
    }
    // The cookie is a secret, so it does not come from the host's generator, which may be seeded.
    if (verdict === "unknown") this.#cookies.set(request, ORIGIN_COOKIE + randomBytes(16).toString("hex"));
    const accept = (opened: WebSocket): void => {
      opened.on("error", () => {});
      if (verdict === "allowed") this.#open(opened, request);
      else if (verdict === "unknown") this.#checkOrigin(opened, request);
      else this.#rejectOrigin(opened, request);
    };
    // The page may disconnect while `ws` is loading.
    socket.on("error", () => {});
    this.#sockets ??= this.#createServer();
    this.#sockets
      .then((sockets) => {
        if (this.#isStopped) refuse(socket, "503 Service Unavailable");
        else sockets.handleUpgrade(request, socket, head, accept);
      })
      .catch((error: unknown) => {
        this.#host.warn?.(`A page could not connect: ${errorText(error)}`);
        socket.destroy();
      });
  }

  close(): void {
    this.#isStopped = true;
    unsubscribe(HTTP_REQUESTS, this.#noticePlainHandshake);
    for (const socket of this.#unchecked) socket.terminate();
    for (const connection of this.connections) connection.restart();
  }

  /** The browser has stored the cookie for the host that it connected to. A page that can read it belongs to that host. */
  #checkOrigin(socket: WebSocket, request: IncomingMessage): void {
    this.#unchecked.add(socket);
    const cancel = this.#settings.later(CHECK_SECONDS * 1_000, () => socket.terminate());
    const finish = (): void => {
      cancel();
      this.#unchecked.delete(socket);
    };
    socket.once("close", finish).once("message", (names) => {
      finish();
      if (this.#isStopped) socket.terminate();
      else if (String(names).split(" ").includes(this.#cookies.get(request)!)) this.#open(socket, request);
      else this.#rejectOrigin(socket, request);
    });
  }

  /** A page cannot read the status of a failed handshake, but it can read a close code. No message of it is handled. */
  #rejectOrigin(socket: WebSocket, request: IncomingMessage): void {
    this.#warnOfOrigin(request);
    socket.close(WRONG_ORIGIN, "This origin may not connect.");
  }

  #warnOfOrigin({ headers }: IncomingMessage): void {
    if (this.#hasWarnedOfOrigin) return;
    this.#hasWarnedOfOrigin = true;
    const [origin, host] = [headers.origin, headers.host].map((text = "") =>
      JSON.stringify(text.slice(0, 200)),
    );
    this.#host.warn?.(
      `A page of the origin ${origin} was rejected, because it connected to ${host}. If the page is yours, add its origin to the option origins, or let the proxy send X-Forwarded-Host. Further rejections are not reported.`,
    );
  }

  /** A handshake without the header Upgrade goes to the program's HTTP handler, and never reaches `upgrade`. */
  readonly #noticePlainHandshake = (message: unknown): void => {
    if (!offersProtocol((message as { readonly request: IncomingMessage }).request)) return;
    unsubscribe(HTTP_REQUESTS, this.#noticePlainHandshake);
    this.#host.warn?.(
      "A page's WebSocket arrived as a plain HTTP request. Let the proxy pass on the headers Upgrade and Connection over HTTP/1.1, and call documents.upgrade for the HTTP server's event upgrade. This is reported once.",
    );
  };

  #open(socket: WebSocket, request: IncomingMessage): void {
    const connection = new Connection(wrapSocket(socket), {
      ...this.#settings,
      authorize: (document, token) => this.#accessRights(document, token, request),
    });
    this.connections.add(connection);
    if (offersProtocol(request)) connection.sendLimits();
    socket.on("message", (data) => connection.receive(new Uint8Array(data as Buffer)));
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
        this.#host.warn?.(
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

function offersProtocol({ headers }: IncomingMessage): boolean {
  return headers["sec-websocket-protocol"]?.split(/, */).includes(CHECKED_PROTOCOL) === true;
}

function refuse(socket: Duplex, status: string): void {
  // Node has removed its own listener, so a reset by the page would end the process.
  socket.on("error", () => {});
  socket.end(`HTTP/1.1 ${status}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`, () => socket.destroy());
}
