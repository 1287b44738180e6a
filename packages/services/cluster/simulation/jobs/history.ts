// What callers and handlers have seen, by the world's clock. The checks use nothing else, and import no code of the product.

/** Tells the handler what to do. */
export interface Input {
  /** Unique for each call that adds a job, and for each step. */
  readonly label: string;
  readonly takesMs: number;
  /** How the first attempts end. Later attempts succeed. */
  readonly endings: readonly ("fail" | "fatal" | "postpone")[];
  /** Whether the handler still has its effect shortly after a cancellation. */
  readonly isStubborn?: boolean;
  readonly run?: string;
  /** How long the run waits for the job. */
  readonly timeoutMs?: number;
  readonly isCleanup?: boolean;
}

export interface AddOptions {
  readonly id?: string;
  readonly key?: string;
  readonly priority?: number;
  readonly keyOrder?: "priority";
  readonly delayMs?: number;
  readonly delayMsMax?: number;
  readonly replace?: boolean;
  readonly rememberMs?: number;
}

export interface Request {
  readonly op:
    | ("add" | "run" | "result" | "get" | "cancel" | "abort" | "retry")
    | ("start run" | "cancel run" | "retry run" | "rewind run" | "await run");
  /** The name of the job, or the id of the run. */
  readonly name: string;
  /** The job that the call asks for. */
  readonly target?: number | string;
  readonly input?: Input;
  readonly options?: AddOptions;
}

export interface Call extends Request {
  readonly machine: string;
  readonly invokedAt: number;
  /** Infinity if the call may take effect at any time, or never. */
  completedAt: number;
  output?: unknown;
  /** The code of the error. */
  error?: string;
  failedAt?: number;
}

export interface Effect {
  readonly machine: string;
  readonly at: number;
  readonly idempotencyKey: string;
}

export interface Attempt {
  readonly name: string;
  readonly id: number;
  readonly attempt: number;
  readonly key: string | undefined;
  readonly idempotencyKey: string;
  readonly input: Input;
  readonly machine: string;
  readonly process: string;
  readonly startedAt: number;
  /** The last time at which the handler knew that it held the job. */
  heldUntil: number;
  /** Undefined while the handler runs, and after a crash. */
  ending?: Input["endings"][number] | "effect" | "aborted";
  endedAt: number;
}

/** A job, as `get` and `search` return it. */
export interface Job {
  readonly id: number;
  readonly name: string;
  readonly status: string;
  readonly input: Input;
  readonly output: unknown;
  readonly attempts: readonly { readonly attempt: number; readonly outcome: string }[];
}

export interface History {
  readonly calls: Call[];
  /** In the order of their starts. */
  readonly attempts: Attempt[];
  /** When cleanup steps and cleanup jobs have started. */
  readonly cleanups: (Effect & { readonly run: string })[];
  /** The machines that take jobs and runs. */
  readonly workers: readonly string[];
  /** The machines that have executed each run, in order. */
  readonly runners: Map<string, string[]>;
  /** The values of each process's shared concurrency limit. */
  readonly limits: { readonly process: string; readonly at: number; readonly concurrency: number }[];
  /** All jobs and runs, once all work has ended. */
  readonly jobs: Map<number, Job>;
  readonly runs: Map<string, { readonly status: string; readonly output?: unknown }>;
  /** From this time on, nothing fails, and the cluster reacts within `reactionMs`. */
  calmFrom: number;
}

/** What a fault has hit: a process that took part, its gateway, its leader, or the leader's majority. */
export const causes = ["process", "gateway", "leader", "majority"] as const;
export type Cause = (typeof causes)[number];
export type Mishap = "failed-call" | "lost-attempt" | "repeat";

export interface Verdict {
  /** Counts an exception if a fault has hindered one of these machines at that time. Otherwise reports a broken rule. */
  excuse(
    mishap: Mishap,
    machines: readonly string[],
    time: readonly [from: number, to: number],
    ...evidence: unknown[]
  ): void;
  /** Reports a broken rule, with the parts of the history that show it. */
  expect(holds: boolean, rule: string, ...evidence: unknown[]): void;
  /** Counts one of the suite's exceptions. */
  except(name: string): void;
  /** Counts a rare situation. */
  reach(situation: string): void;
}

export const never: number = Number.POSITIVE_INFINITY;
export const reactionMs = 250;
export const leaseMs = 3_000;
export const attemptsMax = 3;
export const backoffMs = 400;
export const postponeMs = 1_000;
/** Workers take these jobs all the time. */
export const liveNames: readonly string[] = ["mail", "index"];
/** These jobs pile up, until one worker takes them at the end. */
export const backlogNames: readonly string[] = ["import", "export"];

export const outputOf = ({ input, attempt }: Attempt): string => `${input.label}, attempt ${attempt}`;

export const attemptsOf = ({ attempts }: History, { input }: Pick<Call, "input">): Attempt[] =>
  attempts.filter((one) => one.input.label === input?.label);

/** A process that wakes from a pause may start a job that it has lost. Such an attempt never learns that it holds the job. */
export const wasHeld = ({ startedAt, heldUntil }: Attempt): boolean => heldUntil > startedAt;

/** A job that is cancelled after it has failed keeps its status. */
export const isGivenUp = ({ status }: Job): boolean => status === "cancelled" || status === "failed";

/** How the attempt has ended for the cluster. */
export const outcomeOf = ({ jobs }: History, { id, attempt }: Attempt): string | undefined =>
  jobs.get(id)?.attempts.find((one) => one.attempt === attempt)?.outcome;

/** Whether an operator may have retried the job, or its run. */
export const mayBeRetried = ({ calls }: History, { id, input }: Pick<Job, "id" | "input">): boolean =>
  calls.some(
    ({ op, name, target, output }) =>
      output !== false &&
      (op === "retry" ? target === id : name === input.run && (op === "retry run" || op === "rewind run")),
  );

/** A time before which the cluster cannot have delivered this attempt. */
export function deliveredAfter({ attempts, calmFrom }: History, { id, attempt, startedAt }: Attempt): number {
  const earlier = attempts.filter((one) => one.id === id && one.attempt < attempt && wasHeld(one));
  return Math.max(startedAt > calmFrom ? startedAt - reactionMs : 0, ...earlier.map((one) => one.heldUntil));
}
