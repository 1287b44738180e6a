import { createDocument, schema as parts, textIn } from "@coterie/crdt";
import test from "ava";
import { append, marksFor } from "../src/index.ts";
import { commands, Editor, schema } from "./support/editor.ts";
import { documentWith } from "./support/team.ts";

const notes = parts.map({ body: parts.richText(marksFor(schema)) });
const bodyOf = (document) => textIn(document, document.root.body);

for (const ids of ["az", "za"])
  for (const command of ["bold", "enter"])
    test(`an editor follows a rebase, and keeps its caret (${ids}, ${command})`, async (t) => {
      const [server, page] = [...ids].map((replica) => createDocument(notes, { replica }));
      append(bodyOf(server), documentWith("Buy;"));
      page.apply(server.takeUpdate());
      const [bob, ann] = [server, page].map((one) => new Editor(bodyOf(one)));
      await Promise.resolve();
      for (const [editor, words] of [
        [bob, "eggs;"],
        [ann, "milk;"],
      ]) {
        editor.select(5);
        editor.run(commands[command]);
        editor.type(words);
      }
      ann.select(ann.state.selection.head - 3);
      page.apply(server.forgetForAll());
      server.root.body.insert(0, "!");
      page.apply(server.updateSince(page.version()));
      ann.type("|");
      server.apply(page.updateSince(server.version()));
      t.regex(ann.state.doc.textContent, /mi\|lk;/);
      t.deepEqual(ann.state.doc.toJSON(), bob.state.doc.toJSON());
    });
