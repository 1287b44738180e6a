import { type EditableRichText, InvalidArgumentError } from "@coterie/crdt";
import type { Node, Schema } from "prosemirror-model";
import { blockName, nodeName, removedPrefix } from "../blocks/block-text.ts";
import { documentOf } from "../plugin.ts";
import type { Conversion } from "./options.ts";

/** What can be exported: a rich text, or a ProseMirror document. */
export type Exportable = Pick<EditableRichText, "length" | "runs"> | Node;

/** Returns the document to export. Records the nodes and marks of a text that the schema hides. */
export function documentFrom(schema: Schema, source: Exportable, conversion: Conversion): Node {
  checkSchema(schema);
  if (typeof source !== "object" || source === null || !("runs" in source || "nodeSize" in source))
    throw new InvalidArgumentError("The second argument must be a rich text or a ProseMirror document.");
  if (!("runs" in source)) return source;
  const check = (kind: "node" | "mark", name: unknown): void => {
    if (typeof name === "string" && !Object.hasOwn(kind === "node" ? schema.nodes : schema.marks, name))
      conversion.lose(kind, name, "is in the text, but not in the schema");
  };
  for (const { attributes } of source.runs(0, source.length))
    for (const [name, value] of Object.entries(attributes)) {
      if (name.startsWith(removedPrefix)) continue;
      if (name !== blockName && name !== nodeName) check("mark", name.split(":")[0]);
      else {
        // Other replicas wrote these values, so they may have any shape.
        const markup = value as { type?: unknown; in?: unknown } | null;
        for (const one of [markup, markup?.in].flat()) check("node", (one as typeof markup)?.type);
      }
    }
  return documentOf(schema, source);
}

export function checkSchema(schema: Schema): void {
  if (schema?.topNodeType === undefined)
    throw new InvalidArgumentError("The first argument must be a ProseMirror schema.");
}

/** Returns the text of a file without its byte order mark, and with "\n" as line end. */
export function textFrom(file: string | Uint8Array, isHtml: boolean): string {
  if (typeof file !== "string" && !(ArrayBuffer.isView(file) && file[Symbol.toStringTag] === "Uint8Array"))
    throw new InvalidArgumentError("The second argument must be a string, or the bytes of a file.");
  const text = typeof file === "string" ? file : decode(file, isHtml);
  return text.replace(/^\ufeff/, "").replace(/\r\n?/g, "\n");
}

/** Word puts a long list of namespaces before the name of the encoding. */
const headBytes = 4_096;

function decode(bytes: Uint8Array, isHtml: boolean): string {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return new TextDecoder("utf-16le").decode(bytes);
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return new TextDecoder("utf-16be").decode(bytes);
  try {
    // Text in another encoding is hardly ever valid UTF-8, but converted files often name their old encoding.
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    const head = isHtml ? String.fromCharCode(...bytes.subarray(0, headBytes)) : "";
    const encoding = /<meta[^>]*charset\s*=\s*["']?([\w-]+)/i.exec(head)?.[1] ?? "utf-8";
    try {
      return new TextDecoder(encoding, { fatal: true }).decode(bytes);
    } catch (cause) {
      throw new InvalidArgumentError(`The file is not valid ${encoding}. Decode it, and pass a string.`, {
        cause,
      });
    }
  }
}

/** Deeper documents could overflow the stack. */
export const depthMax = 200;

export function tooDeep(): Error {
  return new InvalidArgumentError("The file's elements are nested too deeply. Flatten its lists and quotes.");
}
