// Log time stops while the broker is down. The TTLs of messages go on.
import test from "ava";
import { rulesEntry } from "../../src/core/entries.ts";
import { TestChannel, table } from "../support/channel.ts";
import { Harness } from "../support/harness.ts";
import { HeldNode } from "../support/held-node.ts";

/** The queue `q` has a message with an `expiration`, and `ttl` has one with the queue's TTL. Both last four seconds. */
function start(rules?: number) {
  const client = new TestChannel(new Harness(undefined, rules));
  client.declare("dead");
  client.declare("q");
  client.declare("ttl", {
    "x-message-ttl": 4_000,
    "x-dead-letter-exchange": "",
    "x-dead-letter-routing-key": "dead",
  });
  client.publish("", "q", "own", { expiration: "4000" });
  client.put("ttl", "queue's");
  return client;
}

test("downtime counts towards both kinds of TTL, also after a snapshot", async (t) => {
  const client = start();
  const { harness } = client;
  harness.downtime = 3_000;
  client.wait(0);
  t.is(harness.machine.state.nextDue, 1_000);
  await harness.machine.restore(ReadableStream.from([...harness.machine.snapshot()]));
  client.publish("", "q", "later", { expiration: "4000" });
  client.wait(999);
  t.deepEqual(["q", "ttl", "dead"].map(client.bodies), [["own", "later"], ["queue's"], []]);
  client.wait(1);
  t.deepEqual(["q", "ttl", "dead"].map(client.bodies), [["later"], [], ["queue's"]]);
});

test("the first request after a downtime gets no expired message", (t) => {
  for (const take of [
    (client) => client.call("basic.get", { queue: "q", noAck: true }),
    (client) => client.consume("q"),
    (client) => client.call("queue.move", { queue: "q", target: "ttl" }) ?? client.consume("ttl"),
  ]) {
    const client = start();
    client.put("q", "lasting");
    client.harness.downtime = 7_000;
    take(client);
    t.deepEqual(client.texts(), ["lasting"]);
  }
});

test("an unacknowledged message that has expired during a downtime is not delivered again", (t) => {
  const client = start();
  client.consume("q");
  client.harness.downtime = 7_000;
  client.call("basic.recover", { requeue: true });
  t.deepEqual([client.texts(), client.bodies("q")], [["own"], []]);
});

test("downtime expires a retained message, but no unused queue", (t) => {
  const client = start();
  client.declare("unused", { "x-expires": 4_000 });
  const will = { willKey: "", willRetain: false, willDelaySeconds: 0 };
  client.call("mqtt.connect", { clientId: "c", isClean: true, expirySeconds: 0, ...will });
  for (const key of ["4000", "8000"])
    client.call("mqtt.retain", { key }, { body: key, properties: { expiration: key, headers: table() } });
  client.harness.downtime = 7_000;
  client.call("mqtt.get-retained", { queue: "unused", key: "#" });
  t.deepEqual(client.bodies("unused"), ["8000"]);
  client.wait(1_000);
  t.deepEqual(client.bodies("unused"), []);
});

test("logs of version 5 replay without their downtime", (t) => {
  const client = start(5);
  client.harness.downtime = 7_000;
  t.is(client.get("q").text, "own");
});

const restore = ({ machine }) => machine.restore(ReadableStream.from([...machine.snapshot()]));

test("the stop for the upgrade does not count, wherever a snapshot is taken", async (t) => {
  for (const rules of [1, 5])
    for (const snapshotAt of [0, 1, 2, 3]) {
      const client = start(rules);
      const { harness } = client;
      const steps = [
        () => Object.assign(harness, { downtime: 3_600_000, term: 2 }),
        () => harness.machine.apply(rulesEntry(6), { index: 99, time: 0, term: 2 }),
        () => harness.apply([]),
        () => harness.apply([], "b"),
      ];
      for (const [at, step] of steps.entries()) {
        step();
        if (at === snapshotAt) await restore(harness);
      }
      t.is(harness.machine.state.nextDue, 4_000);
      Object.assign(harness, { downtime: 3_603_000, term: 3 }).apply([]);
      t.is(harness.machine.state.nextDue, 1_000);
    }
});

test("a clock that is wrong, drifts, or jumps and returns neither expires messages nor hides downtime", async (t) => {
  const client = start();
  const { harness } = client;
  const { state } = harness.machine;
  client.declare("long");
  client.publish("", "long", "kept", { expiration: "60000" });
  const write = (node, downtime) => Object.assign(harness, { downtime }).apply([], node);
  harness.term = 1;
  write("b", 0);
  write("wrong", 3_600_000);
  for (let i = 0; i < 3; i++) {
    harness.time += 5_000;
    write("a", 0);
  }
  state.scheduleAll = () => t.fail("all timers are set again");
  for (const ahead of [1, 2, 7_200_000, 0]) write("b", ahead);
  t.is(state.nextDue, 60_000);
  await restore(harness);
  // The first entry of the next term has waited for its leader.
  harness.term = 2;
  for (const downtime of [15_000, 20_000]) write("b", downtime);
  write("wrong", 3_620_000);
  t.is(harness.machine.state.nextDue, 40_000);
});

test("an entry that is proposed again has the current time", async (t) => {
  const node = await HeldNode.start();
  const client = await node.amqp();
  client.send(1, "basic.get", { queue: "q", noAck: true });
  await node.pass(7_000);
  node.proposals.shift().reject(new Error("no leader"));
  await node.pass(250);
  await node.pass(250);
  t.true(node.proposals[0].entry.wall >= 7_000);
});

/** Three nodes have stopped for a minute, and a message has an hour to live. `write` returns whether its entry is applied. */
function restarted() {
  const client = start();
  const { harness } = client;
  client.publish("", "q", "kept", { expiration: "3600000" });
  for (const node of ["b", "c"]) harness.apply([], node);
  harness.term = 2;
  const write = (node, aheadMs = 0, life = 2) => {
    const wall = 1_000_000 + harness.time + 60_000 + aheadMs;
    const entry = { node, life, number: 1, wall, operations: [] };
    harness.machine.apply(entry, { index: 99, time: harness.time, term: 2 });
    return harness.machine.hasApplied(entry);
  };
  return { client, harness, write };
}

test("a node that restarts with a clock that is days ahead expires only what the other clocks confirm", async (t) => {
  for (const order of ["abc", "bac", "bca"]) {
    const { client, harness, write } = restarted();
    for (const node of order) {
      write(node, node === "a" ? 259_200_000 : 0);
      await restore(harness);
    }
    t.deepEqual([client.bodies("q"), harness.machine.state.expiryTime], [["kept"], 60_000], order);
    t.false(write("a", 259_200_000));
    harness.time += 10_001;
    t.true(write("a", 259_200_000, 3));
    t.deepEqual(client.bodies("q"), ["kept"]);
  }
});

test("after a long downtime, the first node's entry waits for a second clock, or for the end of the other leases", (t) => {
  for (const goOn of [({ write }) => write("b"), ({ harness }) => (harness.time += 10_000)]) {
    const cluster = restarted();
    t.false(cluster.write("a"));
    goOn(cluster);
    t.true(cluster.write("a"));
    t.deepEqual(cluster.client.bodies("q"), ["kept"]);
  }
});

test("a node proposes an entry that waits for a second clock again, after a pause", async (t) => {
  const node = await HeldNode.start();
  const client = await node.amqp();
  node.applyForeign();
  node.term = 2;
  node.host.clock.wall = () => node.now + 60_000;
  t.is(await client.ask([1, "basic.get", { queue: "q", noAck: true }]), "");
  node.applyForeign();
  await node.wait(250);
  t.is(await client.ask(), "basic.get-empty");
});
