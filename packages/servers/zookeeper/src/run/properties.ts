import { unquote } from "@coterie/options";
import { ZooKeeperOptionError } from "../errors.ts";

/** Settings by their keys in `zoo.cfg`. Remembers which keys were read, so that no other key is ignored silently. */
export class Properties {
  readonly #entries: Map<string, { readonly value: string; readonly source: string }> = new Map();
  readonly #read: Set<string> = new Set();
  /** Warnings about settings that are probably not meant as they are read. They contain no values. */
  readonly notices: Set<string> = new Set();

  /** A later value replaces an earlier one. `source` is the file or the variable, for errors. */
  set(key: string, value: string, source: string): void {
    const earlier = this.#entries.get(key);
    if (earlier?.source === source && earlier.value !== value)
      this.notices.add(`${source}: ${key} is set more than once. The last value counts.`);
    // The data folder has its own check.
    if (key !== "dataDir" && (value !== unquote(value) || /\s#/.test(value)))
      this.notices.add(`${source}: ${key} has quotes, white space or a comment. They are part of the value.`);
    this.#entries.set(key, { value, source });
  }

  /** Adds a file in Java's format: lines `key=value`, comments after `#` or `!`, and `\` to continue a line. */
  parse(text: string, source: string): this {
    const lines = text
      .replace(/^\uFEFF/, "")
      .replace(/\r\n?/g, "\n")
      .replace(/^[ \t]*[#!].*$/gm, "")
      // The line of `dataDir` may end with the backslash of a Windows path.
      .replace(/(?<!\\|^\s*dataDir\b.*)\\\n[ \t]*/gm, "");
    for (const line of lines.split("\n")) {
      const [, key, value = ""] = /^\s*([^\s=:]+)\s*[=:]?\s*(.*?)\s*$/.exec(line) ?? [];
      // Other backslashes stay, for the same reason.
      if (key !== undefined) this.set(key, value.replace(/\\([:=#! ])|(?<!^)\\(\\)/g, "$1$2"), source);
    }
    return this;
  }

  keys(pattern: RegExp): string[] {
    return [...this.#entries.keys()].filter((key) => pattern.test(key));
  }

  unread(): string[] {
    return [...this.#entries.keys()].filter((key) => !this.#read.has(key));
  }

  text(key: string): string | undefined {
    this.#read.add(key);
    return this.#entries.get(key)?.value;
  }

  list(key: string): string[] | undefined {
    return this.text(key)
      ?.split(",")
      .map((one) => one.trim())
      .filter((one) => one !== "");
  }

  whole(key: string): number | undefined {
    const value = this.text(key);
    if (value === undefined) return undefined;
    if (/^\d+$/.test(value)) return Number(value);
    throw this.error(key, `must be a whole number, not ${JSON.stringify(value)}.`);
  }

  /** As in Java, every value other than `true` is false. */
  flag(key: string): boolean | undefined {
    const value = this.text(key);
    if (value === undefined) return undefined;
    if (!/^(true|false)$/i.test(value))
      this.notices.add(this.error(key, "is neither true nor false, and counts as false.").message);
    return value.toLowerCase() === "true";
  }

  /** A flag that turns on a protection. A misspelled value must not turn it off. */
  strictFlag(key: string): boolean {
    const value = this.text(key) ?? "false";
    if (/^(true|false)$/i.test(value)) return value.toLowerCase() === "true";
    throw this.error(key, `must be true or false, not ${JSON.stringify(value)}.`);
  }

  error(key: string, problem: string): ZooKeeperOptionError {
    const source = this.#entries.get(key)?.source;
    return new ZooKeeperOptionError(`${source === undefined ? "" : `${source}: `}${key} ${problem}`);
  }
}
