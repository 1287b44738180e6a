// What a node remembers of its peers' starts, and of its own decision to begin a cluster.
import test from "ava";
import { ClusterGuard } from "../src/cluster-guard.ts";
import {
  identityOfCopy,
  identityOfRecovery,
  meet,
  newIdentity,
  refusalAfterRecovery,
} from "../src/cluster-identity.ts";

const founders = ["a/1", "b/1", "c/1"];
const founder = (id) => ({ ...newIdentity(id, "1"), founders, settled: true, undecided: undefined });

function guardOf(id, lineage, more = {}) {
  const events = [];
  const guard = new ClusterGuard({
    ...{ id, cluster: "shop", epoch: 1, lineage, ...more },
    met: () => events.push("met"),
    learned: () => events.push("learned"),
    announce: (peers) => events.push(`announced to ${peers}`),
  });
  return Object.assign(guard, { events });
}

test("a start is outdated if a later one, or another one with the same number, was admitted before", (t) => {
  for (const [before, how, after, isRefused] of [
    [[5, "x"], "comes", [5, "x"], false],
    [[5, "x"], "comes", [6, "y"], false],
    [[5, "x"], "comes", [5, "y"], true],
    [[5, "x"], "admits", [4, "y"], true],
    [[5, "x"], "found", [4, "y"], false],
    [[5, undefined], "comes", [5, undefined], false],
    [[5, undefined], "comes", [4, undefined], true],
  ]) {
    const a = guardOf("a", founder("a"));
    const [first, second] = [before, after].map(([epoch, start]) =>
      guardOf("b", founder("b"), { epoch, start }),
    );
    a.judge("b", first.say(), how);
    t.deepEqual(a.events, how === "found" ? [] : ["met"]);
    // A refusal does not make the node forget.
    for (let i = 0; i < 2; i++) {
      const reason = a.judge("b", second.say(), "comes") ?? "";
      t.deepEqual(
        [reason !== "", second.provesOutdated(reason)],
        [isRefused, isRefused],
        `${before} ${after}`,
      );
      for (const [id, epoch] of [
        ["c", after[0]],
        ["b", 44],
        ["b", after[0] + 1],
      ])
        t.false(guardOf(id, founder(id), { epoch }).provesOutdated(reason));
    }
  }
  const reason = guardOf("a", founder("a"));
  reason.judge("b", guardOf("b", founder("b"), { epoch: 50 }).say(), "comes");
  const text = reason.judge("b", guardOf("b", founder("b"), { epoch: 12 }).say(), "comes");
  t.false(guardOf("b", founder("b"), { epoch: 1 }).provesOutdated(text));
});

test("of very many peers, the one that was not met for the longest time is forgotten", (t) => {
  const a = guardOf("a", founder("a"));
  const judge = (id, epoch) => a.judge(id, guardOf(id, founder(id), { epoch }).say(), "comes");
  for (const id of ["b", "c", "b"]) judge(id, 5);
  for (let i = 0; i < 9_999; i++) a.judge(`old-${i}`, undefined, "comes");
  t.deepEqual([Boolean(judge("b", 4)), Boolean(judge("c", 4))], [true, false]);
});

test("a node learns nothing from a peer that it has only found, and undecided nodes remember each other's starts", (t) => {
  const fresh = (id, epoch) => guardOf(id, newIdentity(id, "2"), { epoch });
  const d = fresh("d", 1);
  d.judge("a", guardOf("a", founder("a")).say(), "found");
  d.judge("e", fresh("e", 2).say(), "comes");
  t.deepEqual(
    [d.events.splice(0), d.lineage.founders.toSorted()],
    [
      ["learned", "met"],
      ["d/2", "e/2"],
    ],
  );
  t.truthy(d.judge("e", fresh("e", 1).say(), "comes"));
  d.judge("a", guardOf("a", founder("a")).say(), "admits");
  t.deepEqual(d.events, ["learned", "announced to e", "met"]);
  for (const one of [d, guardOf("d", d.lineage)]) t.false(Buffer.from(one.say()).includes("undecided"));
});

test("a node is no longer undecided once it founds a cluster, or a group with other voters has decided with it", (t) => {
  for (const [decide, isAdmitted] of [
    [(a) => a.found(["a", "b"]), false],
    [(a) => a.settle(["a", "b", "c", "d"]), false],
    [(a) => a.begin(), false],
    [(a) => a.settle(["a"]), true],
  ]) {
    const [a, b] = ["a", "b"].map((id) => guardOf(id, newIdentity(id, "2")));
    a.judge("b", b.say(), "comes");
    decide(a);
    t.is(guardOf("c", founder("c")).judge("a", a.say(), "comes") === undefined, isAdmitted, String(decide));
  }
});

test("founders need not wait for a peer without a greeting", (t) => {
  const a = guardOf("a", newIdentity("a", "1"));
  t.false(a.found(["a", "b"]));
  a.judge("b", undefined, "comes");
  t.deepEqual([a.found(["a", "b"]), a.found(["a", "b", "c"])], [true, false]);
});

test("a node begins a cluster alone only if no other cluster has admitted it, also after a restart", (t) => {
  const alone = guardOf("a", newIdentity("a", "1"));
  t.deepEqual([alone.begin(), alone.events[0], guardOf("a", alone.lineage).begin()], [true, "learned", true]);
  const joined = guardOf("d", newIdentity("d", "1"));
  joined.judge("a", alone.say(), "comes");
  t.deepEqual([joined.begin(), guardOf("a", founder("a")).begin()], [false, false]);
});

test("a recovered cluster refuses old nodes, other survivors and copies, and its new nodes know why", (t) => {
  const recovered = identityOfRecovery(founder("a"), "x");
  const { identity: joined } = meet(newIdentity("d", "1"), recovered, true);
  for (const [other, advice] of [
    [founder("b"), /cluster of [ad] was recovered, and b belongs/],
    [identityOfCopy(founder("b")), /cluster of [ad] was recovered, and b belongs/],
    [identityOfRecovery(founder("b"), "y"), /recovered separately/],
    [identityOfRecovery({ ...recovered, mark: "b/1" }, "y"), /cluster of b was recovered, and [ad] belongs/],
  ])
    for (const own of [recovered, joined])
      for (const [here, there] of [
        [own, other],
        [other, own],
      ])
        t.regex(guardOf("x", here).judge("y", guardOf("y", there).say(), "admits"), advice);
  t.is(refusalAfterRecovery(recovered, { ...newIdentity("z", "1"), settled: true }), undefined);
});

test("a node whose folder was copied up to four times is still known", (t) => {
  let copy = founder("b");
  for (let copies = 1; copies <= 5; copies++) {
    copy = identityOfCopy(copy);
    t.is(meet(founder("a"), copy, false).same, copies <= 4);
  }
});

test("a peer of 1.x keeps a new node from founding, until that peer is upgraded or the node has a cluster", (t) => {
  const afterMeeting = (lineage = newIdentity("a", "1")) => {
    const guard = guardOf("a", lineage);
    t.is(guard.foundingObstacle(), undefined);
    guard.metOldRelease("b", "tcp://127.0.0.1:7102");
    return guard;
  };
  const waiting = afterMeeting();
  waiting.judge("c", guardOf("c", newIdentity("c", "3")).say(), "comes");
  t.false(waiting.begin());
  t.regex(waiting.foundingObstacle(), /has met b at tcp.*From 1\.x/);
  waiting.judge("b", guardOf("b", newIdentity("b", "2")).say(), "comes");
  t.is(waiting.foundingObstacle(), undefined);
  const alone = afterMeeting();
  alone.settle(["a"]);
  t.is(alone.foundingObstacle(), undefined);
  t.is(afterMeeting({ ...newIdentity("a", "1"), settled: true }).foundingObstacle(), undefined);
});
