import type { Cancel, Channel, LinkStatus, NodeId, SendOptions } from "@coterie/ports";
import type { Host } from "../host/host.ts";
import { deleteOldest } from "../values/oldest.ts";
import { FairQueue } from "./fair-queue.ts";

/** The limit for each peer. Messages for different peers share their payloads. */
const heldBytesMax = 128 * 2 ** 20;
/** Room beyond that limit for groups with a short backlog, so that one group cannot shut out the others. */
const reserveBytes = heldBytesMax / 32;
/** The memory of a held message besides its content. */
const overheadBytes = 128;
/** A running peer acknowledges each second. */
const silentMsMax = 3_000;
/** A request and its reply may each need a new connection, which takes four round trips. */
const roundTripsOfReply = 10;
/** The messages for a peer that stays silent for this long are dropped. */
const heldMsMax = 30_000;
/** A group's message that has been held for this long causes a warning. */
const lateMs = 30_000;
const pauseMsMax = 64;
/** A link may take a second to acknowledge this much, although nothing waits. */
const idleBytesMax = 8_192;
const givenUpMax = 1_024;
const warningIntervalMs = 60_000;

const causes = {
  full: `${heldBytesMax / 2 ** 20} MiB already wait for that node. Send more slowly`,
  large: "they exceed the transport's recordBytesMax. Raise it, or send smaller messages",
  closed: "it was closed while they waited. Close it later",
  refused: "the transport does not take them. Check that the node runs, and that this host has its address",
};

/** Whether the peer seems to be down, given that messages have waited for it for `waitedMs`. */
export function isStalled(link: LinkStatus, waitedMs: number): boolean {
  return Math.min(link.silentMs, waitedMs) > silentMsMax + roundTripsOfReply * (link.roundTripMs ?? 0);
}

/** The messages for one peer. There is at least one. */
interface Held<Message> {
  readonly queue: FairQueue<Message>;
  readonly since: number;
  /** No warning of late messages is due up to this time. */
  quietUntil: number;
  cancel?: Cancel;
}

/**
 * Holds the messages that a running peer's full outbox rejects, for protocols that do not send them again. It keeps the order
 * within each group, and counts the messages that it drops.
 */
export class HoldingChannel<Message> implements Channel<Message> {
  readonly name: string;
  readonly #host: Pick<Host, "clock" | "transport" | "warn">;
  readonly #channel: Channel<Message>;
  readonly #bytesOf: (message: Message) => number;
  readonly #expectsAbsentPeers: boolean;
  readonly #held: Map<NodeId, Held<Message>> = new Map();
  /** When the messages for a silent peer were last dropped. */
  readonly #givenUpAt: Map<NodeId, number> = new Map();
  readonly #warnedAt: Map<string, number> = new Map();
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
    for (const [to, { queue, since }] of this.#held)
      if (this.#isRunning(to, since) && !this.#isGivenUp(to)) most = Math.max(most, queue.bytes);
    return most;
  }

  get isHolding(): boolean {
    return this.#held.size > 0;
  }

  #isGivenUp(to: NodeId): boolean {
    const { clock, transport } = this.#host;
    const at = this.#givenUpAt.get(to);
    return at !== undefined && (transport.link?.(to)?.silentMs ?? 0) > clock.now() - at;
  }

  /** Whether a new message may have to wait, here or in the outbox. */
  hasBacklog(to: NodeId): boolean {
    return this.#held.has(to) || this.#queuedBytes(to) > idleBytesMax;
  }

  /** The number of messages that were neither sent nor held. Report it as `dropped_total`. */
  get dropped(): number {
    return this.#dropped;
  }

  /** Groups take turns, and a group's old backlog causes a warning. By default, messages have no group and share one queue. */
  protected groupOf(_message: Message): string | undefined {
    return undefined;
  }

  /** An urgent message is neither held nor counted, so its protocol must repeat it. */
  send(to: NodeId, message: Message, options?: SendOptions): boolean {
    if (options?.urgent) return this.#channel.send(to, message, options);
    const held = this.#held.get(to);
    if (held === undefined) {
      if (this.#channel.send(to, message)) return true;
      // If an empty outbox rejects the message, waiting would not help it.
      if (this.#queuedBytes(to) === 0) return this.#drop(to, "refused");
    }
    const now = this.#host.clock.now();
    const since = held?.since ?? now;
    // The outbox may have room by now. But a receiver would take the held messages for duplicates if this one overtook them.
    if (!this.#isRunning(to, since)) return this.#drop(to, "refused");
    const [group, bytes] = [this.groupOf(message), this.#bytesOf(message) + overheadBytes];
    const queue = held?.queue ?? new FairQueue<Message>();
    // A group's backlog may take half of the unused reserve, so that some is left for further groups.
    const shareBytes = (heldBytesMax + reserveBytes - queue.bytes) / 2;
    if (queue.bytes >= heldBytesMax && queue.bytesOf(group) + bytes > shareBytes)
      return this.#drop(to, "full");
    queue.push({ message, group, bytes, heldAt: now, next: undefined });
    if (held === undefined) {
      const begun = { queue, since, quietUntil: now + lateMs };
      this.#held.set(to, begun);
      this.#awaitRoom(to, begun, this.#queuedBytes(to));
    }
    return true;
  }

  #isRunning(to: NodeId, since: number): boolean {
    const link = this.#host.transport.link?.(to);
    return link !== undefined && !isStalled(link, this.#host.clock.now() - since);
  }

  /** Polls the link. A wait in `drained` cannot be ended, and would make the transport dial a dead peer for good. */
  #awaitRoom(to: NodeId, held: Held<Message>, fullBytes: number, pauseMs = 1): void {
    const { clock, transport } = this.#host;
    held.cancel = clock.wake(clock.now() + pauseMs, () => {
      const [link, waitedMs] = [transport.link?.(to), clock.now() - held.since];
      if (link === undefined) return this.#dropAll(to, held, "refused");
      // An outbox that has emptied without an acknowledgement was given up by the transport.
      const isOver = link.queuedBytes === 0 || Math.min(link.silentMs, waitedMs) > heldMsMax;
      if (isOver && isStalled(link, waitedMs)) {
        if (this.#givenUpAt.set(to, clock.now()).size > givenUpMax) deleteOldest(this.#givenUpAt);
        return this.#dropAll(to, held, "refused");
      }
      if (clock.now() > held.quietUntil) this.#warnIfLate(to, held, clock.now());
      // Even a rejected message keeps the transport from closing the link as unused.
      if (link.queuedBytes <= fullBytes / 2 || pauseMs === pauseMsMax) return this.#sendHeld(to, held);
      this.#awaitRoom(to, held, fullBytes, Math.min(2 * pauseMs, pauseMsMax));
    });
  }

  #warnIfLate(to: NodeId, held: Held<Message>, now: number): void {
    const { group, heldAt } = held.queue.oldest();
    const isLate = now - heldAt > lateMs;
    held.quietUntil = isLate ? now + warningIntervalMs : heldAt + lateMs;
    if (isLate && group !== undefined)
      this.#host.warn(
        `"${this.name}" has a backlog for ${to}: a message of the group "${group}" has waited for ${Math.floor((now - heldAt) / 1_000)} seconds. Send more slowly, or use a faster link.`,
      );
  }

  #sendHeld(to: NodeId, held: Held<Message>): void {
    for (const entry of held.queue.take()) {
      let isTooLarge = false;
      const watcher = { tooLarge: (): boolean => (isTooLarge = true) };
      try {
        if (!this.#channel.send(to, entry.message, { watcher })) {
          const queuedBytes = this.#queuedBytes(to);
          if (queuedBytes > 0 && !isTooLarge) return this.#awaitRoom(to, held, queuedBytes);
          this.#drop(to, isTooLarge ? "large" : "refused");
        }
      } catch {
        this.#drop(to, "refused");
      }
    }
    this.#held.delete(to);
  }

  #queuedBytes(to: NodeId): number {
    return this.#host.transport.link?.(to)?.queuedBytes ?? 0;
  }

  #dropAll(to: NodeId, held: Held<Message>, cause: keyof typeof causes): void {
    held.cancel?.();
    this.#held.delete(to);
    for (const _ of held.queue.take()) this.#drop(to, cause);
  }

  #drop(to: NodeId, cause: keyof typeof causes): false {
    this.#dropped++;
    if (cause === "refused" && this.#expectsAbsentPeers) return false;
    const now = this.#host.clock.now();
    if (now - (this.#warnedAt.get(cause) ?? Number.NEGATIVE_INFINITY) < warningIntervalMs) return false;
    this.#warnedAt.set(cause, now);
    this.#host.warn(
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
    for (const [to, held] of this.#held)
      this.#dropAll(to, held, this.#isRunning(to, held.since) ? "closed" : "refused");
    this.#channel[Symbol.dispose]();
  }
}
