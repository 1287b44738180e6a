import type { IncomingMessage } from "node:http";
import type { Schema } from "@coterie/crdt";
import {
  type Chosen,
  chooseOptions,
  OptionError,
  type OptionTable,
  refuseAsync,
  warnOfSetting,
} from "@coterie/options";
import type { Wait } from "@coterie/ports";
import type { Content } from "./content.ts";

/** A client's request to open a document, as passed to `authorize`. */
export interface Visit {
  readonly document: string;
  /** The client's `token`; empty without one. */
  readonly token: string;
  /** The request that opened the connection, with its cookies and address. */
  readonly request: IncomingMessage;
}

/** A client's rights to a document, and the user name shown to others. */
export interface Grant {
  readonly rights: "write" | "read";
  /** Sent to the other clients as `user`. Unlike the state that a client sets itself, this name can be trusted. */
  readonly user?: string;
  /** Whether the client may see earlier versions, authors and deleted content. Default: true with `"write"`, false with `"read"`. */
  readonly history?: boolean;
  /** How long the grant is valid, for example until the token expires. The client then rejoins with a new token. Default: no limit. */
  readonly expiresInMs?: number;
}

/** Passed to `onChange`. */
export interface DocumentChange<C extends Content = Content> {
  readonly document: string;
  /** The current content. Clients can change it at any time, so read what you need before the first `await`. */
  readonly content: C;
  /** The users who made the changes through this server. Empty for changes from before a restart. */
  readonly users: readonly string[];
  /** False if all changes came from other servers. */
  readonly isLocal: boolean;
  /** Aborted after 60 seconds, and when the server stops. */
  readonly signal: AbortSignal;
}

/** Declared as a method, so that a listener may annotate the type of its content. */
type ChangeListener = { listen(change: DocumentChange): unknown }["listen"];

/** Options of `serveDocuments`. Durations in milliseconds, sizes in bytes. */
export interface ServeOptions {
  /** The type of the documents: `"text"`, a schema, or a function that returns one of these for a document name. Default: `"text"`. */
  readonly content?: "text" | Schema | ((document: string) => "text" | Schema);
  /**
   * Called each time a client opens a document. Returns the client's access rights, or `undefined` to deny access. If the function throws
   * or takes more than 15 seconds, the client retries.
   * Without this option, the server admits only local clients that use no proxy. Default: these may write.
   */
  readonly authorize?: (
    visit: Visit,
  ) => Grant["rights"] | Grant | undefined | Promise<Grant["rights"] | Grant | undefined>;
  /**
   * Additional origins that are allowed to connect, such as `https://example.org`, or `"*"` to allow all. Same-origin pages
   * and non-browser clients are always allowed. Default: none.
   */
  readonly origins?: readonly string[];
  /** Host ids of the servers that share these documents, or a function that returns the current ids. Default: none. */
  readonly peers?: readonly string[] | (() => readonly string[]);
  /** How long a document stays open after the last client closes it. Default: 10,000. */
  readonly idleMs?: number;
  /**
   * Number of changes after which the server discards a document's history, once no client has the document open. Each typed character counts as
   * one change, and 0 disables the feature. The history is archived on disk so that offline changes can still be merged. Not
   * supported for plain texts or in combination with `peers`. Default: 0.
   */
  readonly forgetAfter?: number;
  /** Called after a document has changed, for example to index the document. If the function throws, the call is retried. Default: none. */
  readonly onChange?: ChangeListener;
  /** How long a document must be idle before `onChange` is called. Default: 2,000. */
  readonly debounceMs?: number;
  /** Maximum delay before `onChange` is called if changes keep arriving. Default: 10,000. */
  readonly debounceMsMax?: number;
  /** Maximum size of one attachment. Default: 33,554,432. */
  readonly attachmentBytesMax?: number;
  /** Maximum total size of a document's attachments. Set it to 0 to disable attachments. Default: 1,073,741,824. */
  readonly attachmentsBytesMax?: number;
  /** Records versions and authors for all documents. Pass `true`, or an object that sets the history limits. Default: false. */
  readonly history?: boolean | HistoryOptions;
  /** Maximum number of open documents. When the limit is reached, unused documents are closed. Default: 100,000. */
  readonly openMax?: number;
  /** Maximum number of documents that one client may have open. Default: 1,000. */
  readonly roomsMax?: number;
  /** Maximum size of a message from a client, such as the initial upload of a document. A larger message closes the affected
   * room, but not the connection. Default: 67,108,864. */
  readonly messageBytesMax?: number;
  /** Maximum number of bytes buffered for a client. Once the limit is reached, further changes are combined into one update. Default: 1,048,576. */
  readonly outboxBytesMax?: number;
  /** Maximum size of a client's presence state as JSON. A larger state is not shared. Default: 4,096. */
  readonly presenceBytesMax?: number;
  /** While this returns false, the server refuses new attachments, and clients keep their changes and send them later. Default: always true. */
  readonly hasRoom?: () => boolean;
}

export const serveTable: OptionTable<ServeOptions> = {
  content: {
    default: "text",
    is: [
      (value) =>
        value === "text" || typeof value === "function" || (typeof value === "object" && value !== null),
      'be "text", a schema, or a function that returns one of them',
    ],
  },
  authorize: { default: () => "write" },
  origins: { default: [] },
  peers: {
    default: [],
    is: [
      (value) =>
        Array.isArray(value) ? value.every((id) => typeof id === "string") : typeof value === "function",
      "be a list of host ids, or a function that returns such a list",
    ],
  },
  idleMs: { default: 10_000 },
  forgetAfter: { default: 0, min: 0, whole: true },
  onChange: { default: () => {} },
  debounceMs: { default: 2_000, min: 0 },
  debounceMsMax: { default: 10_000, min: 0 },
  attachmentBytesMax: { default: 33_554_432, min: 1, max: 134_217_728, whole: true },
  attachmentsBytesMax: { default: 1_073_741_824, min: 0, whole: true },
  history: {
    default: false,
    is: [
      (value) => typeof value === "boolean" || (typeof value === "object" && value !== null),
      "be true, false, or an object with bounds",
    ],
  },
  openMax: { default: 100_000, whole: true },
  roomsMax: { default: 1_000, whole: true },
  messageBytesMax: { default: 67_108_864, min: 1_024, whole: true },
  outboxBytesMax: { default: 1_048_576, whole: true },
  presenceBytesMax: { default: 4_096, whole: true },
  hasRoom: { default: () => true },
};

export function chooseServeOptions(options: ServeOptions): Chosen<ServeOptions> {
  const chosen = chooseOptions("serveDocuments", withoutKeepAll(options), serveTable);
  chooseHistoryOptions(chosen.history);
  refuseAsync("content", chosen.content);
  refuseAsync("peers", chosen.peers);
  refuseAsync("hasRoom", chosen.hasRoom);
  if (chosen.forgetAfter > 0 && (typeof chosen.peers === "function" || chosen.peers.length > 0))
    throw new OptionError(
      "forgetAfter cannot be used with peers: servers that discard history at the same time can never be merged again. Remove one of the two options.",
    );
  return { ...chosen, hasRoom: checkedHasRoom(chosen.hasRoom) };
}

/** `keepAll: true` asks for what servers always do. */
function withoutKeepAll(options: ServeOptions): ServeOptions {
  if (!Object.hasOwn(options ?? {}, "keepAll")) return options;
  const { keepAll = true, ...others } = options as ServeOptions & { readonly keepAll?: unknown };
  if (keepAll === true) return others;
  throw new OptionError(
    "Servers always replicate all documents, so that replacing them loses none. Remove keepAll, and give each server room for all documents.",
  );
}

/** A function without `async` can return a promise too. That shows only while a client writes, where no caller could get an error. */
function checkedHasRoom(hasRoom: () => boolean): () => boolean {
  return () => {
    const result: unknown = hasRoom();
    if (result instanceof Promise) {
      result.catch(() => {});
      warnOfSetting("hasRoom returns a promise, so the server never refuses a change. Return true or false.");
    }
    return result as boolean;
  };
}

/** The limits of each document's history. */
export interface HistoryOptions {
  /** How long after a change the server saves an automatic version, unless the document is closed earlier. Default: 600,000. */
  readonly everyMs?: number;
  /** Maximum number of saved versions per document, including both named and automatic versions. Default: 200. */
  readonly versionsMax?: number;
  /**
   * Maximum size of a document's history. Three quarters are reserved for saved versions, and one quarter for the deleted
   * content that is needed to reconstruct intermediate states. Default: 16,777,216.
   */
  readonly bytesMax?: number;
}

export const historyTable: OptionTable<HistoryOptions> = {
  everyMs: { default: 600_000 },
  versionsMax: { default: 200, whole: true },
  bytesMax: { default: 16_777_216, min: 1_024, whole: true },
};

/** Undefined if the server keeps no history. */
export function chooseHistoryOptions(history: boolean | HistoryOptions): Chosen<HistoryOptions> | undefined {
  if (history === false) return undefined;
  return chooseOptions("history", history === true ? {} : history, historyTable);
}

/** Options of `list`. */
export interface ListOptions extends Wait {
  /** Lists the documents after this name: `next` of the previous page. Default: from the first document. */
  readonly after?: string | undefined;
  /** Lists only documents whose names begin with this text. Default: all. */
  readonly prefix?: string | undefined;
  /** Maximum number of documents in the page, up to 1,000. Default: 100. */
  readonly limit?: number | undefined;
}

const isText = [(value: unknown): boolean => typeof value === "string", "be a string"] as const;

export const listTable: OptionTable<Omit<ListOptions, keyof Wait>> = {
  after: { default: "", is: isText },
  prefix: { default: "", is: isText },
  limit: { default: 100, min: 1, max: 1_000, whole: true },
};
