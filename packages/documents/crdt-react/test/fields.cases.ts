// biome-ignore-all lint/correctness/noComponentHookFactories: each test defines its components once.
import "./dom.ts";
import { createDocument, createText, writeAccessOf } from "@coterie/crdt";
import { until } from "@coterie/test-support";
import test from "ava";
import { createElement as h } from "react";
import { FieldBinding } from "../src/field-binding.ts";
import { Handle } from "../src/handle.ts";
import { type SharedDocument, type SharedText, useDocument, useText } from "../src/index.ts";
import { app, board, page, serve } from "./pages.ts";

const fire = (field: Element, type: string) =>
  field.dispatchEvent(new window.Event(type, { bubbles: true, cancelable: true }));

/** Replaces a range as a browser does for the user. */
function edit(field: HTMLTextAreaElement, from: number, to: number, typed: string) {
  fire(field, "beforeinput");
  field.value = field.value.slice(0, from) + typed + field.value.slice(to);
  field.setSelectionRange(from + typed.length, from + typed.length);
  fire(field, "input");
}

/** A field whose text exchanges changes with `other` only in `meet`. */
function open(initial: string, tag = "textarea", options = {}) {
  const form = document.body.appendChild(document.createElement("form"));
  const field = form.appendChild(document.createElement(tag)) as HTMLTextAreaElement;
  const [text, other] = [createText({ replica: "here", ...options }), createText({ replica: "other" })];
  const handle = new Handle("a", text, () => {});
  const binding = new FieldBinding(field, text, handle);
  const meet = () => {
    text.apply(other.updateSince(text.version()));
    other.apply(text.updateSince(other.version()));
  };
  other.insert(0, initial);
  meet();
  return { field, text, other, meet, handle, binding };
}

test("the selection stays on its characters under remote edits", (t) => {
  const { field, other, meet } = open("one two three");
  field.setSelectionRange(4, 7, "backward");
  other.insert(7, ">");
  other.insert(4, "<");
  other.remove(0, 2);
  meet();
  t.is(field.value, "e <two> three");
  t.deepEqual([field.selectionStart, field.selectionEnd, field.selectionDirection], [3, 6, "backward"]);
  other.remove(2, 5);
  meet();
  t.deepEqual([field.selectionStart, field.selectionEnd], [2, 2]);
});

test("an edit among repeated characters is written at the caret, and emojis stay whole", (t) => {
  const { field, text, other, meet } = open("aaa😀");
  edit(field, 1, 1, "a");
  other.insert(2, "-");
  edit(field, 4, 6, "😁");
  meet();
  t.deepEqual([field.value, text.toString()], ["aaa-a😁", "aaa-a😁"]);
});

test("remote edits wait for the end of a composition, and are not overwritten by it", (t) => {
  const { field, text, other, meet } = open("ab cd");
  fire(field, "compositionstart");
  edit(field, 3, 3, "ni");
  meet();
  other.insert(4, "!");
  other.insert(0, ">> ");
  other.remove(other.length - 1, 1);
  meet();
  t.is(field.value, "ab nicd");
  edit(field, 3, 5, "你");
  t.is(text.toString(), ">> ab 你!c");
  fire(field, "compositionend");
  t.deepEqual([field.value, field.selectionStart], [">> ab 你!c", 7]);
});

test("line ends that a field cannot show stay in the text", (t) => {
  const { field, text } = open("a\r\nb\nc", "input");
  t.is(field.value, "abc");
  edit(field, 2, 3, "C!");
  edit(field, 0, 0, ">");
  t.is(text.toString(), ">a\r\nb\nC!");
});

test("resetting the form does not delete the text", async (t) => {
  const { field, text } = open("kept");
  field.form!.reset();
  await until(() => field.value === "kept");
  field.value = "";
  fire(field, "beforeinput");
  edit(field, 4, 4, "!");
  t.is(text.toString(), "kept!");
});

test("the undo keys revert continuous typing, but not other users' edits", (t) => {
  const { field, other, meet } = open("ab");
  const press = (key: string) =>
    field.dispatchEvent(new window.KeyboardEvent("keydown", { key, ctrlKey: true }));
  edit(field, 0, 0, "<");
  fire(field, "compositionstart");
  for (const [at, letter] of [..."xyz"].entries()) edit(field, 2 + at, 2 + at, letter);
  fire(field, "compositionend");
  other.insert(2, "!");
  meet();
  field.setSelectionRange(0, 0);
  press("z");
  t.deepEqual([field.value, field.selectionStart], ["<ab!", 2]);
  press("y");
  t.deepEqual([field.value, field.selectionStart], ["<axyzb!", 5]);
  field.dispatchEvent(new window.KeyboardEvent("keydown", { key: "я", code: "KeyZ", ctrlKey: true }));
  t.is(field.value, "<ab!");
});

test("an unmounted field is neither read nor changed", async (t) => {
  const served = await serve(t);
  served.cut();
  const { element, render } = page(t);
  let shared!: SharedText;
  const Field = () => {
    shared = useDocument("a");
    return h("textarea", { ref: useText(shared) });
  };
  render(app({ url: served.url }, h(Field)));
  const [field, text] = [element.querySelector("textarea")!, shared.content];
  text.insert(0, "a");
  render(null);
  text.insert(0, "b");
  t.is(field.value, "a");
  edit(field, 0, 1, "c");
  t.is(text.toString(), "ba");
});

test("a field follows the text that its selector returns [slow]", async (t) => {
  const { url } = await serve(t);
  const { element, render } = page(t);
  let shared!: SharedDocument<typeof board>;
  const First = () => {
    shared = useDocument("a", board);
    return h("textarea", { ref: useText(shared, (root) => root.steps.at(0)) });
  };
  render(app({ url }, h(First)));
  const field = element.querySelector("textarea")!;
  for (const step of ["second", "first"]) {
    shared.root.steps.insert(0).insert(0, step);
    await until(() => field.value === step);
  }
  edit(field, 5, 5, "!");
  t.deepEqual(shared.content.value().steps, ["first!", "second"]);
  shared.root.steps.remove(0, 2);
  await until(() => field.value === "");
});

test("a field writes only its user's edits, whatever others do during compositions [slow]", (t) => {
  let [state, count, hidden] = [1, 0, 0];
  const below = (bound) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % bound;
  };
  // Each letter is typed once, so the test can follow it.
  const letter = () => String.fromCharCode(0x4e00 + count++);
  for (let round = 0; round < 30; round++) {
    const { field, text, other, meet } = open("", round % 2 === 0 ? "textarea" : "input");
    const [wanted, orders] = [new Set(), []];
    const lettersOf = (words) => [...words].filter((one) => one > "z");
    let lineEnds = 0;
    for (let step = 0; step < 30; step++) {
      const what = below(8);
      const before = what < 4 ? field.value : String(other);
      const from = below(before.length + 1);
      const to = Math.min(before.length, from + below(2) * below(4));
      if (what === 7)
        fire(field, ["compositionstart", "compositionstart", "compositionend", "blur"][below(4)]);
      if (what === 7 || before.slice(from, to).includes("\r")) continue;
      const typed = below(4) === 0 ? "" : letter() + letter();
      for (const one of before.slice(from, to)) wanted.delete(one);
      for (const one of typed) wanted.add(one);
      if (what < 4) edit(field, from, to, typed);
      else {
        other.remove(from, to - from);
        other.insert(from, what === 6 && ++lineEnds ? `\r${typed}` : typed);
      }
      orders.push(field.value);
      meet();
      if (field.value !== String(text).replaceAll("\r", "")) hidden++;
    }
    fire(field, "blur");
    const letters = lettersOf(field.value);
    t.deepEqual([letters.toSorted(), text.length - letters.length], [[...wanted].sort(), lineEnds]);
    for (const order of orders)
      t.is(
        letters.filter((one) => order.includes(one)).join(""),
        [...order].filter((one) => wanted.has(one)).join(""),
      );
  }
  t.true(hidden > 50);
});

test("a composition's last characters count even without an input event, and half an emoji is replaced", (t) => {
  const { field, text } = open("a😀");
  fire(field, "compositionstart");
  field.value = "a😀ni";
  fire(field, "compositionend");
  edit(field, 1, 3, "🈀");
  edit(field, 0, 0, "\ud83d");
  t.deepEqual([String(text), field.value], ["\ufffda🈀ni", "\ufffda🈀ni"]);
});

test("a field shows the text after a rejected edit and after a listener's correction", (t) => {
  const { field, text, binding } = open("abc", "textarea", { elementsMax: 8 });
  fire(field, "compositionstart");
  try {
    edit(field, 0, 0, "far too long");
  } catch {
    // A browser reports the error of a listener instead.
  }
  t.is(field.value, "abc");
  text.onChange(() => String(text).endsWith("(") && text.insert(text.length, ")"));
  edit(field, 3, 3, "(");
  edit(field, 4, 4, "x");
  t.deepEqual([field.value, String(text)], ["abc(x)", "abc(x)"]);
  binding.destroy();
  const number = Object.assign(document.createElement("input"), { type: "number" });
  t.throws(() => new FieldBinding(number, text, {}), { message: /inputMode/ });
});

test.serial("a pause, a jump and another change of the page each begin a new undo step", (t) => {
  let now = 0;
  performance.now = () => now;
  t.teardown(() => delete performance.now);
  const { field, text, handle } = open("");
  const type = (ms, letter, at = field.value.length) => {
    now += ms;
    edit(field, at, at, letter);
  };
  type(0, "a");
  type(499, "b");
  type(500, "c");
  type(0, "d", 0);
  type(0, "e", 1);
  text.insert(text.length, "!");
  type(0, "f", 2);
  fire(field, "compositionstart");
  type(5_000, "g", 3);
  fire(field, "compositionend");
  const seen = [];
  while (handle.undo()) seen.push(field.value);
  t.deepEqual(seen, ["deabc!", "deabc", "abc", "ab", ""]);
});

test("undo follows the keys and the menu of each platform, but not in a read-only or composing field", (t) => {
  const key = (init) => new window.KeyboardEvent("keydown", { key: "z", cancelable: true, ...init });
  const menu = (inputType) => new window.InputEvent("beforeinput", { inputType, cancelable: true });
  for (const [event, wanted, prepare] of [
    [key({ metaKey: true }), ""],
    [key({ key: "Z", ctrlKey: true, shiftKey: true }), "ba"],
    [menu("historyUndo"), ""],
    [menu("historyRedo"), "ba"],
    [key({}), "a"],
    [key({ ctrlKey: true, altKey: true }), "a"],
    [key({ key: "y", metaKey: true }), "a"],
    [key({ ctrlKey: true }), "a", (field) => Object.assign(field, { readOnly: true })],
    [key({ ctrlKey: true }), "a", (field) => fire(field, "compositionstart")],
  ]) {
    const { field, text, handle } = open("");
    for (const letter of "ab") text.insert(0, letter);
    handle.undo();
    prepare?.(field);
    field.dispatchEvent(event);
    t.deepEqual([String(text), event.defaultPrevented], [wanted, wanted !== "a"]);
  }
});

test("undo in a field leaves closed fields and flags to the document's undo", (t) => {
  const content = createDocument(board, { replica: "a" });
  const handle = new Handle("a", content, () => {});
  const { what, done } = content.root.items.at("a");
  const [shown, closed] = [content.root.title, what].map((view) => {
    const field = document.createElement("textarea");
    const binding = new FieldBinding(field, handle.textOf(view), handle);
    edit(field, 0, 0, "a");
    return { field, binding };
  });
  closed.binding.destroy();
  handle.steps.begin({});
  for (const turn of ["enable", "disable", "enable"]) done[turn]();
  handle.steps.end();
  for (const _ of [1, 2])
    shown.field.dispatchEvent(new window.KeyboardEvent("keydown", { key: "z", ctrlKey: true }));
  t.deepEqual([shown.field.value, String(what), done.value], ["", "a", true]);
  for (const _ of [1, 2]) handle.undo();
  t.deepEqual([String(what), done.value], ["", false]);
});

test("a field is read-only while its user may not write, and keeps the program's setting", async (t) => {
  for (const readOnly of [false, true]) {
    const { field, text } = open("one");
    const report = async (mayWrite: boolean) => writeAccessOf(text).report(t, mayWrite);
    field.readOnly = readOnly;
    await report(false);
    t.deepEqual([field.readOnly, fire(field, "beforeinput")], [true, false]);
    await report(true);
    t.is(field.readOnly, readOnly);
  }
});
