// Updates that are late, duplicated or received in two forms must be recognised, and nothing may be lost.

import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import {
  createDocument,
  decodeDocument,
  decodeDocumentVersion,
  encodeDocumentVersion,
  HistoryForgottenError,
  schema,
} from "../../../src/index.ts";

const { map, counter, enableWinsFlag, lwwRegister, orSet, record, text } = schema;

test("a taken update after a requested one with the same changes has no effect", (t) => {
  const notes = map({
    likes: counter(),
    on: enableWinsFlag(),
    due: lwwRegister<string>(),
    tags: orSet<string>(),
    title: text(),
  });
  const ann = createDocument(notes, { replica: "ann" });
  const bob = createDocument(notes, { replica: "bob" });
  const cyd = createDocument(notes, { replica: "cyd" });
  const edit = (): void => {
    ann.root.likes.add(1);
    ann.root.on.enable();
    ann.root.due.set("today");
    ann.root.tags.add("a");
    ann.root.title.insert(0, "a");
  };
  for (let times = 0; times < 3; times++) edit();
  const late = ann.takeUpdate()!;
  bob.apply(ann.updateSince(bob.version()));
  t.is(bob.apply(late).applied, 0);
  // First by taken updates only, then by a requested one from a replica that received the changes that way.
  cyd.apply(late);
  t.is(bob.apply(cyd.updateSince({ ...bob.version(), seen: new Map() })).applied, 0);
  edit();
  bob.apply(ann.updateSince(bob.version()));
  edit();
  // Part of the update is new.
  t.is(bob.apply(ann.takeUpdate()!).applied, 5);
  t.deepEqual(bob.value(), ann.value());
  t.is(bob.value().likes, 5);
});

test("taken updates work after history was discarded", (t) => {
  const notes = map({ title: text() });
  const ann = createDocument(notes, { replica: "ann" });
  const bob = createDocument(notes, { replica: "bob" });
  ann.root.title.insert(0, "b");
  bob.apply(ann.takeUpdate()!);
  ann.forgetForAll();
  bob.apply(ann.updateSince(bob.version()));
  ann.root.title.insert(0, "a");
  bob.apply(ann.takeUpdate()!);
  t.is(bob.value().title, "ab");
});

test("changes that an older program made before learning of discarded history reach newer ones", (t) => {
  const [newer, older] = [map({ likes: counter(), votes: counter() }), map({ likes: counter() })];
  const server = createDocument(newer, { replica: "server" });
  let page = createDocument(older, { replica: "page" });
  server.root.votes.add(1);
  page.root.likes.add(5);
  const forgotten = server.forgetForAll()!;
  page = decodeDocument(older, page.encode(), { replica: "page" });
  page.apply(forgotten);
  page.root.likes.add(1);
  page.apply(server.updateSince(page.version()));
  page.root.likes.add(1);
  server.apply(page.updateSince(server.version()));
  t.deepEqual(server.value(), { likes: 7, votes: 1 });
  t.deepEqual(decodeDocument(newer, page.encode(), { replica: "new" }).value(), server.value());
});

test("changes forwarded by several older programs can be read", (t) => {
  const [newer, older] = [map({ title: text(), votes: counter() }), map({ title: text() })];
  const ann = createDocument(newer, { replica: "ann" });
  const pages = Array.from({ length: 5 }, (_, at) => createDocument(older, { replica: `page ${at}` }));
  ann.root.votes.add(1);
  pages[0]!.apply(ann.updateSince(pages[0]!.version()));
  for (const [at, page] of pages.entries()) {
    page.root.title.insert(0, `${at}`);
    const next = pages[at + 1];
    next?.root.title.insert(0, "-");
    next?.apply(page.updateSince(next.version()));
  }
  ann.apply(pages.at(-1)!.updateSince(ann.version()));
  t.is(ann.value().votes, 1);
  t.is(ann.value().title, pages.at(-1)!.value().title);
  t.is(ann.value().title.length, 9);
});

test("an older program applies history discarded while it was offline, and whole documents", (t) => {
  const [newer, older] = [map({ title: text(), votes: record(counter()) }), map({ title: text() })];
  const server = createDocument(newer, { replica: "server" });
  const page = createDocument(older, { replica: "page" });
  page.root.title.insert(0, "mine");
  server.root.votes.at("a").add(1);
  const forgotten = server.forgetForAll()!;
  t.throws(() => server.updateSince(page.version()), { instanceOf: HistoryForgottenError });
  t.is(page.apply(forgotten).held, 0);
  page.apply(server.updateSince(page.version()));
  server.apply(page.updateSince(server.version()));
  t.deepEqual(server.value(), { title: "mine", votes: { a: 1 } });
  const fresh = createDocument(older, { replica: "fresh" });
  fresh.apply(server.encode());
  t.deepEqual([fresh.value(), fresh.pendingBytes], [{ title: "mine" }, 0]);
});

test("an older program that discards its own deltas does not remove parts it does not know", (t) => {
  const [newer, older] = [map({ likes: counter(), votes: record(counter()) }), map({ likes: counter() })];
  const server = createDocument(newer, { replica: "server" });
  server.root.votes.at("a").add(1);
  const options = { replica: "page", historyBytesMax: 150 };
  const page = decodeDocument(older, server.encode(), options);
  for (let times = 0; times < 30; times++) page.root.likes.add(1);
  const whole = { likes: 30, votes: { a: 1 } };
  t.deepEqual(decodeDocument(newer, page.encode(), { replica: "new" }).value(), whole);
  const other = decodeDocument(newer, server.encode(), { replica: "other" });
  other.apply(page.updateSince(other.version()));
  server.apply(page.takeUpdate()!);
  t.deepEqual([server.value(), other.value()], [whole, whole]);
});

const known = { likes: counter(), tags: record(counter()), title: text() };
const olderNotes = map(known);
const newerNotes = map({ ...known, body: text(), votes: record(counter()) });
type Notes = ReturnType<typeof createDocument<typeof newerNotes>>;

interface Options {
  readonly historyBytesMax: number;
}

type Written = "likes" | "tags" | "title" | "body" | "votes";

/** Documents of newer and older programs, with a count of what was written. */
class Programs {
  readonly documents: Notes[];
  readonly #isNewer: readonly boolean[];
  readonly #written = { likes: 0, tags: 0, title: 0, body: 0, votes: 0 };
  readonly #options: Options;
  readonly #late: Uint8Array[] = [];
  readonly #forgotten: Uint8Array[] = [];
  #opened = 0;

  constructor(isNewer: readonly boolean[], options: Options) {
    this.#isNewer = isNewer;
    this.#options = options;
    this.documents = isNewer.map((_, who) =>
      createDocument(this.#schema(who), { ...options, replica: `${who}` }),
    );
  }

  /** An older program only has the views of parts it knows. */
  #schema(who: number): typeof newerNotes {
    return this.#isNewer[who] ? newerNotes : (olderNotes as typeof newerNotes);
  }

  write(who: number, what: Written, key: string): void {
    if (!this.#isNewer[who] && (what === "body" || what === "votes")) return;
    const { root } = this.documents[who]!;
    if (what === "likes") root.likes.add(1);
    else if (what === "tags" || what === "votes") root[what].at(key).add(1);
    else root[what].insert(0, key);
    this.#written[what]++;
  }

  take(who: number): void {
    const update = this.documents[who]!.takeUpdate();
    if (update !== undefined) this.#late.push(update);
  }

  late(who: number, which: number): void {
    const update = this.#late[which % this.#late.length];
    try {
      if (update !== undefined) this.documents[who]!.apply(update);
    } catch (error) {
      // Its writer sends the changes in another form.
      if (!(error instanceof HistoryForgottenError)) throw error;
    }
  }

  reopen(who: number): void {
    const replica = `${who}.${++this.#opened}`;
    const bytes = this.documents[who]!.encode();
    this.documents[who] = decodeDocument(this.#schema(who), bytes, { ...this.#options, replica });
  }

  forget(): void {
    const forgotten = this.documents[0]!.forgetForAll();
    if (forgotten !== undefined) this.#forgotten.push(forgotten);
  }

  bring(from: number, to: number): void {
    const [source, target] = [this.documents[from]!, this.documents[to]!];
    const lacked = (): Uint8Array =>
      source.updateSince(decodeDocumentVersion(encodeDocumentVersion(target.version())));
    let update: Uint8Array;
    try {
      update = lacked();
    } catch (error) {
      if (!(error instanceof HistoryForgottenError)) throw error;
      for (const forgotten of this.#forgotten) target.apply(forgotten);
      update = lacked();
    }
    if (target.apply(update).held > 0) throw new Error("A requested update is held.");
  }

  /** The actual and the expected content of each document. */
  settled(): readonly (readonly [unknown, unknown])[] {
    for (const _ of ["gathered", "told"])
      for (let who = 1; who < this.documents.length; who++) {
        this.bring(0, who);
        this.bring(who, 0);
      }
    const sum = (counts: object): number =>
      Object.values(counts as Record<string, number>).reduce((all, count) => all + count, 0);
    return this.documents.map((document, who) => {
      const {
        likes,
        tags,
        title,
        body = "",
        votes = {},
      } = document.value() as Partial<ReturnType<Notes["value"]>>;
      const shown = { likes, tags: sum(tags!), title: title!.length, body: body.length, votes: sum(votes) };
      const all = this.#isNewer[who] ? this.#written : { ...this.#written, body: 0, votes: 0 };
      return [shown, all];
    });
  }
}

const step = fc.record({
  who: fc.nat(4),
  with: fc.nat(4),
  what: fc.constantFrom(
    ...(["likes", "tags", "title", "body", "votes", "votes"] as const),
    ...(["take", "late", "reopen", "forget", "bring", "bring", "bring", "bring"] as const),
  ),
});

test("newer and older programs lose nothing, although updates are late, duplicated or from before history was discarded", async (t) => {
  await fc.assert(
    fc.property(
      fc.array(step, { maxLength: 16 }),
      fc.array(fc.boolean(), { minLength: 1, maxLength: 4 }),
      fc.record({ historyBytesMax: fc.constantFrom(150, 1 << 20) }),
      fc.boolean(),
      (steps, others, options, forgets) => {
        const programs = new Programs([true, ...others], options);
        const count = others.length + 1;
        for (const { what, ...step } of steps) {
          const [who, other] = [step.who % count, step.with % count];
          if (what === "take") programs.take(who);
          else if (what === "late") programs.late(who, step.with);
          else if (what === "reopen") programs.reopen(who);
          else if (what === "forget") forgets && programs.forget();
          else if (what !== "bring") programs.write(who, what, `${step.with % 2}`);
          // If one replica discards history for all, the others exchange updates only with it.
          else if (who !== other && (!forgets || who * other === 0)) programs.bring(who, other);
        }
        for (const [shown, written] of programs.settled()) t.deepEqual(shown, written);
      },
    ),
    { numRuns: depth(160) },
  );
});
