import { describe } from "../arguments.ts";
import { crc32 } from "../bytes/crc32.ts";
import type { Reader } from "../bytes/reader.ts";
import type { Writer } from "../bytes/writer.ts";
import { CorruptBytesError, InvalidArgumentError } from "../errors.ts";
import { type Codec, canonicalJson, json } from "../kernel/codec.ts";
import { TIME_MAX } from "../registers/lww-register.ts";
import type { ElementId } from "../sequence/content.ts";

/** Formatting by name: `{ bold: true, link: "https://…" }`. Values are JSON, except null. */
export type Attributes = Readonly<Record<string, unknown>>;

/** The ends of a mark at which newly typed text inherits the mark. */
export type Expand = "after" | "before" | "both" | "none";

/**
 * An end of a mark: right before or right after a character, even if that character was removed. The side determines whether
 * characters inserted there are inside the mark. Without a character, the anchor is the start or the end of the text.
 */
export interface Anchor {
  readonly side: "before" | "after";
  readonly element?: ElementId;
}

/** A formatting change: sets an attribute between two anchors. A null value removes the attribute. */
export interface Mark {
  readonly name: string;
  /** Canonical JSON, or ERASED. */
  readonly value: string;
  readonly start: Anchor;
  readonly end: Anchor;
  /** Lamport time. If a character has several marks with the same name, the latest wins. */
  readonly time: number;
  /** Whether the mark stays while it covers no character. Only marks with content say so, and those of version 1 do not. */
  readonly mayBeEmpty?: boolean | undefined;
  /** What remains of the erased value of a mark of version 1. See `digestOf`. */
  readonly digest?: number | undefined;
}

const NAME_UNITS_MAX = 128;

const expands: readonly unknown[] = ["after", "before", "both", "none"] satisfies Expand[];

/** Returns the expand rules of all marks. Throws if a rule is invalid. */
export function checkedRules(marks: Readonly<Record<string, Expand>>): Readonly<Record<string, Expand>> {
  for (const [name, side] of Object.entries(marks))
    if (!expands.includes(side))
      throw new InvalidArgumentError(
        `The rule of mark ${JSON.stringify(name)} must be "after", "before", "both" ` +
          `or "none", not ${describe(side)}.`,
      );
  return marks;
}

/** The first byte of an encoded mark. UTF-8 never contains it, so text needs no prefix. */
export const MARK = 0xff;

export const NOTHING: string = canonicalJson(null);

/** Replaces the value of a removed mark. It is no JSON, so no attribute can have it. */
export const ERASED = "";

/** The start of the name of a receipt, which is a mark that formats nothing. See `Receipts`. */
export const RECEIPT = "\0:";

export function isReceipt({ name, value }: Mark): boolean {
  return value === NOTHING && name.startsWith(RECEIPT);
}

/**
 * Whether a mark's value is content, such as an address or a comment. Only these marks are removed once they format no
 * character. The others reveal nothing, and still apply to text that is typed concurrently.
 */
export function hasContent({ value }: Pick<Mark, "value">): boolean {
  return value !== NOTHING && value !== "true" && value !== "false";
}

/**
 * 16 bits of the value of a mark of version 1, even if it was erased. A replica may yet have to follow an epoch of that version,
 * whose base has joined the marks with equal values.
 */
export function digestOf({ value, mayBeEmpty, digest }: Mark): number | undefined {
  if (mayBeEmpty !== undefined || value === ERASED) return digest;
  const bytes = new TextEncoder().encode(value);
  return crc32(bytes, 0, bytes.length) & 0xffff;
}

/** A mark's name without the suffix after a colon. */
export function kindOf(name: string): string {
  return name.split(":", 1)[0]!;
}

function checkName(name: string): void {
  if (name.length === 0 || name.length > NAME_UNITS_MAX || !name.isWellFormed())
    throw new InvalidArgumentError(
      `The name of a mark must be well-formed text of 1 to ${NAME_UNITS_MAX} units; got ${JSON.stringify(name)}.`,
    );
}

/** The attributes as canonical JSON by name. Throws if a name or value is invalid. */
export function toMarks(attributes: Attributes): Map<string, string> {
  if (attributes === null || typeof attributes !== "object")
    throw new InvalidArgumentError(
      `Attributes must be an object such as { bold: true }, or { bold: null } to remove one, not ${describe(attributes)}.`,
    );
  const marks = new Map<string, string>();
  for (const [name, value] of Object.entries(attributes)) {
    checkName(name);
    marks.set(name, canonicalJson(value));
  }
  return marks;
}

export const mark: Codec<Mark> = {
  write(writer, { name, value, start, end, time, mayBeEmpty, digest }) {
    writer.byte(MARK);
    writer.text(name);
    writer.text(value);
    writeAnchor(writer, start, flags.indexOf(mayBeEmpty));
    writeAnchor(writer, end, 0);
    writer.uint(time);
    if (digest !== undefined) writer.uint(digest);
  },
  read(reader) {
    if (reader.byte() !== MARK) throw new CorruptBytesError("a mark has an invalid header");
    const name = reader.text();
    if (name.length === 0 || name.length > NAME_UNITS_MAX)
      throw new CorruptBytesError("the name of a mark is too short or too long");
    const value = reader.peek() === 0 ? reader.text() : canonicalJson(json.read(reader));
    const head = reader.byte();
    if (head >= 4 * flags.length) throw new CorruptBytesError("an anchor has an unknown kind");
    const [start, end] = [readAnchor(reader, head % 4), readAnchor(reader, reader.byte())];
    const time = reader.uint();
    if (time === 0 || time > TIME_MAX) throw new CorruptBytesError("a time is out of range");
    const mayBeEmpty = flags[head >> 2];
    const digest = value === ERASED && mayBeEmpty === undefined ? reader.uint() : undefined;
    return { name, value, start, end, time, mayBeEmpty, digest };
  },
};

const sides = ["before", "after"] as const;
/** The values of `mayBeEmpty`, which shares a byte with the first anchor. */
const flags = [undefined, false, true];

function writeAnchor(writer: Writer, { side, element }: Anchor, flag: number): void {
  writer.byte(sides.indexOf(side) + (element ? 2 : 0) + 4 * flag);
  if (element === undefined) return;
  writer.text(element.replica);
  writer.uint(element.seq);
}

function readAnchor(reader: Reader, head: number): Anchor {
  const side = sides[head % 2]!;
  if (head > 3) throw new CorruptBytesError("an anchor has an unknown kind");
  return head < 2 ? { side } : { side, element: { replica: reader.text(), seq: reader.uint() } };
}
