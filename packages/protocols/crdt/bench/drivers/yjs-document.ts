// biome-ignore-all lint/suspicious/noExplicitAny: peers are foreign packages, and their types are not installed here.

/** Returns a function that returns the last update of a Yjs document. */
export function lastUpdate(doc: any): () => Uint8Array {
  let update: Uint8Array = new Uint8Array(0);
  doc.on("update", (bytes: Uint8Array) => {
    update = bytes;
  });
  return () => update;
}

/** Creates a document from another one's updates. */
export function loadedYjs(Y: any, bytes: Uint8Array): any {
  const doc = new Y.Doc();
  Y.applyUpdate(doc, bytes);
  return doc;
}
