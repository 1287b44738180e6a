// What one core answers about keys that it may not vouch for, and which answers it counts.
import { createHybridClock } from "@coterie/clocks";
import { seededRandom } from "@coterie/host";
import test from "ava";
import { ClientCalls } from "../../src/core/calls/client-calls.ts";
import { combine, isNewer } from "../../src/core/storage/entry.ts";
import { Table } from "../support/cores.ts";
import { entryOf } from "../support/replicas.ts";

/** Gives a core a message, and returns its answer. */
function ask(table, id, $case, value) {
  const core = table.core(id);
  core.receive("n9", { number: 7, address: "n9", kind: { $case, value } }, table.now);
  const effects = core.drain().flatMap((effect) => effect.whenDurable ?? effect);
  return effects.find(({ message }) => message?.number === 7).message.kind.value;
}

/** Stops a node for longer than tombstones are kept, and starts it without any contact. */
function returnLate(table, id) {
  for (const other of table.members) table.stop(other);
  table.run(200_000);
  table.start(id);
}

test("kademlia: a node that was away too long returns a value only after another node has sent it", (t) => {
  const table = new Table(3, { kind: "kademlia" });
  table.put("n1", "k", "1");
  table.run(5_000);
  const entry = table.core("n2").replica.get("k");
  returnLate(table, "n2");
  table.run(5_000);
  const search = () => ask(table, "n2", "search", { id: 0, key: "k" });
  t.like(search(), { entry: undefined, unverified: true });
  ask(table, "n2", "store", { entries: [entry] });
  t.like(search(), { entry, unverified: false });
});

test("a node vouches neither for keys that it does not own, nor for any once it is no member", (t) => {
  const table = new Table(5);
  const owners = table.lookup("n1", "k");
  const vouches = (id) => [
    ask(table, id, "read", { keys: ["k"] }).status.foundedAt > 0,
    ask(table, id, "write", { entries: [entryOf("k")] }).status.foundedAt > 0,
  ];
  for (const id of table.members) t.deepEqual(vouches(id), Array(2).fill(owners.includes(id)));
  table.members = [];
  table.run(300);
  t.deepEqual(vouches(owners[0]), [false, false]);
});

for (const kind of ["members", "kademlia"]) {
  test(`${kind}: a late answer to a write's first attempt does not confirm its second`, (t) => {
    const table = new Table(3, { kind });
    table.put("n2", "k", "ahead", { after: { wallMs: 9_000_000, logical: 0, writer: "" } });
    table.run(100);
    const core = table.core("n1");
    const call = core.call("k", { value: Uint8Array.of(1), deleted: false }, table.now);
    const first = call.entry;
    const sends = (id) =>
      table
        .core(id)
        .drain()
        .flatMap((effect) => effect.whenDurable ?? effect);
    // Only the first attempt travels, and every node answers it.
    for (let round = 0; round < 6; round++)
      for (const id of table.members)
        for (const { type, to, message } of sends(id)) {
          t.not(type, "done");
          const entry = message?.kind.value.entries?.[0];
          if (message && (entry ?? first) === first) table.core(to).receive(id, message, table.now);
        }
    t.deepEqual([call.entry === first, call.sure], [false, []]);
  });

  test(`${kind}: a node that restarts alone does not count itself as a majority`, (t) => {
    const table = new Table(3, { kind });
    for (const id of ["n2", "n3"]) table.fail(id);
    table.start("n1", table.disk("n1", true));
    if (kind === "kademlia") table.core("n1").addContact("n2", "n2", table.now);
    table.run(9_000);
    t.deepEqual([table.put("n1", "k", "1"), table.get("n1", "k", 500)], ["timeout", "timeout"]);
  });
}

const yearMs = 365 * 86_400_000;
const contentOf = (text) => ({ value: new TextEncoder().encode(text), deleted: false });
const aheadBy = (table, ms) => ({ follows: { wallMs: 1_000_000 + table.now + ms, logical: 0, writer: "" } });

for (const kind of ["members", "kademlia"])
  test(`${kind}: a timestamp from the future dates only its own key, also after a restart`, (t) => {
    const table = new Table(3, { kind });
    table.put("n1", "k", "ahead", aheadBy(table, yearMs));
    table.put("n2", "k", "later");
    table.run(100);
    table.start("n3");
    for (const id of table.members) {
      t.is(table.get(id, "k"), "later");
      t.true(table.begin(id, id, contentOf("1")).call.entry.stamp.wallMs < yearMs);
    }
  });

test("a node's last acknowledged write wins, however its calls overlap, fail and meet other clocks", (t) => {
  for (let seed = 0; seed < 500; seed++) {
    const random = seededRandom(seed);
    const pick = (values) => values[random.between(0, values.length - 1)];
    let wallMs = 1_000;
    const wall = () => wallMs;
    const clock = createHybridClock({ wall });
    const calls = new ClientCalls({
      clock,
      wall,
      keepDeletedMs: 1e6,
      writer: "b#1",
      pauseMs: 1,
      tell: () => {},
    });
    /** Each replica's entry. A value is the number of its call, and 0 if another node wrote it. */
    const replicas = [undefined, undefined, undefined];
    const store = (i, entry) => (replicas[i] = replicas[i] ? combine(replicas[i], entry) : entry);
    const foreign = { wallMs: pick([0, 1_002, 5_000, yearMs]), logical: pick([0, 65_535]), writer: "c#1" };
    for (const i of [0, 1]) store(i, { value: 0, stamp: foreign });
    const [begun, sent] = [[], new Set()];
    let acknowledged = 0;
    for (let step = 0; step < 60; step++) {
      wallMs = pick([...Array(20).fill(wallMs), wallMs + 1, wallMs + 1, 1_000, 2 * yearMs]);
      const call = pick([undefined, ...begun.filter((one) => calls.isOpen(one))]);
      const i = random.between(0, 2);
      if (call === undefined) {
        const entry = calls.entry("k", { value: begun.length + 1, expiresAtMs: pick([undefined, 9]) });
        begun.push(calls.begin("k", entry, 2, 3, 0));
      } else if (random.float() < 0.1) calls.abandon(call.number);
      else {
        sent.add(call.entry);
        const { stamp } = store(i, call.entry);
        call.answered(
          `${i}`,
          { foundedAt: 1 },
          { newer: isNewer(stamp, call.entry.stamp) ? stamp : undefined },
        );
        if (!call.isEnough || calls.isRedated(call)) continue;
        calls.finish(call, "done");
        acknowledged = Math.max(acknowledged, begun.indexOf(call) + 1);
      }
      // Any message may arrive late.
      if (sent.size > 0 && random.float() < 0.1) store(i, pick([...sent]));
      const [one, other] = replicas.filter((_, j) => j !== i);
      const { value } = one && other ? combine(one, other) : (one ?? other);
      if (value < acknowledged) return t.fail(`seed ${seed}: read ${value} after ${acknowledged}`);
    }
  }
  t.pass();
});

for (const isAborted of [false, true])
  test(`an earlier put that arrives late leaves a later one that is ${isAborted ? "aborted" : "done"}`, (t) => {
    const table = new Table(2);
    table.cut.add("n1>n2");
    const { ending } = table.begin("n1", "k", contentOf("running"));
    table.run(10);
    table.cut.clear();
    const { call } = table.begin("n1", "k", contentOf("done"));
    if (isAborted) table.core("n1").abandon(call.number);
    table.run(500);
    t.deepEqual([ending().type, table.get("n2", "k")], ["done", "done"]);
  });

test("a call that began before the members were known needs their quorum", (t) => {
  const table = new Table(3);
  table.views.set("client", []);
  table.start("client");
  const calls = [table.begin("client", "k", contentOf("1")), table.begin("client", "k")];
  table.views.clear();
  table.run(500);
  for (const { ending } of calls) t.true(ending().call.sure.length >= 2);
});

test("a new client trusts a lone node only after the others are given up", (t) => {
  const table = new Table(3);
  for (const id of ["n2", "n3"]) table.fail(id);
  table.run(1_000);
  table.start("client");
  t.deepEqual([table.put("client", "k", "1"), table.get("client", "k", 500)], ["timeout", "timeout"]);
  table.core("n1").acceptLoss(table.now);
  t.deepEqual([table.put("client", "k", "2"), table.get("client", "k")], ["done", "2"]);
});

test("kademlia: a new node's calls need the table's quorum, also before it has joined", (t) => {
  const table = new Table(5, { kind: "kademlia", copies: 5 });
  for (const id of table.members) if (id !== "n1") table.fail(id);
  table.run(5_000);
  table.members = [];
  table.start("new");
  const calls = [table.begin("new", "k", contentOf("1")), table.begin("new", "k")];
  table.core("new").addContact("n1", "n1", table.now);
  table.run(2_000);
  for (const { call, ending } of calls) t.deepEqual([call.needed, ending()], [3, undefined]);
});
