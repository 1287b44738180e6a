import { refuseUnknown } from "../arguments.ts";
import { hunksBetween } from "../diff/hunks.ts";
import type { Schema } from "../document/schema/schema.ts";
import { type AuthoredText, authors, type UserOf, type ValuePath } from "./authors.ts";
import { stateOf } from "./content.ts";
import { type Moment, valueAt } from "./restore.ts";
import { type TextPiece, TextSide, textPieces } from "./text-pieces.ts";

/**
 * A difference between two versions. `added` and `removed` are for record keys and list items, and `changed` is for flags,
 * counters, registers, sets and trees. List indexes refer to the later version, except for the index of a removed item.
 */
export type Difference =
  | { readonly kind: "text"; readonly path: ValuePath; readonly pieces: readonly TextPiece[] }
  | { readonly kind: "added"; readonly path: ValuePath; readonly after: unknown }
  | { readonly kind: "removed"; readonly path: ValuePath; readonly before: unknown }
  | { readonly kind: "changed"; readonly path: ValuePath; readonly before: unknown; readonly after: unknown };

/** A part of one version's value. */
interface Place {
  readonly path: ValuePath;
  readonly value: unknown;
}

/**
 * What a reader would call the differences between two states of a text or document; empty if they look the same. Compares the
 * values, so the states may be on different replicas, and text that was removed and typed again is no difference.
 */
export function difference(
  before: Moment,
  after: Moment,
  options: { readonly userOf?: UserOf | undefined } = {},
): Difference[] {
  refuseUnknown("difference", options, ["userOf"]);
  const [was, is] = [before, after].map(({ content, version }) => {
    const texts = authors(content, { version, userOf: options.userOf });
    return new Map(texts.map(({ path, pieces }) => [JSON.stringify(path), pieces]));
  });
  const comparison = new Comparison(was!, is!);
  const schema = stateOf(after.content)?.contents.root ?? { kind: "text" };
  comparison.compare(schema, { path: [], value: valueAt(before) }, { path: [], value: valueAt(after) });
  return comparison.found;
}

type AuthorsByPath = ReadonlyMap<string, AuthoredText["pieces"]>;

class Comparison {
  readonly found: Difference[] = [];
  readonly #before: AuthorsByPath;
  readonly #after: AuthorsByPath;

  constructor(before: AuthorsByPath, after: AuthorsByPath) {
    this.#before = before;
    this.#after = after;
  }

  compare(schema: Schema, before: Place, after: Place): void {
    const { path } = after;
    if ("leaf" in schema) {
      if (keyOf(before.value) !== keyOf(after.value))
        this.found.push({ kind: "changed", path, before: before.value, after: after.value });
    } else if (schema.kind === "map")
      for (const [name, field] of Object.entries(schema.fields))
        this.compare(field, below(before, name), below(after, name));
    else if (schema.kind === "record") this.#records(schema.values, before, after);
    else if (schema.kind === "text" || schema.kind === "richText") this.#texts(before, after);
    else this.#lists(schema.kind === "listOf" ? schema.values : undefined, before, after);
  }

  #texts(before: Place, after: Place): void {
    if (keyOf(before.value) === keyOf(after.value)) return;
    const side = ({ path, value }: Place, users: AuthorsByPath): TextSide =>
      new TextSide(value as string, users.get(JSON.stringify(path)));
    const pieces = textPieces(side(before, this.#before), side(after, this.#after));
    if (pieces.some(({ change }) => change !== "same"))
      this.found.push({ kind: "text", path: after.path, pieces });
  }

  #records(values: Schema, before: Place, after: Place): void {
    const [was, is] = [before.value as object, after.value as object];
    for (const key of [...new Set([...Object.keys(was), ...Object.keys(is)])].sort())
      if (!Object.hasOwn(is, key)) this.#removed(before, after, key);
      else if (!Object.hasOwn(was, key)) this.#added(after, key);
      else this.compare(values, below(before, key), below(after, key));
  }

  #lists(values: Schema | undefined, before: Place, after: Place): void {
    const [was, is] = [before.value as unknown[], after.value as unknown[]];
    for (let [from, to, start, end] of hunksBetween(was.map(keyOf), is.map(keyOf))) {
      // Nested values in the same place count as one value that was edited.
      while (values !== undefined && from < to && start < end)
        this.compare(values, below(before, from++), below(after, start++));
      while (from < to) this.#removed(before, after, from++);
      while (start < end) this.#added(after, start++);
    }
  }

  #added(after: Place, name: string | number): void {
    const { path, value } = below(after, name);
    this.found.push({ kind: "added", path, after: value });
  }

  #removed(before: Place, after: Place, name: string | number): void {
    this.found.push({ kind: "removed", path: [...after.path, name], before: below(before, name).value });
  }
}

function below({ path, value }: Place, name: string | number): Place {
  return { path: [...path, name], value: (value as Record<string, unknown>)[name] };
}

/** A text that is equal for equal values, also for values of codecs that JSON cannot represent. */
function keyOf(value: unknown): string {
  return JSON.stringify([value], (_, inner: unknown) => {
    const tag = Object.prototype.toString.call(inner);
    if (tag === "[object Map]" || tag === "[object Set]") return [...(inner as Iterable<unknown>)];
    if (inner === undefined) return "undefined:";
    if (tag === "[object Object]")
      return Object.fromEntries(Object.entries(inner as object).sort(([a], [b]) => (a < b ? -1 : 1)));
    return typeof inner === "object" ? inner : `${typeof inner}:${inner}`;
  });
}
