import { isBytes } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";

export type Numbers =
  | Int8Array
  | Uint8Array
  | Uint8ClampedArray
  | Int16Array
  | Uint16Array
  | Int32Array
  | Uint32Array
  | Float32Array
  | Float64Array;

/** Combines numbers, or typed arrays element by element. Throws `OptionError` if the types or lengths differ. */
export type NumberOperator = <T extends number | Numbers>(lower: T, upper: T) => T;

/** The same for a `Buffer` and a `Uint8Array`. */
function typeOf(value: unknown): string {
  if (ArrayBuffer.isView(value)) return (value as Numbers)[Symbol.toStringTag];
  return Array.isArray(value) ? "Array" : typeof value;
}

function describe(value: number | Numbers): string {
  return value instanceof Object && "length" in value ? `${typeOf(value)}(${value.length})` : typeOf(value);
}

const sliceTyped = Uint8Array.prototype.slice as (this: Numbers) => Numbers;

/** Each operator has its own loop, because V8 does not inline the function in a loop that several operators share. */
function operator(
  name: string,
  ofNumbers: (lower: number, upper: number) => number,
  update: (result: Numbers, upper: Numbers) => void,
): NumberOperator {
  const combine = (lower: number | Numbers, upper: number | Numbers): number | Numbers => {
    if (typeof lower === "number" && typeof upper === "number") return ofNumbers(lower, upper);
    const [a, b] = [lower as Numbers, upper as Numbers];
    if (typeOf(a) !== typeOf(b) || typeof a !== "object" || a?.length === undefined || a.length !== b.length)
      throw new OptionError(
        `${name} cannot combine ${describe(a)} and ${describe(b)}. Pass numbers, or arrays of the same type and length, in all processes.`,
      );
    // The `slice` of a Buffer would share the caller's memory.
    const result = isBytes(a) ? sliceTyped.call(a) : a.slice();
    update(result, b);
    return result;
  };
  return combine as NumberOperator;
}

export const sum: NumberOperator = operator(
  "sum",
  (lower, upper) => lower + upper,
  (result, upper) => {
    for (let i = 0, { length } = result; i < length; i++) result[i]! += upper[i]!;
  },
);
export const product: NumberOperator = operator(
  "product",
  (lower, upper) => lower * upper,
  (result, upper) => {
    for (let i = 0, { length } = result; i < length; i++) result[i]! *= upper[i]!;
  },
);

// These loops compare, because `Math.min` and `Math.max` throw for the elements of a BigInt64Array. NaN still wins.
export const min: NumberOperator = operator("min", Math.min, (result, upper) => {
  for (let i = 0, { length } = result; i < length; i++)
    if (upper[i]! < result[i]! || Number.isNaN(upper[i])) result[i] = upper[i]!;
});
export const max: NumberOperator = operator("max", Math.max, (result, upper) => {
  for (let i = 0, { length } = result; i < length; i++)
    if (upper[i]! > result[i]! || Number.isNaN(upper[i])) result[i] = upper[i]!;
});
