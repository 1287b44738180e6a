import { createDocument, createText, decodeText, schema } from "@coterie/crdt";
import test from "ava";
import { UnsentChanges } from "../src/unsent.ts";

const kinds = {
  text: (replica: string) => decodeText(createText({ replica }).encode(), { replica }),
  document: (replica: string) => createDocument(schema.text(), { replica }),
};
const type = (content) => (content.root ?? content).insert(0, "a");

for (const [kind, create] of Object.entries(kinds))
  test(`changes to a ${kind} are sent and received without listing its past writers`, (t) => {
    const [ann, bob, eve] = ["ann", "bob", "eve"].map((replica) => create(replica));
    const unsent = new UnsentChanges(ann);
    Object.assign(ann, { version: () => t.fail("The version was read.") });
    for (const _ of [1, 2, 3]) {
      type(ann);
      t.true(unsent.exist);
      bob.apply(unsent.take(true));
      type(bob);
      unsent.receive(bob.takeUpdate());
      t.false(unsent.exist);
    }
    // What the program applies itself is still sent, and without the earlier changes.
    Reflect.deleteProperty(ann, "version");
    type(eve);
    ann.apply(eve.takeUpdate());
    type(ann);
    t.deepEqual(unsent.take(true), ann.updateSince(bob.version() as never));
  });
