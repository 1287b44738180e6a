import type { Joinable, Step } from "../../sequence/events/changes.ts";
import type { SequencePart } from "../contents/sequences.ts";
import { fingerprint } from "../fingerprint.ts";
import { BASE } from "../version.ts";
import type { Outcome } from "./rebase.ts";

/**
 * The steps from a text or list to its rebased copy; undefined if even their formatting is the same.
 *
 * Where two passages have changed places, one is removed and inserted again. The local user's passage stays, because her caret
 * is probably in it. Next come the other passages that are newer than the base, such as those of her last visit.
 */
export function rebaseSteps(
  old: SequencePart,
  fresh: SequencePart,
  outcomes: Iterable<Outcome>,
  replica: string,
): Step<Joinable>[] | undefined {
  const { schema } = old;
  const contentOf = (part: SequencePart) => ("codec" in schema ? (part.value() as unknown[]) : part.text);
  const [before, after] = [contentOf(old), contentOf(fresh)];
  const isSame = (from: number, to: number): boolean =>
    Object.is(before[from], after[to]) ||
    ("codec" in schema && fingerprint(schema.codec, before[from]) === fingerprint(schema.codec, after[to]));
  /** The new index of each old element, or -1. */
  const targets: number[] = [];
  /** By new index, how important it is that an element stays; 0 if it must be inserted. */
  const weights = new Uint8Array(after.length);
  const steps: Step<Joinable>[] = [];
  if (before !== after) {
    for (const { index, author } of outcomes) {
      const remains = index !== undefined && isSame(targets.length, index);
      if (remains) weights[index] = author === BASE ? 1 : author === replica ? 3 : 2;
      targets.push(remains ? index : -1);
    }
    for (let from = 0, to = 0; from < before.length || to < after.length; from++, to++) {
      const [first, index] = [from, to];
      while (from < before.length && targets[from] !== to) {
        const target = targets[from]!;
        if (target < to) from++;
        else if (weights[target]! > weights[to]!) to++;
        else weights[targets[from++]!] = 0;
      }
      if (from === before.length) to = after.length;
      if (from === first && to === index) continue;
      const inserted = Object.freeze(after.slice(index, to));
      steps.push(Object.freeze({ index, removed: from - first, inserted }));
    }
  }
  if (steps.length > 0) return steps;
  return schema.kind === "richText" && JSON.stringify(old.value()) !== JSON.stringify(fresh.value())
    ? steps
    : undefined;
}
