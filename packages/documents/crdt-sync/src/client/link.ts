import { CrdtError } from "@coterie/crdt";
import { type LinkProblem, later, WebSocketLink } from "@coterie/node-kit/web-client";
import { RefusedError, SyncProblemError } from "../errors.ts";
import { CHECKED_PROTOCOL, PROTOCOL, VERSION_PREFIX, WIRE_VERSION } from "../wire/handshake.ts";
import { clientMessages, laneOf, serverMessages, type ToClient, type ToServer } from "../wire/messages.ts";
import { Inbox, Outbox, PART_BYTES } from "../wire/outbox.ts";

const MESSAGE_BYTES_MAX = 1 << 28;

export interface LinkEvents {
  opened(): void;
  closed(): void;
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
  #outbox: Outbox | undefined;
  #inbox: Inbox | undefined;
  /** Sends the next parts of a long message. */
  #continueSending: (() => void) | undefined;
  #diagnosis: RefusedError | SyncProblemError | undefined;
  /** Set from a handshake with a server whose version does not fit, until one succeeds. */
  #mismatch: RefusedError | undefined;
  /** The server's limit for a presence state; undefined if it is unknown. */
  presenceBytesMax: number | undefined;
  /** Whether rooms can join. They wait for the server's `welcome`. */
  isOpen = false;
  /** Counts parts and pongs. They arrive every few seconds while a long message travels in either direction. */
  progress = 0;

  /** Connects without further delay, or checks that the connection is still alive. */
  readonly wake = (): void => this.#link.wake();

  constructor(url: string, events: LinkEvents) {
    this.#events = events;
    this.#link = new WebSocketLink({
      urls: [url],
      protocols: [PROTOCOL, CHECKED_PROTOCOL, VERSION_PREFIX + WIRE_VERSION],
      checkedProtocol: CHECKED_PROTOCOL,
      upgradeName: "documents.upgrade",
      progressBytes: PART_BYTES / 16,
      unsentBytes: () => this.#outbox?.bytes ?? 0,
      sendPing: () => this.send({ kind: "ping" }),
      opened: (socket) => this.#opened(socket),
      received: (data) => this.#receive(new Uint8Array(data as ArrayBuffer)),
      dropped: (wasOpen) => this.#dropped(wasOpen),
      rejected: (reason) => {
        this.#link.drop();
        events.failed(reason);
      },
      diagnosed: (problem) => {
        this.#diagnosis = problem && errorOf(problem);
        events.diagnosed?.();
      },
      woke: () => events.woke?.(),
    });
  }

  /** Why connections fail, if more is known than that the server cannot be reached. */
  get problem(): RefusedError | SyncProblemError | undefined {
    return this.#diagnosis ?? this.#mismatch;
  }

  /** Whether the last connection failed or was lost. False again once a new connection is open. */
  get isUnreachable(): boolean {
    return this.#link.isUnreachable;
  }

  /** Whether a long message is arriving. Another tab's updates may depend on it. */
  get isReceiving(): boolean {
    return this.#inbox?.isReceiving === true;
  }

  /** Sends a message. Drops it while disconnected, because rooms send missing changes when they join again. */
  send(message: ToServer): void {
    this.#outbox?.send(clientMessages.encode(message), laneOf(message));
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
  }

  /** Checks the server's first message. Rooms send nothing before that. The server may be upgraded, so the client keeps trying. */
  #greeted(message: ToClient | undefined): void {
    const welcome = message?.kind === "welcome" ? message : undefined;
    if (welcome?.version !== WIRE_VERSION) {
      this.#mismatch = new RefusedError(
        "upgrade",
        welcome
          ? "The server no longer supports this page's version of @coterie/crdt-sync. Upgrade the page, and reload it."
          : "The server runs Coterie 1.x, and this page runs 2.0 or later. Upgrade the server.",
      );
      this.#link.reconnect();
      return this.#events.diagnosed?.();
    }
    const hadMismatch = this.#mismatch !== undefined;
    this.#mismatch = undefined;
    this.presenceBytesMax = welcome.presenceBytesMax;
    this.isOpen = true;
    this.#events.opened();
    if (hadMismatch) this.#events.diagnosed?.();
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
      return this.isOpen ? this.#link.reconnect() : this.#greeted(undefined);
    }
    if (!this.isOpen) return this.#greeted(message);
    if (message === undefined || message.kind === "pong") this.progress++;
    if (message?.kind === "pong") this.#continueSending?.();
    else if (message !== undefined && message.kind !== "welcome") this.#events.received(message);
  }

  #tooLarge(room: number, reason: string): void {
    this.#events.received({ kind: "refused", room, isFinal: true, code: "too-large", reason });
  }

  #dropped(wasOpen: boolean): void {
    this.#outbox?.close();
    this.#outbox = this.#inbox = this.presenceBytesMax = undefined;
    this.isOpen = false;
    if (wasOpen) this.#events.closed();
  }
}

function errorOf({ code, message, ...options }: LinkProblem): RefusedError | SyncProblemError {
  return code === "origin" ? new RefusedError(code, message) : new SyncProblemError(code, message, options);
}
