import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { build } from "esbuild";

const ourDocuments = 'export { createDocument, schema } from "@coterie/crdt";';
const ourBinding = `
  export { connectDocuments } from "@coterie/crdt-sync/client";
  export { Collaboration, CollaborationCaret, richTextFor, textIn } from "../../../crdt-tiptap/src/index.ts";`;
const yjsDocuments =
  'export { Doc, Text, Map, Array, UndoManager, applyUpdate, encodeStateAsUpdate } from "yjs";';

const programs: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  ours: {
    text: 'export { createText } from "@coterie/crdt";',
    documents: ourDocuments,
    editor: ourDocuments + ourBinding,
    parts: `export { createDocument } from "@coterie/crdt"; export { map } from "@coterie/crdt/parts"; ${ourBinding}`,
  },
  yjs: {
    text: 'export { Doc, UndoManager, applyUpdate, encodeStateAsUpdate } from "yjs";',
    documents: yjsDocuments,
    editor: `${yjsDocuments}
      export { HocuspocusProvider } from "@hocuspocus/provider";
      export { Collaboration } from "@tiptap/extension-collaboration";
      export { CollaborationCaret } from "@tiptap/extension-collaboration-caret";`,
  },
};

const kilobytes = (bytes: Uint8Array): number => gzipSync(bytes, { level: 9 }).length / 1_000;

/** The minified and gzipped sizes of a library in KB, without the editor itself. For Loro, only the WebAssembly counts. */
export async function bundleSizes(name: string, peersFolder: string): Promise<Record<string, number>> {
  if (name === "loro") {
    const size = kilobytes(readFileSync(join(peersFolder, "loro-crdt/web/loro_wasm_bg.wasm")));
    return { text: size, documents: size };
  }
  const sizes: Record<string, number> = {};
  for (const [key, contents] of Object.entries(programs[name]!)) {
    const { outputFiles } = await build({
      stdin: { contents, resolveDir: name === "ours" ? import.meta.dirname : peersFolder },
      bundle: true,
      minify: true,
      write: false,
      format: "esm",
      conditions: ["@coterie/source"],
      external: ["@tiptap/core", "@tiptap/pm", "prosemirror-*"],
    });
    sizes[key] = kilobytes(outputFiles[0]!.contents);
  }
  // Yjs has no separate imports for its types.
  return { parts: sizes.editor!, ...sizes };
}
