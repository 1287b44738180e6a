import { createRichText } from "@coterie/crdt";
import type { Node } from "prosemirror-model";
import type { Plugin } from "prosemirror-state";
import { append, marksFor } from "../../src/index.ts";
import { Editor, schema } from "./editor.ts";

export const documentWith = (...lines: string[]): Node =>
  schema.node(
    "doc",
    null,
    lines.map((line) => schema.node("paragraph", null, line === "" ? [] : schema.text(line))),
  );

/** Opens three editors on replicas of one text. `plugins` go to Ann's editor. `meet` exchanges all changes. */
export async function team(lines: readonly string[], plugins: readonly Plugin[] = []) {
  return await teamOn(documentWith(...lines), plugins);
}

/** Like `team`, for any document. */
export async function teamOn(document: Node, plugins: readonly Plugin[] = []) {
  const { schema } = document.type;
  const texts = ["ann", "bob", "cy"].map((replica) =>
    createRichText({ unsafeReplicaId: replica, marks: marksFor(schema) }),
  );
  const send = (from: number, to: number): void =>
    void texts[to]!.apply(texts[from]!.updateSince(texts[to]!.version()));
  const meet = (): void => {
    for (const from of [0, 1, 2]) for (const to of [0, 1, 2]) if (from !== to) send(from, to);
  };
  append(texts[0]!, document);
  meet();
  const editors = texts.map((text, index) => new Editor(text, schema, index === 0 ? plugins : []));
  await Promise.resolve();
  return { texts, editors, ann: editors[0]!, bob: editors[1]!, send, meet };
}

/** Returns the position after some letters. */
export function after({ state }: Editor, letters: string): number {
  let place = -1;
  state.doc.descendants((node, pos) => {
    const at = node.text?.indexOf(letters) ?? -1;
    if (place < 0 && at >= 0) place = pos + at + letters.length;
  });
  return place;
}

/** Returns the text of the selection's block, with "|" for a caret, or brackets around a range. */
export function caretIn({ state: { selection, doc } }: Editor): string {
  const { $from, $to, from, to, empty } = selection;
  const middle = empty ? "|" : `[${doc.textBetween(from, to, "/")}]`;
  return doc.textBetween($from.start(), from) + middle + doc.textBetween(to, $to.end());
}

export const linesIn = ({ state: { doc } }: Editor): string => doc.textBetween(0, doc.content.size, "/");
