// What a ring and a multicast ask of their host, and how their calls end.

import { HandHosts } from "@coterie/gossip/test/hand-hosts";
import { jsonCodec } from "@coterie/host";
import { idle, outcomeOf } from "@coterie/test-support";
import test from "ava";
import { identifierOf } from "../../src/core/identifiers.ts";
import { createChord, createMulticast } from "../../src/index.ts";

const addressesOf = (ids) => Object.fromEntries([...ids].map((id) => [id, `hand://${id}`]));

test("a lookup that has ended is not repeated, however it ends", async (t) => {
  // While the seed is asked, and in the pause after that.
  for (const is of ["TimeoutError", "AbortError", "StoppedError"])
    for (const afterMs of [100, 1_100]) {
      const hosts = new HandHosts();
      const host = hosts.host("a");
      const ring = createChord(host, { seeds: addressesOf("b") });
      const stop = new AbortController();
      const lookup = outcomeOf(ring.lookup("k", { signal: stop.signal, timeoutMs: afterMs + 1 }));
      const other = outcomeOf(ring.lookup("other"));
      await hosts.clock.pass(afterMs);
      if (is === "AbortError") stop.abort();
      if (is === "StoppedError") await ring[Symbol.asyncDispose]();
      await hosts.clock.pass(1_000 - (afterMs % 1_000));
      hosts.sent = [];
      await hosts.clock.pass(2_000);
      const isSought = (key) => hosts.sent.some(({ message }) => message.kind.value === identifierOf(key));
      const goesOn = is !== "StoppedError";
      t.deepEqual([lookup.is, other.is], [is, goesOn ? "pending" : is]);
      t.deepEqual(
        [isSought("k"), isSought("other"), ring.metrics().lookups],
        [false, goesOn, Number(goesOn)],
      );
    }
});

test("a node connects to the nodes that it hears of, again if they have moved, and keeps no ended lookup", async (t) => {
  const hosts = new HandHosts();
  for (const id of "abc") createChord(hosts.host(id), { founders: addressesOf("abc"), successors: 2 });
  await hosts.clock.pass(4_000);
  const host = hosts.host("d");
  const ring = createChord(host, { seeds: addressesOf("ad"), successors: 2 });
  await hosts.clock.pass(4_000);
  t.is((await hosts.finish(ring.lookup("d"))).owners[0], "d");
  t.deepEqual(ring.metrics(), { member: 1, lookups: 0 });
  t.deepEqual(
    host.calls.splice(0).sort(),
    [..."abc"].map((id) => `connect ${id} hand://${id}`),
  );
  const contacts = ["nonsense", "hand://moved"].map((address, i) => ({ node: "ab"[i], address }));
  host.channels
    .values()
    .next()
    .value.receiver("c", { kind: { $case: "hop", value: { contacts } } });
  t.deepEqual([host.calls, host.warnings], [["connect b hand://moved"], []]);
});

async function pair(options) {
  const hosts = new HandHosts();
  const start = (id, more) => createMulticast(hosts.host(id), { members: ["a", "b"], ...options, ...more });
  const [a, b] = [start("a"), start("b")];
  await hosts.clock.pass(1);
  return { hosts, start, a, b };
}

test("a node stays in a group until its last listener has left, and messages leave at once", async (t) => {
  const { a, b } = await pair({ codec: jsonCodec(), messageBytesMax: 6 });
  const heard = [];
  const leaves = [1, 2].map((i) => b.join("g", (message, { from }) => heard.push(`${i}${from}${message}`)));
  b.join("other", () => t.fail());
  for (const leave of [() => {}, leaves[0], leaves[0], leaves[1]]) {
    leave();
    await idle();
    a.send("g", "xy");
    await idle();
  }
  t.deepEqual([heard, b.metrics().groups], [["1axy", "2axy", "2axy", "2axy"], 1]);
  t.throws(() => a.send("g", "xyz"), { code: "DHT_VALUE_TOO_LARGE" });
  await a[Symbol.asyncDispose]();
  for (const call of [() => a.send("g", 1), () => a.join("g", () => {})])
    t.throws(call, { name: "StoppedError" });
});

test("a message that cannot be decoded is counted, and a root that begins a group again is heard", async (t) => {
  const json = jsonCodec();
  const codec = { ...json, decode: (bytes) => json.decode(bytes).toFixed() };
  const { hosts, start, ...nodes } = await pair({ codec });
  const heard = [];
  for (const id of "ab") {
    const other = id === "a" ? "b" : "a";
    const leave = nodes[id].join("g", (message) => heard.push(message));
    await idle();
    const send = (...messages) => {
      for (const message of messages) nodes[other].send("g", message);
      return idle();
    };
    await send("no number", 1, 2);
    t.is(nodes[id].metrics().undecodable, 1);
    hosts.loses = () => true;
    await hosts.clock.pass(5_000);
    hosts.loses = () => false;
    await hosts.clock.pass(1_000);
    await send(3);
    await nodes[other][Symbol.asyncDispose]();
    nodes[other] = start(other);
    await hosts.clock.pass(1_000);
    await send(4);
    leave();
    t.is(heard.splice(0).join(), "1,2,3,4");
  }
});
