import { ORIGIN_COOKIE, POLICY, WRONG_ORIGIN } from "./handshake.ts";

const PING_MS = 20_000;
const ANSWER_MS = 10_000;
const CONNECT_MS = 20_000;
const RETRY_MS = 500;
const RETRY_MS_MAX = 30_000;
/** After `freeze`, the page runs no code. After the other events, the network may have changed, or the page may have slept. */
const BROWSER_EVENTS = ["online", "offline", "visibilitychange", "pageshow", "resume", "freeze"];

type Listen = (name: string, listener: (event?: Event) => void, capture: boolean) => void;
/** The globals of a browser. Node and workers lack some of them. */
const browser = globalThis as unknown as {
  readonly addEventListener?: Listen;
  readonly removeEventListener?: Listen;
  readonly location?: { readonly host: string };
  readonly document: { readonly cookie: string };
};

/** Why connections fail, if more is known than that the server cannot be reached. */
export interface LinkProblem {
  readonly code: "blocked" | "origin" | "no-upgrade";
  readonly message: string;
  readonly cause?: unknown;
}

export interface WebSocketLinkSettings {
  /** The link tries these addresses in turn. */
  readonly urls: readonly string[];
  /** The subprotocols to offer, including `checkedProtocol`. */
  readonly protocols: readonly string[];
  /** If the server selects this subprotocol, the link first proves the page's origin. */
  readonly checkedProtocol: string;
  /** What problems call the server's function that handles the event `upgrade`. */
  readonly upgradeName: string;
  /** A connection counts as alive if more than this many unsent bytes leave while a ping waits for its answer. */
  readonly progressBytes: number;
  /** The longest pause between two attempts to connect. Default: 30,000. */
  readonly retryMsMax?: number;
  unsentBytes(): number;
  /** Sends a message that the server answers. */
  sendPing(): void;
  opened(socket: WebSocket): void;
  received(data: ArrayBuffer | string): void;
  /** The connection was closed, or could not be opened. */
  dropped(wasOpen: boolean): void;
  /** The server has rejected the client's messages. The listener must call `drop` or `reconnect`. */
  rejected(reason: string): void;
  diagnosed(problem: LinkProblem | undefined): void;
  /** The page has been hidden, asleep or offline. */
  woke?(): void;
}

export function later(ms: number, run: () => void): () => void {
  const timer = setTimeout(run, ms);
  return () => clearTimeout(timer);
}

/** A WebSocket that reconnects, with exponential backoff and jitter so that clients do not all reconnect at once. */
export class WebSocketLink {
  readonly #settings: WebSocketLinkSettings;
  #socket: WebSocket | undefined;
  /** Selects the address. */
  #turn = 0;
  #tries = 0;
  #cancelRetry: (() => void) | undefined;
  /** Cancels the next ping, or the deadline for a connection or an answer. */
  #cancelTimer: (() => void) | undefined;
  #isPinging = false;
  /** A browser does not show a message that has arrived in part, so a slow download looks like a dead connection. This limit grows then. */
  #answerMs = ANSWER_MS;
  /** Number of tries since a connection was last open. */
  #failures = 0;
  #answersHttp = false;
  #isClosed = false;
  /** Whether the last connection failed or was lost. False again once a new connection is open. */
  isUnreachable = false;
  isOpen = false;
  #problem: LinkProblem["code"] | undefined;

  /** Connects without further delay, or checks that the connection is still alive. */
  readonly wake: () => void = (): void => {
    if (this.isOpen) this.ping();
    else this.#open();
    this.#settings.woke?.();
  };

  readonly #onBrowserEvent = (event?: Event): void => {
    if (event?.type !== "freeze") return this.wake();
    // The browser may keep answering the server's pings, and others would still see this client's presence.
    this.#cancelRetry?.();
    this.drop();
  };

  constructor(settings: WebSocketLinkSettings) {
    this.#settings = settings;
    // Listens in the capture phase, because `freeze` and `resume` do not bubble up from the document.
    for (const name of BROWSER_EVENTS) browser.addEventListener?.(name, this.#onBrowserEvent, true);
    // Deferred, so that the caller has the link before the first event.
    queueMicrotask(() => this.#open());
  }

  get #url(): string {
    const { urls } = this.#settings;
    return urls[this.#turn % urls.length]!;
  }

  /** Resets the backoff, after a successful reply from the server. */
  resetBackoff(): void {
    this.#tries = 0;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelRetry?.();
    for (const name of BROWSER_EVENTS) browser.removeEventListener?.(name, this.#onBrowserEvent, true);
    this.drop();
  }

  #open(): void {
    if (this.#isClosed || this.#socket !== undefined) return;
    this.#cancelRetry?.();
    let socket: WebSocket;
    try {
      socket = new WebSocket(this.#url, [...this.#settings.protocols]);
    } catch (cause) {
      // For example, a page that was loaded over HTTPS may not use ws:.
      this.isUnreachable = true;
      this.#diagnose({ code: "blocked", message: `No WebSocket can be opened: ${cause}`, cause });
      this.#settings.dropped(false);
      // Another address may work.
      return this.#settings.urls.length > 1 ? this.reconnect() : undefined;
    }
    socket.binaryType = "arraybuffer";
    this.#socket = socket;
    this.#setTimer(CONNECT_MS, () => this.reconnect());
    socket.onopen = () => this.#opened(socket);
    socket.onmessage = ({ data }) => {
      if (this.#isPinging) this.#answerMs = ANSWER_MS;
      this.#schedulePing();
      this.#diagnose(undefined);
      this.#settings.received(data);
    };
    socket.onclose = ({ code, reason }) => {
      if (this.#socket === socket) this.#closed(code, reason);
    };
  }

  #opened(socket: WebSocket): void {
    this.isOpen = true;
    this.isUnreachable = false;
    this.#failures = 0;
    this.#answersHttp = false;
    if (socket.protocol === this.#settings.checkedProtocol) socket.send(originCookies(this.#url));
    this.#schedulePing();
    this.#settings.opened(socket);
  }

  #closed(code: number, reason: string): void {
    if (code === WRONG_ORIGIN)
      this.#diagnose({
        code: "origin",
        message:
          "The server does not accept this page's origin. Add it to the server's option origins, or let the proxy send X-Forwarded-Host.",
      });
    if (code === POLICY) this.#settings.rejected(reason);
    else this.reconnect();
  }

  /** Browsers do not report dead connections, so the server is pinged after a period of silence. */
  #schedulePing(): void {
    this.#isPinging = false;
    this.#setTimer(PING_MS, () => this.ping());
  }

  /** Pings the server, unless an answer is already awaited. */
  ping(): void {
    if (this.#isPinging) return;
    this.#isPinging = true;
    this.#settings.sendPing();
    this.#awaitAnswer();
  }

  /** On a slow network, the ping waits behind other data. The connection is alive as long as that data is leaving. */
  #awaitAnswer(): void {
    const unsent = this.#settings.unsentBytes();
    this.#setTimer(this.#answerMs, () => {
      if (this.#settings.unsentBytes() < unsent - this.#settings.progressBytes) return this.#awaitAnswer();
      this.#answerMs += ANSWER_MS;
      this.reconnect();
    });
  }

  #setTimer(ms: number, run: () => void): void {
    this.#cancelTimer?.();
    this.#cancelTimer = later(ms, run);
  }

  /** Closes the connection, and does not open the next one. */
  drop(): void {
    const socket = this.#socket;
    if (socket === undefined) return;
    this.#cancelTimer?.();
    const wasOpen = this.isOpen;
    this.isUnreachable = true;
    this.#socket = undefined;
    this.isOpen = false;
    socket.onopen = socket.onmessage = null;
    socket.close();
    this.#settings.dropped(wasOpen);
  }

  /** Closes the connection, and opens one to the next address after a pause. */
  reconnect(): void {
    const wasOpen = this.isOpen;
    this.drop();
    if (this.#isClosed) return;
    const { urls, retryMsMax = RETRY_MS_MAX } = this.#settings;
    if (!wasOpen && ++this.#failures > urls.length) void this.#probe(this.#url);
    this.#turn++;
    // The pause grows only after all addresses have failed.
    const delayMax = Math.min(retryMsMax, RETRY_MS * 2 ** Math.floor(this.#tries++ / urls.length));
    this.#cancelRetry = later(Math.random() * delayMax, () => this.#open());
  }

  /**
   * Browsers do not say why a WebSocket has failed. If the address answers plain HTTP both before and after a failure, the cause
   * is neither the network nor a restart.
   */
  async #probe(url: string): Promise<void> {
    const [failures, answeredBefore] = [this.#failures, this.#answersHttp];
    const signal = AbortSignal.timeout(ANSWER_MS);
    const answers = await fetch(url.replace("ws", "http"), {
      method: "HEAD",
      cache: "no-store",
      signal,
    }).then(
      // Proxies answer with 502 to 504 while the server is down.
      ({ status }) => status < 502,
      () => false,
    );
    if (this.#failures < failures || this.#isClosed) return;
    this.#answersHttp = answers;
    const message = `The server's address answers HTTP, but accepts no WebSocket. Check that proxies pass on the headers Upgrade and Connection, and that the server calls ${this.#settings.upgradeName}.`;
    this.#diagnose(answers && answeredBefore ? { code: "no-upgrade", message } : undefined);
  }

  #diagnose(problem: LinkProblem | undefined): void {
    if (problem?.code === this.#problem) return;
    this.#problem = problem?.code;
    this.#settings.diagnosed(problem);
  }
}

/** The names of the origin cookies. Only the page's own server gets them: another server could use them as its proof. */
function originCookies(url: string): string {
  if (new URL(url).host !== browser.location?.host) return "";
  try {
    return browser.document.cookie.match(new RegExp(`${ORIGIN_COOKIE}\\w+`, "g"))?.join(" ") ?? "";
  } catch {
    // Workers and sandboxed frames have no cookies.
    return "";
  }
}
