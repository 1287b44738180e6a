// Writes of one key overlap in every way, also those of one node. No value may go unless a writer has seen it.
import assert from "node:assert/strict";
import { seededRandom } from "@coterie/host";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { Table } from "../../simulation/table.ts";
import {
  contextOf,
  Dots,
  join,
  mayUse,
  replacing,
  seenIn,
  siblingsIn,
} from "../../src/core/storage/siblings.ts";

const ascending = (values) => values.toSorted((a, b) => a - b);

test("siblings: overlapping writes leave exactly the values that no writer has seen", (t) => {
  const situations = new Situations(
    "one node's writes overlap on a new key",
    "one node's writes overlap after its earlier write",
    "a write ends between another's read and its dot",
    "a writer id from before a restart",
  );
  for (let seed = 0; seed < 100; seed++) {
    const random = seededRandom(seed);
    const pick = (values) => values[random.between(0, values.length - 1)];
    // One id begins with the other.
    const nodes = ["a", "ab"].map((id) => ({ id, epoch: 1, dots: new Dots(id, 1), writes: new Set() }));
    /** Every state of the key, with all writes that it includes. */
    const states = [{ siblings: siblingsIn(undefined), known: [] }];
    const [stored, replaced] = [[], new Set()];

    /** The steps of a node's write. Anything may happen between two of them. */
    function* write(node, number) {
      node.dots.begin("key");
      yield;
      const there = states.at(-1);
      yield;
      const read = random.float() < 0.3 ? pick(states) : there;
      const context = contextOf(read.siblings);
      const dot = node.dots.next("key", seenIn(there.siblings), seenIn(context), random.between(0, 50));
      const isOwn = ({ writer }) => writer.startsWith(`${node.id}#`);
      const hasWritten = there.siblings.seen.some(isOwn);
      situations.reach("one node's writes overlap on a new key", node.writes.size > 1 && !hasWritten);
      situations.reach(
        "one node's writes overlap after its earlier write",
        node.writes.size > 1 && hasWritten,
      );
      situations.reach("a write ends between another's read and its dot", there !== states.at(-1));
      situations.reach("a writer id from before a restart", !dot.writer.includes(`#${node.epoch}.`));
      assert.ok(isOwn(dot));
      yield;
      const value = random.float() < 0.85 ? Uint8Array.of(number) : undefined;
      const { siblings, known } = states.at(-1);
      const sides = [siblings, replacing(context, dot, value)];
      if (number % 2) sides.reverse();
      states.push({ siblings: join(...sides), known: [...known, number] });
      if (value) stored.push(number);
      for (const one of read.known) replaced.add(one);
      assert.deepEqual(
        ascending(states.at(-1).siblings.values.map(({ value }) => value[0])),
        ascending(stored.filter((one) => !replaced.has(one))),
        `seed ${seed}`,
      );
      yield;
      node.dots.end("key");
    }

    for (let step = 0; step < 120; step++) {
      const node = nodes[random.float() < 0.75 ? 0 : 1];
      if (node.writes.size === 0 && random.float() < 0.2) node.dots = new Dots(node.id, ++node.epoch);
      if (node.writes.size === 0 || random.float() < 0.15) node.writes.add(write(node, step));
      const running = pick([...node.writes]);
      if (running.next().done) node.writes.delete(running);
    }
  }
  t.deepEqual(situations.missed, []);
});

test("siblings: when a write may use a writer id", (t) => {
  const free = { latest: 5, seen: 5, isTracked: true, isBlocked: false };
  for (const [what, uses, hasConflict, expected] of [
    ["a new id", { latest: 0, seen: 0 }, true, true],
    ["it has seen the last use", {}, true, true],
    ["it has seen more than the read", { seen: 6 }, true, true],
    ["it has not seen the last use", { seen: 4 }, false, false],
    ["the last use is ahead of the clock", { latest: 9, seen: 9 }, false, false],
    ["a failed write has replaced an unseen value", { isBlocked: true }, false, false],
    ["after a restart, it replaces all values", { isTracked: false }, false, true],
    ["after a restart, it leaves a value", { isTracked: false }, true, false],
  ])
    t.is(mayUse({ ...free, ...uses }, 9, hasConflict), expected, what);
});

test("siblings: a conflict takes a new writer id only if the node may have forgotten a write", (t) => {
  let [dots, wallMs] = [new Dots("a", 1), 0];
  const write = (after, hasConflict = true, there = after) => {
    dots.begin("key");
    const about = { keepsUnseen: true, hasConflict };
    const dot = dots.next("key", seenIn({ seen: there }), seenIn({ seen: after }), ++wallMs, about);
    dots.end("key");
    dots.remember("key", dot);
    return dot;
  };
  const first = write([]);
  t.is(write([first]).writer, first.writer);
  t.not(write([first]).writer, first.writer, "the read has missed an acknowledged write");
  dots = new Dots("a", 1);
  t.not(write([first]).writer, first.writer, "the node was emptied");
  const reused = write([write([first], false)]);
  t.is(reused.writer, first.writer);
  dots.failed.add("key", { ...reused, number: ++wallMs }, [{ writer: "b".repeat(2 ** 22), number: 1 }]);
  t.not(write([reused]).writer, first.writer, "the failed write is forgotten");
});

test("siblings: a node's simultaneous puts all stay, round after round [slow]", async (t) => {
  const table = new Table({ seed: 1, nodes: 3, first: 3, siblings: true });
  await table.world.run(5_000);
  for (const [round, id] of ["n1", "n1", "n2", "n1", "n2"].entries()) {
    const values = Array.from({ length: 2 + (round % 3) }, (_, i) => round * 10 + i);
    const { seen } = await table.ask("n3", (node) => node.get("key"));
    await table.ask(id, (node) => Promise.all(values.map((value) => node.put("key", value, { seen }))));
    t.deepEqual(ascending((await table.ask("n3", (node) => node.get("key"))).values), values);
  }
});
