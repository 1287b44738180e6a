// What nodes have learned since the first release with clients. See "Features" in INTERNALS.md.
import { decode } from "./frames.ts";

/** Each feature has the paths of the methods, fields and values that need it. A released line never changes. */
export const features = {
  "consumer-pools": ["queues.propose/command/type=consume/pool"],
  "store-fullness": ["store.fullness"],
  // Running work marks its writes by itself. A node without a reserve must take them as ordinary writes.
  "quota-reserve": [],
  // The node has version 10 of the queues' commands. Its group may still use an earlier one.
  "queues-10": [],
  "custom-ids": [
    "queues.propose/command/type=cancel-id",
    "queues.propose/command/messages/rememberMs",
    "queues.propose/command/message/rememberMs",
    "queues.propose/command/flows/rememberMs",
    "queues.read/query/type=life-of-id",
  ],
  "declared-settings": ["queues.propose/command/settings/declared", "queues.lookUp/settings/declared"],
  jitter: ["queues.propose/command/settings/jitter", "queues.lookUp/settings/jitter"],
  "debounce-limit": ["queues.propose/command/*/delayMsMax"],
  "key-priority": ["queues.propose/command/*/keyPriority"],
  outcomes: ["queues.outcomes", "queues.follow", "queues.propose/command/*/awaitedBy"],
  "put-batches": ["queues.propose/command/type=put-batch"],
  "delivery-rows": ["queues.deliveries/takesRows"],
  "owned-jobs": ["queues.propose/command/flows/owns"],
  "move-pages": ["queues.propose/command/type=move/afterId"],
  "schedule-tags": ["tasks.change/declarations/tags"],
  "cluster-version": ["cluster.raiseVersion"],
  "problem-list": ["inspector.problems"],
  "store-batches": [
    "store.batchCounts",
    "store.getMany",
    "store.propose/command/type=batch",
    "store.propose/command/omitsAnswers",
  ],
  "running-definitions": [
    "queues.propose/command/type=declare",
    "queues.propose/command/settings/reset",
    "queues.lookUp/settings/reset",
    "queues.read/query/type=origins",
  ],
  "late-acknowledgements": ["queues.propose/command/type=acknowledge-late"],
  "object-methods": ["objects.register/types/methods", "objects.register/types/isYielded"],
  "kept-turns": ["queues.propose/command/*/keepsTurn"],
  "schedule-states": [
    "tasks.change/declarations/addsLate",
    "tasks.change/declarations/needsCode",
    "tasks.schedules/all",
  ],
  "raw-schedules": ["tasks.change/declarations/isRaw"],
  "forwarded-requests": ["http.request/token", "http.request/headers/coterie-request-id"],
} as const;

export type Feature = keyof typeof features;

/** What a gateway announces. */
export const featureNames: readonly string[] = Object.keys(features);

/** Whether a value has something at a path. A step is a field, `*` for any field, or the condition `field=value`. */
function hasPath(value: unknown, steps: readonly string[]): boolean {
  const [step, ...rest] = steps;
  if (step === undefined) return value !== undefined;
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return false;
  if (Array.isArray(value)) return value.some((item) => hasPath(item, steps));
  if (step === "*") return Object.values(value).some((inner) => hasPath(inner, rest));
  const [field, wanted] = step.split("=");
  const inner: unknown = value[field as never];
  if (wanted !== undefined)
    return [inner].flat().some((one) => String(one) === wanted) && hasPath(value, rest);
  // A log's command is encoded separately.
  return hasPath(field === "command" && inner instanceof Uint8Array ? decode(inner) : inner, rest);
}

/** The features that this release has, and a node lacks. */
export class MissingFeatures {
  readonly names: readonly Feature[];
  readonly #paths: ReadonlyMap<string, readonly string[]>;

  constructor(announced: readonly string[] = []) {
    this.names = (Object.keys(features) as Feature[]).filter((name) => !announced.includes(name));
    const paths = this.names.flatMap((name): readonly string[] => features[name]);
    this.#paths = Map.groupBy(paths, (path) => path.split("/")[0]!);
  }

  /** Returns a missing path that an encoded call uses. Decodes only the calls of methods that have such paths. */
  usedBy(method: string, call: Uint8Array): string | undefined {
    const paths = this.#paths.get(method);
    if (paths === undefined) return undefined;
    const [, argument = null] = decode(call) as readonly unknown[];
    return paths.find((path) => hasPath(argument, path.split("/").slice(1)));
  }
}
