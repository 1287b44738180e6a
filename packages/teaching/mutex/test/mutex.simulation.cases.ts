import { withHost } from "@coterie/host";
import { NodeHealth } from "@coterie/node-kit";
import { simulate, World } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import test from "ava";
import { suite as mutex } from "../simulation/mutex.suite.ts";
import { suite as healthy } from "../simulation/mutex-healthy.suite.ts";
import { suite as restarts } from "../simulation/mutex-restarts.suite.ts";
import { suite as tokenRing } from "../simulation/token-ring.suite.ts";
import { createMutex, type Held, type Mutex, type MutexOptions } from "../src/index.ts";

const algorithms = ["ricart-agrawala", "maekawa", "token-ring"] as const;

const world = (algorithm: NonNullable<MutexOptions["algorithm"]>, nodes = 4) =>
  new World<Mutex>({ seed: 1, nodes, start: (host, ids) => createMutex(host, { nodes: ids, algorithm }) });

/** Acquires the lock on a node and keeps it. */
async function take(w: World<Mutex>, id: string): Promise<Held> {
  let held: Held | undefined;
  await w.until(() => w.node(id) !== undefined, 1_000);
  w.on(
    id,
    (node) =>
      void node.acquire({ timeoutMs: 19_000 }).then(
        (lock) => (held = lock),
        () => {},
      ),
  );
  if (!(await w.until(() => held !== undefined, 20_000))) throw new Error(`${id} did not get the lock`);
  return held!;
}

for (const algorithm of algorithms) {
  test(`${algorithm}: one holder at a time, and each node gets its turn`, async (t) => {
    const w = world(algorithm);
    await w.runFor(7_000);
    const order: string[] = [];
    for (const id of w.ids)
      for (const turn of [1, 2])
        w.on(id, async (node) => {
          using _ = await node.acquire();
          order.push(`${id} in`);
          await new Promise<void>((resolve) => w.at(w.now + 10, () => w.on(id, () => resolve())));
          order.push(`${id} out ${turn}`);
        });
    t.true(await w.until(() => order.length === 16, 60_000));
    for (let i = 0; i < 16; i += 2) t.is(order[i]!.slice(0, 2), order[i + 1]!.slice(0, 2));
    t.deepEqual(w.failures, []);
  });
}

for (const { name, ...suite } of [mutex, tokenRing, restarts])
  test(`${name}: one holder at a time in worlds with faults`, async (t) => {
    for (let seed = 1; seed <= depth(6); seed++) {
      const report = await simulate({ ...suite, name, seed, twice: seed === 1 });
      t.true(report.ok, report.story);
    }
  });

for (const algorithm of algorithms)
  test(`${algorithm}: nine healthy nodes never stand still, even if a round takes longer than lostAfterMs`, async (t) => {
    const settings = { algorithm: [algorithm], lostAfterMs: [1_000] };
    for (let seed = 1; seed <= 3; seed++) {
      const report = await simulate({ ...healthy, nodes: 9, settings, seed });
      t.true(report.ok, report.story);
    }
  });

test("token ring: two nodes that propose the first token at the same time do not wait for each other", async (t) => {
  const report = await simulate({ ...tokenRing, seed: 2_251 });
  t.true(report.ok, report.story);
});

test("while a node is down, Ricart and Agrawala stop all nodes, and Maekawa those that ask it", async (t) => {
  for (const algorithm of ["ricart-agrawala", "maekawa"] as const) {
    const w = world(algorithm, 9);
    await w.runFor(1_000);
    w.crash("n9");
    await t.throwsAsync(take(w, "n3"), { message: /did not get/ });
    if (algorithm === "maekawa") await t.notThrowsAsync(take(w, "n1"));
    else await t.throwsAsync(take(w, "n1"));
  }
});

test("a majority replaces the token of a failed node, a single node does not", async (t) => {
  const w = world("token-ring", 3);
  await take(w, "n2");
  w.crash("n2");
  (await take(w, "n3"))[Symbol.dispose]();
  w.crash("n1");
  await t.throwsAsync(take(w, "n3"), { message: /did not get/ });
  w.start("n1");
  w.start("n2");
  await t.notThrowsAsync(take(w, "n2"));
});

test("token ring: a disconnected holder is not the only one, and learns of it when it is reconnected", async (t) => {
  const w = world("token-ring", 3);
  const first = await take(w, "n1");
  const heal = w.partition(["n1"], ["n2", "n3"]);
  const second = await take(w, "n2");
  t.false(first.signal.aborted);
  t.false(second.signal.aborted);
  heal();
  w.on("n2", () => second[Symbol.dispose]());
  t.true(await w.until(() => first.signal.aborted, 60_000));
  t.is(first.signal.reason.code, "MUTEX_EXPELLED");
});

test("token-ring: a running node writes its damaged generation again", async (t) => {
  const said: string[] = [];
  const w = new World<Mutex>({
    seed: 1,
    nodes: 2,
    start(host, nodes) {
      const warn = (text: string): void => void said.push(text);
      const health = new NodeHealth({ clock: host.clock, warn, intervalMs: 100 });
      return createMutex(withHost(host, { health }), { nodes, name: "m", algorithm: "token-ring" });
    },
  });
  await take(w, "n1");
  w.platter("n1").remove("mutex/m");
  await w.runFor(500);
  t.regex(said[0]!, /mutex\/m is corrupt: it is missing/);
  t.truthy(w.platter("n1").find("mutex/m"));
  w.on("n1", (node) => void node[Symbol.asyncDispose]());
  await w.runFor(10);
  w.platter("n1").remove("mutex/m");
  await w.runFor(500);
  t.falsy(w.platter("n1").find("mutex/m"), "a closed lock writes nothing");
});

for (const algorithm of algorithms) {
  for (const disk of ["their disks", "new disks"])
    test(`${algorithm}: a holder stays the only one if all others restart with ${disk}`, async (t) => {
      const w = world(algorithm, 3);
      const others = ["n2", "n3"];
      // Their epochs are then higher than those of a new disk.
      for (const id of others) {
        await w.runFor(300);
        w.crash(id);
        w.start(id);
      }
      const held = await take(w, "n1");
      for (const id of others) w.crash(id);
      if (disk === "new disks") for (const id of others) w.wipe(id);
      for (const id of others) w.start(id);
      let hasEntered = false;
      await w.runFor(50);
      w.on("n2", (node) => void node.acquire().then(() => (hasEntered = true)));
      await w.runFor(8_000);
      t.deepEqual([hasEntered, held.signal.aborted], [false, false]);
      w.on("n1", () => held[Symbol.dispose]());
      t.true(await w.until(() => hasEntered, 15_000));
    });

  test(`${algorithm}: nodes with different lists refuse the lock, until the lists agree`, async (t) => {
    let lists = { n3: ["n2", "n3"] };
    const w = new World<Mutex>({
      seed: 1,
      nodes: 3,
      start: (host, ids) => createMutex(host, { nodes: lists[host.id] ?? ids, algorithm }),
    });
    for (const id of w.ids)
      await t.throwsAsync(
        w.call(id, (node) => node.acquire()),
        { name: "OptionError", message: /other nodes .* on n[23]/ },
      );
    lists = { n3: ["n3", "n1", "n2"] };
    w.crash("n3");
    w.start("n3");
    await w.runFor(500);
    await t.notThrowsAsync(take(w, "n1"));
  });
}

test("token ring: nodes that all start, or all restart, do not wait for lostAfterMs", async (t) => {
  const w = world("token-ring", 3);
  for (const _ of [1, 2]) {
    const since = w.now;
    await take(w, "n3");
    t.true(w.now - since < 1_000);
    for (const id of w.ids) w.crash(id);
    for (const id of w.ids) w.start(id);
  }
});
