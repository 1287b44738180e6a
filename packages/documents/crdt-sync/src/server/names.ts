import { createHash } from "node:crypto";
import { OptionError } from "@coterie/options";

/** Maximum length of a document's name in bytes. The name becomes a folder name. */
export const NAME_BYTES_MAX = 120;

/** The names of companion documents are this prefix, a hash of their document's name, their kind, and a key. */
export const COMPANIONS = ".coterie-internal/";
const HASH_LENGTH = 24;
const PREFIX_LENGTH = COMPANIONS.length + HASH_LENGTH + 1;

export const isCompanion = (name: string): boolean => name.startsWith(COMPANIONS);

/** Explains why clients and programs cannot use a name; undefined if they can. */
export function faultOfName(name: unknown): string | undefined {
  if (typeof name !== "string" || name === "" || Buffer.byteLength(name) > NAME_BYTES_MAX)
    return `A document's name must have 1 to ${NAME_BYTES_MAX} bytes.`;
  return isCompanion(name)
    ? `Names that begin with ${COMPANIONS} are reserved. Choose another name.`
    : undefined;
}

/** Returns a name, or throws `OptionError`. `mayBeOld`: also accepts the few other names that a stored document may have. */
export function checkedName(name: string, mayBeOld = false): string {
  const isOld = typeof name === "string" && !isCompanion(name) && Buffer.byteLength(name) < 128;
  const fault = mayBeOld && isOld ? undefined : faultOfName(name);
  if (fault !== undefined) throw new OptionError(fault);
  // Names are stored and sent as UTF-8, which cannot hold half of a surrogate pair.
  return name.toWellFormed();
}

/** The prefix of all companions of a document. Given a companion, returns the prefix of its document. */
export function companionPrefix(name: string): string {
  if (isCompanion(name)) return name.slice(0, PREFIX_LENGTH);
  return `${COMPANIONS}${createHash("sha256").update(name).digest("hex").slice(0, HASH_LENGTH)}/`;
}

export function companionName(document: string, kind: string, key = ""): string {
  return `${companionPrefix(document)}${kind}/${key}`;
}

/** Undefined for an ordinary document. */
export function companionKind(name: string): string | undefined {
  return isCompanion(name) ? name.slice(PREFIX_LENGTH).split("/")[0] : undefined;
}

/** The kind of the companion that marks a document as deleted. */
export const TOMBSTONE = "deleted";

export const tombstoneOf = (name: string): string => companionName(name, TOMBSTONE);
export const isTombstone = (name: string): boolean => companionKind(name) === TOMBSTONE;

/** Encodes any name as a folder name, also for file systems that ignore case. */
export const folderOf = (name: string): string => Buffer.from(name).toString("hex");
export const nameOf = (folder: string): string => Buffer.from(folder, "hex").toString();
export const isDocumentFolder = (folder: string): boolean => /^([0-9a-f]{2})+$/.test(folder);
