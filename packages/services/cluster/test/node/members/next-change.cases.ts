import { seededRandom } from "@coterie/host";
import test from "ava";
import { nextChange } from "../../../src/core/next-change.ts";

const settings = { votersMax: 3, steadyMs: 10_000, replaceAfterMs: 60_000, forgetAfterMs: 86_400_000 };
const alive = (id, more = {}) => ({
  id,
  isAlive: true,
  forMs: 20_000,
  isLeaving: false,
  hasCaughtUp: true,
  ...more,
});
const failed = (id, forMs) => alive(id, { isAlive: false, forMs });

/** Makes changes until none is left. Returns the members and the changes. */
function settle(group, nodes, preferred) {
  const changes = [];
  for (let change = nextChange(group, nodes, settings, preferred); change;) {
    changes.push(change);
    if (changes.length > 50) throw new Error(`never ends: ${JSON.stringify(changes.slice(-4))}`);
    group = applied(group, change);
    change = nextChange(group, nodes, settings, preferred);
  }
  return { ...group, changes };
}

function applied({ voters, learners }, change) {
  const without = (list, id) => list.filter((one) => one !== id);
  switch (change.type) {
    case "add":
      return { voters, learners: [...learners, change.node] };
    case "remove":
      return { voters, learners: without(learners, change.node) };
    case "replace":
      return {
        voters: [...without(voters, change.leaving), change.joining],
        learners: without(learners, change.joining),
      };
    case "voters":
      return {
        voters: change.voters,
        learners: [...voters, ...learners].filter((id) => !change.voters.includes(id)),
      };
  }
}

test("one node votes until there are three, and then all three get their votes in one change", (t) => {
  const alone = { voters: ["a"], learners: [] };
  t.like(settle(alone, [alive("a"), alive("b")]), { voters: ["a"], learners: ["b"] });
  const { voters, changes } = settle(alone, [alive("a"), alive("b"), alive("c")]);
  t.deepEqual(voters, ["a", "b", "c"]);
  t.deepEqual(
    changes.map(({ type }) => type),
    ["add", "add", "voters"],
  );
  const ten = [..."abcdefghij"].map((id) => alive(id));
  t.like(settle(alone, ten), { voters: ["a", "b", "c"], learners: [..."defghij"] });
});

test("a node gets a vote only after it has been alive for a while", (t) => {
  const nodes = [alive("a"), alive("b"), alive("c", { forMs: 9_999 })];
  t.deepEqual(settle({ voters: ["a"], learners: [] }, nodes).voters, ["a"]);
});

test("a failed voter is replaced after longer than a restart takes, and kept if there is no spare", (t) => {
  const group = { voters: ["a", "b", "c"], learners: ["d"] };
  const with_ = (forMs, ...more) => [alive("a"), failed("b", forMs), alive("c"), ...more];
  t.is(nextChange(group, with_(59_999, alive("d")), settings), undefined);
  t.like(nextChange(group, with_(60_000, alive("d")), settings), {
    type: "replace",
    leaving: "b",
    joining: "d",
    reason: "b has not answered for 60 s",
  });
  t.is(nextChange({ voters: ["a", "b", "c"], learners: [] }, with_(1e9), settings), undefined);
});

test("a node that leaves first passes on its vote, and the last node keeps everything", (t) => {
  const leaving = (id) => alive(id, { isLeaving: true });
  const three = { voters: ["a", "b", "c"], learners: ["d"] };
  t.like(settle(three, [leaving("a"), alive("b"), alive("c"), alive("d")]), {
    voters: ["b", "c", "d"],
    learners: [],
  });
  const { voters, learners } = settle({ voters: ["a", "b", "c"], learners: [] }, [
    leaving("a"),
    alive("b"),
    alive("c"),
  ]);
  t.deepEqual([voters, learners], [["b"], ["c"]], "two voters would survive no failure");
  t.deepEqual(settle({ voters: ["a"], learners: [] }, [leaving("a")]).voters, ["a"]);
});

test("other groups prefer the voters of the first group", (t) => {
  const nodes = [..."abcde"].map((id) => alive(id));
  t.deepEqual(settle({ voters: ["e"], learners: [] }, nodes, ["c", "d", "e"]).voters, ["e", "c", "d"]);
});

test("whatever happens, changes end, and as many voters are alive as possible", (t) => {
  const random = seededRandom(1);
  for (let i = 0; i < 500; i++) {
    const ids = [..."abcdefg"].slice(0, random.between(1, 7));
    const nodes = ids.map((id) =>
      alive(id, {
        isAlive: id === "a" || random.float() < 0.7,
        forMs: [0, 30_000, 100_000, 1e9][random.between(0, 3)],
        isLeaving: id !== "a" && random.float() < 0.2,
      }),
    );
    const voting = ids.filter((id) => id === "a" || random.float() < 0.5);
    const before = { voters: voting, learners: ids.filter((id) => !voting.includes(id)) };
    const after = settle(before, nodes);
    const about = JSON.stringify({ nodes, before, after });
    const known = new Map(nodes.map((node) => [node.id, node]));
    const staying = ({ voters }) => voters.filter((id) => known.get(id).isAlive && !known.get(id).isLeaving);
    t.true(staying(after).length >= Math.min(staying(before).length, 1), about);
    t.true(after.voters.length % 2 === 1 || after.voters.length === before.voters.length, about);
    for (const { id, isAlive, isLeaving } of nodes)
      if (isAlive && !isLeaving) t.true([...after.voters, ...after.learners].includes(id), about);
  }
});

test("a node that is far behind gets no vote, and votes move to the nodes that the other groups use", (t) => {
  const nodes = (more) => [alive("a"), alive("b"), alive("c"), alive("d", more)];
  const next = (more) =>
    nextChange({ voters: ["a", "b", "c"], learners: ["d"] }, nodes(more), settings, ["a", "b", "d"]);
  t.is(next({ hasCaughtUp: false }), undefined);
  t.like(next(), { type: "voters", voters: ["a", "b", "d"] });
});

/** A node is its id and its traits: down `-`, for long `_`, new `*`, behind `<`, leaving `>`, no disk `~`. */
function nodeOf([id, ...traits]) {
  const has = (trait) => traits.includes(trait);
  return alive(id, {
    isAlive: !has("-") && !has("_"),
    forMs: has("_") ? settings.forgetAfterMs : has("*") ? settings.steadyMs - 1 : settings.steadyMs,
    hasCaughtUp: !has("<"),
    isLeaving: has(">"),
    hasDisk: !has("~"),
  });
}

test("the next change follows from the state of each voter and learner", (t) => {
  for (const [group, wanted, preferred = "", votersMax = 3] of [
    ["a b c- | d_", "remove d"],
    ["a b c | d-", "none"],
    ["a b c | d-~", "remove d"],
    ["a~ b~ c~ | d-~", "none"],
    ["a~ b~ c~ | d-", "none"],
    ["a b c | | d- e>", "none"],
    ["a b c> | d | e", "add e"],
    ["a b c_ | d* e< f> h~", "remove f"],
    ["a b c_ | d e", "replace c e", "abe"],
    ["a b c> | d* e", "replace c e"],
    ["a b c> | d< e*", "replace c e", "abe"],
    ["a b c> | d~ e> f-", "voters a"],
    ["a- b c> |", "voters b"],
    ["a b c> |", "voters b", "b"],
    ["a~ b c> |", "voters b"],
    ["a> b- c- |", "none"],
    ["a> b> c |", "voters c"],
    ["a- b c d e> |", "voters bcd"],
    ["a- b- c d e> |", "voters acd"],
    ["a b c~ |", "none"],
    ["a b c~ | d", "voters abd"],
    ["a b c~ | d e f", "voters abd"],
    ["a b~ |", "voters a"],
    ["a- b~ c~ |", "none"],
    ["a- b~ c~ | d", "voters d"],
    ["a~ | b*", "none"],
    ["a~ | b c d", "voters b"],
    ["a b | c", "voters abc"],
    ["a | b c d", "voters abc", "", 5],
    ["a | b c d e f g", "voters abcde", "", 5],
    ["a | b c", "none", "", 1],
    ["a b c d e |", "none"],
    ["a b c | d", "none", "abcd"],
    ["a b c | d e", "voters ade", "ade"],
  ]) {
    const [voting, learning, others = []] = group
      .split("|")
      .map((part) => part.match(/\S+/g)?.map(nodeOf) ?? []);
    const members = { voters: voting.map(({ id }) => id), learners: learning.map(({ id }) => id) };
    const nodes = [...voting, ...learning, ...others].reverse();
    const next = (now) => nextChange(now, nodes, { ...settings, votersMax }, [...preferred]);
    // The votes move to the preferred nodes one at a time.
    const change = preferred === "ade" ? next(applied(members, next(members))) : next(members);
    const { type = "none", node, leaving, joining, voters } = change ?? {};
    const found = [type, node, leaving, joining, voters?.toSorted().join("")].filter(Boolean).join(" ");
    t.is(found, wanted, group);
  }
});

test("if a voter leaves without a spare, the votes stay with nodes that have caught up", (t) => {
  const leaving = alive("c", { isLeaving: true });
  const late = alive("a", { hasCaughtUp: false });
  // A leader has no match index of its own.
  for (const ready of [alive("b"), alive("b", { hasCaughtUp: false, isLeader: true })]) {
    const change = nextChange({ voters: ["a", "b", "c"], learners: [] }, [late, ready, leaving], settings);
    t.like(change, { type: "voters", voters: ["b"] });
  }
});

test("a leaving voter keeps its vote while both its successor and another voter are late", (t) => {
  const members = { voters: ["a", "b", "c"], learners: ["d"] };
  const next = (...late) => {
    const nodes = [..."abcd"].map((id) =>
      alive(id, { hasCaughtUp: !late.includes(id), isLeaving: id === "c" }),
    );
    return nextChange(members, nodes, settings)?.type;
  };
  t.deepEqual([next("b", "d"), next("b"), next("d")], [undefined, "replace", "replace"]);
});
