import { firstWhere } from "@coterie/state-machine";
import { record } from "./history.ts";
import { limits } from "./limits.ts";
import { nameOf, parentOf } from "./path.ts";
import { aclOf } from "./rights.ts";
import type { Acl, Content, FileState, State } from "./state.ts";

/** Why a file was not changed. */
export type Refusal =
  /** The file does not have the expected revision. `revision` is its actual revision; 0 if the file does not exist. */
  | { readonly refused: "conflict"; readonly revision: number }
  | { readonly refused: "has-children" }
  /** Ephemeral files cannot have children, and files cannot change between ephemeral and permanent. */
  | { readonly refused: "ephemeral"; readonly path: string }
  | { readonly refused: "full" };

export type Written = { readonly revision: number; readonly instance: number } | Refusal;

/** A page of a listing. */
export interface Page {
  /** Sorted by UTF-16 code units. */
  readonly names: readonly string[];
  /** Pass this name as `after` to get the next page; undefined on the last page. */
  readonly next: string | undefined;
}

function sizeOf(content: Content): number {
  return typeof content === "string" ? content.length * 2 : content.length;
}

/** The index of a name in a sorted list, or where to insert it. */
function placeOf(names: readonly string[], name: string): number {
  return firstWhere(0, names.length, (at) => names[at]! >= name);
}

function conflict(file: FileState | undefined, expected: number | undefined): Refusal | undefined {
  const revision = file?.revision ?? 0;
  return expected === undefined || expected === revision ? undefined : { refused: "conflict", revision };
}

/** The missing parent folders of a path, topmost first; a refusal if a parent is ephemeral. */
function missingAbove(state: State, path: string): readonly string[] | Refusal {
  const missing: string[] = [];
  for (let folder = parentOf(path); ; folder = parentOf(folder)) {
    const file = state.files.get(folder);
    if (file === undefined) missing.unshift(folder);
    else return file.owner === null ? missing : { refused: "ephemeral", path: folder };
  }
}

function add(
  state: State,
  path: string,
  content: Content,
  owner: number | null,
  acl: Acl | undefined = aclOf(state, path),
): FileState {
  const revision = record(state, path, "created", acl);
  const file: FileState = { content, instance: revision, revision, owner, children: [], ...(acl && { acl }) };
  state.files.set(path, file);
  state.bytes += sizeOf(path) + sizeOf(content);
  const { children } = state.files.get(parentOf(path))!;
  children.splice(placeOf(children, nameOf(path)), 0, nameOf(path));
  if (owner !== null) state.sessions.get(owner)!.files.add(path);
  return file;
}

/**
 * Writes a file. Creates the file and its parent folders if they do not exist. `owner` is the session of an ephemeral file.
 * `expected` is the required revision, 0 if the file must not exist. `acl` replaces the ACL that a new file would inherit.
 */
export function write(
  state: State,
  path: string,
  content: Content,
  owner: number | null,
  expected?: number,
  acl?: Acl,
): Written {
  const file = state.files.get(path);
  const refusal = conflict(file, expected);
  if (refusal !== undefined) return refusal;
  const growth = sizeOf(content) - (file === undefined ? -sizeOf(path) : sizeOf(file.content));
  if (growth > 0 && state.bytes + growth > limits.treeBytesMax) return { refused: "full" };
  if (file !== undefined) {
    if (file.owner !== owner) return { refused: "ephemeral", path };
    file.content = content;
    file.revision = record(state, path, "written", file.acl);
    state.bytes += growth;
    return { revision: file.revision, instance: file.instance };
  }
  const missing = missingAbove(state, path);
  if ("refused" in missing) return missing;
  if (state.files.size + missing.length + 1 > limits.filesMax) return { refused: "full" };
  for (const folder of missing) add(state, folder, "", null);
  const { revision, instance } = add(state, path, content, owner, acl);
  return { revision, instance };
}

/** Removes a file, if it exists. */
export function remove(state: State, path: string, expected?: number): { removed: boolean } | Refusal {
  const file = state.files.get(path);
  const refusal = conflict(file, expected);
  if (refusal !== undefined) return refusal;
  if (file === undefined) return { removed: false };
  if (file.children.length > 0 || path === "/") return { refused: "has-children" };
  state.files.delete(path);
  state.bytes -= sizeOf(path) + sizeOf(file.content);
  const { children } = state.files.get(parentOf(path))!;
  children.splice(placeOf(children, nameOf(path)), 1);
  if (file.owner !== null) state.sessions.get(file.owner)?.files.delete(path);
  record(state, path, "removed", file.acl);
  return { removed: true };
}

/** Sets a file's ACL, and creates the file if necessary. `expected` is the required revision of the ACL; 0: it is inherited. */
export function changeAcl(
  state: State,
  path: string,
  acl: Acl,
  expected: number | undefined,
): { readonly aclRevision: number } | Refusal {
  const revision = state.files.get(path)?.aclRevision ?? 0;
  if (expected !== undefined && expected !== revision) return { refused: "conflict", revision };
  const known = state.files.get(path);
  // A new file is created with its ACL, so that no client without the right to read learns of the file.
  const made = known ?? write(state, path, "", null, undefined, acl);
  if ("refused" in made) return made;
  const file = state.files.get(path)!;
  file.acl = acl;
  file.aclRevision = known === undefined ? file.revision : record(state, path, "rights", acl);
  return { aclRevision: file.aclRevision };
}

/** One page of a file's children after a name, without children that the caller may not read. */
export function list(
  state: State,
  path: string,
  after: string | undefined,
  limit: number,
  isSeen: (child: string) => boolean,
): Page {
  const { children } = state.files.get(path) ?? { children: [] };
  let from = after === undefined ? 0 : placeOf(children, after);
  if (children[from] === after) from++;
  const names: string[] = [];
  for (; from < children.length; from++) {
    if (!isSeen(children[from]!)) continue;
    if (names.length === limit) return { names, next: names.at(-1) };
    names.push(children[from]!);
  }
  return { names, next: undefined };
}
