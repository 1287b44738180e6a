import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { bytesCodec, type Closable, closable, type Host, requireHost } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import { Attachments, type ServerAttachments } from "./attachments/server.ts";
import type { Content } from "./content.ts";
import type { DocumentHistory } from "./history/interface.ts";
import { Histories } from "./history/server.ts";
import { chooseServeOptions, type ListOptions, type ServeOptions } from "./options.ts";
import type { Handlers } from "./server/connections/requests.ts";
import { ClientSockets } from "./server/connections/upgrade.ts";
import { Documents, otherServers } from "./server/documents/documents.ts";
import { type ContentOf, type DocumentOpener, Handles } from "./server/documents/handles.ts";
import {
  type DocumentChanges,
  type DocumentsPage,
  type ExportedDocument,
  type ExportOptions,
  Inventory,
} from "./server/documents/inventory.ts";
import { checkedName } from "./server/names.ts";
import { Copier, type SynchronizeOptions } from "./server/replication/copier.ts";
import type { ClientSelection } from "./server/replication/peer-calls.ts";
import { DocumentStore } from "./server/storage/document-store.ts";
import { timedCall } from "./server/timed-call.ts";

/** A cluster's node calls this method before the last upload of its backup. Exports still work afterwards. */
const endWrites: unique symbol = Symbol.for("coterie.documents.endWrites");

/** Serves shared documents to clients. */
export interface DocumentServer extends AsyncDisposable {
  /** Accepts a client's WebSocket: `server.on("upgrade", documents.upgrade)`. */
  readonly upgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => void;
  /**
   * Opens a document for server-side code, which can read and modify it while `act` runs. Resolves with the
   * result of `act` once the changes are on this server's disk. After a disk error, they may still count. Annotate the parameter of `act` with the
   * type of the content, such as `Text` or `Document<typeof schema>`.
   */
  use<T, C extends Content = Content>(document: string, act: (content: C) => T | Promise<T>): Promise<T>;
  /**
   * Calls `authorize` again for connected clients on all servers: those of a document, of a user, or all. Call it after rights have
   * changed. Once it resolves, the new rights are enforced. Throws `TimeoutError` if a peer does not confirm.
   */
  reauthorize(clients?: string | ClientSelection, wait?: Wait): Promise<void>;
  /**
   * Deletes a document with its versions and attachments, on all servers. Its clients get the error `deleted`. The name cannot be
   * used again. Throws `OptionError` and disk errors.
   */
  delete(document: string, wait?: Wait): Promise<void>;
  /**
   * Creates a document with the current content and the attachments of another one, but without its history. Resolves once the
   * copy is on disk. Throws `DocumentCopyError`, `DocumentDeletedError`, `OptionError` and disk errors.
   */
  copy(from: string, to: string, wait?: Wait): Promise<void>;
  readonly attachments: ServerAttachments;
  /** Returns a document's version history, with write access. Requires the `history` option. */
  history<Value = unknown>(document: string): DocumentHistory<Value>;
  /** Returns a paginated list of the documents on this server without opening them. Throws `OptionError` and disk errors. */
  list(options?: ListOptions): Promise<DocumentsPage>;
  /** Yields the current state of each document on this server. `timeoutMs` applies to each document. */
  export(options?: ExportOptions): AsyncIterable<ExportedDocument>;
  /** Lists the documents that have changed since an earlier call, or all for 0. */
  changes(since: number): DocumentChanges;
  /**
   * Merges an exported document into the document with its name, and resolves once the result is on disk. Throws `OptionError`,
   * disk errors, and a `CrdtError` if the bytes are damaged or do not match the option `content`.
   */
  import(document: ExportedDocument, wait?: Wait): Promise<void>;
  /**
   * Resolves once this server has stored all documents of its peers, and they have stored all documents of this server. Throws
   * `TimeoutError`, by default after 60 s. The next call continues with the documents that are still missing.
   */
  synchronize(options?: SynchronizeOptions): Promise<void>;
  /** Returns the number of `connections` and open `documents`. */
  metrics(): Readonly<Record<string, number>>;
}

/**
 * Serves documents to clients: stores them on the host's disk, forwards changes, and synchronizes with other servers over the
 * host's transport. Rejects with `OptionError`, with `ChannelInUseError` if this host already serves documents, and with disk
 * errors.
 */
export function serveDocuments<Option extends ServeOptions["content"] = "text">(
  host: Host,
  // TypeScript checks a function against the default before it infers `Option` from it.
  options?: ServeOptions & { readonly content?: Option | ((document: string) => never) },
): Promise<DocumentServer & DocumentOpener<ContentOf<Option>> & Closable>;
export async function serveDocuments(
  host: Host,
  options: ServeOptions = {},
): Promise<DocumentServer & DocumentOpener & Closable> {
  requireHost("serveDocuments", host);
  const chosen = chooseServeOptions(options);
  // This channel carries no messages. It only reserves the name, so that no second server writes to the same journal.
  const claim = host.transport.open("crdt-sync/journal", bytesCodec);
  const hasPeers = otherServers(host.id, chosen.peers) !== undefined;
  const store = await DocumentStore.open(host, hasPeers).catch((error: unknown) => {
    claim[Symbol.dispose]();
    throw error;
  });
  const documents = new Documents(host, store, chosen, options.onChange && chosen);
  const handlers: Handlers = {};
  const attachments = new Attachments(host.clock, documents, handlers, chosen);
  const histories = new Histories(host, documents, handlers, chosen.history);
  const clients = new ClientSockets(host, documents, handlers, chosen, options.authorize === undefined);
  const reauthorize = async ({ document, user }: ClientSelection): Promise<void> => {
    const isSelected = (name: string, own: string | undefined): boolean =>
      (document ?? name) === name && (own === undefined || (user ?? own) === own);
    await Promise.all([...clients.connections].map((connection) => connection.reauthorize(isSelected)));
  };
  const copier = documents.servers && new Copier(host, documents, documents.servers, reauthorize);
  copier?.startPolling();
  const inventory = new Inventory(host.clock, documents);
  const handles = new Handles(host, documents);

  const server: DocumentServer & DocumentOpener & { [endWrites](): Promise<void> } = {
    open: (document, wait) => handles.open(document, wait),
    async [endWrites]() {
      clients.close();
      await histories.close();
      documents.endWrites();
    },
    upgrade: (request, socket, head) => clients.upgrade(request, socket, head),
    // The program may keep the content, for example to listen to its changes.
    use: async (document, act) =>
      documents.use(checkedName(document, true), async (shared) => {
        try {
          return await act(shared.source.pin() as never);
        } finally {
          await shared.storeOwnChanges();
        }
      }),
    async reauthorize(which = {}, wait = {}) {
      const selected = clientSelection(which);
      await Promise.all([
        timedCall(host.clock, wait, "The check of rights", () => reauthorize(selected)),
        copier?.spreadReauthorization(selected, wait),
      ]);
    },
    delete: (document, wait = {}) =>
      timedCall(host.clock, wait, `The deletion of ${document}`, async () => {
        documents.demandWritable();
        await documents.deletion.delete(checkedName(document, true));
        await copier?.spreadDeletion(document);
      }),
    copy: (from, to, wait) => inventory.copy(from, to, () => attachments.copy(from, to), wait),
    attachments,
    history: (document) => histories.of(document),
    list: (options) => inventory.list(options),
    export: (options) => inventory.export(options),
    changes: (since) => inventory.changes(since),
    import: (document, wait) => inventory.import(document, wait),
    synchronize: async (wait) => copier?.synchronize(wait),
    metrics: () => ({ connections: clients.connections.size, documents: documents.count }),
    async [Symbol.asyncDispose]() {
      stop?.();
      clients.close();
      handles.close();
      await histories.close();
      copier?.close();
      await documents.close().finally(() => claim[Symbol.dispose]());
    },
  };
  const stop = host.measure("sync", server.metrics, {
    prefix: "sync",
    gauges: {
      connections: "Number of WebSocket connections from browsers.",
      documents: "Number of documents that are open on this node.",
    },
    counters: {},
  });
  return closable(server);
}

function clientSelection(which: string | ClientSelection): ClientSelection {
  const { document, user, ...unknown } = typeof which === "string" ? { document: which } : which;
  if (Object.keys(unknown).length > 0 || typeof which === "number" || typeof (document ?? "") !== "string")
    throw new OptionError("reauthorize takes a document's name, or { document, user }.");
  return { document, user: user === undefined ? user : String(user) };
}
