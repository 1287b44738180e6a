/** Creates, reads and compares signatures. signature-bits.ts shows their format. */
import { anyKey, boolean, bytes, type Codec, integer, json, number, text } from "../../kernel/codec.ts";
import type { Schema } from "./schema.ts";
import {
  BYTES,
  CODEC_BITS,
  CUSTOM,
  INFERRED,
  INTEGER,
  JSON_CODEC,
  KEY,
  NUMBER,
  OTHER_TYPE,
  RECORD,
  TYPE,
} from "./signature-bits.ts";

/** Signatures are stored, so no entry of this table or of `codecs` may ever change its index. */
const TYPES = [
  "map",
  "text",
  "richText",
  "list",
  "movableList",
  "lwwRegister",
  "mvRegister",
  "enableWinsFlag",
  "disableWinsFlag",
  "counter",
  "orSet",
  "gSet",
  "removeWinsSet",
  "twoPhaseSet",
  "movableTree",
  "boundedCounter",
  "maxRegister",
  "minRegister",
];
/** The built-in codecs, if the program has parts with values. Sets have their own codec for JSON, which is last. */
let codecs: readonly Codec<unknown>[] = [];

/** A function that creates the schema of a part. */
export type Maker = (codec?: never) => Schema;

/** The types of parts that this program contains, by name. */
export const makers: Map<string, Maker> = new Map();

export function includeCodecs(): void {
  codecs = [json, text, bytes, integer, number, boolean, anyKey];
}

export function isBuiltIn(codec: Codec<unknown>): boolean {
  return codecs.includes(codec);
}

/** Undefined for a custom codec. */
export function builtInCodec(signature: number): Codec<unknown> | undefined {
  return codecs[codecOf(signature)];
}

/** Stands in for the custom codec of a hidden field. A value is its bytes, each as a character. */
export const unknownCodec: Codec<unknown> = {
  write(writer, value) {
    for (const letter of value as string) writer.byte(letter.charCodeAt(0));
  },
  read: (reader) => Array.from(reader.raw(reader.left), (byte) => String.fromCharCode(byte)).join(""),
};

/** The signature of a map or part, without records around it. The sets' codec for JSON counts as `json`. */
export function signatureOf(type: string, codec?: Codec<unknown>): number {
  return (
    TYPE * (TYPES.indexOf(type) & OTHER_TYPE) +
    (codec === undefined || codec === codecs[KEY] ? JSON_CODEC : codecs.indexOf(codec) & CUSTOM)
  );
}

export const codecOf = (signature: number): number => signature % TYPE;
export const typeOf = (signature: number): string => TYPES[(signature % INFERRED) >> CODEC_BITS]!;

/** Whether it is a map, inside any number of records. A map has type 0 and no codec. */
export function isMap(signature: number): boolean {
  return signature % RECORD === 0;
}

export function isCustom(signature: number): boolean {
  return codecOf(signature) === CUSTOM;
}

/** The schema of a part; undefined if the program lacks its type. */
export function partWith(signature: number): Schema | undefined {
  const codec = codecOf(signature);
  // An inferred register of integers may be a counter. Only a counter reads the bytes of both.
  const mayCount = signature & INFERRED && codec === INTEGER && typeOf(signature) === "mvRegister";
  if (mayCount && makers.has("counter")) return makers.get("counter")!();
  // For JSON, the maker chooses its default codec, because sets have their own.
  const chosen = codec === JSON_CODEC ? undefined : codec === CUSTOM ? unknownCodec : codecs[codec];
  return codec === KEY ? undefined : makers.get(typeOf(signature))?.(chosen as never);
}

/** The types that are stored like another type, possibly with a fixed codec. */
const ALIKE: Readonly<Record<string, readonly [string, number?]>> = {
  disableWinsFlag: ["enableWinsFlag"],
  counter: ["mvRegister", INTEGER],
  maxRegister: ["mvRegister", NUMBER],
  minRegister: ["mvRegister", NUMBER],
  gSet: ["orSet"],
  twoPhaseSet: ["removeWinsSet"],
};

/**
 * One signature for all kinds that their bytes do not tell apart. For example, a `counter` and an `mvRegister(integer)` have the
 * same layout. The result never has the bit `INFERRED`.
 */
function layoutOf(signature: number): number {
  const [type, fixedCodec = 0] = ALIKE[typeOf(signature)] ?? [typeOf(signature)];
  const records = signature - (signature % RECORD);
  // `json`, `text` and `bytes` all write a length and that many bytes.
  const writesBlock = codecOf(signature) <= BYTES;
  return records + signatureOf(type) + fixedCodec + (writesBlock ? JSON_CODEC : codecOf(signature));
}

/**
 * Whether two fields of one name are the same field. An inferred kind is known only by its layout. A custom codec matches every
 * codec, because it may wrap any other, for example to validate values.
 */
export function isSameKind(a: number, b: number): boolean {
  if ((a | b) & INFERRED) return isSameKind(layoutOf(a), layoutOf(b));
  return a === b || ((isCustom(a) || isCustom(b)) && a - codecOf(a) === b - codecOf(b));
}
