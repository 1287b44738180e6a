import type { Document, Schema, Text } from "@coterie/crdt";
import { closable, errorText, type Host, StoppedError } from "@coterie/node-kit";
import { OptionError, refuseAsync, syncResult } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import type { Content } from "../../content.ts";
import { DocumentDeletedError } from "../../errors.ts";
import { checkedName } from "../names.ts";
import { timedCall } from "../timed-call.ts";
import type { Documents } from "./documents.ts";
import type { Observer, SharedDocument } from "./shared-document.ts";

/** The pause before a document is opened again after a failed write. */
const REOPEN_MS = 1_000;
/** After this many notifications in which no timer could fire, the next ones wait for a timer. */
const ROUNDS_MAX = 100;

type RootOf<C> = C extends { readonly root: infer Root } ? Root : C;

/** The type of the documents, given the type of the option `content`. */
export type ContentOf<Option> = Option extends (name: string) => infer Kind
  ? ContentOf<Kind>
  : Option extends Schema
    ? Document<Option>
    : Text;

/**
 * A document that the server's own program keeps open. Callbacks get the document's root, or the text. They must be synchronous,
 * and must not keep that object or its parts, because a failed write replaces them. Calls throw `StoppedError` once the handle
 * or the server is closed, and `DocumentDeletedError` once the document is deleted.
 */
export interface DocumentHandle<C extends Content = Content> extends Disposable, AsyncDisposable {
  /** Returns the result of `select` for this server's copy, which includes changes that are not on disk yet. */
  read<T>(select: (root: RootOf<C>) => T): T;
  /**
   * Runs `edit` as one transaction, and resolves with its result once the change is on this server's disk and the listeners were
   * called. It does not await them. There is no rollback: if `edit` throws, its earlier edits are kept. After a disk error or a
   * timeout, the change may still count.
   */
  change<T>(edit: (root: RootOf<C>) => T, wait?: Wait): Promise<T>;
  /** Calls `listener` after one or more changes from any source. Returns a function that removes the listener. */
  onChange(listener: () => unknown): () => void;
  /** Disposes of the handle, as `using` does. A second call has no further effect. */
  close(): Promise<void>;
}

/** Opens documents for the server's own program. The result of `serveDocuments` has this method. */
export interface DocumentOpener<Default extends Content = Content> {
  /**
   * Keeps a document open and synchronized with the peers, until the handle or the server is closed. Throws `OptionError`,
   * `DocumentDeletedError`, `DocumentsFullError`, `TimeoutError` and disk errors.
   */
  open<C extends Content = Default>(document: string, wait?: Wait): Promise<DocumentHandle<C>>;
}

/** The open handles of a server. */
export class Handles {
  readonly #host: Host;
  readonly #documents: Documents;
  readonly #open = new Set<Handle>();

  constructor(host: Host, documents: Documents) {
    this.#host = host;
    this.#documents = documents;
  }

  async open<C extends Content>(document: string, wait: Wait = {}): Promise<DocumentHandle<C>> {
    const name = checkedName(document, true);
    const handle: Handle = new Handle(this.#host, this.#documents, name, () => this.#open.delete(handle));
    const close = (): void =>
      handle.end(new StoppedError(`This handle of the document ${name} was closed. Open it again.`));
    this.#open.add(handle);
    try {
      await timedCall(this.#host.clock, wait, `The opening of ${name}`, () =>
        this.#documents.useOrFail(name, (shared) => handle.attach(shared)),
      );
    } catch (error) {
      close();
      throw error;
    }
    return closable<Omit<DocumentHandle<C>, "close">>({
      read: (select) => handle.read(select),
      change: (edit, wait = {}) =>
        timedCall(this.#host.clock, wait, `The change of ${name}`, () => handle.change(edit)),
      onChange: (listener) => handle.onChange(listener),
      [Symbol.dispose]: close,
      [Symbol.asyncDispose]: async () => close(),
    });
  }

  close(): void {
    for (const handle of this.#open) handle.end(new StoppedError("The document server was closed."));
  }
}

/** Follows a document from one opening to the next. */
class Handle implements Observer {
  readonly #host: Host;
  readonly #documents: Documents;
  readonly #name: string;
  readonly #onEnd: () => void;
  readonly #listeners = new Set<() => Promise<unknown>>();
  /** After a failed write, the closed document serves reads until it is replaced. */
  #shared: SharedDocument | undefined;
  #reopening: Promise<void> | undefined;
  #cancelRetry: (() => void) | undefined;
  #hasWarned = false;
  #isNotifying = false;
  /** The notifications that may have caused each other, and the calls of listeners that have not finished. */
  #rounds = 0;
  #calls = 0;
  #cancelTick: (() => void) | undefined;
  #ended: Error | undefined;
  postponed: PromiseWithResolvers<void> | undefined;

  constructor(host: Host, documents: Documents, name: string, onEnd: () => void) {
    this.#host = host;
    this.#documents = documents;
    this.#name = name;
    this.#onEnd = onEnd;
  }

  attach(shared: SharedDocument): void {
    if (this.#ended) throw this.#ended;
    const before = this.#shared?.source.version();
    this.#cancelRetry?.();
    this.#hasWarned = false;
    this.#shared = shared;
    shared.source.pin();
    shared.addObserver(this);
    if (before && Buffer.compare(before, shared.source.version()) !== 0) this.changed();
  }

  read<T>(select: (root: never) => T): T {
    checkSynchronous("The callback of read", select);
    return syncResult("The callback of read", select(rootOf(this.#current().content)));
  }

  async change<T>(edit: (root: never) => T): Promise<T> {
    checkSynchronous("The callback of change", edit);
    if (this.#current().isClosed || this.#reopening) await this.#reopen();
    const shared = this.#current();
    if (!this.#documents.isWritable) throw new StoppedError("The document server was closed.");
    // A deletion closes the document only once the tombstone is on disk.
    if (this.#documents.isDeleted(this.#name)) throw new DocumentDeletedError(this.#name);
    if (shared.isClosed) throw this.#notStored(shared);
    const { content } = shared;
    try {
      return (content as Text).transact(() =>
        this.#documents.loader.withWallClock(() =>
          syncResult("The callback of change", edit(rootOf(content))),
        ),
      );
    } finally {
      await this.#store(shared);
    }
  }

  onChange(listener: () => unknown): () => void {
    checkFunction("The listener of onChange", listener);
    this.#current();
    const call = async (): Promise<void> => {
      this.#calls++;
      try {
        await listener();
      } catch (error) {
        this.#host.warn(`A listener of the document ${this.#name} has failed: ${errorText(error)}`);
      } finally {
        this.#calls--;
      }
    };
    this.#listeners.add(call);
    return () => void this.#listeners.delete(call);
  }

  /** Listeners run after the server has handled the update, so that they can change or close the document. */
  changed(): void {
    if (this.#isNotifying || this.#listeners.size === 0) return;
    this.#isNotifying = true;
    if (this.#calls === 0 && !this.#shared?.whenStored()) this.#rounds = 0;
    if (++this.#rounds > ROUNDS_MAX / 2) this.#awaitTick(0);
    if (this.#rounds <= ROUNDS_MAX) void Promise.resolve().then(() => this.#notify());
    else this.postponed = Promise.withResolvers();
  }

  /** A listener that always writes would never let the event loop turn. It gets one call for each tick instead. */
  #awaitTick(inMs: number): void {
    const { clock } = this.#host;
    this.#cancelTick ??= clock.wake(clock.now() + inMs, () => {
      this.#cancelTick = undefined;
      if (this.#isNotifying && this.#rounds > ROUNDS_MAX) {
        this.#awaitTick(1);
        this.#notify();
      } else this.#rounds = 0;
    });
  }

  #notify(): void {
    this.#isNotifying = false;
    this.postponed?.resolve();
    this.postponed = undefined;
    for (const call of [...this.#listeners]) if (this.#listeners.has(call)) void call();
  }

  closed(): void {
    if (this.#ended) return;
    if (this.#documents.isDeleted(this.#name)) return this.end(new DocumentDeletedError(this.#name));
    const { clock } = this.#host;
    this.#cancelRetry?.();
    this.#cancelRetry = clock.wake(clock.now() + REOPEN_MS, () => void this.#reopen().catch(() => {}));
  }

  end(reason: Error): void {
    this.#ended ??= reason;
    this.#cancelRetry?.();
    this.#cancelTick?.();
    this.postponed?.resolve();
    this.#listeners.clear();
    this.#shared?.removeObserver(this);
    this.#shared = undefined;
    this.#onEnd();
  }

  #current(): SharedDocument {
    if (this.#shared?.isClosed && this.#documents.isDeleted(this.#name)) this.closed();
    if (this.#ended) throw this.#ended;
    return this.#shared!;
  }

  async #store(shared: SharedDocument): Promise<void> {
    // Inside another transaction or a listener of the content, the change cannot be taken yet.
    await undefined;
    const { isClosed } = shared;
    // An update that changes nothing visible has no event.
    shared.forwardOwnChanges();
    const notified = shared.whenNotified();
    await shared.whenStored();
    await notified;
    if (isClosed) throw this.#notStored(shared);
  }

  #notStored({ failure }: SharedDocument): unknown {
    const text = `The document ${this.#name} was closed before the change was stored.`;
    return failure ?? new StoppedError(text, { mayCommit: true });
  }

  /** Asks no peers, because on a full disk their changes would close the document again. Anti-entropy brings them later. */
  #reopen(): Promise<void> {
    this.#reopening ??= this.#documents
      .visit(this.#name, (shared) => this.attach(shared))
      .then(
        () => {
          this.#reopening = undefined;
        },
        (error: unknown) => {
          this.#reopening = undefined;
          this.closed();
          if (!this.#ended && !this.#hasWarned) this.#documents.warn(this.#name, error);
          this.#hasWarned = true;
          throw this.#ended ?? error;
        },
      );
    return this.#reopening;
  }
}

const rootOf = (content: Content): never => ("root" in content ? content.root : content) as never;

function checkFunction(name: string, callback: unknown): void {
  if (typeof callback !== "function") throw new OptionError(`${name} must be a function.`);
}

function checkSynchronous(name: string, callback: unknown): void {
  checkFunction(name, callback);
  refuseAsync(name, callback);
}
