import { NotKeptError } from "../errors.ts";
import { depthMax, kinds } from "./kinds.ts";
import { PieceWriter } from "./piece-writer.ts";
import { kindOf, type StateRules } from "./storable.ts";

/** An object whose content is being written. Frames take the place of the call stack, which a chain of references would exceed. */
interface Frame {
  readonly parent: Frame | undefined;
  readonly depth: number;
  readonly kind: number;
  /** The keys of an object or a map. */
  readonly keys: readonly unknown[] | undefined;
  /** A plain object itself, and otherwise a list of the values. */
  readonly content: object;
  /** The number of values. A map's keys count as values. */
  readonly count: number;
  /** How many values are begun. */
  at: number;
}

/** The limit for the path in an error. */
const stepsMax = 1_000;
const seenPerMapMax = 2_097_152;

/** Encodes a value of any size, in steps. Its methods throw `NotKeptError`. */
export class ValueWriter {
  readonly out: PieceWriter = new PieceWriter();
  readonly #rules: StateRules | undefined;
  /** The numbers of the objects written so far. An object that occurs twice is decoded as a single object. */
  #seen: Map<object, number> = new Map();
  /** A single map has a maximum size, and blocks the event loop while it grows. */
  #seenEarlier: Map<object, number>[] | undefined;
  #objects = 0;
  #frame: Frame | undefined;
  #note: string | undefined;

  /** A state has `rules`. With a `note`, the value is a plain object, whose first key gets the note as an earlier value. */
  constructor(value: unknown, rules?: StateRules, note?: string) {
    this.#rules = rules;
    this.#note = note;
    this.#value(value);
  }

  /** Whether the object had no key for the note. */
  get lacksNote(): boolean {
    return this.#note !== undefined;
  }

  /** Writes until `out` has this many complete pieces. Returns whether the value is complete. */
  write(piecesMax: number = Number.POSITIVE_INFINITY): boolean {
    const { out } = this;
    for (let frame = this.#frame; frame !== undefined; frame = this.#frame) {
      if (frame.at === frame.count) this.#frame = frame.parent;
      else if (out.pieces.length >= piecesMax) return false;
      else this.#next(frame);
    }
    const loss = this.#rules?.lossOfWhole();
    if (loss) throw this.#refusal(loss);
    return true;
  }

  #next(frame: Frame): void {
    const { kind, keys } = frame;
    const at = frame.at++;
    if (kind === kinds.object || kind === kinds.record) {
      const key = keys![at] as string;
      this.out.string(key);
      return this.#value(this.#property(frame.content, key));
    }
    const items = frame.content as readonly unknown[];
    if (kind === kinds.map) return this.#value(at % 2 === 0 ? keys![at >> 1] : items[at >> 1]);
    const item = items[at];
    if (item === undefined && !(at in items)) this.out.byte(kinds.hole);
    else this.#value(item);
  }

  #property(object: object, key: string): unknown {
    if (!this.#rules) return (object as Record<string, unknown>)[key];
    const property = Object.getOwnPropertyDescriptor(object, key);
    if (property?.get || property?.set) throw this.#refusal("a getter or setter");
    return property?.value;
  }

  #value(value: unknown): void {
    const { out } = this;
    if (typeof value === "string") out.string(value);
    else if (typeof value === "number") out.number(value);
    else if (value === null) out.byte(kinds.null);
    else if (typeof value === "object") this.#object(value);
    else if (typeof value === "boolean") out.byte(value ? kinds.true : kinds.false);
    else if (value === undefined) out.byte(kinds.undefined);
    else if (typeof value === "bigint") {
      out.byte(kinds.bigint);
      out.text(value.toString());
    } else throw this.#refusal(`a ${typeof value}`);
  }

  /** The number of an object that was written before. Any other object gets the next number. */
  #numberOf(value: object): number | undefined {
    let number = this.#seen.get(value);
    if (this.#seenEarlier) for (const seen of this.#seenEarlier) number ??= seen.get(value);
    if (number !== undefined) return number;
    if (this.#seen.size === seenPerMapMax) {
      this.#seenEarlier = [...(this.#seenEarlier ?? []), this.#seen];
      this.#seen = new Map();
    }
    this.#seen.set(value, this.#objects++);
    return undefined;
  }

  #object(value: object): void {
    const { out } = this;
    const number = this.#numberOf(value);
    if (number !== undefined) {
      out.byte(kinds.again);
      return out.varint(number);
    }
    const kind = kindOf(value);
    if (typeof kind === "string") throw this.#refusal(kind);
    const keys = kind === kinds.object || kind === kinds.record ? Object.keys(value) : undefined;
    const loss = this.#rules?.lossOf(value, kind, keys);
    if (loss) throw this.#refusal(loss);
    if (kind === kinds.date) return out.float(kind, (value as Date).getTime());
    out.byte(kind);
    if (keys) return this.#beginProperties(kind, value, keys);
    if (kind === kinds.bytes || kind === kinds.buffer) return out.bytes(value as Uint8Array);
    // Queries run between the steps of a state. One that sorts or caches against the rules must not damage the snapshot.
    const items =
      kind !== kinds.array
        ? [...(value as Set<unknown>).values()]
        : this.#rules
          ? (value as unknown[]).slice()
          : (value as unknown[]);
    out.varint(items.length);
    if (kind === kinds.map)
      this.#begin(kind, [...(value as Map<unknown, unknown>).keys()], items, 2 * items.length);
    else this.#begin(kind, undefined, items, items.length);
  }

  #beginProperties(kind: number, value: object, keys: readonly string[]): void {
    const { out } = this;
    if (this.#note !== undefined && keys.length > 0) {
      out.varint(keys.length + 1);
      out.string(keys[0]!);
      out.string(this.#note);
      this.#note = undefined;
    } else out.varint(keys.length);
    this.#begin(kind, keys, value, keys.length);
  }

  #begin(kind: number, keys: Frame["keys"], content: object, count: number): void {
    if (count === 0) return;
    const parent = this.#frame;
    const depth = (parent?.depth ?? 0) + 1;
    if (depth > depthMax && !this.#rules) throw this.#refusal(`nested more than ${depthMax} deep`);
    this.#frame = { parent, depth, kind, keys, content, count, at: 0 };
  }

  #refusal(what: string): NotKeptError {
    let path = "";
    for (let frame = this.#frame; frame; frame = frame.parent)
      if (frame.depth <= stepsMax) path = stepAsCode(frame) + path;
    return new NotKeptError(what, path);
  }
}

/** Formats the step to a frame's current value as in code. */
function stepAsCode({ kind, keys, at: next }: Frame): string {
  const at = next - 1;
  if (kind === kinds.array) return `[${at}]`;
  if (kind === kinds.set) return `.values[${at}]`;
  if (kind === kinds.map) return `.get(${keyAsCode(keys![at >> 1])})`;
  const key = keys![at] as string;
  return /^[\p{L}_$][\p{L}\d_$]*$/u.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`;
}

function keyAsCode(key: unknown): string {
  if (typeof key === "string") return JSON.stringify(key);
  return typeof key === "object" && key !== null ? Object.prototype.toString.call(key) : String(key);
}
