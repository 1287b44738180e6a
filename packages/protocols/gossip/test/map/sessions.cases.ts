// Syncs with many pages, with changes between two of their messages, and with peers that must not be trusted.
import { hybridStamp } from "@coterie/clocks";
import test from "ava";
import { entryBytes } from "../../src/core/map/entry.ts";
import { MapClock } from "../../src/core/map/map-clock.ts";
import { SyncState } from "../../src/core/map/sync-state.ts";
import { exchange, node, shown, sweep, write } from "../support/map-nodes.ts";

const pair = (ofA = {}, ofB = ofA) => [
  node("a", { peers: ["b"], ...ofA }),
  node("b", { peers: ["a"], ...ofB }),
];

/** One sync of a with b. `between` is called with each message before it arrives. */
function sync(a, b, between = () => {}) {
  a.core.advance(a.core.deadline);
  for (let [from, to] = [a, b], sent = a.core.drain(); sent.length > 0; sent = from.core.drain()) {
    for (const { message } of sent.filter(({ type }) => type === "send")) {
      between(message.value, message.$case);
      to.core.receive(from.id, message, 0);
    }
    [from, to] = [to, from];
  }
}

/** Lets a node delete a key and garbage-collect the tombstone. */
function forget(one, key = "gone") {
  write(one, key, null);
  sweep(one.replica, 10_000);
}

const hasHeard = (one, other) => one.replica.syncState.describeTo(other.id).heardRevision > 0;

test("one sync copies everything, in messages of limited size, whatever the sizes of the entries", (t) => {
  for (const [treeDepth, messageBytesMax] of [
    [1, 1_000_000],
    [2, 300],
    [3, 20_000],
  ]) {
    const [a, b] = pair({ treeDepth, messageBytesMax });
    for (let i = 0; i < 600; i++) write(i % 2 ? a : b, `k${i}`, "x".repeat(i % 7 === 0 ? 400 : i % 50));
    sync(a, b, ({ give, entries = give, compare = [], want = [] }) => {
      const bytes = entries.reduce((sum, entry) => sum + entryBytes(entry), 0);
      if (bytes > messageBytesMax && entries.length > 1) t.fail(`${bytes} bytes`);
      if (compare.length > 64 || want.length > 256) t.fail("a request is too long");
    });
    t.deepEqual([a.replica.live, b.replica.live, hasHeard(a, b), hasHeard(b, a)], [600, 600, true, true]);
  }
});

test("a sync ends although the entries that it was about to transfer have become dormant", (t) => {
  const [a, b] = pair({ messageBytesMax: 1 });
  for (let i = 0; i < 6; i++) write(i % 2 ? a : b, `k${i}`, null);
  for (const one of [a, b]) write(one, one.id, "kept");
  sync(a, b, ({ want }) => want?.length > 0 && [a, b].map(({ replica }) => sweep(replica, 1_000)));
  t.deepEqual([shown(a), shown(b)], Array(2).fill({ a: "kept", b: "kept" }));
  t.like(a.core.metrics(), { completed_total: 1, abandoned_total: 0 });
});

test("a repeated answer, and one of another node or session, does not skip an entry", (t) => {
  const [a, b] = pair({ messageBytesMax: 1 });
  for (let i = 0; i < 6; i++) write(b, `k${i}`, "1");
  let last: unknown;
  sync(a, b, (value, $case) => {
    if ($case !== "answer") return;
    const empty = { ...value, entries: [] };
    if (last) a.core.receive("b", { $case, value: last }, 0);
    a.core.receive("c", { $case, value: empty }, 0);
    a.core.receive("b", { $case, value: { ...empty, session: value.session - 1 } }, 0);
    last = value;
  });
  t.deepEqual(shown(a), shown(b));
});

test("a node counts as complete only if it has received and stored everything", (t) => {
  const after = (ofA, ofB) => {
    const [a, b] = pair(ofA, ofB);
    for (const one of [a, b]) write(one, one.id, "1");
    sync(a, b);
    return [hasHeard(a, b), hasHeard(b, a)].map(Number).join("");
  };
  t.deepEqual(
    [
      after({}),
      after({ mode: "push" }),
      after({ mode: "pull" }),
      after({ entriesMax: 1 }, {}),
      after({}, { entriesMax: 1 }),
    ],
    ["11", "01", "10", "01", "10"],
  );
});

test("a node that is behind stays so after its peer's sync, and a node that only pushes yields in its own", (t) => {
  const [a, b] = pair({}, { mode: "push" });
  write(b, "gone", "old");
  forget(a);
  sync(a, b, ({ done }) => t.falsy(done));
  const syncState = a.replica.syncState.describeTo("b");
  const request = { syncState, done: syncState.revision, doneTo: b.replica.syncState.revision };
  b.core.receive("a", { $case: "request", value: request }, 0);
  t.deepEqual([shown(a), shown(b), hasHeard(b, a)], [{}, { gone: "old" }, false]);
  sync(b, a);
  t.deepEqual([shown(a), shown(b), hasHeard(b, a)], [{}, {}, true]);
});

test("a node that only pushes yields to a peer, whether or not that peer has had its state", (t) => {
  for (const hasSynced of [false, true]) {
    const [a, b] = pair({ mode: "push" });
    write(a, "gone", "old");
    if (hasSynced) sync(a, b);
    forget(b);
    sync(a, b);
    t.deepEqual([a.replica.live, a.replica.syncState.forgotten > 0], [0, true]);
  }
});

test("a sync is abandoned if the peer returns with another disk", (t) => {
  const [a, b] = pair();
  write(b, "k", "1");
  sync(a, b, (value, $case) => {
    if ($case === "answer" && value.step > 0) value.syncState.store = "empty";
  });
  t.deepEqual([a.core.metrics().abandoned_total, hasHeard(a, b)], [1, false]);
});

test("a trusted peer may bring a value from before the horizon, and a newer value or tombstone needs no trust", (t) => {
  const [a, b] = pair();
  const [first, second, deletion, late] = [
    write(b, "k", "1"),
    write(b, "k", "2"),
    write(b, "other", null),
    write(b, "late", "1"),
  ];
  a.replica.merge(first, true, 0);
  forget(a);
  const merge = (entry, isTrusted) => a.replica.merge(entry, isTrusted, 10_000);
  t.deepEqual(
    [merge(second), merge(deletion), merge(late), merge(late, true)],
    ["new", "new", "refused", "new"],
  );
  t.is(merge({ ...late, key: "other" }), "refused", "a tombstone does not show that a later value is alive");
});

test("a node that yields tells its listeners and its disk, the horizon first", (t) => {
  const [a, b] = pair();
  write(a, "gone", "old");
  write(a, "deleted", null);
  forget(b);
  a.records.length = 0;
  sync(a, b);
  t.deepEqual(a.changes, ["gone = old", "gone gone"]);
  t.deepEqual(
    a.records.map(({ record }) => record.$case),
    ["forgotten", "gone", "forgotten", "heard"],
  );
  t.deepEqual(a.replica.syncState.horizon, b.replica.syncState.horizon);
});

test("a node adopts a horizon only if its clock can follow, and then writes beyond it", (t) => {
  for (const aheadMs of [500, 5_000]) {
    const a = node("a");
    const horizonWallMs = write(a, "k", "1").wallMs + aheadMs;
    a.replica.completeSync("b", { store: "s", forgotten: 7, horizonWallMs, horizonLogical: 3 }, 9);
    t.is(hasHeard(a, { id: "b" }), aheadMs === 500);
    t.true(a.replica.syncState.isBeyondHorizon(write(a, "k", "2")));
  }
});

test("a value that follows a dormant tombstone replaces it for good, from any node", (t) => {
  for (const isOwn of [true, false]) {
    const [a, b] = pair();
    write(a, "k", null);
    sweep(a.replica, 1_000);
    if (isOwn) write(a, "k", "again");
    else a.replica.merge(write(b, "k", "again"), false, 1_000);
    t.is(a.replica.stored, 1);
    sweep(a.replica, 10_000);
    t.false(a.records.some(({ record }) => record.$case === "gone"));
  }
});

test("a tombstone that another node has reactivated becomes active here, and stays so for its new lifetime", (t) => {
  const after = (now, ageMs, laterMs) => {
    const a = node("a");
    const tombstone = write(a, "k", null);
    sweep(a.replica, now);
    a.replica.merge({ ...tombstone, ageMs }, true, now);
    sweep(a.replica, now + laterMs);
    const { certificates, dormant } = a.replica.metrics();
    return `${certificates}${dormant}`;
  };
  t.deepEqual([after(900, 400, 599), after(900, 401, 100)], ["10", "01"]);
  t.deepEqual(
    [after(2_000, 100, 899), after(2_000, 100, 900), after(2_000, 1_000, 1_999)],
    ["10", "01", "01"],
  );
});

test("a dormant tombstone that an old value wakes has a whole new lifetime", (t) => {
  const [a, b] = pair();
  write(b, "k", "old");
  write(a, "k", null);
  sweep(a.replica, 2_500);
  exchange(a, b, 2_500);
  for (const { replica } of [a, b]) sweep(replica, 3_499);
  t.deepEqual([a.replica.metrics().certificates, b.replica.metrics().certificates, shown(b)], [1, 1, {}]);
});

test("a sync state keeps the latest revision of each disk of its latest peers, and its horizon never falls", (t) => {
  const state = new SyncState("here", 1, 2);
  const isTrusted = (id, store, forgotten) => state.isTrustedBy(id, { store, forgotten });
  t.deepEqual([state.markSynced("a", "s", 9), state.markSynced("b", "s", 9)], [true, true]);
  t.deepEqual([state.markSynced("a", "s", 5), state.markSynced("c", "s", 9)], [false, true]);
  t.deepEqual(
    [isTrusted("a", "s", 9), isTrusted("a", "s", 10), isTrusted("a", "new", 1), isTrusted("b", "s", 1)],
    [true, false, false, false],
  );
  t.true(state.markSynced("a", "new", 2) && isTrusted("a", "new", 2) && !isTrusted("a", "new", 3));
  for (const logical of [5, 4]) state.forget({ wallMs: 7, logical });
  t.deepEqual([state.horizon, state.forgotten], [{ wallMs: 7, logical: 5 }, 2 ** 32 + 2]);
  t.false(state.adopt({ wallMs: 7, logical: 5 }));
});

test("a clock follows a distant timestamp only from a peer with a correct clock, and never goes back", (t) => {
  const clock = new MapClock({ wall: () => 1_000 }, 100, hybridStamp(0));
  const follows = (wallMs, peerAgrees) => {
    clock.peerAgrees = peerAgrees;
    try {
      return clock.receive(hybridStamp(wallMs)).wallMs;
    } catch {
      return false;
    }
  };
  t.deepEqual(
    [
      follows(9_000, false),
      follows(9_000, true),
      follows(5_000, false),
      follows(10_001, false),
      follows(10_000, false),
    ],
    [false, 9_000, 9_000, false, 10_000],
  );
  t.false(follows(101 * 365.25 * 86_400_000, true));
});
