/** A message on its way into the network. */
export interface Parcel {
  /** The bytes that have not left yet. */
  bytes: number;
  readonly channel: string;
  /** The channel and the stream. Undefined for an urgent message. */
  readonly queue: string | undefined;
  /** An additional delay. */
  readonly lateMs: number;
  /** Called with the time of arrival once the last piece has left, or with undefined if the message is dropped. */
  depart(arrival: number | undefined): void;
}

interface Queue {
  readonly parcels: Parcel[];
  bytes: number;
  /** The bytes that the queue has sent in its turn. */
  turnBytes: number;
}

/** A queue is small up to this size. */
export const smallBytes = 4_096;

/** The messages that wait for one connection. Urgent messages and small queues go first. The others take turns, piece by piece. */
export class Outbox {
  bytes = 0;
  /** In the order of their turns. */
  readonly #queues = new Map<Parcel["queue"], Queue>();

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  get hasSmall(): boolean {
    return this.#small !== undefined;
  }

  get #small(): Queue | undefined {
    return this.#queues.get(undefined) ?? [...this.#queues.values()].find(({ bytes }) => bytes <= smallBytes);
  }

  bytesOf(queue: Parcel["queue"]): number {
    return this.#queues.get(queue)?.bytes ?? 0;
  }

  has(channel: string): boolean {
    return [...this.#queues.values()].some(({ parcels }) => parcels[0]!.channel === channel);
  }

  add(parcel: Parcel): void {
    const queue = this.#queues.get(parcel.queue) ?? { parcels: [], bytes: 0, turnBytes: 0 };
    this.#queues.set(parcel.queue, queue);
    queue.parcels.push(parcel);
    queue.bytes += parcel.bytes;
    this.bytes += parcel.bytes;
  }

  /** Takes the next piece from an outbox that is not empty. */
  take(bytesMax: number): { readonly bytes: number; readonly parcel: Parcel } {
    const queue = this.#small ?? this.#queues.values().next().value!;
    const parcel = queue.parcels[0]!;
    const bytes = Math.min(parcel.bytes, bytesMax);
    parcel.bytes -= bytes;
    queue.bytes -= bytes;
    queue.turnBytes += bytes;
    this.bytes -= bytes;
    if (parcel.bytes === 0) queue.parcels.shift();
    if (queue.parcels.length === 0 || queue.turnBytes >= bytesMax) {
      queue.turnBytes = 0;
      this.#queues.delete(parcel.queue);
      if (queue.parcels.length > 0) this.#queues.set(parcel.queue, queue);
    }
    return { bytes, parcel };
  }
}
