// The short path for one writer's edits of one text must accept nothing that the full validation rejects or delays.
import test from "ava";
import { DocumentReplica } from "../../../src/document/document-replica.ts";
import { applyKeystroke } from "../../../src/document/exchange/keystroke.ts";
import { decodeUpdate } from "../../../src/document/formats/update.ts";
import { createDocument, schema } from "../../support/crdt-exact-ids.ts";

function typed() {
  const [ann, bob, reader] = ["ann", "bob", "reader"].map((replica) =>
    createDocument(schema.map({ body: schema.richText() }), { replica }),
  );
  for (const writer of [ann, bob]) {
    writer.root.body.insert(0, writer.replica);
    reader.apply(writer.takeUpdate());
  }
  ann.root.body.remove(0, 1);
  ann.root.body.insert(0, "A");
  const state = DocumentReplica.stateOf(reader);
  return { reader, state, update: decodeUpdate(ann.takeUpdate(), state) };
}

test("a writer's next edits take the short path, once", (t) => {
  const { reader, state, update } = typed();
  t.is(applyKeystroke(state, update), 2);
  t.is(applyKeystroke(state, update), -1);
  t.is(reader.root.body.toString(), "Annbob");
  t.is(reader.version().seen.get("ann"), 5);
});

test("the short path leaves early and inconsistent updates alone", (t) => {
  const { reader, state, update } = typed();
  const [section] = update.sections;
  const withRun = (change) => ({ sections: [{ ...section, runs: [{ ...section.runs[0], ...change }] }] });
  for (const change of [
    { causes: new Map([["bob", 4]]) },
    { epoch: { ...update.epoch, number: 1 } },
    { epoch: { ...update.epoch, mark: update.epoch.mark + 1 } },
    { sections: [{ ...section, replica: "bob" }] },
    { sections: [{ ...section, from: 4 }] },
    withRun({ size: 1 }),
    withRun({ size: 3 }),
    withRun({ seq: 2 }),
  ]) {
    t.is(applyKeystroke(state, { ...update, ...change }), -1);
    t.is(reader.root.body.toString(), "annbob");
  }
  t.is(applyKeystroke(state, update), 2);
});
