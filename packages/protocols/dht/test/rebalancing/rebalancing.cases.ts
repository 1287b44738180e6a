// One node's rounds of repair, against replicas that only answer.
import test from "ava";
import { identifierBits } from "../../src/core/identifiers.ts";
import { RangeSet } from "../../src/core/placement/range-set.ts";
import { Rebalancer } from "../../src/core/rebalancing/rebalancer.ts";
import { SyncedArcs } from "../../src/core/rebalancing/synced-arcs.ts";
import { verdictOn } from "../../src/core/rebalancing/verdict.ts";
import { Table } from "../support/cores.ts";
import { entryOf, keysIn, replicaOf } from "../support/replicas.ts";

const whole = new RangeSet().with(0, 0);
const many = (name, count) => Array.from({ length: count }, (_, i) => entryOf(`${name}${i}`));

/** A replica that has all values of a table founded at this time; 0 for one that is still copying. */
function member(entries = [], foundedAt = 5, state = {}, options = {}) {
  const replica = replicaOf(entries, options);
  replica.updateState(
    { foundedAt, members: 3, seenWallMs: 10_000, ...state },
    foundedAt > 0 ? whole : new RangeSet(),
  );
  return Object.assign(replica, { merge: options.merge });
}

/** The node s. All keys have the same owners. */
class Node {
  now = 0;
  down = "";
  asked = [];
  events = [];
  /** Called before each answer arrives. */
  meanwhile = () => {};
  #answers = [];

  constructor(replica, peers, owners = "sab", repairIntervalMs = 10_000) {
    Object.assign(this, { replica, peers });
    const options = {
      repairIntervalMs,
      retryIntervalMs: 100,
      keepDeletedMs: 1_000,
      batchBytesMax: 1_000,
      handoffBytesPerSecond: 100_000,
      merge: replica.merge,
    };
    const ask = (peer, question, _, settle) => {
      this.asked.push(`${question.$case} ${peer}`);
      this.#answers.push(() =>
        settle(this.down.includes(peer) ? undefined : this.#answer(peers[peer], question), this.now),
      );
    };
    const callbacks = {
      warn: () => {},
      settled: () => this.events.push("settled"),
      seek: () => this.events.push("seek"),
    };
    this.rebalancer = new Rebalancer(
      { ...options, wall: () => replica.clock.wallMs },
      replica,
      this.placement(owners),
      { ask },
      callbacks,
    );
  }

  placement(owners, isKnown = true) {
    const others = Object.keys(this.peers);
    this.arc = { after: 0, upTo: 0, owners: [...owners], others };
    const isOwner = owners.includes("s");
    const arcOf = () => (isKnown ? this.arc : undefined);
    return {
      self: "s",
      members: ["s", ...others],
      arcs: isOwner ? [this.arc] : [],
      ownedRanges: isOwner ? whole : new RangeSet(),
      arcOf,
    };
  }

  #answer(peer, { $case, value }) {
    if ($case === "compare")
      return { $case: "compared", value: { ...peer.compare(value), table: peer.table } };
    if ($case === "read") return { $case: "held", value: peer.read(value.keys) };
    return { $case: "written", value: { full: peer.write(value.entries) === undefined } };
  }

  /** Runs the next round to its end, and returns the pause after it. */
  round() {
    const rounds = () => this.rebalancer.metrics().repair_rounds;
    const { deadline: first } = this.rebalancer;
    this.now = Math.max(this.now, first);
    this.asked = [];
    this.events = [];
    this.rebalancer.advance(this.now);
    const round = rounds();
    const isOver = () => this.#answers.length === 0 && this.rebalancer.deadline >= this.now + 100;
    while (!isOver() && rounds() === round) {
      for (const answer of this.#answers.splice(0)) {
        this.meanwhile();
        answer();
      }
      if (this.rebalancer.deadline < this.now + 100) this.now = Math.max(this.now, this.rebalancer.deadline);
      this.rebalancer.advance(this.now);
    }
    return this.rebalancer.deadline - this.now;
  }
}

test("owners copy what each lacks, in several messages and at the given rate, and then only compare", (t) => {
  const [shared, own, theirs] = [many("c", 300), many("s", 30), many("a", 30)];
  const a = member([...shared, ...theirs, entryOf("c1", 2)]);
  const node = new Node(member([...shared, ...own]), { a }, "sa");
  node.round();
  t.deepEqual(
    [node.replica.range(0, 0), node.replica.store.size, node.events],
    [a.range(0, 0), 360, ["settled"]],
  );
  t.is(node.replica.store.get("c1").stamp.wallMs, 2);
  const { repair_bytes: bytes } = node.rebalancer.metrics();
  t.is(bytes, 2 * (10 * 101 + 20 * 102) + 101);
  t.true(node.now > 10 && node.now <= bytes / 100);
  t.deepEqual([node.round(), node.asked], [10_000, ["compare a"]]);
  node.rebalancer.change(node.placement("sa"), node.now);
  t.deepEqual([node.round(), node.asked], [10_000, []], "the same owners need no comparison");
});

test("one round copies all values in each direction, wherever some of them fill a message", (t) => {
  const lengths = [0, 450, 1_001];
  for (let mix = 0; mix < 3 ** 4; mix++) {
    const entries = [0, 1, 2, 3].map((i) =>
      entryOf(`k${i}`, 1, { value: new Uint8Array(lengths[Math.floor(mix / 3 ** i) % 3]) }),
    );
    for (const [role, s, a, owners] of [
      ["a new owner", member([], 0), member(entries), "sa"],
      ["an owner that is behind", member(), member(entries), "sa"],
      ["an owner that is ahead", member(entries), member(), "sa"],
      ["a former owner", member(entries), member(), "a"],
    ]) {
      new Node(s, { a }, owners).round();
      for (const id of owners) t.is(keysIn({ s, a }[id]).join(), "k0,k1,k2,k3", `${role}, mix ${mix}`);
    }
  }
});

test("ranges that did not fit into an answer are compared next, each for its own arc", (t) => {
  const a = member(many("a", 300));
  const compare = ({ ranges }) => a.compare({ ranges: ranges.slice(0, 1) });
  const node = new Node(member([], 0), { a: { compare, read: (keys) => a.read(keys) } }, "sa");
  const half = 2 ** (identifierBits - 1);
  const arcs = [
    { ...node.arc, upTo: half },
    { ...node.arc, after: half },
  ];
  node.rebalancer.change({ ...node.placement("sa"), arcs }, 0);
  node.round();
  t.deepEqual([node.replica.store.size, node.replica.complete.covers(0, 0)], [300, true]);
});

test("a round with a silent or full owner is repeated after growing pauses, until that owner has the values", (t) => {
  for (const isFull of [false, true]) {
    const peers = { a: member(), b: member([], 5, {}, { bytesMax: isFull ? 99 : 100 }) };
    const node = new Node(member([entryOf("k")]), peers);
    node.down = isFull ? "" : "b";
    t.deepEqual([node.round(), node.round(), node.round(), node.events], [100, 200, 400, []]);
    Object.assign(node, { down: "" }).peers.b = member();
    t.true(node.round() > 9_000);
    t.deepEqual([keysIn(peers.a), keysIn(peers.b), node.events], [["k"], ["k"], ["settled"]]);
  }
});

test("a new owner is complete after a majority of the complete nodes, or all nodes, have answered", (t) => {
  const after = (foundedAts, down) => {
    const peers = Object.fromEntries(foundedAts.map((foundedAt, i) => ["abc"[i], member([], foundedAt)]));
    const node = new Node(member([], 0), peers);
    node.down = down;
    node.round();
    return node.replica.complete.covers(0, 0) && node.replica.state.foundedAt;
  };
  t.deepEqual(
    [after([5, 5, 5], "c"), after([5, 5, 5], "bc"), after([5, 0, 5], "c"), after([5, 0, 0], "")],
    [5, false, false, 5],
  );
  t.deepEqual([after([7, 5, 5], ""), after([7, 5, 5], "c")], [5, false]);
  t.deepEqual(
    [after([0, 0], "b"), after([0, 0], "ab"), after([0, 0, 0], "bc")],
    [10_000, false, false],
    "a majority founds a table",
  );
});

test("a node of a later table is no longer complete when it meets an earlier one, and copies from all nodes", (t) => {
  const node = new Node(member([], 9), { a: member([], 5), b: member([], 5), c: member([entryOf("k")], 5) });
  node.down = "b";
  node.round();
  t.deepEqual([node.replica.state.foundedAt, node.replica.complete.spans], [5, []]);
  t.deepEqual([node.round(), keysIn(node.replica), node.replica.complete.covers(0, 0)], [200, ["k"], true]);
});

test("a former owner drops its values only when all complete owners have them, and copies none", (t) => {
  const peers = { a: member([entryOf("other")]), b: member(), c: member([], 0) };
  const node = new Node(member([entryOf("k")]), peers, "ab");
  const left = (owners, down = "") => {
    node.down = down;
    node.rebalancer.change(node.placement(owners), node.now);
    node.round();
    return [keysIn(node.replica), node.replica.complete.covers(0, 0)];
  };
  t.deepEqual([left("ab"), left("abc")], Array(2).fill([["k"], true]));
  peers.c.updateState({ foundedAt: 5 }, whole);
  t.deepEqual(
    [left("abc", "c"), left("abc")],
    [
      [["k"], true],
      [[], false],
    ],
  );
  t.deepEqual(Object.values(peers).map(keysIn), [["k", "other"], ["k"], ["k"]]);
});

test("a node looks up the owners of a stray value once at a time, and hands it over as soon as it knows them", (t) => {
  const peers = { a: member(), b: member(), c: member() };
  const node = new Node(member(many("k", 3), 0), peers, "abc");
  node.rebalancer.change(node.placement("abc", false), 0);
  node.round();
  t.deepEqual(node.events, ["seek"]);
  node.rebalancer.learn(undefined, node.now);
  node.round();
  t.deepEqual(node.events, ["seek"]);
  node.rebalancer.learn(node.arc, node.now);
  t.is(node.rebalancer.deadline, node.now);
  node.round();
  t.deepEqual([node.events, node.replica.store.size, peers.c.store.size], [["settled"], 0, 3]);
});

test("a value that only a long-absent node has stays deleted, unless its peer cannot know that", (t) => {
  const away = { seenWallMs: 1 };
  const after = (own, peer) => {
    new Node(own, { a: peer }, "sa").round();
    return [keysIn(own).join(), keysIn(peer).join(), own.isStale];
  };
  const k = [entryOf("k")];
  t.deepEqual(after(member(k, 5, away), member()), ["", "", false]);
  t.deepEqual(after(member(), member(k, 5, away)), ["", "k", false]);
  for (const peer of [member([], 0), member([], 9), member([], 5, away)])
    t.deepEqual(after(member(k, 5, away), peer), ["k", "k", false]);
  const newer = member([entryOf("k", 2)], 5, away);
  const own = member(k);
  after(own, newer);
  t.is(own.store.get("k").stamp.wallMs, 2, "a later version of a known key");
  const alone = new Node(member(k, 5, away), { a: member() }, "s");
  alone.arc.others = [];
  alone.round();
  t.true(alone.replica.isStale);
});

test("an old tombstone reaches an owner that still has the value, and is dropped after that", (t) => {
  const peers = { a: member([entryOf("k")]), b: member() };
  const node = new Node(
    member([entryOf("k", 2, { deleted: true }), entryOf("young", 9_000, { deleted: true })]),
    peers,
  );
  node.round();
  t.deepEqual(
    [keysIn(node.replica), peers.a.store.get("k").deleted, keysIn(peers.b)],
    [["young"], true, ["young"]],
  );
});

test("the gaps of a set of ranges are never empty", (t) => {
  const end = 2 ** identifierBits;
  const gapsOf = (...spans) =>
    [...new RangeSet(spans.map(([from, to]) => ({ from, to }))).gaps()].map(({ from, to }) => [from, to]);
  t.deepEqual(
    [gapsOf(), gapsOf([0, end]), gapsOf([0, 5], [7, 9])],
    [
      [[0, end]],
      [],
      [
        [5, 7],
        [9, end],
      ],
    ],
  );
});

test("a new owner without room for a value is not complete until it has the value", (t) => {
  const peers = { a: member(many("k", 2)), b: member(many("k", 2)) };
  const node = new Node(member([entryOf("filler")], 0, {}, { bytesMax: 250 }), peers);
  node.round();
  t.deepEqual([keysIn(node.replica), node.replica.complete.covers(0, 0)], [["filler"], false]);
  for (const replica of [node.replica, peers.a, peers.b]) replica.drop("filler");
  t.true(node.rebalancer.deadline < node.now + 1_000);
  node.round();
  t.deepEqual([keysIn(node.replica), node.replica.complete.covers(0, 0)], [["k0", "k1"], true]);
});

test("a former owner keeps a value that was written after its round began", (t) => {
  const peers = { a: member(), b: member(), c: member() };
  const node = new Node(member([entryOf("k"), entryOf("old")]), peers, "abc");
  node.meanwhile = () =>
    node.asked.includes("write a") && node.replica.write([entryOf("k", 2), entryOf("new")]);
  node.round();
  t.deepEqual(keysIn(node.replica), ["k", "new"]);
});

test("a new owner copies the rest of an answer that was cut short, and of a read whose first value is gone", (t) => {
  const a = member(many("k", 1_500));
  const node = new Node(member([], 0), { a }, "sa");
  const { read } = a;
  a.read = (keys) => {
    if (a.store.size === 1_500) a.drop(keys[0]);
    return read.call(a, keys);
  };
  node.round();
  t.deepEqual([node.replica.store.size, node.rebalancer.metrics().repair_rounds], [1_499, 1]);
});

test("a node that stops answering halfway does not count as compared", (t) => {
  const peers = { a: member([entryOf("k")]), b: member(), c: member() };
  const node = new Node(member([], 0), peers);
  node.down = "c";
  node.meanwhile = () => node.asked.includes("read a") && Object.assign(node, { down: "ac" });
  node.round();
  t.false(node.replica.complete.covers(0, 0));
});

test("a long-absent node stays in doubt until every owner has answered", (t) => {
  const node = new Node(member([], 5, { seenWallMs: 1 }), { a: member(), b: member() });
  t.deepEqual(
    ["b", ""].map((down) => Object.assign(node, { down }).round() && node.replica.isStale),
    [true, false],
  );
});

test("an owner that was no member for a while is compared again at once", (t) => {
  const a = member();
  const node = new Node(member(), { a }, "sa");
  node.round();
  node.rebalancer.change({ ...node.placement("s"), members: ["s"] }, node.now);
  node.replica.write([entryOf("missed")]);
  node.rebalancer.change(node.placement("sa"), node.now);
  node.round();
  t.deepEqual([keysIn(a), node.now < 1_000], [["missed"], true]);
});

test("an arc is in sync only within a synced arc, and with no new owner", (t) => {
  const end = 2 ** identifierBits;
  const synced = new SyncedArcs();
  synced.replace([{ after: end - 10, upTo: 10, owners: ["a", "b"] }]);
  const has = (after, upTo, owners = "ab") => Number(synced.has({ after, upTo, owners: [...owners] }));
  t.deepEqual([has(end - 10, 10), has(2, 5, "b"), has(end - 5, end - 1)], [1, 1, 1]);
  t.deepEqual([has(end - 11, 10), has(2, 11), has(5, 2), has(5, 5), has(2, 5, "ac")], [0, 0, 0, 0, 0]);
});

const tombstone = (key, wallMs = 2) => entryOf(key, wallMs, { deleted: true, value: new Uint8Array(0) });
const letters = (key, wallMs, text) => entryOf(key, wallMs, { value: new TextEncoder().encode(text) });
const lettersIn = (replica, key) => new TextDecoder().decode(replica.store.get(key)?.value);
const merge = (later, earlier) =>
  later.deleted || earlier.deleted
    ? later
    : { value: Uint8Array.from(new Set([...later.value, ...earlier.value])).sort(), deleted: false };

test("the verdict on an entry follows from the peer's version, and from what the peer can know", (t) => {
  const witness = { isStale: true, isWitness: true };
  const outdated = { ...witness, theirs: "later", isOutdated: true };
  for (const [facts, verdict] of [
    [{ theirs: "same" }, "keep"],
    [{ theirs: "none" }, "give"],
    [{ theirs: "none", isDroppable: true }, "keep"],
    [{ theirs: "none", isStale: true }, "give"],
    [{ theirs: "none", ...witness }, "deleted"],
    [{ theirs: "earlier", isDroppable: true }, "give"],
    [{ theirs: "earlier", ...witness, merges: true }, "give"],
    [{ theirs: "later", merges: true }, "keep"],
    [{ theirs: "later", isOwned: false }, "keep"],
    [{ theirs: "later", isOwned: false, merges: true }, "give"],
    [{ theirs: "later", isOwned: false, merges: true, isStale: true }, "keep"],
    [outdated, "keep"],
    [{ ...outdated, merges: true }, "outdated"],
    [{ ...outdated, merges: true, isWitness: false }, "keep"],
  ])
    t.is(verdictOn({ isOwned: true, ...facts }), verdict, JSON.stringify(facts));
});

test("a table that has shrunk drops old tombstones, unless too few nodes remain to take calls", (t) => {
  const left = (copies, remaining, isPlanned) => {
    const table = new Table(copies, { copies, keepDeletedMs: 20_000 });
    table.delete("n1", "k");
    for (const id of table.members.slice(remaining)) {
      if (isPlanned) table.leave(id);
      table.fail(id);
      table.run(1_000);
    }
    table.run(25_000);
    return table.metrics("n1").entries;
  };
  t.deepEqual([left(3, 2, true), left(3, 1, true), left(5, 2, true)], [0, 0, 0]);
  t.deepEqual([left(5, 3, false), left(3, 1, false)], [0, 1]);
});

test("a spare copy that cannot be handed over learns that its key was deleted", (t) => {
  for (const [owners, down] of [
    ["abc", "c"],
    ["ab", ""],
  ]) {
    const peers = { a: member([tombstone("k")]), b: member([tombstone("k")]), c: member() };
    const node = new Node(member([entryOf("k"), entryOf("kept")]), peers, owners);
    node.down = down;
    node.round();
    for (const peer of [peers.a, peers.b]) peer.drop("k");
    node.round();
    t.deepEqual([keysIn(peers.a), node.replica.store.get("kept").deleted], [["kept"], false]);
  }
});

test("a full owner still exchanges deletions, so its peers do not become stale and drop old tombstones", (t) => {
  const full = () => member([entryOf("k")], 5, {}, { bytesMax: 100 });
  const peers = { a: full(), b: full() };
  const node = new Node(member([tombstone("k"), ...many("refused", 30)]), peers);
  node.replica.clock.wallMs += 500;
  node.round();
  t.deepEqual(
    [node.replica.state.seenWallMs, node.replica.store.size, peers.a.store.get("k").deleted, node.events],
    [10_500, 30, true, []],
  );
});

test("a new owner becomes complete although the other owners refuse each other's values", (t) => {
  const full = (key) => member([entryOf(key)], 5, {}, { bytesMax: 100 });
  const node = new Node(member([entryOf("a"), entryOf("b")], 0), { a: full("a"), b: full("b") });
  node.round();
  t.true(node.replica.complete.covers(0, 0));
});

test("a long-absent node keeps a value that one owner still has, or whose tombstone would still exist", (t) => {
  const peers = { a: member([entryOf("k")]), b: member([], 5, {}, { bytesMax: 0 }) };
  const own = [entryOf("k"), entryOf("deleted"), entryOf("young", 9_500)];
  const node = new Node(member(own, 5, { seenWallMs: 1 }), peers);
  node.round();
  t.deepEqual([keysIn(node.replica), node.replica.isStale], [["k", "young"], false]);
});

test("a long-absent node does not merge its old entry into a key that was written again much later", (t) => {
  const after = ({ writtenMs = 1_000, laterMs = 9_000, table, down = "", early } = {}) => {
    const peer = () => Object.assign(member([letters("k", laterMs, "e")], 5, {}, { merge }), { table });
    const own = member([letters("k", writtenMs, "m")], 5, { seenWallMs: 2_000 }, { merge });
    if (early) own.write([letters("k", 9_500, early)]);
    const node = Object.assign(new Node(own, { a: peer(), b: peer() }, "sab", 500), { down });
    for (let i = 0; i < 4; i++) node.round();
    return lettersIn(own, "k");
  };
  t.deepEqual([after(), after({ down: "b" }), after({ writtenMs: 2_000 })], ["e", "e", "e"]);
  t.is(after({ early: "x" }), "ex", "a write that arrives before the check");
  t.is(after({ laterMs: 1_500 }), "em", "a deletion in between would have had its tombstone");
  t.is(after({ table: { lossAcceptedMs: 3_000 } }), "em", "the owners went on without the entry");
  t.is(after({ writtenMs: 2_000, down: "b" }), "em", "only the absent nodes may have had the entry");
});

test("Kademlia: a long-absent node does not merge its old entry into a key that was written again", (t) => {
  const table = new Table(3, { kind: "kademlia", merge, keepDeletedMs: 10_000, bytesMax: 1_000 });
  table.put("n1", "k", "m");
  table.run(5_000);
  table.stop("n3");
  table.delete("n1", "k");
  table.run(15_000);
  table.put("n1", "other", "x");
  table.run(20_000);
  t.is(table.core("n1").replica.store.get("k"), undefined);
  table.put("n1", "k", "e");
  table.start("n3");
  table.run(15_000);
  t.deepEqual([table.get("n1", "k"), lettersIn(table.core("n3").replica, "k")], ["e", "e"]);
});

test("a last contact that a wrong clock has dated in the future hides no absence", (t) => {
  const replica = member();
  const at = (wallMs) => {
    replica.clock.wallMs = wallMs;
    replica.expire();
    return replica.isStale;
  };
  replica.updateState({ seenWallMs: 1_000_000 });
  const records = [...replica.journalParts()].flat();
  t.deepEqual([at(1_000_600), at(10_000), at(10_300), at(10_500)], [false, false, false, true]);
  t.true(replicaOf([], {}, records).isStale, "it has stopped before its clock was corrected");
});

test("an entry that cannot be merged does not keep the rest of its batch from being stored", (t) => {
  const replica = replicaOf([entryOf("k")], { merge: () => undefined });
  t.deepEqual([replica.write([entryOf("k", 2), entryOf("l")]), keysIn(replica)], [undefined, ["k", "l"]]);
});
