import { type EditableRichText, InvalidArgumentError, type RichTextSchema } from "@coterie/crdt";
import { richText } from "@coterie/crdt/parts";
import { assign, documentOf, marksFor } from "@coterie/crdt-prosemirror";
import { type Extensions, getSchema, type JSONContent } from "@tiptap/core";

/** Returns the part of a document's schema for an editor with these extensions. Needs no DOM, so servers can call it. */
export function richTextFor(extensions: Extensions): RichTextSchema {
  return richText(marksFor(getSchema(extensions)));
}

/** Returns a shared text as Tiptap's JSON, without an editor. */
export function contentOf(
  extensions: Extensions,
  text: Pick<EditableRichText, "length" | "runs">,
): JSONContent {
  return documentOf(getSchema(extensions), text).toJSON();
}

/** Makes a shared text equal to Tiptap's JSON by writing only the difference. Throws if the extensions do not allow the JSON. */
export function assignContent(extensions: Extensions, text: EditableRichText, content: JSONContent): void {
  if (typeof content === "string")
    throw new InvalidArgumentError(
      "assignContent takes Tiptap's JSON. For HTML or Markdown, use the imports of @coterie/crdt-prosemirror.",
    );
  const document = getSchema(extensions).nodeFromJSON(content);
  document.check();
  assign(text, document);
}
