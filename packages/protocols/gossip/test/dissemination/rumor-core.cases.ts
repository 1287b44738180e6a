import { seededRandom } from "@coterie/host";
import test from "ava";
import * as fc from "fast-check";
import { RumorCore, type RumorCoreOptions } from "../../src/core/dissemination/rumor-core.ts";

const core = (options: Partial<RumorCoreOptions<string>> = {}) =>
  new RumorCore<string>({
    id: "a",
    peers: ["a", "b", "c", "d"],
    random: seededRandom(1),
    idOf: (item) => item,
    bytesOf: (item) => item.length,
    feedback: true,
    loss: "counter",
    k: 2,
    fanout: 1,
    periodMs: 100,
    messageBytesMax: 1_000,
    rumorsMax: 10,
    rememberMax: 100,
    contactsMax: 50,
    ...options,
  });

const push = (...rumors: string[]) => ({ rumors, known: [] });
const known = (...ids: string[]) => ({ rumors: [], known: ids });
const told = (node: RumorCore<string>) =>
  node.drain().flatMap((effect) => (effect.type === "send" ? [effect.message.rumors] : []));

test("a new rumor is sent at once, then in every period", (t) => {
  const node = core();
  node.tell("x", 50);
  t.is(node.deadline, 50);
  node.advance(50);
  t.deepEqual(told(node), [["x"]]);
  node.advance(149);
  t.deepEqual(told(node), []);
  node.advance(150);
  t.deepEqual(told(node), [["x"]]);
});

test("a received rumor is delivered once and forwarded a period later", (t) => {
  const node = core();
  node.receive("b", push("x"), 0);
  node.receive("c", push("x"), 1);
  const effects = node.drain();
  t.deepEqual(
    effects.filter(({ type }) => type === "heard"),
    [{ type: "heard", item: "x", from: "b" }],
  );
  t.deepEqual(effects.at(-1), { type: "send", to: "c", message: known("x") });
  t.is(node.deadline, 100);
});

test("feedback and counter: the k-th unnecessary contact ends interest, others do not", (t) => {
  const node = core();
  node.tell("x", 0);
  for (let now = 0; now < 1_000; now += 100) node.advance(now);
  t.is(node.metrics().hot!, 1);
  node.receive("b", known("x"), 1_000);
  t.is(node.metrics().hot!, 1);
  node.receive("c", known("x"), 1_000);
  t.is(node.metrics().hot!, 0);
  node.advance(1_100);
  t.is(node.deadline, Number.POSITIVE_INFINITY);
});

test("blind and counter: a rumor is sent k times, and there is no feedback", (t) => {
  const node = core({ feedback: false, k: 3 });
  node.tell("x", 0);
  for (let now = 0; now < 1_000; now += 100) node.advance(now);
  t.is(told(node).length, 3);
  node.receive("b", push("x"), 2_000);
  t.deepEqual(node.drain(), []);
});

for (const feedback of [true, false])
  test(`coin${feedback ? " with feedback" : ", blind"}: each contact that counts ends interest with probability 1/k`, (t) => {
    const k = 4;
    const rounds = 4_000;
    let contacts = 0;
    const random = seededRandom(7);
    for (let i = 0; i < rounds; i++) {
      const node = core({ feedback, loss: "coin", k, random, contactsMax: 1_000 });
      node.tell("x", 0);
      for (let now = 0; node.metrics().hot! > 0; now += 100) {
        node.advance(now);
        contacts++;
        if (feedback) node.receive("b", known("x"), now);
      }
    }
    // Geometric: mean k, deviation sqrt(k (k - 1)); five standard errors.
    t.true(Math.abs(contacts / rounds - k) < (5 * Math.sqrt(k * (k - 1))) / Math.sqrt(rounds));
  });

test("peers that never reply do not keep a rumor hot for ever", (t) => {
  const node = core({ contactsMax: 5 });
  node.tell("x", 0);
  for (let now = 0; now < 10_000; now += 100) node.advance(now);
  t.is(told(node).length, 5);
});

test("packets keep their size limit, and rumors that did not fit come first in the next one", (t) => {
  const node = core({ messageBytesMax: 25, feedback: false, k: 100 });
  for (const item of ["aaaaaaaaaa", "bbbbbbbbbb", "cccccccccc"]) node.tell(item, 0);
  node.advance(0);
  node.advance(100);
  t.deepEqual(told(node), [
    ["aaaaaaaaaa", "bbbbbbbbbb"],
    ["cccccccccc", "aaaaaaaaaa"],
  ]);
});

test("beyond rumorsMax the rumor sent most often is dropped", (t) => {
  const node = core({ rumorsMax: 2, messageBytesMax: 1 });
  node.tell("x", 0);
  node.advance(0);
  node.tell("y", 50);
  node.tell("z", 60);
  node.advance(60);
  node.advance(160);
  t.deepEqual(told(node), [["x"], ["y"], ["z"]]);
  t.is(node.metrics().crowded_out_total, 1);
});

test("items known from another source are reported as known; refused ones are neither spread nor reported", (t) => {
  const node = core({ classify: (item) => (item === "had" ? "known" : item === "bad" ? "refused" : "new") });
  node.receive("b", push("had", "bad", "new"), 0);
  t.deepEqual(node.drain(), [
    { type: "heard", item: "new", from: "b" },
    { type: "send", to: "b", message: known("had") },
  ]);
  t.is(node.metrics().hot!, 1);
});

const event = fc.record({
  kind: fc.constantFrom("tell", "push", "known", "advance"),
  item: fc.constantFrom("u", "v", "w", "x", "y", "z"),
  from: fc.constantFrom("b", "c", "zz"),
});

test("each rumor is delivered once, limits hold, and a node with hot rumors has a deadline", async (t) => {
  await fc.assert(
    fc.property(fc.array(event, { maxLength: 60 }), fc.nat(1_000), (events, seed) => {
      const node = core({ rumorsMax: 3, random: seededRandom(seed) });
      const announced: string[] = [];
      events.forEach(({ kind, item, from }, i) => {
        const now = i * 60;
        if (kind === "tell") node.tell(`${item}${i}`, now);
        else if (kind === "push") node.receive(from, push(item), now);
        else if (kind === "known") node.receive(from, known(item), now);
        else node.advance(now);
        for (const effect of node.drain()) {
          if (effect.type === "heard") announced.push(effect.item);
          else if (effect.type === "send") t.true(["b", "c", "d", "zz"].includes(effect.to));
        }
        t.true(node.metrics().hot! <= 3);
        if (node.metrics().hot! > 0) t.true(node.deadline < Number.POSITIVE_INFINITY);
      });
      t.is(new Set(announced).size, announced.length);
    }),
  );
});

test("a rumor that is larger than a packet is sent alone, and smaller ones do not overtake it for ever", (t) => {
  const node = core({ messageBytesMax: 4, fanout: 3 });
  for (const item of ["a", "large", "bb", "cc"]) node.tell(item, 0);
  node.advance(0);
  t.deepEqual(told(node), [["a"], ["large"], ["bb", "cc"]]);
});

test("a stream of new rumors does not postpone their sending, and exactly rememberMax ids are remembered", (t) => {
  const node = core({ rememberMax: 2 });
  for (const [i, item] of [..."xyz"].entries()) node.receive("b", push(item), i * 40);
  t.deepEqual([node.deadline, ...[..."xyz"].map((id) => node.remembers(id))], [100, false, true, true]);
});

const twenty = (bytes: number): string[] => [..."abcdefghijklmnopqrst"].map((letter) => letter.repeat(bytes));

test("a relay forwards all rumors within a period, even if they need many packets or wait for their turn", (t) => {
  for (const rumorsMax of [100, 5]) {
    const node = core({ queues: true, feedback: false, k: 1, rumorsMax });
    node.receive("b", push(...twenty(400)), 0);
    while (node.deadline <= 250) node.advance(node.deadline);
    t.deepEqual(told(node).flat().sort(), twenty(400));
  }
});

test("further packets keep to the send window, and a reply makes room before the transport does", (t) => {
  const link = { silentMs: 0, queuedBytes: 2 ** 20, deliveredBytes: 0, receivedBytes: 0 };
  const node = core({ queues: true, peers: ["b"], rumorsMax: 100, links: () => link as never });
  const items = twenty(16_384);
  node.receive("b", push(...items), 0);
  while (node.deadline <= 1_000) node.advance(node.deadline);
  t.is(told(node).length, 4);
  node.receive("b", known(items[1]!), 1_000);
  node.advance(1_000);
  t.is(told(node).length, 2);
});

test("a node is busy at one share of the queue with its own rumors, and at three with those of others", (t) => {
  const countUntilBusy = (add: (node: RumorCore<string>, item: string) => void): number => {
    const node = core({ queues: true, peers: [..."abcdefgh"], rumorsMax: 1, bytesOf: () => 2 ** 20 });
    let count = 0;
    while (!node.isBusy) add(node, `${count++}`);
    return count - 1;
  };
  const own = countUntilBusy((node, item) => node.tell(item, 0));
  const relayed = countUntilBusy((node, item) => node.receive("b", push(item), 0));
  t.deepEqual([own, relayed], [8, 24]);
});

test("a relay whose queue overflows reports the rumors that end early", (t) => {
  const relay = core({ queues: true, rumorsMax: 1, bytesOf: () => 32 * 2 ** 20 });
  relay.receive("b", { rumors: ["w", "x", "y", "z"], known: [] }, 0);
  const lost = relay.drain().filter(({ type }) => type === "lost");
  t.deepEqual(
    [lost, relay.metrics().crowded_out_total],
    [[{ type: "lost", metric: "crowded_out_total" }], 1],
  );
});

test("a node that hears no peer sends one packet in each period, however many rumors wait", (t) => {
  const node = core({ queues: true, messageBytesMax: 1, periodMs: 200, fanout: 1 });
  for (let i = 0; i < 50; i++) node.tell(`${i}`, 0);
  while (node.deadline < 1_000) node.advance(node.deadline);
  t.is(node.drain().length, 5);
});
