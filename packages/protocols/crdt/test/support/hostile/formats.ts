// Each form of the updates and files of documents, also those of earlier releases, for readers with each kind of schema.
import { readFileSync } from "node:fs";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { boardOf, type Declared, edit, type Loose, types } from "../boards.ts";
import * as crdt from "../crdt-exact-ids.ts";
import { resealed } from "../mutations.ts";
import { begin, goOn, stored, tripsOf } from "../trips.ts";
import { accepted, hold, sameBytes, type Target, wholeOrNot } from "./target.ts";

const compression = {
  compress: (bytes: Uint8Array) => deflateRawSync(bytes),
  decompress: (bytes: Uint8Array, bytesMax: number) => inflateRawSync(bytes, { maxOutputLength: bytesMax }),
};
const limits = { replica: "reader", elementsMax: 10_000, compression };

/** Applies bytes to the replica of a file, or opens them if there is none. */
function target(name: string, type: Loose, bytes: Uint8Array, file?: Uint8Array, history = false): Target {
  const open = (from: Uint8Array): Loose => crdt.decodeDocument(type, from, { ...limits, history });
  const read = (input: Uint8Array): Loose => {
    if (file === undefined) return open(input);
    const document = open(file);
    document.onChange(({ changes }: Loose) => JSON.stringify(changes));
    wholeOrNot(
      () => document.encode({ history }),
      () => document.apply(input),
    );
    return document;
  };
  let right: Uint8Array | undefined;
  return {
    name: `document format, ${name}`,
    mutate: (changes) => resealed(bytes, changes),
    take(mutated) {
      right ??= accepted(() => read(bytes).encode({ history }));
      const document = read(mutated);
      return accepted(() => {
        const [value, written] = [JSON.stringify(document.value()), document.encode({ history })];
        const again = open(written);
        hold(JSON.stringify(again.value()) === value, "it is stored as something else");
        hold(sameBytes(again.encode({ history }), written), "it is not written as it was read");
        if (document.version().epoch === 0) {
          const other = crdt.createDocument(type, { replica: "other", history });
          other.apply(document.updateSince(other.version()));
          hold(JSON.stringify(other.value()) === value, "another reads something else");
        }
        return sameBytes(written, right!) ? "equal" : "other";
      });
    },
  };
}

/** The forms of the current format. */
function current(written: Declared, read: Declared): Target[] {
  const [type, readers] = [written, read].map((style) => tripsOf(crdt, style));
  const targets: Target[] = [];
  const add = (name: string, write: (ann: Loose, bob: Loose) => Uint8Array, history = false): void => {
    const [ann, bob] = ["ann of the trips", "bob of the trips"].map(
      (replica): Loose => crdt.createDocument(type, { replica, history }),
    );
    ann.transact(begin);
    bob.apply(ann.takeUpdate());
    bob.root.at("rome").title.insert(0, "b");
    ann.apply(bob.takeUpdate());
    ann.root.at("rome").title.insert(0, "a");
    bob.apply(ann.takeUpdate());
    const file = bob.encode({ history });
    const [bytes, title] = [write(ann, bob), `${name}, ${written} to ${read}`];
    targets.push(target(title, readers, bytes, file, history));
    if (bytes[0] === file[0]) targets.push(target(`${title}, opened`, readers, bytes, undefined, history));
  };
  const after =
    (change: (root: Loose) => void, write: (ann: Loose, bob: Loose) => Uint8Array) =>
    (ann: Loose, bob: Loose) => {
      change(ann.root);
      return write(ann, bob);
    };
  const take = (ann: Loose): Uint8Array => ann.takeUpdate();
  const since = (ann: Loose, bob: Loose): Uint8Array => ann.updateSince(bob.version());
  const reloaded = (ann: Loose): Loose => crdt.decodeDocument(type, ann.encode(), { replica: "server" });
  add("single changes", after(goOn, take));
  add("a result", after(goOn, since));
  add(
    "a part of the state",
    after(goOn, (ann, bob) => since(reloaded(ann), bob)),
  );
  add(
    "a file",
    after(goOn, (ann) => ann.encode()),
  );
  add(
    "a file with history",
    after(goOn, (ann) => ann.encode({ history: true })),
    true,
  );
  if (written !== read) return targets;
  add(
    "a keystroke",
    after((root) => root.at("rome").title.insert(1, "x"), take),
  );
  add(
    "the removal of an own key",
    after((root) => root.delete("oslo"), take),
  );
  add("the removal of another writer's key", (_, bob) =>
    after((root) => root.delete("oslo"), take)(bob, bob),
  );
  add("the answer to a summary", (ann, bob) => {
    goOn(ann.root);
    const reader = crdt.documentSource(bob);
    return crdt.documentSource(reloaded(ann)).since(reader.version(), reader.summary!())!;
  });
  add("two writers of the same parts", (ann, bob) => {
    const version = bob.version();
    for (const { root } of [ann, bob]) goOn(root);
    ann.apply(bob.takeUpdate());
    return ann.updateSince(version);
  });
  add("a new epoch", (ann, bob) => {
    ann.forgetForAll();
    return after(goOn, since)(ann, bob);
  });
  add(
    "a compressed file",
    after(goOn, (ann) => ann.encode({ compression })),
  );
  return targets;
}

/** Results and states with every type, and the sweeps of nested keys. */
function everyType(): Target[] {
  const type = boardOf(crdt, "integer", () => "built-in");
  const ann: Loose = crdt.createDocument(type, { replica: "ann" });
  const write = (n: number): void => {
    for (const type of types)
      edit(ann.root, "integer", { place: "direct", key: "a", type, n, removes: false });
    edit(ann.root, "integer", { place: "inner", key: "a", type: "orSet", n, removes: n > 1 });
  };
  write(1);
  const [file, version] = [ann.encode(), ann.version()];
  write(2);
  return [
    target("a result with every type", type, ann.updateSince(version), file),
    target(
      "a state with every type",
      type,
      crdt.decodeDocument(type, ann.encode()).updateSince(version),
      file,
    ),
  ];
}

function packed(): Target[] {
  const type = crdt.schema.record(
    crdt.schema.map({ title: crdt.schema.text(), votes: crdt.schema.counter() }),
  );
  const ann = crdt.createDocument(type, { replica: "ann" });
  for (let key = 0; key < 32; key++) ann.assignAt([`${key}`], { title: "a", votes: key });
  ann.takeUpdate();
  const file = ann.encode();
  ann.root.delete("3");
  ann.root.at("4").votes.add(1);
  return [
    target("a file with packed keys", type, ann.encode()),
    target("an update of packed keys", type, ann.takeUpdate()!, file),
  ];
}

function summaries(): Target {
  const type = tripsOf(crdt, "built-in");
  const open = (file: Uint8Array): Loose => crdt.decodeDocument(type, file, limits);
  const reader = crdt.documentSource(open(stored.start));
  const [version, summary] = [reader.version(), reader.summary!()!];
  const server = open(stored.files["8"]!);
  return {
    name: "document format, a summary",
    mutate: (changes) => resealed(summary, changes),
    take(mutated) {
      const update = crdt.documentSource(server).since(version, mutated)!;
      const document = open(stored.start);
      document.apply(update);
      return sameBytes(document.encode(), server.encode()) ? "equal" : "other";
    },
  };
}

function legacy(): Target[] {
  const targets = (["custom", "missing"] as const).flatMap((style) => {
    const type = tripsOf(crdt, style);
    return [
      ...Object.entries(stored.files).map(([name, file]) =>
        target(`legacy file ${name}, to ${style}`, type, file, undefined, name.includes("history")),
      ),
      ...Object.entries(stored.updates)
        // The format 5 does not name the kinds of its fields.
        .filter(([name]) => style !== "missing" || !name.startsWith("5"))
        .map(([name, update]) => target(`legacy update ${name}, to ${style}`, type, update, stored.start)),
    ];
  });
  const { map, record, text } = crdt.schema;
  const older = map({ shared: text(), cards: record(map({ shared: text() })) });
  const empty = crdt.createDocument(older).encode();
  const boards: string[][] = JSON.parse(
    readFileSync(new URL("../../stored/boards.json", import.meta.url), "utf8"),
  );
  const [file, update] = boards[9]!.map((one) => new Uint8Array(Buffer.from(one, "base64")));
  return [
    ...targets,
    target("legacy file 3, without kinds", older, file!),
    target("legacy update 3, without kinds", older, update!, empty),
  ];
}

export const formats: readonly Target[] = [
  ...current("built-in", "built-in"),
  ...current("custom", "built-in"),
  ...current("custom", "missing"),
  ...current("built-in", "custom"),
  ...everyType(),
  ...packed(),
  summaries(),
  ...legacy(),
];
