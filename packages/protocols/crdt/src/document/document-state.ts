import { LimitExceededError } from "../errors.ts";
import { Pending } from "../sequence/exchange/pending.ts";
import type { Compression } from "../sequence/formats/body.ts";
import { withId } from "../sequence/options.ts";
import type { Replicas } from "../sequence/replicas.ts";
import { Contents } from "./contents/contents.ts";
import { Writing } from "./contents/writing.ts";
import { type Epoch, FIRST_EPOCH } from "./epoch.ts";
import { Events } from "./events.ts";
import type { Replica } from "./exchange/exchange.ts";
import { Members } from "./forgetting/members.ts";
import { insertPlaceholder } from "./forgetting/rebase.ts";
import { decodeInto } from "./formats/document.ts";
import { History } from "./history/history.ts";
import { checkOptions, type DocumentOptions } from "./options.ts";
import type { Schema } from "./schema/schema.ts";
import type { DocumentVersion } from "./version.ts";

const HISTORY_BYTES_MAX = 1 << 20;
const LONG_HISTORY_BYTES_MAX = 1 << 28;
const PENDING_BYTES_MAX = 1 << 22;

const noClock = (): number => 0;

export type OpenOptions = DocumentOptions & { readonly compression?: Compression };

/** The internal state of a document: contents, history, pending updates, and what is known about other replicas. */
export class DocumentState implements Replica {
  readonly replica: string;
  readonly options: OpenOptions & { readonly historyBytesMax: number };
  readonly contents: Contents;
  readonly events: Events = new Events();
  readonly writing: Writing;
  readonly pending: Pending;
  readonly members: Members | undefined;
  history: History;
  epoch: Epoch = FIRST_EPOCH;
  /** The number of local operations that `takeUpdate` has returned. */
  taken = 0;

  /** Creates an empty document. */
  constructor(schema: Schema, given: OpenOptions) {
    checkOptions(given);
    const options = withId(given);
    const { replica, members, history, nowMs = noClock, pendingBytesMax = PENDING_BYTES_MAX } = options;
    const { historyBytesMax = history ? LONG_HISTORY_BYTES_MAX : HISTORY_BYTES_MAX } = options;
    this.replica = replica;
    this.options = { ...options, historyBytesMax };
    this.contents = new Contents(
      schema,
      options,
      (part) => this.epoch.number > 0 && insertPlaceholder(part.engine),
      (part) => {
        this.events.follow(part);
        this.writing.opened(part);
      },
    );
    this.contents.epoch = () => this.epoch;
    this.events.contents = this.contents;
    const nothing = { seen: new Map(), lattices: undefined };
    this.history = new History(historyBytesMax, undefined, history ? nothing : undefined);
    this.writing = new Writing(replica, this.contents, () => this.history, this.events, nowMs);
    this.pending = new Pending(pendingBytesMax);
    this.members = members && new Members([...members, replica]);
  }

  get version(): DocumentVersion {
    return { epoch: this.epoch.number, mark: this.epoch.mark, seen: this.history.version() };
  }

  /** All replicas that have written to the document, for looking up digests. */
  get known(): Replicas {
    return this.history.known;
  }

  /** Loads a stored document. If this throws, discard the contents. */
  load(bytes: Uint8Array, replicasMax: number = Number.POSITIVE_INFINITY): void {
    const { history, epoch } = decodeInto(this.contents, bytes, this.options);
    if (history.writers > replicasMax)
      throw new LimitExceededError(`The document would have more than ${replicasMax} replicas.`);
    this.history = history;
    this.epoch = epoch;
    this.taken = history.next(this.replica);
  }
}
