import type { Load } from "../contenders/contender.ts";
import { type Library, notes, titleOf } from "./library.ts";

/** Yjs with its default update format, which Hocuspocus sends and stores. */
export async function yjs(load: Load): Promise<Library> {
  const Y = await load("yjs");
  const { HocuspocusProvider } = await load("@hocuspocus/provider");
  return (bytes) => {
    const document = new Y.Doc();
    const [body, cards, cells] = [
      document.getText("body"),
      document.getMap("cards"),
      document.getMap("cells"),
    ];
    if (bytes) Y.applyUpdate(document, bytes);
    return {
      add: (keys) =>
        document.transact(() => {
          for (const [at, key] of keys.entries()) {
            const card = {
              title: new Y.Text(titleOf(key)),
              notes: new Y.Text(notes),
              x: at,
              y: at,
              done: false,
            };
            cards.set(key, new Y.Map(Object.entries(card)));
          }
        }),
      remove: (keys) =>
        document.transact(() => {
          for (const key of keys) cards.delete(key);
        }),
      tick: (key) => cards.get(key).set("done", true),
      drag: (key, x, y) =>
        document.transact(() => {
          const card = cards.get(key);
          card.set("x", x);
          card.set("y", y);
        }),
      splice: (index, removed, inserted) =>
        document.transact(() => {
          if (removed > 0) body.delete(index, removed);
          if (inserted !== "") body.insert(index, inserted);
        }),
      text: () => body.toString(),
      cards: () => cards.toJSON(),
      fill: (entries) =>
        document.transact(() => {
          for (const [key, value] of entries) cells.set(key, value);
        }),
      cells: () => cells.toJSON(),
      record() {
        let last: Uint8Array;
        document.on("update", (update: Uint8Array) => {
          last = update;
        });
        return () => last;
      },
      apply: (update) => Y.applyUpdate(document, update),
      encode: () => Y.encodeStateAsUpdate(document),
      connect(port) {
        const provider = new HocuspocusProvider({ url: `ws://127.0.0.1:${port}`, name: "board", document });
        return {
          isSynced: () => provider.isSynced && !provider.hasUnsyncedChanges,
          close: () => provider.destroy(),
        };
      },
    };
  };
}
