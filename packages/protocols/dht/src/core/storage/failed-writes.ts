import type { Dot } from "../../gen/dht.ts";

interface FailedWrite {
  readonly number: number;
  /** The context that the write replaces. */
  readonly seen: readonly Dot[];
  readonly bytes: number;
}

/** Room for about 10,000 writes with short contexts. The oldest are forgotten first. */
const bytesMax = 2 ** 22;

/** A node's last failed write with each writer id and key. Such a write may be on a replica that the next read does not ask. */
export class FailedWrites {
  readonly #writes: Map<string, FailedWrite> = new Map();
  #bytes = 0;
  /** The highest number of a write that was forgotten for lack of room. */
  forgotten = 0;

  get isEmpty(): boolean {
    return this.#writes.size === 0 && this.forgotten === 0;
  }

  add(key: string, { writer, number }: Dot, seen: readonly Dot[]): void {
    const id = `${writer} ${key}`;
    if (number < (this.#writes.get(id)?.number ?? 0)) return;
    this.#forget(id);
    const bytes = seen.reduce((sum, dot) => sum + dot.writer.length + 80, id.length + 200);
    this.#writes.set(id, { number, seen, bytes });
    this.#bytes += bytes;
    for (const [oldest, write] of this.#writes) {
      if (this.#bytes <= bytesMax) break;
      this.forgotten = Math.max(this.forgotten, write.number);
      this.#forget(oldest);
    }
  }

  /**
   * Whether a write that has seen `seen` must avoid this writer id. With the id, it would replace the failed write. That loses
   * the values which the failed write has replaced, so it must have seen those or the failed write itself.
   */
  blocks(key: string, writer: string, seen: ReadonlyMap<string, number>): boolean {
    const failed = this.#writes.get(`${writer} ${key}`);
    const isUnseen = (dot: Dot): boolean => dot.number > (seen.get(dot.writer) ?? 0);
    return failed !== undefined && isUnseen({ writer, number: failed.number }) && failed.seen.some(isUnseen);
  }

  #forget(id: string): void {
    this.#bytes -= this.#writes.get(id)?.bytes ?? 0;
    this.#writes.delete(id);
  }
}
