// Syncs with many pages, with changes between two of their messages, and with contexts.
import { hybridStamp } from "@coterie/clocks";
import test from "ava";
import { entryBytes } from "../../src/core/map/entry.ts";
import { MapClock } from "../../src/core/map/map-clock.ts";
import { exchange, hasSeen, node, shown, sweep, write } from "../support/map-nodes.ts";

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

/** Lets a node write and delete a key, and drop the tombstone. Returns the value. */
function forget(one, key = "gone") {
  const value = write(one, key, "old");
  write(one, key, null);
  sweep(one.replica, 10_000);
  return value;
}

test("one sync copies everything, in messages of limited size, whatever the sizes of the entries", (t) => {
  for (const [treeDepth, messageBytesMax] of [
    [1, 1_000_000],
    [2, 300],
    [3, 20_000],
  ]) {
    const [a, b] = pair({ treeDepth, messageBytesMax });
    for (let i = 0; i < 600; i++) write(i % 2 ? a : b, `k${i}`, "x".repeat(i % 7 === 0 ? 400 : i % 50));
    const [ofA, ofB] = [forget(a, "a"), forget(b, "b")];
    sync(a, b, ({ give, entries = give, compare = [], want = [] }) => {
      const bytes = entries.reduce((sum, entry) => sum + entryBytes(entry), 0);
      if (bytes > messageBytesMax && entries.length > 1) t.fail(`${bytes} bytes`);
      if (compare.length > 64 || want.length > 256) t.fail("a request is too long");
    });
    t.deepEqual([a.replica.live, b.replica.live, hasSeen(a, ofB), hasSeen(b, ofA)], [600, 600, true, true]);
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

test("a node adds its peer's context only if it has received and stored everything", (t) => {
  const after = (ofA, ofB) => {
    const [a, b] = pair(ofA, ofB);
    const [oldOfA, oldOfB] = [forget(a), forget(b)];
    for (const one of [a, b]) write(one, one.id, "1");
    sync(a, b);
    return [hasSeen(a, oldOfB), hasSeen(b, oldOfA)].map(Number).join("");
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

for (const mode of ["push-pull", "push", "pull"])
  test(`${mode}: one sync drops a deleted value and keeps an unseen one, whichever node starts it`, (t) => {
    for (const holderStarts of [true, false]) {
      const [a, b] = pair({ mode });
      write(a, "unseen", "1");
      a.replica.merge(forget(b), 0);
      holderStarts ? sync(a, b) : sync(b, a);
      t.deepEqual(
        [shown(a), a.changes.at(-1), a.replica.metrics().gone_total],
        [{ unseen: "1" }, "gone gone", 1],
      );
      t.true(a.records.some(({ record }) => record.$case === "dropped"));
    }
  });

test("a dormant tombstone deletes the value of a node that only pushes or only pulls, although it has not seen that value", (t) => {
  for (const mode of ["push", "pull"]) {
    const [a, b] = pair({ mode });
    write(a, "k", "old");
    write(b, "k", null);
    sweep(b.replica, 1_000);
    sync(a, b);
    t.deepEqual([shown(a), shown(b)], [{}, {}]);
  }
});

test("a deleted value is gone although an older value or tombstone has taken its place", (t) => {
  for (const older of ["older", null]) {
    const [a, b] = pair();
    const late = write(node("c"), "gone", older);
    const value = forget(a);
    t.deepEqual([a.replica.merge(late, 0), a.replica.merge(value, 0)], ["new", "gone"]);
    b.replica.merge(value, 0);
    sync(a, b);
    t.not(shown(b).gone, "old");
  }
});

test("a late verdict drops no other write of its key", (t) => {
  const a = node("a");
  const first = write(a, "k", "1");
  write(a, "k", "2");
  a.replica.obey({ gone: [first], doubtful: [first] }, "b", 0);
  t.deepEqual([shown(a), a.replica.withheld.size], [{ k: "2" }, 0]);
});

test("a sync is abandoned if the peer restarts, and a grant for an earlier opening is ignored", (t) => {
  const [a, b] = pair();
  const [ofA, ofB] = [forget(a), forget(b)];
  write(b, "k", "1");
  sync(a, b, (value, $case) => $case === "answer" && value.step > 0 && value.syncState.opening++);
  t.deepEqual([a.core.metrics().abandoned_total, hasSeen(a, ofB)], [1, false]);
  sync(a, b, ({ grant }) => grant && grant.to++);
  t.deepEqual([hasSeen(a, ofB), hasSeen(b, ofA)], [true, false]);
});

test("a write during a sync enters the other node's context only with its entry", (t) => {
  for (let at = 0; at < 8; at++)
    for (const differs of [false, true]) {
      const [a, b] = pair();
      for (const one of [a, b]) forget(one);
      if (differs) write(b, "k", "1");
      let [messages, ofA, ofB] = [0];
      sync(a, b, () => {
        if (messages++ === at) [ofA, ofB] = [write(a, "x", "1"), write(b, "y", "1")];
      });
      if (ofA) t.deepEqual([hasSeen(b, ofA), hasSeen(a, ofB)], ["x" in shown(b), "y" in shown(a)]);
    }
});

test("a node adds a context only if its clock can follow, and then writes beyond it", (t) => {
  for (const aheadMs of [500, 5_000]) {
    const a = node("a");
    const latestWallMs = write(a, "k", "1").wallMs + aheadMs;
    a.replica.adopt([[7, 0, 1]], { latestWallMs, latestLogical: 3 });
    t.deepEqual(
      [a.replica.context.has(7, 1), write(a, "k", "2").wallMs === latestWallMs],
      Array(2).fill(aheadMs === 500),
    );
  }
});

test("large contexts are exchanged in small messages, and then cost one digest", (t) => {
  const [a, b] = pair({ messageBytesMax: 4_096 });
  for (let i = 1; i <= 600; i++) {
    (i % 2 ? a : b).replica.context.add([i * 7_919, 0, i]);
    b.replica.context.add([5, 2 * i, 2 * i + 1]);
  }
  sync(a, b, ({ contexts, grant }) => {
    const runs = [...contexts, grant].reduce((sum, part) => sum + (part?.runs?.openings.length ?? 0), 0);
    if (runs > 256) t.fail(`${runs} runs`);
  });
  t.deepEqual(
    [a.replica.context.summaryOf(0), a.replica.context.size],
    [b.replica.context.summaryOf(0), 1_201],
  );
  t.is(exchange(a, b, 1e6).length, 2);
});

test("a sync that does not compare contexts still closes the gaps in both nodes' own writes", (t) => {
  const [a, b] = pair();
  const [ofA, ofB] = [a, b].map((one) => [write(one, one.id, "1"), write(one, one.id, "2")][0]);
  sync(a, b, (value, $case) => {
    if ($case === "answer") value.contexts = value.contexts.map(({ node }) => ({ node, digests: [] }));
  });
  t.deepEqual([hasSeen(a, ofB), hasSeen(b, ofA)], [true, true]);
});

test("a value that follows a dormant tombstone replaces it for good, from any node", (t) => {
  for (const isOwn of [true, false]) {
    const [a, b] = pair();
    write(a, "k", null);
    sweep(a.replica, 1_000);
    if (isOwn) write(a, "k", "again");
    else a.replica.merge(write(b, "k", "again"), 1_000);
    t.is(a.replica.stored, 1);
    sweep(a.replica, 10_000);
    t.false(a.records.some(({ record }) => record.$case === "dropped"));
  }
});

test("a tombstone that another node has reactivated becomes active here, and stays so for its new lifetime", (t) => {
  const after = (now, ageMs, laterMs) => {
    const a = node("a");
    const tombstone = write(a, "k", null);
    sweep(a.replica, now);
    a.replica.merge({ ...tombstone, ageMs }, now);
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
