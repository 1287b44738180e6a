import type { Channel, LinkStatus, NodeId, SendOptions } from "@coterie/ports";
import type { Host } from "../host/host.ts";
import { sendWhenRoom } from "./outbox-room.ts";

/** The limit for each peer. Messages for different peers share their payloads. */
const heldBytesMax = 128 * 2 ** 20;
/** The memory of a held message besides its content. */
const overheadBytes = 128;
/** A running peer acknowledges each second. */
const silentMsMax = 3_000;
/** A request and its reply may each need a new connection, which takes four round trips. */
const roundTripsOfReply = 10;
const warningIntervalMs = 60_000;

const causes = {
  full: `${heldBytesMax / 2 ** 20} MiB already wait for that node. Send more slowly`,
  closed: "it was closed while they waited. Close it later",
  refused: "the transport does not take them. Check that the node runs, and that this host has its address",
};

/**
 * Whether the peer seems to be down, given that messages have waited for it for `waitedMs`.
 * @internal
 */
export function isStalled(link: LinkStatus, waitedMs: number): boolean {
  return Math.min(link.silentMs, waitedMs) > silentMsMax + roundTripsOfReply * (link.roundTripMs ?? 0);
}

interface Entry<Message> {
  readonly message: Message;
  readonly bytes: number;
  next: Entry<Message> | undefined;
}

/** The messages for one peer, as a list that is never empty. */
interface Held<Message> {
  first: Entry<Message>;
  last: Entry<Message>;
  bytes: number;
  readonly since: number;
}

/**
 * Holds the messages that a running peer's full outbox rejects, for protocols that do not send them again. It keeps their order,
 * and counts the messages that it drops.
 * @internal
 */
export class HoldingChannel<Message> implements Channel<Message> {
  readonly name: string;
  readonly #host: Pick<Host, "clock" | "transport" | "warn">;
  readonly #channel: Channel<Message>;
  readonly #bytesOf: (message: Message) => number;
  readonly #expectsAbsentPeers: boolean;
  readonly #held: Map<NodeId, Held<Message>> = new Map();
  readonly #warnedAt: Map<string, number> = new Map();
  readonly #closing: AbortController = new AbortController();
  #dropped = 0;

  /** With `expectsAbsentPeers`, messages for a peer that is down or unknown are dropped without a warning. */
  constructor(
    host: Pick<Host, "clock" | "transport" | "warn">,
    channel: Channel<Message>,
    bytesOf: (message: Message) => number,
    { expectsAbsentPeers = false }: { readonly expectsAbsentPeers?: boolean } = {},
  ) {
    this.name = channel.name;
    this.#host = host;
    this.#channel = channel;
    this.#bytesOf = bytesOf;
    this.#expectsAbsentPeers = expectsAbsentPeers;
  }

  /** The most that is held for one running peer. */
  get heldBytes(): number {
    let most = 0;
    for (const [to, { bytes, since }] of this.#held)
      if (this.#isDraining(to, since)) most = Math.max(most, bytes);
    return most;
  }

  /** The number of messages that were neither sent nor held. Report it as `dropped_total`. */
  get dropped(): number {
    return this.#dropped;
  }

  /** An urgent message is neither held nor counted, so its protocol must repeat it. */
  send(to: NodeId, message: Message, options?: SendOptions): boolean {
    if (options?.urgent) return this.#channel.send(to, message, options);
    const held = this.#held.get(to);
    if (held === undefined && this.#channel.send(to, message)) return true;
    const since = held?.since ?? this.#host.clock.now();
    // The outbox may have room by now. But a receiver would take the held messages for duplicates if this one overtook them.
    if (!this.#isDraining(to, since)) return this.#drop(to, "refused");
    if (held !== undefined && held.bytes >= heldBytesMax) return this.#drop(to, "full");
    const bytes = this.#bytesOf(message) + overheadBytes;
    const entry = { message, bytes, next: undefined };
    if (held === undefined) void this.#sendHeld(to, { first: entry, last: entry, bytes, since });
    else {
      held.last.next = entry;
      held.last = entry;
      held.bytes += bytes;
    }
    return true;
  }

  #isDraining(to: NodeId, since: number): boolean {
    const link = this.#host.transport.link?.(to);
    return link !== undefined && link.queuedBytes > 0 && !isStalled(link, this.#host.clock.now() - since);
  }

  async #sendHeld(to: NodeId, held: Held<Message>): Promise<void> {
    this.#held.set(to, held);
    const { signal } = this.#closing;
    for (let hasRoom = false; ; ) {
      const { message, bytes } = held.first;
      hasRoom &&= this.#channel.send(to, message);
      if (!hasRoom) {
        hasRoom = await sendWhenRoom(this.#channel, to, message, signal).catch(() => false);
        if (signal.aborted) return;
        if (!hasRoom) this.#drop(to, "refused");
      }
      // More messages may have been added during the wait.
      if (held.first.next === undefined) return void this.#held.delete(to);
      held.first = held.first.next;
      held.bytes -= bytes;
    }
  }

  #drop(to: NodeId, cause: keyof typeof causes): false {
    this.#dropped++;
    if (cause === "refused" && this.#expectsAbsentPeers) return false;
    const now = this.#host.clock.now();
    if (now - (this.#warnedAt.get(cause) ?? Number.NEGATIVE_INFINITY) < warningIntervalMs) return false;
    this.#warnedAt.set(cause, now);
    this.#host.warn?.(
      `"${this.name}" drops messages for ${to}, because ${causes[cause]}. metrics().dropped_total counts them.`,
    );
    return false;
  }

  receive(receiver: (from: NodeId, message: Message) => void): void {
    this.#channel.receive(receiver);
  }

  drained(to: NodeId): Promise<void> {
    return this.#channel.drained(to);
  }

  [Symbol.dispose](): void {
    for (const [to, { first, since }] of this.#held) {
      const cause = this.#isDraining(to, since) ? "closed" : "refused";
      for (let entry: Entry<Message> | undefined = first; entry; entry = entry.next) this.#drop(to, cause);
    }
    this.#held.clear();
    this.#closing.abort();
    this.#channel[Symbol.dispose]();
  }
}
