import { depth } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import * as fc from "fast-check";
import { TextFactory } from "../../src/text/text.ts";
import {
  createDocument,
  createList,
  createMovableList,
  createRichText,
  createText,
  decodeDocument,
  decodeText,
  json,
  schema,
} from "../support/crdt-exact-ids.ts";
import { steps, TextWorld } from "../support/text-world.ts";

test("every replica always matches the Fugue paper's algorithm [slow]", async (t) => {
  await fc.assert(
    fc.property(steps(4, 60), fc.boolean(), (script, history) => {
      const world = new TextWorld(4, history);
      for (const step of script) {
        world.run(step);
        t.is(world.texts[step.who]!.toString(), world.models[step.who]!.toString());
      }
      world.converge();
      for (const [i, text] of world.texts.entries()) t.is(text.toString(), world.models[i]!.toString());
      t.is(new Set(world.texts.map(String)).size, 1);
    }),
    { numRuns: 120 },
  );
});

test("a decoded text equals the original, and equal states have equal bytes", async (t) => {
  await fc.assert(
    fc.property(steps(3, 40), fc.boolean(), fc.boolean(), (script, history, withHistory) => {
      const world = new TextWorld(3, history);
      for (const step of script) world.run(step);
      for (const text of world.texts) {
        const bytes = text.encode({ history: withHistory });
        const copy = decodeText(bytes, { replica: "reader", history });
        t.is(copy.toString(), text.toString());
        t.deepEqual(copy.version(), text.version());
        t.deepEqual(copy.encode({ history: withHistory }), bytes);
      }
      world.converge();
      const [first, ...others] = world.texts.map((text) => text.encode());
      for (const other of others) t.deepEqual(other, first);
    }),
    { numRuns: depth(120) },
  );
});

test("a long session that splits leaves and inner nodes stays correct", async (t) => {
  // Scattered insertions of single characters create about two thousand spans, which need three levels of
  // nodes.
  const scattered = fc.array(fc.tuple(fc.nat(), fc.boolean()), { minLength: 4000, maxLength: 4000 });
  await fc.assert(
    fc.property(scattered, (script) => {
      const text = createText({ replica: "a" });
      let plain = "";
      for (const [n, insert] of script) {
        const at = n % (plain.length + 1);
        const letter = String.fromCharCode(97 + (n % 26));
        if (insert || at === plain.length) {
          text.insert(at, letter);
          plain = plain.slice(0, at) + letter + plain.slice(at);
        } else {
          text.remove(at, 1);
          plain = plain.slice(0, at) + plain.slice(at + 1);
        }
      }
      t.is(text.toString(), plain);
      t.is(text.length, plain.length);
      const copy = decodeText(text.encode(), { replica: "b" });
      t.is(copy.toString(), plain);
      const peer = createText({ replica: "c" });
      peer.apply(text.updateSince(new Map()));
      t.is(peer.toString(), plain);
      for (const at of [0, 1, plain.length >> 1, plain.length]) t.is(peer.indexOf(text.cursorAt(at)), at);
    }),
    { numRuns: depth(4) },
  );
});

test("forward and backward typing at one place does not interleave", (t) => {
  for (const backward of [false, true]) {
    const [a, b] = ["a", "b"].map((replica) => createText({ replica })) as [
      ReturnType<typeof createText>,
      ReturnType<typeof createText>,
    ];
    for (const [text, word] of [
      [a, "milk"],
      [b, "eggs"],
    ] as const)
      for (const [i, letter] of [...word].entries()) text.insert(backward ? 0 : i, letter);
    a.apply(b.updateSince(a.version()));
    b.apply(a.updateSince(b.version()));
    t.is(a.toString(), backward ? "klimsgge" : "milkeggs");
    t.is(b.toString(), a.toString());
  }
});

test("insertions of thousands of replicas at one place are ordered by replica id", (t) => {
  const ids = Array.from({ length: 2000 }, (_, i) => String(i).padStart(5, "0"));
  const updates = ids.map((replica) => {
    const text = createText({ replica });
    text.insert(0, replica);
    return text.takeUpdate()!;
  });
  const orders = [updates, updates.toReversed(), updates.toSorted((x, y) => x[9]! - y[9]!)];
  for (const order of orders) {
    const text = createText({ replica: "z" });
    for (const update of order) text.apply(update);
    t.is(text.toString(), ids.join(""));
  }
});

test("removed content is not encoded, unless history is kept", (t) => {
  for (const history of [false, true]) {
    const text = createText({ replica: "a", history });
    text.insert(0, "public secret");
    const before = text.version();
    text.remove(6, 7);
    for (const bytes of [text.encode({ history: true }), text.updateSince(new Map())])
      t.is(Buffer.from(bytes).includes("secret"), history);
    t.is(text.at(before), history ? "public secret" : "public");
    const copy = decodeText(text.encode({ history: true }), { replica: "b", history });
    t.is(copy.at(before), text.at(before));
    t.is(copy.at(text.version()), "public");
    t.is(copy.at(new Map()), "");
  }
});

test("any version can be read again, and differences lead from any version to any other [slow]", async (t) => {
  await fc.assert(
    fc.property(steps(3, 25), (script) => {
      const world = new TextWorld(3, true);
      const [text] = world.texts;
      const past = [{ version: text!.version(), shown: "" }];
      for (const step of script) {
        world.run(step);
        past.push({ version: text!.version(), shown: text!.toString() });
      }
      for (const before of past) {
        t.is(text!.at(before.version), before.shown);
        for (const after of past) {
          let shown = before.shown;
          for (const { index, removed, inserted } of text!.diff(before.version, after.version))
            shown = shown.slice(0, index) + inserted + shown.slice(index + removed);
          t.is(shown, after.shown);
        }
      }
    }),
    { numRuns: 80 },
  );
});

test("cursors keep their positions during concurrent edits", (t) => {
  const text = createText({ replica: "a" });
  text.insert(0, "hello world");
  const before = text.cursorAt(5, "left");
  const after = text.cursorAt(5, "right");
  const end = text.cursorAt(11, "right");
  text.insert(5, ", dear");
  t.is(text.indexOf(before), 5);
  t.is(text.indexOf(after), 11);
  t.is(text.indexOf(end), 17);
  text.remove(2, 6);
  t.is(text.indexOf(before), 2);
  text.insert(0, ">> ");
  t.is(text.indexOf(before), 5);
  t.is(createText({ replica: "b" }).indexOf(before), undefined);
});

test("each transaction causes one event, whose steps lead from the old text to the new", async (t) => {
  await fc.assert(
    fc.property(steps(3, 40), (script) => {
      const world = new TextWorld(3, false);
      const shown = world.texts.map((text, i) => {
        const state = { text: "", events: 0 };
        text.onChange(({ steps: changes, origin }) => {
          state.events++;
          t.is(origin, i === current.who && current.do !== "sync" ? "local" : "remote");
          for (const { index, removed, inserted } of changes)
            state.text = state.text.slice(0, index) + inserted + state.text.slice(index + removed);
        });
        return state;
      });
      let current = script[0]!;
      for (const step of script) {
        current = step;
        const before = shown[step.who]!.events;
        world.run(step);
        t.is(shown[step.who]!.text, world.texts[step.who]!.toString());
        t.true(shown[step.who]!.events <= before + 1);
      }
    }),
    { numRuns: 80 },
  );
});

test("a transaction causes a single event at its end", (t) => {
  const text = createText({ replica: "a" });
  const seen: number[] = [];
  const stop = text.onChange(({ steps: changes }) => seen.push(changes.length));
  text.transact(() => {
    text.insert(0, "one ");
    text.insert(4, "two");
    text.remove(0, 1);
  });
  stop();
  text.insert(0, "unheard");
  t.deepEqual(seen, [2]);
});

test("positions never split a surrogate pair", (t) => {
  const text = createText({ replica: "a" });
  text.insert(0, "a😀b");
  text.insert(2, "x");
  t.is(text.toString(), "ax😀b");
  text.remove(3, 1);
  t.is(text.toString(), "axb");
  text.insert(1, "😀😀");
  text.remove(2, 2);
  t.is(text.toString(), "axb");
  t.throws(() => text.insert(0, "\ud83d"), { code: "CRDT_INVALID_ARGUMENT" });
  const copy = createText({ replica: "b" });
  copy.apply(text.updateSince(new Map()));
  t.is(copy.toString(), "axb");
});

test("invalid indexes are rejected and change nothing", (t) => {
  const text = createText({ replica: "a", elementsMax: 5 });
  text.insert(0, "abc");
  for (const bad of [-1, 4, 0.5, Number.NaN, 2 ** 53]) {
    t.throws(() => text.insert(bad, "x"), { code: "CRDT_INVALID_ARGUMENT" });
    t.throws(() => text.remove(bad, 1), { code: "CRDT_INVALID_ARGUMENT" });
    t.throws(() => text.slice(bad, bad), { code: "CRDT_INVALID_ARGUMENT" });
  }
  t.throws(() => text.insert(0, "abc"), { code: "CRDT_LIMIT_EXCEEDED" });
  t.throws(() => createText({ replica: "" }), { code: "CRDT_INVALID_ARGUMENT" });
  t.is(text.toString(), "abc");
});

test("a text with a single insertion is stored and sent like any other", (t) => {
  for (const written of ["", "once", "grüße", "a😀"]) {
    const [fresh, looked] = [createText({ replica: "a" }), createText({ replica: "a" })];
    looked.cursorAt(0);
    for (const text of [fresh, looked]) text.insert(0, written);
    t.deepEqual(fresh.version(), looked.version());
    t.deepEqual(fresh.encode(), looked.encode());
    t.deepEqual(fresh.takeUpdate(), looked.takeUpdate());
    t.is(decodeText(fresh.encode(), { replica: "b" }).toString(), written);
  }
});

interface Told {
  readonly origin: "local" | "remote";
  readonly steps: readonly {
    readonly index: number;
    readonly removed: number;
    readonly inserted: Iterable<unknown>;
  }[];
}

/** What all replicas have in common for exchanging updates. */
interface Peer {
  takeUpdate(): Uint8Array | undefined;
  apply(update: Uint8Array): unknown;
}

/** A text or list of letters of any type, alone or in a document. */
interface Letters {
  readonly it: Peer;
  letters(): string;
  insert(index: number, letter: string): void;
  transact<T>(edits: () => T): T;
  onChange(listener: (event: Told) => void): () => void;
}

const kinds: Readonly<Record<string, (replica: string) => Letters>> = {
  text: (replica) => {
    const it = createText({ replica });
    return lettersOf(it, () => it.toString());
  },
  "rich text": (replica) => {
    const it = createRichText({ replica });
    return lettersOf(it, () => it.toString());
  },
  list: (replica) => {
    const it = createList(json, { replica });
    return lettersOf(it, () => it.toArray().join(""));
  },
  "movable list": (replica) => {
    const it = createMovableList(json, { replica });
    return lettersOf(it, () => it.toArray().join(""));
  },
  document: (replica) => {
    const it = createDocument(schema.map({ text: schema.text() }), { replica });
    return {
      it,
      letters: () => it.root.text.toString(),
      insert: (index, letter) => it.root.text.insert(index, letter),
      transact: (edits) => it.transact(edits && (() => edits())),
      onChange: (listener) =>
        it.onChange(
          listener &&
            (({ origin, changes }) => listener(Object.freeze({ origin, steps: changes[0]!.steps }))),
        ),
    };
  },
};

function lettersOf(it: Peer & Omit<Letters, "it" | "letters">, letters: () => string): Letters {
  return {
    it,
    letters,
    insert: (index, letter) => it.insert(index, letter),
    transact: (edits) => it.transact(edits),
    onChange: (listener) => it.onChange(listener),
  };
}

/** A listener that applies all steps to the initial content. */
function mirrorOf(subject: Letters): () => string {
  const shown = [...subject.letters()];
  subject.onChange(({ steps }) => {
    for (const { index, removed, inserted } of steps) shown.splice(index, removed, ...(inserted as string[]));
  });
  return () => shown.join("");
}

/** The subject, and an update for it from another replica. */
function beside(make: (replica: string) => Letters): readonly [subject: Letters, update: Uint8Array] {
  const other = make("b");
  other.insert(0, "o");
  return [make("a"), other.it.takeUpdate()!];
}

function thrown(t: ExecutionContext, call: () => unknown): unknown {
  try {
    call();
  } catch (error) {
    return error;
  }
  t.fail("nothing was thrown");
  return undefined;
}

for (const [kind, make] of Object.entries(kinds)) {
  test(`${kind}: changes by a listener are reported to all listeners after the event that caused them`, (t) => {
    const [subject, update] = beside(make);
    const before = mirrorOf(subject);
    const origins: string[] = [];
    subject.onChange(({ origin }) => origin === "remote" && subject.insert(0, ">"));
    const after = mirrorOf(subject);
    subject.onChange(({ origin }) => origins.push(origin));
    subject.it.apply(update);
    t.is(subject.letters(), ">o");
    t.deepEqual([before(), after(), origins], [">o", ">o", ["remote", "local"]]);
  });

  test(`${kind}: a listener added or removed during a notification receives only later events or none`, (t) => {
    const [subject, update] = beside(make);
    const mirrors: (() => string)[] = [];
    subject.onChange(({ origin }) => {
      if (origin === "local") return;
      subject.insert(0, "1");
      mirrors.push(mirrorOf(subject));
      subject.insert(0, "2");
      stop();
    });
    let told = 0;
    const stop = subject.onChange(() => told++);
    subject.it.apply(update);
    t.is(mirrors[0]!(), "21o");
    t.is(told, 0);
  });

  test(`${kind}: all listeners are notified although one throws, and the call rethrows its error`, (t) => {
    const [subject, update] = beside(make);
    const error = new Error("of a listener");
    const stop = subject.onChange(() => {
      throw error;
    });
    const mirror = mirrorOf(subject);
    t.is(
      thrown(t, () => subject.it.apply(update)),
      error,
    );
    t.is(
      thrown(t, () => subject.insert(1, "k")),
      error,
    );
    t.is(
      thrown(t, () => subject.transact(() => subject.insert(2, "!"))),
      error,
    );
    t.deepEqual([subject.letters(), mirror()], ["ok!", "ok!"]);
    stop();
    subject.insert(3, "!");
    t.is(mirror(), "ok!!");
  });

  test(`${kind}: several errors of listeners are combined, and added to that of a transaction`, (t) => {
    const subject = make("a");
    const errors = [new Error("first"), new Error("second")];
    for (const error of errors)
      subject.onChange(() => {
        throw error;
      });
    const all = thrown(t, () => subject.insert(0, "x"));
    t.true(all instanceof AggregateError);
    t.deepEqual((all as AggregateError).errors, errors);
    const transact = (error: unknown): unknown =>
      thrown(t, () =>
        subject.transact(() => {
          subject.insert(0, "y");
          throw error;
        }),
      );
    const own = new Error("of the transaction");
    t.is(transact(own), own);
    t.deepEqual((own as Error & { suppressed?: AggregateError }).suppressed?.errors, errors);
    const both = transact("no object");
    t.true(both instanceof AggregateError);
    t.is((both as AggregateError).errors[0], "no object");
  });

  // All sequences share their listeners' code, and each run takes 65,536 changes.
  if (kind === "text" || kind === "document")
    test(`${kind}: an endless loop of listeners is stopped with an error [slow]`, (t) => {
      const subject = make("a");
      subject.onChange(() => subject.insert(0, "x"));
      t.throws(() => subject.insert(0, "x"), {
        code: "CRDT_INVALID_ARGUMENT",
        message: /must not react to its own/,
      });
    });

  test(`${kind}: a listener cannot change the event for the next one`, (t) => {
    const subject = make("a");
    subject.onChange((event) => {
      for (const object of [event, event.steps, event.steps[0]!, event.steps[0]!.inserted])
        t.true(Object.isFrozen(object));
    });
    subject.insert(0, "x");
  });

  test(`${kind}: values other than functions, and functions that return promises, are rejected`, (t) => {
    const subject = make("a");
    const none = undefined as unknown as () => void;
    const refused = { code: "CRDT_INVALID_ARGUMENT", message: /requires a function, not undefined/ };
    t.throws(() => subject.onChange(none), refused);
    t.throws(() => subject.transact(none), refused);
    const late = subject.transact.bind(subject, async () => subject.insert(0, "x"));
    t.throws(late, { code: "CRDT_INVALID_ARGUMENT", message: /returned a promise/ });
    t.is(subject.letters(), "x", "as with every exception, what was written before stays");
  });
}

const notes = (replica: string) =>
  createDocument(schema.map({ text: schema.text(), count: schema.counter() }), { replica });

test("a change by a listener during an undo is a separate edit", (t) => {
  const text = createText({ replica: "a" });
  const undo = text.trackUndo();
  text.insert(0, "x");
  const stop = text.onChange(() => {
    stop();
    text.insert(0, "undone");
  });
  undo.undo();
  t.is(text.toString(), "undone");
  t.false(undo.canRedo, "as after any edit");
  undo.undo();
  t.is(text.toString(), "");
});

test("a change by a listener during a document's undo is a separate edit", (t) => {
  const document = notes("a");
  const { root } = document;
  const undo = document.trackUndo();
  root.count.add(1);
  const stop = document.onChange(() => {
    stop();
    root.count.add(10);
  });
  undo.undo();
  t.is(root.count.value, 10);
  t.false(undo.canRedo, "as after any edit");
  undo.undo();
  t.is(root.count.value, 0);
});

test("waiting updates are reported after all are applied, although a listener throws", (t) => {
  const [writer, reader] = [notes("a"), notes("b")];
  const updates = [1, 2, 3].map((amount) => {
    writer.root.count.add(amount);
    return writer.takeUpdate()!;
  });
  const [first, ...others] = updates as [Uint8Array, ...Uint8Array[]];
  for (const update of others.toReversed()) reader.apply(update);
  let told = 0;
  reader.onChange(() => {
    told++;
    t.is(reader.root.count.value, 6);
    throw new Error("of a listener");
  });
  const error = thrown(t, () => reader.apply(first));
  t.is((error as AggregateError).errors.length, 3);
  t.deepEqual([told, reader.pendingBytes], [3, 0]);
});

test("a listener cannot change a document's event for the next one", (t) => {
  const document = notes("a");
  document.onChange((event) => {
    t.is(event.changes.length, 2);
    for (const object of [event, event.changes, ...event.changes, ...event.changes.map(({ path }) => path)])
      t.true(Object.isFrozen(object));
  });
  document.transact((root) => {
    root.text.insert(0, "x");
    root.count.add(1);
  });
  t.is(document.value().count, 1);
});

test("a listener cannot change the formatting in an event for the next one", (t) => {
  const text = createRichText({ replica: "a" });
  text.insert(0, "bold");
  text.onChange(({ formatted }) => {
    for (const object of [formatted, formatted[0]!, formatted[0]!.attributes, formatted[0]!.attributes.link])
      t.true(Object.isFrozen(object));
  });
  text.format(0, 4, { link: { to: "there" } });
});

test("a listener added within a transaction receives later changes once", (t) => {
  const document = notes("a");
  const told: unknown[] = [];
  document.transact((root) => {
    root.text.insert(0, "x");
    document.onChange(({ changes }) => told.push(...changes));
    root.text.insert(1, "y");
    root.text.insert(0, "z");
  });
  const steps = [
    { index: 1, removed: 0, inserted: "y" },
    { index: 0, removed: 0, inserted: "z" },
  ];
  t.deepEqual(told, [{ path: ["text"], kind: "text", steps }]);
});

test("stored texts keep their writers if documents are read into one Buffer", (t) => {
  const notes = schema.map({ title: schema.text() });
  const buffer = Buffer.alloc(256);
  for (const replica of ["writer 1", "writer 2", "writer 2", "writer 1"]) {
    const written = createDocument(notes, { replica });
    written.root.title.insert(0, "Trip");
    const stored = written.encode();
    buffer.set(stored);
    const opened = decodeDocument(notes, buffer.subarray(0, stored.length), { replica: "reader" });
    t.is(opened.root.title.cursorAt(1).replica, replica);
  }
});

test("stored texts keep their writers after a document with an invalid writer was refused", (t) => {
  const texts = new TextFactory({ replica: "reader" });
  const valid = { text: "Trip", writer: "ann" };
  t.deepEqual(texts.readFirstInsertion(texts.encoded(valid)), valid);
  t.is(texts.readFirstInsertion(texts.encoded({ ...valid, writer: "" })), undefined);
  t.deepEqual(texts.readFirstInsertion(texts.encoded(valid)), valid);
});
