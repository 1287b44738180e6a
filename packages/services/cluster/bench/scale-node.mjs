// One process of the suite `scale`. It is JavaScript and imports the built packages, because stripping types costs memory.
import { setImmediate, setTimeout } from "node:timers/promises";
import { openCluster } from "@coterie/cluster";

const patient = { timeoutMs: 3_600_000 };
const value = "x".repeat(1_000);
/** Keys arrive in no order. */
const keyOf = (i) => `keys/${(Math.imul(i, 0x9e3779b1) >>> 0).toString(16).padStart(8, "0")}`;
const inputOf = (i) => ({ customer: i, template: "welcome", to: `customer-${i}@example.com` });
let cluster;

async function inParallel(from, to, callers, act) {
  let next = from;
  const caller = async () => {
    while (next < to) await act(next++);
  };
  await Promise.all(Array.from({ length: callers }, caller));
}

/** A put to a shard on another node has an unknown outcome if the shard's leader changes. */
function put(store, i) {
  return store
    .put(keyOf(i), value, patient)
    .catch((error) => (error.mayCommit ? put(store, i) : Promise.reject(error)));
}

async function load(name, from, to) {
  if (name === "store") {
    const store = await cluster.store();
    return inParallel(from, to, 64, (i) => put(store, i));
  }
  const tasks = await cluster.tasks();
  for (let first = from; first < to; first += 200) {
    const numbers = Array.from({ length: Math.min(200, to - first) }, (_, i) => first + i);
    if (name === "schedules") {
      for (const i of numbers) tasks.every("report", `${i % 60} ${i % 24} * * 1-5`, { customer: i });
      await setImmediate();
    } else {
      const delayOf = (i) => (name === "delayed" ? { delayMs: 86_400_000 + (i % 1_000) * 60_000 } : {});
      await tasks.addAll(
        numbers.map((i) => ({ name: "mail", input: inputOf(i), ...delayOf(i) })),
        patient,
      );
    }
  }
}

async function open(name) {
  cluster = await openCluster({ log() {} });
  if (name === "store") await (await cluster.store(patient)).put("started", "yes", patient);
  else await (await cluster.tasks(patient)).add("started", null, patient);
}

/** The mixed calls, which take turns. */
let calls;

async function openAll() {
  const { defineObject } = await import("@coterie/objects");
  const { defineWorkflow, runsOf } = await import("@coterie/objects/workflows");
  cluster = await openCluster({ log() {} });
  const { store, tasks, coordination } = await cluster.services(["store", "tasks", "coordination"]);
  const objects = await cluster.objects({
    counter: defineObject({ initial: { count: 0 }, methods: { add: (object) => ++object.state.count } }),
    order: defineWorkflow({
      async run(run, { customer }) {
        await run.step("charge", () => "paid");
        return run.step("send", () => customer);
      },
    }),
  });
  await tasks.work("mail", () => "sent", { concurrency: 64 });
  const text = "x".repeat(200);
  const twice = [
    (i) => store.put(`keys/${i % 10_007}`, `${i}${text}`),
    (i) => store.get(`keys/${(7 * i) % 10_007}`),
    (i) => tasks.run("mail", { customer: i, text }),
  ];
  calls = [
    ...twice,
    ...twice,
    (i) => tasks.add("mail", { customer: i, text }),
    (i) => coordination.withLock(`locks/${i % 1_009}`, () => {}),
    (i) => objects.get("counter", `${i % 1_009}`).add(),
    async (i) => {
      await objects.get("order", `${i}`).start({ customer: i });
      await runsOf(objects).result("order", `${i}`);
    },
  ];
}

function demandCount(count, size) {
  if (count !== size) throw new Error(`There are ${count} items, not ${size}.`);
}

async function untilNodes(count) {
  while (cluster.status().groups.cluster.learners.length !== count - 1) await setTimeout(100);
}

const orders = {
  open,
  load,
  "last tenth": load,
  "catch-up": open,
  "open all": openAll,
  mix: (from, to) => inParallel(from, to, 64, (i) => calls[i % calls.length](i)),
  usage() {},
  /** Waits until neither replicas nor keys have moved for a while. */
  async settle() {
    const stateOf = () =>
      JSON.stringify([
        cluster.metrics().store_keys,
        Object.values(cluster.status().groups).map(({ voters }) => voters),
      ]);
    for (let last; last !== stateOf(); await setTimeout(20_000)) last = stateOf();
  },
  close: () => cluster.close(),
  leave: () => cluster.leave(patient),
  "sending a copy": () => untilNodes(2).then(() => untilNodes(1)),
  async listing(name, size) {
    let count = 0;
    if (name === "store") for await (const _ of (await cluster.store()).entries({ prefix: "keys/" })) count++;
    else {
      const tasks = await cluster.tasks();
      for (let after; count === 0 || after !== undefined;) {
        const page = await tasks.search({
          name: "mail",
          status: name === "delayed" ? "delayed" : "waiting",
          after,
          limit: 1_000,
        });
        count += page.tasks.length;
        after = page.next;
      }
    }
    demandCount(count, size);
  },
  async backup() {
    for await (const _ of cluster.backup(patient));
  },
  async delete(name, size) {
    if (name !== "store")
      return demandCount(await (await (await cluster.queues()).open("mail")).purge(patient), size);
    const store = await cluster.store();
    let count = 0;
    // A transaction changes at most 100,000 keys.
    for (let i = 0; i < 256; i++)
      count += await store.delete({ prefix: `keys/${i.toString(16).padStart(2, "0")}` }, patient);
    demandCount(count, size);
  },
};

const msOf = ({ user, system }) => (user + system) / 1_000;
let [turnedAt, stallMs] = [0, 0];
function onTurn() {
  const now = msOf(process.threadCpuUsage());
  [turnedAt, stallMs] = [now, Math.max(stallMs, now - turnedAt)];
}
// Nine such timers would cost more than the writes.
if (!process.env.COTERIE_FOUNDERS) setInterval(onTurn, 2);

process.on("message", async ([order, ...args]) => {
  onTurn();
  stallMs = 0;
  const [wall, processor] = [performance.now(), process.cpuUsage()];
  await orders[order](...args);
  onTurn();
  process.send({
    wallMs: performance.now() - wall,
    processorMs: msOf(process.cpuUsage(processor)),
    totalMs: msOf(process.cpuUsage()),
    keys: cluster.metrics().store_keys,
    stallMs,
    residentBytes: process.resourceUsage().maxRSS * 1_024,
  });
});
process.on("disconnect", () => process.exit());
