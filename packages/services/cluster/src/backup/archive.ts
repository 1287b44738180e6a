import { type Clock, Deadline, errorText, sleep } from "@coterie/host";
import { ClusterBackupError } from "../errors.ts";
import type { Bucket } from "./bucket.ts";
import { Encryption } from "./encryption.ts";
import {
  type Base,
  type BaseName,
  baseName,
  folders,
  numberIn,
  parseBaseName,
  partName,
  segmentName,
} from "./layout.ts";
import { decodeSegment, encodeSegment, type Segment } from "./segment.ts";

/** Where a continuous backup is, and its key. */
export interface ArchiveSettings {
  readonly bucket: Bucket;
  readonly key: string;
}

/** The usual maximum size of an object. One entry or document may add to it. */
export const objectBytes: number = 8 * 2 ** 20;
const requestMs = 10_000;
/** A request gets more time for its bytes, as if the link had this speed. */
const bytesPerMs = 100;
const triesMax = 4;
const readsAhead = 4;

/** The bucket has failed, so the object may be intact. */
export class BucketError extends ClusterBackupError {}

/** The objects of a continuous backup. Every method throws `ClusterBackupError`, or the signal's reason. */
export class Archive {
  readonly url: string;
  readonly #bucket: Bucket;
  readonly #encryption: Encryption;
  readonly #clock: Clock;
  readonly #signal: AbortSignal;

  constructor({ bucket, key }: ArchiveSettings, clock: Clock, signal: AbortSignal) {
    this.url = bucket.url;
    this.#bucket = bucket;
    this.#encryption = new Encryption(key);
    this.#clock = clock;
    this.#signal = signal;
  }

  async #request<Value>(act: (signal: AbortSignal) => Promise<Value>, bytes = 0): Promise<Value> {
    const timeoutMs = requestMs + Math.round(bytes / bytesPerMs);
    for (let tries = 1; ; tries++) {
      this.#signal.throwIfAborted();
      const request = new AbortController();
      try {
        const deadline = new Deadline(this.#clock, { signal: this.#signal, timeoutMs });
        return await deadline.race(act(request.signal), `It has not answered within ${timeoutMs} ms.`);
      } catch (cause) {
        request.abort();
        this.#signal.throwIfAborted();
        if (tries === triesMax)
          throw new BucketError(`${this.url} has failed: ${errorText(cause)}`, { cause });
        await sleep(this.#clock, 50 * 4 ** (tries - 1), this.#signal);
      }
    }
  }

  /** Resolves with false if another object has this name. */
  async #create(name: string, chunks: readonly Uint8Array[]): Promise<boolean> {
    const bytes = this.#encryption.seal(name, chunks);
    if (await this.#request((signal) => this.#bucket.create(name, bytes, signal), bytes.length)) return true;
    // A try that seemed to fail may have succeeded.
    const found = await this.#request((signal) => this.#bucket.read(name, signal), bytes.length);
    return found !== undefined && bytes.equals(found);
  }

  async #read(name: string): Promise<Buffer> {
    const bytes = await this.#request((signal) => this.#bucket.read(name, signal), objectBytes);
    if (bytes === undefined) throw this.missing(name);
    return this.#encryption.open(name, bytes, `${this.url}/${name}`);
  }

  missing(name: string): Error {
    return new ClusterBackupError(`${this.url}/${name} is missing.`);
  }

  async *names(folder: string, from = ""): AsyncIterable<string> {
    for (let after = from; ; ) {
      const names = await this.#request((signal) => this.#bucket.list(folder, after, signal));
      if (names.length === 0) return;
      yield* names;
      after = names.at(-1)!;
    }
  }

  remove(name: string): Promise<void> {
    return this.#request((signal) => this.#bucket.remove(name, signal));
  }

  /** Checks that the bucket does not overwrite an object. Only that keeps two clusters apart. */
  async demandConditionalWrites(): Promise<void> {
    const create = (): Promise<boolean> =>
      this.#request((signal) => this.#bucket.create("probe", this.#encryption.seal("probe", []), signal));
    if ((await create()) && (await create()))
      throw new ClusterBackupError(
        `${this.url} ignores If-None-Match. Use a server with conditional writes.`,
      );
  }

  /** Resolves with false if another writer has appended a segment with this number. */
  append(segment: Segment): Promise<boolean> {
    return this.#create(segmentName(segment.number), encodeSegment(segment));
  }

  async segment(number: number): Promise<Segment> {
    return decodeSegment(number, await this.#read(segmentName(number)));
  }

  /** Reads the segments from `first` to `last`, a few at a time. */
  async *segments(first: number, last: number): AsyncIterable<Segment> {
    const reading: Promise<Segment>[] = [];
    for (let next = first; next <= last || reading.length > 0; ) {
      while (next <= last && reading.length < readsAhead) {
        reading.push(this.segment(next++));
        reading.at(-1)!.catch(() => {});
      }
      yield await reading.shift()!;
    }
  }

  /** The numbers of the segments from `first` on. */
  async *numbers(first: number): AsyncIterable<number> {
    for await (const name of this.names(folders.log, first > 0 ? segmentName(first - 1) : "")) {
      const number = numberIn(name);
      if (number !== undefined) yield number;
    }
  }

  /** The number of the last segment; undefined if there is none. The search begins at `hint`. */
  async lastNumber(hint = 0): Promise<number | undefined> {
    let last: number | undefined;
    for await (const number of this.numbers(hint)) last = number;
    return last ?? (hint > 0 ? this.lastNumber() : undefined);
  }

  /** The complete bases, oldest first. */
  async bases(): Promise<BaseName[]> {
    const bases: (BaseName | undefined)[] = [];
    for await (const name of this.names(folders.bases)) bases.push(parseBaseName(name));
    return bases.filter((base) => base !== undefined);
  }

  async base(name: BaseName): Promise<Base> {
    return JSON.parse(String(await this.#read(baseName(name)))) as Base;
  }

  async addPart(
    base: Pick<Base, "first" | "id">,
    part: number,
    chunks: readonly Uint8Array[],
  ): Promise<void> {
    await this.#create(partName(base, part), chunks);
  }

  /** Call this once the parts and the segment `base.point` are stored. */
  async addBase(base: Base): Promise<void> {
    await this.#create(baseName(base), [Buffer.from(JSON.stringify(base))]);
  }

  /** The bytes of a base. */
  async *parts(base: Base): AsyncIterable<Uint8Array> {
    for (let part = 0; part < base.parts; part++) yield await this.#read(partName(base, part));
  }

  /** Deletes the objects before a base. The bases go first, so that an interruption leaves no base without its data. */
  async removeBefore({ first }: BaseName, signal: AbortSignal): Promise<void> {
    for (const base of await this.bases()) if (base.first < first) await this.remove(baseName(base));
    for (const folder of [folders.parts, folders.log])
      for await (const name of this.names(folder)) {
        signal.throwIfAborted();
        const number = numberIn(name);
        if (number !== undefined && number >= first) break;
        if (number !== undefined) await this.remove(name);
      }
  }
}
