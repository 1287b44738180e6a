import { depth, isShort } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import {
  createDocument,
  decodeDocument,
  decodeDocumentVersion,
  encodeDocumentVersion,
  HistoryForgottenError,
} from "../../support/crdt-exact-ids.ts";
import { type DocumentStep, DocumentWorld, documentSteps, nested } from "../../support/document-world.ts";

const members = ["ann", "bob"];
/**
 * Hidden elements of movable lists and rich texts can change the order of concurrent edits when history is discarded,
 * although it is the same everywhere. forgetting-parts.cases.ts compares these by content.
 */
const seen = (script: readonly DocumentStep[]): DocumentStep[] =>
  script.filter(({ what }) => what !== "replace" && what !== "format");
const pair = () => members.map((replica) => createDocument(nested, { replica, members }));

test("discarding history at any time changes no content, whether or not a replica knows of it", async (t) => {
  const action = fc.record({
    who: fc.nat(2),
    from: fc.nat(2),
    do: fc.constantFrom("hear", "meet", "meet", "forget"),
  });
  const plan = fc.array(fc.tuple(documentSteps(3, 6), fc.array(action, { maxLength: 4 })), { maxLength: 12 });
  let forgotten = 0;
  await fc.assert(
    fc.property(plan, (rounds) => {
      const world = new DocumentWorld(3, true);
      const twin = new DocumentWorld(3);
      const follow = (): void => {
        for (const [who, from] of world.syncs.splice(0)) twin.sync(who, from);
      };
      for (const [script, actions] of rounds) {
        for (const step of seen(script)) {
          world.run(step);
          if (step.what === "sync") follow();
          else twin.run(step);
          t.deepEqual(world.documents[step.who]!.value(), twin.documents[step.who]!.value());
        }
        for (const { who, from, do: what } of actions) {
          const document = world.documents[who]!;
          if (what === "meet") {
            world.settle();
            follow();
          }
          if (what !== "forget")
            for (const [at, other] of world.documents.entries())
              if (what === "meet" || at === from) document.observe(`r${at}`, other.version());
          if (what !== "hear" && document.forget()) forgotten++;
          t.deepEqual(document.value(), twin.documents[who]!.value());
        }
      }
      world.settle();
      follow();
      for (const [who, document] of world.documents.entries()) {
        t.deepEqual(world.actual(who), world.expected(who));
        t.deepEqual(document.value(), twin.documents[0]!.value());
        t.deepEqual(document.value(), world.documents[0]!.value());
        t.deepEqual(document.encode(), world.documents[0]!.encode());
        t.deepEqual(document.version(), world.documents[0]!.version());
        const again = decodeDocument(nested, document.encode(), { replica: "new" });
        t.deepEqual(again.encode(), document.encode());
      }
    }),
    { numRuns: depth(25) },
  );
  t.true(isShort || forgotten > 10);
});

test("removed content and tombstones are no longer encoded [slow]", (t) => {
  const [ann, bob] = pair();
  for (let i = 0; i < 500; i++) {
    ann!.root.at("notes").what.insert(i % 7, "secret");
    ann!.root.at("notes").what.remove(i % 5, 3);
    ann!.root.at(`key ${i}`).what.insert(0, "gone");
    ann!.root.delete(`key ${i}`);
  }
  ann!.root.at("notes").what.remove(0, ann!.root.at("notes").what.length);
  ann!.root.at("notes").what.insert(0, "short");
  bob!.apply(ann!.takeUpdate()!);
  t.false(ann!.forget(), "nothing was heard of bob");
  ann!.observe("bob", decodeDocumentVersion(encodeDocumentVersion(bob!.version())));
  const before = ann!.encode().length;
  t.true(ann!.forget());
  t.true(before > 10_000);
  t.true(ann!.encode().length < 300);
  t.is(ann!.root.at("notes").what.toString(), "short");
  t.false(Buffer.from(ann!.encode()).includes("key 7"));
  bob!.apply(ann!.updateSince(bob!.version()));
  t.deepEqual(bob!.encode(), ann!.encode());
});

test("a replica that lacks discarded history gets an error that says how to continue", (t) => {
  const [ann, bob] = pair();
  const guest = createDocument(nested, { replica: "guest" });
  ann!.root.at("notes").what.insert(0, "one");
  bob!.apply(ann!.takeUpdate()!);
  guest.root.at("notes").what.insert(0, "guest's");
  ann!.observe("bob", bob!.version());
  t.true(ann!.forget());
  const kept = ann!.encode();
  t.throws(() => ann!.updateSince(guest.version()), {
    code: "CRDT_HISTORY_FORGOTTEN",
    message: /encode\(\)/,
  });
  t.throws(() => ann!.apply(guest.takeUpdate()!), { code: "CRDT_HISTORY_FORGOTTEN" });
  t.deepEqual(ann!.encode(), kept);
  const back = decodeDocument(nested, kept, { replica: "guest 2" });
  back.root.at("notes").what.insert(0, "guest's ");
  ann!.apply(back.takeUpdate()!);
  t.is(ann!.root.at("notes").what.toString(), "guest's one");
});

test("a member that learns late rebases its changes, and its earlier updates do not wait forever", (t) => {
  const [ann, bob] = pair();
  ann!.root.at("notes").what.insert(0, "hello world");
  ann!.root.at("notes").what.remove(4, 2);
  bob!.apply(ann!.takeUpdate()!);
  ann!.observe("bob", bob!.version());
  bob!.root.at("notes").what.insert(4, "-");
  const early = bob!.takeUpdate()!;
  t.true(ann!.forget());
  t.throws(() => ann!.apply(early), { code: "CRDT_HISTORY_FORGOTTEN" });
  ann!.root.at("notes").what.insert(0, "> ");
  t.deepEqual(bob!.apply(ann!.takeUpdate()!).missing, [{ replica: "~", from: 0, to: 1 }]);
  bob!.apply(ann!.updateSince(bob!.version()));
  ann!.apply(bob!.updateSince(ann!.version()));
  t.is(ann!.root.at("notes").what.toString(), "> hell-world");
  t.is(bob!.root.at("notes").what.toString(), "> hell-world");
  t.is(bob!.pendingBytes, 0);
  t.deepEqual(ann!.encode(), bob!.encode());
});

test("no history is discarded while a member is known to be ahead or behind", (t) => {
  const [ann, bob] = pair();
  ann!.root.at("notes").what.insert(0, "a");
  ann!.observe("bob", bob!.version());
  t.false(ann!.forget(), "bob is behind");
  bob!.root.at("notes").what.insert(0, "b");
  bob!.apply(ann!.takeUpdate()!);
  ann!.observe("bob", bob!.version());
  t.false(ann!.forget(), "bob has something that was written without all that is here");
  ann!.apply(bob!.takeUpdate()!);
  t.true(ann!.forget());
  t.false(ann!.forget(), "there is nothing new to forget");
});

// One replica, such as a server, discards history for all others, which come and go.

/** The first document is the server's; all others exchange updates only with it. */
class Served extends DocumentWorld {
  /** What the server stores for replicas that were offline. */
  readonly kept: Uint8Array[] = [];

  override sync(who: number, from: number): void {
    if ((who === 0) === (from === 0)) return;
    const [server, page] = [this.documents[0]!, this.documents[who + from]!];
    this.#bring(page);
    if (who === 0) server.apply(page.updateSince(server.version()));
    this.model.sync(who + from, 0);
    if (who === 0) this.model.sync(0, from);
  }

  #bring(page: DocumentWorld["documents"][number]): void {
    const server = this.documents[0]!;
    try {
      page.apply(server.updateSince(page.version()));
    } catch (error) {
      if (!(error instanceof HistoryForgottenError)) throw error;
      for (const bytes of this.kept) page.apply(bytes);
      page.apply(server.updateSince(page.version()));
    }
  }

  forget(): void {
    const bytes = this.documents[0]!.forgetForAll();
    if (bytes !== undefined) this.kept.push(bytes);
  }
}

test("no changes are lost, however long a replica was offline and whatever history was discarded", async (t) => {
  const plan = fc.array(fc.tuple(documentSteps(3, 8), fc.boolean()), { maxLength: 10 });
  let forgotten = 0;
  await fc.assert(
    fc.property(plan, (rounds) => {
      const world = new Served(3);
      for (const [script, forgets] of rounds) {
        for (const step of script) world.run(step);
        if (forgets) world.forget();
        for (const who of [0, 1, 2]) t.deepEqual(world.actual(who), world.expected(who));
      }
      world.settle();
      for (const who of [0, 1, 2]) {
        t.deepEqual(world.actual(who), world.expected(who));
        t.deepEqual(world.documents[who]!.value(), world.documents[0]!.value());
        t.deepEqual(world.documents[who]!.encode(), world.documents[0]!.encode());
      }
      forgotten += world.kept.length;
    }),
    { numRuns: 15 },
  );
  t.true(forgotten > 15);
});

test("a new replica takes over the whole document after history was discarded, and listeners receive all content", (t) => {
  const server = createDocument(nested, { replica: "server" });
  const one = server.root.at("one");
  one.what.insert(0, "hello!");
  one.what.remove(5, 1);
  one.rich.insert(0, "bold", { bold: true });
  one.cards.insert(0, "a", "b");
  one.cards.move(0, 1);
  one.tags.add("new");
  t.truthy(server.forgetForAll());
  one.list.insert(0, "later");
  const page = createDocument(nested, { replica: "page" });
  const told: unknown[] = [];
  page.onChange(({ origin, changes }) =>
    told.push(origin, ...changes.map(({ path, kind }) => [...path, kind].join())),
  );
  const bytes = server.encode();
  t.throws(() => page.apply(bytes.with(9, bytes[9]! + 1)), { code: "CRDT_CORRUPT_BYTES" });
  page.apply(bytes);
  t.deepEqual(page.value(), server.value());
  t.deepEqual(told.toSorted(), [
    "one,cards,movableList",
    "one,list,list",
    "one,rich,richText",
    "one,tags,orSet",
    "one,what,text",
    "record",
    "remote",
  ]);
  page.root.at("one").what.insert(5, " world");
  server.apply(page.takeUpdate()!);
  t.is(one.what.toString(), "hello world");
  t.deepEqual(page.encode(), server.encode());
});
