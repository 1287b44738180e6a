import type { Change } from "../core/entries/compare-entries.ts";

/** A difference between a ledger's folder and its signed state. */
export interface Finding {
  readonly what:
    | Change
    /** Entries are missing at the end. */
    | "cut"
    /** The entries match their hashes, but the hashes do not match the signed root. */
    | "rewritten"
    /** A file is missing or cannot be read. */
    | "damaged"
    /** The checkpoint is missing, or not signed by the log's key. */
    | "unsigned";
  /** The first and last affected entry. Undefined for files without entries. */
  readonly first?: number;
  readonly last?: number;
  /** For moved entries: the original index of the entry that is now at `first`. */
  readonly holds?: number;
  /** The affected file, relative to the folder. */
  readonly file?: string;
  /** A readable description. */
  readonly text: string;
}

/** A finding without its description. */
export type RawFinding = Omit<Finding, "text">;

function entriesOf({ first = 0, last = first }: RawFinding): string {
  return first === last ? `entry ${first}` : `entries ${first} to ${last}`;
}

/** Merges findings about adjacent entries, so that a moved file with many entries results in one finding. */
export function describeFindings(facts: readonly RawFinding[]): Finding[] {
  const merged: RawFinding[] = [];
  for (const fact of facts) {
    const before = merged.at(-1);
    if (before && continues(before, fact)) merged[merged.length - 1] = { ...before, last: fact.last! };
    else merged.push(fact);
  }
  return merged.map((fact) => ({ ...fact, text: describe(fact) }));
}

function continues(before: RawFinding, { what, file, first, holds }: RawFinding): boolean {
  if (first === undefined || before.last === undefined || what !== before.what || file !== before.file)
    return false;
  if (what === "inserted") return false;
  const follows = first === before.last + 1;
  return (
    follows &&
    (holds === undefined) === (before.holds === undefined) &&
    shiftOf(before) === first - (holds ?? first)
  );
}

const shiftOf = ({ first = 0, holds = first }: RawFinding): number => first - holds;

function describe(fact: RawFinding): string {
  const { what, first = 0, last = first, holds, file } = fact;
  const where = file === undefined ? "" : ` (${file})`;
  const are = first === last ? "was" : "were";
  const named = entriesOf(fact);
  switch (what) {
    case "edited":
      return `${named} ${are} edited${where}`;
    case "deleted":
      return `${named} ${are} deleted${where}`;
    case "inserted":
      return `an entry was inserted before entry ${first}${where}`;
    case "moved":
      return holds === undefined
        ? `${named} ${are} reordered${where}`
        : `${named} ${are} reordered: ${entriesOf({ what, first: holds, last: holds + last - first })} ${first === last ? "is" : "are"} there${where}`;
    case "cut":
      return `${named} ${are} cut off the end${where}`;
    case "rewritten":
      return `${named} ${are} rewritten together with the hashes${where}`;
    case "damaged":
      return `${file} is missing or damaged`;
    case "unsigned":
      return `${file} is missing, or not signed by the log's key`;
  }
}
