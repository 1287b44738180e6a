import { createZmqTransport, generateKeys, type RefusedPeer } from "@coterie/transport";
import test from "ava";
import { text } from "./support/text.ts";
import { listenOnLoopback, until } from "./support/zmq.ts";

const keys = new Map(["a", "b"].map((id) => [id, generateKeys()]));
const peers = new Map([...keys].map(([id, { publicKey }]) => [id, publicKey]));

for (const secured of [false, true]) {
  const how = secured ? "with CURVE" : "without CURVE";
  const of = (id: string) => (secured ? { security: { ...keys.get(id)!, peers } } : {});

  test.serial(`a restarted node with an earlier or the same epoch is accepted, ${how}`, async (t) => {
    const a = await listenOnLoopback(t, "a", of("a"));
    const heard: string[] = [];
    a.open("text", text).receive((_, message) => heard.push(message));
    for (const epoch of [3, 3, 1, 2]) {
      const b = await createZmqTransport({ id: "b", listen: "tcp://127.0.0.1:*", epoch, ...of("b") });
      b.connect("a", a.address);
      const word = `${heard.length}: epoch ${epoch}`;
      b.open("text", text).send("a", word);
      await until(t, () => heard.at(-1) === word, `${word} is heard`);
      await b[Symbol.asyncDispose]();
    }
    t.is(heard.length, 4);
  });

  test.serial(`of two processes with one id the first is accepted, and both are told, ${how}`, async (t) => {
    const told: [string, RefusedPeer][] = [];
    const node = (name: string, id: string, epoch: number) =>
      listenOnLoopback(t, id, { epoch, onRefused: (one) => told.push([name, one]), ...of(id) });
    const a = await node("a", "a", 1);
    const heard: string[] = [];
    a.open("text", text).receive((_, message) => heard.push(message));
    const first = await node("first", "b", 1);
    first.connect("a", a.address);
    const channel = first.open("text", text);
    channel.send("a", "first");
    await until(t, () => heard.length === 1, "the first is heard");
    const second = await node("second", "b", 2);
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
