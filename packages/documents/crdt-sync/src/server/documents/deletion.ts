import { type Document, schema } from "@coterie/crdt";
import { errorText, type Host } from "@coterie/node-kit";
import type { Content } from "../../content.ts";
import { COMPANIONS, companionPrefix, isCompanion, isTombstone, TOMBSTONE, tombstoneOf } from "../names.ts";
import type { Catalog } from "../storage/catalog.ts";
import type { Loader } from "./loader.ts";
import type { SharedDocument } from "./shared-document.ts";

/** The part of `Documents` that deletion uses. */
interface Documents {
  readonly catalog: Catalog;
  readonly loader: Loader;
  isDeleted(name: string): boolean;
  visit(name: string, act: (shared: SharedDocument) => Promise<void>): Promise<void>;
  discard(name: string): Promise<void>;
}

const tombstone = schema.map({ document: schema.lwwRegister<string>() });

/**
 * Deletes documents. A deleted document leaves a tombstone: a companion that holds its name. The tombstone reaches other servers
 * and backups like any document. Without it, a client or a server that was offline would bring the document back.
 */
export class Deletion {
  readonly #host: Host;
  readonly #documents: Documents;
  #isClosed = false;

  constructor(host: Host, documents: Documents) {
    this.#host = host;
    this.#documents = documents;
    documents.loader.companionSchemas.set(TOMBSTONE, tombstone);
  }

  /** Hides what remains of deleted documents after a restart, and removes it in the background. */
  resume(): void {
    const { catalog } = this.#documents;
    if (!catalog.withPrefix(COMPANIONS).some(isTombstone)) return;
    const remains = catalog.withPrefix("").filter((name) => this.#documents.isDeleted(name));
    catalog.remove(remains);
    this.#discard(remains).catch((error: unknown) =>
      this.#host.warn(`The files of deleted documents could not be removed: ${errorText(error)}`),
    );
  }

  /** Resolves once the tombstone is on disk, and the files of the document are removed. */
  async delete(name: string): Promise<void> {
    await this.#documents.visit(tombstoneOf(name), async (shared) => {
      const { document } = (shared.content as Document<typeof tombstone>).root;
      if (document.value === undefined) document.set(name);
      await shared.whenStored();
    });
    await this.#purge(name);
  }

  /** Called when a tombstone from another server or from a backup is on disk. */
  async received(content: Content): Promise<void> {
    const name = (content as Document<typeof tombstone>).root.document.value;
    if (typeof name === "string" && !isCompanion(name) && this.#documents.isDeleted(name))
      await this.#purge(name);
  }

  close(): void {
    this.#isClosed = true;
  }

  #purge(name: string): Promise<void> {
    const { catalog } = this.#documents;
    const names = [name, ...catalog.withPrefix(companionPrefix(name)).filter((one) => !isTombstone(one))];
    catalog.remove(names);
    return this.#discard(names);
  }

  async #discard(names: readonly string[]): Promise<void> {
    for (const name of names) if (!this.#isClosed) await this.#documents.discard(name);
  }
}
