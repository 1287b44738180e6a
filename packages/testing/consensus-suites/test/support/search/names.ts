// The checks know an entry by its name, `term/content`. A witness has `?` in place of data.
import { EntryKind } from "@coterie/log-engine";
import { FirstEntry } from "@coterie/log-engine/internal";
import { fingerprint } from "@coterie/test-support/search/fingerprint";

const contents = {
  [EntryKind.COMMAND]: (data) => String.fromCharCode(...data),
  [EntryKind.CONFIGURATION]: (data) => `members ${fingerprint(data).slice(0, 6)}`,
  [EntryKind.NOOP]: (data) => (data.length > 0 ? `first ${FirstEntry.decode(data).groupId}` : ""),
  [EntryKind.WITHHELD]: () => "?",
};
const knownNames = new WeakMap();

export function nameOf(entry) {
  if (!knownNames.has(entry)) knownNames.set(entry, `${entry.term}/${contents[entry.kind](entry.data)}`);
  return knownNames.get(entry);
}

export const termOf = (name) => Number.parseInt(name, 10);
export const isChange = (name) => name.includes("members");
export const lacksData = (name) => name.endsWith("?");
export const withoutData = (name) => name.replace(/^(\d+)\/(?!members).+/, "$1/?");

export const isSame = (one, other = "") =>
  one === other || ((lacksData(one) || lacksData(other)) && termOf(one) === termOf(other));

export const startsWith = (log, start) => start.every((name, at) => isSame(name, log[at]));

export const endOf = (log) => ({ index: log.length, term: termOf(log.at(-1) ?? "0") });

/** Compares the ends of two logs. */
export const isAhead = (one, other) =>
  one.term === other.term ? one.index > other.index : one.term > other.term;
