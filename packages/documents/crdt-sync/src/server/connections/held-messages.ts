import type { ToServer } from "../../wire/messages.ts";

export type HeldMessage = ToServer & { readonly kind: "update" | "request" };

interface Held {
  readonly document: string;
  readonly user: string;
  readonly messages: HeldMessage[];
  bytes: number;
  /** Whether the client has left the room since its last join. */
  hasLeft?: boolean;
}

/** What a message takes in memory besides its content. */
const OVERHEAD_BYTES = 256;

/**
 * The messages that arrive between the end of a client's rights and its next join. The join waits behind them on the connection.
 * If they were dropped, an upload that takes longer than a token is valid would never finish.
 */
export class HeldMessages {
  /** Oldest first. */
  readonly #rooms = new Map<number, Held>();
  readonly #limits: { readonly messageBytesMax: number; readonly roomsMax: number };
  readonly #dropped: (message: HeldMessage) => void;
  #bytes = 0;

  constructor(
    limits: { readonly messageBytesMax: number; readonly roomsMax: number },
    dropped: (message: HeldMessage) => void,
  ) {
    this.#limits = limits;
    this.#dropped = dropped;
  }

  /** Called when a client's rights to a room have ended. */
  begin(room: number, document: string, user: string): void {
    if (!this.#rooms.has(room)) this.#rooms.set(room, { document, user, messages: [], bytes: 0 });
    if (this.#rooms.size > this.#limits.roomsMax) this.#dropOldest();
  }

  /** Holds a message for a room that is not open, or drops it. */
  add(message: HeldMessage): void {
    const { room } = message;
    const bytes =
      OVERHEAD_BYTES +
      (message.kind === "update" ? message.update.length : message.method.length + message.body.length);
    while (this.#rooms.has(room) && this.#bytes > 0 && this.#bytes + bytes > this.#limits.messageBytesMax)
      this.#dropOldest();
    const held = this.#rooms.get(room);
    if (held === undefined) return this.#dropped(message);
    held.messages.push(message);
    held.bytes += bytes;
    this.#bytes += bytes;
  }

  /** A client leaves once before each join. With a second `leave`, it withdraws its messages, whose calls have failed. */
  notice(kind: "join" | "leave", room: number): void {
    const held = this.#rooms.get(room);
    if (held === undefined) return;
    if (kind === "leave" && held.hasLeft) this.#remove(room);
    else held.hasLeft = kind === "leave";
  }

  /** Called when a client has joined again. Returns the messages that its new rights allow, and drops the others. */
  take(room: number, document: string, user: string, mayWrite: boolean): HeldMessage[] {
    const held = this.#rooms.get(room);
    const isSame = held?.document === document && held.user === user;
    const allowed: HeldMessage[] = [];
    for (const message of this.#remove(room))
      if (isSame && (mayWrite || message.kind === "request")) allowed.push(message);
      else this.#dropped(message);
    return allowed;
  }

  #dropOldest(): void {
    for (const message of this.#remove(this.#rooms.keys().next().value!)) this.#dropped(message);
  }

  #remove(room: number): HeldMessage[] {
    const { messages = [], bytes = 0 } = this.#rooms.get(room) ?? {};
    this.#rooms.delete(room);
    this.#bytes -= bytes;
    return messages;
  }
}
