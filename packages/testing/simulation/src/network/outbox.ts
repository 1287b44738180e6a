/** A message on its way into the network. */
export interface Parcel {
  /** The bytes that have not left yet. */
  bytes: number;
  readonly channel: string;
  /** The channel and the stream. Undefined for an urgent message. */
  readonly queue: string | undefined;
  /** An additional delay. */
  readonly lateMs: number;
  /** Called before each piece leaves. */
  leave?(): void;
  /** Called with the time of arrival once the last piece has left, or with undefined if the message is dropped. */
  depart(arrival: number | undefined): void;
}

interface Queue {
  readonly parcels: Parcel[];
  bytes: number;
  /** The bytes that the queue has sent in its turn. */
  turnBytes: number;
  /** A queue that was not small stays so until it is empty. */
  isSmall: boolean;
}

/** A queue is small up to this size. */
const smallBytesOf = (queue: Parcel["queue"]): number => (queue === undefined ? 65_536 : 4_096);
/** Small queues may send so many pieces before another queue gets a turn. */
const smallTurnsMax = 4;

/** The messages that wait for one connection. Small queues go first, and the others take turns, piece by piece. */
export class Outbox {
  bytes = 0;
  /** The bytes of small queues since the last turn of another one. */
  #overtaken = 0;
  /** In the order of their turns. */
  readonly #queues = new Map<Parcel["queue"], Queue>();

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  get hasSmall(): boolean {
    return this.#first(true) !== undefined;
  }

  #first(isSmall: boolean): Queue | undefined {
    for (const queue of this.#queues.values()) if (queue.isSmall === isSmall) return queue;
    return undefined;
  }

  staysSmall(name: Parcel["queue"], bytes: number): boolean {
    const queue = this.#queues.get(name);
    return queue?.isSmall !== false && (queue?.bytes ?? 0) + bytes <= smallBytesOf(name);
  }

  has(channel: string): boolean {
    return [...this.#queues.values()].some(({ parcels }) => parcels[0]!.channel === channel);
  }

  add(parcel: Parcel): void {
    const queue = this.#queues.get(parcel.queue) ?? { parcels: [], bytes: 0, turnBytes: 0, isSmall: true };
    this.#queues.set(parcel.queue, queue);
    queue.isSmall = this.staysSmall(parcel.queue, parcel.bytes);
    queue.parcels.push(parcel);
    queue.bytes += parcel.bytes;
    this.bytes += parcel.bytes;
  }

  /** Returns false if the parcel does not wait here. */
  remove(parcel: Parcel): boolean {
    const queue = this.#queues.get(parcel.queue);
    const index = queue?.parcels.indexOf(parcel) ?? -1;
    if (queue === undefined || index < 0) return false;
    queue.parcels.splice(index, 1);
    queue.bytes -= parcel.bytes;
    this.bytes -= parcel.bytes;
    if (queue.parcels.length === 0) this.#queues.delete(parcel.queue);
    return true;
  }

  /** Takes the next piece from an outbox that is not empty. */
  take(bytesMax: number, isWindowOpen = true): { readonly bytes: number; readonly parcel: Parcel } {
    const isLargeDue = isWindowOpen && this.#overtaken >= smallTurnsMax * bytesMax;
    const queue = this.#first(!isLargeDue) ?? this.#queues.values().next().value!;
    const parcel = queue.parcels[0]!;
    const bytes = Math.min(parcel.bytes, bytesMax);
    this.#overtaken = queue.isSmall ? this.#overtaken + bytes : 0;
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
