import { createDocument, decodeDocument, schema } from "@coterie/crdt";
import type { Load } from "./drivers/driver.ts";

/** A board of cards, each with a text, a rich text, a list, two registers and a flag. */
export interface Board {
  add(key: string): void;
  /** Types in the rich text, makes a word bold, extends the list and writes a register. */
  edit(key: string): void;
  remove(key: string): void;
  /** Reads everything; returns the keys. */
  read(): string[];
  listen(listener: () => void): void;
  apply(bytes: Uint8Array): void;
  encode(): Uint8Array;
}

type Open = (bytes?: Uint8Array) => Board;

const title = "Export fails";
const body = "The export stops after the first page of a long report.";

async function coterie(): Promise<Open> {
  const { map, removeWinsRecord, text, richText, list, lwwRegister, enableWinsFlag } = schema;
  const shape = removeWinsRecord(
    map({
      title: text(),
      body: richText(),
      labels: list<string>(),
      state: lwwRegister<string>(),
      rank: lwwRegister<number>(),
      done: enableWinsFlag(),
    }),
  );
  return (bytes) => {
    const document = bytes ? decodeDocument(shape, bytes) : createDocument(shape);
    return {
      add: (key) =>
        document.assignAt([key], {
          title,
          body: [{ insert: body, attributes: {} }],
          labels: ["bug"],
          state: "new",
          rank: 1,
          done: false,
        }),
      edit: (key) =>
        document.transact((root) => {
          const card = root.at(key);
          card.body.insert(4, "PDF ");
          card.body.format(8, 6, { bold: true });
          card.labels.insert(1, "urgent");
          card.state.set("open");
        }),
      remove: (key) => void document.root.delete(key),
      read: () => Object.keys(document.value()),
      listen: (listener) => void document.onChange(listener),
      apply: (update) => void document.apply(update),
      encode: () => document.encode(),
    };
  };
}

async function yjs(load: Load): Promise<Open> {
  const Y = await load("yjs");
  return (bytes) => {
    const document = new Y.Doc();
    const cards = document.getMap("cards");
    if (bytes) Y.applyUpdate(document, bytes);
    return {
      add(key) {
        const parts = { title: new Y.Text(title), body: new Y.Text(body), labels: Y.Array.from(["bug"]) };
        cards.set(key, new Y.Map(Object.entries({ ...parts, state: "new", rank: 1, done: false })));
      },
      edit: (key) =>
        document.transact(() => {
          const card = cards.get(key);
          card.get("body").insert(4, "PDF ");
          card.get("body").format(8, 6, { bold: true });
          card.get("labels").insert(1, ["urgent"]);
          card.set("state", "open");
        }),
      remove: (key) => cards.delete(key),
      read() {
        // `toJSON` leaves out the formatting.
        for (const card of cards.values()) card.get("body").toDelta();
        return Object.keys(cards.toJSON());
      },
      listen: (listener) => cards.observeDeep(listener),
      apply: (update) => Y.applyUpdate(document, update),
      encode: () => Y.encodeStateAsUpdate(document),
    };
  };
}

/** By npm package name. */
export const boardDrivers: Readonly<Record<string, (load: Load) => Promise<Open>>> = {
  "@coterie/crdt": coterie,
  yjs,
};
