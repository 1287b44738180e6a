import test from "ava";
import { SyncState } from "../../src/core/map/sync-state.ts";
import { exchange, type Node, node, shown, sweep, write } from "../support/map-nodes.ts";

const trio = (options = {}) =>
  ["a", "b", "c"].map((id) => node(id, { peers: ["a", "b", "c"].filter((p) => p !== id), ...options })) as [
    Node,
    Node,
    Node,
  ];

/** Makes all replicas equal, independently of the peers that the cores would choose. */
function mix(now: number, ...nodes: Node[]): void {
  for (let round = 0; round < 6; round++)
    for (const x of nodes) for (const y of nodes) if (x !== y) between(x, y, now + round * 1_000_000);
}

/** A sync of `x` with exactly `y`. */
function between(x: Node, y: Node, now: number): void {
  for (let tries = 0; tries < 60; tries++) {
    const told = exchange(x, y, now + tries * 10_000);
    if (told.length > 0) return;
  }
}

test("a tombstone is active, then dormant, then garbage-collected", (t) => {
  const a = node("a");
  write(a, "k", "1");
  write(a, "k", null, 0);
  const metrics = () => {
    const { certificates, dormant, forgotten_total } = a.replica.metrics();
    return [certificates, dormant, forgotten_total];
  };
  sweep(a.replica, 999);
  t.deepEqual(metrics(), [1, 0, 0]);
  sweep(a.replica, 1_000);
  t.deepEqual(metrics(), [0, 1, 0]);
  t.is(a.replica.tree.high(0), 0);
  sweep(a.replica, 2_999);
  t.deepEqual(metrics(), [0, 1, 0]);
  sweep(a.replica, 3_000);
  t.deepEqual(metrics(), [0, 0, 1]);
});

test("an old value activates a dormant tombstone and is deleted", (t) => {
  const [a, b, c] = trio();
  write(a, "k", "old");
  mix(0, a, b, c);
  write(a, "k", null, 0);
  between(a, b, 0);
  // c is away.
  for (const x of [a, b]) sweep(x.replica, 1_500);
  t.deepEqual([a.replica.metrics().certificates, shown(c)], [0, { k: "old" }]);
  between(c, b, 1_500);
  t.deepEqual([shown(b), shown(c)], [{}, {}]);
  t.is(b.replica.metrics().woken_total, 1);
  // Active again: other nodes receive it.
  t.is(b.replica.metrics().certificates, 1);
});

test("a node that was away longer than tombstones are kept is refused, yields, and is trusted again", (t) => {
  const [a, b, c] = trio();
  write(a, "k", "old");
  write(a, "kept", "1");
  mix(0, a, b, c);
  write(a, "k", null, 0);
  between(a, b, 0);
  for (const x of [a, b]) sweep(x.replica, 10_000);
  t.is(a.replica.metrics().forgotten_total, 1);
  // Refused, whichever node starts the sync.
  between(a, c, 10_000);
  t.deepEqual(shown(a), { kept: "1" });
  // Values written while it was away are accepted.
  write(c, "fresh", "2");
  between(c, a, 10_000);
  t.deepEqual(shown(c), { fresh: "2", kept: "1" });
  t.deepEqual(shown(a), shown(c));
  t.is(c.replica.metrics().yielded_total, 1);
  t.true(a.replica.syncState.trusts(c.replica.syncState.describeTo("a")));
});

test("a value that a node has yielded is not accepted from the next stale node", (t) => {
  const [a, b, c] = trio();
  write(a, "k", "old");
  mix(0, a, b, c);
  write(a, "k", null, 0);
  sweep(a.replica, 1_000);
  sweep(a.replica, 10_000);
  // b and c were partitioned together and still have it.
  between(b, a, 10_000);
  t.deepEqual(shown(b), {});
  between(c, b, 10_000);
  t.deepEqual([shown(b), shown(c)], [{}, {}]);
});

test("rumors older than the horizon are refused, newer ones are not", (t) => {
  const a = node("a");
  const b = node("b");
  const old = write(b, "k", "old");
  const gone = write(a, "k", null, 0);
  write(b, "other", "x");
  sweep(a.replica, 10_000);
  sweep(a.replica, 20_000);
  t.is(a.replica.merge(old, false, 20_000), "refused");
  t.is(a.replica.merge({ ...gone, deleted: false, value: new Uint8Array(1) }, false, 20_000), "refused");
  t.is(a.replica.merge(write(b, "k", "new"), false, 20_000), "new");
  t.deepEqual(shown(a), { k: "new" });
});

test("the age of a tombstone is sent with it, so that no node keeps it longer than the others", (t) => {
  const [a, b] = trio();
  write(a, "k", null, 0);
  b!.replica.merge(a.replica.toSend("k", 900)!, true, 5_000);
  sweep(b!.replica, 5_099);
  t.is(b!.replica.metrics().certificates, 1);
  sweep(b!.replica, 5_100);
  t.is(b!.replica.metrics().certificates, 0);
  // Receiving it again from another node does not make it younger.
  t.is(b!.replica.merge(a.replica.toSend("k", 999)!, true, 5_200), "known");
  t.is(b!.replica.metrics().certificates, 0);
});

test("an entry from a clock too far ahead is not accepted, and the sync does not count as complete", (t) => {
  const [a, b] = trio();
  write(b!, "fine", "1");
  const ahead = { ...write(a, "k", "1"), wallMs: 10_000_000, key: "ahead" };
  t.is(b!.replica.merge(ahead, true, 0), "unable");
  t.is(b!.replica.metrics().drifted_total, 1);
});

test("entries beyond the limit are not accepted", (t) => {
  const a = node("a", { entriesMax: 2 });
  const b = node("b");
  t.deepEqual(
    ["x", "y", "z"].map((key) => a.replica.merge(write(b, key, "1"), true, 0)),
    ["new", "new", "unable"],
  );
  t.is(a.replica.merge(write(b, "x", "2"), true, 0), "new");
});

test("transcript: an old value returns, activates the tombstone and is deleted", (t) => {
  const x = node("x", { peers: ["y"] });
  const y = node("y", { peers: ["x"] });
  write(x, "k", "old");
  exchange(x, y, 0);
  write(x, "k", null, 0);
  sweep(x.replica, 1_500);
  t.deepEqual(
    [x.replica.metrics().dormant, shown(y), exchange(y, x, 1_500), shown(y), x.replica.metrics().woken_total],
    [
      1,
      { k: "old" },
      [
        "y>x request: compare 0",
        "x>y answer: children of 0",
        "y>x request: compare 13",
        "x>y answer: versions of 13",
        "y>x request: give k",
        "x>y answer: entries -k",
        "y>x request: done",
      ],
      {},
      1,
    ],
  );
});

test("transcript: a node that was away too long yields and is trusted again", (t) => {
  const x = node("x", { peers: ["y"] });
  const y = node("y", { peers: ["x"] });
  write(x, "k", "old");
  write(x, "kept", "1");
  exchange(x, y, 0);
  write(x, "k", null, 0);
  sweep(x.replica, 1_000);
  sweep(x.replica, 5_000);
  const trusted = () => x.replica.syncState.trusts(y.replica.syncState.describeTo("x"));
  t.false(trusted());
  t.deepEqual(exchange(y, x, 5_000), [
    "y>x request: compare 0",
    "x>y answer: children of 0",
    "y>x request: compare 13",
    "x>y answer: versions of 13",
  ]);
  t.deepEqual([shown(x), shown(y), trusted()], [{ kept: "1" }, { kept: "1" }, true]);
  // y has dropped values, which counts as garbage collection, so x has to check that it has nothing left to drop.
  t.false(y.replica.syncState.trusts(x.replica.syncState.describeTo("y")));
  t.deepEqual(exchange(x, y, 9_000), ["x>y request: compare 0", "y>x answer: same 0"]);
  t.true(y.replica.syncState.trusts(x.replica.syncState.describeTo("y")));
});

test("a node that adopts a complete state also adopts its horizon and refuses the same values", (t) => {
  const [x, y, w] = trio();
  write(w, "k", "old");
  between(x, w, 0);
  write(x, "k", null, 0);
  sweep(x.replica, 1_000);
  sweep(x.replica, 5_000);
  // y never had this key.
  between(y, x, 5_000);
  between(w, y, 6_000);
  t.deepEqual([shown(w), shown(y)], [{}, {}]);
  between(x, y, 7_000);
  between(y, x, 8_000);
  t.deepEqual(shown(x), {});
});

/** Delivers the messages that `from` has for `to`: one leg of a sync. */
function leg(from: Node, to: Node, now: number): number {
  const sends = from.core.drain().filter((effect) => effect.type === "send");
  for (const { message } of sends) to.core.receive(from.id, message, now);
  return sends.length;
}

test("a peer that garbage-collects a tombstone during a sync does not count as completely synced", (t) => {
  const x = node("x", { peers: ["y"] });
  const y = node("y", { peers: ["x"] });
  write(x, "k", "old");
  exchange(x, y, 0);
  write(x, "k", null, 0);
  y.core.advance(y.core.deadline);
  leg(y, x, 900);
  leg(x, y, 900);
  // The answer to its next request would have been different a moment before.
  sweep(x.replica, 1_000);
  sweep(x.replica, 5_000);
  leg(y, x, 5_000);
  leg(x, y, 5_000);
  t.is(leg(y, x, 5_000), 0);
  t.is(y.core.metrics().abandoned_total, 1);
  t.false(x.replica.syncState.trusts(y.replica.syncState.describeTo("x")));
  t.deepEqual(shown(y), { k: "old" });
});

test("a node that garbage-collects a tombstone during its own sync does not tell the peer that it is complete", (t) => {
  const x = node("x", { peers: ["y"] });
  const y = node("y", { peers: ["x"] });
  write(x, "k", "old");
  exchange(x, y, 0);
  write(x, "k", null, 0);
  x.core.advance(x.core.deadline);
  leg(x, y, 900);
  leg(y, x, 900);
  sweep(x.replica, 1_000);
  sweep(x.replica, 5_000);
  for (let legs = 0; legs < 4; legs++) {
    leg(x, y, 5_000);
    leg(y, x, 5_000);
  }
  t.deepEqual([shown(x), x.core.metrics().completed_total], [{}, 2]);
  t.false(x.replica.syncState.trusts(y.replica.syncState.describeTo("x")));
});

test("a final request for an earlier epoch of the receiver does not count, nor does an answer to an earlier epoch", (t) => {
  const x = node("x", { peers: ["y"] });
  const y = node("y", { peers: ["x"] });
  write(x, "k", null, 0);
  const finalRequest = { session: 1, step: 1, push: true, pull: true, compare: [], give: [], want: [] };
  const syncState = x.replica.syncState.describeTo("y");
  const done = x.replica.syncState.revision;
  const heard = () => y.replica.syncState.describeTo("x").heardRevision;
  y.core.receive(
    "x",
    { $case: "request", value: { ...finalRequest, syncState, done, doneTo: 2 ** 32 - 1 } },
    0,
  );
  t.is(heard(), 0);
  y.core.receive("x", { $case: "request", value: { ...finalRequest, syncState, done, doneTo: 2 ** 32 } }, 0);
  t.is(heard(), done);
});

test("old values that arrive from others while a node yields are not missed: the sync does not count", (t) => {
  const x = node("x", { peers: ["y"] });
  const y = node("y", { peers: ["x"] });
  const old = write(x, "k", "old");
  write(x, "k", null, 0);
  sweep(x.replica, 1_000);
  sweep(x.replica, 5_000);
  write(y, "fresh", "1");
  const trusted = () => x.replica.syncState.trusts(y.replica.syncState.describeTo("x"));
  y.core.advance(y.core.deadline);
  leg(y, x, 5_000);
  leg(x, y, 5_000);
  leg(y, x, 5_000);
  leg(x, y, 5_000);
  // The differing leaves were compared; only values to send are left.
  y.replica.merge(old, true, 5_000);
  leg(y, x, 5_000);
  leg(x, y, 5_000);
  t.deepEqual([y.core.metrics().completed_total, trusted()], [1, false]);
  exchange(y, x, 6_000);
  t.deepEqual([shown(x), shown(y), trusted()], [{ fresh: "1" }, { fresh: "1" }, true]);
});

test("a peer that has synced before a crash is not trusted after a later garbage collection", (t) => {
  const [before, after] = [1, 2].map((epoch) => new SyncState("x", epoch, 1));
  const peer = new SyncState("y", 1, 1);
  before.countChange();
  peer.markSynced("x", "x", before.revision);
  after.forget({ wallMs: 1, logical: 0 });
  t.false(after.trusts(peer.describeTo("x")));
});

/** Two nodes that have the tombstone of `k`. It is `youngerMs` younger at `y`. */
function withTombstone(options = {}, youngerMs = 0): [Node, Node] {
  const x = node("x", { peers: ["y"], ...options });
  const y = node("y", { peers: ["x"], ...options });
  y.replica.merge(write(x, "k", null, 0), true, youngerMs);
  return [x, y];
}

const active = (...nodes: Node[]): number[] => nodes.map(({ replica }) => replica.tombstones.active.size);

for (const mode of ["push-pull", "push", "pull"])
  test(`${mode}: one sync retires a tombstone that the other node has made dormant or dropped`, (t) => {
    for (const dormantMs of [2_000, 0])
      for (const sweeperStarts of [true, false]) {
        const [x, y] = withTombstone({ mode, dormantMs });
        sweep(x.replica, 1_000);
        if (sweeperStarts) exchange(x, y, 1_000);
        else exchange(y, x, 1_000);
        t.deepEqual([...active(x, y), x.replica.stored], [0, 0, dormantMs > 0 ? 1 : 0]);
      }
  });

test("a node that has retired a tombstone before it is due at its peer waits for the peer", (t) => {
  for (const mode of ["push", "pull"]) {
    const [x, y] = withTombstone({ mode }, 300);
    sweep(x.replica, 1_000);
    if (mode === "pull") exchange(x, y, 1_000);
    else exchange(y, x, 1_000);
    t.deepEqual(active(x, y), [1, 1]);
    sweep(x.replica, 1_300);
    t.deepEqual(active(x), [0]);
  }
});

test("a tombstone that is due to retire still deletes the value of a node that was away", (t) => {
  const x = node("x", { peers: ["y"] });
  const y = node("y", { peers: ["x"], mode: "pull" });
  y.replica.merge(write(x, "k", "old"), true, 0);
  write(x, "k", null, 0);
  exchange(y, x, 1_500);
  t.deepEqual(shown(y), {});
});
