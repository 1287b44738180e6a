/** A message on its way into the network. */
export interface Parcel {
  /** The bytes that have not left yet. */
  bytes: number;
  /** An additional delay. */
  readonly lateMs: number;
  /** Called with the time of arrival once the last piece has left, or with undefined if the message is dropped. */
  depart(arrival: number | undefined): void;
}

/** The messages that wait for one connection. Urgent ones go first, and the other queues take turns, piece by piece. */
export class Outbox {
  bytes = 0;
  urgentBytes = 0;
  readonly #urgent: Parcel[] = [];
  /** In the order of their turns. */
  readonly #queues = new Map<string, Parcel[]>();
  /** The bytes that the first queue has sent in its turn. */
  #turnBytes = 0;

  get isEmpty(): boolean {
    return this.#urgent.length === 0 && this.#queues.size === 0;
  }

  has(name: string): boolean {
    return this.#queues.has(name);
  }

  add(parcel: Parcel, name: string, isUrgent: boolean): void {
    this.bytes += parcel.bytes;
    if (isUrgent) this.urgentBytes += parcel.bytes;
    const queue = isUrgent ? this.#urgent : this.#queues.get(name);
    if (queue) queue.push(parcel);
    else this.#queues.set(name, [parcel]);
  }

  /** Takes the next piece from an outbox that is not empty. `last` is the message that the piece completes. */
  take(bytesMax: number): { readonly bytes: number; readonly last: Parcel | undefined } {
    const [name, queue] =
      this.#urgent.length > 0 ? [undefined, this.#urgent] : this.#queues.entries().next().value!;
    const parcel = queue[0]!;
    const bytes = Math.min(parcel.bytes, bytesMax);
    parcel.bytes -= bytes;
    this.bytes -= bytes;
    const last = parcel.bytes === 0 ? queue.shift() : undefined;
    if (name === undefined) this.urgentBytes -= bytes;
    else if (queue.length > 0 && this.#turnBytes + bytes < bytesMax) this.#turnBytes += bytes;
    else {
      this.#turnBytes = 0;
      this.#queues.delete(name);
      if (queue.length > 0) this.#queues.set(name, queue);
    }
    return { bytes, last };
  }
}
