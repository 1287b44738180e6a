/** Steps in a row in which a duration was far above its usual value. */
export interface SlowSpell {
  readonly first: number;
  readonly last: number;
  readonly usualMs: number;
  readonly highestMs: number;
}

const factor = 4;

/**
 * Finds the spell around the highest value. A step is slow if it takes four times the usual value, and at least `leastMs`. Steps
 * without a value do not end a spell. The usual value is the lower quartile, so that a long spell does not become the norm.
 */
export function slowSpellOf(values: readonly (number | undefined)[], leastMs: number): SlowSpell | undefined {
  const known = values.flatMap((ms, step) => (ms === undefined ? [] : [{ ms, step }]));
  const sorted = known.toSorted((a, b) => a.ms - b.ms);
  const [usual, highest] = [sorted[Math.floor(sorted.length / 4)], sorted.at(-1)];
  if (usual === undefined || highest === undefined) return undefined;
  const isUsual = ({ ms }: { readonly ms: number }): boolean => ms < Math.max(leastMs, factor * usual.ms);
  if (isUsual(highest)) return undefined;
  const before = known.findLastIndex((one) => one.step < highest.step && isUsual(one));
  const after = known.findIndex((one) => one.step > highest.step && isUsual(one));
  const spell = known.slice(before + 1, after < 0 ? undefined : after);
  return { first: spell[0]!.step, last: spell.at(-1)!.step, usualMs: usual.ms, highestMs: highest.ms };
}
