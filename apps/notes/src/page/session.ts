import { ApiError, type ListEntry, type Session } from "../api.ts";

const sessionItem = "notes session";
const listsItem = "notes lists";
const unsentPrefix = "notes unsent ";
const answerMs = 10_000;

/** Browsers can forbid local storage. Guests do not need it. */
function read<T>(item: string): T | undefined {
  try {
    return JSON.parse(localStorage.getItem(item) ?? "null") ?? undefined;
  } catch {
    return undefined;
  }
}

/** Undefined for a guest. The page reloads when the session changes. */
export const session: Session | undefined = read(sessionItem);

/** False in the moment between a sign-out and the reload, in which nothing may be stored. */
const isCurrent = (): boolean => session !== undefined && read<Session>(sessionItem)?.key === session.key;

addEventListener("storage", () => {
  if (read<Session>(sessionItem)?.key !== session?.key) location.reload();
});

/** Calls the server. Rejects with a message for the user. */
export async function call<T>(action: string, fields: Readonly<Record<string, unknown>> = {}): Promise<T> {
  const response = await fetch(`/api/${action}`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ ...fields, key: session?.key }),
    signal: AbortSignal.timeout(answerMs),
  }).catch(() => undefined);
  const body = await response?.json().catch(() => undefined);
  if (response === undefined || body === undefined)
    throw new Error("The server cannot be reached. Try again when you are online.");
  if (!response.ok) throw new ApiError(response.status, body.message);
  return body;
}

export function startSession(started: Session): void {
  localStorage.setItem(sessionItem, JSON.stringify(started));
  location.reload();
}

/** Removes the session and all that this file has stored for it. */
export function clearSession(): void {
  for (const item of Object.keys(localStorage)) if (item.startsWith("notes ")) localStorage.removeItem(item);
}

// A tab learns of a sign-out in another tab only after a moment, in which it may store something again.
try {
  if (session === undefined) clearSession();
} catch {
  // The browser forbids local storage, so nothing is stored.
}

/** The account's private lists as last seen, so that they can be found offline. */
export const knownLists = (): readonly ListEntry[] => read(listsItem) ?? [];

function setKnownLists(lists: readonly ListEntry[]): void {
  if (isCurrent()) localStorage.setItem(listsItem, JSON.stringify(lists));
}

/** Without an entry, removes the list. */
export function setKnownList(name: string, entry?: ListEntry): void {
  const others = knownLists().filter((known) => known.name !== name);
  setKnownLists(entry === undefined ? others : [...others, entry]);
}

export async function refreshLists(): Promise<void> {
  const lists = await call<ListEntry[]>("lists");
  // The server does not know lists that were created offline.
  const isNew = ({ name }: ListEntry): boolean =>
    unsentLists().includes(name) && !lists.some((list) => list.name === name);
  setKnownLists([...lists, ...knownLists().filter(isNew)]);
}

/** The names of the lists with changes that the server has not stored, from all tabs and earlier visits. */
export const unsentLists = (): readonly string[] =>
  Object.keys(localStorage)
    .filter((item) => item.startsWith(unsentPrefix))
    .map((item) => item.slice(unsentPrefix.length));

export function setUnsent(name: string, isUnsent: boolean): void {
  if (!isCurrent()) return;
  if (isUnsent) localStorage.setItem(unsentPrefix + name, "true");
  else localStorage.removeItem(unsentPrefix + name);
}
