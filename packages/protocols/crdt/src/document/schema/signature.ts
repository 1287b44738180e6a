/**
 * A signature is the kind of a field as one number. From the lowest bits: its codec (3 bits), its type (5 bits), whether it was
 * inferred from old data (1 bit), and the number of records around it. The order of both tables is part of the format.
 */
import { anyKey, boolean, bytes, type Codec, integer, json, number, text } from "../../kernel/codec.ts";
import type { Schema } from "./schema.ts";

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
const INTEGER = 3;
export const NUMBER = 4;
const KEY = 6;
const CUSTOM = 7;
export const INFERRED = 256;
export const RECORD = 512;

/** A function that creates the schema of a part. */
export type Maker = (codec?: never) => Schema;

/** The types of parts that this program contains, by name. */
export const makers: Map<string, Maker> = new Map();

export function includeCodecs(): void {
  codecs = [json, text, bytes, integer, number, boolean, anyKey];
}

export function signatureOf(type: string, codec?: Codec<unknown>): number {
  return (
    8 * (TYPES.indexOf(type) & 31) +
    (codec === undefined || codec === codecs[KEY] ? 0 : codecs.indexOf(codec) & CUSTOM)
  );
}

export function isMap(signature: number): boolean {
  return signature % RECORD === 0;
}

export function isCustom(signature: number): boolean {
  return signature % 8 === CUSTOM;
}

const typeOf = (signature: number): string => TYPES[(signature % INFERRED) >> 3]!;

/** The schema of a part; undefined if the program lacks its type or codec. */
export function partWith(signature: number): Schema | undefined {
  const codec = signature % 8;
  return codec < KEY
    ? makers.get(typeOf(signature))?.((codec === 0 ? undefined : codecs[codec]) as never)
    : undefined;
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

/** Equal for all kinds that their bytes do not tell apart. */
function layoutOf(signature: number): number {
  const [type, codec = 0] = ALIKE[typeOf(signature)] ?? [typeOf(signature)];
  const isBlock = signature % 8 < 3;
  return signature - (signature % RECORD) + signatureOf(type) + codec + (isBlock ? 0 : signature % 8);
}

/** Whether two fields of one name are the same field. A custom codec may wrap any other, for example to validate values. */
export function isSameKind(a: number, b: number): boolean {
  if ((a | b) & INFERRED) return isSameKind(layoutOf(a), layoutOf(b));
  return a === b || ((isCustom(a) || isCustom(b)) && a - (a % 8) === b - (b % 8));
}
