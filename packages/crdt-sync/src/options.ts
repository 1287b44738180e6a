import type { IncomingMessage } from "node:http";
import type { Schema } from "@coterie/crdt";
import { type Chosen, chooseOptions, OptionError, type OptionTable, type Wait } from "@coterie/node-kit";
import type { Content } from "./content.ts";

/** A page's request to open a document, as passed to `authorize`. */
export interface Visit {
  readonly document: string;
  /** The page's `token`; empty without one. */
  readonly token: string;
  /** The request that opened the connection, with its cookies and address. */
  readonly request: IncomingMessage;
}

/** A page's rights to a document, and the user name shown to others. */
export interface Grant {
  readonly rights: "write" | "read";
  /** Sent to the other pages as `user`. Unlike the state that a page sets itself, this name can be trusted. */
  readonly user?: string;
  /** How long the rights hold, for example until the token expires. The page then brings a new token. Default: no limit. */
  readonly expiresInMs?: number;
}

/** Passed to `onChange`. */
export interface DocumentChange<C extends Content = Content> {
  readonly document: string;
  /** The current content. Pages go on changing it, so read what you need before the first `await`. */
  readonly content: C;
  /** The users whose pages on this server have made the changes. Empty for changes from before a restart. */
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
  /** The documents' content: `"text"`, a schema, or a function that returns either for a document's name. Default: `"text"`. */
  readonly content?: "text" | Schema | ((document: string) => "text" | Schema);
  /**
   * Returns a page's rights to a document, or `undefined` to reject the page. Called each time a page opens a document. If it
   * throws or takes more than 15 seconds, the page tries again.
   * Default: every page may write.
   */
  readonly authorize?: (
    visit: Visit,
  ) => Grant["rights"] | Grant | undefined | Promise<Grant["rights"] | Grant | undefined>;
  /**
   * Origins of other sites whose pages may connect, such as `https://example.org`, or `"*"` for all. Pages from the server's
   * own address may always connect, as may programs that are not browsers. Default: none.
   */
  readonly origins?: readonly string[];
  /** Host ids of the servers that share these documents, or a function that returns the current ids. Default: none. */
  readonly peers?: readonly string[] | (() => readonly string[]);
  /** Whether this server copies all documents of its peers in the background, also those that no page opens. Default: false. */
  readonly keepAll?: boolean;
  /** How long a document stays open after its last page has left. Default: 10,000. */
  readonly idleMs?: number;
  /**
   * After this many changes (a typed letter is one), a document discards its history once no page has it open. The history
   * stays on disk, so that changes made offline can still be merged. Not available for texts or with `peers`. Default: 0
   * (never).
   */
  readonly forgetAfter?: number;
  /** Called after a document has changed, for example to index it. A call that throws is repeated. Default: none. */
  readonly onChange?: ChangeListener;
  /** `onChange` is called when a document has not changed for this long. Default: 2,000. */
  readonly debounceMs?: number;
  /** `onChange` is called after this time even if the changes go on. Default: 10,000. */
  readonly debounceMsMax?: number;
  /** Maximum size of one attachment. Default: 33,554,432. */
  readonly attachmentBytesMax?: number;
  /** Maximum size of all attachments of one document. With 0, documents accept no attachments. Default: 1,073,741,824. */
  readonly attachmentsBytesMax?: number;
  /** Keeps versions and authors of all documents: `true`, or an object with bounds (docs/history.md). Default: false. */
  readonly history?: boolean | HistoryOptions;
  /** Maximum number of open documents. Documents that are not in use are closed to make room. Default: 100,000. */
  readonly openMax?: number;
  /** Maximum number of documents that one page may have open. Default: 1,000. */
  readonly roomsMax?: number;
  /** Maximum size of a message from a page, such as a document that the server does not have yet. A larger message closes
   * only its document. Default: 67,108,864. */
  readonly messageBytesMax?: number;
  /** Maximum number of bytes buffered for a page. Beyond that, changes are combined into one update. Default: 1,048,576. */
  readonly outboxBytesMax?: number;
  /** Maximum size of a page's presence state as JSON. A larger state is not shared. Default: 4,096. */
  readonly presenceBytesMax?: number;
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
      (value) => Array.isArray(value) || typeof value === "function",
      "be a list of host ids, or a function that returns such a list",
    ],
  },
  keepAll: { default: false },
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
};

export function chooseServeOptions(options: ServeOptions): Chosen<ServeOptions> {
  const chosen = chooseOptions("serveDocuments", options, serveTable);
  chooseHistoryOptions(chosen.history);
  if (chosen.forgetAfter > 0 && (typeof chosen.peers === "function" || chosen.peers.length > 0))
    throw new OptionError(
      "forgetAfter cannot be used with peers: servers that discard history at the same time can never be merged again. Remove one of the two options.",
    );
  return chosen;
}

/** The bounds of each document's history. */
export interface HistoryOptions {
  /** How long after a change the server saves an automatic version, unless the document is closed earlier. Default: 600,000. */
  readonly everyMs?: number;
  /** Maximum number of saved versions of a document, named and automatic. Default: 200. */
  readonly versionsMax?: number;
  /**
   * Maximum size of a document's history. Three quarters are for saved versions. One quarter is for the removed content that
   * the states between them need. Default: 16,777,216.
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
