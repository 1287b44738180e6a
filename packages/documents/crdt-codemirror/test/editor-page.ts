// Test cases that binding.test.ts runs in a browser and without one. Each function returns the errors it found.
import { EditorState, type Extension } from "@codemirror/state";
import { EditorView } from "@codemirror/view";
import { createDocument, createText, schema, type Text } from "@coterie/crdt";
import { replicated, textIn, undo } from "../src/index.ts";

let View = EditorView;

/** Runs the cases with another class of editors. */
export function useEditors(editors: typeof EditorView): void {
  View = editors;
}

interface World {
  readonly text: Text;
  readonly peer: Text;
  readonly view: EditorView;
  readonly extensions: Extension;
  meet(): void;
  type(insert: string, from?: number, to?: number): void;
  /** Returns the differences between the editor, the text and the peer. */
  faults(): string[];
}

function world(content = "", more: Extension = [], options: { readonly elementsMax?: number } = {}): World {
  const [text, peer] = [
    createText({ unsafeReplicaId: "here", ...options }),
    createText({ unsafeReplicaId: "peer" }),
  ];
  peer.insert(0, content);
  text.apply(peer.updateSince(text.version()));
  const extensions = [replicated(text), more];
  const view = new View({
    parent: globalThis.document?.body,
    state: EditorState.create({ doc: content, extensions }),
  });
  const meet = (): void => {
    const update = text.updateSince(peer.version());
    text.apply(peer.updateSince(text.version()));
    peer.apply(update);
  };
  return {
    text,
    peer,
    view,
    extensions,
    meet,
    type: (insert, from = view.state.doc.length, to = from) =>
      view.dispatch({ changes: { from, to, insert }, userEvent: "input.type" }),
    faults() {
      meet();
      const [shown, kept] = [view.state.doc.toString(), text.toString()];
      view.destroy();
      const faults: string[] = [];
      if (shown !== kept.replace(/\r\n?/g, "\n")) faults.push(`${JSON.stringify([shown, kept])} differ`);
      if (peer.toString() !== kept) faults.push(`the peer has ${JSON.stringify(peer.toString())}`);
      return faults;
    },
  };
}

const wants = (what: unknown, wanted: unknown): string[] =>
  what === wanted ? [] : [`${JSON.stringify(what)} instead of ${JSON.stringify(wanted)}`];

function lineEnds(): string[] {
  const windows = world("one\r\ntwo\r\nthree");
  windows.type("!", 7);
  windows.type("\n", 11);
  windows.meet();
  windows.peer.insert(windows.peer.length, "\r\nfour");
  windows.meet();
  windows.type("", 0, 4);
  const old = world("a\rb\nc");
  old.type("", 2, 3);
  old.type("d");
  return [
    ...wants(windows.text.toString(), "two!\r\nth\r\nree\r\nfour"),
    ...windows.faults(),
    ...old.faults(),
  ];
}

function halves(): string[] {
  const candidates = world("😀");
  candidates.type("\ude03", 1, 2);
  const removed = world("a😀b");
  removed.type("", 1, 2);
  const pasted = world("ab");
  pasted.type("x\ud83dy", 1);
  pasted.type("z");
  return [
    ...wants(candidates.text.toString(), "😃"),
    ...wants(removed.text.toString(), "ab"),
    ...wants(pasted.text.toString(), "axybz"),
    ...[candidates, removed, pasted].flatMap((one) => one.faults()),
  ];
}

function listeners(): string[] {
  const smiling = world();
  smiling.text.onChange(() => {
    const at = smiling.text.toString().indexOf(":)");
    if (at < 0) return;
    smiling.text.transact(() => {
      smiling.text.remove(at, 2);
      smiling.text.insert(at, "🙂");
    });
  });
  for (const insert of ["hi :", ")", " there"]) smiling.type(insert);
  // A listener of the text that changes the editor, and a listener of the editor that changes it too.
  const answering = world(
    "",
    EditorView.updateListener.of(({ view, docChanged }) => {
      if (docChanged && view.state.doc.toString() === "cab?")
        view.dispatch({ changes: { from: 0, insert: "> " } });
    }),
  );
  answering.text.onChange(() => {
    if (answering.text.toString() === "ab") answering.type("c", 0);
  });
  for (const insert of ["a", "b", "?", "d"]) answering.type(insert);
  return [...wants(smiling.text.toString(), "hi 🙂 there"), ...smiling.faults(), ...answering.faults()];
}

async function states(): Promise<string[]> {
  const one = world("first");
  const away = one.view.state;
  one.view.setState(EditorState.create({ doc: "another document" }));
  one.peer.insert(0, "the ");
  one.meet();
  one.view.setState(away);
  one.type("!");
  const typed = wants(one.text.toString(), "the first!");
  one.view.setState(away);
  await Promise.resolve();
  return [...typed, ...wants(one.view.state.doc.toString(), "the first!"), ...one.faults()];
}

function refused(): string[] {
  const errors: unknown[] = [];
  const full = world(
    "12345678",
    EditorView.exceptionSink.of((error) => errors.push(error)),
    { elementsMax: 10 },
  );
  full.type("far too long");
  full.type("9");
  const fixed = world(
    "fixed",
    EditorState.changeFilter.of(() => false),
  );
  fixed.peer.insert(0, "not ");
  fixed.meet();
  return [
    ...wants(full.text.toString(), "123456789"),
    ...wants(errors.length, 1),
    ...wants(fixed.view.state.doc.toString(), "not fixed"),
    ...full.faults(),
    ...fixed.faults(),
  ];
}

/** A page that rejects all transactions that would make its content too long. */
async function limited(): Promise<string[]> {
  const one = world("Dear all,");
  const { extensions, text, peer } = one;
  one.view.destroy();
  const view = new View({
    parent: globalThis.document?.body,
    state: EditorState.create({ doc: "Dear all,", extensions }),
    dispatchTransactions(transactions, view) {
      if (transactions.every(({ newDoc }) => newDoc.length <= 12)) view.update(transactions);
    },
  });
  await Promise.resolve();
  peer.insert(9, " a long sentence");
  peer.insert(0, "> ");
  one.meet();
  const type = (insert: string, from: number, to = from): void =>
    view.dispatch({ changes: { from, to, insert }, userEvent: "input.type" });
  type("!", 9);
  type("", 0, 5);
  type("To ", 0);
  one.meet();
  const faults = [
    ...wants(view.state.doc.toString(), "To all,!"),
    ...wants(text.toString(), "To > all,! a long sentence"),
  ];
  peer.remove(10, 16);
  one.meet();
  faults.push(...wants(view.state.doc.toString(), "To > all,!"), ...wants(peer.toString(), text.toString()));
  view.destroy();
  return faults;
}

function twoViews(): string[] {
  const one = world("both");
  const other = new View({
    state: EditorState.create({ doc: "something else", extensions: one.extensions }),
  });
  one.type("!");
  other.dispatch({ changes: { from: 0, insert: "> " } });
  const shown = other.state.doc.toString();
  other.destroy();
  one.type("?");
  return [...wants(shown, "> both!"), ...wants(one.text.toString(), "> both!?"), ...one.faults()];
}

function steps(): string[] {
  const one = world("start ");
  const press = (key: string, more: KeyboardEventInit = {}): void => {
    const init = { key, ctrlKey: true, bubbles: true, cancelable: true, ...more };
    one.view.contentDOM.dispatchEvent(new KeyboardEvent("keydown", init));
  };
  for (const letter of "typed") one.type(letter);
  one.peer.insert(0, "their ");
  one.meet();
  const seen = [];
  press("z");
  seen.push(one.text.toString());
  press("Z", { shiftKey: true });
  seen.push(one.text.toString());
  press("Z");
  press("z", { shiftKey: true });
  seen.push(one.text.toString());
  const wanted = ["their start ", "their start typed", "their start typed"];
  return [...wants(seen.join("|"), wanted.join("|")), ...one.faults()];
}

/** A small seeded random generator. */
function createRandom(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
}

const strings = [
  "a",
  "bc",
  "\n",
  "😀",
  "\ud83d",
  "\ude00",
  "\r\n",
  "\r",
  "\u2028",
  "\0",
  "é",
  "👩‍👩‍👧",
  "",
  "long ".repeat(9),
];

async function anything(): Promise<string[]> {
  for (let seed = 1; seed <= 16; seed++) {
    const pick = createRandom(seed);
    const one = world(
      seed % 3 === 0 ? "one\r\ntwo\r\n" : "one\ntwo\n",
      EditorState.allowMultipleSelections.of(true),
    );
    const { view, text, peer } = one;
    const done: string[] = [];
    for (let step = 0; step < 25; step++) {
      const length = view.state.doc.length;
      const from = pick(length + 1);
      const to = Math.min(length, from + pick(4));
      const insert = strings[pick(strings.length)]!;
      const what = pick(8);
      done.push(`${what} ${from} ${to} ${JSON.stringify(insert)}`);
      if (what < 3) one.type(insert, from, to);
      else if (what === 3)
        view.dispatch({
          changes: [
            { from: 0, insert },
            { from, to, insert },
          ],
        });
      else if (what === 4) view.dispatch({ changes: { from: 0, to: length, insert } });
      else if (what === 5)
        view.contentDOM.dispatchEvent(new KeyboardEvent("keydown", { key: "z", ctrlKey: true }));
      else if (what === 6) text.insert(pick(text.length + 1), insert.toWellFormed());
      else {
        const at = pick(peer.length + 1);
        peer.remove(at, Math.min(peer.length - at, pick(3)));
        peer.insert(pick(peer.length + 1), insert.toWellFormed());
      }
      if (pick(3) === 0) one.meet();
      // Without a pause, the text is read again each time; with one, its events are applied.
      if (pick(2) === 0) await Promise.resolve();
      const [shown, kept] = [view.state.doc.toString(), text.toString().replace(/\r\n?/g, "\n")];
      if (shown !== kept) return [`seed ${seed}: ${JSON.stringify([shown, kept])} after ${done.join("; ")}`];
    }
    const faults = one.faults();
    if (faults.length > 0) return [`seed ${seed}`, ...faults];
  }
  return [];
}

/** Local edits, remote edits and undo read only a few characters of a long text. */
async function longText(): Promise<string[]> {
  const faults: string[] = [];
  for (const lineEnd of ["\n", "\r\n"]) {
    const one = world(`line${lineEnd}`.repeat(20_000));
    await Promise.resolve();
    let read = 0;
    const { slice } = one.text;
    one.text.slice = (from, to = one.text.length) => {
      read += to - from;
      return slice.call(one.text, from, to);
    };
    for (const insert of ["a", "\n", "b"]) one.type(insert, 50_000);
    one.peer.insert(12, "their");
    one.meet();
    undo(one.view);
    if (read > 2_000) faults.push(`${read} characters were read`);
    one.text.slice = slice;
    faults.push(...one.faults());
  }
  return faults;
}

/** Two editors of two texts in one document, with one undo history. */
function inDocument(): string[] {
  const fields = schema.map({ title: schema.text(), notes: schema.text(), done: schema.enableWinsFlag() });
  const [here, peer] = [
    createDocument(fields, { unsafeReplicaId: "here" }),
    createDocument(fields, { unsafeReplicaId: "peer" }),
  ];
  const [title, notes] = ([here.root.title, here.root.notes] as const).map(
    (text) => new View({ state: EditorState.create({ extensions: replicated(textIn(here, text)) }) }),
  );
  const type = (view: EditorView, insert: string): void =>
    view.dispatch({ changes: { from: view.state.doc.length, insert }, userEvent: "input.type" });
  type(title!, "Milk");
  type(notes!, "two ");
  peer.apply(here.updateSince(peer.version()));
  peer.root.notes.insert(0, "> ");
  here.apply(peer.updateSince(here.version()));
  here.root.done.enable();
  const seen = [title!.state.doc.toString(), notes!.state.doc.toString()];
  undo(title!);
  seen.push(title!.state.doc.toString(), notes!.state.doc.toString(), String(here.root.done.value));
  type(notes!, "kept");
  notes!.destroy();
  undo(title!);
  seen.push(title!.state.doc.toString(), here.root.notes.toString());
  return wants(seen.join("|"), "Milk|> two |Milk|> |true||> kept");
}

export const cases: Readonly<Record<string, () => string[] | Promise<string[]>>> = {
  inDocument,
  longText,
  lineEnds,
  halves,
  listeners,
  states,
  refused,
  limited,
  twoViews,
  steps,
  anything,
};
if (globalThis.document !== undefined) Object.assign(globalThis, cases);
