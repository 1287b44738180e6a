import type { Document, Schema } from "@coterie/crdt";
import { DocumentDeletedError } from "../errors.ts";
import type { Documents } from "./documents/documents.ts";
import { companionName } from "./names.ts";

/**
 * One kind of data that belongs to a document, such as its attachments. Each item is a hidden document, so servers store, copy
 * and export it like any other. It is deleted with its document. A kind and a key have at most 76 bytes together.
 */
export class Companions<S extends Schema> {
  readonly #documents: Documents;
  readonly #kind: string;

  /** Create each kind before the server starts to copy, even if its feature is turned off: peers and backups may have it. */
  constructor(documents: Documents, kind: string, schema: S) {
    this.#documents = documents;
    this.#kind = kind;
    documents.loader.companionSchemas.set(kind, schema);
  }

  /**
   * Passes an item to `act`, and resolves once its changes are on disk. With `askPeers`, first merges what the other servers
   * have, which takes up to 2 s if one is down. Throws `DocumentDeletedError`.
   */
  async use<T>(
    document: string,
    act: (content: Document<S>) => T | Promise<T>,
    { key = "", askPeers = false }: { readonly key?: string; readonly askPeers?: boolean } = {},
  ): Promise<T> {
    const name = companionName(document, this.#kind, key);
    if (this.#documents.isDeleted(document)) throw new DocumentDeletedError(document);
    if (this.#documents.loss.error) await this.#documents.repairs.whenComplete();
    if (askPeers) await this.#documents.fetch(name);
    return this.#documents.visit(name, async (shared) => {
      this.#documents.demandWritable();
      const result = await act(shared.content as Document<S>);
      await shared.whenStored();
      return result;
    });
  }

  /** The keys of a document's items on this server. */
  keys(document: string): readonly string[] {
    const prefix = companionName(document, this.#kind);
    return this.#documents.catalog.withPrefix(prefix).map((name) => name.slice(prefix.length));
  }

  /** The size of an item on disk. */
  async bytes(document: string, key = ""): Promise<number> {
    return (await this.#documents.describe(companionName(document, this.#kind, key))).bytes;
  }
}
