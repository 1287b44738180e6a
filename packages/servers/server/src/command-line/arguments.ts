import { parseDuration } from "@coterie/options";
import { parseSize } from "@coterie/options/internal";
import { InvalidArgumentError } from "commander";
import type { IfMatch } from "../client/client.ts";
import { SettingsError } from "../errors.ts";

/* Parsers for options and arguments. Each throws `InvalidArgumentError`. */

export function whole(min: number, max: number): (text: string) => number {
  return (text) => {
    const number = Number(text);
    if (/^\d+$/.test(text) && number >= min && number <= max) return number;
    throw new InvalidArgumentError(`Give a whole number from ${min} to ${max}.`);
  };
}

/** Parses a revision or `*`. */
export function revision(text: string): IfMatch {
  return text === "*" ? text : whole(1, Number.MAX_SAFE_INTEGER)(text);
}

/** Parses a revision, or 0 for a key that does not exist. */
export const revisionOrNone: (text: string) => number = whole(0, Number.MAX_SAFE_INTEGER);

/** Parses HTTP addresses of nodes, separated by commas. The address of a console may have a path. */
export function urls(text: string): string[] {
  return text.split(",").map((part) => {
    const given = part.trim();
    const url = URL.parse(given.includes("://") ? given : `http://${given}`);
    if (url?.protocol !== "http:" && url?.protocol !== "https:")
      throw new InvalidArgumentError(`${given} is not http://HOST:PORT.`);
    return url.pathname === "/" ? url.origin : url.origin + url.pathname;
  });
}

/** Parses a token for a header. Throws `SettingsError`, because the message of an `InvalidArgumentError` would quote the token. */
export function token(text: string): string {
  if (/^[ -~]*$/.test(text.trim())) return text.trim();
  throw new SettingsError("--token and COTERIE_API_TOKEN may contain only printable ASCII characters.");
}

/** Collects a repeatable option `KEY=VALUE` by key. */
export function pairs<Value>(read: (text: string, key: string) => Value) {
  return (text: string, earlier: Readonly<Record<string, Value>> = {}): Readonly<Record<string, Value>> => {
    const [, key, value] = /^(.+?)=(.*)$/s.exec(text) ?? [];
    if (key === undefined) throw new InvalidArgumentError("Give KEY=VALUE.");
    if (Object.hasOwn(earlier, key) && earlier[key] !== read(value!, key))
      throw new InvalidArgumentError(`Give the key ${key} only once.`);
    return { ...earlier, [key]: read(value!, key) };
  };
}

/** Parses a duration with its unit, and returns milliseconds. */
export function duration(text: string): number {
  const ms = text === "0" ? 0 : parseDuration(text);
  if (ms === undefined)
    throw new InvalidArgumentError("Give a number with a unit: 500ms, 30s, 5m, 2h or 90d.");
  return ms;
}

/** Parses a size, and returns bytes. */
export function size(text: string): number {
  const bytes = parseSize(text);
  // Without a unit, 1.500 is more likely a grouped number than one byte.
  if (bytes === undefined || /\.\d+\s*b?$/i.test(text))
    throw new InvalidArgumentError("Give a size: 500000, 500MB, 20GB or 1.5GiB.");
  return bytes;
}
