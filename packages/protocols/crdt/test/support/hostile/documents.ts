// Documents with every part: all kinds of updates, whole documents, and versions.
import { deflateRawSync, inflateRawSync } from "node:zlib";
import {
  createDocument,
  type DocumentOptions,
  decodeDocument,
  decodeDocumentVersion,
  encodeDocumentVersion,
  schema,
} from "../crdt-exact-ids.ts";
import { type Everything, everything, fill } from "../everything.ts";
import { resealed } from "../mutations.ts";
import { accepted, hold, sameBytes, type Target, wholeOrNot } from "./target.ts";

function change({ root }: Everything): void {
  root.title.remove(0, 3);
  root.body.format(1, 2, { link: "x" });
  root.cards.remove(1);
  root.tags.delete("a");
  root.stock.decrement(2);
  root.outline.remove("outer");
  root.steps.remove(0);
  root.pages.delete("one");
  root.pages.at("two").outline.move("node");
}

const compression = {
  compress: (bytes: Uint8Array) => deflateRawSync(bytes),
  decompress: (bytes: Uint8Array, bytesMax: number) => inflateRawSync(bytes, { maxOutputLength: bytesMax }),
};
const members = ["ann", "bob"];
const base: DocumentOptions = { replica: "bob", elementsMax: 10_000 };

/** Checks that all operations of a document work, and that it can be stored and read again. */
function works(document: Everything, options: DocumentOptions, history: boolean): void {
  fill(document);
  const bytes = document.encode({ history });
  const again = accepted(() => decodeDocument(everything, bytes, options));
  hold(sameBytes(again.encode({ history }), bytes), "it is not written as it was read");
  hold(JSON.stringify(again.value()) === JSON.stringify(document.value()), "it is stored as something else");
  const other = createDocument(everything, { replica: "other", history: options.history ?? false });
  const version = { ...document.version(), seen: new Map<string, number>() };
  if (version.epoch > 0) return;
  accepted(() => other.apply(document.updateSince(version)));
  hold(JSON.stringify(other.value()) === JSON.stringify(document.value()), "another reads something else");
}

function updateTarget(
  name: string,
  update: Uint8Array,
  stored: Uint8Array | undefined,
  options: DocumentOptions,
): Target {
  const history = options.history ?? false;
  const make = (): Everything =>
    stored === undefined ? createDocument(everything, options) : decodeDocument(everything, stored, options);
  const right = make();
  right.apply(update);
  const [before, after] = [make().encode({ history }), right.encode({ history })];
  return {
    name: `document, ${name}`,
    mutate: (changes) => resealed(update, changes),
    take(mutated) {
      const document = make();
      wholeOrNot(
        () => document.encode({ history }),
        () => document.apply(mutated),
      );
      const is = document.encode({ history });
      works(document, options, history);
      return sameBytes(is, before) || sameBytes(is, after) ? "equal" : "other";
    },
  };
}

function storedTarget(name: string, source: Everything, options: DocumentOptions, deflate = false): Target {
  const history = options.history ?? false;
  const bytes = source.encode({ history, ...(deflate ? { compression } : {}) });
  const plain = source.encode({ history });
  return {
    name: `document, ${name}`,
    mutate: (changes) => resealed(bytes, changes),
    take(mutated) {
      const document = decodeDocument(everything, mutated, { ...options, compression });
      document.value();
      const outcome = sameBytes(document.encode({ history }), plain) ? "equal" : "other";
      works(document, options, history);
      return outcome;
    },
  };
}

/** A taken update for a replica that knows its writer. */
function shortTarget(): Target {
  const ann = createDocument(everything, { replica: "ann of a long name" });
  const bob = createDocument(everything, base);
  fill(ann);
  bob.apply(ann.takeUpdate()!);
  fill(ann);
  change(ann);
  return updateTarget("an update with digests", ann.takeUpdate()!, bob.encode(), base);
}

function updateTargets(): Target[] {
  const targets: Target[] = [];
  for (const history of [false, true]) {
    const options = { ...base, history };
    const [ann, bob] = [
      createDocument(everything, { replica: "ann", history }),
      createDocument(everything, options),
    ];
    fill(ann);
    bob.apply(ann.takeUpdate()!);
    fill(bob);
    const first = bob.encode({ history });
    ann.apply(bob.takeUpdate()!);
    change(ann);
    const kept = history ? ", with history" : "";
    if (history) targets.push(updateTarget("a whole one to merge", ann.encode({ history }), first, options));
    targets.push(
      updateTarget(`a taken update${kept}`, ann.takeUpdate()!, first, options),
      updateTarget(`what a peer lacks${kept}`, ann.updateSince(bob.version()), first, options),
      updateTarget(
        `all there is${kept}`,
        ann.updateSince({ epoch: 0, mark: 0, seen: new Map() }),
        undefined,
        options,
      ),
      storedTarget(`stored${kept}`, ann, options),
      storedTarget(`stored and deflated${kept}`, ann, options, true),
    );
  }
  return targets;
}

/** An update with the whole state of the lattices, because their deltas were discarded. */
function longAgo(): Target {
  const ann = createDocument(everything, { replica: "ann", historyBytesMax: 1 });
  for (let round = 0; round < 3; round++) fill(ann);
  change(ann);
  const update = ann.updateSince({ epoch: 0, mark: 0, seen: new Map() });
  return updateTarget("with the state of what is not kept", update, undefined, base);
}

/** An update that discards history, and a document after that. */
function forgetting(): Target[] {
  const [ann, bob] = members.map((replica) => createDocument(everything, { replica, members })) as [
    Everything,
    Everything,
  ];
  fill(ann);
  change(ann);
  bob.apply(ann.takeUpdate()!);
  const options = { ...base, members };
  bob.root.title.insert(0, "bob's ");
  const first = bob.encode();
  const behind = bob.version();
  ann.observe("bob", { ...behind, seen: new Map([...behind.seen].filter(([id]) => id === "ann")) });
  ann.forget();
  fill(ann);
  return [
    updateTarget("that brings a forgetting", ann.updateSince(behind), first, options),
    storedTarget("that has forgotten", ann, options),
  ];
}

/** Updates of newer programs, for a program whose schema lacks most parts. */
function olderTargets(): Target[] {
  const older = schema.map({ title: schema.text(), stock: schema.boundedCounter() });
  const make = () => createDocument(older, { replica: "old", elementsMax: 10_000 });
  const ann = createDocument(everything, { replica: "ann" });
  fill(ann);
  const phone = make();
  const update = ann.updateSince(phone.version());
  phone.apply(update);
  const targets: [string, Uint8Array][] = [
    ["what an older program lacks", update],
    ["a whole one for an older program", ann.encode()],
  ];
  return targets.map(([name, bytes]) => ({
    name: `document, ${name}`,
    mutate: (changes) => resealed(bytes, changes),
    take(mutated) {
      const document = make();
      wholeOrNot(
        () => document.encode(),
        () => document.apply(mutated),
      );
      document.root.title.insert(0, "goes on");
      const again = decodeDocument(older, document.encode(), { replica: "again" });
      hold(
        JSON.stringify(again.value()) === JSON.stringify(document.value()),
        "it is stored as something else",
      );
      return JSON.stringify(document.value()) === JSON.stringify(phone.value()) ? "equal" : "other";
    },
  }));
}

const versions: Target = {
  name: "document, a version",
  mutate(changes) {
    const seen = new Map([
      ["ann", 3],
      ["bob", 300],
    ]);
    return resealed(encodeDocumentVersion({ epoch: 0, mark: 0, seen }), changes);
  },
  take(mutated) {
    const version = decodeDocumentVersion(mutated);
    const [ann, bob] = [
      createDocument(everything, { replica: "ann", members }),
      createDocument(everything, base),
    ];
    fill(ann);
    const before = ann.encode();
    ann.observe("bob", version);
    ann.forget();
    hold(ann.version().epoch > 0 || sameBytes(ann.encode(), before), "a version has changed something");
    bob.apply(ann.updateSince(version));
    return version.seen.get("ann") === 3 && version.seen.get("bob") === 300 ? "equal" : "other";
  },
};

export const documents: readonly Target[] = [
  ...updateTargets(),
  shortTarget(),
  longAgo(),
  ...forgetting(),
  ...olderTargets(),
  versions,
];
