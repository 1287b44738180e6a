import type { Operation } from "@coterie/simulation";

/**
 * Returns a check of a history: a caller never waits for more than `msMax` while no node holds the lock. The input of each call
 * is how long it holds the lock.
 */
export function noStandstill(msMax: number): (history: readonly Operation<number>[]) => string | undefined {
  return (history) => {
    const holds = history
      .filter(({ outcome }) => outcome === "ok")
      .map(({ input, completedAt }) => ({ from: completedAt! - input, to: completedAt! }))
      .sort((a, b) => a.from - b.from);
    for (const { invokedAt, completedAt = invokedAt } of history) {
      let freeSince = invokedAt;
      for (const { from, to } of [...holds, { from: completedAt, to: completedAt }]) {
        const ms = Math.min(from, completedAt) - freeSince;
        if (ms > msMax)
          return `standstill: from ${Math.round(freeSince)} ms on, a caller waited for ${Math.round(ms)} ms while the lock was free`;
        freeSince = Math.max(freeSince, to);
      }
    }
    return undefined;
  };
}
