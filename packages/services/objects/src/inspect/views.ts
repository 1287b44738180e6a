// What the console gets to see of objects and runs. Values of users are text, and are cut, so every answer is small.
import type { RunStatus, StepKind } from "../workflows/types.ts";

export interface TypeAddress {
  /** The option `prefix` of the objects. */
  readonly prefix: string;
  readonly type: string;
}

/** An object, or a run, whose id is its name. */
export interface ObjectAddress extends TypeAddress {
  readonly name: string;
}

export interface TypeView extends TypeAddress {
  readonly isWorkflow: boolean;
  /** The nodes and clients that run the type. */
  readonly workers: number;
}

/** Each count stops at 1,000. */
export interface TypeHealth extends TypeView {
  readonly failed: number;
  readonly blocked: number;
  /** The runs that have failed and were blocked last, among those that were counted. */
  readonly lastFailed: RunRow | undefined;
  readonly lastBlocked: RunRow | undefined;
  /** Objects whose alarm is overdue, and whose type or version no running process has. */
  readonly stranded: number;
  /** Objects whose alarm no longer runs, because too many attempts were lost. */
  readonly parked: number;
  /** Open runs of a workflow that no process defines, while the workers of other types are up. */
  readonly orphaned?: number;
  /** Runs with a step that cannot start, keeps failing or hangs, and one of them. `reason` describes a few steps of each cause. */
  readonly stuck?: {
    readonly count: number;
    readonly name: string;
    readonly reason: string;
    readonly causes?: readonly string[];
  };
  /** Whether there are runs to delete, which no worker will do. */
  readonly hasExpired?: boolean;
  /** False while the index may lack runs that were stored without it. */
  readonly isIndexed: boolean;
}

export interface RunRow extends ObjectAddress {
  readonly status: RunStatus;
  readonly startedAt: number;
  readonly endedAt: number | undefined;
  readonly tags: readonly string[];
  readonly parent: ObjectAddress | undefined;
  /** The first line of the error. */
  readonly error: string | undefined;
  /** The first open steps, such as `event "paid"`. */
  readonly waitingFor: readonly string[];
}

export interface RunsQuery {
  /** Default: all prefixes, and all workflows. */
  readonly prefix?: string | undefined;
  readonly type?: string | undefined;
  /** Default: all. */
  readonly statuses?: readonly RunStatus[] | undefined;
  readonly tag?: string | undefined;
  /** The earliest start, and the end of the starts. */
  readonly since?: number | undefined;
  readonly until?: number | undefined;
  /** A whole id, or a part of an id, a tag, the input or the error, in any case. */
  readonly search?: string | undefined;
  /** The `key` of a group of errors. */
  readonly error?: string | undefined;
  readonly after?: string | undefined;
  readonly limit: number;
}

/** How far a scan has come. */
export interface RunsScan {
  /** Undefined if the scan has reached the oldest run. A page may be short, or empty, and still have a next one. */
  readonly next: string | undefined;
  /** How many runs were looked at, and when the oldest of them has started. */
  readonly scanned: number;
  readonly reachedAt: number | undefined;
  /** How many runs were left out, because their record has an unknown format. */
  readonly unreadable: number;
  /** The workflows whose index may lack runs. */
  readonly unindexed: readonly string[];
}

export interface RunsView extends RunsScan {
  readonly runs: readonly RunRow[];
}

/** The runs of one workflow whose errors differ at most in numbers and ids. */
export interface ErrorGroup {
  readonly key: string;
  readonly count: number;
  readonly newest: RunRow;
}

export interface ErrorsView extends RunsScan {
  /** The largest group is first. */
  readonly groups: readonly ErrorGroup[];
}

export interface ErrorView {
  /** The first line of the message. */
  readonly line: string;
  /** The messages and stacks of the error and its causes. */
  readonly details: string;
}

export interface StepView {
  readonly number: number;
  readonly name: string;
  readonly kind: StepKind;
  /** `retrying` waits for its next attempt, and `queued` for a limit. The run no longer waits for a step that is `stopped`. */
  readonly status: "completed" | "failed" | "running" | "retrying" | "queued" | "waiting" | "stopped";
  /** Undefined if that part of the history was not read. */
  readonly startedAt: number | undefined;
  readonly endedAt: number | undefined;
  /** When the sleep ends, the next attempt starts, or the time limit is reached. */
  readonly until: number | undefined;
  readonly attempts: number;
  readonly lostAttempts: number;
  /** The error of the latest attempt that has failed. */
  readonly error: ErrorView | undefined;
  readonly result: string | undefined;
  readonly child: ObjectAddress | undefined;
  /** The id of the step's job. */
  readonly taskId: number | undefined;
}

export interface RunView extends RunRow {
  readonly version: number;
  /** The highest version that a running process has; 0 if none has the workflow. */
  readonly newestVersion: number;
  /** The node or client that gets the run's calls. */
  readonly worker: string | undefined;
  readonly key: string | undefined;
  readonly input: string | undefined;
  readonly result: string | undefined;
  readonly failure: ErrorView | undefined;
  /** One page of the steps, in the order of their starts. The latest page also has earlier steps that are open or have failed. */
  readonly steps: readonly StepView[];
  readonly stepCount: number;
  /** Pass it as `before` to get earlier steps. */
  readonly before: number | undefined;
  /** Whether the history was too large, so that only its beginning and its end were read. */
  readonly isPartial: boolean;
  /** The names of the events that the run has not taken yet. */
  readonly events: readonly string[];
  readonly isParked: boolean;
  readonly isQueued: boolean;
  readonly isCancelling: boolean;
  readonly retries: number;
  readonly continuations: number;
  /** The end of what the steps have written, as text. */
  readonly stream?: string | undefined;
}

export interface ObjectRow extends ObjectAddress {
  /** The beginning of the state; undefined if the record has an unknown format. */
  readonly state: string | undefined;
  readonly bytes: number;
  readonly version: number;
  readonly items: number;
  readonly alarm: number | undefined;
  /** How often the alarm's handler has failed in a row, and when it runs again. */
  readonly alarmFailures: number;
  readonly alarmRetryAt: number | undefined;
  readonly isAlarmParked: boolean;
  /** The node or client that gets the object's calls. */
  readonly worker: string | undefined;
}

export interface ObjectsQuery extends TypeAddress {
  /** The beginning of the names. */
  readonly search: string;
  readonly after: string;
  readonly limit: number;
}

export interface ObjectsView {
  readonly objects: readonly ObjectRow[];
  readonly next: string | undefined;
}

export interface ObjectView extends ObjectRow {
  /** One page of the items, the newest first. */
  readonly latestItems: readonly { readonly number: number; readonly value: string }[];
  /** Pass it as `before` to get earlier items. */
  readonly before: number | undefined;
}

export interface DetailQuery extends ObjectAddress {
  readonly before?: number | undefined;
}

export interface RunOrder extends ObjectAddress {
  readonly action: "retry" | "resume" | "cancel" | "end" | "send";
  /** Makes a repeated order take effect once. */
  readonly id: string;
  /** The start of the run that the user has seen. A later run with the same id is left alone. */
  readonly startedAt?: number | undefined;
  /** The step to retry from, the reason of a cancellation, or the name of an event. */
  readonly text?: string | undefined;
  /** The number of the step to retry from, in place of its name. */
  readonly step?: number | undefined;
  /** The value of an event, as JSON. */
  readonly json?: string | undefined;
  /** The version that continues a retried run. */
  readonly version?: number | undefined;
}

export interface RunOutcome {
  /** False if the run's status does not allow the action. */
  readonly isDone: boolean;
  /** Without a worker, the change is stored, and takes effect when one starts. */
  readonly hasWorker: boolean;
}
