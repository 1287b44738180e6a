// Requests, searches and contacts, with answers that the test gives.
import test from "ava";
import { QuorumCall } from "../src/core/calls/quorum-call.ts";
import { ChordCore } from "../src/core/chord/chord-core.ts";
import { Fingers } from "../src/core/chord/fingers.ts";
import { identifierBits, identifierOf, xor } from "../src/core/identifiers.ts";
import { Router } from "../src/core/kademlia/router.ts";
import { Search } from "../src/core/kademlia/search.ts";
import { Requests } from "../src/core/requests.ts";
import { Table } from "./support/cores.ts";
import { entryOf } from "./support/replicas.ts";

const contact = (id) => ({ id, node: `${id}`, address: `at ${id}` });
const idsOf = (contacts) => contacts.map(({ id }) => id);

test("a request is repeated, fails once, and still takes a late answer of the right node for a while", (t) => {
  const eventsWith = (answerAt) => {
    const events = [];
    const requests = new Requests({
      timeoutMs: 10,
      attempts: 1,
      after: 6,
      send: (_, number) => events.push(`send ${number}`),
    });
    requests.ask("b", {}, 0, (answer, now) => events.push(`${answer} ${now}`), {
      attempts: 2,
      waits: 2,
      late: 2,
    });
    for (let now = 5; now <= 70; now += 5) {
      requests.advance(now);
      if (now === answerAt) for (const from of "cbb") requests.answered(from, 7, from, now);
    }
    return [...events, requests.deadline].join();
  };
  t.is(eventsWith(15), "send 7,b 15,Infinity");
  t.is(eventsWith(55), "send 7,send 7,undefined 40,b 55,Infinity");
  t.is(eventsWith(60), "send 7,send 7,undefined 40,Infinity");
});

test("a search asks the nearest nodes a few at a time, and each node on one path only", (t) => {
  const search = new Search({
    self: "1",
    id: 0,
    width: 3,
    parallel: 2,
    paths: 1,
    from: [40, 20, 30, 50].map(contact),
  });
  const answer = (id, ...ids) =>
    search.answered(contact(id), { contacts: ids.map(contact) }) ?? idsOf(search.next());
  t.deepEqual([idsOf(search.next()), search.next(), answer(30, 1, 5, 20)], [[20, 30], [], [5]]);
  search.silent(contact(20));
  t.deepEqual(
    [answer(5, 20), search.isOver, answer(40), search.isOver, idsOf(search.nearest)],
    [[40], false, [], true, [5, 30, 40]],
  );
  const disjoint = new Search({
    self: "1",
    id: 0,
    width: 2,
    parallel: 2,
    paths: 2,
    from: [20, 30].map(contact),
  });
  t.deepEqual(idsOf(disjoint.next()), [20, 30]);
  for (const id of [20, 30]) disjoint.answered(contact(id), { contacts: [5, 6].map(contact) });
  t.deepEqual(idsOf(disjoint.next()), [5, 6]);
});

function routerOf() {
  const events = [];
  const options = { contacts: 1, parallel: 1, paths: 1, requestTimeoutMs: 10, after: 0 };
  const router = new Router(options, {
    self: contact(0),
    send: (to, _, { $case }) => events.push(`${$case} ${to}`),
    tell: ({ type, node, contact }) => events.push(`${type} ${node ?? contact.address}`),
    silent: (node) => events.push(`silent ${node}`),
    isLeaving: () => false,
  });
  const at = (now, act = () => {}) => {
    router.now = now;
    router.advance();
    act();
    return events.splice(0).join();
  };
  return { router, at };
}

test("a router connects to each address once, checks an old contact for a new one, and forgets a silent one late", (t) => {
  const { router, at } = routerOf();
  const add =
    (...contacts) =>
    () =>
      contacts.map((one) => router.add(one));
  t.is(
    at(0, add(contact(0), contact(8), contact(8), { ...contact(8), address: "moved" })),
    "connect at 8,connect moved",
  );
  t.deepEqual([at(0, add(contact(9))), at(10), at(20)], ["connect at 9,search 8", "search 8", "silent 8"]);
  t.deepEqual(idsOf(router.nearest(8, 5)), [9, 0]);
  t.deepEqual([at(30, () => router.retry(1)), at(40), at(50)], ["search 8", "search 8", "silent 8"]);
  const removing = () => router.removeSilent();
  t.deepEqual(
    [at(600_019, removing), at(600_020, removing), at(600_030, () => router.retry(2))],
    ["", "disconnect 8", ""],
  );
  t.is(at(600_030, add({ ...contact(8), address: "moved" })), "connect moved,search 9");
});

test("a node with a slow disk stays a contact, and a node that speaks again is no longer silent", (t) => {
  const { router, at } = routerOf();
  const answers = [];
  router.add(contact(8));
  router.ask(contact(8), { $case: "store" }, (answer) => answers.push(answer));
  for (const now of [10, 20, 30]) at(now);
  router.answered("8", 1, "late");
  t.deepEqual([answers, router.table.size], [[undefined, "late"], 1]);
  router.search(8, 1, "", () => answers.push("done"));
  for (const now of [40, 50]) at(now);
  router.add(contact(8));
  t.deepEqual([answers.length, at(700_000, () => [router.retry(0), router.removeSilent()])], [3, ""]);
  const bits = Array.from(
    { length: 13 },
    (_, round) => identifierBits - 1 - Math.floor(Math.log2(xor(0, router.placeFor(round)))),
  );
  t.deepEqual(bits, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 0]);
});

test("a call counts only complete replicas of the oldest table, and asks the others again after a pause", (t) => {
  const call = new QuorumCall({ number: 1, id: 0, key: "k" }, 2, 2, { wall: () => 0 });
  const next = () => call.next([..."abcd"]).join("");
  const answer = (node, foundedAt, said = {}) => call.answered(node, { foundedAt }, said) ?? next();
  const [older, newer] = [entryOf("k", 1), entryOf("k", 2)];
  t.deepEqual(
    [next(), next(), answer("a", 9), answer("b", 5, { entry: older }), answer("c", 0, { entry: newer })],
    ["ab", "", "", "c", "d"],
  );
  call.silent("d");
  t.deepEqual([next(), call.isWaiting, call.isEnough, call.found], ["", false, false, newer]);
  call.pause();
  t.deepEqual(
    [next(), answer("a", 5, { newer: newer.stamp }), call.isEnough, call.asked],
    ["a", "", true, [..."abcd"]],
  );
  t.deepEqual([call.agreed(older), call.agreed(undefined), call.overtakenBy], [["b"], ["a"], newer.stamp]);
  call.again(newer);
  t.deepEqual(
    [next(), answer("a", 5, { newer: newer.stamp }), call.isEnough, call.overtakenBy],
    ["ab", "", false, undefined],
  );
});

test("an owner asks itself first, and a node that did not answer last until it speaks again", (t) => {
  const table = new Table(3, { repairIntervalMs: 1_000_000 });
  table.put("n1", "k", "1");
  const [first, second, self] = table.lookup("n1", "k");
  const asked = () => {
    const { call, ending } = table.begin(self, "k");
    table.run(1_000, () => ending() !== undefined);
    return call.asked;
  };
  const { requests } = table.metrics(self);
  t.deepEqual([asked(), table.metrics(self).requests - requests], [[self, first], 1]);
  table.cut.add(`${first}>${self}`);
  t.deepEqual(
    [asked(), asked()],
    [
      [self, first, second],
      [self, second],
    ],
  );
  table.cut.clear();
  table.put(first, "k", "2");
  t.deepEqual(asked(), [self, first]);
  t.like(table.metrics(self), { entries: 1, members: 3, complete: 1, calls: 0 });
});

test("kademlia: a lookup returns the nearest nodes, and a node that returns without its values gets them again", (t) => {
  const table = new Table(6, { kind: "kademlia" });
  const far = (node) => xor(identifierOf(node), identifierOf("k"));
  const owners = table.members.toSorted((a, b) => far(a) - far(b)).slice(0, 3);
  t.deepEqual(table.lookup("n2", "k"), owners);
  table.put("n2", "k", "1");
  table.run(9_000);
  t.like(table.metrics(owners[0]), { entries: 1, contacts: 5, calls: 0 });
  table.stop(owners[0]);
  table.run(5_000);
  table.start(owners[0], []);
  table.run(9_000);
  t.true(table.holders("k").includes(owners[0]));
});

test("fingers are refreshed in turn, except those that the successors cover", (t) => {
  const fingers = new Fingers(0, 5);
  const turns = (lastSuccessor, count) =>
    Array.from({ length: count }, () => fingers.next(contact(lastSuccessor))).join("");
  t.deepEqual([turns(4, 4), turns(0, 5), turns(3, 4)], ["4343", "43210", "4324"]);
  for (const [index, id] of [
    [4, 20],
    [3, 20],
    [2, 5],
  ])
    fingers.set(index, contact(id));
  fingers.forget(contact(20));
  t.deepEqual(idsOf([...fingers]), [5]);
});

/** Nodes of Chord on a ring of 64 identifiers. `reaches` decides which messages arrive. */
class Ring {
  now = 0;
  cores = new Map();
  joined = [];
  reaches = () => true;

  constructor(founders) {
    this.founders = founders.map(contact);
  }

  start(...ids) {
    for (const id of ids) {
      const times = { stabilizeIntervalMs: 100, requestTimeoutMs: 20, after: this.now * 1_000 };
      const seeds = this.founders.filter((one) => one.id !== id);
      const founders = seeds.length < this.founders.length ? this.founders : [];
      this.cores.set(
        `${id}`,
        new ChordCore({ self: contact(id), bits: 6, successors: 2, founders, seeds, ...times }),
      );
    }
    return this;
  }

  run(ms) {
    for (const end = this.now + ms; this.now < end; this.now += 10) {
      for (const core of this.cores.values()) if (core.deadline <= this.now) core.advance(this.now);
      for (const [from, core] of this.cores)
        for (const { type, to, message, owners } of core.drain()) {
          if (type === "joined") this.joined.push(+from);
          else if (type === "found") this.found = idsOf(owners);
          else if (this.reaches(+from, +to)) this.cores.get(to)?.receive(from, message, this.now);
        }
    }
    return this;
  }

  /** For each node: its predecessors and its successors. */
  get pointers() {
    return [...this.cores.values()].map(({ pointers, predecessors }) =>
      pointers ? `${idsOf(predecessors)}<>${idsOf(pointers.successors)}` : "none",
    );
  }
}

test("founders start together once all are up, and other nodes wait for them", (t) => {
  const ring = new Ring([10, 30, 50]).start(10, 30, 20).run(2_000);
  t.deepEqual(ring.joined, []);
  ring.start(50).run(2_000);
  t.deepEqual([ring.joined.at(-1), ring.joined.length], [20, 4]);
  t.deepEqual(ring.pointers, ["50,30<>20,30", "20,10<>50,10", "10,50<>30,50", "30,20<>10,20"]);
  ring.cores.get("10").find(55, ring.now);
  t.deepEqual(ring.run(100).found, [10, 20]);
  const { pointers } = ring;
  t.deepEqual(ring.start(30).run(2_000).pointers, pointers, "a restarted founder joins the ring");
});

test("two rings that a partition has made merge again", (t) => {
  const ring = new Ring([5, 15, 25]).start(5, 15, 25, 35, 45, 55).run(4_000);
  const { pointers } = ring;
  const side = (id) => [5, 25, 45].includes(id);
  ring.reaches = (from, to) => side(from) === side(to);
  t.deepEqual(ring.run(3_000).pointers.slice(0, 2), ["45,25<>25,45", "55,35<>35,55"]);
  ring.reaches = () => true;
  t.deepEqual(ring.run(6_000).pointers, pointers);
});

test("a route that names a node twice yields each owner once", (t) => {
  const table = new Table(12, { kind: "ring" });
  const core = table.core("n1");
  const numbers = Array.from({ length: 20 }, (_, i) => core.lookup(`k${i}`, table.now));
  const seek = core.drain().find(({ type }) => type === "seek");
  core.routeFound(seek.number, { owners: ["n2", "n2", "n3"], path: ["n1"] }, table.now);
  const [found] = core.drain().filter(({ number }) => numbers.includes(number));
  t.deepEqual(found.owners, ["n2", "n3"]);
});
