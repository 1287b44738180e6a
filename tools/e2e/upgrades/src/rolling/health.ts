// How a node shows that it has stopped, diverged or repaired its state.
import assert from "node:assert/strict";
import type { Host } from "@coterie/host";

export interface HealthReport {
  readonly damage: number | undefined;
  readonly repairs: number | undefined;
  readonly problems: readonly string[];
}

/** Prints each message on one line, which begins with its level. */
export const logger = {
  info: (_: unknown, text: string): void => console.log(`info: ${text}`),
  warn: (_: unknown, text: string): void => console.log(`warn: ${text}`),
  error: (_: unknown, text: string): void => console.log(`error: ${text}`),
};

/** Lets a failure of the host end the process, which fails the trial. */
export function exitOnFailure(host: Host): void {
  host.failed.addEventListener("abort", () => host.failed.throwIfAborted());
}

export function healthOf(host: Host, metrics: ReturnType<Host["metrics"]> = host.metrics()): HealthReport {
  return {
    damage: metrics.health_damage_found,
    repairs: metrics.health_repairs,
    problems: host.health?.problems ?? [],
  };
}

/** Other warnings are normal while nodes come and go. */
const alarm =
  /^error: |diverg|differs|another state|replay|repair|damage|has stopped on|malformed|state machine|Unhandled/i;

export function assertQuiet(name: string, output: string): void {
  const alarms = output.split("\n").filter((line) => alarm.test(line));
  if (alarms.length > 0) throw new Error(`${name} has logged:\n${alarms.join("\n")}`);
}

export function assertHealthy(name: string, report: HealthReport): void {
  assert.deepEqual({ name, ...report }, { name, damage: 0, repairs: 0, problems: [] });
}
