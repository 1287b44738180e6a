/** Prints the processor time of bulk edits in a long document: in ProseMirror alone, in a bound editor, and in a second editor. */
import { createRichText } from "@coterie/crdt";
import { selectAll, toggleMark } from "prosemirror-commands";
import { type Command, EditorState } from "prosemirror-state";
import { marksFor, undo } from "../src/index.ts";
import { commands, Editor, schema } from "../test/support/editor.ts";

const count = Number(process.argv[2] ?? 2_000);
const rounds = Number(process.argv[3] ?? 3);

const paragraphs = Array.from({ length: count }, (_, line) =>
  schema.node("paragraph", null, [
    schema.text(`Line ${line} `),
    schema.text("with some words", [schema.mark("em")]),
    schema.text(" in it."),
  ]),
);

const onAll =
  (command: Command): Command =>
  (state, dispatch) =>
    selectAll(state, (transaction) => command(state.apply(transaction), dispatch));

const edits: Record<string, Command> = {
  paste({ tr }, dispatch) {
    dispatch!(tr.replaceWith(0, tr.doc.content.size, paragraphs));
    return true;
  },
  "replace a word"({ tr, doc }, dispatch) {
    doc.descendants(({ text, marks }, pos) => {
      if (text === "with some words")
        tr.replaceWith(tr.mapping.map(pos + 5), tr.mapping.map(pos + 9), schema.text("many", marks));
    });
    dispatch!(tr);
    return true;
  },
  bold: onAll(toggleMark(schema.marks.strong!)),
  headings: onAll(commands.heading!),
  "delete all": onAll(({ tr }, dispatch) => {
    dispatch!(tr.deleteSelection());
    return true;
  }),
};

const best: Record<string, Record<string, number>> = {};

function measure(edit: string, where: string, act: () => void): void {
  const before = process.threadCpuUsage();
  act();
  const { user, system } = process.threadCpuUsage(before);
  best[edit] ??= {};
  best[edit][where] = Math.min(best[edit][where] ?? Infinity, Math.round((user + system) / 1_000));
}

for (let round = 0; round < rounds; round++)
  for (const [name, edit] of Object.entries(edits)) {
    const [own, other] = ["ann", "bob"].map((replica) =>
      createRichText({ replica, marks: marksFor(schema) }),
    );
    const [ann, bob] = [new Editor(own!), new Editor(other!)];
    const send = (): void => void other!.apply(own!.updateSince(other!.version()));
    await Promise.resolve();
    if (name !== "paste") ann.run(edits.paste!);
    send();
    const alone = EditorState.create({ doc: ann.state.doc });
    measure(name, "ProseMirror", () => edit(alone, (transaction) => alone.apply(transaction)));
    measure(name, "writer", () => ann.run(edit));
    measure(name, "receiver", send);
    if (!ann.state.doc.eq(bob.state.doc)) throw new Error(`The editors differ after "${name}".`);
    measure(name, "undo", () => ann.run(undo));
  }
console.table(best);
