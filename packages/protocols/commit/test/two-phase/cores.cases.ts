import { equal, ok } from "node:assert/strict";
import { seededRandom } from "@coterie/host";
import test from "ava";
import { arbiterOf, isOlder, siteKey, siteOf, transactionId } from "../../src/core/transaction-id.ts";
import { message, node, sent } from "../support/core.ts";
import { CoreNetwork } from "../support/core-network.ts";

const ids = ["a", "b", "c"];
const terminations = {
  "the coordinator": {},
  "Paxos Commit": { termination: "paxos", acceptors: ids },
  "a replicated log": { termination: "replicated", voters: ids },
  "a quorum": { termination: "quorum" },
};

/** Checks that all participants have carried out the outcome of each transaction, and that no node has anything left to do. */
function checkEnd(net, context) {
  const transactions = new Set([...net.states.values()].flatMap((states) => [...states.keys()]));
  for (const transaction of transactions) {
    const states = ids.map((id) => net.states.get(id).get(transaction));
    const text = `${context}: ${transaction} is ${states}`;
    ok(!states.includes("prepared"), text);
    ok(!(states.includes("committed") && states.includes("aborted")), text);
    const status = net.endings.get(transaction)?.status;
    if (status === "committed") ok(!states.includes("aborted"), text);
    if (status === "aborted") ok(!states.includes("committed"), text);
  }
  for (const [branch, state] of net.steps)
    ok(["committed", "aborted", "read-only"].includes(state), `${context}: ${branch} is ${state}`);
  for (const [id, core] of net.cores) {
    equal([...core.participants.unprepared()].length, 0, `${context}: ${id} has unfinished work`);
    equal(core.coordinator.size, 0, `${context}: ${id} has open transactions`);
    equal([...core.participants.inDoubt()].length, 0, `${context}: ${id} is in doubt`);
    equal(core.deadline, Number.POSITIVE_INFINITY, `${context}: ${id} is still busy`);
  }
}

for (const [name, options] of Object.entries(terminations))
  test(`${name} decides: after crashes and lost messages, all participants agree and nothing is left to do`, (t) => {
    let committed = 0;
    for (let seed = 1; seed <= 6; seed++) {
      const random = seededRandom(seed);
      const net = new CoreNetwork(ids, options, seed);
      net.vote = () => {
        const drawn = random.float();
        if (drawn < 0.8) return "yes";
        return drawn < 0.9 ? "read-only" : { reason: "full", conflict: drawn < 0.95 };
      };
      Object.assign(net, { loss: 0.1, duplicate: 0.1, delayMsMax: 30, failures: 0.2 });
      for (let i = 0; i < 25; i++) {
        net.run(random.between(0, random.float() < 0.1 ? 2_000 : 60));
        const id = ids[random.between(0, 2)];
        if (!net.cores.has(id)) net.start(id);
        else if (random.float() < 0.15) net.crash(id);
        else {
          const key = random.float() < 0.2 ? `key ${i}` : "";
          const transaction = net.begin(
            id,
            ids.filter(() => random.float() < 0.7),
            { key },
          );
          if (random.float() < 0.2) net.later(random.between(0, 100), () => net.giveUp(id, transaction));
        }
      }
      for (const id of ids) if (!net.cores.has(id)) net.start(id);
      Object.assign(net, { loss: 0, duplicate: 0, delayMsMax: 5, failures: 0 });
      net.run(30_000);
      checkEnd(net, `seed ${seed}`);
      committed += [...net.endings.values()].filter(({ status }) => status === "committed").length;
    }
    t.true(committed > 20);
  });

/** Three nodes whose participants have recovered. */
function open(options, seed) {
  const net = new CoreNetwork(ids, options, seed);
  net.run(10);
  return net;
}

/** The most messages of a transaction of node a without failures, by the participants' nodes. */
const messages = {
  "the coordinator": { b: 4, bc: 8, abc: 12 },
  "Paxos Commit": { b: 14, bc: 21, abc: 29 },
  "a replicated log": { b: 6, bc: 10, abc: 15 },
  "a quorum": { b: 4, bc: 21, abc: 27 },
};

for (const [name, options] of Object.entries(terminations)) {
  test(`${name} decides: without failures, no message is repeated`, (t) => {
    const net = open(options);
    // Only a node's first transaction asks the acceptors for their age.
    net.begin("a", ["b"]);
    net.run(20_000);
    for (const [sites, expected] of Object.entries(messages[name])) {
      const before = net.sent;
      const transaction = net.begin("a", [...sites]);
      net.run(50);
      t.like(net.endings.get(transaction), { status: "committed", unfinished: [], heuristic: [] });
      net.run(20_000);
      t.true(net.sent - before <= expected, `${sites}: ${net.sent - before}`);
    }
    checkEnd(net, name);
  });

  test(`${name} decides: a transaction that nothing has changed, and one that a participant refuses`, (t) => {
    const net = open(options);
    net.vote = () => "read-only";
    const reading = net.begin("a", ids);
    net.run(50);
    t.like(net.endings.get(reading), { status: "committed", unfinished: [] });
    for (const conflict of [false, true]) {
      net.vote = (id) => (id === "b" ? { reason: "full", conflict } : "yes");
      const refused = net.begin("a", ids);
      net.run(1_000);
      const reason = conflict ? "conflict" : "refused";
      t.like(net.endings.get(refused), {
        status: "aborted",
        reason,
        participant: { node: "b", name: "store" },
      });
    }
    net.run(20_000);
    checkEnd(net, name);
  });

  test(`${name} decides: an operator's decision is reported as damage if it differs`, (t) => {
    for (const forced of [true, false]) {
      const net = open(options);
      const transaction = net.begin("a", ids);
      net.run(50, () => net.states.get("b").get(transaction) === "prepared");
      t.true(net.cores.get("b").participants.force("store", transaction, forced));
      net.run(20_000);
      t.is(net.states.get("b").get(transaction), forced ? "committed" : "aborted");
      t.is(net.states.get("c").get(transaction), "committed");
      t.deepEqual(net.damages, forced ? [] : [{ id: "b", transaction, commit: true }]);
      t.deepEqual(net.endings.get(transaction).heuristic, forced ? [] : [{ node: "b", name: "store" }]);
      t.is(net.cores.get("b").deadline, Number.POSITIVE_INFINITY);
    }
  });

  test(`${name} decides: if any node fails at any moment, ${options.termination ? "the others end the transaction" : "it ends when the node is back"}`, (t) => {
    for (const failing of ids)
      for (let ms = 0; ms < 24; ms += 2) {
        const context = `${failing} fails after ${ms} ms`;
        const net = open(options, ms);
        const transaction = net.begin("a", ids);
        net.later(2_000, () => net.giveUp("a", transaction));
        net.run(ms);
        net.crash(failing);
        net.run(5_000);
        const others = ids.filter((id) => id !== failing);
        const isInDoubt = others.some((id) => net.states.get(id).get(transaction) === "prepared");
        if (options.termination) ok(!isInDoubt, context);
        const before = net.sent;
        net.run(20_000);
        if (options.termination) ok(net.sent - before < 60, `${context}: ${net.sent - before} messages`);
        net.start(failing);
        net.run(30_000);
        checkEnd(net, context);
      }
    t.pass();
  });

  test(`${name} decides: a caller that gives up is told the outcome, or that it is in doubt`, (t) => {
    for (let ms = 0; ms < 30; ms++) {
      const net = open(options, ms);
      const transaction = net.begin("a", ids);
      net.run(ms);
      const ending = net.giveUp("a", transaction) ?? net.endings.get(transaction);
      net.run(20_000);
      const expected = net.states.get("b").get(transaction) === "committed" ? "committed" : "aborted";
      if (ending.status !== "in-doubt") equal(ending.status, expected, `after ${ms} ms`);
      checkEnd(net, `after ${ms} ms`);
    }
    t.pass();
  });
}

/** Node b, as a subordinate of a's transaction, has work at c and has asked for its vote. */
function subordinate() {
  const core = node("b");
  const superior = transactionId({ node: "a", log: "log", startedAt: 1_000, serial: 1 });
  const id = core.coordinator.begin("", 1_000, 0, superior);
  core.coordinator.enlist(id, { node: "c", name: "store" });
  core.coordinator.commit(id, 0);
  core.drain();
  const receive = (kind) => {
    core.receive("c", message(id, kind), 1);
    return core.drain();
  };
  return { core, id, superior, receive };
}

test("a subordinate coordinator stores its vote, and carries out the decision of its superior", (t) => {
  for (const commit of [true, false]) {
    const { core, id, superior, receive } = subordinate();
    const [vote, ...others] = receive({ $case: "yes", value: true });
    t.deepEqual(others, []);
    const record = { transaction: id, participants: [{ node: "c", name: "store" }], key: "", superior };
    t.deepEqual(vote, {
      type: "persist",
      records: [{ kind: { $case: "promised", value: record } }],
      whenDurable: [{ type: "promised", transaction: id, readOnly: false }],
    });
    t.is(core.coordinator.conclude(id, commit, new Error("no"), 2), commit);
    if (commit) {
      t.deepEqual(core.drain()[0].records, [{ kind: { $case: "commit", value: record } }]);
      core.coordinator.decided(id, 2);
    }
    t.deepEqual(sent(core.drain()), [{ to: "c", kind: { $case: "decision", value: commit } }]);
    if (commit) receive({ $case: "done", value: { heuristic: false } });
    t.is(core.coordinator.size, 0);
    core.advance(5_000);
    t.deepEqual(core.drain()[0].records, [{ kind: { $case: "ended", value: id } }]);
  }
});

test("a subordinate coordinator stores nothing if nothing has changed behind it", (t) => {
  const { core, id, receive } = subordinate();
  t.deepEqual(
    receive({ $case: "readOnly", value: true }).map(({ type, readOnly }) => [type, readOnly]),
    [
      ["promised", true],
      ["ended", undefined],
    ],
  );
  t.false(core.coordinator.conclude(id, true, new Error("no"), 2));
  t.deepEqual(core.drain(), []);
});

test("messages of an unknown kind are ignored, also about unknown transactions", (t) => {
  const net = open({});
  const transaction = net.begin("a", ids);
  const [core] = net.cores.values();
  for (const id of [transaction, transaction.replace("a:", "b:"), "?", ""])
    core.receive("b", { transaction: id, participant: "store" }, net.now);
  t.deepEqual(core.drain(), []);
  net.run(20_000);
  checkEnd(net, "afterwards");
});

test("ids are ordered by age, and the order is the same everywhere", (t) => {
  const idOf = (startedAt, serial, at = "a") => transactionId({ node: at, log: "log", startedAt, serial });
  const ordered = [idOf(1, 9), idOf(2, 1), idOf(2, 2), idOf(2, 1, "b"), idOf(35, 1), idOf(36, 1)];
  for (const [i, one] of ordered.entries())
    for (const [k, other] of ordered.entries()) t.is(isOlder(one, other), i < k, `${one} ${other}`);
  t.is(arbiterOf("?"), undefined);
  t.is(arbiterOf(idOf(1, 1)), undefined);
  for (const site of [
    { node: "a", name: "store" },
    { node: "a", name: "x/y" },
  ])
    t.deepEqual(siteOf(siteKey(site)), site);
});
