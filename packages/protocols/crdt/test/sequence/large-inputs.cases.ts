// The indexes that keep large inputs fast must not change any result.
import test from "ava";
import * as fc from "fast-check";
import { createRichText, createText, decodeRichText, movableTree } from "../../src/index.ts";

test("updates behind a lost one are held once, and reported as one range", (t) => {
  const [ann, bob] = [createText({ replica: "ann" }), createText({ replica: "bob" })];
  const updates = Array.from({ length: 200 }, (_, at) => {
    ann.insert(at, "x");
    return ann.takeUpdate()!;
  });
  const late = updates.filter((_, at) => at !== 0 && at !== 100);
  for (const update of [...late.toReversed(), ...late]) bob.apply(update);
  t.is(bob.pendingBytes, Buffer.concat(late).length);
  t.deepEqual(bob.apply(updates[0]!), {
    applied: 100,
    held: 0,
    missing: [{ replica: ann.replica, from: 100, to: 199 }],
  });
  t.deepEqual(bob.apply(updates[100]!), { applied: 100, held: 0, missing: [] });
  t.is(bob.pendingBytes, 0);
});

test("a deep tree knows which nodes are connected, while its nodes move", async (t) => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(70), fc.nat(75)), { minLength: 30 }), (moves) => {
      const tree = movableTree.bottom();
      for (let at = 0; at < 60; at++) movableTree.move(tree, "ann", `n${at}`, at === 0 ? "" : `n${at - 1}`);
      const path = (node?: string): string[] =>
        node === undefined ? [] : [node, ...path(movableTree.parentOf(tree, node))];
      for (const [from, to] of moves) {
        const [node, parent] = [`n${from}`, to > 72 ? "" : `n${to}`];
        if (to % 9 === 0) movableTree.remove(tree, "ann", node);
        else if (path(parent).includes(node)) t.throws(() => movableTree.move(tree, "ann", node, parent));
        else movableTree.move(tree, "ann", node, parent);
        for (let at = 70; at >= 0; at--)
          if (movableTree.has(tree, `n${at}`) !== path(`n${at}`).includes("")) t.fail(`n${at}`);
      }
      t.pass();
    }),
    { numRuns: 20 },
  );
});

test("hundreds of marks with the same end give the formatting that their history gives", async (t) => {
  const marks = { link: "none", left: "before", wide: "both" } as const;
  const names = ["bold", "color", "link", "left", "wide", "note:"];
  const edits = fc.array(fc.tuple(fc.nat(9), fc.nat(), fc.nat()), { minLength: 300, maxLength: 300 });
  await fc.assert(
    fc.property(edits, (script) => {
      const texts = ["ann", "bob"].map((replica) => createRichText({ replica, marks }));
      const undos = texts.map((text) => text.trackUndo());
      for (const [step, [kind, a, b]] of script.entries()) {
        const [text, other] = [texts[b % 2]!, texts[1 - (b % 2)]!];
        const name = names[a % 6]!.replace(":", `:${step}`);
        const attributes = { [name]: [true, null, "x", "y"][(b % 7) % 4] };
        const at = a % (text.length + 1);
        if (kind < 4) text.insert(text.length, "a😀", attributes);
        else if (kind === 4) text.insert(at, "b");
        else if (kind === 5) text.format(at, text.length - at, attributes);
        else if (kind === 6)
          text.remove(at, step % 50 < 45 ? Math.min(3, text.length - at) : text.length - at);
        else if (kind === 7) undos[b % 2]![a % 3 ? "undo" : "redo"]();
        else text.apply(other.updateSince(text.version()));
        if (step % 10 === 0) t.deepEqual(text.runs(), text.runsAt(text.version()));
      }
      for (const text of texts)
        t.deepEqual(decodeRichText(text.encode(), { replica: "cy", marks }).runs(), text.runs());
    }),
    { numRuns: 4, endOnFailure: true },
  );
});
