import { parentOf } from "./path.ts";
import { type Caller, type Denied, denied, removalDenied } from "./rights.ts";
import type { Content, FileState, State } from "./state.ts";
import { type Refusal, remove, write } from "./tree.ts";

/** A change to a file; `check` only checks the file's revision. */
export type FileChange =
  | {
      readonly type: "write";
      readonly path: string;
      readonly content: Content;
      readonly isEphemeral: boolean;
    }
  | { readonly type: "remove" | "check"; readonly path: string };

/** A change, and the revision that the file must have. */
export type ConditionalChange = FileChange & { readonly expected: number | undefined };

/** The new revision of each file (0 if the file does not exist), or the first change that was refused. */
export type TransactionResult =
  | { readonly revisions: readonly number[] }
  | ((Refusal | Denied) & { readonly at: number; readonly path: string });

/** Saves everything that these changes may affect. Returns a function that undoes the changes. */
function save(state: State, changes: readonly FileChange[]): () => void {
  const { revision, bytes } = state;
  const known = state.changes.length;
  const files = new Map<string, FileState | undefined>();
  for (const { path } of changes)
    for (let at = path; !files.has(at); at = parentOf(at)) {
      const file = state.files.get(at);
      files.set(at, file && { ...file, children: [...file.children] });
    }
  const owned = (path: string): Set<string> | undefined =>
    state.sessions.get(state.files.get(path)?.owner ?? -1)?.files;
  return () => {
    for (const [path, file] of files) {
      owned(path)?.delete(path);
      if (file === undefined) state.files.delete(path);
      else state.files.set(path, file);
      owned(path)?.add(path);
    }
    state.revision = revision;
    state.bytes = bytes;
    state.changes.length = known;
  };
}

/** Makes all changes in order, or none of them. */
export function transact(
  state: State,
  changes: readonly ConditionalChange[],
  session: number | null,
  caller: Caller,
): TransactionResult {
  const undo = save(state, changes);
  const revisions: number[] = [];
  for (const [at, change] of changes.entries()) {
    const { path, expected } = change;
    const refusal = makeChange(state, change, expected, session, caller);
    if (refusal !== undefined) {
      undo();
      return { ...refusal, at, path };
    }
    revisions.push(state.files.get(path)?.revision ?? 0);
  }
  return { revisions };
}

function makeChange(
  state: State,
  change: FileChange,
  expected: number | undefined,
  session: number | null,
  caller: Caller,
): Refusal | Denied | undefined {
  const { path } = change;
  const lacks = changeDenied(state, caller, change);
  if (lacks !== undefined) return lacks;
  const revision = state.files.get(path)?.revision ?? 0;
  if (change.type === "check")
    return expected === undefined || expected === revision ? undefined : { refused: "conflict", revision };
  const result =
    change.type === "write"
      ? write(state, path, change.content, change.isEphemeral ? session : null, expected)
      : remove(state, path, expected);
  return "refused" in result ? result : undefined;
}

/** The right that the caller lacks for a change, if any. Checking a revision requires the right to read. */
function changeDenied(state: State, caller: Caller, { type, path }: FileChange): Denied | undefined {
  if (type === "remove") return removalDenied(state, caller, path);
  return denied(state, caller, type === "write" ? "write" : "read", path);
}
