/** Characters that are both in the field and in the text, with their index in each. */
export interface Run {
  readonly field: number;
  readonly text: number;
  readonly length: number;
}

type Side = "field" | "text";

/** Returns what a field shows of a text, and the runs between the two. `visible` matches the characters that it can show. */
export function align(text: string, visible: RegExp): { readonly shown: string; readonly runs: Run[] } {
  const runs: Run[] = [];
  let shown = "";
  for (const { 0: part, index } of text.matchAll(visible)) {
    runs.push({ field: shown.length, text: index, length: part.length });
    shown += part;
  }
  return { shown, runs };
}

/** Returns the parts of the runs from `from` to `to` on one side. */
export function within(runs: readonly Run[], side: Side, from: number, to: number): Run[] {
  return runs.flatMap((run) => {
    const [start, end] = [Math.max(0, from - run[side]), Math.min(run.length, to - run[side])];
    return start < end ? [{ field: run.field + start, text: run.text + start, length: end - start }] : [];
  });
}

/** Returns the runs after one side has changed. */
export function afterEdit(
  runs: readonly Run[],
  side: Side,
  at: number,
  removed: number,
  added: number,
): Run[] {
  const later = within(runs, side, at + removed, Number.POSITIVE_INFINITY);
  return [
    ...within(runs, side, 0, at),
    ...later.map((run) => ({ ...run, [side]: run[side] + added - removed })),
  ];
}

/** Converts an index to the other side. It stays after the nearest character on its left that both sides have. */
export function convert(runs: readonly Run[], from: Side, index: number): number {
  const run = runs.findLast((one) => one[from] < index);
  if (run === undefined) return 0;
  return run[from === "field" ? "text" : "field"] + Math.min(run.length, index - run[from]);
}

/** Returns the one replacement that turns `before` into `after`. Among repeated characters, the edit ends at the caret. */
export function editBetween(
  before: string,
  after: string,
  caret: number,
): { readonly at: number; readonly removed: number; readonly inserted: string } {
  const shorter = Math.min(before.length, after.length);
  let [start, end] = [0, 0];
  const extendEnd = (most: number): void => {
    while (end < most && before[before.length - 1 - end] === after[after.length - 1 - end]) end++;
  };
  extendEnd(Math.min(shorter, after.length - caret));
  while (start < shorter - end && before[start] === after[start]) start++;
  extendEnd(shorter - start);
  // Two emojis often have one half in common.
  if (/[\ud800-\udbff]/.test(before[start - 1] ?? "")) start--;
  if (/[\udc00-\udfff]/.test(before[before.length - end] ?? "")) end--;
  return {
    at: start,
    removed: before.length - end - start,
    inserted: after.slice(start, after.length - end),
  };
}
