import { randomBytes } from "node:crypto";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import type { WebSocket, WebSocketServer } from "ws";
import { errorText } from "../errors.ts";
import type { Host } from "../host/host.ts";
import { ORIGIN_COOKIE, WRONG_ORIGIN } from "./handshake.ts";
import { isRebound, judgeOrigin } from "./origin.ts";
import { declineUpgrade, offersOtherThanWebSocket, refuseUpgrade } from "./upgrade-offers.ts";

/** How long a client has to name its origin cookie. */
const CHECK_SECONDS = 15;
/** Node publishes each plain HTTP request of this process here. */
const HTTP_REQUESTS = "http.server.request.start";

export interface WebSocketAcceptorSettings {
  /** Origins of other sites whose pages may connect. */
  readonly origins: readonly string[];
  /** Whether the server has no login. It then rejects pages that may use DNS rebinding. Default: false. */
  readonly isOpenToAll?: boolean;
  readonly protocol: string;
  /** Like `protocol`, but the client's first message is a text with the names of its origin cookies. */
  readonly checkedProtocol: string;
  /** A longer WebSocket message closes the connection. */
  readonly messageBytesMax: number;
  /** What warnings call the function that handles the HTTP server's event `upgrade`. */
  readonly upgradeName: string;
  /** Called for each WebSocket whose origin is allowed. */
  readonly open: (socket: WebSocket, request: IncomingMessage) => void;
}

/** The reference is weak, because a simulation never closes its nodes, and the process would keep them all in memory. */
function watchRequests(listener: WeakRef<(message: unknown) => void>): () => void {
  const stop = (): void => void unsubscribe(HTTP_REQUESTS, pass);
  const pass = (message: unknown): void => (listener.deref() ?? stop)(message);
  subscribe(HTTP_REQUESTS, pass);
  return stop;
}

/** Accepts the WebSockets of clients, and checks their origin. */
export class WebSocketAcceptor {
  readonly #settings: WebSocketAcceptorSettings;
  /** Created for the first client, because `ws` loads HTTP and TLS, and many nodes never serve a client. */
  #sockets: Promise<WebSocketServer> | undefined;
  readonly #host: Host;
  /** The origin cookies of handshakes whose clients must prove their origin. */
  readonly #cookies = new WeakMap<IncomingMessage, string>();
  /** Sockets whose clients have not proved their origin yet. */
  readonly #unchecked = new Set<WebSocket>();
  readonly #unsubscribe: () => void;
  #hasWarnedOfOrigin = false;
  #isStopped = false;

  constructor(host: Host, settings: WebSocketAcceptorSettings) {
    this.#host = host;
    this.#settings = settings;
    this.#unsubscribe = watchRequests(new WeakRef(this.#noticePlainHandshake));
  }

  offersProtocol({ headers }: IncomingMessage): boolean {
    return headers["sec-websocket-protocol"]?.split(/, */).includes(this.#settings.checkedProtocol) === true;
  }

  async #createServer(): Promise<WebSocketServer> {
    const { WebSocketServer } = await import("ws");
    const { protocol, checkedProtocol, messageBytesMax } = this.#settings;
    const sockets = new WebSocketServer({
      noServer: true,
      maxPayload: messageBytesMax,
      perMessageDeflate: false,
      clientTracking: false,
      handleProtocols: (offered, request) =>
        this.#cookies.has(request) ? checkedProtocol : offered.has(protocol) ? protocol : [...offered][0]!,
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
    if (offersOtherThanWebSocket(request)) return declineUpgrade(request, socket, head);
    if (this.#isStopped) return refuseUpgrade(socket, "503 Service Unavailable");
    const { origins, isOpenToAll = false } = this.#settings;
    const verdict = judgeOrigin(request, origins, isOpenToAll);
    if (verdict !== "allowed" && !this.offersProtocol(request)) {
      this.#warnOfOrigin(request);
      return refuseUpgrade(socket, "403 Forbidden");
    }
    // The cookie is a secret, so it does not come from the host's generator, which may be seeded.
    if (verdict === "unknown") this.#cookies.set(request, ORIGIN_COOKIE + randomBytes(16).toString("hex"));
    const accept = (opened: WebSocket): void => {
      opened.on("error", () => {});
      if (verdict === "allowed") this.#settings.open(opened, request);
      else if (verdict === "unknown") this.#checkOrigin(opened, request);
      else this.#rejectOrigin(opened, request);
    };
    // The client may disconnect while `ws` is loading.
    socket.on("error", () => {});
    this.#sockets ??= this.#createServer();
    this.#sockets
      .then((sockets) => {
        if (this.#isStopped) refuseUpgrade(socket, "503 Service Unavailable");
        else sockets.handleUpgrade(request, socket, head, accept);
      })
      .catch((error: unknown) => {
        this.#host.warn(`A client could not connect: ${errorText(error)}`);
        socket.destroy();
      });
  }

  close(): void {
    this.#isStopped = true;
    this.#unsubscribe();
    for (const socket of this.#unchecked) socket.terminate();
  }

  /** The browser has stored the cookie for the host that it connected to. A web page that can read it belongs to that host. */
  #checkOrigin(socket: WebSocket, request: IncomingMessage): void {
    this.#unchecked.add(socket);
    const { clock } = this.#host;
    const cancel = clock.wake(clock.now() + CHECK_SECONDS * 1_000, () => socket.terminate());
    const finish = (): void => {
      cancel();
      this.#unchecked.delete(socket);
    };
    socket.once("close", finish).once("message", (names) => {
      finish();
      if (this.#isStopped) socket.terminate();
      else if (String(names).split(" ").includes(this.#cookies.get(request)!))
        this.#settings.open(socket, request);
      else this.#rejectOrigin(socket, request);
    });
  }

  /** A browser client cannot read the status of a failed handshake, but it can read a close code. No message of it is handled. */
  #rejectOrigin(socket: WebSocket, request: IncomingMessage): void {
    this.#warnOfOrigin(request);
    socket.close(WRONG_ORIGIN, "This origin may not connect.");
  }

  #warnOfOrigin(request: IncomingMessage): void {
    if (this.#hasWarnedOfOrigin) return;
    this.#hasWarnedOfOrigin = true;
    const [origin, host] = [request.headers.origin, request.headers.host].map((text = "") =>
      JSON.stringify(text.slice(0, 200)),
    );
    const advice =
      this.#settings.isOpenToAll && isRebound(request)
        ? "set the option authorize, or open the page as localhost: a web site could point that name at this machine"
        : "or let the proxy send X-Forwarded-Host";
    this.#host.warn(
      `A page of the origin ${origin} was rejected, because it connected to ${host}. If the page is yours, add its origin to the option origins, ${advice}. Further rejections are not reported.`,
    );
  }

  /** A handshake without the header Upgrade goes to the program's HTTP handler, and never reaches `upgrade`. */
  readonly #noticePlainHandshake = (message: unknown): void => {
    if (!this.offersProtocol((message as { readonly request: IncomingMessage }).request)) return;
    this.#unsubscribe();
    this.#host.warn(
      `A client's WebSocket arrived as a plain HTTP request. Let the proxy pass on the headers Upgrade and Connection over HTTP/1.1, and call ${this.#settings.upgradeName} for the HTTP server's event upgrade. This is reported once.`,
    );
  };
}
