import { copyContent, decodeLike } from "@coterie/crdt/history";
import { isBytes } from "@coterie/node-kit";
import { chooseOptions, OptionError } from "@coterie/options";
import type { Clock, Wait } from "@coterie/ports";
import { DocumentCopyError, DocumentDeletedError } from "../../errors.ts";
import { type ListOptions, listTable } from "../../options.ts";
import { checkedName, isCompanion, NAME_BYTES_MAX } from "../names.ts";
import { timedCall } from "../timed-call.ts";
import type { Documents } from "./documents.ts";

export interface DocumentInfo {
  readonly name: string;
  /** The size on this server's disk: the last saved state, and the changes in the journal. */
  readonly bytes: number;
  /** The number of clients that have the document open on this server. */
  readonly clients: number;
}

/** A part of the documents, sorted by name. */
export interface DocumentsPage {
  readonly documents: readonly DocumentInfo[];
  /** Pass this name as `after` to get the next page. Undefined on the last page. */
  readonly next: string | undefined;
  /** The number of all documents on this server. */
  readonly total: number;
}

/** A document in a backup. */
export interface ExportedDocument {
  readonly name: string;
  /** An update of `@coterie/crdt` with the whole document: pass it to `import`, or to `apply` of a text or document. */
  readonly bytes: Uint8Array;
  /** True for the server's own entries: attachments, versions, and tombstones of deleted documents. Import them, too. */
  readonly isInternal?: boolean;
}

/** Options of `export`. */
export interface ExportOptions extends Wait {
  /** Exports only these documents. Default: all. */
  readonly names?: readonly string[] | undefined;
}

/** The documents that have changed on a server, including its own entries. */
export interface DocumentChanges {
  readonly names: readonly string[];
  /** Pass this number to the next call. It is only valid until the server is closed. */
  readonly lastChange: number;
}

/** Lists, copies, exports and imports documents. */
export class Inventory {
  readonly #clock: Clock;
  readonly #documents: Documents;

  constructor(clock: Clock, documents: Documents) {
    this.#clock = clock;
    this.#documents = documents;
  }

  async list({ signal, timeoutMs, ...options }: ListOptions = {}): Promise<DocumentsPage> {
    const { after, limit, prefix } = chooseOptions("list", options, listTable);
    const { catalog } = this.#documents;
    const { names, next } = catalog.page({ after: after || undefined, limit, prefix, skipsCompanions: true });
    return timedCall(this.#clock, { signal, timeoutMs }, "The list of documents", async () => {
      const documents: DocumentInfo[] = [];
      // In small groups, so that few files are open at a time.
      for (let i = 0; i < names.length && !signal?.aborted; i += 16) {
        const group = names.slice(i, i + 16);
        documents.push(...(await Promise.all(group.map((name) => this.#documents.describe(name)))));
      }
      return { documents, next, total: catalog.size };
    });
  }

  changes(since: number): DocumentChanges {
    const { catalog } = this.#documents;
    const { names } = catalog.page({ after: undefined, limit: Number.POSITIVE_INFINITY, since });
    return { names, lastChange: catalog.lastChange };
  }

  *#names(wanted: readonly string[] | undefined): Iterable<string> {
    const { catalog } = this.#documents;
    if (wanted) return yield* wanted.filter((name) => catalog.has(name));
    for (let after: string | undefined; ;) {
      [after] = catalog.page({ after, limit: 1 }).names;
      if (after === undefined) return;
      yield after;
    }
  }

  async *export({ names, ...wait }: ExportOptions = {}): AsyncGenerator<ExportedDocument, void, void> {
    await timedCall(this.#clock, wait, "The export", () => this.#documents.repairs.whenComplete());
    for (const name of this.#names(names)) {
      const bytes = await timedCall(this.#clock, wait, `The export of ${name}`, () =>
        this.#documents.visit(name, ({ content }) =>
          "root" in content ? content.encode({ history: true }) : content.updateSince(new Map()),
        ),
      ).catch((error: unknown) => {
        if (!(error instanceof DocumentDeletedError)) throw error;
      });
      if (bytes) yield isCompanion(name) ? { name, bytes, isInternal: true } : { name, bytes };
    }
  }

  /** `copyAttachments` runs first, so that the copy never refers to missing attachments. */
  copy(from: string, to: string, copyAttachments: () => Promise<void>, wait: Wait = {}): Promise<void> {
    const documents = this.#documents;
    const demandNew = (): void => {
      if (documents.catalog.has(checkedName(to)))
        throw new DocumentCopyError(`The document ${to} exists. Choose another name for the copy.`);
    };
    return timedCall(this.#clock, wait, `The copy of ${from}`, async () => {
      const source = await documents.use(checkedName(from, true), ({ content }) =>
        decodeLike(content, content.encode()),
      );
      if (!documents.catalog.has(checkedName(from, true)))
        throw new DocumentCopyError(`The document ${from} does not exist.`);
      await documents.use(checkedName(to), demandNew);
      await copyAttachments();
      await documents.use(checkedName(to), (shared) => {
        demandNew();
        copyContent(source, shared.content);
        return shared.whenStored();
      });
    });
  }

  async import(document: ExportedDocument, wait: Wait = {}): Promise<void> {
    const { name, bytes } = document ?? {};
    if (typeof name !== "string" || name === "" || Buffer.byteLength(name) > NAME_BYTES_MAX)
      throw new OptionError(`A document's name must have 1 to ${NAME_BYTES_MAX} bytes.`);
    if (!isBytes(bytes))
      throw new OptionError("import takes an entry of export: { name, bytes }, with a Uint8Array as bytes.");
    // The caller may reuse its buffer.
    const update = new Uint8Array(bytes);
    await timedCall(this.#clock, wait, `The import of ${name}`, () =>
      this.#documents.merge(name.toWellFormed(), update, true),
    );
  }
}
