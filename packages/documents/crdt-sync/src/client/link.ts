import { CrdtError } from "@coterie/crdt";
import { type LinkProblem, later, WebSocketLink } from "@coterie/node-kit/web-client";
import { RefusedError, SyncProblemError } from "../errors.ts";
import { CHECKED_PROTOCOL, EARLIER_PROTOCOL, PROTOCOL, SUMMARY_PROTOCOL } from "../wire/handshake.ts";
import { clientMessages, laneOf, serverMessages, type ToClient, type ToServer } from "../wire/messages.ts";
import { Inbox, Outbox, PART_BYTES } from "../wire/outbox.ts";

const MESSAGE_BYTES_MAX = 1 << 28;

export interface LinkEvents {
  opened(): void;
  closed(): void;
  /** The connection could not be opened. */
  unreachable(): void;
  received(message: ToClient & { readonly room: number }): void;
  /** The server rejects this program's messages. */
  failed(reason: string): void;
  /** `problem` has changed. */
  diagnosed?(): void;
  /** The page has been hidden, asleep or offline. */
  woke?(): void;
}

/** Sends and receives the messages of documents over a WebSocket that reconnects. */
export class Link {
  readonly #link: WebSocketLink;
  readonly #events: LinkEvents;
  #socket: WebSocket | undefined;
  #outbox: Outbox | undefined;
  #inbox: Inbox | undefined;
  /** Sends the next parts of a long message. */
  #continueSending: (() => void) | undefined;
  /** The longest message on this connection that was sent in parts. */
  #longest: { readonly room: number; readonly bytes: number } | undefined;
  /** Why connections fail, if more is known than that the server cannot be reached. */
  problem: RefusedError | SyncProblemError | undefined;
  /** The server's limit for a presence state; undefined if it is unknown. */
  presenceBytesMax: number | undefined;
  /** Whether rooms can join. They wait for the first message of a server that sends its limits. */
  isOpen = false;
  readsSummaries = false;
  /** Counts parts and pongs. They arrive every few seconds while a long message travels in either direction. */
  progress = 0;

  /** Connects without further delay, or checks that the connection is still alive. */
  readonly wake = (): void => this.#link.wake();

  constructor(url: string, events: LinkEvents) {
    this.#events = events;
    this.#link = new WebSocketLink({
      urls: [url],
      protocols: [EARLIER_PROTOCOL, PROTOCOL, CHECKED_PROTOCOL, SUMMARY_PROTOCOL],
      checkedProtocol: CHECKED_PROTOCOL,
      upgradeName: "documents.upgrade",
      progressBytes: PART_BYTES / 16,
      unsentBytes: () => this.#outbox?.bytes ?? 0,
      sendPing: () => this.send({ kind: "ping" }),
      opened: (socket) => this.#opened(socket),
      received: (data) => this.#receive(new Uint8Array(data as ArrayBuffer)),
      dropped: (wasOpen) => this.#dropped(wasOpen),
      rejected: (reason) => this.#rejected(reason),
      diagnosed: (problem) => {
        this.problem = problem && errorOf(problem);
        events.diagnosed?.();
      },
      woke: () => events.woke?.(),
    });
  }

  /** Whether the last connection failed or was lost. False again once a new connection is open. */
  get isUnreachable(): boolean {
    return this.#link.isUnreachable;
  }

  /** Whether a long message is arriving. With an earlier server, short messages that depend on it may have overtaken it. */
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
    const bytes = clientMessages.encode(message);
    if ("room" in message && bytes.length > (this.#longest?.bytes ?? PART_BYTES))
      this.#longest = { room: message.room, bytes: bytes.length };
    this.#outbox.send(bytes, laneOf(message));
  }

  /** Resets the backoff, after a successful reply from the server. */
  resetBackoff(): void {
    this.#link.resetBackoff();
  }

  close(): void {
    this.#outbox?.finish();
    this.#link.close();
  }

  #opened(socket: WebSocket): void {
    this.#socket = socket;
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
    if (!socket.protocol?.startsWith(PROTOCOL)) this.#greeted();
  }

  #greeted(): void {
    if (this.isOpen) return;
    this.isOpen = true;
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
    this.#link.ping();
    return cancel;
  }

  #receive(bytes: Uint8Array): void {
    let message: ToClient | undefined;
    try {
      const whole = this.#inbox?.receive(bytes);
      message = whole && serverMessages.decode(whole);
    } catch (error) {
      if (!(error instanceof CrdtError)) throw error;
      return this.#link.reconnect();
    }
    if (message === undefined || message.kind === "pong") this.progress++;
    if (message?.kind === "pong") this.#continueSending?.();
    else if (message?.kind === "limits" || message?.kind === "welcome") {
      this.presenceBytesMax = message.presenceBytesMax;
      this.readsSummaries = message.kind === "welcome";
      this.#greeted();
    } else if (message !== undefined) this.#events.received(message);
  }

  #rejected(reason: string): void {
    const longest = this.isServerEarlier ? this.#longest : undefined;
    if (longest === undefined) {
      this.#link.drop();
      return this.#events.failed(reason);
    }
    // Earlier servers close the whole connection when a message is too long.
    this.#link.reconnect();
    this.#tooLarge(longest.room, `A message of ${longest.bytes} bytes exceeds the server's messageBytesMax.`);
  }

  #tooLarge(room: number, reason: string): void {
    this.#events.received({ kind: "refused", room, isFinal: true, code: "too-large", reason });
  }

  #dropped(wasOpen: boolean): void {
    this.#outbox?.close();
    this.#socket = this.#outbox = this.#inbox = this.#longest = this.presenceBytesMax = undefined;
    this.isOpen = this.readsSummaries = false;
    if (wasOpen) this.#events.closed();
    else this.#events.unreachable();
  }
}

function errorOf({ code, message, ...options }: LinkProblem): RefusedError | SyncProblemError {
  return code === "origin" ? new RefusedError(code, message) : new SyncProblemError(code, message, options);
}
