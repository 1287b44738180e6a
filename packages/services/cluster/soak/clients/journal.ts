// What the processes have done. They all append to one file, so the record of a killed process stays.
import { appendFileSync, readFileSync } from "node:fs";

/** The lock `lock` was held at the time `at`, while the client was on its connection number `connection`. */
export interface Held {
  readonly type: "held";
  readonly lock: string;
  readonly token: number;
  readonly connection: number;
}

export type Event =
  | Held
  /** The holder of a lock has raised the lock's counter to `value`. */
  | { readonly type: "counted"; readonly lock: string; readonly token: number; readonly value: number }
  /** `withLock` has thrown `LockLostError`. */
  | { readonly type: "lost"; readonly lock: string }
  /** A worker has begun the task `id`, which the schedule has added for the time `scheduledAt`. */
  | { readonly type: "tick"; readonly id: number; readonly scheduledAt: number }
  /** A worker has begun a job that another worker had begun. */
  | { readonly type: "redelivered" }
  | { readonly type: "step"; readonly run: string }
  /** A node's own write has taken three seconds or more, as on an overloaded machine. */
  | { readonly type: "outage" }
  | { readonly type: "frozen" | "node killed" | "node stopped" };

/** `by` is the process that has acted, or that was frozen or stopped. */
export type Entry<Type = Event["type"]> = Event & {
  readonly type: Type;
  readonly by: string;
  readonly at: number;
};

/** Milliseconds on the monotonic clock, which all processes of a machine share. */
export const now = (): number => Number(process.hrtime.bigint() / 1_000n) / 1_000;

export function note(file: string, by: string, event: Event, at: number = now()): void {
  appendFileSync(file, `${JSON.stringify({ ...event, by, at })}\n`);
}

/** All entries, in the order of their times. */
export function readJournal(file: string): readonly Entry[] {
  const lines = readFileSync(file, "utf8").split("\n").slice(0, -1);
  return lines.map((line) => JSON.parse(line) as Entry).sort((a, b) => a.at - b.at);
}
