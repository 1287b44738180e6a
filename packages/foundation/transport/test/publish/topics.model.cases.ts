// Publications on a network that loses and delays messages, from a publisher that restarts.
import assert from "node:assert/strict";
import { origins, Situations, swarm } from "@coterie/test-support/situations";
import { createTopics } from "@coterie/transport";
import test from "ava";
import * as fc from "fast-check";
import { HandNetwork, step } from "../support/hand-network.ts";
import { text } from "../support/text.ts";

const publish = step("publish", { fate: fc.constantFrom("sent", "sent", "sent", "lost", "late", "refused") });
const steps = swarm([publish, publish, step("arrive"), step("restart"), step("expire")], 40);

/** Nodes that each have topics. Messages arrive at once when `flow` is called. */
function open(ids, options, origin = 0) {
  const network = new HandNetwork(origin);
  const start = (id) => createTopics(network.host(id), text, { leaseMs: 300, ...options });
  const flow = () => {
    while (network.flying.length > 0) network.deliver({ count: 1 });
  };
  const listen = (node, prefix, from = "p") => {
    const heard = [];
    heard.subscription = node.subscribe(from, prefix, (message) => heard.push(message));
    flow();
    return heard;
  };
  const nodes = Object.fromEntries([...ids].map((id) => [id, start(id)]));
  return { network, clock: network.clock, start, flow, listen, ...nodes };
}

test("a subscriber gets each message that arrives in order, and learns how many it has missed", async (t) => {
  const situations = new Situations("a gap", "a late message", "a new sequence below the old one");
  const property = fc.property(steps, origins, (plan, origin) => {
    const { network, clock, start, flow, s, ...nodes } = open("ps", {}, origin);
    const [heard, expected] = [[], []];
    let [late, number, sequence, lastHeard, before] = [[], 0, 0, undefined, 0];
    s.subscribe("p", "", (message, { missed }) => heard.push(`${message} ${missed}`));
    flow();
    const subscribeAgain = () => {
      clock.pass(100);
      flow();
      [late, sequence, before, lastHeard] = [[], 0, lastHeard, undefined];
    };
    const arrives = (one) => {
      situations.reach("a late message", one.sequence <= lastHeard);
      if (one.sequence <= lastHeard) return;
      situations.reach("a gap", one.sequence > lastHeard + 1);
      situations.reach("a new sequence below the old one", one.sequence < before);
      expected.push(`${one.message} ${lastHeard === undefined ? 0 : one.sequence - lastHeard - 1}`);
      lastHeard = one.sequence;
    };
    const actions = {
      publish({ fate }) {
        const one = { message: `${++number}`, sequence: ++sequence };
        network.isClogged = fate === "refused";
        assert.equal(nodes.p.publish("t", one.message), Number(!network.isClogged));
        network.isClogged = false;
        if (fate === "sent") arrives(one);
        // A message that is sent may arrive a second time.
        if (fate === "sent" || fate === "late") late.push({ ...one, packet: network.flying[0] });
        if (fate !== "sent") network.flying = [];
      },
      arrive() {
        const one = late.pop();
        if (one === undefined) return;
        network.flying.push(one.packet);
        arrives(one);
      },
      restart() {
        nodes.p[Symbol.dispose]();
        assert.equal(nodes.p.publish("t", "closed"), 0);
        clock.pass(1);
        nodes.p = start("p");
        subscribeAgain();
      },
      expire() {
        clock.pass(300);
        network.flying = [];
        assert.equal(nodes.p.publish("t", "for no subscriber"), 0);
        subscribeAgain();
      },
    };
    for (const next of plan) {
      actions[next.name](next);
      flow();
      assert.deepEqual(heard, expected);
    }
    for (const node of [nodes.p, s]) node[Symbol.dispose]();
    assert.equal(clock.waiting, 0);
  });
  await fc.assert(property, { numRuns: 60 });
  t.deepEqual(situations.missed, []);
});

test("the topics that changed last are retained, and each is sent once, for a new prefix only", (t) => {
  const { clock, flow, listen, p, s } = open("ps", { retainedMax: 3 });
  for (const message of ["a1", "b1", "c1", "a2", "d1"]) p.publish(message[0], message);
  const heard = [..."abc"].map((prefix) => listen(s, prefix));
  clock.pass(200);
  flow();
  t.deepEqual(heard.map(String), ["a2", "", "c1"]);
});

test("a full publisher still renews its subscribers, and has room again when one leaves", (t) => {
  const { clock, flow, listen, p, a, b, c } = open("pabc", { subscribersMax: 2, prefixesMax: 2 });
  const heard = [a, a, b, c].map((node, i) => listen(node, i === 1 ? "x" : ""));
  const publish = (message) => {
    for (let i = 0; i < 4; i++) {
      clock.pass(100);
      flow();
    }
    p.publish("x", message);
    flow();
  };
  publish("1");
  heard[2].subscription[Symbol.dispose]();
  publish("2");
  t.deepEqual(heard.map(String), ["1,2", "1,2", "1", "2"]);
});

test("subscriptions with one prefix count once, and ending one twice does not end its successor", (t) => {
  const { flow, listen, p, s } = open("ps", { prefixesMax: 1 });
  const { subscription } = listen(s, "x");
  subscription[Symbol.dispose]();
  const heard = [listen(s, "x"), listen(s, "x")];
  subscription[Symbol.dispose]();
  flow();
  p.publish("x", "1");
  flow();
  t.deepEqual(heard.map(String), ["1", "1"]);
});

test("the errors of all receivers are reported, and a receiver that subscribes gets no earlier message", (t) => {
  const { flow, p, s } = open("ps");
  const later = [];
  for (const message of ["one", "two"])
    s.subscribe("p", "", () => {
      s.subscribe("p", "", (news) => later.push(news));
      throw new Error(message);
    });
  flow();
  p.publish("t", "news");
  t.like(t.throws(flow).errors, [{ message: "one" }, { message: "two" }]);
  t.deepEqual(later, []);
});

test("above prefixesMax, each subscription gets its retained and its new messages, and no others", (t) => {
  const { network, clock, flow, listen, p, s } = open("ps", { prefixesMax: 2, retainedMax: 9 });
  for (const topic of "abcdex") p.publish(topic, `old ${topic}`);
  const heard = [..."abcd"].map((prefix) => listen(s, prefix));
  const late = [];
  s.subscribe("p", "e", (message) => late.push(message));
  network.flying = [];
  clock.pass(200);
  flow();
  for (const topic of "abcdex") p.publish(topic, "new");
  flow();
  t.deepEqual(
    [...heard, late].map(String),
    [..."abcde"].map((topic) => `old ${topic},new`),
  );
  for (const { subscription } of heard) subscription[Symbol.dispose]();
  flow();
  t.deepEqual([p.publish("x", "filtered again"), p.publish("e", "last")], [0, 1]);
});

test("above prefixesMax, a prefix that replaces another gets its retained message after lost updates", (t) => {
  const { network, clock, flow, listen, p, s } = open("ps", { prefixesMax: 2, retainedMax: 9 });
  for (const topic of "abcd") p.publish(topic, topic);
  const heard = [..."abc"].map((prefix) => listen(s, prefix));
  const late = [];
  heard[0].subscription[Symbol.dispose]();
  s.subscribe("p", "d", (message) => late.push(message));
  network.flying = [];
  clock.pass(200);
  flow();
  t.deepEqual([...heard, late].map(String), [..."abcd"]);
});

test("a loss is reported even if the next message matches no subscription", (t) => {
  const { network, flow, p, s } = open("ps", { prefixesMax: 1 });
  const losses = [];
  for (const prefix of "ab") s.subscribe("p", prefix, (_, { missed }) => losses.push(missed));
  flow();
  for (const topic of ["a", "a lost", "x", "a", "a"]) {
    p.publish(topic, "");
    if (topic === "a lost") network.flying = [];
    flow();
  }
  t.deepEqual(losses, [0, 1, 0]);
});

test("a new process or subscription gets no message that was sent for an earlier one", (t) => {
  for (const restarts of [true, false]) {
    const { start, flow, listen, p, s } = open("ps");
    const { subscription } = listen(s, "");
    p.publish("t", "old");
    (restarts ? s : subscription)[Symbol.dispose]();
    const heard = listen(restarts ? start("s") : s, "");
    p.publish("t", "new");
    flow();
    t.is(String(heard), "new");
  }
});

test("a topic or prefix that UTF-8 would change is refused", (t) => {
  const { p } = open("p");
  t.throws(() => p.publish("😀"[0], ""), { code: "ERR_INVALID_OPTION" });
  t.throws(() => p.subscribe("p", "😀"[0], () => {}), { code: "ERR_INVALID_OPTION" });
});
