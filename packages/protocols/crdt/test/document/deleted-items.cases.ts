// The texts and lists of deleted items are validated at once, and decoded on demand.
import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { decodedPart, type SequencePart } from "../../src/document/contents/sequences.ts";
import { DocumentReplica } from "../../src/document/document-replica.ts";
import { DeletedParts } from "../../src/document/formats/deleted-parts.ts";
import { createDocument, type Document, decodeDocument, Reader, schema, Writer } from "../../src/index.ts";
import { resealed } from "../support/mutations.ts";

const { map, record, text, richText, list, movableList } = schema;
const board = record(
  map({ title: text(), body: richText(), labels: list<string>(), steps: movableList<string>() }),
);
type Board = Document<typeof board>;

function partsOf(document: Board): SequencePart[] {
  return [...DocumentReplica.stateOf(document as unknown as DocumentReplica).contents.sequences.values()];
}

const undecoded = (document: Board): number => partsOf(document).filter(({ emptied }) => emptied).length;

function write(document: Board, key: string, word = "secret", at = 0): void {
  const card = document.root.at(key);
  for (const part of [card.title, card.body, card.labels, card.steps])
    part.insert(at % (part.length + 1), word);
  card.body.format(at % card.body.length, 1, { bold: at });
}

/** A board with a deleted card, and a replica that has not seen the deletion. */
function aged(history = false, forgets = false): [Board, Board] {
  const author = createDocument(board, { replica: "b", history });
  write(author, "kept", "word");
  if (forgets) author.forgetForAll();
  write(author, "gone");
  const editor = decodeDocument(board, author.encode({ history }), { replica: "a", history });
  write(editor, "gone", "😀", 3);
  editor.root.delete("gone");
  return [editor, author];
}

const formats = [{}, { history: true }];

test("deleted items stay encoded through opening, events, undo and encode", (t) => {
  for (const [history, forgets] of [
    [false, false],
    [true, false],
    [false, true],
  ] as const) {
    const [source] = aged(history, forgets);
    const bytes = Buffer.from(source.encode({ history }));
    const copy = history
      ? decodeDocument(board, bytes, { replica: "c", history })
      : createDocument(board, { replica: "c" });
    let changes = 0;
    copy.onChange((event) => {
      changes += event.changes.length;
    });
    if (!history) copy.apply(bytes);
    bytes.fill(0);
    t.deepEqual(copy.value(), source.value());
    for (const other of formats) t.is(Buffer.compare(copy.encode(other), source.encode(other)), 0);
    const undo = copy.trackUndo();
    copy.root.at("kept").title.insert(0, "a");
    undo.undo();
    t.true(changes >= 2);
    t.is(undecoded(copy), 4);
  }
});

test("deleted items take late edits, which stay visible after opening", (t) => {
  const [source, late] = aged();
  const copy = decodeDocument(board, source.encode(), { replica: "c" });
  write(late, "gone", "late", 2);
  for (const one of [source, copy]) one.apply(late.updateSince(one.version()));
  t.deepEqual(copy.encode(), source.encode());
  const again = decodeDocument(board, copy.encode(), { replica: "d" });
  t.is(again.value().gone!.title, "late");
  t.deepEqual(again.value(), source.value());
});

test("deleted items lose their content in a replica without history, and count towards limits", (t) => {
  const bytes = aged(true)[0].encode({ history: true });
  t.true(Buffer.from(bytes).includes("secret"));
  t.false(Buffer.from(decodeDocument(board, bytes, { replica: "c" }).encode()).includes("secret"));
  t.throws(() => decodeDocument(board, aged()[0].encode(), { replica: "c", elementsMax: 6 }), {
    name: "LimitExceededError",
  });
});

/** Three replicas edit one card concurrently, and one deletes it. */
function deletedAfter(edits: readonly (readonly [number, number, number])[], history: boolean): Board {
  const all = ["a", "b", "c"].map((replica) => createDocument(board, { replica, history }));
  for (const [who, what, at] of edits) {
    const one = all[who]!;
    const { body, steps } = one.root.at("k");
    if (what < 3) write(one, "k", ["x", "word", "😀"][what], at);
    else if (what === 3 && body.length > 0) body.remove(at % body.length, 1);
    else if (what === 4 && steps.length > 1) steps.move(0, 1);
    else one.apply(all[at % 3]!.updateSince(one.version()));
  }
  const last = all[edits.length % 3]!;
  for (const one of all) last.apply(one.updateSince(last.version()));
  last.root.delete("k");
  return last;
}

/** Reads a text or list in its own format as a part of a document, in which its body has a length. */
function lazily(deleted: DeletedParts, { entry }: SequencePart, bytes: Uint8Array): SequencePart | undefined {
  const [reader, writer] = [new Reader(bytes, 2, bytes.length - 4), new Writer()];
  try {
    writer.raw(reader.raw(2));
    const count = reader.count();
    writer.uint(count);
    for (let left = count; left > 0; left--) writer.id(reader.id());
  } catch {
    return undefined;
  }
  writer.block(reader.raw(reader.left));
  return deleted.read(entry, new Reader(writer.bytes()));
}

test("deleted items stay encoded only if the decoder accepts them and finds them empty", async (t) => {
  const edits = fc.array(fc.tuple(fc.nat(2), fc.nat(7), fc.nat(20)), { minLength: 3, maxLength: 12 });
  const offsets = [1, -1, 2, -2, 4, -4];
  const counts = { intact: 0, altered: 0, refused: 0 };
  for (const [round, steps] of (await fc.sample(edits, { numRuns: depth(40), seed: 1 })).entries()) {
    const options = { replica: "z", history: round % 2 === 1 };
    const deleted = new DeletedParts(options);
    const bytes = deletedAfter(steps, options.history).encode({ history: options.history });
    for (const part of partsOf(decodeDocument(board, bytes, options))) {
      const intact = part.encode({ history: options.history });
      const variants = [...intact.subarray(2, -4)].map((byte, at) =>
        resealed(intact, [[at + 2, byte + offsets[(at + round) % offsets.length]!, "set"]]),
      );
      for (const variant of [intact, ...variants]) {
        const lazy = lazily(deleted, part, variant);
        counts[lazy === undefined ? "refused" : variant === intact ? "intact" : "altered"]++;
        if (lazy === undefined) continue;
        const { ids, nexts } = lazy.emptied!;
        const { sequence, engine } = decodedPart(part.entry, variant, options);
        t.is(`${sequence.length} ${[...engine.version()]}`, `0 ${ids.map((id, at) => [id, nexts[at]])}`);
        if (variant === intact)
          for (const history of [false, true])
            t.is(Buffer.compare(lazy.encode({ history }), sequence.encode({ history })), 0);
      }
    }
  }
  t.true(Object.values(counts).every((count) => count > 0));
});
