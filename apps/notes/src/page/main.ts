import type { EditorView } from "@codemirror/view";
import { html, render, type TemplateResult } from "lit-html";
import { repeat } from "lit-html/directives/repeat.js";
import { styleMap } from "lit-html/directives/style-map.js";
import { newPrivateName } from "../api.ts";
import type { Item } from "../list.ts";
import { addressOf, content, mayWrite, name, refusal, room } from "./current.ts";
import { closeOthers, editorOf, setReadOnly } from "./editors.ts";
import { accessOf, listActions, navigation, noticeOf, onSessionEnded } from "./frame.ts";
import { me, people, placesIn } from "./people.ts";
import { SavedState } from "./saved.ts";
import { session, unsentLists } from "./session.ts";

const undo = content.trackUndo();
const saved = new SavedState(() => room.status, draw);
const newList = addressOf(session ? newPrivateName(session.user) : crypto.randomUUID().slice(0, 8));
/** Items whose notes are shown. */
const open = new Set<string>();

const idOf = (item: Item): string => item.text.path.join("/");

const editorOfItem = (item: Item): EditorView =>
  editorOf(content, item.text, placesIn(room.others, idOf(item)), "What is to be done", (lines) =>
    addAfter(idOf(item), lines),
  );

/** Adds items with these texts after the item with this id, or at the end, and moves the cursor to the last one. */
function addAfter(id: string | undefined, lines: readonly string[]): void {
  const added = content.transact(({ items }) => {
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
  const { items } = content.root;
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
      if (mayWrite()) remove(index);
    },
  };
  return html`<li class=${item.done.value ? "item done" : "item"} @keydown=${onKey}>
    <input type="checkbox" .checked=${item.done.value} ?disabled=${!mayWrite()} @change=${() => toggle(item)} aria-label="${label}: done" />
    ${editorOfItem(item).dom}
    <button ?hidden=${!mayWrite() && item.notes.length === 0} @click=${flip} aria-expanded=${isOpen} aria-label="Notes on ${label}">
      ${item.notes.length > 0 ? "notes" : "+ notes"}
    </button>
    <button ?hidden=${!mayWrite()} @click=${() => remove(index)} aria-label="Remove ${label}">×</button>
    ${isOpen ? html`<div class="notes">${editorOf(content, item.notes, placesIn(room.others, `${id} notes`), `Notes on ${label}`).dom}</div>` : ""}
  </li>`;
}

function listOf(items: readonly Item[]): TemplateResult {
  const left = items.filter(({ done, text }) => !done.value && text.toString().trim() !== "").length;
  return html`<header>
      ${editorOf(content, content.root.title, placesIn(room.others, "title"), "The list's name", () => {}).dom}
      <p role="status">
        <span class=${saved.words === "saved" ? "good" : "waiting"}>${saved.words}</span> · ${left} left · ${accessOf()}
      </p>
      <ul class="people" aria-label="Who is here">
        ${[me, ...people(room.others)].map(({ name, color }) => html`<li style=${styleMap({ backgroundColor: color })}>${name}</li>`)}
      </ul>
    </header>
    <ol>
      ${repeat(items, idOf, itemOf)}
    </ol>`;
}

function draw(): void {
  const items = [...content.root.items];
  closeOthers([content.root.title, ...items.flatMap(({ text, notes }) => [text, notes])]);
  setReadOnly(!mayWrite());
  // A list with unsent changes stays visible without access, so that the user can copy the changes.
  const hasUnsent = session !== undefined && unsentLists().includes(name);
  const isShown = refusal() !== "deleted" && (refusal() !== "forbidden" || hasUnsent);
  render(
    html`${navigation()} ${noticeOf(hasUnsent)} ${isShown ? listOf(items) : ""}
      <footer>
        <div class="row" ?hidden=${!mayWrite()}>
          <button class="add primary" @click=${() => addAfter(undefined, [""])}>Add something</button>
          <button ?disabled=${!undo.canUndo} @click=${() => undo.undo()}>Undo</button>
          <button ?disabled=${!undo.canRedo} @click=${() => undo.redo()}>Redo</button>
        </div>
        <div class="row">${listActions()} <a href=${newList}>New list</a></div>
      </footer>`,
    document.querySelector("main")!,
  );
}

content.onChange(() => queueMicrotask(() => saved.update()));
room.onStatus(() => saved.update());
onSessionEnded(draw);
room.others.onChange(draw);
room.others.set(me);
// Browsers allow service workers only on HTTPS and loopback. Without one, the page needs the server to open.
navigator.serviceWorker?.register("/service-worker.js").catch(() => {});
draw();
