import { changedSince } from "./history.ts";
import { limits } from "./limits.ts";
import { isWithin, withFolders } from "./path.ts";
import { listsFolder } from "./rights.ts";
import type { CopyState, KeptChange, State } from "./state.ts";

/** Called when a writer waits until a session has updated its cached copy. */
export type Awaited = (session: number) => void;

/** Adds a cached folder. From now on, writers to the folder wait until this session has seen their changes. */
export function cache(
  state: State,
  session: number,
  { request, folder }: { readonly request: number; readonly folder: string },
): { readonly done: true } | { readonly refused: "full" } {
  const copy = state.copies.get(session) ?? { seen: state.revision, folders: new Map<number, string>() };
  if (!copy.folders.has(request) && copy.folders.size >= limits.cachesMax) return { refused: "full" };
  copy.folders.set(request, folder);
  state.copies.set(session, copy);
  return { done: true };
}

/** Marks the copy as belonging to a client, which may lose the right to read it. */
export function guardCopy(state: State, session: number): void {
  const copy = state.copies.get(session);
  if (copy !== undefined) copy.isClients = true;
}

/** Records that a session's copy includes every change up to `seen`. Removes folders that the session no longer caches. */
export function see(
  state: State,
  session: number,
  seen: number,
  isWanted: (request: number) => boolean,
): void {
  const copy = state.copies.get(session);
  if (copy === undefined) return;
  for (const request of [...copy.folders.keys()]) if (!isWanted(request)) copy.folders.delete(request);
  if (copy.folders.size === 0) forget(state, session);
  else if (seen > copy.seen) {
    copy.seen = seen;
    state.settled++;
  }
}

/** Removes a session's caches, so that writers no longer wait for the session. */
export function forget(state: State, session: number): void {
  if (state.copies.delete(session)) state.settled++;
}

/** Notifies the sessions whose cached files have changed after a revision. Returns whether there are such sessions. */
export function awaitCopies(state: State, after: number, awaited: Awaited): boolean {
  if (state.copies.size === 0 || state.revision === after) return false;
  const touched = touchedBy(changedSince(state, after));
  let isAwaited = false;
  for (const [session, copy] of state.copies)
    if (isTouched(copy, touched)) {
      isAwaited = true;
      awaited(session);
    }
  return isAwaited;
}

/** Whether a session's copy may lack changes after a revision. Also true if these changes are no longer kept. */
export function isOutdated(state: State, session: number, after: number): boolean {
  const copy = state.copies.get(session);
  if (copy === undefined || after >= state.revision) return false;
  return after < state.forgotten || isTouched(copy, touchedBy(changedSince(state, after)));
}

/** The paths whose cached copies may be out of date. A change of access rights may affect any path. */
function touchedBy(changes: readonly KeptChange[]): ReadonlySet<string> {
  const paths = changes.map(({ path }) => path);
  const isOfRights = changes.some(({ type, path }) => type === "rights" || isWithin(listsFolder, path));
  return withFolders(isOfRights ? [...paths, listsFolder] : paths);
}

function isTouched({ folders, isClients }: CopyState, touched: ReadonlySet<string>): boolean {
  if (isClients && touched.has(listsFolder)) return true;
  for (const folder of folders.values()) if (touched.has(folder)) return true;
  return false;
}

/** Whether all copies of `paths` include a revision. For changes of rights, `paths` must include `listsFolder`. */
export function isSettled(state: State, paths: readonly string[], revision: number): boolean {
  if (state.revision < revision) return false;
  const touched = withFolders(paths);
  for (const copy of state.copies.values())
    if (copy.seen < revision && isTouched(copy, touched)) return false;
  return true;
}
