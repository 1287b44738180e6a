import {
  createRpc,
  createTopics,
  createZmqTransport,
  generateKeys,
  type RefusedPeer,
  systemClock,
} from "@coterie/transport";
import test from "ava";
import { text, textMethod } from "../support/text.ts";
import { listenOnLoopback, until } from "../support/zmq.ts";

const keys = new Map(["a", "b"].map((id) => [id, generateKeys()]));
const peers = new Map([...keys].map(([id, { publicKey }]) => [id, publicKey]));

for (const secured of [false, true]) {
  const how = secured ? "with CURVE" : "without CURVE";
  const of = (id: string) => (secured ? { security: { ...keys.get(id)!, peers } } : {});

  test.serial(`a restarted node is accepted, ${how}`, async (t) => {
    const a = await listenOnLoopback(t, "a", of("a"));
    const heard: string[] = [];
    a.open("text", text).receive((_, message) => heard.push(message));
    for (let start = 1; start <= 4; start++) {
      const b = await createZmqTransport({ id: "b", listen: "tcp://127.0.0.1:*", ...of("b") });
      b.connect("a", a.address);
      const word = `start ${start}`;
      b.open("text", text).send("a", word);
      await until(t, () => heard.at(-1) === word, `${word} is heard`);
      await b[Symbol.asyncDispose]();
    }
    t.is(heard.length, 4);
  });

  test.serial(`of two processes with one id the first is accepted, and both are told, ${how}`, async (t) => {
    const told: [string, RefusedPeer][] = [];
    const node = (name: string, id: string) =>
      listenOnLoopback(t, id, { onRefused: (one) => told.push([name, one]), ...of(id) });
    const a = await node("a", "a");
    const heard: string[] = [];
    a.open("text", text).receive((_, message) => heard.push(message));
    const first = await node("first", "b");
    first.connect("a", a.address);
    const channel = first.open("text", text);
    channel.send("a", "first");
    await until(t, () => heard.length === 1, "the first is heard");
    const second = await node("second", "b");
    second.connect("a", a.address);
    second.open("text", text).send("a", "second");
    await until(t, () => new Set(told.map(([name]) => name)).size === 3, "all three are told");
    channel.send("a", "first again");
    await until(t, () => heard.length === 2, "the first is still heard");
    t.deepEqual(heard, ["first", "first again"]);
    const reports = new Map(told);
    t.is(told.length, 3, "once each");
    t.deepEqual(reports.get("first")!.address, second.address, "it learns where the other one is");
    t.true(reports.get("second")!.reason.includes(first.address));
    t.is(reports.get("a")!.by, "here");
    await first[Symbol.asyncDispose]();
    await until(t, () => heard.at(-1) === "second", "the second is heard once the first has ended");
  });
}

test("calls that a restart has lost fail once the server is back, and waiting calls succeed [slow]", async (t) => {
  const [clock, echo] = [systemClock(), textMethod("test/Echo")];
  const [a, old] = [await listenOnLoopback(t, "a"), await listenOnLoopback(t, "b")];
  a.connect("b", old.address);
  using rpc = createRpc({ transport: a, clock }, { timeoutMs: 600_000 });
  const lost = Array.from({ length: 50 }, () => rpc.call("b", echo, "lost").catch((error) => error));
  await until(t, () => old.metrics().unclaimed >= 50, "the calls reach a node without rpc");
  const isDown = new Promise((resolve) => a.onUnreachable(resolve));
  await old[Symbol.asyncDispose]();
  await isDown;
  const waiting = rpc.call("b", echo, "waiting");
  await until(t, () => a.metrics().outboxRecords === 51, "one probe waits for each lost call");

  using server = createRpc({ transport: await listenOnLoopback(t, "b", { listen: old.address }), clock });
  server.serve(echo, (request) => request);
  t.is(await waiting, "waiting");
  for (const error of await Promise.all(lost)) t.like(error, { code: "ERR_CALL_TIMEOUT", mayCommit: true });
});

test("a restarted publisher finds its subscriber before the next renewal [slow]", async (t) => {
  const topicsOf = (transport) =>
    createTopics({ transport, clock: systemClock() }, text, { leaseMs: 3_600_000 });
  const [a, old] = [await listenOnLoopback(t, "a"), await listenOnLoopback(t, "b")];
  a.connect("b", old.address);
  using subscriber = topicsOf(a);
  using before = topicsOf(old);
  subscriber.subscribe("b", "", () => {});
  await until(t, () => before.metrics().subscribers === 1, "the first process has the subscription");
  let hints = 0;
  a.onUnreachable(() => hints++);
  await old[Symbol.asyncDispose]();
  await until(t, () => hints >= 3, "several connections are refused");
  t.is(a.metrics().outboxRecords, 1);
  using after = topicsOf(await listenOnLoopback(t, "b", { listen: old.address }));
  await until(t, () => after.metrics().subscribers === 1, "the second process has it");
});

test("a listener of onUnreachable that subscribes again is not called again for the same hint", async (t) => {
  const [a, b] = [await listenOnLoopback(t, "a"), await listenOnLoopback(t, "b")];
  a.connect("b", b.address);
  a.open("text", text).send("b", "hello");
  await until(t, () => b.metrics().unclaimed >= 1, "the link is open");
  let isCalledAgain = false;
  const hinted = new Promise((resolve) =>
    a.onUnreachable(() => resolve(a.onUnreachable(() => (isCalledAgain = true)))),
  );
  await b[Symbol.asyncDispose]();
  await hinted;
  t.false(isCalledAgain);
});
