// The values of unused marks, and the replaced values of movable lists, are erased like deleted text.
import { readFileSync } from "node:fs";
import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { encodeWithoutHistory, eraseHistory } from "../../src/history/index.ts";
import {
  createDocument,
  createMovableList,
  createRichText,
  decodeDocument,
  decodeMovableList,
  decodeRichText,
  type RichText,
  schema,
  text,
} from "../../src/index.ts";

const marks = { link: "none", comment: "none" } as const;
const article = schema.map({ body: schema.richText(marks) });
const board = schema.map({ body: schema.richText(marks), cards: schema.movableList(text) });

interface Replica<V> {
  version(): V;
  updateSince(version: V): Uint8Array;
  apply(update: Uint8Array): unknown;
  encode(): Uint8Array;
}

function sync<V>(...all: Replica<V>[]): void {
  for (const to of [...all, ...all]) for (const from of all) to.apply(from.updateSince(to.version()));
}

const has = (bytes: Uint8Array, value = "SECRET"): boolean => Buffer.from(bytes).includes(value);

type Body = Pick<RichText, "insert" | "remove" | "format" | "update" | "runs">;

const endings: Record<string, (body: Body) => void> = {
  "deleting its text": (body) => body.remove(3, 6),
  "deleting its text letter by letter": (body) => {
    for (let at = 7; at >= 4; at--) body.remove(at, 1);
  },
  "updating the text": (body) => body.update("see now"),
  "removing it": (body) => body.format(4, 4, { link: null }),
  "replacing it in two parts": (body) => {
    body.format(0, 6, { link: "a" });
    body.format(6, 6, { link: "b" });
  },
  "replacing one part and deleting the other": (body) => {
    body.format(4, 2, { link: "a" });
    body.remove(6, 2);
  },
};

for (const [name, end] of Object.entries(endings))
  test(`a link is erased by ${name}, and undo brings it back`, (t) => {
    for (const isTracked of [false, true]) {
      const texts = ["ann", "bob", "cy"].map((replica) => createRichText({ replica, marks }));
      const documents = ["ann", "bob", "cy"].map((replica) => createDocument(article, { replica }));
      const check = <V>(all: (Replica<V> & Pick<RichText, "trackUndo">)[], bodies: Body[]): void => {
        const empty = all[0]!.version();
        bodies[0]!.insert(0, "see here now");
        bodies[0]!.format(4, 4, { link: "SECRET" });
        sync(...all);
        const before = bodies[0]!.runs();
        const undo = isTracked ? all[1]!.trackUndo() : undefined;
        end(bodies[1]!);
        sync(...all);
        for (const one of all) t.false(has(one.encode()) || has(one.updateSince(empty)));
        if (undo === undefined) return;
        while (undo.undo());
        sync(...all);
        t.deepEqual(bodies[2]!.runs(), before);
        while (undo.redo());
        t.false(has(all[1]!.encode()));
      };
      check(texts, texts);
      check(
        documents as never,
        documents.map(({ root }) => root.body),
      );
    }
  });

test("a link whose halves two users delete is erased by the next edit, also after a reload", (t) => {
  const [ann, bob] = [createRichText({ replica: "ann", marks }), createRichText({ replica: "bob", marks })];
  ann.insert(0, "here", { link: "SECRET" });
  sync(ann, bob);
  ann.remove(0, 2);
  bob.remove(2, 2);
  sync(ann, bob);
  for (const one of [decodeRichText(ann.encode(), { replica: "cy", marks }), ann]) {
    one.insert(0, "x");
    t.false(has(one.encode()));
  }
});

test("text that is typed concurrently into a deleted link becomes plain, but stays bold", (t) => {
  const [ann, bob] = [createRichText({ replica: "ann", marks }), createRichText({ replica: "bob", marks })];
  ann.insert(0, "here", { link: "SECRET", bold: true });
  sync(ann, bob);
  ann.remove(0, 4);
  bob.insert(2, "x");
  bob.onChange(({ formatted }) =>
    t.deepEqual(formatted, [{ index: 0, length: 1, attributes: { bold: true } }]),
  );
  sync(ann, bob);
  t.deepEqual(ann.runs(), [{ insert: "x", attributes: { bold: true } }]);
  t.plan(2);
});

test("an empty mark of formatBetween still covers concurrent text after a reload and an edit", (t) => {
  const [ann, bob] = [createRichText({ replica: "ann" }), createRichText({ replica: "bob" })];
  ann.insert(0, "abc");
  sync(ann, bob);
  const [from, to] = [ann.cursorAt(1, "right"), ann.cursorAt(2, "right")];
  ann.remove(1, 1);
  ann.formatBetween!(from, to, { note: "here" });
  const cy = decodeRichText(ann.encode(), { replica: "cy" });
  cy.insert(0, "x");
  bob.insert(2, "(");
  sync(cy, bob);
  t.deepEqual(cy.runs()[1], { insert: "(", attributes: { note: "here" } });
});

test("the history keeps deleted links and replaced values until it is erased", (t) => {
  for (const history of [false, true]) {
    const ann = createDocument(board, { replica: "ann", history });
    ann.root.body.insert(0, "here", { link: "SECRET" });
    if (history) ann.root.cards.push("SECRET");
    const [version, value] = [ann.version(), ann.value()];
    ann.root.body.format(0, 4, { link: "other" });
    if (!history) {
      t.throws(() => ann.at(version), { name: "HistoryNotKeptError" });
      continue;
    }
    ann.root.cards.set(0, "other");
    const again = decodeDocument(board, ann.encode({ history }), { replica: "bob", history });
    for (const one of [ann, again]) {
      t.deepEqual([one.at(version), one.at(one.version())], [value, ann.value()]);
      t.false(has(encodeWithoutHistory(one)));
      eraseHistory(one);
      t.false(has(one.encode({ history })));
    }
  }
});

test("the first value of a replaced item is erased, and the item has a value before its replacement arrives", (t) => {
  const [ann, bob, cy, dan] = ["ann", "bob", "cy", "dan"].map((replica) =>
    createMovableList(text, { replica }),
  );
  ann!.push("SECRET");
  sync(ann!, bob!);
  dan!.apply(ann!.updateSince(dan!.version()));
  const undo = bob!.trackUndo();
  bob!.set(0, "second");
  sync(ann!, bob!);
  const item = ann!.takeUpdate()!;
  for (const one of [cy!, dan!]) one.apply(item);
  t.deepEqual(decodeMovableList(text, cy!.encode(), { replica: "eve" }).toArray(), ["second"]);
  sync(ann!, cy!, dan!);
  t.false(has(ann!.encode()) || has(item));
  for (const one of [bob!, cy!, dan!]) t.deepEqual(one.encode(), ann!.encode());
  undo.undo();
  t.deepEqual(bob!.toArray(), ["SECRET"]);
});

test("a link on deleted text is erased although discarding history has moved its anchors", (t) => {
  const [ann, bob] = [
    createDocument(article, { replica: "ann" }),
    createDocument(article, { replica: "bob" }),
  ];
  ann.root.body.insert(0, "here now");
  sync(ann, bob);
  bob.root.body.format(0, 4, { link: "SECRET" });
  ann.root.body.remove(0, 4);
  bob.apply(ann.forgetForAll()!);
  bob.apply(ann.updateSince(bob.version()));
  bob.root.body.insert(4, "!");
  t.is(bob.version().epoch, 1);
  t.false(has(bob.encode()));
});

test("a copy follows an epoch that version 1 has begun, and then erases the same marks", (t) => {
  const stored = JSON.parse(
    readFileSync(new URL("../stored/epoch-with-marks.json", import.meta.url), "utf8"),
  );
  const bytes = (name: string): Uint8Array => Uint8Array.from(Buffer.from(stored[name], "base64"));
  const page = decodeDocument(article, bytes("before"), { replica: "page" });
  const server = decodeDocument(article, bytes("after"), { replica: "ann" });
  page.apply(bytes("update"));
  t.deepEqual(page.encode(), server.encode());
  page.root.body.remove(14, 4);
  sync(page, server);
  t.deepEqual(server.value(), page.value());
  t.false(has(server.encode(), "last"));
});

test("replicas that edit, undo and discard history converge, and keep only the values that they show", async (t) => {
  const steps = fc.array(fc.tuple(fc.nat(2), fc.nat(13), fc.nat(), fc.integer({ min: 1, max: 5 })), {
    minLength: 60,
    maxLength: 60,
  });
  await fc.assert(
    fc.property(steps, (script) => {
      const world = ["ann", "bob", "cy"].map((replica) => createDocument(board, { replica }));
      const undos = world.map((document) => document.trackUndo());
      const meet = (): void => {
        for (const to of [...world, ...world, ...world])
          for (const from of world)
            if (from.version().epoch >= to.version().epoch) to.apply(from.updateSince(to.version()));
      };
      let forgotten: Uint8Array | undefined;
      const catchUp = (): void => {
        if (forgotten) for (const other of world.slice(1)) other.apply(forgotten);
        forgotten = undefined;
        meet();
      };
      for (const [step, [who, kind, place, size]] of script.entries()) {
        const { body, cards } = world[who]!.root;
        const at = place % (body.length + 1);
        const count = Math.min(size, body.length - at);
        const value = `<${step}>`;
        if (kind < 3) body.insert(at, "abcde".slice(0, size));
        else if (kind < 7)
          body.format(at, count, { [kind < 5 ? "link" : "color"]: place % 5 ? value : null });
        else if (kind === 7) body.remove(at, count);
        else if (kind === 8) cards.push(value);
        else if (kind === 9 && cards.length > 0) cards.set(place % cards.length, value);
        else if (kind === 10) undos[who]![size > 1 ? "undo" : "redo"]();
        else if (kind === 11) forgotten ??= world[0]!.forgetForAll();
        else if (kind > 11) catchUp();
      }
      catchUp();
      world.push(decodeDocument(board, world[0]!.encode(), { replica: "dan" }));
      world[3]!.root.body.insert(0, "x");
      meet();
      const shown = JSON.stringify(world[0]!.value());
      for (const document of world) {
        t.is(JSON.stringify(document.value()), shown);
        t.deepEqual(document.encode(), world[0]!.encode());
      }
      const kept = Buffer.from(world[0]!.encode()).toString("latin1").match(/<\d+>/g) ?? [];
      t.deepEqual(
        kept.filter((value) => !shown.includes(value)),
        [],
      );
    }),
    { numRuns: depth(40), endOnFailure: true },
  );
});
