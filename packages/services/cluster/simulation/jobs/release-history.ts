// What differs between the application's two releases, and what their callers, handlers and operator have seen.
import type { Release } from "@coterie/simulation";
import type { Effect } from "./history.ts";

type Settings = Readonly<Record<string, number>>;

export interface Code {
  /** The options in each job's definition. */
  readonly settings: Readonly<Record<"notify" | "digest", Settings>>;
  /** The values that the input of `notify` allows. */
  readonly templates: readonly string[];
  /** The name of the job that ends a trial. */
  readonly trialJob: string;
  /** The seconds between the runs of each schedule. Only `sync` has an id. */
  readonly schedules: Readonly<Record<string, number>>;
  readonly steps: readonly string[];
}

/** Crashes alone must not fail a job. */
export const patient = { lostAttemptsMax: 30 } as const;

export const releases: Readonly<Record<Release, Code>> = {
  1: {
    settings: { notify: { ...patient, attemptsMax: 2, backoffMs: 200, concurrencyMax: 4 }, digest: {} },
    templates: ["invite"],
    trialJob: "endTrial",
    schedules: { digest: 3, sync: 6, legacy: 6 },
    steps: ["welcome", "bill"],
  },
  2: {
    settings: {
      notify: { ...patient, attemptsMax: 3, backoffMs: 200, rateMax: 20 },
      digest: { rateMax: 10 },
    },
    templates: ["invite", "reminder"],
    trialJob: "trial.end",
    schedules: { digest: 6, sync: 3 },
    steps: ["verify", "greet", "bill"],
  },
};

/** Each schedule of each release is due at the multiples of this time. */
export const commonPeriodMs = 6_000;

export const otherThan = (release: Release): Release => (release === 1 ? 2 : 1);

/** The operator's settings of `notify`. The definitions have only the first. */
export const overrides: Settings = { backoffMs: 300, keyConcurrencyMax: 7 };

/** A job or a run. Its label is also its own id. */
export interface Work {
  readonly kind: "notify" | "trial" | "run";
  readonly label: string;
  readonly release: Release;
  readonly caller: string;
  readonly addedAt: number;
  readonly dueAt: number;
  failure?: { readonly at: number; readonly error: string };
  /** Whether the cluster has confirmed the call. */
  isStored: boolean;
  readonly effects: (Effect & { readonly release: Release })[];
  /** What a search for its id has found in the end. */
  found?:
    | {
        readonly status: string;
        readonly output?: unknown;
        readonly attempts?: readonly { readonly outcome?: string | undefined }[];
      }
    | null
    | undefined;
}

export interface Firing {
  readonly name: string;
  readonly customId: string;
  readonly effects: readonly Effect[];
  /** The release whose schedule has added the job. Without an id, another input would make another schedule. */
  readonly release: Release | null;
  /** By the wall clock, like the times of a `Rest`. */
  readonly scheduledAt: number;
  /** When a worker got the run, if it was made up. */
  readonly madeUpAt: number | undefined;
}

/** A time in which only one release has run, and nothing has failed. */
export interface Rest {
  readonly release: Release;
  readonly from: number;
  readonly until: number;
  /** The options in force. `defaults` are those of a queue that was never configured. */
  readonly settings: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
}

export interface ReleaseHistory {
  readonly works: Map<string, Work>;
  /** The labels of the jobs whose input a worker's schema has refused. */
  readonly refused: Set<string>;
  /** By the number of the job. */
  readonly firings: Map<number, Firing>;
  readonly rests: Rest[];
}
