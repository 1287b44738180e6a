import test from "ava";
import * as fc from "fast-check";
import { hunksBetween } from "../../src/diff/hunks.ts";
import { textHunks } from "../../src/diff/text-hunks.ts";
import { createDocument, createRichText, createText, schema } from "../../src/index.ts";

const edits = (before: string, after: string) =>
  textHunks(before, after).map(([from, to, start, end]) => [before.slice(from, to), after.slice(start, end)]);

function words(count: number, seed: number, kinds = 5_000) {
  return Array.from({ length: count }, () => {
    seed = (seed * 48_271) % 2_147_483_647;
    return (seed % kinds).toString(36);
  });
}

test("update: concurrent words stay on their side of a replaced word", (t) => {
  for (const ids of [
    ["a", "b"],
    ["b", "a"],
  ]) {
    const [ann, bob] = ids.map((replica) => createText({ replica }));
    ann!.insert(0, "the quick fox and the lazy dog");
    bob!.apply(ann!.takeUpdate()!);
    ann!.update("the slow fox and the sleepy dog");
    bob!.update("the very quick, old fox and the lazy dog");
    ann!.apply(bob!.takeUpdate()!);
    t.is(ann!.toString(), "the very slow, old fox and the sleepy dog");
  }
});

test("update: words are replaced as a whole, and typing writes only the new letters", (t) => {
  t.deepEqual(edits("a cat sat", "a cut sat"), [["cat", "cut"]]);
  t.deepEqual(edits("the hel world", "the hello world"), [["", "lo"]]);
  t.deepEqual(edits("colour", "color"), [["u", ""]]);
  t.deepEqual(edits("the fox", "the fat fox"), [["", "fat "]]);
  t.deepEqual(edits("a b c keep", "keep d e f"), [
    ["a b c ", ""],
    ["", " d e f"],
  ]);
  t.deepEqual(edits("今天天气很好", "今天空气很好"), [["天", "空"]]);
  t.deepEqual(edits("x 👍🏻 🇩🇪", "x 👍🏿 🇩🇰"), [
    ["👍🏻", "👍🏿"],
    ["🇩🇪", "🇩🇰"],
  ]);
});

test("update: gives the new text, and cuts no grapheme", async (t) => {
  const pieces = [
    "a",
    "b",
    "word",
    " ",
    "\r",
    "\n",
    "e\u0301",
    "\u0301",
    "😀",
    "😁",
    "\u200d",
    "🇩",
    "🇪",
    "🏻",
    "天",
    "𝐀",
    "x".repeat(31),
  ];
  const texts = fc.array(fc.constantFrom(...pieces), { maxLength: 12 }).map((all) => all.join(""));
  const segmenter = new Intl.Segmenter("en");
  const bordersOf = (text: string) =>
    new Set([...[...segmenter.segment(text)].map(({ index }) => index), text.length]);
  await fc.assert(
    fc.property(texts, texts, texts, texts, (head, one, other, tail) => {
      const [before, after] = [head + one + tail, head + other + tail];
      const text = createText({ replica: "a" });
      text.update(before);
      text.update(after);
      const [olds, news] = [bordersOf(before), bordersOf(after)];
      const isWhole = ([from, to, start, end]: number[]) =>
        olds.has(from!) && olds.has(to!) && news.has(start!) && news.has(end!);
      return text.toString() === after && textHunks(before, after).every(isWhole);
    }),
    { numRuns: 300 },
  );
  t.pass();
});

test("update: the difference of short sequences is the shortest", async (t) => {
  const letters = fc.array(fc.constantFrom("a", "b", "c"), { maxLength: 12 });
  await fc.assert(
    fc.property(letters, letters, (before, after) => {
      let row = new Array(after.length + 1).fill(0);
      for (const one of before) {
        const next = [0];
        for (const [at, other] of after.entries())
          next.push(one === other ? row[at] + 1 : Math.max(row[at + 1], next[at]!));
        row = next;
      }
      const [result, hunks] = [[...before], hunksBetween(before, after)];
      for (const [from, to, start, end] of hunks) result.splice(start, to - from, ...after.slice(start, end));
      const removed = hunks.reduce((sum, [from, to]) => sum + to - from, 0);
      return result.join() === after.join() && removed === before.length - row.at(-1);
    }),
    { numRuns: 300 },
  );
  t.pass();
});

test("update: thousands of edits and a large insertion stay small, and unrelated texts are replaced [slow]", (t) => {
  for (const kinds of [1, 30, 5_000]) {
    const before = words(30_000, 1, kinds);
    const after = before.map((word, at) => (at % 20 === 7 ? "CHANGED" : word));
    if (kinds > 1) after.splice(9_000, 0, ...words(2_000, 2));
    const text = createText({ replica: "a" });
    text.update(before.join(" "));
    text.update(after.join(" "));
    t.true(text.toString() === after.join(" "));
    const removed = edits(before.join(" "), after.join(" ")).reduce((sum, [old]) => sum + old!.length, 0);
    t.true(removed < 6_000, `${removed} units removed with ${kinds} different words`);
  }
  t.true(edits(words(20_000, 1).join(""), words(20_000, 2).join("")).length < 10);
});

test("update: is one event and one undo step, and changes nothing if it fails", (t) => {
  const text = createText({ replica: "a", elementsMax: 24 });
  text.insert(0, "one two three");
  const undo = text.trackUndo();
  let events = 0;
  text.onChange(() => events++);
  text.update("one two three");
  t.throws(() => text.update("1 two far too many words"), { code: "CRDT_LIMIT_EXCEEDED" });
  t.throws(() => text.update("1 two \ud800"), { code: "CRDT_INVALID_ARGUMENT" });
  text.update("1 two 3");
  t.is(events, 1);
  undo.undo();
  t.is(text.toString(), "one two three");
});

test("update: marks stay, and a new word gets the marks of the word that it replaces", (t) => {
  const marks = { link: "none" } as const;
  const document = createDocument(schema.map({ body: schema.richText(marks) }), { replica: "a" });
  for (const text of [createRichText({ replica: "a", marks }), document.root.body]) {
    text.update("see a page or this one");
    text.format(4, 1, { link: "x" });
    text.format(14, 4, { bold: true });
    text.update("read the page or this one");
    t.deepEqual(text.runs(), [
      { insert: "read ", attributes: {} },
      { insert: "the", attributes: { link: "x" } },
      { insert: " page or ", attributes: {} },
      { insert: "this", attributes: { bold: true } },
      { insert: " one", attributes: {} },
    ]);
  }
});
