// The files and updates of 1.2.0 open whole, with and without the custom codecs and the fields of their writer.
import { deflateRawSync, inflateRawSync } from "node:zlib";
import test, { type ExecutionContext } from "ava";
import type { Declared, Loose } from "../../support/boards.ts";
import * as crdt from "../../support/crdt-exact-ids.ts";
import { stored, tripsOf } from "../../support/trips.ts";

const compression = { compress: deflateRawSync, decompress: (bytes: Uint8Array) => inflateRawSync(bytes) };
const styles: readonly Declared[] = ["built-in", "custom", "missing"];
const shared = {
  body: [{ insert: "ee", attributes: { bold: true } }],
  outline: { node: "", children: [{ node: "day 1", children: [{ node: "noon", children: [] }] }] },
  seats: 3,
  title: "To rome",
  votes: 5,
};
const rome = {
  ...shared,
  due: "June",
  lines: ["pack", "go"],
  stops: ["west", "north"],
  tags: ["bus", "ship"],
};

function open(style: Declared, file: Uint8Array, options: crdt.DocumentOptions = {}): Loose {
  return crdt.decodeDocument(tripsOf(crdt, style), file, { ...options, compression });
}

/** Checks the value, and that a program with all fields gets them and a later edit. */
function goesOn(t: ExecutionContext, style: Declared, document: Loose): void {
  t.deepEqual(document.value(), { rome: style === "missing" ? shared : rome });
  const file = document.encode();
  t.is(file[1], 9);
  const other = open(style === "custom" ? "built-in" : "custom", file);
  document.root.at("rome").votes.add(1);
  other.apply(document.takeUpdate());
  t.deepEqual(other.value(), { rome: { ...rome, votes: 6 } });
}

for (const [name, file] of Object.entries(stored.files))
  test(`a file of format ${name} opens, merges and goes on`, (t) => {
    t.is(file[1], Number.parseInt(name, 10));
    for (const style of styles) {
      goesOn(t, style, open(style, file));
      for (const document of [
        open(style, stored.start),
        crdt.createDocument(tripsOf(crdt, style), { compression } as object),
      ]) {
        document.apply(file);
        goesOn(t, style, document);
      }
    }
  });

for (const [name, update] of Object.entries(stored.updates))
  test(`an update of format ${name} applies once, and its reader goes on`, (t) => {
    t.is(update[1], Number.parseInt(name, 10));
    for (const style of styles) {
      const document = open(style, stored.start);
      t.true(document.apply(update).applied > 0);
      t.is(document.apply(update).applied, 0);
      goesOn(t, style, document);
    }
  });

test("a history of 1.2.0 shows its versions, also after it was stored again", (t) => {
  for (const style of styles) {
    const start = open(style, stored.start);
    const first = open(style, stored.files["7, custom codecs and history"]!, { history: true });
    for (const one of [first, open(style, first.encode({ history: true }), { history: true })])
      t.deepEqual(one.at(start.version()), start.value());
  }
});

test("an archive of 1.2.0 lets a replica rebase what it wrote offline", (t) => {
  for (const style of styles) {
    const [server, away] = [open("custom", stored.forgotten), open(style, stored.start)];
    away.root.at("rome").title.insert(4, "!");
    t.throws(() => server.updateSince(away.version()), { code: "CRDT_HISTORY_FORGOTTEN" });
    away.apply(stored.updates["7, archive"]);
    away.apply(server.updateSince(away.version()));
    server.apply(away.updateSince(server.version()));
    t.deepEqual(server.value(), { rome: { ...rome, title: "To rome!" } });
    t.deepEqual(open("custom", away.encode()).encode(), server.encode());
  }
});
