import { historyLimits } from "../history/life.ts";
import { limits } from "../limits.ts";

/** The settings of a queue. Durations are in milliseconds of log time. Snapshots contain these field names. */
export interface QueueSettings {
  readonly attemptsMax: number;
  readonly backoffMs: number;
  readonly backoffMsMax: number;
  readonly holdMsMax: number;
  readonly ttlMs: number;
  readonly bytesMax: number;
  /** Set if a program has passed the default of `bytesMax`, which then does not grow with the quota. */
  readonly isBytesMaxChosen?: true | undefined;
  readonly deadLetters: string | null;
  readonly rememberMs: number;
  /** For a queue of another cluster: the name by which that cluster recognises the messages of this queue. */
  readonly forwards?: string | undefined;
  /** Subject patterns. The queue gets a copy of each message that is published under a matching subject. */
  readonly subjects?: readonly string[] | undefined;
  /** Consumers apply this limit. Commands depend on it only since version 8. */
  readonly lostAttemptsMax?: number | undefined;
  // Only commands of version 3 have the following settings.
  readonly concurrencyMax?: number | undefined;
  readonly rateMax?: number | undefined;
  readonly rateWindowMs?: number | undefined;
  readonly ageingMs?: number | undefined;
  /** The log time at which the queue got its ageing. */
  readonly ageingSince?: number | undefined;
  // Only commands of version 7 have the following settings.
  readonly keyConcurrencyMax?: number | undefined;
  readonly keyRateMax?: number | undefined;
  readonly keyRateWindowMs?: number | undefined;
  readonly failureQueue?: string | null | undefined;
  readonly keepMs?: number | undefined;
  readonly keepMax?: number | undefined;
  // Commands depend on the following settings only since version 10.
  readonly jitter?: number | undefined;
  /** The settings that a job's definition has brought last. */
  readonly declared?: Readonly<Record<string, unknown>> | undefined;
}

/** The settings of version 7, with the values that apply if a queue does not have them. */
export const version7Settings = {
  keyConcurrencyMax: 1,
  keyRateMax: Number.POSITIVE_INFINITY as number,
  keyRateWindowMs: 1_000,
  failureQueue: null,
  keepMs: 0,
  keepMax: historyLimits.keepMax as number,
} as const;

/** The settings of version 3, with the values that apply if a queue does not have them. */
export const unlimited: Readonly<Record<"concurrencyMax" | "rateMax" | "rateWindowMs" | "ageingMs", number>> =
  {
    concurrencyMax: Number.POSITIVE_INFINITY,
    rateMax: Number.POSITIVE_INFINITY,
    rateWindowMs: 1_000,
    ageingMs: Number.POSITIVE_INFINITY,
  };

/** Some options of a queue, by their names. */
export type Declared = Readonly<Record<string, unknown>>;

/** A value that was set by hand. It yields to a definition whose value is not among those that it has `replaced`. */
export interface Override {
  readonly value: unknown;
  readonly replaced: readonly unknown[];
}

/** The values to which the options of a job's queue return. Logs replay with these values, so they must not change. */
export function defaultsOf(queue: string): Declared {
  return {
    ...unlimited,
    ...version7Settings,
    attemptsMax: 5,
    lostAttemptsMax: 5,
    backoffMs: 1_000,
    backoffMsMax: 3_600_000,
    jitter: 0,
    holdMsMax: Number.POSITIVE_INFINITY,
    ttlMs: Number.POSITIVE_INFINITY,
    bytesMax: limits.queueBytesMax,
    deadLetters: `${queue}.dead`,
    rememberMs: 600_000,
    subjects: [],
    keepMs: historyLimits.keepMs,
  };
}

/** Whether the settings limit deliveries over all consumers. */
export function hasLimits({ concurrencyMax, rateMax }: QueueSettings): boolean {
  return Number.isFinite(concurrencyMax) || Number.isFinite(rateMax);
}

/** Omits the settings that a definition brings unchanged, so that a starting worker keeps what was set by hand since. */
export function withoutRepeated(
  given: Partial<QueueSettings>,
  current: QueueSettings,
): Partial<QueueSettings> {
  const isRepeated = (name: string, value: unknown): boolean =>
    [given, current].every(
      ({ declared }) => declared && JSON.stringify(declared[name]) === JSON.stringify(value),
    );
  return Object.fromEntries(Object.entries(given).filter(([name, value]) => !isRepeated(name, value)));
}
