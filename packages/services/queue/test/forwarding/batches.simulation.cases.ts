// Amounts at and beyond each limit of a batch or a page, through whole nodes.
import { equal, ok } from "node:assert/strict";
import { sleep } from "@coterie/simulation/test/waiting";
import test from "ava";
import { Clusters } from "../../src/node/forwarding/clusters.ts";
import { open } from "../support/outside.ts";
import { nodeOf } from "../support/role-world.ts";
import { testOnNodes } from "../support/roles.ts";

const route = {
  paris: {
    cluster: "paris",
    clusters: { berlin: { nodes: ["down", "berlin"].map(nodeOf) }, tokyo: "berlin" },
  },
  berlin: { cluster: "berlin" },
  down: { cluster: "berlin" },
};

async function listAll(queue, options = {}) {
  const all = [];
  for (let after = ""; after !== undefined;) {
    const page = await queue.list({ limit: 1_000, ...options, after });
    all.push(...page.messages);
    after = page.next;
  }
  return all;
}

async function forwarded(world, from = "paris") {
  equal(await world.until(() => world.node(nodeOf(from)).queues.metrics().messages === 0, 20_000), true);
}

const byId = (messages) => messages.toSorted((a, b) => a.id - b.id);

for (const [title, lengths] of Object.entries({
  "larger than a batch": [300_000, 1, 1, 300_000, 300_000, 1],
  "about half a batch": [130_760, 130_770, 130_780, 130_790, 1],
  "more than a batch holds": Array(1_001).fill(1),
}))
  test.serial(`messages that are ${title} reach the next cluster through its running node`, async (t) => {
    const world = await open(route);
    world.crash(nodeOf("down"));
    const bodies = lengths.map((length, i) => `${i}`.padEnd(length));
    await world.call("paris", async ({ queues }) => (await queues.open("mail@berlin")).putAll(bodies));
    await forwarded(world);
    const arrived = await world.call("berlin", ({ queues }) => listAll(queues.existing("mail")));
    t.true(arrived.map(({ body }) => body).join() === bodies.join());
  });

test.serial(
  "equal messages of two clusters, and of a queue that was created again, all arrive",
  async (t) => {
    const world = await open({ ...route, rome: { ...route.paris, cluster: "rome" } });
    world.crash(nodeOf("down"));
    for (const [i, from] of ["paris", "rome", "paris", "rome"].entries()) {
      await world.call(from, async ({ queues }) => (await queues.open("mail@berlin")).put("order"));
      await forwarded(world, from);
      await world.call(from, ({ queues }) => queues.existing("mail@berlin").remove());
      t.is((await world.call("berlin", ({ queues }) => listAll(queues.existing("mail")))).length, i + 1);
    }
  },
);

test.serial(
  "delays and expiries count while the next cluster is down, and subjects and deaths arrive",
  async (t) => {
    const world = await open(route);
    for (const id of ["down", "berlin"]) world.crash(nodeOf(id));
    const since = world.now;
    await world.call("paris", async ({ queues }) => {
      const mail = await queues.open("mail@berlin", { subjects: ["news"] });
      await mail.put("later", { delayMs: 60_000 });
      await mail.put("due", { delayMs: 1_000 });
      await mail.put("expires", { ttlMs: 40_000 });
      await queues.publish("news", "published");
      const work = await queues.open("work", { attemptsMax: 1, deadLetters: "mail@berlin" });
      await work.put("dead");
      await (await work.get()).reject({ reason: "bad" });
    });
    await world.runFor(10_000);
    world.start(nodeOf("berlin"));
    await forwarded(world);
    const listed = async () =>
      byId(await world.call("berlin", ({ queues }) => listAll(queues.existing("mail"))));
    const arrived = await listed();
    t.like(arrived, [
      { body: "later", state: "delayed" },
      { body: "due", state: "ready" },
      { body: "expires", state: "ready" },
      { body: "published", subject: "news" },
      { body: "dead", death: { queue: "work", reason: "bad" } },
    ]);
    t.is(Math.round((world.now + arrived[0].dueInMs - since) / 1_000), 60);
    const counts = [];
    for (const at of [39_000, 41_000]) {
      await world.runFor(since + at - world.now);
      counts.push((await listed()).length);
    }
    t.deepEqual(counts, [5, 4]);
  },
);

testOnNodes.serial(
  "a cluster warns once of each queue that the next one refuses, and keeps its messages",
  async (t) => {
    const warnings = [];
    const world = await open(route, ({ host }) =>
      Object.assign(host, { warn: (text) => warnings.push(text) }),
    );
    await world.call("berlin", async ({ queues }) => (await queues.open("full", { bytesMax: 400 })).put(0));
    await world.call("paris", async ({ queues }) => {
      for (const name of ["mail@tokyo", "full@berlin", "mail@berlin", "mail@paris"])
        await (await queues.open(name)).put(name);
    });
    await world.runFor(20_000);
    t.is(warnings.length, 2);
    t.regex(warnings.toSorted().join(), /full@berlin.*no room.*mail@tokyo.*does not know the cluster tokyo/);
    await world.call("berlin", ({ queues }) => queues.existing("full").purge());
    // The pause between attempts has a limit.
    await world.runFor(5_100);
    const bodies = (id, name) =>
      world.call(id, async ({ queues }) =>
        (await listAll(queues.existing(name))).map(({ body }) => body).join(),
      );
    for (const [id, name, body] of [
      ["berlin", "full", "full@berlin"],
      ["berlin", "mail", "mail@berlin"],
      ["paris", "mail", "mail@paris"],
      ["paris", "mail@tokyo", "mail@tokyo"],
    ])
      t.is(await bodies(id, name), body);
  },
);

testOnNodes.serial(
  "a cluster takes no invalid messages, and none while their dead letters have no room",
  async (t) => {
    const world = await open({ paris: {}, berlin: { cluster: "berlin" } });
    const clusters = { berlin: { nodes: ["berlin"] } };
    const sender = await world.call(
      "paris",
      ({ host }) => new Clusters(host, {}, { cluster: null, clusters }),
    );
    const valid = { number: 1, hops: 0, put: { body: Uint8Array.of(0) } };
    const send = (changes) =>
      world.call("paris", () =>
        sender
          .forward("berlin", { queue: "mail@berlin", origin: "paris", messages: [valid], ...changes })
          .catch(({ remoteMessage }) => remoteMessage),
      );
    for (const messages of [
      {},
      Array(1_001).fill(valid),
      ...[{ number: "1" }, { hops: null }, { put: { body: "" } }].map((part) => [
        valid,
        { ...valid, ...part },
      ]),
    ])
      t.regex(await send({ messages }), /no valid messages/);
    t.regex(await send({ origin: 5 }), /name must be/);
    t.is(await send(), 1);
    await world.call("berlin", ({ queues }) => queues.open("mail.dead"));
    world.node("berlin").machine.state.queues.get("mail.dead").bytes = 2 ** 28;
    t.regex(await send({ messages: [{ ...valid, number: 2 }] }), /dead-letter queue of mail/);
  },
);

test.serial("pages of any size list the same messages, whatever their keys and priorities", async (t) => {
  const world = await open({ n1: {} });
  const { whole, paged } = await world.call("n1", async ({ queues }) => {
    const queue = await queues.open("work");
    for (const key of [undefined, "a:1:b", "line\nbreak"])
      for (const priority of [-(2 ** 40), -1, 0, 7])
        for (const delayMs of [0, 50_000]) await queue.put(1, { key, priority, delayMs });
    for (let i = 0; i < 2; i++) await queue.get();
    const ids = async (limit) => (await listAll(queue, { limit })).map(({ id }) => id);
    return { whole: await ids(1_000), paged: [await ids(1), await ids(5), await ids(24)] };
  });
  t.is(new Set(whole).size, 24);
  t.deepEqual(paged, [whole, whole, whole]);
});

test.serial("hundreds of holders that exceed their time are all told", async (t) => {
  const world = await open({ n1: {} });
  const signals = [];
  await world.call("n1", async ({ queues, host }) => {
    const queue = await queues.open("work", { holdMsMax: 500, attemptsMax: 1 });
    Object.assign(host, { warn() {} });
    await queue.putAll(Array(320).fill(0));
    queue.notify(({ signal }) => signals.push(signal) && sleep(host, 5_000), { concurrency: 320 });
  });
  await world.runFor(400);
  t.is(signals.filter(({ aborted }) => !aborted).length, 320);
  await world.runFor(200);
  t.is(signals.filter(({ aborted }) => aborted).length, 320);
});

test.serial("the delay of each kind of put counts while the put waits for room", async (t) => {
  const world = await open({ n1: {} });
  const due = await world.call("n1", async ({ queues, host }) => {
    const queue = await queues.open("work", { bytesMax: 1_300, subjects: ["news"] });
    await queue.put("x".repeat(900));
    const [delayMs, timeoutMs] = [10_000, 5_000];
    const puts = Promise.all([
      queue.put("put", { delayMs, timeoutMs }),
      queues.publish("news", "publish", { delayMs, timeoutMs }),
      queues.putFlow({ queue: "work", body: "flow", delayMs }, { timeoutMs }),
      queue.put("at", { at: new Date(host.clock.wall() + delayMs), timeoutMs }),
    ]);
    await sleep(host, 3_000);
    await queue.purge();
    await puts;
    return (await listAll(queue)).map(({ body, dueInMs }) => [body, Math.round(dueInMs / 1_000)]);
  });
  t.deepEqual(Object.fromEntries(due), { put: 7, publish: 7, flow: 7, at: 7 });
});

test.serial(
  "calls that open one queue at once all get their options, even if the first gives up",
  async (t) => {
    const world = await open({ n1: {} });
    const options = await world.call("n1", async ({ queues }) => {
      const stop = new AbortController();
      const calls = [{ signal: stop.signal }, { attemptsMax: 7 }, {}, { backoffMs: 9, timeoutMs: 1_000 }];
      const all = Promise.allSettled(calls.map((given) => queues.open("work", given)));
      stop.abort();
      ok((await all).slice(1).every(({ status }) => status === "fulfilled"));
      return queues.existing("work").options();
    });
    t.like(options, { attemptsMax: 7, backoffMs: 9 });
  },
);
