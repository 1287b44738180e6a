import { type CrdtVersion, compare, type Ordering, versionVector } from "@coterie/clocks";
import { depth } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import * as fc from "fast-check";
import {
  createDocument,
  createList,
  createMovableList,
  createRichText,
  createText,
  encodeVersion,
  gCounter,
  gSet,
  type Lattice,
  movableTree,
  number,
  orSet,
  pnCounter,
  type StateVersion,
  text,
  versionOf,
} from "../../src/index.ts";
import { everything, fill } from "../support/everything.ts";

const histories = fc.array(fc.record({ who: fc.nat(2), n: fc.nat(59), receives: fc.boolean() }), {
  minLength: 8,
  maxLength: 16,
});
// The ids of a text can be longer than those of a version vector.
const longIds = ["a", "__proto__", "鍵".repeat(128)];

/** A version, and the changes that its replica had when the version was taken. */
type Moment<Version> = readonly [Version, ReadonlySet<number>];
type History = readonly { who: number; n: number; receives: boolean }[];

function trueOrder(a: ReadonlySet<number>, b: ReadonlySet<number>): Ordering {
  const all = new Set([...a, ...b]).size;
  if (all === a.size) return all === b.size ? "equal" : "after";
  return all === b.size ? "before" : "concurrent";
}

async function checkOrder<Version>(
  t: ExecutionContext,
  order: (a: Version, b: Version) => Ordering,
  run: (history: History) => Moment<Version>[],
): Promise<void> {
  const reached = new Set<Ordering>();
  const agree = ([a, inA]: Moment<Version>, [b, inB]: Moment<Version>): boolean => {
    reached.add(trueOrder(inA, inB));
    return order(a, b) === trueOrder(inA, inB);
  };
  await fc.assert(
    fc.property(histories, (history) => run(history).every((a, _, all) => all.every((b) => agree(a, b)))),
    { numRuns: depth(20) },
  );
  t.is(reached.size, 4);
}

interface Versioned<Version> {
  version(): Version;
  updateSince(version: Version): Uint8Array;
  apply(update: Uint8Array): unknown;
}

function versions<Replica extends Versioned<CrdtVersion>>(
  name: string,
  create: (who: number) => Replica,
  change: (replica: Replica, n: number) => unknown,
): void {
  test(`compare: the versions of a ${name} have the order of their changes`, async (t) => {
    await checkOrder<CrdtVersion>(
      t,
      (a, b) => compare(a, b),
      (history) => {
        const replicas = [0, 1, 2].map(create);
        const seen = replicas.map(() => new Set<number>());
        return history.map(({ who, n, receives }, step) => {
          const replica = replicas[who]!;
          if (receives) replica.apply(replicas[n % 3]!.updateSince(replica.version()));
          else change(replica, n);
          seen[who] = new Set([...seen[who]!, ...(receives ? seen[n % 3]! : [step])]);
          return [replica.version(), seen[who]];
        });
      },
    );
  });
}

versions(
  "text",
  (who) => createText({ replica: longIds[who]! }),
  (it, n) => (it.length > n % 2 ? it.remove(0, 1) : it.insert(it.length, "x")),
);
versions(
  "list",
  (who) => createList(number, { replica: `r${who}` }),
  (it, n) => (it.length > n % 2 ? it.remove(0, 1) : it.push(n)),
);
versions(
  "movable list",
  (who) => createMovableList(number, { replica: `r${who}` }),
  (it, n) => (it.length > 1 ? it.move(0, 1) : it.push(n)),
);
let unique = 0;
versions(
  "rich text",
  (who) => createRichText({ replica: `r${who}` }),
  (it) => (it.length > 0 ? it.format(0, 1, { link: `${unique++}` }) : it.insert(0, "x")),
);
versions(
  "document",
  (who) => createDocument(everything, { replica: `r${who}` }),
  ({ root }, n) => {
    if (root.tags.has("a")) root.tags.delete("a");
    else if (n % 3 === 0) root.tags.add("a");
    else if (n % 3 === 1) root.outline.move(`node ${unique++}`, "");
    else root.title.insert(0, "x");
  },
);

/** Single deltas arrive in any order, so that states have gaps. With `cumulative`, a delta includes its writer's earlier ones. */
function states<State>(
  type: Lattice<State>,
  change: (state: State, replica: string, name: string) => State,
  cumulative = false,
): void {
  test(`compare: the states of ${type.name} have the order of their deltas`, async (t) => {
    await checkOrder<StateVersion>(t, compare, (history) => {
      const replicas = [0, 1, 2].map(() => ({
        state: type.bottom(),
        own: [] as number[],
        seen: new Set<number>(),
      }));
      const deltas: (readonly [State, number[]])[] = [];
      return history.map(({ who, n, receives }, step) => {
        const { state, own, seen } = replicas[who]!;
        if (!receives) {
          own.push(step);
          deltas.push([change(state, `r${who}`, `${step}`), cumulative ? [...own] : [step]]);
        }
        const [delta, changes] = deltas.at(receives ? n % deltas.length : -1) ?? [type.bottom(), []];
        type.merge(state, delta);
        for (const added of changes) seen.add(added);
        return [versionOf(type, state), new Set(seen)];
      });
    });
  });
}

const tags = orSet(text);
const grown = gSet(text);
states(tags, (state, replica, name) => tags.add(state, replica, name));
states(grown, (state, _, name) => grown.add(state, name));
states(movableTree, (state, replica, name) => movableTree.move(state, replica, name, ""));
states(pnCounter, (state, replica) => pnCounter.increment(state, replica), true);

test("compare: versionOf notices a removal, which a context does not", (t) => {
  const [ann, bob] = [tags.bottom(), tags.bottom()];
  for (const tag of ["x", "y"]) tags.merge(bob, tags.add(ann, "ann", tag));
  tags.remove(ann, "x");
  t.is(compare(versionOf(tags, ann), versionOf(tags, bob)), "after");
  tags.remove(bob, "y");
  t.is(compare(versionOf(tags, ann), versionOf(tags, bob)), "concurrent");
  t.is(compare(ann.context, bob.context), "equal");
});

test("compare: neither held updates nor discarded history count as changes", (t) => {
  const ann = createDocument(everything, { replica: "ann" });
  const bob = createDocument(everything, { replica: "bob" });
  const empty = bob.version();
  fill(ann);
  const first = ann.takeUpdate()!;
  ann.root.title.remove(0, 1);
  t.is(bob.apply(ann.takeUpdate()!).held, 1);
  t.is(compare(bob.version(), empty), "equal");
  bob.apply(first);
  t.truthy(ann.forgetForAll());
  t.is(compare(bob.version(), ann.version()), "equal");
  fill(bob);
  const offline = bob.version();
  t.is(compare(offline, ann.version()), "after");
  fill(ann);
  t.is(compare(offline, ann.version()), "concurrent");
  bob.apply(ann.updateSince(offline));
  ann.apply(bob.updateSince(ann.version()));
  t.is(compare(offline, ann.version()), "before");
  t.is(compare(bob.version(), ann.version()), "equal");
});

test("compare: the error for a wrong argument names the call that converts it", (t) => {
  const note = createText({ replica: "ann" });
  note.insert(0, "hi");
  const version = note.version();
  const refusal = { code: "CLOCKS_INVALID_ARGUMENT", message: /^compare\(\).*versionOf\(type, state\)/ };
  for (const wrong of [note, null, tags.bottom(), Buffer.from(encodeVersion(version)), new Map([["a", {}]])])
    t.throws(() => compare(wrong as never, wrong as never), refusal);
  t.throws(
    () => compare(version as never, createDocument(everything, { replica: "ann" }).version()),
    refusal,
  );
  t.throws(() => compare(version as never, versionVector()), { message: /versionVector\(counts\)/ });
  t.is(compare(versionVector(version), versionVector({ [note.replica]: 2 })), "equal");
  t.throws(() => compare(versionOf(tags, tags.bottom()), versionOf(gCounter, gCounter.bottom())), {
    message: refusal.message,
  });
});

test("compare: errors name the encoders for JSON, and `seen` for the vector of a document", (t) => {
  const version = createDocument(everything, { replica: "ann" }).version();
  for (const lost of JSON.parse(JSON.stringify([version, version.seen]))) {
    const { message } = t.throws(() => compare(lost, lost));
    t.regex(message, /JSON.* encodeVersion or encodeDocumentVersion/);
    t.notRegex(message, /versionVector/);
  }
  t.throws(() => versionVector(version as never), { message: /versionVector\(version\.seen\)/ });
  t.is(versionVector({ seen: 2 }).get("seen"), 2);
});
