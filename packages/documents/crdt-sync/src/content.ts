import {
  type Document,
  decodeDocumentVersion,
  decodeVersion,
  documentSource,
  encodeDocumentVersion,
  encodeVersion,
  type Schema,
  type SyncSource,
  sequenceSource,
  type Text,
} from "@coterie/crdt";

/** The data shared under one name: a text, or a document with a schema. */
// biome-ignore lint/suspicious/noExplicitAny: callers write through their own schema, which does not matter here.
export type Content = Text | Document<any>;

export function sourceOf(content: Content): SyncSource {
  return "root" in content ? documentSource(content as Document<Schema>) : sequenceSource(content);
}

/** Calls `run` after each change; returns a function that stops it. */
export function onChange(content: Content, run: () => void): () => void {
  return (content as Text).onChange(run);
}

export type ContentVersion = ReturnType<Content["version"]>;

/** The number of operations by replica. */
export function seenIn(version: ContentVersion): ReadonlyMap<string, number> {
  return "seen" in version ? version.seen : version;
}

export function versionIn(bytes: Uint8Array, content: Content): ContentVersion {
  return "root" in content ? decodeDocumentVersion(bytes) : decodeVersion(bytes);
}

export function bytesOf(version: ContentVersion): Uint8Array {
  return "seen" in version ? encodeDocumentVersion(version) : encodeVersion(version);
}

/** The version with which a copy asks for everything. */
export function emptyVersion(content: Content): Uint8Array {
  return bytesOf("root" in content ? { epoch: 0, mark: 0, seen: new Map() } : new Map());
}

export function countOf(version: ContentVersion): number {
  let count = 0;
  for (const operations of seenIn(version).values()) count += operations;
  return count;
}

/** The epoch of an update, or without one that of the content. Undefined for a text, and for an update that cannot be read. */
export function epochIn(content: Content, update?: Uint8Array): number | undefined {
  if (!("root" in content)) return undefined;
  return (content as unknown as { epochOf(update?: Uint8Array): number | undefined }).epochOf(update);
}

/** The number of all operations, and that of the last writer. `rest` stands for the other fields of the version. */
interface Tally {
  readonly total: number;
  readonly writer: string;
  readonly count: number;
  readonly rest?: string;
  /** How often `apply` was called. */
  readonly applies: number;
}

/** Takes constant time, unlike `version()`. Undefined for a text that has found a reused replica id. */
export function tallyOf(content: Content): Tally | undefined {
  return (content as unknown as { tally(): Tally | undefined }).tally();
}

/** The number of operations in the content's version. */
export function totalOf(content: Content): number {
  return tallyOf(content)?.total ?? countOf(content.version());
}
