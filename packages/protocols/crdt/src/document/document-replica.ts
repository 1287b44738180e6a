import { checkAlwaysOn, checkEncoding, checkFunction, checkReturned, refuseUnknown } from "../arguments.ts";
import { isBytes } from "../bytes/is-bytes.ts";
import { InvalidArgumentError } from "../errors.ts";
import type { ApplyReport } from "../sequence/engine.ts";
import type { Undo, UndoOptions } from "../sequence/undo/undo.ts";
import { covers, type Tally } from "../sequence/version.ts";
import type { ValuePath } from "./assign/assignment.ts";
import { assign } from "./assign/plan.ts";
import { latticeAccess } from "./contents/writing.ts";
import type { DocumentState, OpenOptions } from "./document-state.ts";
import type { DocumentListener } from "./events.ts";
import { catchingUp, ownUpdate, updateFrom, updateSince } from "./exchange/outgoing.ts";
import { applyWaiting, openState, receiveUpdate } from "./exchange/receive-update.ts";
import { epochOf } from "./forgetting/epoch-of.ts";
import { beginEpoch, beginEpochForAll } from "./forgetting/new-epoch.ts";
import { reload } from "./forgetting/reload.ts";
import { encodeDocument } from "./formats/document.ts";
import { changesBetween, readingAt } from "./history/time-travel.ts";
import type { DocumentEncodeOptions } from "./options.ts";
import type { Schema } from "./schema/schema.ts";
import { checkDocumentVersion, type DocumentVersion } from "./version.ts";
import { viewOf } from "./views/views.ts";

export class DocumentReplica {
  readonly replica: string;
  readonly root: unknown;
  readonly #state: DocumentState;
  #applies = 0;
  /**
   * Set when the first remote update arrives while `takeUpdate` still has to return local operations: the number of local
   * operations at that time, and what they may depend on.
   */
  #beforeRemote: { readonly own: number; readonly causes: Map<string, number> } | undefined;

  /** Creates an empty document, or decodes one from `bytes`. */
  constructor(schema: Schema, options: OpenOptions, bytes?: Uint8Array) {
    this.#state = openState(schema, options, bytes);
    const { replica, writing, contents } = this.#state;
    this.replica = replica;
    this.root = viewOf(writing, contents.top);
  }

  /** The internals of a document. */
  static stateOf(document: DocumentReplica): DocumentState {
    return document.#state;
  }

  get keepsHistory(): boolean {
    return this.#state.options.history === true;
  }

  get pendingBytes(): number {
    return this.#state.pending.bytes;
  }

  /** For @coterie/crdt-sync: the epoch of an update if it can be read, or without one that of this replica, in O(1). */
  epochOf(update?: Uint8Array): number | undefined {
    return update === undefined ? this.#state.epoch.number : epochOf(update);
  }

  value(): unknown {
    const { contents } = this.#state;
    return contents.value(contents.top);
  }

  assign(value: unknown): void {
    this.assignAt([], value);
  }

  assignAt(path: ValuePath, value: unknown): void {
    assign(this.#state.writing, path, value);
  }

  transact<T>(changes: (root: unknown) => T): T {
    checkFunction("transact", changes);
    return this.#state.writing.transact(() => checkReturned(changes(this.root)));
  }

  onChange(listener: DocumentListener<unknown>): () => void {
    return this.#state.events.listen(listener);
  }

  trackUndo(options: UndoOptions = {}): Undo {
    const { writing } = this.#state;
    writing.trackUndo(options);
    return writing;
  }

  takeUpdate(options?: { readonly compact?: boolean }): Uint8Array | undefined {
    refuseUnknown("takeUpdate", options, ["compact"]);
    checkAlwaysOn("compact", options?.compact);
    this.#assertClosed();
    const state = this.#state;
    const { replica, history, epoch, taken: from } = state;
    const next = history.next(replica);
    if (next === from) return undefined;
    const { own, causes } = this.#beforeRemote ?? this.#takeCauses();
    this.#beforeRemote = undefined;
    state.taken = next;
    if (own === next) return ownUpdate(state, replica, from, causes);
    // The remote operations may depend on the first of these local operations, and the last local operation may depend on the
    // remote ones. In separate updates, each side would wait for the other, so the update includes both.
    return updateFrom(state, history.changed(epoch.base).set(replica, from), causes);
  }

  /**
   * The operations by other replicas since the last call. An update need not list earlier ones: its receivers have the writer's
   * earlier operations and the start of the epoch, and so everything on which these depend.
   */
  #takeCauses(): { own: number; causes: Map<string, number> } {
    const { replica, history, epoch } = this.#state;
    const causes = new Map<string, number>();
    for (const id of history.changed(epoch.base).keys()) if (id !== replica) causes.set(id, history.next(id));
    history.resetChanged();
    return { own: history.next(replica), causes };
  }

  updateSince(version: DocumentVersion, summary?: Uint8Array): Uint8Array {
    this.#assertClosed();
    checkDocumentVersion(version);
    return updateSince(this.#state, version, isBytes(summary) ? summary : undefined);
  }

  summary(): Uint8Array | undefined {
    this.#assertClosed();
    return catchingUp.provided?.summaryOf(this.#state.contents.lattices, this.#state.history);
  }

  apply(bytes: Uint8Array): ApplyReport {
    this.#applies++;
    this.#assertClosed();
    if (Array.isArray(bytes))
      throw new InvalidArgumentError("Give a document one update at a time, in any order.");
    const state = this.#state;
    const { history, replica, taken, pending, events, epoch } = state;
    if (this.#beforeRemote === undefined && history.next(replica) > taken)
      this.#beforeRemote = this.#takeCauses();
    const applied = receiveUpdate(state, bytes);
    let total = Math.max(0, applied);
    if (total > 0 || state.epoch !== epoch) total += applyWaiting(state);
    latticeAccess.provided?.dropRemovedKeys(state.writing);
    const report = { applied: total, held: applied < 0 ? 1 : 0, missing: pending.missing };
    events.notify();
    return report;
  }

  /** For @coterie/crdt-sync: replaces the content with a document of a later epoch that has all of its changes. */
  reload(bytes: Uint8Array): ApplyReport {
    this.#assertClosed();
    const state = this.#state;
    const applied = reload(state, bytes) + applyWaiting(state);
    this.#beforeRemote = undefined;
    state.events.notify();
    return { applied, held: 0, missing: state.pending.missing };
  }

  version(): DocumentVersion {
    return this.#state.version;
  }

  tally(): Tally {
    const { history, epoch } = this.#state;
    const { size: total, lastWriter: writer } = history;
    const rest = `${epoch.number} ${epoch.mark}`;
    return { total, writer, count: history.next(writer), rest, applies: this.#applies };
  }

  encode(options: DocumentEncodeOptions = {}): Uint8Array {
    checkEncoding(options);
    this.#assertClosed();
    return encodeDocument(this.#state, options);
  }

  at(version: DocumentVersion): unknown {
    this.#assertClosed();
    checkDocumentVersion(version);
    const reading = readingAt(this.#state, version);
    return reading.value(reading.top);
  }

  diff(before: DocumentVersion, after: DocumentVersion): readonly unknown[] {
    this.#assertClosed();
    for (const version of [before, after]) checkDocumentVersion(version);
    return changesBetween(this.#state, before, after);
  }

  observe(member: string, version: DocumentVersion): void {
    checkDocumentVersion(version);
    const { epoch, members } = this.#state;
    if (version.epoch === epoch.number && version.mark === epoch.mark) members?.observe(member, version.seen);
  }

  forget(): boolean {
    this.#assertClosed();
    const { replica, history, members } = this.#state;
    const version = history.version();
    members?.observe(replica, version);
    // All members must be at exactly this version. They then base all later changes on this version, and no two members can
    // discard history at different versions.
    if (members?.areAt(version) !== true || !this.#canForget(version)) return false;
    return beginEpoch(this.#state, version, () => true);
  }

  forgetForAll(): Uint8Array | undefined {
    this.#assertClosed();
    const { history, epoch } = this.#state;
    const version = history.version();
    if (!this.#canForget(version)) return undefined;
    // The update is for all replicas that have seen the previous epoch completely, whether or not they have started this epoch.
    const before = { epoch: Math.max(0, epoch.number - 1), mark: epoch.mark, seen: epoch.base };
    const forgotten = updateSince(this.#state, before);
    beginEpochForAll(this.#state, version);
    return forgotten;
  }

  /** Whether there is history to discard. */
  #canForget(version: ReadonlyMap<string, number>): boolean {
    return !covers(this.#state.epoch.base, version);
  }

  #assertClosed(): void {
    if (this.#state.writing.isOpen)
      throw new InvalidArgumentError("This is not allowed within a transaction: call it afterwards.");
  }

  /** Keeps Vue from wrapping this object in a proxy, which cannot reach private fields. */
  get [Symbol.toStringTag](): string {
    return "Document";
  }
}
