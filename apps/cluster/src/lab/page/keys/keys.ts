import { html, nothing, type TemplateResult } from "lit-html";
import type { KeysView, KeyView } from "../../view/view.ts";
import { ask, changed, headings } from "../actions.ts";
import { count } from "../words.ts";
import { allWatched, leave, type Watched, watch } from "./watched.ts";

const shown = 12;
const freshMs = 1_500;

/** The result of the last action. */
let outcome: TemplateResult | string = "";

function path(key: string): string {
  if (key === "." || key === "..")
    throw new Error(`${key} cannot be a key: browsers resolve it as a relative path.`);
  return `kv/${encodeURIComponent(key)}`;
}

async function look(key: string): Promise<void> {
  const answer = await ask(`entry?key=${encodeURIComponent(key)}`);
  const { entry } = (await answer.json()) as { entry: KeyView | null };
  outcome = entry
    ? html`<b>${entry.key}</b> is <q>${contentOf(entry)}</q>, at revision ${entry.revision}`
    : html`The key <b>${key}</b> does not exist.`;
}

async function write(key: string, value: string): Promise<void> {
  const headers = { "content-type": "text/plain; charset=utf-8" };
  const answer = await ask(path(key), { method: "PUT", body: value, headers });
  const { revision } = (await answer.json()) as { revision: number };
  outcome = html`<b>${key}</b> is written, at revision ${revision}, and is on the disks of a majority.`;
}

async function remove(key: string): Promise<void> {
  await ask(path(key), { method: "DELETE" });
  outcome = html`<b>${key}</b> is removed.`;
}

const actions: Readonly<Record<string, (key: string, value: string) => void | Promise<void>>> = {
  write,
  look,
  watch(key) {
    watch(key);
    outcome = "";
  },
};

/** Runs an action. Its result or its error replaces that of the action before, next to the form. */
async function run(action: () => void | Promise<void>): Promise<void> {
  outcome = html`<span class="quiet">Waiting for the cluster…</span>`;
  changed();
  try {
    await action();
  } catch (error) {
    outcome = html`<span class="trouble">${(error as Error).message}</span>`;
  }
  changed();
}

function onSubmit(event: SubmitEvent): void {
  event.preventDefault();
  const form = new FormData(event.target as HTMLFormElement);
  const [key, value] = ["key", "value"].map((name) => String(form.get(name)));
  const wanted = (event.submitter as HTMLButtonElement | null)?.value ?? "write";
  void run(() => actions[wanted]!(key!, value!));
}

function contentOf({ text, bytes }: KeyView): string {
  return text ?? count(bytes, "byte");
}

/** The last shown revision of each key, and when it appeared. The page highlights keys that have changed recently. */
const seen = new Map<string, { readonly revision: number; readonly at: number }>();

function isFresh({ key, revision }: KeyView): boolean {
  const before = seen.get(key);
  if (before?.revision === revision) return performance.now() - before.at < freshMs;
  seen.set(key, { revision, at: before ? performance.now() : Number.NEGATIVE_INFINITY });
  return before !== undefined;
}

function row({ key, entry }: Watched, isWatched: boolean): TemplateResult {
  const onRemove = (): Promise<void> => run(() => remove(key));
  const onLeave = (): void => {
    leave(key);
    changed();
  };
  return html`<tr class=${entry && isFresh(entry) ? "fresh" : ""}>
    <th scope="row" title=${key}><span>${key}</span></th>
    <td class="value">${entry ? contentOf(entry) : html`<span class="quiet">${entry === null ? "does not exist" : "no answer yet"}</span>`}</td>
    <td class="number quiet">${entry?.revision.toLocaleString("en")}</td>
    <td class="buttons">
      ${isWatched ? html`<button type="button" aria-label="Stop watching ${key}" @click=${onLeave}>Watching</button>` : nothing}
      <button type="button" aria-label="Delete ${key}" ?disabled=${!entry} @click=${onRemove}>Delete</button>
    </td>
  </tr>`;
}

/** A form to look up, write, delete and watch keys, and a list of the watched and the latest keys. */
export function keys({ latest }: KeysView): TemplateResult {
  const watched = allWatched();
  const others = latest.filter(({ key }) => !watched.some((one) => one.key === key)).slice(0, shown);
  for (const key of seen.keys())
    if (![...watched, ...others].some((one) => one.key === key)) seen.delete(key);
  return html`<form class="entry" @submit=${onSubmit}>
      <label>key <input name="key" required maxlength="1024" autocomplete="off" spellcheck="false" /></label>
      <label class="value">value <input name="value" autocomplete="off" spellcheck="false" /></label>
      <button name="do" value="write">Write</button>
      <button name="do" value="look">Look up</button>
      <button name="do" value="watch">Watch</button>
    </form>
    <p class="outcome" role="status">${outcome}</p>
    ${
      watched.length + others.length === 0
        ? nothing
        : html`<table class="keys">
            ${headings("key", "value", "revision", "")}
            <tbody>
              ${watched.map((one) => row(one, true))}
              ${others.map((entry) => row({ key: entry.key, entry }, false))}
            </tbody>
          </table>`
    }`;
}
