/** The revisions between two others, which a restore or a recovery has skipped. The lost writes had such revisions. */
export type Gap = readonly [after: number, until: number];

const gapsMax = 16;

/** Adds a later gap. Drops the gaps before the history, and joins the oldest two if there are too many. */
export function withGap(gaps: readonly Gap[], gap: Gap, compacted: number): readonly Gap[] {
  const all = [...gaps.filter(([, until]) => until > compacted), gap];
  if (all.length <= gapsMax) return all;
  const [first, second, ...others] = all as [Gap, Gap, ...Gap[]];
  return [[Math.min(first[0], second[0]), second[1]], ...others];
}
