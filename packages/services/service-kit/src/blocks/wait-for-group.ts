import type { LogStatus } from "@coterie/log-engine";
import { endsWithin, type Host } from "@coterie/node-kit";

interface Log {
  status(): Pick<LogStatus, "leader" | "appliedIndex">;
}

/** The waits of one host that have timed out in a row. */
interface Silence {
  /** When the first of these waits began. */
  readonly since: number;
  /** When the latest wait ended, its log, and the applied index of this log. */
  readonly until: number;
  readonly log: Log;
  readonly appliedIndex: number;
}

/** A group that has been silent for this long probably has no majority: most elections take less time. */
const usualSilenceMs = 2_000;
/** An older timeout says nothing about the present. */
const recentMs = 1_000;

const silences: WeakMap<object, Silence> = new WeakMap();

/**
 * Waits for the last commands of a part that is closing, for at most `timeoutMs`. Never throws. The parts of a process close
 * one after another, and without a majority their waits would add up. So if a wait on this host has just timed out, the next
 * waits count their time from the start of that wait, and end after `silenceMsMax`. This applies to the same group until it
 * makes progress, and to other groups while they have no leader.
 */
export async function waitForGroup(
  host: Pick<Host, "clock">,
  log: Log,
  timeoutMs: number,
  send: () => Promise<unknown>,
  silenceMsMax: number = usualSilenceMs,
): Promise<void> {
  const { clock } = host;
  const start = clock.now();
  const since = silentSince(silences.get(host), log, start);
  const deadline = since === undefined ? start + timeoutMs : since + Math.min(timeoutMs, silenceMsMax);
  await endsWithin(clock, send(), { timeoutMs: Math.max(0, deadline - start) });
  const until = clock.now();
  if (until >= deadline)
    silences.set(host, { since: since ?? start, until, log, appliedIndex: log.status().appliedIndex });
}

function silentSince(silence: Silence | undefined, log: Log, now: number): number | undefined {
  if (silence === undefined || now - silence.until > recentMs) return undefined;
  const { leader, appliedIndex } = log.status();
  const isSilent = log === silence.log ? appliedIndex === silence.appliedIndex : leader === null;
  return isSilent ? silence.since : undefined;
}
