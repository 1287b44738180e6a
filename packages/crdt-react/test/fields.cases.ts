// biome-ignore-all lint/correctness/noComponentHookFactories: each test defines its components once.
import "./dom.ts";
import { createText } from "@coterie/crdt";
import test, { type ExecutionContext } from "ava";
import { createElement as h } from "react";
import { type SharedDocument, type SharedText, useDocument, useText } from "../src/index.ts";
import { app, board, page, serve, until } from "./pages.ts";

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
async function open(t: ExecutionContext, initial: string, tag = "textarea") {
  const served = await serve(t);
  served.cut();
  const { element, render } = page(t);
  let shared!: SharedText;
  const Field = () => {
    shared = useDocument("a");
    return h(tag, { ref: useText(shared) });
  };
  render(app({ url: served.url }, h("form", null, h(Field))));
  const [text, other] = [shared.content, createText({ replica: "other" })];
  const meet = () => {
    text.apply(other.updateSince(text.version()));
    other.apply(text.updateSince(other.version()));
  };
  other.insert(0, initial);
  meet();
  return { field: element.querySelector(tag) as HTMLTextAreaElement, text, other, meet, render };
}

test("the selection stays on its characters under remote edits", async (t) => {
  const { field, other, meet } = await open(t, "one two three");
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

test("an edit among repeated characters is written at the caret, and emojis stay whole", async (t) => {
  const { field, text, other, meet } = await open(t, "aaa😀");
  edit(field, 1, 1, "a");
  other.insert(2, "-");
  edit(field, 4, 6, "😁");
  meet();
  t.deepEqual([field.value, text.toString()], ["aaa-a😁", "aaa-a😁"]);
});

test("remote edits wait for the end of a composition, and are not overwritten by it", async (t) => {
  const { field, text, other, meet } = await open(t, "ab cd");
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

test("line ends that a field cannot show stay in the text", async (t) => {
  const { field, text } = await open(t, "a\r\nb\nc", "input");
  t.is(field.value, "abc");
  edit(field, 2, 3, "C!");
  edit(field, 0, 0, ">");
  t.is(text.toString(), ">a\r\nb\nC!");
});

test("resetting the form does not delete the text", async (t) => {
  const { field, text } = await open(t, "kept");
  field.form!.reset();
  await until(() => field.value === "kept");
  field.value = "";
  fire(field, "beforeinput");
  edit(field, 4, 4, "!");
  t.is(text.toString(), "kept!");
});

test("the undo keys revert continuous typing, but not other users' edits", async (t) => {
  const { field, other, meet } = await open(t, "ab");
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
  const { field, text, render } = await open(t, "a");
  render(null);
  text.insert(0, "b");
  t.is(field.value, "a");
  edit(field, 0, 1, "c");
  t.is(text.toString(), "ba");
});

test("a field follows the text that its selector returns", async (t) => {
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
