import type { Cancel, Channel, Clock, NodeId, SendOptions } from "@coterie/ports";
import { waitForRoom } from "../network/outbox-room.ts";
import { encoded } from "./encoded.ts";
import { type Envelope, envelope, kinds, type Outgoing } from "./envelope.ts";
import { excessText } from "./sending.ts";

/** While this much waits for a caller, its new calls are not executed. */
const callerBytesMax = 128 * 1024 * 1024;
/** The limit for all callers. It is higher, because calls that already run still add their answers. */
const bytesMax = 4 * callerBytesMax;
const overheadBytes = 512;
/** A caller without a timeout may have gone for good. */
const waitMsMax = 600_000;
/** Other channels may keep the outbox from draining, so a timer tries too. */
const checkMs = 100;

interface Held {
  readonly request: Envelope;
  readonly answer: Envelope;
  readonly bytes: number;
  readonly until: number;
}

interface Queue {
  readonly held: Map<string, Held>;
  bytes: number;
  isAwaitingRoom: boolean;
  cancelCheck?: Cancel;
}

type TooLarge = (to: NodeId, request: Envelope, reason: string) => void;

/** Sends the answers to calls, and holds those for which the outbox has no room yet. */
export class Answers {
  readonly #channel: Channel<Envelope>;
  readonly #clock: Clock;
  readonly #tooLarge: TooLarge;
  readonly #queues = new Map<NodeId, Queue>();
  #bytes = 0;
  /** Set if the transport has refused the last answer for its size. */
  #excess: string | undefined;
  readonly #watched: SendOptions = {
    watcher: {
      tooLarge: (bytes, bytesMax) => {
        this.#excess = excessText(bytes, bytesMax);
      },
    },
  };
  /** The number of answers that are held. */
  size = 0;

  /** `tooLarge` must answer with `ERR_TOO_LARGE` instead. */
  constructor(channel: Channel<Envelope>, clock: Clock, tooLarge: TooLarge) {
    this.#channel = channel;
    this.#clock = clock;
    this.#tooLarge = tooLarge;
  }

  has(to: NodeId, call: Envelope): boolean {
    return this.#queues.get(to)?.held.has(keyOf(call)) ?? false;
  }

  isFull(to: NodeId): boolean {
    const queue = this.#queues.get(to);
    return queue !== undefined && (queue.bytes >= callerBytesMax || this.#bytes >= bytesMax);
  }

  /** Throws if the answer's codec does. Returns false if the answer neither fits nor may wait. */
  send(to: NodeId, request: Envelope, answer: Envelope): boolean {
    if (this.has(to, request)) return true;
    this.#flush(to);
    if (this.#offer(to, answer)) return true;
    if (this.#excess) this.#replace(to, request, answer, this.#excess);
    else if (this.#bytes < bytesMax) this.#hold(to, request, answer);
    else return false;
    return true;
  }

  delete(to: NodeId, call: Envelope): void {
    const queue = this.#queues.get(to);
    const held = queue?.held.get(keyOf(call));
    if (queue === undefined || held === undefined) return;
    queue.held.delete(keyOf(call));
    queue.bytes -= held.bytes;
    this.#bytes -= held.bytes;
    this.size--;
    if (queue.held.size === 0) queue.cancelCheck?.();
    this.#release(to, queue);
  }

  close(): void {
    for (const [to, { held }] of this.#queues)
      for (const { request } of held.values()) {
        this.#channel.send(to, envelope(kinds.abandoned, request.incarnation, request.id), { urgent: true });
        this.delete(to, request);
      }
  }

  #offer(to: NodeId, answer: Envelope): boolean {
    this.#excess = undefined;
    return this.#channel.send(to, answer, this.#watched);
  }

  #replace(to: NodeId, request: Envelope, answer: Envelope, reason: string): void {
    if (answer.code !== "ERR_TOO_LARGE") this.#tooLarge(to, request, reason);
  }

  #hold(to: NodeId, request: Envelope, answer: Envelope): void {
    // The handler may change or reuse what it has returned.
    const body = answer.body && encoded(answer.body as Outgoing);
    const bytes = overheadBytes + (body?.bytes ?? answer.message).length;
    const until = this.#clock.now() + (request.timeoutMs || waitMsMax);
    const queue: Queue = this.#queues.get(to) ?? { held: new Map(), bytes: 0, isAwaitingRoom: false };
    this.#queues.set(to, queue);
    queue.held.set(keyOf(request), {
      request: { ...request, body: undefined },
      answer: { ...answer, body },
      bytes,
      until,
    });
    queue.bytes += bytes;
    this.#bytes += bytes;
    this.size++;
    if (queue.held.size === 1) this.#checkLater(to, queue);
    void this.#awaitRoom(to, queue);
  }

  /** Sends the oldest answers that fit. Returns whether there were any. */
  #flush(to: NodeId): boolean {
    const queue = this.#queues.get(to);
    if (queue === undefined) return false;
    let hasSent = false;
    for (const { request, answer } of queue.held.values()) {
      if (!this.#offer(to, answer) && !this.#excess) break;
      hasSent = true;
      this.delete(to, request);
      if (this.#excess) this.#replace(to, request, answer, this.#excess);
    }
    return hasSent;
  }

  async #awaitRoom(to: NodeId, queue: Queue): Promise<void> {
    if (queue.isAwaitingRoom) return;
    queue.isAwaitingRoom = true;
    while (queue.held.size > 0) {
      const wasFull = await waitForRoom(this.#channel, to).catch(() => false);
      if (this.#flush(to)) continue;
      if (!wasFull && !this.#channel.isTransferring?.(to))
        for (const { request } of queue.held.values()) this.delete(to, request);
      break;
    }
    queue.isAwaitingRoom = false;
    this.#release(to, queue);
  }

  /** A wait for room cannot be cancelled, so its queue stays for the next answers. */
  #release(to: NodeId, queue: Queue): void {
    if (queue.held.size === 0 && !queue.isAwaitingRoom) this.#queues.delete(to);
  }

  #checkLater(to: NodeId, queue: Queue): void {
    queue.cancelCheck = this.#clock.wake(this.#clock.now() + checkMs, () => {
      this.#checkLater(to, queue);
      const now = this.#clock.now();
      // On a busy link, a caller with `silenceMs` waits beyond the timeout that it has sent. It cancels when it gives up.
      if (!this.#channel.isTransferring?.(to))
        for (const { request, until } of queue.held.values()) if (until <= now) this.delete(to, request);
      this.#flush(to);
      if (queue.held.size > 0) void this.#awaitRoom(to, queue);
    });
  }
}

function keyOf({ incarnation, id }: Envelope): string {
  return `${incarnation} ${id}`;
}
