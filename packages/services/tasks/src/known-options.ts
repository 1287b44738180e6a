import { OptionError, refuseUnknown } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import type { PutOptions, QueueOptions } from "@coterie/queue";
import type { TaskWorkOptions } from "./options.ts";

/** The compiler reports a missing name when an option is added to the type. */
type Names<Options> = Readonly<Record<keyof Options, true>>;

const wait = { timeoutMs: true, signal: true } as const;
const read = { consistency: true, maxStalenessMs: true, ...wait } as const;
const message = {
  delayMs: true,
  at: true,
  priority: true,
  key: true,
  keyOrder: true,
  ttlMs: true,
  attemptsMax: true,
  tags: true,
  keep: true,
  keepMs: true,
} as const;
const addAll = { whenFull: true, ...wait } as const;

const add: Names<PutOptions> = {
  id: true,
  rememberMs: true,
  replace: true,
  delayMsMax: true,
  ...message,
  ...addAll,
};

const task = {
  name: true,
  definition: true,
  input: true,
  children: true,
  onChildFailure: true,
  id: true,
  rememberMs: true,
  replace: true,
  delayMsMax: true,
  ...message,
};

const work: Names<TaskWorkOptions> = {
  concurrency: true,
  concurrencyLimit: true,
  onCompleted: true,
  prefetch: true,
  retryAfterMs: true,
  onError: true,
  weight: true,
  startTimeoutMs: true,
};

const queue: Names<QueueOptions> = {
  attemptsMax: true,
  lostAttemptsMax: true,
  backoffMs: true,
  backoffMsMax: true,
  jitter: true,
  holdMsMax: true,
  ttlMs: true,
  bytesMax: true,
  deadLetters: true,
  rememberMs: true,
  subjects: true,
  concurrencyMax: true,
  rateMax: true,
  rateWindowMs: true,
  ageingMs: true,
  keyConcurrencyMax: true,
  keyRateMax: true,
  keyRateWindowMs: true,
  failureQueue: true,
  keepMs: true,
  keepMax: true,
};

export type AddingCall = "add" | "addAll" | "addFlow" | "run" | "runFlow";
type Call =
  | AddingCall
  | "defineTask"
  | "get"
  | "result"
  | "search"
  | "stream"
  | "cancel"
  | "retry"
  | "reschedule"
  | "work"
  | "configure"
  | "storedSchedules"
  | "A job of a batch or flow";

const namesOf: Readonly<Record<Call, object>> = {
  add,
  addAll,
  addFlow: addAll,
  run: { ...message, ...addAll, onProgress: true },
  runFlow: { ...addAll, onProgress: true },
  work,
  configure: { ...queue, reset: true, ...wait },
  defineTask: {
    ...queue,
    input: true,
    output: true,
    onFailure: true,
    key: true,
    keyOrder: true,
    priority: true,
  },
  get: read,
  result: wait,
  retry: wait,
  reschedule: wait,
  search: {
    name: true,
    status: true,
    tags: true,
    since: true,
    until: true,
    after: true,
    limit: true,
    ...read,
  },
  stream: { after: true, signal: true },
  cancel: { running: true, ...wait },
  storedSchedules: { name: true, all: true, ...wait },
  "A job of a batch or flow": task,
};

const timeLimit = "To limit the duration of each attempt, set holdMsMax in defineTask or configure.";

/** The names that users know from workflows or other libraries. The most similar option would mislead them. */
const hints: ReadonlyMap<string, string> = new Map([
  ["timeout", timeLimit],
  ["timeoutMs", timeLimit],
  ["holdMsMax", timeLimit],
  ["retries", "Set attemptsMax in defineTask, configure or add. It also counts the first attempt."],
  ["backoffMs", "Set it in defineTask or configure."],
  ["backoffMsMax", "Set it in defineTask or configure."],
  ["onFailure", "Set it in defineTask."],
  ["jobId", "To add a job only once, pass id to add."],
  ["idempotencyKey", "To add a job only once, pass id to add. The option key does not do that."],
]);
const hinted: ReadonlySet<Call> = new Set([
  "work",
  "configure",
  "defineTask",
  "add",
  "run",
  "A job of a batch or flow",
]);
/** A caller that adds a job may mean its own wait. */
const addingHints: typeof hints = new Map([...hints].filter(([name]) => name !== "timeout"));

const searchHints: typeof hints = new Map([["state", 'Use status, with "completed" for "done".']]);

function hintsOf(call: Call): typeof hints | undefined {
  if (call === "search") return searchHints;
  return hinted.has(call) ? ("whenFull" in namesOf[call] ? addingHints : hints) : undefined;
}

/** Such a call sets nothing, so its caller has probably meant the limit of an attempt. */
export function refuseLoneTimeout(task: unknown, options: Wait): void {
  if (typeof task === "string" && options.timeoutMs !== undefined && Object.keys(options).length === 1)
    throw new OptionError(`timeoutMs only limits how long configure waits. ${timeLimit}`);
}

/** Returns the options. Throws `OptionError` for an unknown one, which the queue would refuse under the name of its own call. */
export function knownOptions<Options extends object>(call: Call, options: Options): Options {
  const names = namesOf[call];
  if (Object.keys(options).every((name) => Object.hasOwn(names, name))) return options;
  // Calls that add jobs pass on an `id` even if they do not list it, because the queue applies or refuses it.
  const checked = "whenFull" in names ? { ...options, id: undefined } : options;
  refuseUnknown(call, checked, names, OptionError, hintsOf(call));
  return options;
}
