// A typed document on two replicas: the removal of a key wins over concurrent edits, and undo reverts only
// local changes.
import { createDocument, decodeDocument, schema } from "@coterie/crdt";

const { map, removeWinsRecord, text, orSet, counter, enableWinsFlag } = schema;
const notes = map({
  title: text(),
  tags: orSet<string>(),
  visits: counter(),
  items: removeWinsRecord(map({ what: text(), done: enableWinsFlag() })),
});

const ann = createDocument(notes, { replica: "ann" });
const bob = createDocument(notes, { replica: "bob" });
bob.onChange(({ origin, changes }) => {
  for (const change of changes) if (origin === "remote") console.log(change.kind, change.path.join("."));
});

const undo = ann.trackUndo();
ann.transact((root) => {
  root.title.insert(0, "Trip");
  root.tags.add("travel");
  root.items.add("pack").what.insert(0, "Socks");
});
bob.apply(ann.takeUpdate()!); // text title, text items.pack.what, orSet tags, record items

ann.root.items.at("pack").done.enable(); // ann completes the item
bob.root.items.delete("pack"); // while bob removes it
bob.root.title.insert(4, " to Rome");
bob.apply(ann.takeUpdate()!); // enableWinsFlag items.pack.done
ann.apply(bob.updateSince(ann.version())); // everything that ann is missing
console.log(ann.value().items); // {}

undo.undo(); // reverts enable()
undo.undo(); // reverts the first transaction, but not bob's changes
console.log(ann.value()); // { title: ' to Rome', tags: [], visits: 0, items: {} }

const stored = ann.encode();
console.log(decodeDocument(notes, stored, { replica: "ann 2" }).root.title.toString()); //  to Rome
