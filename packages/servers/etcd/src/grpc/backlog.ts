/** While more bytes of responses than this wait for a client, its large reads are postponed. */
const bytesMax = 1 << 26;
/** A write cannot be repeated later, so its response may wait beyond that limit, up to this one. */
const writeBytesMax = 4 * bytesMax;
/** The limit on the number of calls already bounds responses up to this size. */
const smallBytes = 16_384;

/** Bounds the responses that wait for one client. Streams do not count, because each waits with its next message. */
export class Backlog {
  readonly #sizes: Map<object, number> = new Map();
  #bytes = 0;
  readonly #postponed: Map<object, () => void> = new Map();
  /** The postponed call that now reads again. */
  #current: object | undefined;

  /** Counts the response of a call until `remove`. Returns false if there is no room for it. */
  add(call: object, bytes: number, isRead: boolean): boolean {
    if (bytes <= smallBytes) return true;
    const isFull = isRead ? this.#bytes > bytesMax || this.#postponed.size > 0 : this.#bytes > writeBytesMax;
    if (call === this.#current) this.#current = undefined;
    else if (isFull) return false;
    this.#sizes.set(call, bytes);
    this.#bytes += bytes;
    this.#next();
    return true;
  }

  /** Resolves when the call has ended, or when it has its turn. Its next `add` then succeeds. */
  waitForTurn(call: object): Promise<void> {
    return new Promise((resolve) => {
      this.#postponed.set(call, resolve);
      this.#next();
    });
  }

  /** Called when a call has ended. */
  remove(call: object): void {
    this.#bytes -= this.#sizes.get(call) ?? 0;
    this.#sizes.delete(call);
    this.#postponed.get(call)?.();
    this.#postponed.delete(call);
    if (call === this.#current) this.#current = undefined;
    this.#next();
  }

  #next(): void {
    if (this.#postponed.size === 0 || this.#current !== undefined || this.#bytes > bytesMax) return;
    const [call, go] = this.#postponed.entries().next().value!;
    this.#postponed.delete(call);
    this.#current = call;
    go();
  }
}
