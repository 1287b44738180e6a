// Writes of one key overlap in every way, also those of one node. No value may go unless a writer has seen it.
import assert from "node:assert/strict";
import { seededRandom } from "@coterie/host";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { Table } from "../../simulation/table.ts";
import { contextOf, Dots, join, replacing, seenIn, siblingsIn } from "../../src/core/storage/siblings.ts";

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
