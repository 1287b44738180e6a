import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { bytesCodec, type Host, type Wait } from "@coterie/node-kit";
import { type WebSocket, WebSocketServer } from "ws";
import type { Content } from "../content.ts";
import { chooseServeOptions, type ListOptions, type ServeOptions } from "../options.ts";
import type { Socket } from "../wire/outbox.ts";
import { type AccessRights, Connection } from "./connection.ts";
import { Copier } from "./copier.ts";
import { DocumentStore } from "./document-store.ts";
import { Documents } from "./documents.ts";
import { type DocumentsPage, type ExportedDocument, Inventory } from "./inventory.ts";

/** A connection is closed if no message arrives for this long. Pages send a ping every 20 s. */
const TIMEOUT_MS = 60_000;

/** Serves shared documents to pages. */
export interface DocumentServer extends AsyncDisposable {
  /** Accepts a page's WebSocket: `server.on("upgrade", documents.upgrade)`. */
  readonly upgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => void;
  /**
   * Opens a document for the server's own program, which may read and change the document while `act` runs. Resolves with the
   * result of `act` once the changes are on their way to the disk and to the pages.
   */
  use<T>(document: string, act: (content: Content) => T | Promise<T>): Promise<T>;
  /** Lists the documents that this server holds, in pages, without opening them. Throws `OptionError` and disk errors. */
  list(options?: ListOptions): Promise<DocumentsPage>;
  /** Yields each document that this server holds, as it is at that moment. `timeoutMs` applies to each document. */
  export(wait?: Wait): AsyncIterable<ExportedDocument>;
  /**
   * Merges an exported document into the document with its name, and resolves once the result is on disk. Throws `OptionError`,
   * disk errors, and a `CrdtError` if the bytes are damaged or do not match the option `content`.
   */
  import(document: ExportedDocument, wait?: Wait): Promise<void>;
  /**
   * Resolves once this server has stored all documents of its peers, and they have stored all documents of this server. Throws
   * `TimeoutError`, by default after 60 s. The next call continues with the documents that are still missing.
   */
  synchronize(wait?: Wait): Promise<void>;
  /** The numbers of `connections` and of open `documents`. */
  metrics(): Readonly<Record<string, number>>;
}

/**
 * Serves documents to pages: stores them on the host's disk, forwards changes, and synchronizes with other servers over the
 * host's transport. Rejects with `OptionError`, with `ChannelInUseError` if this host already serves documents, and with disk
 * errors.
 */
export async function serveDocuments(host: Host, options: ServeOptions = {}): Promise<DocumentServer> {
  const chosen = chooseServeOptions(options);
  const { authorize, origins } = chosen;
  // This channel carries no messages. It only reserves the name, so that no second server writes to the same journal.
  const claim = host.transport.open("crdt-sync/journal", bytesCodec);
  const store = await DocumentStore.open(host.disk).catch((error: unknown) => {
    claim[Symbol.dispose]();
    throw error;
  });
  const documents = new Documents(host, store, chosen);
  const copier = documents.servers && new Copier(host, documents, documents.servers, chosen.keepAll);
  const inventory = new Inventory(host.clock, documents);
  const connections = new Set<Connection>();
  const sockets = new WebSocketServer({
    noServer: true,
    // Longer messages are split into parts by the client.
    maxPayload: 1 << 20,
    perMessageDeflate: false,
  });
  const later = (ms: number, run: () => void): (() => void) => host.clock.wake(host.clock.now() + ms, run);

  const open = (socket: WebSocket, request: IncomingMessage): void => {
    const accessRights = async (document: string, token: string): Promise<AccessRights | undefined> => {
      const grant = await authorize({ document, token, request });
      if (grant === undefined) return undefined;
      const { rights, user = "" } = typeof grant === "string" ? { rights: grant } : grant;
      const isOpenToAll = options.authorize === undefined;
      return rights === "write" || rights === "read"
        ? { mayWrite: rights === "write", user, isOpenToAll }
        : undefined;
    };
    const connection = new Connection(wrapSocket(socket), {
      ...chosen,
      later,
      documents,
      authorize: accessRights,
      timeoutMs: TIMEOUT_MS,
    });
    connections.add(connection);
    socket.on("message", (data) => connection.receive(new Uint8Array(data as Buffer)));
    socket.on("error", () => {});
    socket.on("close", () => {
      connections.delete(connection);
      connection.close();
    });
  };

  let isStopped = false;
  const server: DocumentServer = {
    upgrade(request, socket, head) {
      const refusal = isStopped
        ? "503 Service Unavailable"
        : mayConnect(request, origins)
          ? undefined
          : "403 Forbidden";
      if (refusal !== undefined) {
        socket.end(`HTTP/1.1 ${refusal}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`);
        return;
      }
      sockets.handleUpgrade(request, socket, head, (opened) => open(opened, request));
    },
    use: (document, act) => documents.use(document, ({ content }) => act(content)),
    list: (options) => inventory.list(options),
    export: (wait) => inventory.export(wait),
    import: (document, wait) => inventory.import(document, wait),
    synchronize: async (wait) => copier?.synchronize(wait),
    metrics: () => ({ connections: connections.size, documents: documents.count }),
    async [Symbol.asyncDispose]() {
      isStopped = true;
      stop?.();
      for (const connection of connections) connection.restart();
      copier?.close();
      await documents.close().finally(() => claim[Symbol.dispose]());
      sockets.close();
    },
  };
  const stop = host.measure?.("sync", server.metrics);
  return server;
}

function wrapSocket(socket: WebSocket): Socket {
  return {
    send: (bytes) => socket.send(bytes),
    get bufferedBytes() {
      return socket.bufferedAmount;
    },
    close: (code, reason) => socket.close(code, reason),
  };
}

/** Rejects pages of other sites, which could otherwise open documents with their visitor's cookies. */
function mayConnect({ headers }: IncomingMessage, origins: readonly string[]): boolean {
  const { origin, host } = headers;
  if (origin === undefined || origins.includes("*") || origins.includes(origin)) return true;
  return URL.canParse(origin) && new URL(origin).host === host;
}
