import { createDocument, decodeDocument, schema } from "@coterie/crdt";
import { connectDocuments } from "@coterie/crdt-sync/client";
import { type Library, notes, titleOf } from "./library.ts";

const { map, record, removeWinsRecord, text, richText, lwwRegister, enableWinsFlag } = schema;
const card = map({
  title: text(),
  notes: text(),
  x: lwwRegister<number>(),
  y: lwwRegister<number>(),
  done: enableWinsFlag(),
});
export const boardSchema = map({
  body: richText(),
  cards: removeWinsRecord(card),
  cells: record(lwwRegister<string | number>()),
});

export function coterie(): Library {
  return (bytes) => {
    const document = bytes ? decodeDocument(boardSchema, bytes) : createDocument(boardSchema);
    const { body, cards, cells } = document.root;
    return {
      add: (keys) =>
        document.transact(() => {
          for (const [at, key] of keys.entries())
            document.assignAt(["cards", key], { title: titleOf(key), notes, x: at, y: at, done: false });
        }),
      remove: (keys) =>
        document.transact(() => {
          for (const key of keys) cards.delete(key);
        }),
      tick: (key) => cards.at(key).done.enable(),
      drag: (key, x, y) =>
        document.transact(() => {
          const card = cards.at(key);
          card.x.set(x);
          card.y.set(y);
        }),
      splice: (index, removed, inserted) =>
        document.transact(() => {
          if (removed > 0) body.remove(index, removed);
          if (inserted !== "") body.insert(index, inserted);
        }),
      text: () => body.toString(),
      cards: () => document.value().cards,
      fill: (entries) =>
        document.transact(() => {
          for (const [key, value] of entries) cells.at(key).set(value);
        }),
      cells: () => document.value().cells,
      forget: () => void document.forgetForAll(),
      record() {
        return () => document.takeUpdate()!;
      },
      apply: (update) => void document.apply(update),
      encode: () => document.encode(),
      connect(port) {
        const client = connectDocuments(`ws://127.0.0.1:${port}/`);
        const room = client.open("board", document);
        return {
          isSynced() {
            if (room.status.error) throw room.status.error;
            return room.status.isStored;
          },
          close: () => client[Symbol.dispose](),
        };
      },
    };
  };
}
