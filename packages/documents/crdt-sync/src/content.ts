import {
  type Document,
  documentSource,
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

export type ContentVersion = ReturnType<Content["version"]>;

/** The number of operations by replica. */
export function seenIn(version: ContentVersion): ReadonlyMap<string, number> {
  return "seen" in version ? version.seen : version;
}
