import { inspect } from "node:util";
import type { Clock, NodeId } from "@coterie/host";
import { calmRaft } from "@coterie/raft/test/calm-raft";
import { World } from "@coterie/simulation";
import { connect, serve } from "../../simulation/clients.ts";
import {
  createQueues,
  type Delivery,
  DeliveryLostError,
  NoQueueError,
  type Queue,
  QueueFullError,
  QueueInUseError,
  type Queues,
} from "../../src/index.ts";
import { test, testOnNodes } from "../support/roles.ts";

const ids = ["n1", "n2", "n3"];
const gateways = ["n5", "n6", "n7"];

/** Three nodes in virtual time, and `n4`, which has no vote. Or four clients of three further nodes. */
class Group {
  readonly world: World<Queues>;
  readonly voters: readonly NodeId[];
  readonly #clocks: Map<NodeId, Clock> = new Map();

  static async open(t, seed: string, warn?: (text: string) => void): Promise<Group> {
    const group = new Group(seed, t.context.isClient, warn);
    await group.world.until(() => group.world.ids.every((id) => group.world.node(id) !== undefined), 10_000);
    return group;
  }

  private constructor(seed: string, isClient: boolean, warn?: (text: string) => void) {
    const voters = isClient ? gateways : ids;
    this.voters = voters;
    this.world = new World({
      seed,
      nodes: isClient ? 7 : 4,
      start: async (host) => {
        this.#clocks.set(host.id, host.clock);
        if (warn) Object.assign(host, { warn });
        const votes = voters.includes(host.id);
        if (isClient && !votes) return connect(host, voters, { leaseMs: 3_000 }, 1_370);
        const queues = await createQueues(host, { log: calmRaft, voters, votes, leaseMs: 3_000 });
        if (isClient) serve(host, queues);
        return queues;
      },
    });
  }

  /** Lets time pass for something at a node. */
  pause(id: NodeId, ms: number): Promise<void> {
    const clock = this.#clocks.get(id)!;
    return new Promise((resolve) => clock.wake(clock.now() + ms, resolve));
  }

  /** Starts something at a node; `settled` says how it ended, once it has. */
  start<Value>(id: NodeId, act: (node: Queues) => Promise<Value>): { settled?: Value | Error } {
    const ending: { settled?: Value | Error } = {};
    this.world.on(id, (node) => {
      act(node).then(
        (value) => (ending.settled = value),
        (error) => (ending.settled = error),
      );
    });
    return ending;
  }

  /** Does something at a node, and lets time pass until it is done. */
  async ask<Value>(id: NodeId, act: (node: Queues) => Promise<Value>): Promise<Value> {
    const ending = this.start(id, act);
    await this.world.until(() => "settled" in ending, 60_000);
    if (ending.settled instanceof Error) throw ending.settled;
    return ending.settled as Value;
  }
}

test("a message that one node puts is received by another, also without a vote", async (t) => {
  const group = await Group.open(t, "put and get");
  await group.ask("n1", async (node) => {
    const queue = await node.open("q");
    await queue.putAll([{ n: 1, at: new Date(0) }, "two", new Uint8Array([3])]);
  });
  const bodies: unknown[] = [];
  for (const id of ["n2", "n4", "n3"])
    await group.ask(id, async (node) => {
      const message = await (await node.open("q")).get();
      bodies.push(message.body);
      await message.acknowledge();
    });
  t.deepEqual(bodies, [{ n: 1, at: new Date(0) }, "two", new Uint8Array([3])]);
  t.is(await group.ask("n4", async (node) => (await node.open("q")).poll()), null);
  t.like(await group.ask("n1", async (node) => (await node.open("q")).counts()), { put: 3, acknowledged: 3 });
  const left = await group.ask("n4", async (node) => (await node.open("q")).put("left"));
  t.deepEqual(await group.ask("n2", (node) => node.find(left)), {
    queue: "q",
    isHeld: false,
    attempt: 0,
    death: null,
  });
  t.is(await group.ask("n2", (node) => node.find(1)), null);
});

test("a message includes its body when it is printed, copied or converted to JSON", async (t) => {
  const group = await Group.open(t, "shown");
  const message = await group.ask("n1", async (node) => {
    const queue = await node.open("q");
    await queue.put({ to: "ada" }, { key: "k" });
    return queue.get();
  });
  t.regex(inspect(message), /body: \{ to: 'ada' \}/);
  t.like({ ...message }, { body: { to: "ada" }, key: "k", attempt: 1 });
  const { id } = message;
  t.deepEqual(JSON.parse(JSON.stringify(message)), {
    id,
    queue: "q",
    body: { to: "ada" },
    attempt: 1,
    key: "k",
    priority: 0,
  });
});

test("a caller of get that gives up leaves nothing behind, and the next caller gets the message", async (t) => {
  const group = await Group.open(t, "giving up");
  const none = (node: Queues) => node.open("q").then((queue) => queue.get({ timeoutMs: 500 }));
  await t.throwsAsync(group.ask("n1", none), { name: "TimeoutError", message: /The queue q had no message/ });
  const stop = new AbortController();
  const waiting = group.start("n1", async (node) => (await node.open("q")).get({ signal: stop.signal }));
  await group.world.runFor(500);
  group.world.on("n1", () => stop.abort(new Error("changed my mind")));
  await group.world.until(() => "settled" in waiting, 1_000);
  t.like(waiting.settled, { message: "changed my mind" });
  await group.ask("n2", async (node) => (await node.open("q")).put("x"));
  const message = await group.ask("n3", async (node) => (await node.open("q")).get({ timeoutMs: 1_000 }));
  t.deepEqual([message.body, message.attempt], ["x", 1]);
});

test("a delayed message is delivered in time, even if nothing else is written", async (t) => {
  const group = await Group.open(t, "delay");
  await group.ask("n1", async (node) => (await node.open("q")).put("x", { delayMs: 300 }));
  await t.throwsAsync(
    group.ask("n1", async (node) => (await node.open("q")).get({ timeoutMs: 200 })),
    { name: "TimeoutError" },
  );
  t.is((await group.ask("n1", async (node) => (await node.open("q")).get({ timeoutMs: 150 }))).body, "x");
});

for (const fault of ["stopped", "dead"] as const)
  test(`a consumer that is ${fault} loses its messages to others within its lease`, async (t) => {
    const group = await Group.open(t, `consumer ${fault}`);
    await group.ask("n1", async (node) => (await node.open("q")).put("x"));
    // Without a vote: no election comes in between.
    const first = await group.ask("n4", async (node) => (await node.open("q")).get());
    const { signal } = first;
    if (fault === "stopped") group.world.pause("n4");
    else group.world.crash("n4", "process");
    const second = await group.ask("n1", async (node) => (await node.open("q")).get({ timeoutMs: 6_000 }));
    t.deepEqual([second.id, second.attempt], [first.id, 2]);
    if (fault === "dead") return;
    group.world.resume("n4");
    await t.throwsAsync(
      group.ask("n4", () => first.acknowledge()),
      { instanceOf: DeliveryLostError },
    );
    t.true(signal.aborted);
    t.true(signal.reason instanceof DeliveryLostError);
    await group.ask("n1", () => second.acknowledge());
  });

test("a worker respects its concurrency, rejects failed messages, and requeues those that it has not begun", async (t) => {
  const group = await Group.open(t, "worker");
  const done: number[] = [];
  const errors: string[] = [];
  let most = 0;
  const queue = await group.ask("n1", (node) => node.open<number>("q", { backoffMs: 100, attemptsMax: 2 }));
  const worker = await group.ask("n1", async () =>
    queue.notify(
      async ({ body }) => {
        most = Math.max(most, worker.running);
        if (body === 3) throw new Error("three");
        if (body === 9) await new Promise(() => {});
        await queue.counts();
        done.push(body);
      },
      { concurrency: 2, prefetch: 4, onError: (error) => errors.push((error as Error).message) },
    ),
  );
  await group.ask("n2", async (node) => (await node.open<number>("q")).putAll([1, 2, 3, 4, 5]));
  await group.world.until(() => done.length === 4 && errors.length === 2, 20_000);
  t.deepEqual([done.sort(), errors, most], [[1, 2, 4, 5], ["three", "three"], 2]);
  const dead = await group.ask("n3", async (node) => (await node.open("q.dead")).peek());
  t.like(dead[0], { body: 3, death: { queue: "q", reason: "three", attempts: 2 } });
  await group.ask("n2", async (node) => (await node.open<number>("q")).putAll([9, 9, 10, 11]));
  await group.world.runFor(1_000);
  group.start("n1", async () => worker[Symbol.asyncDispose]());
  const left = await group.ask("n3", async (node) => {
    const queue = await node.open("q");
    return [await queue.get({ timeoutMs: 1_000 }), await queue.get({ timeoutMs: 1_000 })];
  });
  t.deepEqual(
    left.map(({ body }) => body),
    [10, 11],
  );
});

test("an error of a handler without onError causes one warning", async (t) => {
  const warnings: string[] = [];
  const group = await Group.open(t, "warned", (text) => warnings.push(text));
  let calls = 0;
  await group.ask("n1", async (node) => {
    const queue = await node.open("q", { backoffMs: 0 });
    queue.notify(() => {
      calls++;
      throw new Error("no such user");
    });
    await queue.put("x");
  });
  await group.world.until(() => calls === 5, 20_000);
  t.is(warnings.length, 1);
  t.regex(warnings[0]!, /The handler of q threw an error for message \d+.*Error: no such user/);
});

test("a caller that was suspended does not get a message that others have processed since", async (t) => {
  const group = await Group.open(t, "stood still");
  const waiting = group.start("n4", async (node) => (await node.open("q")).get());
  await group.world.runFor(2_000);
  group.world.pause("n4");
  const take = async (node: Queues) => {
    const queue = await node.open("q");
    await queue.put("x");
    const message = await queue.get();
    await message.acknowledge();
    return message.attempt;
  };
  t.is(await group.ask("n1", take), 2, "the first attempt was for n4");
  group.world.resume("n4");
  await group.world.runFor(5_000);
  t.false("settled" in waiting);
  await group.ask("n1", async (node) => (await node.open("q")).put("y"));
  await group.world.until(() => "settled" in waiting, 5_000);
  t.like(waiting.settled, { body: "y", attempt: 1 });
});

test("a node that was cut off does not start prefetched messages that others have got [slow]", async (t) => {
  const group = await Group.open(t, "cut off");
  const begun: string[] = [];
  const work = (id: NodeId, takesMs: number) => (node: Queues) =>
    node.open("q").then((queue) => {
      const take = async ({ body }: Delivery): Promise<void> => {
        begun.push(`${body} at ${id}`);
        if (takesMs > 0) await group.pause(id, takesMs);
      };
      queue.notify(take, { prefetch: 2 });
    });
  await group.ask("n4", work("n4", 10_000));
  await group.ask("n1", async (node) => (await node.open("q")).putAll(["a", "b"]));
  await group.world.until(() => begun.length === 1, 5_000);
  const heal = group.world.partition(["n4"], group.voters);
  await group.ask("n1", work("n1", 0));
  await group.world.until(() => begun.length === 3, 6_000);
  heal();
  // It has another session when its first handler ends.
  await group.world.runFor(15_000);
  t.deepEqual(begun, ["a at n4", "a at n1", "b at n1"]);
});

test("a loop acknowledges each message at the next step, and rejects the last one when it is left", async (t) => {
  const group = await Group.open(t, "loop");
  const seen: unknown[] = [];
  const counts = await group.ask("n1", async (node) => {
    const queue = await node.open("q", { backoffMs: 0 });
    await queue.putAll(["a", "b", "c"]);
    for await (const { body } of queue) {
      seen.push(body);
      if (body === "b") break;
    }
    return queue.counts();
  });
  t.like(counts, { held: 0, refused: 1 });
  const next = await group.ask("n2", async (node) => (await node.open("q")).get());
  t.deepEqual([seen, next.body, next.attempt], [["a", "b"], "b", 2]);
});

test("a put waits for room, or fails at once, or after its timeout", async (t) => {
  const group = await Group.open(t, "room");
  const put = (text: string, options = {}) =>
    group.start("n1", async (node) => (await node.open("q", { bytesMax: 650 })).put(text, options));
  const settled = async (ending: { settled?: unknown }) => {
    await group.world.until(() => "settled" in ending, 20_000);
    return ending.settled;
  };
  t.is(await settled(put("a")), 1);
  t.is(await settled(put("b")), 2);
  t.true((await settled(put("c", { whenFull: "refuse" }))) instanceof QueueFullError);
  t.true((await settled(put("d", { timeoutMs: 300 }))) instanceof QueueFullError);
  t.true((await settled(put("x".repeat(1_000)))) instanceof QueueFullError, "it will never have room");
  const e = put("e");
  await group.world.runFor(100);
  const f = put("f");
  await group.world.runFor(400);
  t.false("settled" in e);
  const take = async (node: Queues) => (await (await node.open("q")).get()).acknowledge();
  await group.ask("n2", take);
  t.is(await settled(e), 3);
  t.false("settled" in f);
  await group.ask("n2", take);
  t.is(await settled(f), 4);
});

test("when the queues are closed on a node, its calls fail, and its messages are redelivered at once", async (t) => {
  const group = await Group.open(t, "closing");
  await group.ask("n1", async (node) => (await node.open("q")).put("x"));
  let queue: Queue | undefined;
  let held: Delivery | undefined;
  await group.ask("n4", async (node) => {
    queue = await node.open("q");
    held = await queue.get();
  });
  const waiting = group.start("n4", async (node) => (await node.open("q")).get());
  await group.world.runFor(500);
  await group.ask("n4", async (node) => node[Symbol.asyncDispose]());
  t.like(waiting.settled, { name: "StoppedError" });
  for (const call of [() => held!.acknowledge(), () => queue!.get(), () => queue!.put("y")])
    await t.throwsAsync(group.ask<unknown>("n4", call), { name: "StoppedError" });
  const next = await group.ask("n1", async (node) => (await node.open("q")).get({ timeoutMs: 500 }));
  t.deepEqual([next.body, next.attempt], ["x", 2]);
});

testOnNodes("the last node to stop does not wait long for nodes that have stopped", async (t) => {
  const group = await Group.open(t, "all stop");
  const worker = await group.ask("n1", async (node) => (await node.open("q")).notify(() => {}));
  await group.world.runFor(1_000);
  for (const id of ["n2", "n3"]) group.world.crash(id, "process");
  const put = async (node: Queues) => (await node.open("q")).put("x", { timeoutMs: 1_000 });
  await t.throwsAsync(group.ask("n1", put), {
    name: "TimeoutError",
    message: /^The put was not confirmed within 1000 ms.*With the option `id`/,
  });
  const closing = group.start("n1", async (node) => {
    await worker[Symbol.asyncDispose]();
    await node[Symbol.asyncDispose]();
  });
  await group.world.runFor(5_000);
  t.true("settled" in closing);
});

test("calls on missing, used or removed queues fail with a specific error", async (t) => {
  const group = await Group.open(t, "removed");
  let queue: Queue | undefined;
  let held: Delivery | undefined;
  await group.ask("n1", async (node) => {
    queue = await node.open("q");
    await queue.putAll(["a", "b"]);
    held = await queue.get();
  });
  await t.throwsAsync(
    group.ask("n1", () => queue!.remove()),
    { instanceOf: QueueInUseError },
  );
  await group.ask("n1", () => held!.acknowledge());
  await group.ask("n1", () => queue!.remove());
  t.deepEqual(await group.ask("n2", (node) => node.names()), []);
  const calls = [() => queue!.put("x"), () => queue!.get(), () => queue!.poll(), () => queue!.counts()];
  for (const call of calls) await t.throwsAsync(group.ask<unknown>("n1", call), { instanceOf: NoQueueError });
});
