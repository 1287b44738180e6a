import type { View, Watch } from "./watch.ts";

/** The clocks of a world run up to 5 % fast or slow. */
export const clockRateMax = 1.05;
export const clockRateMin = 0.95;

/** In the world's time: when the leader of a term has appended each entry, and when it was last known to lead. */
interface Reign {
  readonly leader: string;
  readonly appended: Map<number, { readonly atMs: number; readonly time: number }>;
  ledUntil: number;
}

/**
 * Between two entries, log time advances by no more than the time for which the leader of the first one has led since. So it never
 * runs ahead of real time, and counts no time without a leader. A leader's host stands for the leader while a follower rests.
 */
export function logTimeIsLed(watch: Watch): (view: View, nowMs: number) => string | undefined {
  const reigns = new Map<string, Reign>();
  return ({ id, now, before, isNewProcess, log, firstNew }, nowMs) => {
    const reignOf = (term: number): Reign | undefined => reigns.get(`${now.history}/${term}`);
    const resting = watch.latest.flatMap(({ last }) => (last.isQuiet && last.id !== id ? last.term : []));
    const led = before?.role === "leader" && !isNewProcess ? [before.term] : [];
    for (const reign of [...resting, ...led].map(reignOf)) if (reign?.leader === id) reign.ledUntil = nowMs;
    if (now.role !== "leader") return undefined;
    const own: Reign = reignOf(now.term) ?? { leader: id, appended: new Map(), ledUntil: nowMs };
    reigns.set(`${now.history}/${now.term}`, own);
    // A member that leads when it is first seen has appended its entries earlier.
    if (isNewProcess) return undefined;
    for (let index = firstNew; index <= now.lastIndex; index++) {
      const entry = log.entry(index);
      if (entry?.term !== now.term) continue;
      own.appended.set(index, { atMs: nowMs, time: entry.time });
      const reign = reignOf(log.term(index - 1)!);
      const previous = reign?.appended.get(index - 1);
      if (reign === undefined || previous === undefined) continue;
      const [countedMs, ledMs] = [entry.time - previous.time, reign.ledUntil - previous.atMs];
      if (countedMs < 0 || countedMs > ledMs * clockRateMax + 1)
        return `${id} counts ${countedMs} ms before entry ${index}, but ${reign.leader} has led for ${ledMs} ms since the entry before`;
    }
    return undefined;
  };
}
