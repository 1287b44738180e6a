import { isDeepStrictEqual } from "node:util";
import { kindOfValue } from "@coterie/node-kit";
import { parseInput, type StandardSchema } from "@coterie/service-kit/internal";
import type { Entry } from "../entry.ts";
import { StoreOptionError, StoreValueError } from "../errors.ts";
import { asJson, withUnseen } from "./unseen-data.ts";

/** What JSON would silently change in this value, not counting its members. */
function lossOf(value: unknown, isProperty: boolean, allowsToJson: boolean): string | undefined {
  if (value === undefined) return isProperty ? undefined : "undefined";
  if (typeof value === "number") return Number.isFinite(value) ? undefined : String(value);
  if (value === null || typeof value === "string" || typeof value === "boolean") return undefined;
  if (typeof value !== "object") return `a ${typeof value}`;
  const hasToJson = typeof (value as { toJSON?: unknown }).toJSON === "function";
  const kind = kindOfValue(value);
  if (hasToJson ? allowsToJson : kind === "object" || kind === "array") return undefined;
  return `an instance of ${value.constructor?.name}`;
}

/** Converts between the values of a view and their text. */
export class JsonValues<Out> {
  readonly #schema: StandardSchema<unknown, Out> | undefined;

  constructor(schema: StandardSchema<unknown, Out> | undefined) {
    this.#schema = schema;
  }

  /** A value such as a `Date` is allowed only with a schema, which `check` then asks whether it can read the result. */
  textOf(key: string, value: unknown): string {
    const allowsToJson = this.#schema !== undefined;
    let isRoot = true;
    try {
      return JSON.stringify(value, function (this: Record<string, unknown>, name, converted: unknown) {
        const loss = lossOf(this[name], !isRoot && !Array.isArray(this), allowsToJson);
        if (loss !== undefined)
          throw new TypeError(isRoot ? `it is ${loss}` : `its member ${name} is ${loss}`);
        isRoot = false;
        return converted;
      });
    } catch (cause) {
      throw new StoreOptionError(
        `The value of ${key} cannot be stored as JSON: ${(cause as Error).message}. Use plain objects, arrays, strings, finite numbers, booleans and null.`,
        { cause },
      );
    }
  }

  /** Returns what a reader will get for a new text. Returns a promise only for an asynchronous schema. Throws `InvalidInputError`. */
  check(key: string, text: string): Out | Promise<Out> {
    const value = JSON.parse(text);
    return this.#schema ? parseInput(this.#schema, value, `The value of ${key}, as JSON,`) : value;
  }

  /**
   * Returns a function that gives the text to store after an update of `entry`, whose value the update sees as `output`. The text
   * keeps the stored data that the schema has hidden. That function throws `StoreValueError` if it cannot keep the data.
   */
  keeperOf(entry: Entry, output: Out): (text: string) => string | Promise<string> {
    if (!this.#schema) return (text) => text;
    // The update may change its argument.
    const [stored, seen] = [JSON.parse(entry.value), asJson(output)];
    const refuse = (path: readonly string[]): never => {
      throw new StoreValueError(
        entry.key,
        entry.revision,
        `The update of ${entry.key} changes an array, and would erase the stored field ${path.join(".")}, which the schema lacks. Add the field to the schema, let the schema keep unknown fields, or replace the value with put.`,
      );
    };
    return async (text) => {
      const changed = JSON.parse(text);
      const read = (value: unknown): unknown => this.check(entry.key, JSON.stringify(value));
      const kept = await withUnseen({ stored, seen, changed }, read, refuse);
      if (kept === changed) return text;
      return isDeepStrictEqual(kept, stored) ? entry.value : JSON.stringify(kept);
    };
  }

  /** Throws `StoreValueError`. */
  async read({ key, value: text, revision }: Entry): Promise<Out> {
    try {
      const value = JSON.parse(text);
      return this.#schema ? await parseInput(this.#schema, value, "It") : value;
    } catch (cause) {
      throw new StoreValueError(key, revision, cause as Error);
    }
  }
}
