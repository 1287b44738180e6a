// A map's writes of 1.x have no dots. The context records them under negative ids, which no opening has, with timestamps as counts.
import { murmur3 } from "@coterie/hashing";
import type { Context, Run } from "../core/map/context.ts";
import { compareTimes, type Time, writeId } from "../core/map/entry.ts";
import type { Entry, Version } from "../gen/replica.ts";

/** A count has room for this much of a timestamp's logical part. More is only used after a clock was ahead. */
const logicalMax = 1_023;

function idOf(text: string): number {
  return -1 - ((murmur3.string!(text, 0x6a09_e667) >>> 12) * 2 ** 32 + murmur3.string!(text, 0x3c6e_f372));
}

/** A later timestamp never has a lower position. */
function positionOf({ wallMs, logical }: Time): number {
  return Math.min(wallMs * (logicalMax + 1) + Math.min(logical, logicalMax) + 1, Number.MAX_SAFE_INTEGER);
}

const idOfKey = ({ key }: Version): number => idOf(`key ${key}`);
const idOfMillisecond = ({ key, wallMs }: Version): number => idOf(`millisecond ${wallMs} ${key}`);
const idOfWrite = (version: Version): number => idOf(`write ${writeId(version)}`);
const idOfHorizon = (name: string): number => idOf(`store ${name}`);
const idOfHorizonAt = (name: string, { wallMs }: Time): number => idOf(`store ${name} ${wallMs}`);

/** The run that covers exactly this write. */
export function runOfWrite(version: Version): Run {
  return [idOfWrite(version), 0, 1];
}

/**
 * What the context needs for a write that has lost to `winner`, or else for a tombstone or a dropped value. It covers the key's
 * earlier writes too, because any node may still hold one of them.
 */
export function runsOf(version: Version, winner?: Version): Run[] {
  // The winner covers this write once it is overruled itself.
  if (winner?.count === 0 && !winner.deleted) return [];
  const bound = winner ?? version;
  const runs: Run[] = [[idOfKey(bound), 0, positionOf(bound) - 1]];
  if (positionOf(version) < positionOf(bound)) return runs;
  if (bound.logical > logicalMax) runs.push([idOfMillisecond(bound), 0, bound.logical]);
  if (!version.deleted && compareTimes(version, bound) === 0) runs.push(runOfWrite(version));
  return runs;
}

/** A tombstone counts as seen once the writes before it do. */
export function hasSeen(context: Context, version: Version): boolean {
  return (
    context.has(idOfKey(version), positionOf(version) - (version.deleted ? 1 : 0)) ||
    context.has(idOfMillisecond(version), version.logical + 1) ||
    context.has(idOfWrite(version), 1)
  );
}

/** A short name for the id of a store. */
export function nameOf(store: string): string {
  return (-idOf(store)).toString(36);
}

/**
 * 1.x knew only the latest timestamp of the tombstones that it had dropped, its horizon. These runs say that values of a store, and
 * of that store's peers, may have been deleted if they are dated after `from`, and up to `to`.
 */
export function horizonRuns(store: string, from: Time | undefined, to: Time): Run[] {
  const [name, after] = [nameOf(store), from ? positionOf(from) : 0];
  if (to.logical < logicalMax) return [[idOfHorizon(name), after, positionOf(to)]];
  // Later writes share this position.
  return [
    [idOfHorizon(name), after, positionOf(to) - 1],
    [idOfHorizonAt(name, to), 0, to.logical + 1],
  ];
}

/** Whether 1.x may have deleted this value, and dropped the tombstone. */
export function isDoubtful(context: Context, entry: Entry): boolean {
  if (entry.count > 0 || entry.deleted || !entry.stores) return false;
  return entry.stores
    .split(" ")
    .some(
      (name) =>
        context.has(idOfHorizon(name), positionOf(entry)) ||
        context.has(idOfHorizonAt(name, entry), entry.logical + 1),
    );
}
