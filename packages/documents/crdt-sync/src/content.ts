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

/** Calls `run` after each local change; returns a function that stops it. */
export function onOwnChange(content: Content, run: () => void): () => void {
  const listener = ({ origin }: { readonly origin: string }): void => {
    if (origin === "local") run();
  };
  return (content as Text).onChange(listener);
}
