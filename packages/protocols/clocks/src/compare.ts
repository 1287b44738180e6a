import { type Counts, isCounts } from "./counts.ts";
import { InvalidArgumentError } from "./errors.ts";
import { type Comparable, type Ordering, orderingOf } from "./ordering.ts";
import { assertCounter, show } from "./replica.ts";

/** What `version()` returns in @coterie/crdt: the number of operations by replica id, which a document has in `seen`. */
export type CrdtVersion = Counts | { readonly seen: Counts };

/**
 * Compares two results of `version()` from replicas of one text, list or document: `"before"` means that b has all changes of
 * a, and more. Discarding history does not count as a change. O(replicas).
 */
export function compare<Version extends CrdtVersion>(a: Version, b: Version): Ordering;
/**
 * Compares two clock values: `"before"` means that a happened before b.
 *
 * Scalar clocks (Lamport, hybrid) never return `"concurrent"`, because they also order causally unrelated events. All other
 * clocks return `"before"` if and only if there is a causal path.
 */
export function compare<Clock extends Comparable<Clock>>(a: Clock, b: Clock): Ordering;
export function compare(a: unknown, b: unknown): Ordering {
  if (isClock(a) && isClock(b)) return a.compare(b);
  if (isCounts(a) && isCounts(b)) return orderingOf(exceeds(b, a), exceeds(a, b));
  if (isDocumentVersion(a) && isDocumentVersion(b)) return compare(a.seen, b.seen);
  throw new InvalidArgumentError(
    `compare() requires two clocks or two CRDT versions of the same kind, not ${kindOf(a)} and ${kindOf(b)}. ` +
      "Pass version() for a text, list or document, and versionOf(type, state) for other CRDTs. " +
      "JSON drops the counts of a CRDT version: send it with encodeVersion or encodeDocumentVersion, " +
      "and read the bytes with decodeVersion or decodeDocumentVersion." +
      ([a, b].some(isClock) && [a, b].some(isCounts)
        ? " versionVector(counts) turns the version of a text or list into a clock."
        : ""),
  );
}

function isClock(value: unknown): value is Comparable<unknown> {
  // A Buffer also has a method named compare.
  return typeof (value as Comparable<unknown>)?.compare === "function" && !ArrayBuffer.isView(value);
}

function isDocumentVersion(value: unknown): value is { readonly seen: Counts } {
  return isCounts((value as { readonly seen?: unknown })?.seen);
}

/** Whether a has operations that b lacks. Checks all counts of a. */
function exceeds(a: Counts, b: Counts): boolean {
  let found = false;
  for (const [id, count] of a) {
    if (typeof count !== "number")
      throw new InvalidArgumentError(
        `compare() requires a Map of numbers, but one value is ${show(count)}. For the state of a CRDT, pass versionOf(type, state).`,
      );
    assertCounter(count, 0);
    if (count > (b.get(id) ?? 0)) found = true;
  }
  return found;
}

function kindOf(value: unknown): string {
  if (isClock(value)) return "a clock";
  if (isCounts(value)) return "the version of a text or list";
  if (isDocumentVersion(value)) return "the version of a document";
  if (typeof value === "function") return "a function";
  return ArrayBuffer.isView(value) ? "bytes" : show(value);
}
