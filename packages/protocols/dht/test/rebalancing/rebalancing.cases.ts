// One node's rounds of repair, against replicas that only answer.
import test from "ava";
import { identifierBits } from "../../src/core/identifiers.ts";
import { RangeSet } from "../../src/core/placement/range-set.ts";
import { differencesFrom } from "../../src/core/rebalancing/differences.ts";
import { Rebalancer } from "../../src/core/rebalancing/rebalancer.ts";
import { SyncedArcs } from "../../src/core/rebalancing/synced-arcs.ts";
import { combine } from "../../src/core/storage/entry.ts";
import { mergeUndeleted } from "../../src/core/storage/merged-values.ts";
import { contentOf, mergeSiblings, replacing } from "../../src/core/storage/siblings.ts";
import { Table } from "../support/cores.ts";
import { entryOf, kademliaReplicaOf, keysIn, replicaOf } from "../support/replicas.ts";

const whole = new RangeSet().with(0, 0);
const many = (name, count) => Array.from({ length: count }, (_, i) => entryOf(`${name}${i}`));

/** A replica that has all values of a table founded at this time; 0 for one that is still copying. */
function member(entries = [], foundedAt = 5, state = {}, options = {}) {
  const replica = replicaOf(entries, options);
  replica.updateState({ foundedAt, members: 3, ...state });
  replica.updateRanges({ complete: foundedAt > 0 ? whole : new RangeSet() });
  const compare = (ranges) => differencesFrom(replica, ranges, whole);
  return Object.assign(replica, { compare });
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

  constructor(replica, peers, owners = "sab", repairIntervalMs = 10_000, whenAwayTooLong = "stop") {
    Object.assign(this, { replica, peers });
    const options = {
      repairIntervalMs,
      retryIntervalMs: 100,
      copies: 3,
      after: 0,
      whenAwayTooLong,
      handoffBytesPerSecond: 100_000,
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
      refused: (key) => this.events.push(`stops at ${key}`),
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
    const table = {
      foundedAt: peer.state.foundedAt,
      oldMs: peer.oldMs,
      generation: 0,
      complete: [],
      inherited: [],
    };
    if ($case === "compare")
      return { $case: "compared", value: { differences: peer.compare(value.ranges), table } };
    if ($case === "read") return { $case: "held", value: { entries: peer.read(value.keys) } };
    return { $case: "written", value: peer.copyFrom(value.copiedFrom, value.entries) };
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

/** Moves the wall clocks of a node and its peers. */
function passTime({ replica, peers }, ms) {
  for (const { clock } of [replica, ...Object.values(peers)]) clock.wallMs += ms;
}

test("owners copy what each lacks, in several messages and at the given rate, and then only compare", (t) => {
  const [shared, own, theirs] = [many("c", 300), many("s", 30), many("a", 30)];
  const a = member([...shared, ...theirs, entryOf("c1", 2)]);
  const node = new Node(member([...shared, ...own]), { a }, "sa");
  node.round();
  t.deepEqual(
    [node.replica.store.sum(0, 0), node.replica.store.size, node.events],
    [a.store.sum(0, 0), 360, ["settled"]],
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
  a.compare = (ranges) => differencesFrom(a, ranges.slice(0, 1), whole);
  const node = new Node(member([], 0), { a }, "sa");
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
  peers.c.updateState({ foundedAt: 5 });
  peers.c.updateRanges({ complete: whole });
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

test("an old tombstone reaches an owner that still has the value, and is dropped after that", (t) => {
  const peers = { a: member([entryOf("k")]), b: member() };
  const node = new Node(
    member([entryOf("k", 2, { deleted: true }), entryOf("young", 9_100, { deleted: true })]),
    peers,
  );
  node.round();
  t.deepEqual(keysIn(node.replica), ["k", "young"], "it has only just started");
  passTime(node, 100);
  for (let i = 0; i < 2; i++) node.round();
  t.deepEqual(
    [keysIn(node.replica), peers.a.store.get("k").deleted, keysIn(peers.b)],
    [["young"], true, ["k", "young"]],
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
    node.asked.includes("write a") && node.replica.copy([entryOf("k", 2), entryOf("new")]);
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

test("an owner that was no member for a while is compared again at once", (t) => {
  const a = member();
  const node = new Node(member(), { a }, "sa");
  node.round();
  node.rebalancer.change({ ...node.placement("s"), members: ["s"] }, node.now);
  node.replica.copy([entryOf("missed")]);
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
const lettersIn = (replica, key) => new TextDecoder().decode(replica.store.get(key)?.value);
const merge = mergeUndeleted((later, earlier) => Uint8Array.from(new Set([...later, ...earlier])).sort());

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
    t.deepEqual(
      ["k", "kept"].map((key) => node.replica.store.get(key).deleted),
      [true, false],
    );
  }
});

test("a full owner still exchanges deletions, so its peers drop old tombstones", (t) => {
  const full = () => member([entryOf("k")], 5, {}, { bytesMax: 100 });
  const peers = { a: full(), b: full() };
  const node = new Node(member([tombstone("k"), ...many("refused", 30)]), peers);
  node.replica.clock.wallMs += 500;
  node.round();
  t.deepEqual([node.replica.store.size, peers.a.store.get("k").deleted, node.events], [30, true, []]);
});

test("a new owner becomes complete although the other owners refuse each other's values", (t) => {
  const full = (key) => member([entryOf(key)], 5, {}, { bytesMax: 100 });
  const node = new Node(member([entryOf("a"), entryOf("b")], 0), { a: full("a"), b: full("b") });
  node.round();
  t.true(node.replica.complete.covers(0, 0));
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

test("Kademlia: a last contact that a wrong clock has dated in the future hides no absence", (t) => {
  const replica = kademliaReplicaOf();
  const at = (wallMs) => {
    replica.clock.wallMs = wallMs;
    replica.advance(0);
    return replica.isStale;
  };
  replica.updateState({ seenWallMs: 1_000_000 });
  const records = [...replica.journalParts()].flat();
  t.deepEqual([at(1_000_600), at(10_000), at(10_300), at(10_500)], [false, false, false, true]);
  t.true(kademliaReplicaOf([], {}, records).isStale, "it has stopped before its clock was corrected");
});

test("an entry that cannot be merged does not keep the rest of its batch from being stored", (t) => {
  const replica = replicaOf([entryOf("k")], { merge: () => undefined });
  t.deepEqual([replica.copy([entryOf("k", 2), entryOf("l")]).full, keysIn(replica)], [true, ["k", "l"]]);
});

/** A complete replica that has dropped its tombstones up to this date. */
function pastHorizon(wallMs, entries = [], options = {}, foundedAt = 5) {
  const replica = member(entries, foundedAt, {}, options);
  replica.raiseHorizons([{ from: 0, to: 2 ** identifierBits, wallMs }]);
  return replica;
}

test("a value that an owner refuses stops its holder, unless it is a spare, fresh, expired or handed over", (t) => {
  const after = (own, owners = "sab") => {
    const node = new Node(own, { a: pastHorizon(50), b: pastHorizon(50), c: pastHorizon(50) }, owners);
    node.round();
    return [node.events.join(), keysIn(own).join(), keysIn(node.peers.a).join()];
  };
  const k = [entryOf("k", 50)];
  const fresh = member();
  fresh.copyFrom(5, k);
  for (const owners of ["sab", "abc"]) t.deepEqual(after(member(k), owners), ["stops at k", "k", ""]);
  t.deepEqual(after(member(k, 9)), ["stops at k", "k", ""], "a younger table has no spare copies");
  t.deepEqual(after(member([entryOf("k", 51)])), ["settled", "k", "k"]);
  for (const own of [
    member(k, 0),
    fresh,
    member([{ ...k[0], expiresAtMs: 9_000 }]),
    member(k, 5, { handedOverMs: 50 }),
  ])
    t.deepEqual(after(own), ["settled", "", ""]);
});

test("the horizon of a younger table neither refuses the values of an older one, nor passes to it", (t) => {
  const node = new Node(member([entryOf("k")]), { a: pastHorizon(50, [], {}, 9) }, "sa");
  node.round();
  t.deepEqual([keysIn(node.peers.a), node.replica.horizons.spans], [["k"], []]);
});

test("a new owner is complete only with the horizon, and without a value that it has copied from a stale owner", (t) => {
  const node = new Node(member([], 0), {
    a: member([entryOf("deleted"), entryOf("k")]),
    b: pastHorizon(50, [entryOf("k")]),
  });
  const state = () => node.round() && [keysIn(node.replica), node.replica.complete.covers(0, 0)];
  t.deepEqual(state(), [["deleted", "k"], false]);
  t.deepEqual(state(), [["k"], false]);
  node.peers.a.drop("deleted");
  t.deepEqual([state(), node.replica.horizons.at(7)], [[["k"], true], 50]);
});

test("a horizon does not pass a value that this node has no room for", (t) => {
  const large = (key, wallMs) => entryOf(key, wallMs, { value: new Uint8Array(500) });
  const own = member([tombstone("d", 20), tombstone("e", 40)], 5, {}, { bytesMax: 200 });
  const node = new Node(own, {
    a: member([], 5, {}, { bytesMax: 200 }),
    b: pastHorizon(35, [large("k", 30)]),
  });
  passTime(node, 200);
  node.round();
  t.deepEqual([keysIn(own), own.horizons.at(7)], [["e"], 29]);
});

test("a horizon does not pass a later value that this node has no room for, because its own may expire", (t) => {
  const own = member([entryOf("k", 10)], 5, {}, { bytesMax: 200 });
  new Node(own, { a: pastHorizon(35, [entryOf("k", 30, { value: new Uint8Array(500) })]) }, "sa").round();
  t.is(own.horizons.at(7), 29);
});

test("a value for which most owners had no room does not stop its holder later, also after a restart", (t) => {
  for (const recordsOf of [(one) => one.persist([])[0].records, (one) => [...one.journalParts()].flat()]) {
    const [own, full] = [member(), () => member([], 5, {}, { bytesMax: 0 })];
    own.copy([entryOf("failed")]);
    new Node(own, { a: full(), b: full() }).round();
    const node = new Node(replicaOf([], {}, recordsOf(own)), { a: pastHorizon(50), b: pastHorizon(50) });
    t.deepEqual(keysIn(node.replica), ["failed"]);
    node.round();
    t.deepEqual([node.events, keysIn(node.replica)], [["settled"], []]);
  }
});

test("a node takes no horizon from a handoff if it has handed the values on since it got them", (t) => {
  const after = (handsOn) => {
    const node = new Node(member([], 0), { a: member(), b: member(), c: member() }, "abc");
    node.replica.updateState({ foundedAt: 5 });
    const { generation } = node.rebalancer.answer("f", { ranges: [{ after: 0, upTo: 0, sum: 1 }] }, 0).table;
    node.replica.copyFrom(5, [entryOf("k")]);
    if (handsOn) node.round();
    const handoff = {
      foundedAt: 5,
      spans: whole.spans,
      ownSpans: [],
      horizons: pastHorizon(50).horizons.spans,
      generation,
    };
    node.rebalancer.answer("f", { ranges: [], handoff }, node.now);
    return [keysIn(node.replica), node.replica.horizons.at(7), node.replica.inherited.has(7)];
  };
  t.deepEqual(
    [after(false), after(true)],
    [
      [["k"], 50, true],
      [[], 0, false],
    ],
  );
});

test("a node that sees only itself does not become complete in an older table of which a handoff has told it", (t) => {
  const node = new Node(member([], 9, { members: 1, founding: true }), {}, "s");
  const handoff = { foundedAt: 5, spans: [], ownSpans: [], horizons: [], founding: false };
  node.rebalancer.answer("f", { ranges: [], handoff }, 0);
  node.round();
  t.deepEqual([node.replica.state.foundedAt, node.replica.complete.spans], [5, []]);
});

test("old tombstones leave their room to the values that hold them up", (t) => {
  const node = new Node(
    member([tombstone("d"), tombstone("e")], 5, {}, { bytesMax: 130 }),
    { a: member([entryOf("k")]) },
    "sa",
  );
  passTime(node, 200);
  node.round();
  t.deepEqual(keysIn(node.replica), ["k"]);
});

test("a tombstone goes only if a majority has it and finds it old, and a dead owner does not hold it up", (t) => {
  const after = (down, peerMs) => {
    const node = Object.assign(new Node(member([tombstone("k", 8_000)]), { a: member(), b: member() }), {
      down,
    });
    node.replica.clock.wallMs += 1e9;
    node.peers.a.clock.wallMs = node.peers.b.clock.wallMs = peerMs;
    node.round();
    return [keysIn(node.replica).join(), node.replica.horizons.at(7)];
  };
  t.deepEqual(
    [after("b", 9_001), after("ab", 9_001), after("", 9_000)],
    [
      ["", 8_000],
      ["k", 0],
      ["k", 0],
    ],
  );
});

test("a former owner drops a tombstone that a majority has dropped, although it cannot hand over", (t) => {
  const peers = { a: pastHorizon(50), b: pastHorizon(50), c: member() };
  const node = Object.assign(new Node(member([tombstone("k")]), peers, "abc"), { down: "bc" });
  const left = (down) => Object.assign(node, { down }).round() && keysIn(node.replica);
  t.deepEqual([left("bc"), left("c")], [["k"], []]);
});

test("a replica takes no write that is dated half the retention time ago, or up to its horizon", (t) => {
  const retryWallMs = (replica, wallMs) => replica.accept([entryOf("k", wallMs)]).retryWallMs;
  t.deepEqual([retryWallMs(member(), 9_499), retryWallMs(member(), 9_500)], [9_999, undefined]);
  t.deepEqual(
    [retryWallMs(pastHorizon(20_000), 20_000), retryWallMs(pastHorizon(20_000), 20_001)],
    [20_001, undefined],
  );
});

test("a node that discards a deleted sibling gets the other siblings again, although its horizon has passed them", (t) => {
  const options = { siblings: true, merge: mergeSiblings };
  const sibling = (writer, wallMs) =>
    entryOf("k", wallMs, contentOf(replacing({ seen: [] }, { writer, number: 1 }, Uint8Array.of(wallMs))));
  const own = pastHorizon(20, [combine(sibling("a", 10), sibling("b", 30), mergeSiblings)], options);
  const node = new Node(own, { a: pastHorizon(50, [sibling("a", 10)], options) }, "sa", 10_000, "discard");
  for (let i = 0; i < 3; i++) node.round();
  t.deepEqual(
    [own.store.get("k"), own.horizons.at(7), own.complete.covers(0, 0)],
    [sibling("a", 10), 50, true],
  );
});
