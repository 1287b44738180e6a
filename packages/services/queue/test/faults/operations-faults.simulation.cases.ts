// Whole operations, repeated with a fault at each of their steps.
import { deepEqual, equal, ok } from "node:assert/strict";
import { faultAtEveryStep } from "@coterie/simulation";
import { settles, sleep } from "@coterie/simulation/test/waiting";
import { allTrials, isShort } from "@coterie/test-support";
import test from "ava";
import { open } from "../support/outside.ts";
import { testOnNodes } from "../support/roles.ts";

const isStep = ({ text }) => !/ (tick|renew|barrier|upgrade)$/.test(text);
const usual = { faults: ["kill", "error", "slow", "twice"], only: isStep, slowMs: 2_500 };
const listed = async (queue) => (await queue.list()).messages.toSorted((a, b) => a.id - b.id);

testOnNodes.serial(
  "messages pass two clusters and a full queue, and arrive once, in order and complete",
  async (t) => {
    const clusters = {
      paris: { cluster: "paris", clusters: { berlin: { nodes: ["berlin"] }, tokyo: "berlin" } },
      berlin: { cluster: "berlin", clusters: { tokyo: { nodes: ["tokyo"] } } },
      tokyo: { cluster: "tokyo" },
    };
    const bodies = ["a", "b", "c"];
    const counts = await faultAtEveryStep({
      trialsMax: allTrials,
      ...usual,
      async prepare() {
        const world = await open(clusters);
        // Two messages fit, so the receiver takes only a part of a batch.
        await world.call("tokyo", ({ queues }) => queues.open("mail", { bytesMax: 700 }));
        return { world, at: "paris" };
      },
      async call({ queues, host }) {
        const mail = await queues.open("mail@tokyo");
        for (const id of bodies) await mail.put(id, { id, key: `key ${id}`, priority: 7 });
        await sleep(host, 20);
      },
      async check(_, { world }) {
        const arrived =
          (wanted) =>
          async ({ queues }) =>
            deepEqual(
              (await listed(queues.existing("mail"))).map(({ body, key, priority }) => [body, key, priority]),
              wanted.map((body) => [body, `key ${body}`, 7]),
            );
        await settles(world, "tokyo", arrived(["a", "b"]));
        // The receiver must recognize a repeated message even if the first copy has left the queue.
        await world.call("tokyo", ({ queues }) => queues.existing("mail").purge());
        await settles(world, "tokyo", arrived(["c"]), { idleMs: 6_000 });
        for (const id of ["paris", "berlin"])
          await settles(world, id, ({ queues }) => equal(queues.metrics().messages, 0));
      },
      repeats: 1,
    });
    t.true(isShort || (counts.failed > 0 && counts.unknown > 0));
  },
);

test.serial(
  "workers handle the messages of a key in order, retry them, and keep a dead letter",
  async (t) => {
    const counts = await faultAtEveryStep({
      trialsMax: allTrials,
      ...usual,
      async prepare() {
        const [handled, overlaps] = [[], []];
        let running = null;
        const work = (node) => {
          const { host, queues } = node;
          const handle = async ({ body, attempt, signal }) => {
            if (running && !running.signal.aborted && world.host(running.host.id) === running.host)
              overlaps.push(body);
            const own = { host, signal };
            running = own;
            handled.push(body);
            await sleep(host, 5);
            if (running === own) running = null;
            if (body === "bad" || (body === "flaky" && attempt === 1)) throw new Error("no disk");
          };
          node.worker = queues.existing("work").notify(handle, { concurrency: 2, onError() {} });
        };
        let isOpen = false;
        const world = await open(
          { n1: {}, n2: {}, n3: {} },
          (node) => isOpen && node.host.id !== "n1" && sleep(node.host, 1).then(() => work(node)),
        );
        await world.call("n1", ({ queues }) => queues.open("work", { attemptsMax: 3, backoffMs: 5 }));
        await world.runFor(1);
        isOpen = true;
        for (const id of ["n2", "n3"]) world.on(id, work);
        return { world, at: "n1", handled, overlaps };
      },
      async call({ queues, host }) {
        for (const id of ["first", "flaky", "bad", "last"])
          await queues.existing("work").put(id, { id, key: "k" });
        await sleep(host, 100);
      },
      // The first step of n3 may come before n2 has started its worker.
      meanwhile: ({ world }) =>
        world.on("n2", async (node) => {
          if (!node.worker) await sleep(node.host, 1);
          await node.worker.close({ timeoutMs: 1 });
        }),
      async check(_, { world, handled, overlaps }, { fault }) {
        const isDone = async ({ queues }) => {
          deepEqual(await listed(queues.existing("work")), []);
          const dead = await listed(queues.existing("work.dead"));
          deepEqual(
            dead.map(({ body, death }) => [body, death.queue]),
            [["bad", "work"]],
          );
        };
        await settles(world, "n1", isDone);
        deepEqual(overlaps, []);
        const wanted = ["first", "flaky", "flaky", "bad", "bad", "bad", "last"];
        const withoutRepeats = (all) => all.filter((body, i) => body !== all[i - 1]);
        deepEqual(withoutRepeats(handled), withoutRepeats(wanted));
        if (["error", "twice", undefined].includes(fault)) deepEqual(handled, wanted);
        else ok(handled.length <= wanted.length + 1, handled.join());
      },
      repeats: 2,
    });
    t.true(isShort || (counts.failed > 0 && counts.unknown > 0));
  },
);

test.serial(
  "a message leaves its queue only by an acknowledgement, and never returns after one",
  async (t) => {
    const counts = await faultAtEveryStep({
      trialsMax: allTrials,
      ...usual,
      async prepare() {
        const world = await open({ n1: {}, n2: {} });
        await world.call("n2", async ({ queues }) => (await queues.open("work")).putAll([1, 2, 3, 4, 5, 6]));
        return { world, at: "n1", tried: [], acknowledged: [] };
      },
      async call({ queues }, { tried, acknowledged }) {
        const work = queues.existing("work");
        await (await work.poll()).requeue();
        const message = await work.get({ timeoutMs: 1_000 });
        tried.push(message.body);
        await message.acknowledge();
        acknowledged.push(message.body);
      },
      atOnce: (_, __, trial) => trial.fault === "slow" && trial.cutPower(["n1"]),
      check: (_, { world, tried, acknowledged }) =>
        settles(world, "n2", async ({ queues }) => {
          const left = await listed(queues.existing("work"));
          deepEqual(
            left.filter(({ state, body }) => state !== "ready" || acknowledged.includes(body)),
            [],
          );
          deepEqual(new Set([...tried, ...left.map(({ body }) => body)]), new Set([1, 2, 3, 4, 5, 6]));
        }),
      repeats: 2,
    });
    t.true(isShort || (counts.failed > 0 && counts.unknown > 0));
  },
);
