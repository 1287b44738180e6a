import { World } from "@coterie/simulation";
import test from "ava";
import * as fc from "fast-check";
import { authors, decodeLike, difference, emptyLike } from "../src/history/index.ts";
import * as crdt from "../src/index.ts";

const { createDocument, createText, decodeDocument, decodeText, labelOf, schema, json } = crdt;
const notes = schema.map({
  title: schema.text(),
  body: schema.richText(),
  lines: schema.list<string>(),
  cards: schema.movableList<string>(),
  rows: schema.listOf(schema.text()),
  tags: schema.orSet<string>(),
  votes: schema.counter(),
  stock: schema.boundedCounter(),
});

type Options = { replica?: string; unsafeReplicaId?: string };
const makers: ((options?: Options) => { readonly replica: string })[] = [
  (options) => createText(options),
  (options) => decodeText(createText().encode(), options),
  (options) => crdt.createRichText(options),
  (options) => crdt.decodeRichText(crdt.createRichText().encode(), options),
  (options) => crdt.createList(json, options),
  (options) => crdt.decodeList(json, crdt.createList(json).encode(), options),
  (options) => crdt.createMovableList(json, options),
  (options) => crdt.decodeMovableList(json, crdt.createMovableList(json).encode(), options),
  (options) => createDocument(notes, options),
  (options) => decodeDocument(notes, createDocument(notes).encode(), options),
  (options) => emptyLike(createDocument(notes), options),
  (options) => decodeLike(createText(), createText().encode(), options),
];

test("every instance draws a short id, unless it is given an exact one", (t) => {
  for (const make of makers) {
    t.is(make().replica.length, 10);
    t.not(make().replica, make().replica);
    const { replica } = make({ replica: "ann" });
    t.not(replica, make({ replica: "ann" }).replica);
    t.is(labelOf(replica), "ann");
    const again = make({ replica }).replica;
    t.true(again !== replica && labelOf(again) === "ann", "an id as a label is neither reused nor extended");
    t.is(make({ unsafeReplicaId: "ann" }).replica, "ann");
    t.throws(() => make({ replica: "ann", unsafeReplicaId: "bob" }), { message: /not both/ });
    for (const name of ["replica", "unsafeReplicaId"])
      for (const bad of ["", null, 1, "x".repeat(129), "\ud800"])
        t.throws(() => make({ [name]: bad }), { code: "CRDT_INVALID_ARGUMENT" });
  }
});

test("ids have the order of their labels", (t) => {
  const labels = ["Ann", "a", "ann", "ann #2", "ann 2", "ann!", "ann-2", "ann2", "anna", "bob"];
  for (let round = 0; round < 50; round++) {
    const ids = labels.map((replica) => createText({ replica }).replica);
    t.deepEqual(ids.toSorted().map(labelOf), labels);
  }
});

test("labels of the maximal length give valid ids", (t) => {
  for (const replica of ["x".repeat(128), "語".repeat(85), "😀".repeat(63), `${"x".repeat(116)}😀`]) {
    const [ann, bob] = [createDocument(notes, { replica }), createDocument(notes, { replica })];
    ann.root.title.insert(0, "a");
    ann.root.votes.add(1);
    bob.apply(ann.takeUpdate()!);
    t.deepEqual(decodeDocument(notes, bob.encode()).value(), ann.value());
    t.true(replica.startsWith(labelOf(ann.replica)));
  }
});

test("authors are named by their labels, and userOf gets their ids", (t) => {
  for (const unsafeReplicaId of [undefined, "n1 3.123456789"]) {
    const [ann, other] = [createText({ replica: "ann 2", history: true }), createText({ unsafeReplicaId })];
    const version = ann.version();
    other.insert(0, "two");
    ann.apply(other.takeUpdate()!);
    ann.insert(0, "one ");
    const users = (options = {}) => authors(ann, options)[0]!.pieces.map(({ user }) => user);
    t.deepEqual(users(), ["ann 2", other.replica]);
    t.deepEqual(users({ userOf: (id: string) => id }), [ann.replica, other.replica]);
    t.like(difference({ content: ann, version }, { content: ann }), [{ pieces: [{ user: "ann 2" }] }]);
  }
});

test("with members, a label is refused", (t) => {
  const options = { replica: "a", members: ["a", "b"] };
  const refused = { code: "CRDT_INVALID_ARGUMENT", message: /unsafeReplicaId/ };
  t.throws(() => createDocument(notes, options), refused);
  t.throws(() => decodeDocument(notes, createDocument(notes).encode(), options), refused);
  for (const allowed of [{ unsafeReplicaId: "a", members: ["a", "b"] }, { members: ["b"] }]) {
    const document = createDocument(notes, allowed);
    document.root.title.insert(0, "gone");
    document.root.title.remove(0, 4);
    document.observe("b", document.version());
    t.true(document.forget());
  }
});

test("rights go to an id, and a transfer to a label is refused", (t) => {
  const ann = createDocument(notes, { replica: "ann" });
  ann.root.stock.increment(10);
  t.throws(() => ann.root.stock.transfer("bob", 4), { message: /not to its label/ });
  for (const bob of [createDocument(notes, { replica: "bob" }), createDocument(notes)]) {
    ann.root.stock.transfer(bob.replica, 4);
    bob.apply(ann.encode());
    t.is(bob.root.stock.rights, 4);
  }
  t.is(ann.root.stock.rights, 2);
});

test("a simulated program draws its ids from the world's seed, and new ones on an empty disk", async (t) => {
  async function run(seed: number): Promise<string[]> {
    const ids: string[] = [];
    using world = new World({
      seed,
      nodes: 2,
      start() {
        const message = crdt.createDeltaSync(crdt.gCounter).messageFor("peer")!;
        ids.push(createDocument(notes, { replica: "ann" }).replica, createText().replica, message.join());
      },
    });
    await world.runFor(1);
    world.crash("n1");
    world.wipe("n1");
    world.start("n1");
    await world.runFor(1);
    t.deepEqual([world.failures, world.warnings], [[], []]);
    return ids;
  }
  const first = await run(1);
  t.deepEqual(await run(1), first);
  t.is(new Set([...first, ...(await run(2))]).size, 18);
});

interface Writer {
  readonly content: Pick<crdt.Text, "apply" | "version" | "updateSince" | "encode">;
  write(value: string, n: number): void;
  /** The written values in each part. */
  read(): string[][];
}

const options = { replica: "ann" };

function sequence<S extends Writer["content"] & { length: number; insert(at: number, value: string): void }>(
  content: S,
  read: (content: S) => string[],
): Writer {
  return {
    content,
    write: (value, n) => content.insert(n % (content.length + 1), value),
    read: () => [read(content)],
  };
}

const writers: Record<string, (file?: Uint8Array) => Writer> = {
  text: (file) => sequence(file ? decodeText(file, options) : createText(options), (text) => [...`${text}`]),
  "rich text": (file) =>
    sequence(file ? crdt.decodeRichText(file, options) : crdt.createRichText(options), (text) => [
      ...`${text}`,
    ]),
  list: (file) =>
    sequence(file ? crdt.decodeList(crdt.text, file, options) : crdt.createList(crdt.text, options), (list) =>
      list.toArray(),
    ),
  "movable list": (file) =>
    sequence(
      file ? crdt.decodeMovableList(crdt.text, file, options) : crdt.createMovableList(crdt.text, options),
      (list) => list.toArray(),
    ),
  document(file) {
    const document = file ? decodeDocument(notes, file, options) : createDocument(notes, options);
    return {
      content: document as never,
      write: (value, n) =>
        document.transact(({ title, body, lines, cards, rows, tags, votes }) => {
          for (const part of [title, body, lines, cards]) part.insert(n % (part.length + 1), value);
          rows.push().insert(0, value);
          tags.add(value);
          votes.add(1);
        }),
      read() {
        const { title, lines, cards, rows, tags, votes } = document.value();
        const parts = [title, `${document.root.body}`, lines, cards, rows, tags].map((part) => [...part]);
        return votes === title.length ? parts : [[`${votes} votes`]];
      },
    };
  },
};

for (const [name, open] of Object.entries(writers))
  test(`${name}: writers with one label restart from older files, and every edit that was kept survives once`, async (t) => {
    const what = fc.constantFrom("write", "write", "sync", "sync", "save", "restart");
    await fc.assert(
      fc.property(fc.array(fc.tuple(what, fc.nat(2), fc.nat()), { maxLength: 40, size: "max" }), (script) => {
        const nodes = [0, 1, 2].map(() => ({ writer: open(), known: new Set<string>() }));
        const files: { bytes?: Uint8Array; known: Set<string> }[] = [{ known: new Set() }];
        const sync = (to: (typeof nodes)[0], from: (typeof nodes)[0]): void => {
          to.writer.content.apply(from.writer.content.updateSince(to.writer.content.version()));
          to.known = to.known.union(from.known);
        };
        for (const [at, [what, who, n]] of script.entries()) {
          const node = nodes[who]!;
          if (what === "write") {
            const value = String.fromCharCode(65 + at);
            node.writer.write(value, n);
            node.known.add(value);
          } else if (what === "sync") sync(node, nodes[n % 3]!);
          else if (what === "save")
            files.push({ bytes: node.writer.content.encode(), known: new Set(node.known) });
          else {
            const { bytes, known } = files[n % files.length]!;
            nodes[who] = { writer: open(bytes), known: new Set(known) };
          }
        }
        for (const to of nodes) for (const from of nodes) sync(to, from);
        for (const { writer, known } of nodes) {
          t.deepEqual(writer.read(), nodes[0]!.writer.read());
          for (const part of writer.read()) t.deepEqual(part.sort(), [...known].sort());
        }
      }),
      { numRuns: 50 },
    );
  });
