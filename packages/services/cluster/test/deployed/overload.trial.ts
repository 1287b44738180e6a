import { burst, callersOf, linkOf, slowHost } from "@coterie/consensus-suites/test/loaded-group";
import { createMembership } from "@coterie/gossip";
import { sleep } from "@coterie/host";
import { defineWorkflow } from "@coterie/objects/workflows";
import { answerSafely } from "@coterie/service-kit/internal/http-api";
import { simulatedDialer } from "@coterie/service-kit/internal/testing";
import { calmNetwork, World } from "@coterie/simulation";
import { Replica } from "@coterie/state-machine";
import test from "ava";
import { linkTo, serveClients } from "../../simulation/deployed/connections.ts";
import { clients } from "../../simulation/deployed/settings.ts";
import { openClient } from "../../src/client/connect.ts";
import { defineObject } from "../../src/index.ts";
import { startCluster } from "../../src/node/start-cluster.ts";
import { founders, together } from "../support/nodes.ts";

const value = "x".repeat(10_000);
/** Each limit allows this many values a second. */
const capacity = 25;
const limits = { link: { mbit: 2 }, disk: { diskBytesPerMs: 250 }, CPU: { applyMs: 40 } };
const definitions = {
  note: defineObject({
    initial: { text: "" },
    methods: { set: ({ state }, text) => void Object.assign(state, { text }) },
  }),
};

let count = 0;
const writes = {
  store: ({ store }) => store.put("key", value),
  queue: ({ filled }) => filled.put(value, { timeoutMs: 10_000 }),
  files: ({ coordination }) => coordination.files.write("/file", value),
  objects: ({ objects }) => objects.call("note", `${count++}`, "set", [value], { timeoutMs: 10_000 }),
};

let clientLink = null;

async function open(host, current) {
  if (host.id === "client") {
    const parts = { host, dialer: simulatedDialer(host), random: host.random };
    clientLink = linkTo(() => founders, clients.admin.token, parts);
    return openClient(clientLink, {});
  }
  let node = null;
  serveClients(host, () => node?.gateway);
  const membership = createMembership(host, { seeds: together.seeds });
  node = await startCluster(slowHost(host, current), membership, {
    founders,
    gateway: { tokens: [clients.admin] },
  });
  return node;
}

/** Each large command takes a turn of the event loop. */
function slowDownApply(t) {
  const { step } = Replica.prototype;
  const begun = new WeakSet();
  Replica.prototype.step = function (data, at) {
    if (data.length < value.length || begun.delete(this)) return step.call(this, data, at);
    begun.add(this);
  };
  t.teardown(() => Object.assign(Replica.prototype, { step }));
}

for (const [limit, service, id] of [
  ["link", "store", "a"],
  ["disk", "store", "b"],
  ["CPU", "store", "client"],
  ["link", "queue", "client"],
  ["disk", "queue", "a"],
  ["CPU", "files", "c"],
  ["disk", "objects", "a"],
])
  test.serial(`locks, leases and jobs survive a burst: ${limit}, ${service}, ${id}`, async (t) => {
    const current = limit === "disk" ? { diskBytesPerMs: Infinity } : {};
    const world = new World({
      seed: 1,
      nodes: [...founders, "client"],
      start: (host) => open(host, current),
    });
    const attempts = [];
    const app = await world.call(id, async (cluster) => {
      const [store, queues, coordination] = await Promise.all([
        cluster.store(),
        cluster.queues(),
        cluster.coordination(),
      ]);
      const [jobs, filled] = await Promise.all([queues.open("jobs"), queues.open("filled")]);
      const lock = await new Promise((resolve) =>
        coordination.withLock("lock", (held) => new Promise(() => resolve(held))),
      );
      for (const ms of [8_000, 20_000]) await jobs.put(ms);
      const work = async ({ body, attempt }) => {
        attempts.push(attempt);
        await sleep(cluster.host.clock, body);
      };
      jobs.notify(work, { prefetch: 2 });
      const objects = service === "objects" && (await cluster.objects(definitions));
      return {
        store,
        coordination,
        jobs,
        filled,
        objects,
        lock,
        lease: await store.lease({ ttlMs: 10_000 }),
      };
    });
    Object.assign(current, limits[limit]);
    if (limit === "CPU") slowDownApply(t);
    world.network.remodel(founders, { ...calmNetwork, ...linkOf(current) });
    const renew = () => app.coordination.withLock(`lock ${count++}`, () => true);
    const seen = await burst({ ...callersOf(world), renew }, [id], capacity, () =>
      writes[service](app).then(() => true),
    );
    t.log(JSON.stringify(seen));
    t.deepEqual([app.lock.signal.aborted, app.lease.lost.aborted, attempts], [false, false, [1, 1]]);
    t.true(seen.used >= 0.8 && seen.afterMs < 1_000 && seen.errors.BusyError > 0);
  });

/** Opens a service on one node, and then limits the links between the voters. */
async function narrowed(id, mbit, openService, rttMs = 10) {
  const nodes = [...new Set([...founders, id])];
  const world = new World({ seed: 1, nodes, start: (host) => open(host, {}) });
  const service = await world.call(id, openService);
  world.network.remodel(founders, { ...calmNetwork, ...linkOf({ mbit, rttMs }) });
  return { service, ...callersOf(world) };
}

const all = (length, act) => Promise.all(Array.from({ length }, (_, i) => act(i)));

test.serial("50,000 puts at once are not refused if they can end in time", async (t) => {
  const { world, service: store } = await narrowed("a", 5, (cluster) => cluster.store());
  // A new store first gets the version for batches.
  await world.runFor(1_000);
  const since = world.now;
  await world.call("a", () => all(50_000, (i) => store.put(`${i}`, "x".repeat(85))));
  t.true(world.now - since > 7_000, "the puts have needed most of their time");
});

test.serial("puts of a queue wait beyond the default timeout, unless they have their own", async (t) => {
  const openQueue = async (cluster) => (await cluster.queues()).open("jobs");
  const { world, begin, service: queue } = await narrowed("a", 10, openQueue);
  const patient = begin("a", () => all(1_800, () => queue.put(value)));
  await world.runFor(6_000);
  const hurried = begin("a", () => queue.put("x", { timeoutMs: 2_000 }));
  await world.until(() => patient.ms, 60_000);
  t.is(patient.error, undefined);
  t.like(hurried.error, { name: "BusyError", mayCommit: false });
  t.true(patient.ms > 10_000 && hurried.ms < 2_010);
});

for (const id of ["a", "client", "d"])
  test.serial(`puts without a timeout wait for as long as earlier ones succeed: ${id}`, async (t) => {
    const { world, begin, service } = await narrowed(id, 2, async (cluster) =>
      (await cluster.queues()).open("jobs"),
    );
    const calls = Array.from({ length: 1_000 }, () => begin(id, () => service.put(value)));
    await world.runFor(30_000);
    t.is(
      calls.find(({ error }) => error),
      undefined,
    );
    t.true(calls.filter(({ value }) => value).length > 600);
    for (const other of ["b", "c"]) world.crash(other);
    await world.runFor(11_000);
    t.true(calls.every(({ value, error }) => value || error?.name === "TimeoutError"));
  });

for (const id of ["client", "d"])
  test.serial(`a quiet caller takes turns with an import on its node: ${id}`, async (t) => {
    const { begin, steadily, world, service } = await narrowed(id, 8, (cluster) => cluster.store());
    for (const voter of id === "client" ? [clientLink.node] : founders)
      begin(voter, (node) => node.store().then((store) => all(300, () => store.put("key", value))));
    const calls = await steadily([id], 5, 5_000, () => service.put("quiet", "1", { timeoutMs: 3_000 }));
    await world.runFor(3_000);
    t.true(calls.every(({ value }) => value));
  });

for (const [id, name] of [
  ["a", "store"],
  ["client", "queue"],
  ["d", "store"],
])
  test.serial(`a signal that times out fails no call with another signal: ${id}, ${name}`, async (t) => {
    const { service, world, begin } = await narrowed(id, 2, async (cluster) =>
      name === "store" ? cluster.store() : (await cluster.queues()).open("jobs"),
    );
    const put = (body, { signal }) =>
      name === "store" ? service.put("key", body, { signal }) : service.put(body, { signal });
    const pages = [];
    for (let i = 0; i < 15; i++) {
      pages.push(begin(id, () => all(12, () => put(value, new AbortController()))));
      begin(id, ({ host }) => {
        const limit = new AbortController();
        sleep(host.clock, 1_000).then(() => limit.abort(new DOMException("Too late.", "TimeoutError")));
        return put("beat", limit);
      });
      await world.runFor(210);
    }
    await world.runFor(10_000);
    t.deepEqual(
      pages.filter((page) => !page.value),
      [],
    );
  });

// The client's window holds 14 s of the larger values, and 4 s of the smaller ones.
for (const bytes of [10_000, 3_000])
  test.serial(`a follower's client fills the link with ${bytes} bytes a call, and recovers`, async (t) => {
    const { service: store, ...group } = await narrowed("client", 3, (cluster) => cluster.store(), 40);
    const to = founders.find((id) => id !== clientLink.node);
    await group.world.call(to, (node) => node.transferLeadership({ to }));
    // The links forget their earlier round trips.
    await group.world.runFor(10_000);
    const write = () => store.put("key", value.slice(0, bytes));
    const seen = await burst(
      { ...group, renew: async () => true },
      ["client"],
      375_000 / bytes,
      write,
      20_000,
    );
    t.log(JSON.stringify(seen));
    t.true(seen.used >= 0.8 && seen.afterMs < 1.5 * seen.beforeMs);
  });

test.serial("a node without a vote gets refusals, which HTTP answers with 503, and recovers", async (t) => {
  const { service: store, ...group } = await narrowed("d", 2, (cluster) => cluster.store());
  let refusal = null;
  const seen = await burst({ ...group, renew: async () => true }, ["d"], capacity, () =>
    store.put("key", value).catch((error) => {
      refusal = error;
      throw error;
    }),
  );
  t.false(group.world.node("a").status().groups.store.voters.includes("d"));
  t.true(seen.used >= 0.8 && seen.afterMs < 1_000 && seen.errors.BusyError > 0, JSON.stringify(seen));
  t.like(refusal, { name: "BusyError", mayCommit: false });
  const answer = await answerSafely("PUT", Promise.reject(refusal));
  t.like(answer, { status: 503, headers: { "retry-after": "1" } });
});

test.serial("the steps of a workflow run once while the store refuses writes", async (t) => {
  const steps = [];
  const { service, ...group } = await narrowed("a", 2, async (cluster) => {
    const step = (i) => sleep(cluster.host.clock, 500).then(() => steps.push(i));
    const flow = defineWorkflow({
      async run(run) {
        for (let i = 0; i < 8; i++) await run.step(`step ${i}`, () => step(i));
      },
    });
    await (await cluster.objects({ flow })).get("flow", "1").start();
    return cluster.store();
  });
  let refusedCommits = 0;
  // The workflow writes through the node's own handle of the store, which has the same class.
  const prototype = Object.getPrototypeOf(service);
  const { txn } = prototype;
  t.teardown(() => Object.assign(prototype, { txn }));
  prototype.txn = function (...given) {
    return txn.apply(this, given).catch((error) => {
      if (error.name === "BusyError" && this !== service) refusedCommits++;
      throw error;
    });
  };
  await group.steadily(["a"], 5 * capacity, 20_000, () => service.put("key", value));
  await group.world.runFor(5_000);
  t.deepEqual(steps, [0, 1, 2, 3, 4, 5, 6, 7]);
  t.true(refusedCommits > 0);
});
