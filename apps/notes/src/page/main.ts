import type { EditorView } from "@codemirror/view";
import { createDocument } from "@coterie/crdt";
import { connectDocuments } from "@coterie/crdt-sync/client";
import { html, render, type TemplateResult } from "lit-html";
import { repeat } from "lit-html/directives/repeat.js";
import { type Item, list } from "../list.ts";
import { closeOthers, editorOf } from "./editors.ts";
import { me, people, placesIn } from "./people.ts";
import { SavedState } from "./saved.ts";

/** Each list has its own address: /?list=shopping */
const name = new URLSearchParams(location.search).get("list") ?? "to do";
const replica = crypto.randomUUID().slice(0, 8);
const document_ = createDocument(list, { replica });
const room = connectDocuments("/", { keep: "coterie-notes" }).open(name, document_);
const undo = document_.trackUndo();
const saved = new SavedState(() => room.status, draw);
const newList = `?list=${crypto.randomUUID().slice(0, 8)}`;
/** Items whose notes are shown. */
const open = new Set<string>();

const idOf = (item: Item): string => item.text.path.join("/");

const editorOfItem = (item: Item): EditorView =>
  editorOf(document_, item.text, placesIn(room.others, idOf(item)), "What is to be done", (lines) =>
    addAfter(idOf(item), lines),
  );

/** Adds items with these texts after the item with this id, or at the end, and moves the cursor to the last one. */
function addAfter(id: string | undefined, lines: readonly string[]): void {
  const added = document_.transact(({ items }) => {
    const index = [...items].findIndex((item) => idOf(item) === id);
    return lines.map((line, i) => {
      const item = index < 0 ? items.push() : items.insert(index + 1 + i);
      if (line !== "") item.text.insert(0, line);
      return item;
    });
  });
  requestAnimationFrame(() => editorOfItem(added.at(-1)!).focus());
}

function toggle(item: Item): void {
  if (item.done.value) item.done.disable();
  else item.done.enable();
}

/** Removes an item, and moves the cursor to the end of the item before it, so that the focus is not lost. */
function remove(index: number): void {
  const { items } = document_.root;
  items.remove(index);
  requestAnimationFrame(() => {
    const near = items.at(Math.max(0, index - 1));
    if (near === undefined) return document.querySelector<HTMLElement>(".add")!.focus();
    const editor = editorOfItem(near);
    editor.dispatch({ selection: { anchor: editor.state.doc.length } });
    editor.focus();
  });
}

function itemOf(item: Item, index: number): TemplateResult {
  const id = idOf(item);
  const isOpen = open.has(id);
  const flip = (): void => {
    if (!open.delete(id)) open.add(id);
    draw();
  };
  const label = item.text.toString() || "this";
  // Captures the key before the editor, which would first delete the last letter.
  const onKey = {
    capture: true,
    handleEvent(event: KeyboardEvent): void {
      const isEmpty = item.text.length + item.notes.length === 0;
      if (event.key !== "Backspace" || event.repeat || !isEmpty || !editorOfItem(item).hasFocus) return;
      event.preventDefault();
      remove(index);
    },
  };
  return html`<li class=${item.done.value ? "item done" : "item"} @keydown=${onKey}>
    <input type="checkbox" .checked=${item.done.value} @change=${() => toggle(item)} aria-label="${label}: done" />
    ${editorOfItem(item).dom}
    <button @click=${flip} aria-expanded=${isOpen} aria-label="Notes on ${label}">
      ${item.notes.length > 0 ? "notes" : "+ notes"}
    </button>
    <button @click=${() => remove(index)} aria-label="Remove ${label}">×</button>
    ${isOpen ? html`<div class="notes">${editorOf(document_, item.notes, placesIn(room.others, `${id} notes`), `Notes on ${label}`).dom}</div>` : ""}
  </li>`;
}

function draw(): void {
  const items = [...document_.root.items];
  closeOthers([document_.root.title, ...items.flatMap(({ text, notes }) => [text, notes])]);
  const left = items.filter(({ done, text }) => !done.value && text.toString().trim() !== "").length;
  render(
    html`<header>
        <h1>A shared to-do list</h1>
        ${editorOf(document_, document_.root.title, placesIn(room.others, "title"), "The list's name", () => {}).dom}
        <p role="status">
          <span class=${saved.words === "saved" ? "good" : "waiting"}>${saved.words}</span> · ${left} left
        </p>
        <ul class="people" aria-label="Who is here">
          ${[me, ...people(room.others)].map(({ name, color }) => html`<li style="--writer: ${color}">${name}</li>`)}
        </ul>
      </header>
      <ol>
        ${repeat(items, idOf, itemOf)}
      </ol>
      <footer>
        <button class="add" @click=${() => addAfter(undefined, [""])}>Add something</button>
        <button ?disabled=${!undo.canUndo} @click=${() => undo.undo()}>Undo</button>
        <button ?disabled=${!undo.canRedo} @click=${() => undo.redo()}>Redo</button>
        <a href=${newList}>New list</a>
      </footer>`,
    document.querySelector("main")!,
  );
}

document_.onChange(() => queueMicrotask(() => saved.update()));
room.onStatus(() => saved.update());
room.others.onChange(draw);
room.others.set(me);
addEventListener("beforeunload", (event) => {
  if (!room.status.isStored && !room.status.isKept) event.preventDefault();
});
// Browsers allow service workers only on HTTPS and loopback. Without one, the page needs the server to open.
navigator.serviceWorker?.register("/service-worker.js").catch(() => {});
draw();
