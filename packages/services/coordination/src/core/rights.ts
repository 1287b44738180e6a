import { parentOf } from "./path.ts";
import type { Acl, FileState, State } from "./state.ts";

/** A right to a file. `change` is the right to change the ACL. */
export type Right = keyof Acl;

/** The folder of the lists that ACLs refer to. Each list is a file with names of clients. */
export const listsFolder = "/acl";
/** The rights to a lock are the rights to the file with the lock's name in this folder. */
export const locksFolder = "/locks";
/** Stands for every client, in a list or in place of a list. */
export const everyone = "*";

/** A client lacks a right. */
export interface Denied {
  readonly refused: "denied";
  readonly right: Right;
  readonly path: string;
}

/** The verified name of a client; undefined for members, which may do everything. */
export type Caller = string | undefined;

/** The parsed names of each list, and the revision at which the list was parsed. */
const read: WeakMap<FileState, { readonly revision: number; readonly names: ReadonlySet<string> }> =
  new WeakMap();

function namesOn(list: FileState): ReadonlySet<string> {
  const known = read.get(list);
  if (known?.revision === list.revision) return known.names;
  const { content, revision } = list;
  const text = typeof content === "string" ? content : new TextDecoder().decode(content);
  const names = new Set(text.split(/\s+/));
  read.set(list, { revision, names });
  return names;
}

/** Whether a client is on a list. A missing list is empty; `*` instead of a list contains every client. */
export function isOn(state: State, list: string | undefined, client: string): boolean {
  if (list === everyone) return true;
  const file = list === undefined ? undefined : state.files.get(`${listsFolder}/${list}`);
  if (file === undefined) return false;
  const names = namesOn(file);
  return names.has(client) || names.has(everyone);
}

/**
 * The ACL of a file. A missing file has the ACL of its nearest existing parent folder. The folder of the lists inherits
 * nothing: otherwise, a client that may write to the root could add itself to any list.
 */
export function aclOf(state: State, path: string): Acl | undefined {
  for (let at = path; ; at = parentOf(at)) {
    const file = state.files.get(at);
    if (file !== undefined || at === listsFolder) return file?.acl;
  }
}

/** The refusal if the caller lacks the right; undefined if the caller has it. */
export function denied(state: State, caller: Caller, right: Right, path: string): Denied | undefined {
  if (caller === undefined || isOn(state, aclOf(state, path)?.[right], caller)) return undefined;
  return { refused: "denied", right, path };
}

/** Removing a file also changes its folder, so the caller needs the right to write to both. */
export function removalDenied(state: State, caller: Caller, path: string): Denied | undefined {
  return denied(state, caller, "write", path) ?? denied(state, caller, "write", parentOf(path));
}
