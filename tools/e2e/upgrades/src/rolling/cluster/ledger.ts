// The record of what the processes were told and what they did. They all append to one file, which gives the entries one order.
import { appendFileSync, readFileSync } from "node:fs";
import type { Release } from "../../trial.ts";

/** Work that leaves its id in the cluster's data. */
export const storedKinds = ["store", "object", "document", "job", "workflow"] as const;
/** Work whose handler writes to the ledger. */
const handledKinds = ["lock", "message", "job", "schedule", "workflow"] as const;

export type Kind = (typeof storedKinds | typeof handledKinds)[number] | "step" | "retried";
export type Contents = Record<(typeof storedKinds)[number], string[]>;

export interface Entry {
  readonly release: Release;
  readonly pid: number;
  readonly kind: Kind;
  readonly event: "acknowledged" | "attempted" | "done";
  /** The token of a lock, the second of a scheduled job, or else the id that the producer has chosen. */
  readonly id: string;
  readonly idempotencyKey?: string;
  /** The wall clock's time. */
  readonly at: number;
}

export interface Kill {
  readonly pid: number;
  readonly at: number;
}

/** A handler that has ended this shortly before the kill of its process may not have been acknowledged. */
const interruptedMs = 2_000;

export const append = (file: string, entry: Entry): void =>
  appendFileSync(file, `${JSON.stringify(entry)}\n`);

export const read = (file: string): Entry[] =>
  readFileSync(file, "utf8")
    .split("\n")
    .slice(0, -1)
    .map((line) => JSON.parse(line));

export const idsOf = (entries: readonly Entry[], kind: Kind, event: Entry["event"]): string[] =>
  entries.filter((entry) => entry.kind === kind && entry.event === event).map(({ id }) => id);

const missing = (wanted: string[], found: string[]): string[] => [
  ...new Set(wanted).difference(new Set(found)),
];

function compare(kind: Kind, wanted: string[], found: string[]): string[] {
  return [
    ...missing(wanted, found).map((id) => `${kind} ${id} is lost`),
    ...found.filter((id, i) => found.indexOf(id) < i).map((id) => `${kind} ${id} is repeated`),
  ];
}

/** Names the kinds of work that these entries lack. */
export function idleKinds(entries: readonly Entry[]): string[] {
  return [
    ...storedKinds.filter((kind) => idsOf(entries, kind, "acknowledged").length === 0),
    ...handledKinds.filter((kind) => idsOf(entries, kind, "done").length === 0),
    ...(idsOf(entries, "retried", "attempted").length === 0 ? ["retried"] : []),
  ].map((kind) => `there was no work of the kind "${kind}"`);
}

/** The data must have each acknowledged write once. */
export function faultsOfContents(entries: readonly Entry[], contents: Contents): string[] {
  return storedKinds.flatMap((kind) => compare(kind, idsOf(entries, kind, "acknowledged"), contents[kind]));
}

function faultsOfKeys(entries: readonly Entry[]): string[] {
  const jobs = [
    ...Map.groupBy(
      entries.filter((entry) => "idempotencyKey" in entry),
      ({ id }) => id,
    ).values(),
  ];
  const faults = jobs
    .filter((attempts) => new Set(attempts.map(({ idempotencyKey }) => idempotencyKey)).size > 1)
    .map(([first]) => `${first!.id} has changed its idempotency key`);
  if (new Set(jobs.map(([first]) => first!.idempotencyKey)).size < jobs.length)
    faults.push("different jobs share an idempotency key");
  if (!jobs.some((attempts) => attempts[0]!.release === "last" && attempts.at(-1)!.release === "today"))
    faults.push("no job that began on the last release was retried today");
  return faults;
}

/** Once the cluster has finished its work, each handler must have run once. Only one that a kill has interrupted may run again. */
export function faultsOfWork(entries: readonly Entry[], kills: readonly Kill[]): string[] {
  const isInterrupted = ({ pid, at }: Entry): boolean =>
    kills.some((kill) => kill.pid === pid && at > kill.at - interruptedMs);
  const done = (kind: Kind): string[] => {
    const runs = entries.filter((entry) => entry.kind === kind && entry.event === "done");
    const isRepeated = (run: Entry): boolean => runs.findLast(({ id }) => id === run.id) !== run;
    return runs
      .filter((run) => kind === "lock" || !(isInterrupted(run) && isRepeated(run)))
      .map(({ id }) => id);
  };
  const steps = idsOf(entries, "workflow", "acknowledged").flatMap((id) => [`${id} first`, `${id} task`]);
  const seconds = done("schedule").map(Number);
  const first = Math.min(...seconds);
  const everySecond = Array.from({ length: Math.max(...seconds) - first }, (_, i) => String(first + i));
  const tokens = done("lock").map(Number);
  return [
    ...(["message", "job", "retried", "workflow"] as const).flatMap((kind) =>
      compare(kind, idsOf(entries, kind, "acknowledged"), done(kind)),
    ),
    ...compare("step", steps, done("step")),
    ...compare("schedule", everySecond, done("schedule")),
    ...tokens
      .filter((token, i) => i > 0 && !(token > tokens[i - 1]!))
      .map((token) => `the lock's token ${token} has not risen`),
    ...faultsOfKeys(entries),
  ];
}
