import { InvalidArgumentError } from "@coterie/crdt";
import { type Content, totalOf } from "../content.ts";
import { RefusedError } from "../errors.ts";
import { SharedCopies } from "../legacy/shared-copies.ts";
import { BrowserStore, type StoreLost } from "./browser-store.ts";
import type { KeptDocument, RetryableRoom, Room } from "./interface.ts";
import { Link } from "./link.ts";
import { LocalCopy } from "./local-copy.ts";
import { OpenRoom } from "./room.ts";
import { Uploader } from "./uploader.ts";

export interface ConnectOptions {
  /** Token passed to the server's `authorize`, or a function that returns a new token for each connection. Default: empty. */
  readonly token?: string | (() => string | Promise<string>);
  /** Name of a browser database for copies of the documents, so that they open offline and unsent changes are not lost. */
  readonly keep?: string;
  /** Permanent id of the signed-in user, or `null` if no user is signed in. Each account has its own copies. Required with `keep`. */
  readonly account?: string | null | undefined;
  /**
   * With `keep`, whether to ask the browser not to evict the local copies. Firefox prompts the user. Default: ask at
   * the first change that is made offline.
   */
  readonly persist?: boolean | undefined;
}

export interface OpenOptions {
  /** Token for this document. Default: the connection's token. */
  readonly token?: ConnectOptions["token"];
}

/** A connection to a document server. */
export interface DocumentClient extends Disposable {
  /**
   * Shares a text or document under a name until the room is closed. Throws `InvalidArgumentError` if the client is closed, and
   * for a rich text that is not part of a document.
   */
  open(name: string, content: Content, options?: OpenOptions): Room;
  /**
   * Deletes the account's copies of the server's documents. Call it at sign-out. Changes that the server has not stored are lost.
   * Clients in all tabs stop keeping copies.
   */
  deleteKept(): Promise<void>;
}

/** The client that `connectDocuments` returns. */
export interface DocumentConnection extends DocumentClient {
  open(name: string, content: Content, options?: OpenOptions): RetryableRoom;
  /** Lists the account's copies of the server's documents. */
  listKept(): Promise<KeptDocument[]>;
  /**
   * With a name, deletes only that document's copy. Its open rooms, in all tabs, stay connected and stop keeping a copy. Without
   * a name, deletes all copies, and clients in all tabs stop keeping copies. Changes that the server has not stored are lost.
   */
  deleteKept(document?: string): Promise<void>;
}

/** The copies to which this page's closed rooms are still writing. They may outlive their clients. */
const closingIn = new WeakMap<IDBFactory, Map<LocalCopy, { place: string; name: string }>>();

/**
 * Connects to a document server, and reconnects when the connection is lost. `url` may be relative to the page. Throws
 * `InvalidArgumentError` if `account` is invalid, or is missing although `keep` is set.
 */
export function connectDocuments(url: string, options: ConnectOptions = {}): DocumentConnection {
  const rooms = new Map<number, OpenRoom>();
  const address = addressOf(url);
  const { keep, account } = options;
  const isAccount = account === null || (typeof account === "string" && account !== "");
  if (!isAccount && (account !== undefined || keep !== undefined))
    throw new InvalidArgumentError(
      "account must be the id of the signed-in user as a non-empty string, or null if no user is signed in. keep needs it, so that no user sees another's local copies.",
    );
  const server = serverOf(address);
  // Each account has its own database.
  const database = JSON.stringify(["coterie", keep, account]);
  let isStoring = keep !== undefined && typeof indexedDB !== "undefined";
  const place = JSON.stringify([database, server]);
  if (isStoring && !closingIn.has(indexedDB)) closingIn.set(indexedDB, new Map());
  const closing = isStoring ? closingIn.get(indexedDB) : undefined;
  const closingOf = (document?: string): LocalCopy[] =>
    [...(closing ?? [])].flatMap(([copy, of]) =>
      of.place === place && of.name === (document ?? of.name) ? [copy] : [],
    );
  const roomsOf = (document?: string): OpenRoom[] =>
    [...rooms.values()].filter((room) => room.name === (document ?? room.name));
  /** Finishes the writes that are waiting now, for one document or for all. */
  const finishWrites = (document?: string): unknown[] => [
    ...closingOf(document).map((copy) => copy.idle()),
    ...roomsOf(document).map((room) => room.finishWrites()),
  ];
  const storeLost: StoreLost = (isForGood, document) => {
    if (isForGood && document === undefined) isStoring = false;
    for (const room of roomsOf(document)) room.storeLost(isForGood);
    if (isForGood) uploader.discard(document);
    for (const copy of closingOf(document))
      if (isForGood) copy.stop();
      else copy.forgetKeys();
  };
  const store = isStoring ? new BrowserStore(database, server, storeLost) : undefined;
  const old = store && new SharedCopies(keep!, server, store, account !== null);
  let isPersistent: boolean | undefined;
  let hasRequested = false;
  const checkPersistence = async (mayRequest: boolean): Promise<void> => {
    hasRequested ||= mayRequest;
    const answer = await askForPersistence(mayRequest);
    isPersistent ||= answer;
    for (const room of rooms.values()) room.setPersistent(isPersistent);
  };
  if (isStoring) void checkPersistence(options.persist === true);
  let number = 0;
  let isClosed = false;
  const link = new Link(address, {
    opened() {
      for (const room of rooms.values()) room.join();
      void uploader.connected();
    },
    closed() {
      uploader.disconnected();
      for (const room of rooms.values()) room.disconnected();
    },
    received(message) {
      (rooms.get(message.room) ?? uploader).receive(message);
    },
    diagnosed() {
      for (const room of rooms.values()) room.updateStatus();
    },
    woke: () => store?.check(),
    failed(reason) {
      for (const room of rooms.values()) room.fail(new RefusedError("invalid", reason));
    },
  });
  /** The tokens of documents that were opened with their own. */
  const tokens = new Map<string, ConnectOptions["token"]>();
  /** The name under which each content was last closed while it was stored, and its number of operations then. */
  const stored = new WeakMap<Content, { readonly name: string; readonly total: number }>();
  const uploader = new Uploader({
    link,
    store,
    old,
    nextNumber: () => number++,
    tokenOf: (name) => tokenFrom(tokens.get(name) ?? options.token),
    isOpen: (name) => roomsOf(name).some((room) => room.local !== undefined),
  });
  const beforeUnload = (event: Event): void => {
    if (uploader.held.size > 0 || roomsOf().some((room) => room.hasUnsaved)) event.preventDefault();
  };
  globalThis.addEventListener?.("beforeunload", beforeUnload);
  return {
    open(name, content, { token = options.token } = {}) {
      if (isClosed) throw new InvalidArgumentError("This client was closed. Call connectDocuments again.");
      // The types accept a rich text as a text, but the server would reject its first change.
      if ("runs" in content)
        throw new InvalidArgumentError(
          "A rich text can only be shared as part of a document. Use createDocument(schema.richText(marks)), and give the server the same schema as its content.",
        );
      const own = number++;
      const writes = isStoring ? finishWrites(name) : [];
      const oldCopy = isStoring
        ? old?.prepare(name).then((exists) => (exists ? (user: string) => old.claim(name, user) : undefined))
        : undefined;
      const copy =
        store && isStoring ? new LocalCopy(store, name, Promise.all([oldCopy, ...writes])) : undefined;
      const hasTabs = isStoring && typeof BroadcastChannel === "function";
      const before = stored.get(content);
      const room: OpenRoom = new OpenRoom({
        number: own,
        name,
        content,
        wasStored: before?.name === name && before.total === totalOf(content),
        token: () => tokenFrom(token),
        copy,
        channel: hasTabs ? JSON.stringify(["coterie", database, server, "", name]) : undefined,
        oldCopy,
        identified(user) {
          if (old) old.user = user;
        },
        link,
        written() {
          const isOnlyCopy = isStoring && link.isUnreachable;
          if (isOnlyCopy && options.persist === undefined && !hasRequested) void checkPersistence(true);
        },
        closed(update) {
          rooms.delete(own);
          if (copy) closing?.set(copy, { place, name });
          const isUnsent = !room.status.isStored;
          if (!isUnsent) stored.set(content, { name, total: totalOf(content) });
          if (isUnsent && token !== options.token) tokens.set(name, token);
          else if (token === options.token) tokens.delete(name);
          const held = update && { document: name, update, content };
          if (held) uploader.held.add(held);
          void Promise.resolve(copy?.idle()).then(() => {
            if (copy) closing?.delete(copy);
            if (held && room.local?.writer.isComplete) uploader.held.delete(held);
            if (isUnsent) uploader.add(name);
          });
        },
      });
      rooms.set(own, room);
      room.onStatus(({ isStored }) => isStored && uploader.stored(name, content));
      room.setPersistent(isPersistent);
      room.join();
      return room;
    },
    async listKept() {
      const open = roomsOf();
      await Promise.all(finishWrites());
      // After a failed write, the entries do not show the room's changes.
      const failed = open.filter((room) => room.local?.writer.problem && !room.status.isStored);
      const all = new Map<string, KeptDocument>();
      // An import adds the new entries before it removes the old ones. So this order misses none.
      for (const { name, bytes, hasUnsent } of store
        ? [...(await old!.list()), ...(await store.list())]
        : []) {
        const known = all.get(name) ?? { bytes: 0, hasUnsent: failed.some((room) => room.name === name) };
        all.set(name, { name, bytes: known.bytes + bytes, hasUnsent: known.hasUnsent || hasUnsent });
      }
      return [...all.keys()].sort().map((name) => all.get(name)!);
    },
    async deleteKept(document) {
      // As the listener of a button, this function gets an event.
      const name = typeof document === "string" ? document : undefined;
      uploader.discard(name);
      await Promise.all([store?.delete(name), old?.delete(name)]);
    },
    [Symbol.dispose]() {
      isClosed = true;
      globalThis.removeEventListener?.("beforeunload", beforeUnload);
      uploader.close();
      for (const room of [...rooms.values()]) room[Symbol.dispose]();
      link.close();
      // Until then, the store must hear of deletions in other tabs.
      void Promise.all(finishWrites()).then(() => Promise.all([store?.close(), old?.close()]));
    },
  };
}

/** Resolves with whether the browser keeps the site's data until the user deletes it. */
async function askForPersistence(mayRequest: boolean): Promise<boolean> {
  try {
    return await (mayRequest ? navigator.storage.persist() : navigator.storage.persisted());
  } catch {
    // Pages without HTTPS have no `navigator.storage`, and workers have no `persist`.
    return false;
  }
}

function tokenFrom(token: ConnectOptions["token"]): string | Promise<string> {
  return typeof token === "function" ? token() : (token ?? "");
}

function addressOf(url: string): string {
  const address = new URL(url, globalThis.location?.href);
  address.protocol = address.protocol.replace("http", "ws");
  return address.href;
}

/** Identifies a server by origin and path, because the query may contain a token that changes. */
function serverOf(address: string): string {
  const { origin, pathname } = new URL(address);
  return origin + pathname;
}
