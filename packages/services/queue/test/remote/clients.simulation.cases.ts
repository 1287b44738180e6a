import { calmRaft } from "@coterie/raft/test/calm-raft";
import { Access } from "@coterie/service-kit/internal/gateway";
import { AccessDeniedError, RemoteLog } from "@coterie/service-kit/internal/remote";
import { simulatedLink } from "@coterie/service-kit/internal/testing";
import { World } from "@coterie/simulation";
import test from "ava";
import { serve } from "../../simulation/clients.ts";
import { limits } from "../../src/core/limits.ts";
import { createQueues } from "../../src/index.ts";
import { queueTable } from "../../src/options.ts";
import { remoteQueues } from "../../src/remote.ts";
import { lowerLimits } from "../support/lagging-nodes.ts";

/** Gateways `g1` and so on, and the clients `a` and `b`. `scopes` limits `b`. */
async function open(seed, { gateways = 1, scopes = "all", guard } = {}) {
  const voters = Array.from({ length: gateways }, (_, i) => `g${i + 1}`);
  const revocation = new AbortController();
  const accessOf = (id) => new Access(id, id === "b" ? scopes : "all", revocation.signal);
  const world = new World({
    seed,
    nodes: [...voters, "a", "b"],
    async start(host) {
      if (voters.includes(host.id)) {
        const queues = await createQueues(host, { log: calmRaft, voters });
        return { host, queues, gateway: serve(host, queues, { accessOf, guard }) };
      }
      const { link, cut } = simulatedLink(host, voters);
      return { host, link, cut, queues: remoteQueues(host, link) };
    },
  });
  await world.until(() => world.ids.every((id) => world.node(id) !== undefined), 10_000);
  const ask = (id, act) => world.call(id, async (node) => act(node.queues, node), 60_000);
  const start = (id, act) => world.on(id, (node) => void act(node.queues, node));
  const codeOf = (id, act) =>
    ask(id, act).then(
      () => "none",
      ({ code }) => code,
    );
  const calls = (id) => world.node(id).link.metrics().calls_total;
  return { world, ask, start, codeOf, calls, revocation, state: world.node("g1").queues.machine.state };
}

const denied = "COTERIE_ACCESS_DENIED";

test("a running job, a waiting consumer and puts on their way survive the loss of the gateway, and nothing happens twice [slow]", async (t) => {
  const { world, ask, start } = await open("failover", { gateways: 3 });
  const [begun, numbers] = [[], []];
  const running = await ask("a", async (queues) => {
    const queue = await queues.open("q");
    await queue.put("long");
    const message = await queue.get();
    queue.notify(({ body }) => void begun.push(body), { concurrency: 3 });
    return message;
  });
  const { link } = world.node("a");
  const lost = link.node;
  const bodies = Array.from({ length: 20 }, (_, i) => i);
  start("a", (queues) => bodies.map(async (body) => numbers.push(await queues.existing("q").put(body))));
  t.true(await world.until(() => world.node(lost).queues.machine.state.lastId > 1, 1_000));
  world.crash(lost);
  t.is(numbers.length, 0, "a put has taken effect, but the client does not know");
  await world.runFor(15_000);
  t.not(link.node, lost);
  t.false(running.signal.aborted);
  await ask("a", () => running.acknowledge());
  t.deepEqual(begun, bodies);
  t.like(await ask("b", (queues) => queues.existing("q").counts()), { put: 21, acknowledged: 21 });
});

test("deliveries that wait for a client keep their order, and come once, however often it connects again", async (t) => {
  const { world, ask, start } = await open("order");
  const begun: number[] = [];
  await ask("a", async (queues) => {
    const queue = await queues.open("q");
    await queue.pause();
    for (const priority of [1, 3, 2, 0]) await queue.put(priority, { priority });
    queue.notify(({ body }) => new Promise(() => begun.push(body)), { concurrency: 9 });
  });
  await world.runFor(200);
  const heal = world.partition(["a"], ["g1", "b"]);
  start("a", (_, { cut }) => cut());
  await ask("g1", (queues) => queues.existing("q").resume());
  await world.runFor(200);
  t.deepEqual(begun, []);
  heal();
  for (let round = 0; round < 3; round++) {
    await world.runFor(3_500);
    t.deepEqual(begun, [3, 2, 1, 0]);
    start("a", (_, { cut }) => cut());
  }
});

test("a client learns of a time limit that has passed while it had no gateway", async (t) => {
  const { world, ask, start } = await open("overdue");
  const [late, timely] = await ask("a", async (queues) => {
    const all = [await queues.open("q", { holdMsMax: 1_000 }), await queues.open("r", { holdMsMax: 60_000 })];
    for (const queue of all) await queue.put("x");
    return [await all[0].get(), await all[1].get()];
  });
  const heal = world.partition(["a"], ["g1", "b"]);
  start("a", (_, { cut }) => cut());
  await world.runFor(1_500);
  t.false(late.signal.aborted);
  heal();
  await world.runFor(3_500);
  t.regex(late.signal.reason.message, /holdMsMax/);
  t.false(timely.signal.aborted);
});

test("a client has a session only while it consumes, and makes no calls for the messages of others", async (t) => {
  const { world, ask, calls, state } = await open("idle");
  await ask("a", async (queues) => {
    for (let i = 0; i < 3; i++) await (await queues.open(i === 0 ? "other" : "q")).put(i);
  });
  t.is(calls("a"), 8, "a session of the log, a look-up and a command for each queue, and the puts");
  t.is(state.sessions.size, 0);
  const worker = await ask("b", async (queues) => (await queues.open("none")).notify(() => {}));
  await world.runFor(200);
  const before = calls("b");
  await ask("a", async (queues) => {
    for (let i = 0; i < 20; i++) await (await queues.existing("q").get()).requeue();
  });
  t.true(calls("b") <= before + 1, "at most a renewal");
  await ask("b", () => worker.close());
  await world.runFor(7_000);
  t.is(state.sessions.size, 0);
  const idle = [calls("a"), calls("b")];
  await world.runFor(30_000);
  t.deepEqual([calls("a"), calls("b")], idle);
  t.is(world.node("b").link.metrics().calls_open, 0);
  t.is(await ask("b", async (queues) => (await queues.existing("q").get()).body), 1);
});

test.serial("clients leave the last sessions to the nodes", async (t) => {
  lowerLimits(t, { sessionsMax: 2 });
  const { ask, codeOf } = await open("limit");
  await ask("a", async (queues) => (await queues.open("q")).poll());
  const poll = (queues) => queues.existing("q").poll();
  t.deepEqual([await codeOf("b", poll), await codeOf("g1", poll)], ["QUEUE_GROUP_LIMIT", "none"]);
});

test("a client cannot make its gateway copy a whole queue", async (t) => {
  const { ask, codeOf, state } = await open("peek");
  await ask("a", async (queues) => (await queues.open("q")).putAll(["x", "y"]));
  const large = state.messages.get(2);
  state.change(large, { ...large, body: "y".repeat(2 ** 24) });
  const peek = (limit) => codeOf("a", (queues) => queues.existing("q").peek({ limit }));
  t.deepEqual([await peek(1), await peek(2)], ["none", "COTERIE_OPTION"]);
});

test("the gateway's clock decides on dates and ages", async (t) => {
  const { world, ask } = await open("clock");
  world.jump("a", -3_600_000);
  const wall = world.node("g1").host.clock.wall();
  const id = await ask("a", async (queues) =>
    (await queues.open("q")).put("x", { at: new Date(wall + 10_000) }),
  );
  await world.runFor(2_000);
  const { dueInMs, putAt } = await ask("a", (queues) => queues.inspect(id));
  const { oldestAgeMs } = await ask("a", (queues) => queues.existing("q").counts());
  const seconds = [dueInMs, putAt - wall, oldestAgeMs].map((ms) => Math.round(ms / 2_000) * 2);
  t.deepEqual(seconds, [8, 0, 2]);
});

test("while a member is down, a client can do what a node can do", async (t) => {
  const { world, ask, state } = await open("behind", { gateways: 3 });
  // The first start needs all voters.
  await world.until(() => world.node("g1").queues.log.status().term > 0, 10_000);
  world.crash("g3");
  await ask("a", async (queues) => (await queues.open("q")).put("x", { id: "x", key: "k" }));
  t.is(await ask("a", (queues) => queues.existing("q").purge()), 1);
  await ask("a", (queues) => queues.existing("q").pause());
  t.true(state.queues.get("q").isPaused);
});

test("a put waits while the dead-letter queue is full, and a flow that repeats an id with another shape fails", async (t) => {
  const { world, ask, start, codeOf, state } = await open("dead letters");
  await ask("a", (queues) => Promise.all([queues.open("q"), queues.open("q.dead")]));
  state.queues.get("q.dead").bytes += limits.bytesMax;
  t.is(await codeOf("a", (queues) => queues.existing("q").put("x", { timeoutMs: 500 })), "QUEUE_FULL");
  let id = null;
  start("a", async (queues) => (id = await queues.existing("q").put("y")));
  await world.runFor(1_000);
  t.is(id, null);
  state.queues.get("q.dead").bytes -= limits.bytesMax;
  await ask("b", (queues) => queues.open("a change"));
  t.true(await world.until(() => id === 1, 1_000));
  const flow = (count) => ({
    queue: "q",
    body: 0,
    id: "f",
    children: Array(count).fill({ queue: "q", body: 1 }),
  });
  const both = await ask("a", (queues) =>
    Promise.allSettled([queues.putFlow(flow(1)), queues.putFlow(flow(2))]),
  );
  t.like(both, [{ value: [2, 3] }, { reason: { code: "QUEUE_FLOW_CONFLICT" } }]);
  t.is(
    await codeOf("b", (queues) => queues.putFlow([{ queue: "q", body: 2 }, flow(3)])),
    "QUEUE_FLOW_CONFLICT",
  );
  t.is(state.lastId, 3);
});

test("a client hears of changes while it listens, and of unserved queues for a while after a put", async (t) => {
  const { world, ask, calls } = await open("listeners");
  const [changes, unserved] = [[], []];
  const end = await ask("a", (queues) => {
    queues.onUnserved((ready) => unserved.push([...ready].join()));
    return queues.onChange(() => changes.push(0));
  });
  const queue = await ask("b", (queues) => queues.open("q"));
  await world.runFor(6_000);
  changes.length = 0;
  await ask("b", () => queue.put("x"));
  await world.runFor(1_000);
  t.deepEqual([changes, unserved], [[0], []]);
  await ask("a", (queues) => [end(), queues.existing("q").put("y")][1]);
  await world.runFor(30_000);
  t.deepEqual([changes, unserved.slice(-2)], [[0], ["q,2", ""]]);
  const before = calls("a");
  await world.runFor(15_000);
  t.is(calls("a"), before);
});

test("a token that may only read cannot open a session of the log", async (t) => {
  const { codeOf } = await open("reader", { scopes: [{ service: "queues", right: "read", prefix: "" }] });
  const openSession = (_, { link }) => link.call("queues.session", null);
  t.deepEqual([await codeOf("a", openSession), await codeOf("b", openSession)], ["none", denied]);
});

test("no call reaches a queue outside the token's scopes", async (t) => {
  const scopes = [
    { service: "queues", right: "write", prefix: "my." },
    { service: "queues", right: "read", prefix: "seen" },
  ];
  const guard = ({ caller, queue, use }) =>
    caller.access.name === "a" || { "my.reserved": false, box: use === "put" }[queue];
  const { ask, codeOf, state } = await open("scopes", { scopes, guard });
  const [secret, seen] = await ask("a", async (queues) => {
    await queues.open("box");
    const all = [await queues.open("secret", { subjects: ["both"] }), await queues.open("seen")];
    await queues.open("my.q", { subjects: ["both", "one"] });
    return Promise.all(all.map((queue) => queue.put("x")));
  });
  const onQueue = ["purge", "pause", "remove", "get", "poll"].map((name) => (queue) => queue[name]());
  onQueue.push(
    (queue) => queue.put("x"),
    (queue) => queue.delete([seen]),
    (queue) => queue.move([seen], "my.q"),
    (queue) => queue.moveTo("my.q"),
    (queue) => queue.reschedule(seen, 5),
    (queue) => queue.reschedule(seen, 5, { keyOrder: "due" }),
    (queue) => queue.notify(() => {}).closed,
  );
  const refused = [
    ...onQueue.map((act) => (queues) => act(queues.existing("seen"))),
    ...["peek", "list", "counts", "options"].map((name) => (queues) => queues.existing("secret")[name]()),
    (queues) => queues.open("secret"),
    (queues) => queues.open("seen.new"),
    (queues) => queues.open("seen", { ttlMs: 1 }),
    (queues) => queues.open("my.q", { deadLetters: "seen" }),
    (queues) => queues.open("my.q", { subjects: ["#"] }),
    (queues) => queues.open("my.q", { subjects: ["*.my."] }),
    (queues) => queues.find(secret),
    (queues) => queues.inspect(secret),
    (queues) => queues.publish("both", "x"),
    (queues) => queues.putFlow({ queue: "my.q", body: 1, children: [{ queue: "seen", body: 2 }] }),
    (queues) => queues.existing("my.q").moveTo("seen"),
    (queues) => queues.existing("my.q").move([1], "seen"),
    (queues) => queues.existing("my.reserved").put("x"),
    (queues) => queues.existing("box").peek(),
  ];
  for (const act of refused) t.is(await codeOf("b", act), denied, String(act));
  t.deepEqual([state.lastId, state.messages.size], [2, 2]);
  const allowed = [
    (queues) => queues.open("seen"),
    (queues) => queues.inspect(seen),
    (queues) => queues.publish("one", "x"),
    (queues) => queues.open("my.new", { subjects: ["my.#"] }),
    async (queues) => (await queues.open("box")).put("x"),
  ];
  for (const act of allowed) t.is(await codeOf("b", act), "none", String(act));
  t.deepEqual(await ask("b", (queues) => queues.existing("my.q").delete([secret])), []);
  t.deepEqual((await ask("b", (queues) => queues.names())).toSorted(), ["my.new", "my.q", "seen"]);
  t.like(await ask("b", (queues) => queues.list({ limit: 1 })), {
    queues: [{ name: "my.new" }],
    next: "my.new",
  });
});

test("no option of a queue takes a name outside the token's scopes", async (t) => {
  const { ask, codeOf } = await open("options", {
    scopes: [{ service: "queues", right: "write", prefix: "my." }],
  });
  await ask("a", (queues) => queues.open("secret"));
  const naming: string[] = [];
  for (const option of Object.keys(queueTable))
    for (const value of ["secret", ["secret"]]) {
      const code = await codeOf("b", (queues) => queues.open("my.q", { [option]: value }));
      if (code === denied) naming.push(option);
      else t.is(code, "COTERIE_OPTION", option);
    }
  t.deepEqual(naming, ["deadLetters", "subjects", "failureQueue"]);
});

test("a client cannot use the session of another, and its consumers end when its token does", async (t) => {
  const { world, ask, start, state, revocation } = await open("sessions");
  const message = await ask("a", async (queues) => {
    const queue = await queues.open("q");
    await queue.put("x");
    return queue.get();
  });
  const [session] = state.sessions.keys();
  const results = await ask("b", (_, { link }) => {
    const log = new RemoteLog(link, { service: "queues", timeoutMs: 1_000 });
    const consume = { consumer: 1, queue: "q", prefetch: 1, wants: 1, mayWait: true };
    const endings = [{ id: message.id, attempt: 1, how: "acknowledged" }];
    const byType = { renew: {}, consume, cancel: { consumer: 1 }, settle: { endings }, close: {} };
    const commands = Object.entries(byType).map(([type, fields]) =>
      log.propose({ type, session, ...fields }),
    );
    return Promise.all([log.call("deliveries", { session, after: 0 }), ...commands]);
  });
  t.deepEqual(results, [null, ...Array(5).fill({ refused: "session" })]);
  t.is(state.messages.get(message.id).session, session);
  let ended = null;
  start("a", (queues) =>
    queues
      .existing("q")
      .notify(() => {})
      .closed.catch((error) => (ended = error)),
  );
  await world.runFor(100);
  start("g1", () => revocation.abort(new AccessDeniedError("The token was revoked.")));
  await world.runFor(100);
  t.is(ended?.code, denied);
  t.true(message.signal.aborted);
});

test("a client's handler uses the reserve of a full group", async (t) => {
  const { world, ask, codeOf, state } = await open("reserve");
  await ask("a", async (queues) => (await queues.open("q")).put("first"));
  await ask("a", (queues) => queues.open("next"));
  state.bytes += limits.bytesMax;
  const put = (queues) => queues.existing("next").put("x", { whenFull: "refuse" });
  t.is(await codeOf("a", put), "QUEUE_FULL");
  await ask("a", async (queues) => void queues.existing("q").notify(() => put(queues)));
  t.true(await world.until(() => state.queues.get("next").totals.put === 1, 1_000));
});

test("puts to several queues share a call, and each keeps its own rights, error and place", async (t) => {
  const scopes = [{ service: "queues", right: "write", prefix: "my." }];
  const { world, ask, calls, state } = await open("batch", { scopes });
  await ask("a", async (queues) => {
    for (const name of ["my.a", "my.b", "secret"]) await queues.open(name);
    await queues.open("my.full", { bytesMax: 1_024 });
  });
  await world.until(() => state.isVersion10, 10_000);
  await ask("b", (queues) => queues.open("my.a"));
  await world.runFor(100);
  const before = calls("b");
  const puts = [
    ["my.a", "x"],
    ["my.a", "x"],
    ["secret", "x"],
    ["my.b", "x", { tags: ["tag"], attemptsMax: 2 }],
    ["my.full", "x".repeat(2_000)],
    ["my.missing", "x"],
    ["my.a", "x", { delayMs: 5 }],
    ["my.a", "x", { signal: AbortSignal.abort({ code: "aborted" }) }],
    ["my.a", "x"],
  ];
  const outcomes = await ask("b", (queues) =>
    Promise.all(
      puts.map(([name, ...put]) =>
        queues
          .existing(name)
          .put(...put)
          .catch(({ code }) => code),
      ),
    ),
  );
  t.deepEqual(outcomes, [1, 2, denied, 3, "QUEUE_FULL", "QUEUE_NONE", 4, "aborted", 5]);
  t.is(calls("b") - before, 3, "the batch, the last put, and the denied put alone");
  t.is(state.lastId, 5);
  const purged = await ask("b", async (queues) => {
    const queue = queues.existing("my.b");
    return (await Promise.all([queue.put(1), queue.put(2), queue.purge()]))[2];
  });
  t.is(purged, 3, "no command overtakes a batch");
});

for (const id of ["a", "g1"])
  test(`puts of ${id} wait for room in their order, with and without a batch`, async (t) => {
    const { world, ask, start, state } = await open("full batch");
    await ask(id, async (queues) => (await queues.open("q", { bytesMax: 1_024 })).put(0));
    await world.until(() => state.isVersion10, 10_000);
    await ask(id, (queues) => queues.existing("q").put(1));
    start(id, (queues) => {
      const queue = queues.existing("q");
      return [queue.put(2), queue.put(3), queue.put(4), queue.putAll([5, 6]), queue.put(7), queue.put(8)];
    });
    await world.runFor(500);
    t.is(state.lastId, 3);
    const bodies = await ask("b", async (queues) => {
      const queue = await queues.open("q", { bytesMax: 100_000 });
      const all = [];
      while (all.length < 9) all.push((await queue.get()).body);
      return all;
    });
    t.deepEqual(bodies, [0, 1, 2, 3, 4, 5, 6, 7, 8]);
  });

test("a client keeps the order of a key in a full queue, and batches the puts of a key otherwise", async (t) => {
  const { world, ask, start, calls, state } = await open("full key");
  await ask("a", async (queues) => (await queues.open("q", { bytesMax: 2_000 })).put("x".repeat(700)));
  await world.until(() => state.isVersion10, 10_000);
  const putAll = (queues, texts: string[]) =>
    texts.map((text) => queues.existing("q").put(text, { key: "k" }));
  start("a", (queues) => putAll(queues, ["1".repeat(900), "2", "3"]));
  await world.runFor(500);
  const order = await ask("b", async (queues) => {
    const queue = await queues.open("q", { bytesMax: 1_000_000 });
    let text = "";
    while (text.length < 4) {
      const message = await queue.get();
      text += message.body[0];
      await message.acknowledge();
    }
    return text;
  });
  t.is(order, "x123");
  const before = calls("a");
  await ask("a", (queues) => Promise.all(putAll(queues, [..."abcdefghij"])));
  t.is(calls("a") - before, 2);
});

test("a client's purge does not overtake the puts of a key that it has not awaited", async (t) => {
  const { ask } = await open("purged key");
  const ends = await ask("a", async (queues) => {
    const queue = await queues.open("q");
    const puts = ["a", "b", "c"].map((text) => queue.put(text, { key: "k" }));
    return Promise.all([queue.purge(), ...puts]);
  });
  t.deepEqual(ends, [3, 1, 2, 3]);
});

test("a client that closes sends the puts of a key, and none of them waits for room", async (t) => {
  const { ask } = await open("closing key");
  const ends = await ask("a", async (queues) => {
    const queue = await queues.open("q", { bytesMax: 2_000 });
    const texts = ["x".repeat(900), "y".repeat(900), "z"];
    const puts = Promise.all(texts.map((text) => queue.put(text, { key: "k" }).catch(({ name }) => name)));
    await queues.close();
    return puts;
  });
  t.deepEqual(ends, [1, "StoppedError", 2]);
});

test("a batch whose answer is lost with its gateway adds each message once", async (t) => {
  const { world, ask, start, calls, state } = await open("lost batch", { gateways: 3 });
  await ask("a", (queues) => queues.open("q"));
  await world.until(() => state.isVersion10, 10_000);
  await ask("a", (queues) => queues.existing("q").put(1));
  const [lost, before, numbers] = [world.node("a").link.node, calls("a"), []];
  start("a", (queues) => [2, 3, 4, 5].map(async (n) => numbers.push(await queues.existing("q").put(n))));
  t.true(await world.until(() => world.node(lost).queues.machine.state.lastId === 5, 1_000));
  world.crash(lost);
  await world.runFor(15_000);
  t.true(world.node("a").link.metrics().calls_resent_total > 0);
  t.is(calls("a") - before, 1);
  t.deepEqual(numbers, [2, 3, 4, 5]);
  t.like(await ask("b", (queues) => queues.existing("q").counts()), { put: 5 });
});
