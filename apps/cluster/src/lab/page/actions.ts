import { html, type TemplateResult } from "lit-html";
import { nodeHeader } from "./keys/node-header.ts";

let trouble = "";
const listeners: (() => void)[] = [];

/** The error of the last action; empty when it succeeded. */
export function troubleNow(): string {
  return trouble;
}

/** Adds a listener that is called when the page must be drawn again. */
export function onActed(listener: () => void): void {
  listeners.push(listener);
}

/** Draws the page again. */
export function changed(): void {
  for (const listener of listeners) listener();
}

/** Shows an error. */
export function fail(words: string): void {
  trouble = words;
  changed();
}

/** Runs an action, and shows its error if it fails. */
export async function attempt(action: () => Promise<void>): Promise<void> {
  trouble = "";
  try {
    await action();
  } catch (error) {
    trouble = (error as Error).message;
  }
  changed();
}

/** Names the node that has answered a forwarded request. Empty for other responses. */
export function answeredBy({ headers }: Response): string {
  return headers.has(nodeHeader) ? ` Answered by ${headers.get(nodeHeader)}.` : "";
}

/** Sends a request. Throws the server's error message. */
export async function ask(url: string, init: RequestInit = {}): Promise<Response> {
  const answer = await fetch(url, init).catch((cause: unknown) => {
    const isChange = init.method !== undefined;
    const doubt = isChange ? " The change may have happened or not." : "";
    throw new Error(`The server does not answer.${doubt}`, { cause });
  });
  if (answer.ok) return answer;
  const body = (await answer.json().catch(() => undefined)) as { error?: { message?: string } } | undefined;
  const message = body?.error?.message ?? `The server returned the status ${answer.status}.`;
  throw new Error(`${message}${answeredBy(answer)}`);
}

/** Injects or removes a fault. `what` is the end of the route's path, such as `kill/n1`. */
export function act(what: string): Promise<void> {
  return attempt(async () => {
    await ask(`lab/${what}`, { method: "POST" });
  });
}

/** The last guarded click. */
let last = { at: Number.NEGATIVE_INFINITY, x: 0, y: 0 };
const doubleClickMs = 500;

/**
 * Whether a click is the second one of a double click. After the first click, the button may have another meaning, or another
 * button may be in its place.
 */
function isStray({ clientX: x, clientY: y, timeStamp: at, detail }: MouseEvent): boolean {
  const isSamePlace = Math.hypot(x - last.x, y - last.y) < 5;
  const isStrayNow = detail > 1 || (detail === 1 && isSamePlace && at - last.at < doubleClickMs);
  last = { at, x, y };
  return isStrayNow;
}

/** Returns a listener for clicks that ignores the second click of a double click. */
export function singleClick(action: () => unknown): (event: MouseEvent) => void {
  return (event) => {
    if (!isStray(event)) void action();
  };
}

/**
 * A button for a fault. Without `what`, the button has no effect, but keeps its place and the focus. With `question`, the user
 * must confirm the action.
 */
export function button(
  words: string,
  what: string | undefined,
  label: string = words,
  question?: string,
): TemplateResult {
  const onClick = singleClick(() => {
    if (what !== undefined && (question === undefined || confirm(question))) void act(what);
  });
  return html`<button type="button" aria-label=${label} aria-disabled=${what === undefined} @click=${onClick}>${words}</button>`;
}

/** Returns the head of a table. An empty name makes a column without a heading. */
export function headings(...names: readonly string[]): TemplateResult {
  return html`<thead><tr>${names.map((name) => (name === "" ? html`<td></td>` : html`<th scope="col">${name}</th>`))}</tr></thead>`;
}
