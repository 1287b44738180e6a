import { Deadline, errorText, sleep, TimeoutError } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import { ClusterBackupError } from "../../errors.ts";
import { type Bucket, RefusedError, UnreachableError } from "../buckets/bucket.ts";
import { compress, decompress } from "./compression.ts";
import { Encryption, isCompressed } from "./encryption.ts";

/** Where a continuous backup is, and its key. */
export interface ArchiveSettings {
  readonly bucket: Bucket;
  readonly key: string;
}

export interface ObjectsOptions {
  /** For long work: repeats a request for minutes instead of a second. */
  readonly isPatient?: boolean;
  /** Gets a line when a patient request waits for the bucket. */
  readonly tell?: ((text: string) => void) | undefined;
  /** Gets the size of each object that is read. */
  readonly onRead?: (bytes: number) => void;
  /** Keeps the last objects that were read alone. For a reader that looks at a few objects before it reads them all. */
  readonly remembers?: boolean;
}

/** The usual maximum size of an object before compression. One entry or document may add to it. */
export const objectBytes: number = 8 * 2 ** 20;
const requestMs = 10_000;
/** After requests have timed out, later requests get up to this time instead. */
const requestMsMax = 60_000;
/** A request gets more time for its bytes, as if the link had this speed. */
const bytesPerMs = 100;
/** After uploads have timed out, their bytes count up to this many times. */
const slownessMax = 16;
const triesMin = 4;
const patienceMs = 600_000;
const firstContactMs = 20_000;
const pauseMsMax = 10_000;
const tellEveryMs = 30_000;
const readsAheadMax = 16;
/** For the objects that are read ahead, and again for those that are remembered. */
const heldBytes = 4 * objectBytes;
const rememberedMax = 256;
const probe = "probe";

const timeLimitOf = (bytes: number): number => requestMs + Math.round(bytes / bytesPerMs);

/** The bucket has failed, so the object may be intact. */
export class BucketError extends ClusterBackupError {}

export const isDamage = (error: unknown): error is ClusterBackupError =>
  error instanceof ClusterBackupError && !(error instanceof BucketError);

/** The compressed and encrypted objects in a bucket. Every method throws `ClusterBackupError`, or the signal's reason. */
export class Objects {
  readonly url: string;
  readonly #bucket: Bucket;
  readonly #encryption: Encryption;
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  readonly #options: ObjectsOptions;
  readonly #remembered: Map<string, Uint8Array> = new Map();
  #hasReached = false;
  #slowness = 1;
  /** What each request gets in addition to its usual time, and when the bucket last needed that. */
  #extra = { ms: 0, neededAt: 0 };
  #toldAt = Number.NEGATIVE_INFINITY;

  constructor(
    { bucket, key }: ArchiveSettings,
    clock: Clock,
    signal: AbortSignal,
    options: ObjectsOptions = {},
  ) {
    this.url = bucket.url;
    this.#bucket = bucket;
    this.#encryption = new Encryption(key);
    this.#clock = clock;
    this.#signal = signal;
    this.#options = options;
  }

  async #request<Value>(
    act: (signal: AbortSignal) => Promise<Value>,
    { bytes = 0, isPatient = this.#options.isPatient, signal = this.#signal } = {},
  ): Promise<Value> {
    const [clock, began] = [this.#clock, this.#clock.now()];
    let timeoutMs = timeLimitOf(bytes) + this.#extra.ms;
    for (let tries = 1; ; tries++) {
      signal.throwIfAborted();
      const [request, sentAt] = [new AbortController(), clock.now()];
      try {
        const deadline = new Deadline(clock, { signal, timeoutMs });
        const value = await deadline.race(act(request.signal), `It has not answered within ${timeoutMs} ms.`);
        this.#hasReached = true;
        // One prompt answer proves little, because only some kinds of requests may be slow.
        if (clock.now() >= sentAt + timeLimitOf(bytes)) this.#extra.neededAt = clock.now();
        else if (clock.now() >= this.#extra.neededAt + patienceMs) this.#extra.ms = 0;
        return value;
      } catch (cause) {
        request.abort(signal.aborted ? signal.reason : cause);
        signal.throwIfAborted();
        const [text, waitedMs] = [`${this.url} has failed: ${errorText(cause)}`, clock.now() - began];
        const leftMs = (isPatient ? this.#patienceWith(cause) : 0) - waitedMs;
        if (tries >= triesMin && leftMs <= 0) {
          if (cause instanceof TimeoutError) this.#allowMoreTime();
          throw new BucketError(text, { cause });
        }
        if (leftMs > 0 && waitedMs >= 1_000 && clock.now() >= this.#toldAt + tellEveryMs) {
          this.#toldAt = clock.now();
          this.#options.tell?.(`Trying again for up to ${Math.ceil(leftMs / 1_000)} s, because ${text}`);
        }
        // The link may be slower than assumed.
        if (isPatient && cause instanceof TimeoutError && tries < triesMin) timeoutMs *= 2;
        await sleep(clock, Math.min(50 * 4 ** (tries - 1), 100 * 2 ** tries, pauseMsMax), signal);
      }
    }
  }

  #allowMoreTime(): void {
    const limitMs = Math.min(requestMsMax, 3 * (requestMs + this.#extra.ms));
    this.#extra = { ms: limitMs - requestMs, neededAt: this.#clock.now() };
  }

  #patienceWith(error: unknown): number {
    if (error instanceof RefusedError) return 0;
    return error instanceof UnreachableError && !this.#hasReached ? firstContactMs : patienceMs;
  }

  /** Resolves with false if another object has this name. */
  async create(
    name: string,
    chunks: readonly Uint8Array[],
    isPatient: boolean | undefined = this.#options.isPatient,
  ): Promise<boolean> {
    const bytes = this.#encryption.seal(name, await compress(this.#clock, Buffer.concat(chunks)));
    const options = { bytes: bytes.length * this.#slowness, isPatient };
    const promptUntil = this.#clock.now() + timeLimitOf(bytes.length);
    try {
      const isCreated = await this.#request((signal) => this.#bucket.create(name, bytes, signal), options);
      if (this.#clock.now() < promptUntil) this.#slowness = 1;
      if (isCreated) return true;
    } catch (error) {
      // The next try has the same bytes or more, so a thin link would never carry it within the same time.
      if (error instanceof BucketError && error.cause instanceof TimeoutError)
        this.#slowness = Math.min(slownessMax, 4 * this.#slowness);
      throw error;
    }
    // A try that seemed to fail may have succeeded.
    const found = await this.#request((signal) => this.#bucket.read(name, signal), options);
    return found !== undefined && bytes.equals(found);
  }

  async #download(name: string, signal: AbortSignal = this.#signal): Promise<Uint8Array> {
    const bytes =
      this.#remembered.get(name) ??
      (await this.#request((own) => this.#bucket.read(name, own), { bytes: objectBytes, signal }));
    if (bytes === undefined) throw this.missing(name);
    this.#options.onRead?.(bytes.length);
    return bytes;
  }

  async #open(name: string, bytes: Uint8Array, isFirstTry = true): Promise<Buffer> {
    try {
      const data = this.#encryption.open(name, bytes, `${this.url}/${name}`);
      return isCompressed(bytes) ? decompress(this.#clock, data) : data;
    } catch (error) {
      if (!isFirstTry) throw error;
      // The damage may have happened on the way.
      this.#remembered.delete(name);
      return this.#open(name, await this.#download(name), false);
    }
  }

  async read(name: string): Promise<Buffer> {
    const bytes = await this.#download(name);
    if (this.#options.remembers) this.#remember(name, bytes);
    return this.#open(name, bytes);
  }

  /** For small objects. A read costs less than a listing. */
  async has(name: string): Promise<boolean> {
    return (await this.#request((signal) => this.#bucket.read(name, signal))) !== undefined;
  }

  #remember(name: string, bytes: Uint8Array): void {
    const all = this.#remembered.set(name, bytes);
    let total = [...all.values()].reduce((sum, { length }) => sum + length, 0);
    for (const [oldest, { length }] of all) {
      if (total <= heldBytes && all.size <= rememberedMax) break;
      all.delete(oldest);
      total -= length;
    }
  }

  /** Yields the objects in order. Downloads a few large ones at a time, or many small ones. */
  async *readAll(names: Iterable<string>): AsyncIterable<Buffer> {
    const stop = new AbortController();
    const ahead: { readonly name: string; readonly bytes: Promise<Uint8Array> }[] = [];
    let [expectedBytes, count] = [objectBytes, 0];
    const take = async (): Promise<Buffer> => {
      const { name, bytes } = ahead.shift()!;
      expectedBytes = Math.max((await bytes).length, expectedBytes / 2);
      if (count === 1 && this.#options.remembers) this.#remember(name, await bytes);
      return this.#open(name, await bytes);
    };
    try {
      for (const name of names) {
        const bytes = this.#download(name, AbortSignal.any([this.#signal, stop.signal]));
        bytes.catch(() => {});
        count++;
        ahead.push({ name, bytes });
        while (ahead.length >= Math.min(readsAheadMax, heldBytes / expectedBytes)) yield await take();
      }
      while (ahead.length > 0) yield await take();
    } finally {
      stop.abort();
    }
  }

  missing(name: string): Error {
    return new ClusterBackupError(`${this.url}/${name} is missing.`);
  }

  #list(folder: string, after: string): Promise<readonly string[]> {
    return this.#request(async (signal) => {
      const names = await this.#bucket.list(folder, after, signal);
      if (names.every((name, i) => name > (names[i - 1] ?? after))) return names;
      throw new RefusedError(
        "It ignores start-after, or does not list names in order. Use a server with sorted listings.",
      );
    });
  }

  async *names(folder: string, from = ""): AsyncIterable<string> {
    for (let after = from; ;) {
      const names = await this.#list(folder, after);
      if (names.length === 0) return;
      yield* names;
      after = names.at(-1)!;
    }
  }

  remove(name: string): Promise<void> {
    return this.#request((signal) => this.#bucket.remove(name, signal));
  }

  /** Checks what the backup relies on. Above all, the bucket must not overwrite an object: only that keeps two clusters apart. */
  async demandSupport(): Promise<void> {
    const lacks = (what: string, feature: string): Error =>
      new ClusterBackupError(`${this.url} ${what}. Use a server with ${feature}.`);
    const create = (): Promise<boolean> =>
      this.#request((signal) => this.#bucket.create(probe, this.#encryption.seal(probe, []), signal));
    if ((await create()) && (await create())) throw lacks("ignores If-None-Match", "conditional writes");
    const [bytes, names] = await Promise.all([
      this.#request((signal) => this.#bucket.read(probe, signal)),
      this.#list("", probe.slice(0, -1)),
      this.#list("", probe),
    ]);
    if (bytes === undefined)
      throw lacks("does not return an object that it has accepted", "consistent reads");
    if (!names.includes(probe))
      throw lacks("does not list an object that it has accepted", "consistent listings");
  }
}
