import type { AllowUndefined } from "@coterie/clocks";
import { describe } from "../arguments.ts";
import type { Document } from "../document/document.ts";
import { DocumentReplica } from "../document/document-replica.ts";
import type { DocumentState } from "../document/document-state.ts";
import type { DocumentVersion } from "../document/version.ts";
import { InvalidArgumentError } from "../errors.ts";
import type { Engine } from "../sequence/engine.ts";
import type { SequenceOptions } from "../sequence/options.ts";
import type { EngineReplica } from "../sequence/replicated.ts";
import type { Version } from "../sequence/version.ts";
import { createText, decodeText, EngineText, type Text } from "../text/text.ts";

/** A plain text or a document. Rich texts and lists must be parts of a document. */
// biome-ignore lint/suspicious/noExplicitAny: a document with any schema.
export type Content = Text | Document<any>;

/** What `version()` of a text or document returns. */
export type VersionOf<C extends Content> = C extends Text ? Version : DocumentVersion;

/** The internals of a document; undefined for a text. Throws InvalidArgumentError for anything else. */
export function stateOf(content: object): DocumentState | undefined {
  if (content instanceof DocumentReplica) return DocumentReplica.stateOf(content);
  if (content instanceof EngineText && !("runs" in content)) return undefined;
  throw new InvalidArgumentError(
    `History needs a plain text or a document, not ${describe(content)}. Put a rich text or list into a document.`,
  );
}

export function engineOf(text: Content): Engine {
  return (text as unknown as EngineReplica<string>).internals().engine;
}

/** The number of operations of each replica. `version()` of a text reports fewer if two writers have shared an id. */
export function operationCounts(content: Content): Version {
  return stateOf(content)?.history.version() ?? engineOf(content).version();
}

/** The number of operations of a replica, in constant time. */
export function operationCount(content: Content, replica: string): number {
  return stateOf(content)?.history.next(replica) ?? (content as unknown as EngineText).countOf(replica);
}

/** Decodes a text if `model` is a text, and otherwise a document with the model's schema. Has the errors of decoding. */
export function decodeLike<C extends Content>(
  model: C,
  bytes: Uint8Array,
  options: AllowUndefined<SequenceOptions> = {},
): C {
  const schema = stateOf(model)?.contents.root;
  const decoded = schema
    ? new DocumentReplica(schema, options as SequenceOptions, bytes)
    : decodeText(bytes, options);
  return decoded as unknown as C;
}

/** Creates an empty text if `model` is a text, and otherwise an empty document with the model's schema. */
export function emptyLike<C extends Content>(model: C, options: AllowUndefined<SequenceOptions> = {}): C {
  const schema = stateOf(model)?.contents.root;
  return (schema
    ? new DocumentReplica(schema, options as SequenceOptions)
    : createText(options)) as unknown as C;
}
