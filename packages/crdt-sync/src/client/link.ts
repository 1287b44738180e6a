import { CrdtError } from "@coterie/crdt";
import { RefusedError, SyncProblemError } from "../errors.ts";
import {
  CHECKED_PROTOCOL,
  EARLIER_PROTOCOL,
  ORIGIN_COOKIE,
  POLICY,
  PROTOCOL,
  WRONG_ORIGIN,
} from "../wire/handshake.ts";
import { pageMessages, serverMessages, type ToPage, type ToServer } from "../wire/messages.ts";
import { Inbox, Outbox, PART_BYTES } from "../wire/outbox.ts";

const PING_MS = 20_000;
const ANSWER_MS = 10_000;
const CONNECT_MS = 20_000;
const RETRY_MS = 500;
const RETRY_MS_MAX = 30_000;
const MESSAGE_BYTES_MAX = 1 << 28;
/** After `freeze`, the page runs no code. After the other events, the network may have changed, or the page may have slept. */
const PAGE_EVENTS = ["online", "offline", "visibilitychange", "pageshow", "resume", "freeze"];

export interface LinkEvents {
  opened(): void;
  closed(): void;
  /** The connection could not be opened. */
  unreachable(): void;
  received(message: ToPage & { readonly room: number }): void;
  /** The server rejects this program's messages. */
  failed(reason: string): void;
  /** `problem` has changed. */
  diagnosed?(): void;
  /** The page has been hidden, asleep or offline. */
  woke?(): void;
}

const later = (ms: number, run: () => void): (() => void) => {
  const timer = setTimeout(run, ms);
  return () => clearTimeout(timer);
};

/** A WebSocket that reconnects, with exponential backoff and jitter so that pages do not all reconnect at once. */
export class Link {
  readonly #url: string;
  readonly #events: LinkEvents;
  #socket: WebSocket | undefined;
  #outbox: Outbox | undefined;
  #inbox: Inbox | undefined;
  #tries = 0;
  #cancelRetry: (() => void) | undefined;
  /** Cancels the next ping, or the deadline for a connection or an answer. */
  #cancelTimer: (() => void) | undefined;
  #isPinging = false;
  /** Sends the next parts of a long message. */
  #continueSending: (() => void) | undefined;
  /** The longest message on this connection that was sent in parts. */
  #longest: { readonly room: number; readonly bytes: number } | undefined;
  /** Number of tries since a connection was last open. */
  #failures = 0;
  #answersHttp = false;
  #isClosed = false;
  /** Whether the last connection failed or was lost. False again once a new connection is open. */
  isUnreachable = false;
  /** Why connections fail, if more is known than that the server cannot be reached. */
  problem: RefusedError | SyncProblemError | undefined;
  /** The server's limit for a presence state; undefined if it is unknown. */
  presenceBytesMax: number | undefined;

  /** Connects without further delay, or checks that the connection is still alive. */
  readonly wake = (): void => {
    if (this.isOpen) this.#ping();
    else this.#open();
    this.#events.woke?.();
  };

  readonly #onPageEvent = (event?: Event): void => {
    if (event?.type !== "freeze") return this.wake();
    // The browser may keep answering the server's pings, and others would still see this page's presence.
    this.#cancelRetry?.();
    this.#drop();
  };

  constructor(url: string, events: LinkEvents) {
    this.#url = url;
    this.#events = events;
    // Listens in the capture phase, because `freeze` and `resume` do not bubble up from the document.
    for (const name of PAGE_EVENTS) globalThis.addEventListener?.(name, this.#onPageEvent, true);
    // Deferred, so that the caller has the link before the first event.
    queueMicrotask(() => this.#open());
  }

  get isOpen(): boolean {
    return this.#outbox !== undefined;
  }

  /** Whether a long message is arriving. Short messages that depend on it may have overtaken it. */
  get isReceiving(): boolean {
    return this.#inbox?.isReceiving === true;
  }

  /** Whether the server is of a release that closes the connection when it gets a request. */
  get isServerEarlier(): boolean {
    return this.#socket?.protocol === EARLIER_PROTOCOL;
  }

  /** Sends a message. Drops it while disconnected, because rooms send missing changes when they join again. */
  send(message: ToServer): void {
    if (this.#outbox === undefined) return;
    const bytes = pageMessages.encode(message);
    if ("room" in message && bytes.length > (this.#longest?.bytes ?? PART_BYTES))
      this.#longest = { room: message.room, bytes: bytes.length };
    this.#outbox.send(bytes);
  }

  /** Resets the backoff, after a successful reply from the server. */
  resetBackoff(): void {
    this.#tries = 0;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelRetry?.();
    for (const name of PAGE_EVENTS) globalThis.removeEventListener?.(name, this.#onPageEvent, true);
    this.#drop();
  }

  #open(): void {
    if (this.#isClosed || this.#socket !== undefined) return;
    this.#cancelRetry?.();
    let socket: WebSocket;
    try {
      socket = new WebSocket(this.#url, [EARLIER_PROTOCOL, PROTOCOL, CHECKED_PROTOCOL]);
    } catch (cause) {
      // For example, a page that was loaded over HTTPS may not use ws:.
      this.isUnreachable = true;
      this.#diagnose(new SyncProblemError("blocked", `No WebSocket can be opened: ${cause}`, { cause }));
      return this.#events.unreachable();
    }
    socket.binaryType = "arraybuffer";
    this.#socket = socket;
    this.#setTimer(CONNECT_MS, () => this.#reconnect());
    socket.onopen = () => this.#opened(socket);
    socket.onmessage = ({ data }: MessageEvent<ArrayBuffer>) => this.#receive(new Uint8Array(data));
    socket.onclose = ({ code, reason }) => {
      if (this.#socket === socket) this.#closed(code, reason);
    };
  }

  #opened(socket: WebSocket): void {
    this.isUnreachable = false;
    this.#failures = 0;
    this.#answersHttp = false;
    if (socket.protocol === CHECKED_PROTOCOL) socket.send(originCookies(this.#url));
    const end = {
      send: (bytes: Uint8Array) => {
        if (socket.readyState === WebSocket.OPEN) socket.send(bytes as Uint8Array<ArrayBuffer>);
      },
      get bufferedBytes() {
        return socket.bufferedAmount;
      },
      close: () => socket.close(),
    };
    this.#outbox = new Outbox(end, (ms, run) => this.#afterTimerOrPong(ms, run));
    this.#inbox = new Inbox(MESSAGE_BYTES_MAX, (start, bytes) =>
      this.#tooLarge(
        serverMessages.decodeStart(start).room,
        `The server has sent ${bytes} bytes at once. A page accepts at most ${MESSAGE_BYTES_MAX}.`,
      ),
    );
    this.#schedulePing();
    this.#events.opened();
  }

  /** Hidden pages run timers as rarely as once a minute, but receive messages at once. So a pong also ends the wait. */
  #afterTimerOrPong(ms: number, run: () => void): () => void {
    const cancel = (): void => {
      cancelTimer();
      this.#continueSending = undefined;
    };
    const proceed = (): void => {
      cancel();
      run();
    };
    const cancelTimer = later(ms, proceed);
    this.#continueSending = proceed;
    this.#ping();
    return cancel;
  }

  #receive(bytes: Uint8Array): void {
    this.#schedulePing();
    this.#diagnose(undefined);
    let message: ToPage | undefined;
    try {
      const whole = this.#inbox?.receive(bytes);
      message = whole && serverMessages.decode(whole);
    } catch (error) {
      if (!(error instanceof CrdtError)) throw error;
      return this.#reconnect();
    }
    if (message?.kind === "pong") this.#continueSending?.();
    else if (message?.kind === "limits") this.presenceBytesMax = message.presenceBytesMax;
    else if (message !== undefined) this.#events.received(message);
  }

  #closed(code: number, reason: string): void {
    if (code === WRONG_ORIGIN)
      this.#diagnose(
        new RefusedError(
          "origin",
          "The server does not accept this page's origin. Add it to the server's option origins, or let the proxy send X-Forwarded-Host.",
        ),
      );
    if (code !== POLICY) return this.#reconnect();
    const longest = this.isServerEarlier ? this.#longest : undefined;
    if (longest === undefined) {
      this.#drop();
      return this.#events.failed(reason);
    }
    // Earlier servers close the whole connection when a message is too long.
    this.#reconnect();
    this.#tooLarge(longest.room, `A message of ${longest.bytes} bytes exceeds the server's messageBytesMax.`);
  }

  #tooLarge(room: number, reason: string): void {
    this.#events.received({ kind: "refused", room, isFinal: true, code: "too-large", reason });
  }

  /** Browsers do not report dead connections, so the server is pinged after a period of silence. */
  #schedulePing(): void {
    this.#isPinging = false;
    this.#setTimer(PING_MS, () => this.#ping());
  }

  #ping(): void {
    if (this.#isPinging) return;
    this.#isPinging = true;
    this.send({ kind: "ping" });
    this.#awaitAnswer();
  }

  /** On a slow network, the ping waits behind other data. The connection is alive as long as that data is leaving. */
  #awaitAnswer(): void {
    const unsent = this.#outbox?.bytes ?? 0;
    this.#setTimer(ANSWER_MS, () =>
      (this.#outbox?.bytes ?? 0) < unsent - PART_BYTES / 16 ? this.#awaitAnswer() : this.#reconnect(),
    );
  }

  #setTimer(ms: number, run: () => void): void {
    this.#cancelTimer?.();
    this.#cancelTimer = later(ms, run);
  }

  #drop(): void {
    const socket = this.#socket;
    if (socket === undefined) return;
    this.#cancelTimer?.();
    const wasOpen = this.isOpen;
    this.isUnreachable = true;
    this.#outbox?.close();
    this.#socket = this.#outbox = this.#inbox = this.#longest = this.presenceBytesMax = undefined;
    socket.onopen = socket.onmessage = null;
    socket.close();
    if (wasOpen) this.#events.closed();
    else this.#events.unreachable();
  }

  #reconnect(): void {
    const wasOpen = this.isOpen;
    this.#drop();
    if (this.#isClosed) return;
    if (!wasOpen && ++this.#failures > 1) void this.#probe();
    const delayMax = Math.min(RETRY_MS_MAX, RETRY_MS * 2 ** this.#tries++);
    this.#cancelRetry = later(Math.random() * delayMax, () => this.#open());
  }

  /**
   * Browsers do not say why a WebSocket has failed. If the address answers plain HTTP both before and after a failure, the cause
   * is neither the network nor a restart.
   */
  async #probe(): Promise<void> {
    const [failures, answeredBefore] = [this.#failures, this.#answersHttp];
    const signal = AbortSignal.timeout(ANSWER_MS);
    const answers = await fetch(this.#url.replace("ws", "http"), {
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
    const reason =
      "The server's address answers HTTP, but accepts no WebSocket. Check that proxies pass on the headers Upgrade and Connection, and that the server calls documents.upgrade.";
    this.#diagnose(answers && answeredBefore ? new SyncProblemError("no-upgrade", reason) : undefined);
  }

  #diagnose(problem: Link["problem"]): void {
    if (problem?.code === this.problem?.code) return;
    this.problem = problem;
    this.#events.diagnosed?.();
  }
}

/** The names of the origin cookies. Only the page's own server gets them: another server could use them as its proof. */
function originCookies(url: string): string {
  if (new URL(url).host !== globalThis.location?.host) return "";
  try {
    return document.cookie.match(new RegExp(`${ORIGIN_COOKIE}\\w+`, "g"))?.join(" ") ?? "";
  } catch {
    // Workers and sandboxed frames have no cookies.
    return "";
  }
}
