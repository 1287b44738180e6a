import type { Clock } from "@coterie/ports";

const firstMs = 2_000;
const everyMs = 10_000;

/** Returns a function that long work calls after each step. It passes on a few of the lines, and none for short work. */
export function progressTo(clock: Clock, tell: ((text: string) => void) | undefined): (text: string) => void {
  let dueAt = clock.now() + firstMs;
  return (text) => {
    if (clock.now() < dueAt) return;
    dueAt = clock.now() + everyMs;
    tell?.(text);
  };
}
