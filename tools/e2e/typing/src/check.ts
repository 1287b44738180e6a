import { type Blocks, type Edit, isTitle, isWhole } from "./words.ts";

/** Compares the documents before and after a round with the edits of the round. Returns the faults. */
export function check(before: Blocks, edits: readonly Edit[], after: Blocks): string[] {
  const intended = edits.flatMap((edit) => (edit.kind === "typed" ? [edit.intended] : []));
  const moved = [before, ...intended].flatMap((blocks) => checkPlaces(blocks, edits, after));
  return [...checkCounts(before, edits, after), ...new Set(moved)];
}

export function countsOf(words: readonly string[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const word of words) counts.set(word, (counts.get(word) ?? 0) + 1);
  return counts;
}

function wordsIn(edits: readonly Edit[], kind: "typed" | "deleted" | "restored"): string[] {
  return edits.flatMap((edit) => (edit.kind === kind ? edit.words : []));
}

/** Finds words that are lost, repeated, torn, or present although they were deleted. */
function checkCounts(before: Blocks, edits: readonly Edit[], after: Blocks): string[] {
  const sure = edits.filter(({ mayBeLost }) => !mayBeLost);
  const added = (edits: readonly Edit[]): Map<string, number> =>
    countsOf([...before.flat(), ...wordsIn(edits, "typed"), ...wordsIn(edits, "restored")]);
  const [addedMin, addedMax] = [added(sure), added(edits)];
  const [deletedMin, deletedMax] = [countsOf(wordsIn(sure, "deleted")), countsOf(wordsIn(edits, "deleted"))];
  const found = countsOf(after.flat());
  // A tab that is closed too early may leave the start of a word.
  const cutShort = edits.filter(({ mayBeLost }) => mayBeLost).flatMap((edit) => wordsIn([edit], "typed"));
  const faults: string[] = [];
  for (const word of new Set([...addedMax.keys(), ...found.keys()])) {
    const count = found.get(word) ?? 0;
    const min = (addedMin.get(word) ?? 0) - (deletedMax.get(word) ?? 0);
    // Two people may delete the same word at the same time, so several deletions may remove only one copy.
    const max = (addedMax.get(word) ?? 0) - Math.min(1, deletedMin.get(word) ?? 0);
    const quoted = JSON.stringify(word);
    if (count < min) faults.push(`${quoted} is lost`);
    else if (count <= Math.max(0, max)) continue;
    else if (isWhole(word)) faults.push(`${quoted} appears ${count} times instead of ${max}`);
    else if (!cutShort.some((whole) => word.slice(0, 2) === whole.slice(0, Math.min(2, word.length))))
      faults.push(`${quoted} is a piece of a torn word`);
  }
  return faults;
}

interface Place {
  readonly order: number;
  readonly block: number;
  readonly title: string;
}

/** Returns the places of the whole words that appear once. */
function placesOf(blocks: Blocks): Map<string, Place> {
  const counts = countsOf(blocks.flat());
  const places = new Map<string, Place>();
  let title = "";
  for (const [block, words] of blocks.entries())
    for (const word of words) {
      if (isTitle(word)) title = word;
      if (isWhole(word) && counts.get(word) === 1) places.set(word, { order: places.size, block, title });
    }
  return places;
}

/**
 * Checks that the words of `earlier` keep their order. In sections where people have neither split nor joined paragraphs, also
 * checks that the words keep their paragraphs. A restored word has no defined order next to words typed in its absence.
 */
function checkPlaces(earlier: Blocks, edits: readonly Edit[], after: Blocks): string[] {
  const restored = new Set(wordsIn(edits, "restored"));
  const reshaped = new Set(edits.map((edit) => edit.kind === "reshaped" && edit.title));
  const [was, is] = [placesOf(earlier), placesOf(after)];
  const words = [...was.keys()].filter((word) => is.has(word) && !restored.has(word));
  return words.slice(1).flatMap((right, index) => {
    const left = words[index]!;
    const pair = `${JSON.stringify(left)} and ${JSON.stringify(right)}`;
    if (is.get(left)!.order > is.get(right)!.order) return `${pair} have changed their order`;
    const [wereTogether, areTogether] = [was, is].map((at) => at.get(left)!.block === at.get(right)!.block);
    if (wereTogether === areTogether || reshaped.has(was.get(left)!.title)) return [];
    return `${pair} belong in ${wereTogether ? "one paragraph" : "different paragraphs"}`;
  });
}
