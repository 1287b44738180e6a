import type { Load, Page } from "./contender.ts";

/** A `Y.Doc`. */
export interface YjsDocument {
  getText(name: string): { readonly length: number };
}

export const charactersIn = (documents: Iterable<YjsDocument>): number =>
  [...documents].reduce((sum, document) => sum + document.getText("text").length, 0);

/** Returns a function that creates pages with a Yjs text. `connect` attaches a provider, and calls `synced` later. */
export async function yjsPages(
  load: Load,
  connect: (document: YjsDocument, url: string, name: string, synced: () => void) => void,
): Promise<() => Page> {
  const { Doc } = await load("yjs");
  return () => {
    const document = new Doc();
    const text = document.getText("text");
    return {
      get length() {
        return text.length;
      },
      insert: (index, inserted) => text.insert(index, inserted),
      onChange: (listener) => text.observe(listener),
      connect: (port, name) =>
        new Promise((resolve) => connect(document, `ws://127.0.0.1:${port}`, name, () => resolve())),
    };
  };
}
