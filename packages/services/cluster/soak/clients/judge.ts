// Finds the faults in a journal, and counts the rare cases that it has reached.
import type { Entry, Event } from "./journal.ts";

/** A client is on another node within this time, or it has lost its locks. */
const leaseMs = 10_000;

function only<Type extends Event["type"]>(journal: readonly Entry[], wanted: Type): readonly Entry<Type>[] {
  return journal.filter(({ type }) => type === wanted) as Entry<Type>[];
}

function groups<Item>(items: readonly Item[], keyOf: (item: Item) => unknown): Item[][] {
  return [...Map.groupBy(items, keyOf).values()];
}

/** Each item with the one before it. */
function pairs<Item>(items: readonly Item[]): (readonly [Item, Item])[] {
  return items.slice(1).map((item, i) => [items[i]!, item]);
}

function wasFrozen(journal: readonly Entry[], { by, at }: Entry): boolean {
  return only(journal, "frozen").some((frozen) => frozen.by === by && frozen.at < at);
}

/** A running client may lose a lock only if the nodes have been unable to write during its lease. */
export function lostInOutages(journal: readonly Entry[]): readonly Entry[] {
  const outages = only(journal, "outage");
  return only(journal, "lost").filter(
    (lost) =>
      !wasFrozen(journal, lost) && outages.some(({ at }) => lost.at - leaseMs < at && at < lost.at + 1_000),
  );
}

function* lockFaults(journal: readonly Entry[]): Iterable<string> {
  for (const [before, after] of groups(only(journal, "held"), ({ lock }) => lock).flatMap(pairs))
    if (after.token < before.token || (after.token === before.token && after.by !== before.by))
      yield `${after.by} held the lock ${after.lock} with token ${after.token} after ${before.by} with ${before.token}`;
  const counts = only(journal, "counted").toSorted((a, b) => a.token - b.token);
  for (const [before, after] of groups(counts, ({ lock }) => lock).flatMap(pairs))
    if (after.value <= before.value) yield `the update ${before.value} under the lock ${after.lock} is lost`;
  const excused = new Set(lostInOutages(journal));
  for (const lost of only(journal, "lost"))
    if (!wasFrozen(journal, lost) && !excused.has(lost))
      yield `${lost.by} has lost the lock ${lost.lock} while it was running`;
}

/** The schedule has a time each second. It must have fired for all of them, from `from` or earlier to `until` or later. */
function* scheduleFaults(journal: readonly Entry[], from: number, until: number): Iterable<string> {
  const ticks = only(journal, "tick").toSorted((a, b) => a.scheduledAt - b.scheduledAt);
  const show = (time: number): string => new Date(time).toISOString();
  if (!(ticks[0] && ticks[0].scheduledAt <= from && ticks.at(-1)!.scheduledAt >= until))
    yield `the schedule has not fired from ${show(from)} to ${show(until)}`;
  for (const [before, after] of pairs(ticks)) {
    const gapMs = after.scheduledAt - before.scheduledAt;
    if (gapMs === 0 && after.id !== before.id)
      yield `the schedule has fired twice for ${show(after.scheduledAt)}`;
    if (gapMs > 1_000) yield `the schedule has not fired for ${show(before.scheduledAt + 1_000)}`;
  }
}

/** `from` and `until` are times of the wall clock, between which the schedule was stored. */
export function faultsIn(journal: readonly Entry[], from: number, until: number): readonly string[] {
  return [...lockFaults(journal), ...scheduleFaults(journal, from, until)];
}

/** How often each rare case has occurred. */
export function rareCasesIn(journal: readonly Entry[]): Record<string, number> {
  const moves = groups(only(journal, "held"), ({ token }) => token)
    .flatMap(pairs)
    .filter(([before, after]) => after.connection > before.connection);
  const movesAfter = (type: "node killed" | "node stopped"): number =>
    moves.filter(([before, after]) =>
      only(journal, type).some(({ at }) => at < after.at && before.at < at + leaseMs / 2),
    ).length;
  const turns = groups(only(journal, "counted"), ({ lock }) => lock).flatMap(pairs);
  const runs = groups(only(journal, "step"), ({ run }) => run);
  return {
    "a lock has survived its killed gateway": movesAfter("node killed"),
    "a lock has survived its stopped gateway": movesAfter("node stopped"),
    "a frozen worker has found its lock lost": only(journal, "lost").filter((lost) =>
      wasFrozen(journal, lost),
    ).length,
    "a lock has passed to another worker": turns.filter(([before, after]) => before.by !== after.by).length,
    "a job has passed to another worker": only(journal, "redelivered").length,
    "a workflow has passed to another worker": runs.filter((steps) =>
      steps.some(({ by }) => by !== steps[0]!.by),
    ).length,
  };
}
