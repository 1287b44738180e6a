import { firstWhere } from "@coterie/state-machine";
import { type Message, packMessages, sizeOf, unpackMessages } from "../message.ts";
import { Fifo } from "./fifo.ts";
import type { Overflow, Segment } from "./overflow.ts";
import { earlierOf, TimedMessages } from "./timed-messages.ts";

/** A tail below this size is not packed, because storing its messages in a checkpoint is cheap. */
const tailBytesMin = 16_384;

/** The memory for a lane's early messages. Further ones wait their turn. All members must have the same limit. */
export const earlyBytesMax = 33_554_432;

export interface PackedSegment {
  readonly segment: Segment;
  readonly count: number;
  /** Total size of the message bodies. */
  readonly bytes: number;
}

/** A queue's messages of one priority. Only the front and the tail are in memory; the rest is packed into segments. */
export class Lane {
  readonly #overflow: Overflow;
  /** Requeued messages, which are delivered first. */
  readonly #requeued: Fifo<Message> = new Fifo();
  readonly #front: Fifo<Message> = new Fifo();
  readonly #packed: Fifo<PackedSegment & { readonly start: number }> = new Fifo();
  #back: Message[] = [];
  #backBytes = 0;
  #packedCount = 0;
  /** The number of messages that were ever packed. A segment's `start` is this number before it was added. */
  #packedEver = 0;
  /** Messages that expire before a message ahead of them. They stay in memory, because segments cannot be changed. */
  readonly early: TimedMessages = new TimedMessages();
  /** The latest expiry in front, segments and tail since they were last empty. */
  latestExpiry = 0;

  constructor(overflow: Overflow) {
    this.#overflow = overflow;
  }

  get size(): number {
    return this.#requeued.size + this.#inLine + this.early.size;
  }

  get #inLine(): number {
    return this.#front.size + this.#packedCount + this.#back.length;
  }

  get first(): Message | undefined {
    const first = this.#requeued.first ?? this.#refill().first;
    const early = this.early.first;
    return early !== undefined && (first === undefined || early.position < first.position) ? early : first;
  }

  /** The message that expires first, of those that `remove` can take. */
  get earliest(): Message | undefined {
    return earlierOf(earlierOf(this.#requeued.first, this.#refill().first), this.early.earliest);
  }

  push(message: Message, expiresInAnyOrder: boolean): void {
    if (expiresInAnyOrder) {
      if (this.#inLine === 0) this.latestExpiry = 0;
      if (message.expiresAt < this.latestExpiry && this.early.bytes < earlyBytesMax)
        return this.early.add(message);
      this.latestExpiry = Math.max(this.latestExpiry, message.expiresAt);
    }
    if (this.#front.size === 0 && this.#back.length === 0 && this.#packedCount === 0)
      return this.#front.push(message);
    this.#back.push(message);
    this.#backBytes += sizeOf(message);
    if (this.#backBytes >= this.#overflow.segmentBytes) this.#pack();
  }

  shift(): Message | undefined {
    const { first } = this;
    if (first !== undefined) this.remove(first);
    return first;
  }

  /** Removes the message `first` or `earliest`. */
  remove(message: Message): void {
    if (message === this.#requeued.first) this.#requeued.shift();
    else if (message === this.#front.first) this.#front.shift();
    else this.early.remove(message);
  }

  /** Returns a message to its original position. */
  requeue(message: Message): void {
    this.#requeued.insert(message, (other, { position }) => other.position > position);
  }

  /** Packs the tail into a segment, so that later checkpoints need not store its messages again. */
  packTail(): void {
    if (this.#backBytes >= tailBytesMin) this.#pack();
  }

  #pack(): void {
    const segment = this.#overflow.write(packMessages(this.#back));
    this.#add({ segment, count: this.#back.length, bytes: bodyBytes(this.#back) });
    this.#back = [];
    this.#backBytes = 0;
  }

  /** Returns the front. If the front is empty, refills it from the first segment, or from the tail if there is no segment. */
  #refill(): Fifo<Message> {
    if (this.#front.size > 0) return this.#front;
    const next = this.#packed.first;
    if (next !== undefined) {
      // Reads first, so that a damaged segment is not skipped.
      for (const message of unpackMessages(this.#overflow.read(next.segment))) this.#front.push(message);
      this.#packed.shift();
      this.#packedCount -= next.count;
      this.#overflow.release(next.segment);
    } else if (this.#back.length > 0) {
      for (const message of this.#back) this.#front.push(message);
      this.#back = [];
      this.#backBytes = 0;
    }
    return this.#front;
  }

  /** The message at an index, with the rest of its segment if it is packed. Only for lanes without requeued and early messages. */
  from(index: number): readonly Message[] {
    const behindFront = index - this.#front.size;
    if (behindFront < 0) return [this.#front.at(index)!];
    if (behindFront >= this.#packedCount) return [this.#back[behindFront - this.#packedCount]!];
    const wanted = this.#packed.first!.start + behindFront;
    const next = firstWhere(1, this.#packed.size, (at) => this.#packed.at(at)!.start > wanted);
    const { segment, start } = this.#packed.at(next - 1)!;
    return unpackMessages(this.#overflow.read(segment)).slice(wanted - start);
  }

  /** All messages in order. The messages stay in the queue. */
  *messages(): Iterable<Message> {
    const early = this.early.toArray();
    let at = 0;
    for (const message of this.#withoutEarly()) {
      while (at < early.length && early[at]!.position < message.position) yield early[at++]!;
      yield message;
    }
    yield* early.slice(at);
  }

  *#withoutEarly(): Iterable<Message> {
    yield* this.#requeued.toArray();
    yield* this.#front.toArray();
    for (const { segment } of this.#packed.toArray()) yield* unpackMessages(this.#overflow.read(segment));
    yield* this.#back;
  }

  clear(): void {
    for (const { segment } of this.#packed.toArray()) this.#overflow.release(segment);
    for (const part of [this.#requeued, this.#front, this.#packed, this.early]) part.clear();
    this.#packedCount = 0;
    this.#back = [];
    this.#backBytes = 0;
  }

  /** A copy of the current contents except the early messages, in order. Segments stay packed. */
  get parts(): Parts {
    return {
      returned: this.#requeued.toArray(),
      front: this.#front.toArray(),
      packed: this.#packed.toArray(),
      back: [...this.#back],
    };
  }

  get segments(): readonly Segment[] {
    return this.#packed.toArray().map(({ segment }) => segment);
  }

  /** Appends a segment that is already in the overflow store. */
  addSegment(packed: PackedSegment): void {
    if (this.#back.length > 0) this.#pack();
    this.#add(packed);
  }

  #add(packed: PackedSegment): void {
    this.#packed.push({ ...packed, start: this.#packedEver });
    this.#packedEver += packed.count;
    this.#packedCount += packed.count;
  }
}

export function bodyBytes(messages: readonly Message[]): number {
  return messages.reduce((sum, { body }) => sum + body.length, 0);
}

export interface Parts {
  readonly returned: readonly Message[];
  readonly front: readonly Message[];
  readonly packed: readonly PackedSegment[];
  readonly back: readonly Message[];
}
