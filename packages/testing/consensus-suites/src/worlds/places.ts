/**
 * Trying a fault at every possible place takes minutes, so a run tries every tenth place. `EVERY_PLACE=1` tries all places. Use
 * it after a change to what is sent or written.
 */
const step = process.env.EVERY_PLACE ? 1 : 10;

/** The places out of `count` that this run tries. A different `first` selects different places. */
export function places(count: number, first = 0): number[] {
  return Array.from({ length: count }, (_, place) => place).filter((place) => (place + first) % step === 0);
}
