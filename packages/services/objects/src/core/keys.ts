import type { Entry } from "@coterie/store";
import { ObjectOptionError } from "../errors.ts";
import { nameBytesMax } from "./limits.ts";
import { byteLength } from "./values/json.ts";

/** The numbered lists of an object: items, broadcasts, the results of calls with an id, and blocks of earlier ids. */
export type List = "i" | "b" | "r" | "h";
export const lists: readonly List[] = ["i", "b", "r", "h"];

export interface KeyRange {
  readonly from: string;
  readonly to: string;
}

const digits = 16;
export const padded = (number: number): string => String(number).padStart(digits, "0");

/** Throws `ObjectOptionError`. */
export function demandName(name: unknown): asserts name is string {
  if (typeof name !== "string")
    throw new ObjectOptionError(`The name of an object must be a string, not ${typeof name}.`);
  if (byteLength(name) > nameBytesMax || name.includes("\0") || !name.isWellFormed())
    throw new ObjectOptionError(
      `The name of an object must be valid Unicode of at most ${nameBytesMax} bytes, without the character NUL.`,
    );
}

/** The keys of one object. NUL ends the name, so the keys of an object are adjacent, and objects are sorted by name. */
export class ObjectKeys {
  readonly record: string;
  readonly prefix: string;
  readonly type: string;
  readonly name: string;

  constructor(prefix: string, type: string, name: string) {
    this.record = `${typePrefix(prefix, type)}${name}\0`;
    this.prefix = prefix;
    this.type = type;
    this.name = name;
  }

  entry(list: List, number: number): string {
    return `${this.record}${list}${padded(number)}`;
  }

  /** The entries from `first` to `last`, both included. */
  entries(list: List, first: number, last: number): KeyRange {
    return { from: this.entry(list, first), to: this.entry(list, last + 1) };
  }

  /** The object's key in the index of alarms. */
  due(at: number): string {
    return `${dueKey(this.prefix, this.type, at)}${this.name}`;
  }

  /** The first key after all keys of the object. */
  get end(): string {
    return `${this.record.slice(0, -1)}\x01`;
  }
}

export const nodesPrefix = (prefix: string): string => `${prefix}nodes/`;
export const reserveKey = (prefix: string): string => `${prefix}reserve`;
export const removedKey = (prefix: string, type: string): string => `${prefix}removed/${type}`;
export const sweptKey = (prefix: string): string => `${prefix}swept`;
export const runsPrefix = (prefix: string): string => `${prefix}runs/`;
export const limitsPrefix = (prefix: string): string => `${prefix}limits/`;
export const dataPrefix = (prefix: string): string => `${prefix}data/`;
export const typePrefix = (prefix: string, type: string): string => `${dataPrefix(prefix)}${type}/`;
export const indexPrefix = (prefix: string): string => `${prefix}due/`;
export const duePrefix = (prefix: string, type: string): string => `${indexPrefix(prefix)}${type}/`;
export const dueKey = (prefix: string, type: string, at: number): string =>
  `${duePrefix(prefix, type)}${padded(at)}/`;

/** An entry of the index of alarms. */
export interface Due {
  readonly type: string;
  readonly name: string;
  readonly at: number;
  readonly version: number;
  /** The attempts that have begun, and have not ended. */
  readonly lostAttempts: number;
  /** The revision of the entry. */
  readonly revision: number;
}

/** The version, and a space for each lost attempt. */
export const dueValue = (version: number, lostAttempts = 0): string =>
  `${version}${" ".repeat(lostAttempts)}`;

export function parseDue(
  prefix: string,
  { key, value, revision }: Pick<Entry, "key" | "value" | "revision">,
): Due {
  const typeStart = indexPrefix(prefix).length;
  const start = key.indexOf("/", typeStart) + 1;
  return {
    type: key.slice(typeStart, start - 1),
    name: key.slice(start + digits + 1),
    at: Number(key.slice(start, start + digits)),
    version: Number(value),
    lostAttempts: value.length - value.trimEnd().length,
    revision,
  };
}

/** The keys of the object to which a key under `dataPrefix` belongs. */
export function keysOf(prefix: string, key: string): ObjectKeys {
  const path = recordKeyOf(key).slice(dataPrefix(prefix).length, -1);
  const slash = path.indexOf("/");
  return new ObjectKeys(prefix, path.slice(0, slash), path.slice(slash + 1));
}

/** The key of the record to which any key of an object belongs. */
export const recordKeyOf = (key: string): string => key.slice(0, key.lastIndexOf("\0") + 1);
export const numberOf = (key: string): number => Number(key.slice(-digits));
