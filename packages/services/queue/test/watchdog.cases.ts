// What a node looks after by itself: failed messages, queues without consumers, outdated ids, and delays after downtime.
import { idle, ManualClock } from "@coterie/test-support";
import test from "ava";
import { Downtime } from "../src/node/downtime.ts";
import { laggingNodes, never } from "./support/lagging-nodes.ts";
import { Scene } from "./support/scene.ts";

test("failed messages cause one warning at once and then at most one per minute, and none after the close", async (t) => {
  const { a, b, queue, until, clock, warnings } = await laggingNodes(
    { attemptsMax: 1 },
    { leaseMs: 600_000 },
  );
  await until(b[Symbol.asyncDispose]());
  queue.notify(({ body }) => Promise.reject(new Error(body)), { onError() {} });
  const warned = async (bodies, ms) => {
    await until(queue.putAll(bodies));
    await clock.pass(ms);
    return warnings.splice(0).join();
  };
  t.regex(
    await warned(["x", "y"], 50),
    /^a: Message 2 of q .* now in q\.dead.* So have 1 earlier messages\. The reason: y$/,
  );
  t.is(await warned(["z"], 59_000), "");
  t.regex(await warned([], 1_000), /^a: Message 3 of q .*retry it\. The reason: z$/);
  t.is(await warned([], 60_000), "");
  t.regex(await warned(["again"], 50), /Message 4/);
  await warned(["last"], 0);
  await until(a[Symbol.asyncDispose]());
  await clock.pass(0);
  t.false([...clock.alarms].some(({ at }) => at > clock.now() + 50_000 && at < clock.now() + 70_000));
});

test("a node that takes no messages warns only of failed messages that still exist", async (t) => {
  for (const [deadLetters, nodes] of [
    ["dead", "ab"],
    [null, "a"],
  ]) {
    const { queue, until, clock, warnings } = await laggingNodes({ attemptsMax: 1, deadLetters });
    await until(queue.put("x"));
    await until((await until(queue.get())).reject());
    await clock.pass(50);
    t.is(
      warnings
        .map(([id]) => id)
        .sort()
        .join(""),
      nodes,
    );
  }
});

test("a queue is unserved only if it has had ready messages, no consumer and no ended delivery since the last check", async (t) => {
  const { a, until, clock } = await laggingNodes({}, { leaseMs: 600_000 });
  const once = async (queue, how, options) => (await queue.get())[how](options);
  const uses = {
    unserved: () => {},
    polled: () => {},
    failing: () => {},
    empty: (queue) => queue.purge(),
    paused: (queue) => queue.pause(),
    held: (queue) => queue.get(),
    busy: (queue) => void queue.notify(never),
    limited: (queue) =>
      a.open("limited", { rateMax: 1, rateWindowMs: 60_000 }).then(() => once(queue, "requeue")),
    died: (queue) =>
      once(queue, "reject", { retryAfterMs: Number.POSITIVE_INFINITY }).then(() => queue.purge()),
  };
  for (const [name, use] of Object.entries(uses)) {
    const queue = await until(a.open(name));
    await until(queue.putAll([1, 2, 3]).then(() => use(queue)));
  }
  const reports = [];
  const ignore = a.onUnserved((ready) => reports.push(Object.fromEntries(ready)));
  await clock.pass(5_000);
  await until(once(a.existing("polled"), "acknowledge"));
  await until(once(a.existing("failing"), "reject", { retryAfterMs: 0 }));
  await clock.pass(10_000);
  ignore();
  await clock.pass(5_000);
  t.deepEqual(reports, [{}, { unserved: 3 }, { unserved: 3, polled: 2, failing: 3 }]);
});

test("the leader discards outdated ids and tries again after an error", async (t) => {
  const { queue, until, clock, log, sent, state } = await laggingNodes({ rememberMs: 1_000 });
  await until(queue.put(0, { id: "x" }));
  log.before = ({ type }) => type === "forget-ids" && Promise.reject(new Error("No majority."));
  await clock.pass(6_000);
  t.deepEqual([sent("forget-ids").length, state.queues.get("q").ids.get("x")], [1, 1]);
  log.before = () => {};
  await clock.pass(70_000);
  t.deepEqual([sent("forget-ids").length, state.queues.get("q").ids.get("x")], [2, undefined]);
});

/** A member with messages that are due after 100 seconds, and one that a consumer holds. */
function member({ leader = "n1", wallMs = 0 } = {}) {
  const [scene, clock, delays] = [new Scene({ holdMsMax: 100_000 }), new ManualClock(), []];
  const body = Uint8Array.of(1);
  scene.do({
    type: "put",
    queue: "q",
    messages: [{ body, delayMs: 100_000 }, { body }, { body, ttlMs: 100_000 }],
    at: 1,
  });
  // A stored put may lack its time.
  scene.put("old", { delayMs: 100_000 });
  scene.consume(scene.session("x"), 1);
  clock.wall = () => clock.time + 1 + wallMs;
  const log = {
    status: () => ({ leader }),
    barrier: async () => {},
    propose: async (command) => delays.push(...command.delays.map((delay) => delay.slice(0, 3))),
  };
  const downtime = new Downtime({ id: "n1", clock }, scene.machine, log);
  downtime.onChange();
  const lose = (ms) => {
    clock.time += ms;
    downtime.onChange();
    return idle();
  };
  return { downtime, delays, lose, clock };
}

/** A delay without a wall-clock time keeps its length. */
const undated = [4, 100_000, 100_000];

test("only the leader shortens delays, by the downtime that it has measured, and never beyond their wall-clock time", async (t) => {
  for (const [options, lostMs, leftMs] of [
    [{}, 499, undefined],
    [{}, 500, 99_500],
    [{ leader: "n2" }, 30_000, undefined],
    [{ wallMs: 60_000 }, 30_000, 70_000],
    [{ wallMs: -20_000 }, 30_000, 90_000],
    [{ wallMs: -29_600 }, 30_000, 99_600],
  ]) {
    const { delays, lose } = member(options);
    await lose(lostMs);
    t.deepEqual(delays, leftMs ? [[1, 100_000, leftMs], undated] : [], JSON.stringify([options, lostMs]));
  }
  for (const [leader, count] of [
    ["n1", 1],
    [null, 1],
    ["n2", 0],
  ]) {
    const { downtime, delays } = member({ leader, wallMs: 60_000 });
    await downtime.start().then(idle);
    t.deepEqual(delays, count ? [[1, 100_000, 40_000], undated] : []);
  }
});
