import { type ApplyReport, ReplicaReusedError } from "@coterie/crdt";
import { StoppedError } from "@coterie/node-kit";
import { missingIn, updateFor } from "../../catch-up.ts";
import { type Content, tallyOf } from "../../content.ts";
import type { Recorder } from "../../history/recorder.ts";
import type { Sender } from "../../history/witness.ts";
import { ErasedCopy } from "./erased-copy.ts";
import type { PackedContent } from "./packing.ts";

/** A client that has the document open. */
export interface Member {
  readonly replica: string;
  /** User name returned by `authorize`. */
  readonly user: string;
  /** Whether the client must get no deleted content. */
  readonly isDeniedHistory?: boolean;
  /** Whether the client wants and may get each change, and not only their result. */
  readonly keepsHistory?: boolean;
  /** Receives an update from others. */
  update(update: Uint8Array): void;
  /** Receives the presence state of another client; empty when that client has left. */
  presence(replica: string, state: string, user: string): void;
  /** Called when the document has been closed. `isFinal`: joining again will not help. */
  refuse(isFinal: boolean, code: string, reason: string): void;
}

/** A handle of the server's own program. It keeps the document open like a client, but has no copy and no replica id. */
export interface Observer {
  /** Defined while a call of its listeners is postponed. Resolves once they were called. */
  readonly postponed: { readonly promise: Promise<void> } | undefined;
  changed(): void;
  closed(): void;
}

export interface Presence {
  readonly state: string;
  readonly user: string;
}

/** Stores a document's updates, and is notified of its events. */
export interface DocumentHooks {
  /** Resolves once the update is on disk. If that fails, the document is closed. */
  store(update: Uint8Array): Promise<void>;
  /** Called when a client, with its user, or this process has changed the document. */
  changed(update: Uint8Array, user?: string): void;
  /** Called when the program changes the document after it was closed. */
  readonly changedLate?: () => void;
  /** Called when a client's presence state has changed. */
  presenceChanged(replica: string): void;
  /** Called when the first client has joined, or the last client has left. */
  membersChanged(): void;
}

/** An open document on the server. Each change by a member goes to the disk and to all other members. */
export class SharedDocument {
  readonly name: string;
  readonly source: PackedContent;
  /** Undefined if the server keeps no history of this document. */
  readonly recorder: Recorder | undefined;
  isClosed = false;
  /** The error of the write that has closed the document. */
  failure: unknown;
  readonly #hooks: DocumentHooks;
  readonly #members = new Map<string, Member>();
  readonly #observers = new Set<Observer>();
  /** Presence states by replica, of members here and on other servers. */
  readonly #presences = new Map<string, Presence>();
  /** Exists while a member may not read the history. */
  #erased: ErasedCopy | undefined;
  /** The number of updates that are being written to disk, and one promise for all of them. */
  #writes = 0;
  #stored: Promise<void> | undefined;

  constructor(name: string, source: PackedContent, hooks: DocumentHooks, recorder?: Recorder) {
    this.recorder = recorder;
    this.name = name;
    this.source = source;
    this.#hooks = hooks;
    source.onOwnChange = () => this.forwardOwnChanges();
  }

  get content(): Content {
    return this.source.content;
  }

  /** The number of clients and observers. */
  get members(): number {
    return this.#members.size + this.#observers.size;
  }

  get clients(): number {
    return this.#members.size;
  }

  addObserver(observer: Observer): void {
    this.#observers.add(observer);
    if (this.members === 1) this.#hooks.membersChanged();
  }

  removeObserver(observer: Observer): void {
    if (this.#observers.delete(observer) && this.members === 0) this.#hooks.membersChanged();
  }

  hasMember(replica: string): boolean {
    return this.#members.has(replica);
  }

  /** Presence states of this server's members. */
  get presences(): ReadonlyMap<string, Presence> {
    return new Map([...this.#presences].filter(([replica]) => this.hasMember(replica)));
  }

  /** Adds a client, and returns the changes that it lacks. Throws if the version is invalid, or older than the kept history. */
  join(member: Member, version: Uint8Array, summary?: Uint8Array): Uint8Array | undefined {
    this.forwardOwnChanges();
    const other = { version, summary, keepsHistory: member.keepsHistory === true };
    const erased = this.#erasedFor(member);
    const whole = other.keepsHistory ? this.recorder?.wholeFor(version) : undefined;
    const missing = erased ? missingIn(other, erased.content) : (whole ?? this.source.missingIn(other));
    const { replica } = member;
    // Usually this is the same client, whose old connection has not timed out yet.
    this.#members
      .get(replica)
      ?.refuse(true, "replaced", `Another page uses the replica id ${replica}. Give each page its own.`);
    this.#members.set(replica, member);
    for (const [other, { state, user }] of this.#presences)
      if (other !== replica) member.presence(other, state, user);
    if (this.members === 1) this.#hooks.membersChanged();
    return missing;
  }

  /** The changes that a member lacks. */
  since(member: Member, version: Uint8Array): Uint8Array | undefined {
    const { content } = this.#erasedFor(member) ?? this.source;
    return updateFor({ version, keepsHistory: member.keepsHistory === true }, content);
  }

  leave(member: Member): void {
    if (this.#members.get(member.replica) !== member) return;
    this.setMemberPresence(member, "");
    this.#members.delete(member.replica);
    if (member.isDeniedHistory && ![...this.#members.values()].some((other) => other.isDeniedHistory))
      this.#erased = undefined;
    if (this.members === 0) this.#hooks.membersChanged();
  }

  /**
   * Applies a member's update, and resolves once it is on disk. Returns undefined if it depends on missing changes. Throws if the
   * update is invalid, and then changes nothing.
   */
  write(member: Sender, update: Uint8Array): Promise<void> | undefined {
    const { held, missing, storing } = this.#apply(update, member);
    // A text throws only the first time that it finds a reused id. Later, it reports the id's operations as missing.
    const reused =
      held > 0 && !tallyOf(this.content) && missing.find(({ replica }) => replica === member.replica);
    if (reused) throw new ReplicaReusedError(reused.replica, reused.from);
    // All tabs of a browser send the same updates. Only the first copy of each is new.
    return held > 0 ? undefined : (storing ?? this.whenStored() ?? Promise.resolve());
  }

  /** Resolves once all changes so far are on disk; rejects if that fails. Undefined if they already are. */
  whenStored(): Promise<void> | undefined {
    return this.#stored;
  }

  /** Resolves once the observers have made the calls of their listeners that are postponed now. */
  whenNotified(): Promise<unknown> {
    return Promise.all([...this.#observers].flatMap(({ postponed }) => postponed?.promise ?? []));
  }

  /** Applies an update from another server or from a backup. */
  applyFromServer(update: Uint8Array): ApplyReport {
    return this.#apply(update);
  }

  setMemberPresence(member: Member, state: string): void {
    const { replica, user } = member;
    this.setPresence(replica, { state, user });
    this.#hooks.presenceChanged(replica);
  }

  /** Sets the presence state of a client on this or another server. */
  setPresence(replica: string, { state, user }: Presence): void {
    const known = this.#presences.get(replica);
    if ((known?.state ?? "") === state) return;
    if (state === "") this.#presences.delete(replica);
    else this.#presences.set(replica, { state, user });
    for (const [other, member] of this.#members) if (other !== replica) member.presence(replica, state, user);
  }

  /** Closes the document for all members. */
  close(isFinal: boolean, code: string, reason: string): void {
    this.isClosed = true;
    this.source.close(this.#hooks.changedLate);
    this.recorder?.close();
    const members = [...this.#members.values()];
    const observers = [...this.#observers];
    this.#members.clear();
    this.#observers.clear();
    for (const observer of observers) observer.closed();
    for (const member of members) member.refuse(isFinal, code, reason);
  }

  /** Forwards changes made by the server's own program. */
  forwardOwnChanges(): void {
    const update = this.isClosed ? undefined : this.source.take();
    if (update === undefined) return;
    this.recorder?.ownChange();
    this.#broadcast(update);
    this.#hooks.changed(update);
    void this.#store(update);
  }

  /** Resolves once the program's changes so far are on disk. Rejects if the document was closed before that. */
  async storeOwnChanges(): Promise<void> {
    if (this.failure !== undefined) throw this.failure;
    if (this.isClosed && this.source.take() !== undefined)
      throw new StoppedError(`The document ${this.name} was closed before the change was stored.`, {
        mayCommit: true,
      });
    // An update that changes nothing visible has no event.
    this.forwardOwnChanges();
    await this.#stored;
  }

  #apply(update: Uint8Array, from?: Sender): ApplyReport & { readonly storing: Promise<void> | undefined } {
    const { source, recorder } = this;
    // The update may depend on a change that had no event.
    this.forwardOwnChanges();
    const { pendingBytes } = source;
    const before = pendingBytes > 0 ? source.version() : undefined;
    let report!: ApplyReport;
    const apply = (): number => {
      report = source.apply(update);
      return report.applied;
    };
    try {
      const applied = recorder === undefined ? apply() : recorder.observe(from, apply);
      if (applied === 0) return { ...report, storing: undefined };
      // Pending updates are neither stored nor forwarded until they are applied. Their senders still have them.
      const released = source.pendingBytes < pendingBytes ? source.since(before!) : undefined;
      const news = released ?? update;
      this.#broadcast(news, released ? undefined : from);
      if (from !== undefined) this.#hooks.changed(news, from.user);
      return { ...report, storing: this.#store(news) };
    } finally {
      // The program's listeners may have changed the document, or thrown after the update was applied.
      this.forwardOwnChanges();
    }
  }

  #erasedFor({ isDeniedHistory }: Member): ErasedCopy | undefined {
    if (!isDeniedHistory) return undefined;
    this.#erased ??= new ErasedCopy(() => this.content, this.recorder !== undefined);
    return this.#erased;
  }

  #store(update: Uint8Array): Promise<void> {
    const storing = this.#hooks.store(update);
    this.#writes++;
    const finish = (): void => {
      if (--this.#writes === 0) this.#stored = undefined;
    };
    // A failure closes the document, so callers may ignore the promises.
    storing.then(finish, finish);
    this.#stored = Promise.all([this.#stored, storing]).then(() => {});
    this.#stored.catch(() => {});
    return storing;
  }

  #broadcast(update: Uint8Array, from?: Sender): void {
    const erased = this.#erased?.follow(update);
    for (const member of this.#members.values())
      if (member !== from) member.update(erased && member.isDeniedHistory ? erased : update);
    for (const observer of this.#observers) observer.changed();
  }
}
