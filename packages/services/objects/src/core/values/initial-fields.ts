// A stored state can lack a field of `initial` for two reasons: the field is new, or a method has deleted it. So a record names the
// fields that were absent when its state was written, and all other missing fields are new.
import { kindOfValue } from "@coterie/node-kit";
import { ObjectValueError } from "../../errors.ts";
import { decode } from "./json.ts";

type Plain = Record<string, unknown>;

interface Field {
  /** The keys from the state to the field, joined with dots. */
  readonly path: string;
  readonly key: string;
  readonly initial: unknown;
  readonly fields: readonly Field[];
}

type Visit = (field: Field, holder: Plain, keys: readonly string[]) => void;

const isPlain = (value: unknown): value is Plain =>
  typeof value === "object" && value !== null && kindOfValue(value) === "object";

/** The fields of a type's initial state, also those in nested plain objects. */
export class InitialFields {
  readonly #initial: string;
  readonly #paths: Set<string> = new Set();
  readonly #fields: readonly Field[];

  constructor(initial: string) {
    this.#initial = initial;
    this.#fields = this.#fieldsOf(decode(initial), "", new Set());
  }

  #fieldsOf(value: unknown, prefix: string, seen: Set<unknown>): Field[] {
    if (!isPlain(value) || seen.has(value)) return [];
    seen.add(value);
    return Object.keys(value).map((key) => {
      const path = prefix + key.replace(/[\\.]/g, "\\$&");
      this.#paths.add(path);
      return { path, key, initial: value[key], fields: this.#fieldsOf(value[key], `${path}.`, seen) };
    });
  }

  /** Visits each field whose parent is a plain object in the state. */
  #walk(state: unknown, visit: Visit, fields = this.#fields, keys: readonly string[] = []): void {
    if (!isPlain(state)) return;
    for (const field of fields) {
      if (field.fields.length > 0 && Object.hasOwn(state, field.key))
        this.#walk(state[field.key], visit, field.fields, [...keys, field.key]);
      visit(field, state, keys);
    }
  }

  /** The fields that a state has. */
  presentIn(state: unknown): string[] {
    const present: string[] = [];
    this.#walk(state, ({ path, key }, holder) => Object.hasOwn(holder, key) && present.push(path));
    return present;
  }

  /** Gives each missing field its initial value, unless it is one of the `known` fields. Returns whether it has added any. */
  fill(state: unknown, known: readonly string[]): boolean {
    const skipped = new Set(known);
    let initial: unknown;
    this.#walk(state, ({ path, key }, holder, keys) => {
      if (Object.hasOwn(holder, key) || skipped.has(path)) return;
      initial ??= decode(this.#initial);
      const value = [...keys, key].reduce((parent, each) => (parent as Plain)[each], initial);
      Reflect.defineProperty(holder, key, { value, writable: true, enumerable: true, configurable: true });
    });
    return initial !== undefined;
  }

  /** The fields that a state lacks. Of those that were absent `before`, it keeps the ones that only other releases know. */
  absentIn(state: unknown, before: readonly string[] = []): string[] {
    const absent = before.filter((path) => !this.#paths.has(path));
    this.#walk(state, ({ path, key }, holder) => {
      if (!Object.hasOwn(holder, key) || holder[key] === undefined) absent.push(path);
    });
    return absent;
  }

  /** The fields that are `NaN` in a state, and not in `initial`. */
  nanIn(state: unknown): string[] {
    const paths: string[] = [];
    this.#walk(state, ({ path, key, initial }, holder) => {
      if (Number.isNaN(holder[key]) && !Number.isNaN(initial)) paths.push(path);
    });
    return paths;
  }

  /** Throws `ObjectValueError` if a method has produced a `NaN` while that field, or a number, was missing. */
  demandNumbers(state: unknown, readBefore: () => unknown): void {
    const paths = this.nanIn(state);
    if (paths.length === 0) return;
    const before = readBefore();
    const earlier = this.nanIn(before);
    const produced = paths.find((path) => !earlier.includes(path));
    if (produced === undefined) return;
    this.#walk(before, ({ path, key, initial }, holder) => {
      if (holder[key] === undefined && (path === produced || typeof initial === "number"))
        throw new ObjectValueError(
          `The method has turned the field ${produced} of the state into NaN, and the field ${path} was missing. A method has deleted that field, or Coterie 1.x has stored the object without it. Raise the type's version, and add the field in migrate.`,
        );
    });
  }
}
