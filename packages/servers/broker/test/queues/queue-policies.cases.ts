import test from "ava";
import { applyPolicies } from "../../src/core/queues/queue-policies.ts";
import { TestChannel } from "../support/channel.ts";

const quorum = { "x-queue-type": "quorum" };
const stream = { "x-queue-type": "stream" };

/** Sets or deletes the policy for the name q. */
function setPolicy(client, definition) {
  const { state } = client.harness.machine;
  const policy = {
    vhost: "/",
    name: "p",
    pattern: "^q$",
    applyTo: "all",
    priority: 0,
    isOperator: false,
    definition,
  };
  if (definition === undefined) state.access.policies.delete(policy);
  else state.access.policies.put(policy);
  applyPolicies(state, state.vhost("/"));
  client.send();
}

test("a policy limits an existing queue until it is deleted, and the queue can still be declared", (t) => {
  const client = new TestChannel();
  for (const queue of ["q", "dead"]) client.declare(queue);
  client.put("q", "a", "b", "c");
  setPolicy(client, { "max-length": 1, "dead-letter-exchange": "", "dead-letter-routing-key": "dead" });
  t.deepEqual([client.bodies("q"), client.bodies("dead")], [["c"], ["a", "b"]]);
  t.is(client.declare("q", { "x-queue-type": "classic" }), undefined);
  setPolicy(client, undefined);
  client.put("q", "d");
  t.deepEqual(client.bodies("q"), ["c", "d"]);
});

test("policies and arguments have RabbitMQ's precedence, in new queues too", (t) => {
  const cases = [
    [
      { "x-message-ttl": 5, "x-max-length": 9 },
      { "message-ttl": 7, "max-length": 3 },
      { ttlMs: 5, lengthMax: 3 },
    ],
    [{}, { "max-length-bytes": 4, overflow: "reject-publish" }, { bytesMax: 4, overflow: "reject-publish" }],
    [{ "x-overflow": "drop-head" }, { overflow: "reject-publish" }, { overflow: "drop-head" }],
    [
      { ...quorum, "x-overflow": "drop-head" },
      { overflow: "reject-publish" },
      { overflow: "reject-publish" },
    ],
    [{ "x-dead-letter-exchange": "a" }, { "dead-letter-exchange": "b" }, { deadLetterExchange: "a" }],
    [{ ...quorum, "x-delivery-limit": -1 }, { "delivery-limit": 2 }, { deliveryLimit: 2 }],
    [{ ...quorum, "x-delivery-limit": 3 }, { "delivery-limit": -1 }, { deliveryLimit: 3 }],
    [{}, { "delivery-limit": 2, "max-length": 1 }, { deliveryLimit: Infinity, lengthMax: Infinity }],
    [quorum, { "max-age": "1s", "max-length": 1 }, { lengthMax: Infinity }],
    [stream, { "max-length": 1, "max-length-bytes": 1 }, { bytesMax: Infinity }],
    [
      {},
      { "max-length": 0, "message-ttl": 0, "max-length-bytes": 0 },
      { lengthMax: 0, ttlMs: 0, bytesMax: 0 },
    ],
    [
      { "x-expires": 5, "x-max-length-bytes": 3 },
      { expires: 7, "max-length-bytes": 4 },
      { expiresMs: 5, bytesMax: 3 },
    ],
    [
      { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "" },
      { "dead-letter-exchange": "b", "dead-letter-routing-key": "b" },
      { deadLetterExchange: "", deadLetterKey: "" },
    ],
    ...Object.entries({ "2h": 7_200, "1D": 86_400, "1M": 2_592_000, "1Y": 31_536_000 }).map(
      ([age, seconds]) => [stream, { "max-age": age }, { ageMsMax: seconds * 1_000 }],
    ),
    [
      { ...stream, "x-max-age": "1s", "x-max-length-bytes": 1 },
      { "max-age": "1m", "max-length-bytes": 2 },
      { ageMsMax: 60_000, bytesMax: 2 },
    ],
    [stream, { "message-ttl": 1, expires: 1 }, { ttlMs: Infinity, expiresMs: Infinity }],
  ];
  for (const [args, definition, settings] of cases) {
    const client = new TestChannel();
    setPolicy(client, definition);
    client.declare("q", args);
    t.like(client.queue("q").settings, settings, JSON.stringify(definition));
  }
});

test("the times of a new policy begin with the policy", (t) => {
  const client = new TestChannel();
  client.declare("q");
  client.put("q", "old");
  client.wait(5_000);
  setPolicy(client, { expires: 1_000, "message-ttl": 10 });
  client.wait(999);
  t.deepEqual(client.bodies("q"), ["old"]);
  client.wait(1);
  t.is(client.queue("q"), undefined);
});

test("a policy gives an exchange an alternate exchange, unless an argument does", (t) => {
  for (const [args, expected] of [
    [{}, ["a"]],
    [{ "alternate-exchange": "other" }, []],
  ]) {
    const client = new TestChannel();
    client.declare("lost");
    client.bind("lost", "amq.fanout", "");
    setPolicy(client, { "alternate-exchange": "amq.fanout" });
    for (const _ of [1, 2]) t.is(client.exchange("q", "direct", args), undefined);
    client.publish("q", "", "a");
    setPolicy(client, undefined);
    client.publish("q", "", "b");
    t.deepEqual(client.bodies("lost"), expected);
  }
});

test("a vhost's default queue type applies to new durable queues", (t) => {
  const client = new TestChannel();
  client.declare("old");
  const { vhosts } = client.harness.machine.state.access;
  vhosts.set("/", { ...vhosts.get("/"), defaultQueueType: "quorum" });
  for (const queue of ["old", "new", "new"]) t.is(client.declare(queue), undefined);
  client.declare("own", {}, { exclusive: true });
  t.deepEqual(
    ["old", "new", "own"].map((queue) => client.queue(queue).settings.type),
    ["classic", "quorum", "classic"],
  );
});

test("a change of another setting does not prolong the life of an unused queue", (t) => {
  const client = new TestChannel();
  client.declare("q", { "x-expires": 1_000 });
  client.wait(999);
  setPolicy(client, { "max-length": 1 });
  client.wait(1);
  t.is(client.queue("q"), undefined);
});

test("a restored member, and a vhost that is used for the first time, have the alternate exchanges of their policies", async (t) => {
  const client = new TestChannel();
  const { machine } = client.harness;
  client.exchange("q", "direct");
  setPolicy(client, { "alternate-exchange": "other" });
  const [policy] = machine.state.access.policies.all();
  machine.state.access.policies.put({ ...policy, vhost: "v", pattern: "" });
  await machine.restore(ReadableStream.from([...machine.snapshot()]));
  const alternateOf = (vhost, name) => machine.state.vhost(vhost).exchanges.get(name).alternate;
  t.deepEqual(
    [alternateOf("/", "q"), alternateOf("v", "amq.topic"), alternateOf("v", "")],
    ["other", "other", undefined],
  );
});
