// The dialog that saves, compares and restores versions.
import type { ValueOf } from "@coterie/crdt";
import { type AuthoredText, type Difference, historyOf, type SavedVersion } from "@coterie/crdt-sync/history";
import { html, type TemplateResult } from "lit-html";
import { repeat } from "lit-html/directives/repeat.js";
import type { list } from "../list.ts";
import { mayWrite, room } from "./current.ts";
import { Dialog, submitted } from "./dialog.ts";

type Value = ValueOf<typeof list>;

const history = historyOf<Value>(room);
const timeFormat = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });

const namesOf = (users: readonly (string | undefined)[]): string =>
  [...new Set(users.map((user) => user || "a guest"))].join(", ");

/** One line of the comparison. `authors` are those of the current texts. */
function lineOf(difference: Difference, authors: readonly AuthoredText[]): TemplateResult {
  const [field, index, part] = difference.path;
  const piecesAt = (...path: unknown[]) =>
    authors.filter((text) => path.every((step, i) => text.path[i] === step)).flatMap(({ pieces }) => pieces);
  const line = (what: string, text: unknown, writers: readonly { user?: string | undefined }[] = []) =>
    html`<li>
      <small>${what}${writers.length > 0 ? `, written by ${namesOf(writers.map(({ user }) => user))}` : ""}</small>
      <div>${text}</div>
    </li>`;
  const textOf = (item: unknown): string => {
    const { text, notes } = item as Value["items"][number];
    return notes === "" ? text : `${text}\n${notes}`;
  };
  switch (difference.kind) {
    case "added":
      return line("New item", html`<ins>${textOf(difference.after)}</ins>`, piecesAt(field, index));
    case "removed":
      return line("Removed item", html`<del>${textOf(difference.before)}</del>`);
    case "changed":
      return line(
        difference.after ? "Done" : "No longer done",
        piecesAt(field, index, "text").map(({ text }) => text),
      );
    case "text":
      return line(
        field === "title" ? "Name" : part === "notes" ? "Notes" : "Item",
        difference.pieces.map(({ change, text }) =>
          change === "added"
            ? html`<ins>${text}</ins>`
            : change === "removed"
              ? html`<del>${text}</del>`
              : text,
        ),
        difference.pieces.filter(({ change }) => change === "added"),
      );
  }
}

export function showVersions(): void {
  let versions: readonly SavedVersion[] | undefined;
  let compared: { readonly id: string; readonly lines: readonly TemplateResult[] } | undefined;
  const load = async (): Promise<void> => {
    versions = (await history.list()).toReversed();
  };
  /** Offline, a request would wait for the connection, and could restore a version much later. */
  const run = (action: () => Promise<unknown>): void =>
    dialog.run(async () => {
      if (!room.status.isConnected)
        throw new Error("Versions are on the server. Try again when you are online.");
      await action();
    });
  const save = (event: SubmitEvent): void => {
    const { name } = submitted(event);
    const form = event.target as HTMLFormElement;
    run(async () => {
      await history.save(name!);
      form.reset();
      await load();
    });
  };
  const compare = async (id: string): Promise<void> => {
    if (compared?.id === id) compared = undefined;
    else {
      const [differences, authors] = await Promise.all([history.diff(id), history.authors()]);
      compared = { id, lines: differences.map((difference) => lineOf(difference, authors)) };
    }
  };
  const comparison = (id: string, lines: readonly TemplateResult[]): TemplateResult =>
    lines.length === 0
      ? html`<p>The list has not changed since this version.</p>`
      : html`<p>Changes since this version:</p>
          <ul class="changes">${lines}</ul>
          <button ?hidden=${!mayWrite()} @click=${() => run(() => history.restore(id).then(dialog.close))}>
            Restore this version
          </button>`;
  const versionOf = ({ id, name, timeMs, users }: SavedVersion): TemplateResult =>
    html`<li class="version">
      <button aria-expanded=${compared?.id === id} @click=${() => run(() => compare(id))}>
        <span>${name ?? "Automatic version"}</span>
        <small>${timeFormat.format(timeMs)}${users.length > 0 ? ` · ${namesOf(users)}` : ""}</small>
      </button>
      ${compared?.id === id ? comparison(id, compared.lines) : ""}
    </li>`;
  const dialog: Dialog = new Dialog(
    "Versions",
    () => html`<form class="row" ?hidden=${!mayWrite()} @submit=${save}>
        <label class="wide">Name for the current state <input name="name" required maxlength="60" autocomplete="off" /></label>
        <button class="primary">Save</button>
      </form>
      <ul>${repeat(versions ?? [], ({ id }) => id, versionOf)}</ul>
      ${versions?.length === 0 ? html`<p>There are no versions yet.</p>` : ""}`,
  );
  run(load);
}
