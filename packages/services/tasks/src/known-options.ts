import { warnOfUnknown } from "@coterie/host";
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

const add: Names<PutOptions> = { id: true, replace: true, ...message, ...addAll };

const task = {
  name: true,
  definition: true,
  input: true,
  children: true,
  onChildFailure: true,
  id: true,
  replace: true,
  ...message,
};

const work: Names<TaskWorkOptions> = {
  concurrency: true,
  prefetch: true,
  retryAfterMs: true,
  onError: true,
  onFailure: true,
  weight: true,
  startTimeoutMs: true,
};

const queue: Names<QueueOptions> = {
  attemptsMax: true,
  lostAttemptsMax: true,
  backoffMs: true,
  backoffMsMax: true,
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
  | "work"
  | "configure"
  | "storedSchedules"
  | "A task of a batch or flow";

const namesOf: Readonly<Record<Call, object>> = {
  add,
  addAll,
  addFlow: addAll,
  run: { ...message, ...addAll, onProgress: true },
  runFlow: { ...addAll, onProgress: true },
  work,
  configure: { ...queue, ...wait },
  defineTask: { ...queue, input: true, output: true, key: true, priority: true },
  get: read,
  result: wait,
  search: {
    name: true,
    state: true,
    tags: true,
    since: true,
    until: true,
    after: true,
    limit: true,
    ...read,
  },
  stream: { after: true, signal: true },
  cancel: { running: true, ...wait },
  storedSchedules: { name: true, ...wait },
  "A task of a batch or flow": task,
};

const timeLimit = "To limit the duration of each attempt, call configure(name, { holdMsMax }).";

/** The names under which users look for a time limit. The most similar options only limit how long a call waits. */
const hintsOf: Partial<Record<Call, ReadonlyMap<string, string>>> = {
  work: new Map(["timeout", "timeoutMs", "holdMsMax"].map((name) => [name, timeLimit])),
  configure: new Map([["timeout", timeLimit]]),
  defineTask: new Map(
    ["timeout", "timeoutMs"].map((name) => [name, "To limit the duration of each attempt, set holdMsMax."]),
  ),
};

/** Warns about unknown options, and removes them. Otherwise, the queue would warn under the names of its own calls. */
export function knownOptions<Options extends object>(call: Call, options: Options): Options {
  const names = namesOf[call];
  if (Object.keys(options).every((name) => Object.hasOwn(names, name))) return options;
  // Calls that add tasks pass on an `id` even if they do not list it, because the queue applies or refuses it.
  const isKept = ([name]: [string, unknown]): boolean =>
    Object.hasOwn(names, name) || (name === "id" && "whenFull" in names);
  const entries = Object.entries(options);
  warnOfUnknown(call, Object.fromEntries(entries.filter((entry) => !isKept(entry))), names, hintsOf[call]);
  return Object.fromEntries(entries.filter(isKept)) as Options;
}
