// biome-ignore-all lint/suspicious/noExplicitAny: peers are foreign packages, and their types are not installed here.
import { createDocument, type Document, decodeDocument, schema } from "@coterie/crdt";
import type { Load } from "./drivers/driver.ts";
import { lastUpdate, loadedYjs } from "./drivers/yjs-document.ts";

/** A document of entries, each with a text as title, a flag, a counter and a register. */
export interface BenchEntries {
  /** Creates entries in one change. */
  build(keys: readonly string[]): void;
  /**
   * Types in the title, toggles the flag, increments the counter and writes the register in one change; returns the
   * change as bytes.
   */
  edit(key: string, at: number): Uint8Array;
  /** Applies the result of another document's `edit` or `encode`. */
  merge(bytes: Uint8Array): void;
  encode(): Uint8Array;
  /** Reads everything; returns the number of entries. */
  read(): number;
}

export interface EntriesDriver {
  create(writer: string): BenchEntries;
  load(bytes: Uint8Array, writer: string): BenchEntries;
}

const titleOf = (key: string): string => `The title of ${key}`;

async function coterie(): Promise<EntriesDriver> {
  const { map, record, text, enableWinsFlag, counter, lwwRegister } = schema;
  const shape = record(
    map({ title: text(), done: enableWinsFlag(), votes: counter(), due: lwwRegister<string>() }),
  );
  const wrap = (document: Document<typeof shape>): BenchEntries => ({
    build: (keys) =>
      document.transact((root) => {
        for (const key of keys) {
          const { title, done, votes, due } = root.at(key);
          title.insert(0, titleOf(key));
          done.enable();
          votes.add(1);
          due.set("Monday");
        }
      }),
    edit(key, at) {
      document.transact((root) => {
        const { title, done, votes, due } = root.at(key);
        title.insert(4, `${at} `);
        if (done.value) done.disable();
        else done.enable();
        votes.add(1);
        due.set(`day ${at}`);
      });
      return document.takeUpdate()!;
    },
    merge: (bytes) => void document.apply(bytes),
    encode: () => document.encode(),
    read: () => Object.keys(document.value()).length,
  });
  const options = { partsMax: 1 << 20 };
  return {
    create: (replica) => wrap(createDocument(shape, { replica, ...options })),
    load: (bytes, replica) => wrap(decodeDocument(shape, bytes, { replica, ...options })),
  };
}

async function yjs(load: Load): Promise<EntriesDriver> {
  const Y = await load("yjs");
  const wrap = (doc: any): BenchEntries => {
    const entries = doc.getMap("entries");
    const update = lastUpdate(doc);
    return {
      build: (keys) =>
        doc.transact(() => {
          for (const key of keys) {
            const entry = new Y.Map();
            entries.set(key, entry);
            entry.set("title", new Y.Text(titleOf(key)));
            entry.set("done", true);
            entry.set("votes", 1);
            entry.set("due", "Monday");
          }
        }),
      edit(key, at) {
        doc.transact(() => {
          const entry = entries.get(key);
          entry.get("title").insert(4, `${at} `);
          entry.set("done", !entry.get("done"));
          entry.set("votes", entry.get("votes") + 1);
          entry.set("due", `day ${at}`);
        });
        return update();
      },
      merge: (bytes) => Y.applyUpdate(doc, bytes),
      encode: () => Y.encodeStateAsUpdate(doc),
      read: () => Object.keys(entries.toJSON()).length,
    };
  };
  return {
    create: () => wrap(new Y.Doc()),
    load: (bytes) => wrap(loadedYjs(Y, bytes)),
  };
}

async function automerge(load: Load): Promise<EntriesDriver> {
  const A = await load("@automerge/automerge");
  const wrap = (start: any): BenchEntries => {
    let doc = start;
    return {
      build(keys) {
        doc = A.change(doc, ({ entries }: any) => {
          for (const key of keys)
            entries[key] = { title: titleOf(key), done: true, votes: new A.Counter(1), due: "Monday" };
        });
      },
      edit(key, at) {
        doc = A.change(doc, (draft: any) => {
          const entry = draft.entries[key];
          A.splice(draft, ["entries", key, "title"], 4, 0, `${at} `);
          entry.done = !entry.done;
          entry.votes.increment(1);
          entry.due = `day ${at}`;
        });
        return A.getLastLocalChange(doc);
      },
      merge(bytes) {
        doc = A.loadIncremental(doc, bytes);
      },
      encode: () => A.save(doc),
      read: () => Object.keys(JSON.parse(JSON.stringify(doc.entries))).length,
    };
  };
  // All documents start from one change that creates the map, because separately created maps would conflict.
  const base: Uint8Array = A.save(A.from({ entries: {} }, { actor: "00" }));
  const actor = (writer: string): string => Buffer.from(writer).toString("hex");
  return {
    create: (writer) => wrap(A.load(base, { actor: actor(writer) })),
    load: (bytes, writer) => wrap(A.load(bytes, { actor: actor(writer) })),
  };
}

/** By npm package name. */
export const entriesDrivers: Readonly<Record<string, (load: Load) => Promise<EntriesDriver>>> = {
  "@coterie/crdt": coterie,
  yjs,
  "@automerge/automerge": automerge,
};
