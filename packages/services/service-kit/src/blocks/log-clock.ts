import type { LogStatus } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { LeaderDuty } from "./leader-duty.ts";

/** Times in the applied state, in milliseconds of log time. */
export interface LogTime {
  /** The time of the latest entry. */
  readonly time: number;
  /** When the next lease or delay ends; infinite if there is none. */
  readonly nextDue: number;
}

const patienceMs = 1_000;
const retryMs = 500;

/**
 * Advances log time, by which the group measures leases and delays. Log time advances only when an entry is written. When a
 * lease or delay is due and there are no other entries, a member writes a tick. If the tick is too early because clocks differ,
 * the member writes another tick.
 */
export class LogClock<Tick> extends LeaderDuty {
  constructor(
    host: Host,
    log: { status(): LogStatus; propose(command: Tick, wait: Wait): Promise<unknown> },
    tick: Tick,
    now: () => LogTime,
  ) {
    const leftMs = (): number => {
      const { time, nextDue } = now();
      return Math.max(1, nextDue - time);
    };
    super(host, log, {
      task: () => {
        const { nextDue } = now();
        return nextDue === Number.POSITIVE_INFINITY ? undefined : { id: nextDue, inMs: leftMs() };
      },
      perform: async (signal) => {
        await log.propose(tick, { signal });
        return leftMs();
      },
      patienceMs,
      retryMs,
    });
    this.onChange();
  }
}
