import { html, nothing, type TemplateResult } from "lit-html";
import type { KeyView, View } from "../../view/view.ts";
import { answeredBy, ask, changed, headings, singleClick } from "../actions.ts";
import { count } from "../words.ts";
import { nodeHeader } from "./node-header.ts";
import { allWatched, leave, type Watched, watch } from "./watched.ts";

const shown = 12;
const freshMs = 1_500;

/** The result of the last action. */
let outcome: TemplateResult | string = "";
/** The node that the form asks; empty for any node. */
let through = "";

const chosenNode = (): Record<string, string> => (through === "" ? {} : { [nodeHeader]: through });

function path(key: string): string {
  if (key === "." || key === "..")
    throw new Error(`${key} cannot be a key: browsers resolve it as a relative path.`);
  return `kv/${encodeURIComponent(key)}`;
}

async function look(key: string): Promise<void> {
  const answer = await ask(`entry?key=${encodeURIComponent(key)}`, { headers: chosenNode() });
  const { entry } = (await answer.json()) as { entry: KeyView | null };
  outcome = entry
    ? html`<b>${entry.key}</b> is <q>${contentOf(entry)}</q>, at revision ${entry.revision}.${answeredBy(answer)}`
    : html`The key <b>${key}</b> does not exist.${answeredBy(answer)}`;
}

async function write(key: string, value: string): Promise<void> {
  const headers = { "content-type": "text/plain; charset=utf-8", ...chosenNode() };
  const answer = await ask(path(key), { method: "PUT", body: value, headers });
  const { revision } = (await answer.json()) as { revision: number };
  outcome = html`<b>${key}</b> is written, at revision ${revision}, and is on the disks of a majority.${answeredBy(answer)}`;
}

async function remove(key: string): Promise<void> {
  const answer = await ask(path(key), { method: "DELETE", headers: chosenNode() });
  outcome = html`<b>${key}</b> is removed.${answeredBy(answer)}`;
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
  const onRemove = singleClick(() => run(() => remove(key)));
  const onLeave = singleClick(() => {
    leave(key);
    changed();
  });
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

function nodeChoice(ids: readonly string[]): TemplateResult {
  if (!ids.includes(through)) through = "";
  const choose = ({ target }: Event): void => {
    through = (target as HTMLSelectElement).value;
    changed();
  };
  return html`<label class="node-choice">through
    <select @change=${choose}>
      ${["", ...ids].map((id) => html`<option value=${id} .selected=${id === through}>${id || "any node"}</option>`)}
    </select></label>`;
}

/** A form to look up, write, delete and watch keys, and a list of the watched and the latest keys. */
export function keys({ keys: { latest }, lab }: View): TemplateResult {
  const watched = allWatched();
  const others = latest.filter(({ key }) => !watched.some((one) => one.key === key)).slice(0, shown);
  for (const key of seen.keys())
    if (![...watched, ...others].some((one) => one.key === key)) seen.delete(key);
  return html`<form class="entry" @submit=${onSubmit}>
      <label>key <input name="key" required maxlength="1024" autocomplete="off" spellcheck="false" /></label>
      <label class="value">value <input name="value" autocomplete="off" spellcheck="false" /></label>
      ${lab ? nodeChoice(Object.keys(lab.processes)) : nothing}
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
