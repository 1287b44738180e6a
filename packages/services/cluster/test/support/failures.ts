import { defineObject, defineWorkflow, NonRetryableError, runsOf } from "../../src/index.ts";

const declined = (Class = Error) =>
  Object.assign(new Class("declined", { cause: new RangeError("no funds") }), { code: "CARD" });

let gate = Promise.withResolvers();
const thing = defineObject({
  initial: {},
  methods: { take: () => null, wait: () => gate.promise, fail: () => Promise.reject(declined()) },
});
const order = defineWorkflow({ run: () => Promise.reject(declined(NonRetryableError)) });
const idle = defineWorkflow({ run: (run) => run.waitForEvent("never") });

export async function servicesOf(cluster) {
  const services = await cluster.services(["store", "queues", "tasks", "coordination"]);
  const objects = await cluster.objects({ thing, order, idle }, { queueMax: 2 });
  const [queue, empty] = [await services.queues.open("queue"), await services.queues.open("empty")];
  await services.tasks.configure("job", {});
  return { ...services, cluster, objects, queue, empty, files: services.coordination.files };
}

/** These take a value, and `signal` and `timeoutMs`. */
const writes = {
  "store.put": (s, wait, value = "v") => s.store.put("key", value, wait),
  "queue.put": (s, wait, value) => s.queue.put(value, wait),
  "tasks.add": (s, wait, value) => s.tasks.add("job", value, wait),
  "files.write": (s, wait, value = "v") => s.files.write("/file", value, wait),
  "an object's method": (s, wait, value) => s.objects.get("thing", "a", wait).take(value),
};

export const calls = {
  ...writes,
  "store.get": (s, wait) => s.store.get("key", wait),
  "store.txn": (s, wait) => s.store.txn({ do: [{ delete: "key" }] }, wait),
  "store.lease": (s, wait) => s.store.lease({ ttlMs: 10_000, ...wait }),
  "queues.open": (s, wait) => s.queues.open("new", wait),
  "queue.get": (s, wait) => s.empty.get(wait),
  "queue.resume": (s, wait) => s.queue.resume(wait),
  "queue.counts": (s, wait) => s.queue.counts(wait),
  "tasks.run": (s, wait) => s.tasks.run("job", null, wait),
  "tasks.addAll": (s, wait) => s.tasks.addAll([{ name: "job", input: 1 }], wait),
  "tasks.cancel": (s, wait) => s.tasks.cancel(999, wait),
  "tasks.search": (s, wait) => s.tasks.search(wait),
  "tasks.storedSchedules": (s, wait) => s.tasks.storedSchedules(wait),
  "files.read": (s, wait) => s.files.read("/file", wait),
  withLock: (s, wait) => s.coordination.withLock("lock", () => {}, wait),
  "runs.result": (s, wait) => runsOf(s.objects).result("order", "none", wait),
  "tokens.list": (s, wait) => s.cluster.tokens.list(wait),
  ready: (s, wait) => s.cluster.ready(wait),
};

const each = (table, how, expected, ...args) =>
  Object.entries(table).map(([name, call]) => [`${name} ${how}`, expected, (s) => call(s, ...args)]);
const whileLocked = (options) => (s) =>
  s.coordination.withLock("held", () => s.coordination.withLock("held", () => {}, options));
const soon = { timeoutMs: 50 };

async function full({ queues }, options) {
  const queue = await queues.open("small", { bytesMax: 2_000 });
  await queue.purge();
  await queue.put("x".repeat(1_200));
  await queue.put("x".repeat(1_200), options);
}

async function overload({ objects }) {
  gate = Promise.withResolvers();
  await Promise.all([1, 2, 3, 4, 5].map(() => objects.get("thing", "b").wait())).finally(gate.resolve);
}

async function slowMethod({ objects }) {
  gate = Promise.withResolvers();
  // A call that times out before it is sent has another `mayCommit`.
  await objects.get("thing", "c").take();
  await objects.get("thing", "c", { timeoutMs: 500 }).wait().finally(gate.resolve);
}

async function slowRun({ objects }) {
  await objects.get("idle", "a").start();
  await runsOf(objects).result("idle", "a", soon);
}

/** A title, a pattern for one of the error's classes, and the call. */
export const failures = [
  ...each(calls, "with a text as timeoutMs", /^OptionError/, { timeoutMs: "5000" }),
  ...each(calls, "with NaN as timeoutMs", /^OptionError/, { timeoutMs: Number.NaN }),
  ...each(calls, "with an aborted signal", /^URIError/, { signal: AbortSignal.abort(new URIError()) }),
  ...each(writes, "of 5 MB", /TooLarge|Limit|Option/, {}, "x".repeat(5e6)),
  ["more than a connection takes", /TooLarge/, (s) => s.queue.put(new Uint8Array(17e6))],
  ...each(writes, "of a function", /Error/, {}, () => {}),
  ["no message", /^Timeout/, (s) => s.empty.get(soon)],
  ["no worker", /^Timeout/, async (s) => s.tasks.result(await s.tasks.add("job", 1), soon)],
  ["a held lock", /^LockTimeout/, whileLocked(soon)],
  ["no worker for run", /^Timeout/, (s) => s.tasks.run("job", 1, soon)],
  ["no room in time", /^QueueFull/, (s) => full(s, soon)],
  ["a slow method", /^Timeout/, slowMethod],
  ["a slow run", /^Timeout/, slowRun],
  ["an overloaded object", /^Busy/, overload],
  ["a full queue", /^QueueFull/, (s) => full(s, { whenFull: "refuse" })],
  ["a missing queue", /^NoQueue/, (s) => s.queues.existing("none").put(1)],
  ["a missing job", /^TaskNotFound/, (s) => s.tasks.result(999)],
  ["a missing method", /^UnknownMethod|Type/, (s) => s.objects.get("thing", "a").none()],
  ["a missing lease", /^LeaseLost/, (s) => s.store.put("key", "v", { lease: { id: 999 } })],
  ["a missing member", /^ClusterMember/, (s) => s.cluster.transferLeadership({ to: "none" })],
  ["a future revision", /^FutureRevision/, (s) => s.store.get("key", { revision: 1e9 })],
  ["a conflict", /^Conflict/, (s) => s.files.write("/file", "v", { ifRevision: 999 })],
  ["a wrong consistency", /^Option/, (s) => s.store.get("key", { consistency: "eventual" })],
  ["a wrong priority", /^Option/, (s) => s.tasks.add("job", 1, { priority: "high" })],
  ["a wrong scope", /^Option/, (s) => s.cluster.tokens.create({ scopes: ["none"] })],
  ["a method that throws", /^MethodError/, (s) => s.objects.get("thing", "a").fail()],
  [
    "a handler that throws",
    /^TaskFailed/,
    async ({ tasks }) => {
      await tasks.work("charge", () => Promise.reject(declined()));
      await tasks.run("charge", null, { attemptsMax: 1 });
    },
  ],
  [
    "a workflow that throws",
    /^WorkflowFailed/,
    async ({ objects }) => {
      await objects.get("order", "a").start(null);
      await runsOf(objects).result("order", "a");
    },
  ],
];

export const failuresAfterClose = each(calls, "after close", /^Stopped/, {});
