import test from "ava";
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

test("a node that was away longer than tombstones are kept drops its deleted value, and spreads its own", (t) => {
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
  t.is(c.replica.metrics().gone_total, 1);
});

test("a value that a node has dropped is not accepted from the next stale node", (t) => {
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

test("once a tombstone is dropped, a write that its node never saw is taken", (t) => {
  const [a, b] = trio();
  const [seen, unseen] = [write(b, "k", "old"), write(b, "other", "old")];
  a.replica.merge(seen, 0);
  for (const key of ["k", "other"]) write(a, key, null, 0);
  sweep(a.replica, 10_000);
  t.deepEqual(
    [seen, unseen, write(b, "k", "new")].map((entry) => a.replica.merge(entry, 20_000)),
    ["gone", "new", "new"],
  );
});

test("the age of a tombstone is sent with it, so that no node keeps it longer than the others", (t) => {
  const [a, b] = trio();
  write(a, "k", null, 0);
  b!.replica.merge(a.replica.toSend("k", 900)!, 5_000);
  sweep(b!.replica, 5_099);
  t.is(b!.replica.metrics().certificates, 1);
  sweep(b!.replica, 5_100);
  t.is(b!.replica.metrics().certificates, 0);
  // Receiving it again from another node does not make it younger.
  t.is(b!.replica.merge(a.replica.toSend("k", 999)!, 5_200), "known");
  t.is(b!.replica.metrics().certificates, 0);
});

test("an entry from a clock too far ahead is not accepted, and the sync does not count as complete", (t) => {
  const [a, b] = trio();
  write(b!, "fine", "1");
  const ahead = { ...write(a, "k", "1"), wallMs: 10_000_000, key: "ahead" };
  t.is(b!.replica.merge(ahead, 0), "unable");
  t.is(b!.replica.metrics().drifted_total, 1);
});

test("entries beyond the limit are not accepted", (t) => {
  const a = node("a", { entriesMax: 2 });
  const b = node("b");
  t.deepEqual(
    ["x", "y", "z"].map((key) => a.replica.merge(write(b, key, "1"), 0)),
    ["new", "new", "unable"],
  );
  t.is(a.replica.merge(write(b, "x", "2"), 0), "new");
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
      ],
      {},
      1,
    ],
  );
});

test("transcript: a node that was away too long learns that its value is gone", (t) => {
  const x = node("x", { peers: ["y"] });
  const y = node("y", { peers: ["x"] });
  write(x, "k", "old");
  write(x, "kept", "1");
  exchange(x, y, 0);
  write(x, "k", null, 0);
  sweep(x.replica, 5_000);
  t.deepEqual(exchange(y, x, 5_000), [
    "y>x request: compare 0",
    "x>y answer: children of 0",
    "y>x request: compare 13",
    "x>y answer: versions of 13",
    "y>x request: give k",
    "x>y answer: gone k",
  ]);
  t.deepEqual([shown(x), shown(y)], [{ kept: "1" }, { kept: "1" }]);
  t.deepEqual(exchange(x, y, 9_000), ["x>y request: compare 0", "y>x answer: same 0"]);
});

test("a node that adopts a complete state also adds its context and refuses the same values", (t) => {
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

test("a tombstone that is dropped during a sync still deletes its value", (t) => {
  for (let at = 0; at < 6; at++)
    for (const holderStarts of [true, false]) {
      const x = node("x", { peers: ["y"] });
      const y = node("y", { peers: ["x"] });
      y.replica.merge(write(x, "k", "old"), 0);
      write(x, "k", null, 0);
      const [first, second] = holderStarts ? [y, x] : [x, y];
      first.core.advance(0);
      for (let i = 0; i < 10; i++) {
        if (i === at) sweep(x.replica, 5_000);
        i % 2 === 0 ? leg(first, second, 0) : leg(second, first, 0);
      }
      exchange(first, second, 5_000);
      t.deepEqual([shown(x), shown(y)], [{}, {}]);
    }
});

/** Two nodes that have the tombstone of `k`. It is `youngerMs` younger at `y`. */
function withTombstone(options = {}, youngerMs = 0): [Node, Node] {
  const x = node("x", { peers: ["y"], ...options });
  const y = node("y", { peers: ["x"], ...options });
  y.replica.merge(write(x, "k", null, 0), youngerMs);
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
  y.replica.merge(write(x, "k", "old"), 0);
  write(x, "k", null, 0);
  exchange(y, x, 1_500);
  t.deepEqual(shown(y), {});
});
