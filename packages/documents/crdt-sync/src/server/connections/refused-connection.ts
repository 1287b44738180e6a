import { CrdtError, Reader, Writer } from "@coterie/crdt";
import { Heartbeat, POLICY, RESTART } from "@coterie/node-kit/web-server";
import { Inbox, type Later, type Socket } from "../../wire/outbox.ts";

/** The first bytes of the messages of 1.x. They stay the same when `wire/messages.ts` changes. */
const [JOIN, JOIN_WITH_SUMMARY, PING] = [1, 65, 5];
const [LIMITS, REFUSED, PONG] = [20, 5, 6];

const REASON =
  "The server runs Coterie 2.0 or later, and this page runs 1.x. Upgrade @coterie/crdt-sync in the page, and reload it. Unsent changes survive only with the option keep.";

/**
 * Refuses each room of a client of 1.x, and reaches no document. Closing the socket would not do: that client reports a close only
 * in the rooms that are open at that moment.
 */
export class RefusedConnection {
  readonly #socket: Socket;
  readonly #heartbeat: Heartbeat;
  /** Keeps no bytes, and passes on only the start of each message. */
  readonly #inbox = new Inbox(0, (start) => this.#answer(new Reader(start)));

  /** `awaitsLimits`: the client has offered a subprotocol, and joins only after a first message. */
  constructor(socket: Socket, later: Later, timeoutMs: number, awaitsLimits: boolean) {
    this.#socket = socket;
    this.#heartbeat = new Heartbeat(
      later,
      timeoutMs,
      () => socket.ping?.(),
      () => this.close(),
    );
    if (awaitsLimits) socket.send(Uint8Array.of(LIMITS, 0));
  }

  markAlive(): void {
    this.#heartbeat.markAlive();
  }

  receive(bytes: Uint8Array): void {
    try {
      this.#inbox.receive(bytes);
    } catch (error) {
      if (!(error instanceof CrdtError)) throw error;
      this.close(POLICY, "Invalid message.");
    }
  }

  close(code?: number, reason?: string): void {
    this.#heartbeat.stop();
    this.#socket.close(code, reason);
  }

  restart(): void {
    this.close(RESTART, "The server stops.");
  }

  #answer(message: Reader): void {
    // The answers to a client that does not read must not pile up.
    if (this.#socket.bufferedBytes > 1 << 20) return this.close();
    const kind = message.byte();
    if (kind === PING) this.#socket.send(Uint8Array.of(PONG));
    if (kind !== JOIN && kind !== JOIN_WITH_SUMMARY) return;
    const refusal = new Writer();
    refusal.byte(REFUSED);
    refusal.uint(message.uint());
    // The refusal is final.
    refusal.byte(1);
    refusal.text("upgrade");
    refusal.text(REASON);
    this.#socket.send(refusal.bytes());
  }
}
