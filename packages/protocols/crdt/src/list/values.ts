import { equalBytes } from "@coterie/ports";
import type { Reader } from "../bytes/reader.ts";
import { Writer } from "../bytes/writer.ts";
import { type Codec, checkedCodec, readWith } from "../kernel/codec.ts";
import { PlainContent } from "../sequence/content.ts";
import type { ShownContent } from "../sequence/events/watch.ts";

/** Replaces erased values. */
const GONE: unique symbol = Symbol("gone");

/** The values that each replica inserted. */
export class Values<T> extends PlainContent implements ShownContent<T[]> {
  readonly tag: number = 2;
  readonly mayCut = false;
  readonly #codec: Codec<T>;
  readonly #columns: (T | typeof GONE)[][] = [];
  readonly #stage: (T | typeof GONE)[] = [];

  /** Reads the staged values in place of the list's codec. */
  #reading: Codec<T> | undefined;

  constructor(codec: Codec<T>) {
    super();
    this.#codec = checkedCodec(codec);
  }

  get nothing(): T[] {
    return [];
  }

  get staged(): number {
    return this.#stage.length;
  }

  append(replica: number, values: readonly T[]): void {
    const column = this.#column(replica);
    for (const value of values) column.push(value);
  }

  join(first: T[], second: T[]): T[] {
    return joined(first, second);
  }

  read(replica: number, from: number, to: number): T[] {
    return this.#columns[replica]!.slice(from, to) as T[];
  }

  /** The value of an entry; undefined if it was erased. */
  peek(replica: number, at: number): T | undefined {
    const value = this.#columns[replica]![at]!;
    return value === GONE ? undefined : (value as T);
  }

  /** The value of a staged entry; undefined if it was erased. */
  peekStaged(at: number): T | undefined {
    const value = this.#stage[at]!;
    return value === GONE ? undefined : (value as T);
  }

  /** A value that was not erased. */
  get(replica: number, at: number): T {
    return this.#columns[replica]![at] as T;
  }

  put(replica: number, at: number, value: T): void {
    this.#columns[replica]![at] = value;
  }

  stageWith(codec: Codec<never> | undefined): void {
    this.#reading = codec;
  }

  stage(reader: Reader, count: number): number {
    reader.expect(count);
    const at = this.#stage.length;
    for (let i = 0; i < count; i++) this.#stage.push(readWith(this.#reading ?? this.#codec, reader));
    return at;
  }

  stageDropped(count: number): number {
    const at = this.#stage.length;
    for (let i = 0; i < count; i++) this.#stage.push(GONE);
    return at;
  }

  commit(replica: number, stagedAt: number, count: number): void {
    const column = this.#column(replica);
    for (let i = 0; i < count; i++) column.push(this.#stage[stagedAt + i]!);
  }

  commitDropped(replica: number, count: number): void {
    const column = this.#column(replica);
    for (let i = 0; i < count; i++) column.push(GONE);
  }

  unstage(length: number): void {
    this.#stage.length = length;
  }

  matches(replica: number, at: number, stagedAt: number, count: number): boolean {
    const column = this.#columns[replica]!;
    for (let i = 0; i < count; i++) {
      const here = column[at + i]!;
      const there = this.#stage[stagedAt + i]!;
      if (here !== GONE && there !== GONE && !this.equal(here, there)) return false;
    }
    return true;
  }

  write(writer: Writer, replica: number, from: number, to: number): void {
    for (let at = from; at < to; at++) this.#codec.write(writer, this.get(replica, at));
  }

  runLength(replica: number, at: number, count: number): number {
    const gone = this.isDropped(replica, at);
    let end = at + 1;
    while (end < at + count && this.isDropped(replica, end) === gone) end++;
    return end - at;
  }

  isDropped(replica: number, at: number): boolean {
    return this.#columns[replica]![at] === GONE;
  }

  drop(replica: number, at: number, count: number): void {
    this.#columns[replica]!.fill(GONE, at, at + count);
  }

  fill(replica: number, at: number, reader: Reader, count: number): void {
    for (let i = 0; i < count; i++) this.#columns[replica]![at + i] = readWith(this.#codec, reader);
  }

  splits(): boolean {
    return false;
  }

  splitsStaged(): boolean {
    return false;
  }

  #column(replica: number): (T | typeof GONE)[] {
    while (this.#columns.length <= replica) this.#columns.push([]);
    return this.#columns[replica]!;
  }

  /** Two values are equal if their encodings are equal. */
  protected equal(a: T, b: T): boolean {
    if (a === b) return true;
    const [one, two] = [a, b].map((value) => {
      const writer = new Writer();
      this.#codec.write(writer, value);
      return writer.bytes();
    }) as [Uint8Array, Uint8Array];
    return equalBytes(one, two);
  }
}

/** Joins two arrays. The first array may be changed, so it must not be shared. */
export function joined<T>(first: T[], second: T[]): T[] {
  if (first.length === 0) return second;
  for (const value of second) first.push(value);
  return first;
}
