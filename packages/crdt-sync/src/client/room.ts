import type { SyncSource } from "@coterie/crdt";
import { type Content, onOwnChange, sourceOf } from "../content.ts";
import { RefusedError } from "../errors.ts";
import type { ToPage, ToServer } from "../wire/messages.ts";
import type { StoredUpdate, User } from "./browser-store.ts";
import type { Room, Status } from "./interface.ts";
import type { Link } from "./link.ts";
import type { LocalCopy } from "./local-copy.ts";
import { encodeAll, isEmpty, LocalCopyWriter } from "./local-copy-writer.ts";
import { addListener, RemotePresences } from "./presences.ts";
import { Tabs } from "./tabs.ts";

export interface RoomParts {
  readonly number: number;
  readonly name: string;
  readonly content: Content;
  readonly token: () => string | Promise<string>;
  readonly copy: LocalCopy | undefined;
  /** Returns the name of the channel between a user's tabs on this document. Undefined if tabs do not exchange changes. */
  readonly channel?: ((user: string) => string) | undefined;
  readonly link: Link;
  readonly closed: () => void;
}

/** How long to wait for the browser's database, and for the server before a withheld copy is shown. */
const COPY_TIMEOUT_MS = 3_000;
/** Delay before joining again when updates are missing, because the updates often arrive by themselves. */
const REJOIN_MS = 500;
/** Average delay before joining again when the server could not open the document, or the page got no token. */
const UNAVAILABLE_RETRY_MS = 2_000;
/** Sent in place of a version to ask only whether the page may open the document, and who the page's user is. */
const ACCESS_QUERY = new Uint8Array();

/** The effect of an update: it changed the document, depends on missing updates, was known already, or was rejected. */
type Applied = "changed" | "pending" | "known" | "rejected";

export class OpenRoom implements Room {
  readonly loaded: Promise<void>;
  readonly others: RemotePresences = new RemotePresences(() => this.#sendPresence());
  /** Receives the server's replies, and undefined when the room is closed. Set by `requestIn`. */
  onReply: ((reply: (ToPage & { readonly kind: "reply" }) | undefined) => void) | undefined;
  readonly #parts: RoomParts;
  readonly #source: SyncSource;
  readonly #copyWriter: LocalCopyWriter | undefined;
  readonly #statusListeners = new Set<(status: Status) => void>();
  readonly #stop: () => void;
  readonly #tabs: Tabs | undefined;
  #status: Status = {
    isConnected: false,
    isStored: false,
    isKept: false,
    mayWrite: undefined,
    error: undefined,
  };
  #resolveLoaded: () => void = () => {};
  /** Numbers of the last updates sent and stored. Joining again does not reset them, because replies may be late. */
  #sent = 0;
  #stored = 0;
  /** Whether the server may lack changes that were not sent, or whose reply was lost. */
  #isBehind = true;
  #isSendScheduled = false;
  #isRejoinScheduled = false;
  /** Whether the page has joined again because the last reply to joining could not be applied yet. */
  #hasRejoined = false;
  /** Whether an update from another tab waits for updates that it depends on. */
  #isTabUpdatePending = false;
  #hasWritten = false;
  #isCopyLoaded = false;
  #isAccessQuery = false;
  /** This page's user, once the server has named it. */
  #user: User | undefined;
  /** Whether the user may not see this document. */
  #isForbidden = false;
  #isClosed = false;
  /** The version at which the room was closed. */
  #closedVersion: string | undefined;
  #joins = 0;
  readonly #copyLoading: Promise<unknown>;

  constructor(parts: RoomParts) {
    this.#parts = parts;
    this.#source = sourceOf(parts.content);
    this.#stop = onOwnChange(parts.content, () => this.#scheduleSend());
    this.loaded = new Promise((resolve) => {
      this.#resolveLoaded = resolve;
    });
    const { copy, content } = parts;
    this.#copyWriter = copy && new LocalCopyWriter(copy, content, () => this.#updateSaved());
    this.#tabs = parts.channel && new Tabs(parts.channel, (update) => this.#receiveUpdate(update, "tab"));
    this.#copyLoading =
      copy === undefined ? Promise.resolve() : Promise.race([this.#loadCopy(copy), after(COPY_TIMEOUT_MS)]);
  }

  get status(): Status {
    // Changes made after the room was closed are neither sent nor stored.
    if (this.#closedVersion === undefined || this.#closedVersion === String(this.#source.version()))
      return this.#status;
    return { ...this.#status, isStored: false, isKept: false };
  }

  onStatus(listener: (status: Status) => void): () => void {
    return addListener(this.#statusListeners, listener);
  }

  /** Joins the document on the server, and asks for missing changes. */
  async join(): Promise<void> {
    if (this.#isClosed || this.#status.error !== undefined) return;
    const { link, number, name, content, token, copy } = this.#parts;
    const join = ++this.#joins;
    let ownToken: string;
    try {
      [ownToken] = await Promise.all([token(), this.#copyLoading]);
    } catch {
      // The program could not fetch a token, for example because the network is not up yet.
      if (join === this.#joins) this.#joinLater();
      return;
    }
    // In the meantime, the page may have joined again, or the room or the connection may have been closed.
    if (join !== this.#joins || !link.isOpen || this.#isClosed || this.#status.error !== undefined) return;
    this.#isAccessQuery = copy?.isWithheld === true;
    link.send({
      kind: "join",
      room: number,
      document: name,
      replica: content.replica,
      token: ownToken,
      version: this.#isAccessQuery ? ACCESS_QUERY : this.#source.version(),
    });
  }

  disconnected(): void {
    this.#suspend();
    this.serverUnreachable();
  }

  /** Shows the withheld copy, because no server can name the user. */
  serverUnreachable(): void {
    void this.#copyLoading.then(() => {
      if (!this.#parts.link.isOpen) this.#showWithheld(undefined);
    });
  }

  receive(message: ToPage): void {
    if (this.#isForbidden) return;
    if (message.kind === "joined")
      if (this.#isAccessQuery) this.#accessGranted();
      else this.#joined(message);
    else if (message.kind === "update") this.#receiveUpdate(message.update, "server");
    else if (message.kind === "stored") {
      this.#stored = Math.max(this.#stored, message.number);
      this.#updateSaved();
    } else if (message.kind === "present") {
      const { replica, state, user } = message;
      if (replica === "") this.#identified(null);
      else if (replica === this.#parts.content.replica) this.#identified(user);
      else this.others.update(replica, state, user);
    } else if (message.kind === "refused") this.#refused(message);
    else if (message.kind === "reply") this.onReply?.(message);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  sendRequest(request: Omit<ToServer & { readonly kind: "request" }, "kind" | "room">): void {
    this.#parts.link.send({ kind: "request", room: this.#parts.number, ...request });
  }

  fail(error: Error): void {
    this.#setStatus({ isConnected: false, error });
  }

  /** Called when the browser's store was deleted. `isForGood`: the program has deleted it, and no more copies are kept. */
  storeLost(isForGood: boolean): void {
    if (isForGood) this.#copyWriter?.stop();
    else this.#copyWriter?.copyLost();
  }

  [Symbol.dispose](): void {
    if (this.#isClosed) return;
    this.#send();
    this.#isClosed = true;
    this.#closedVersion = String(this.#source.version());
    this.#stop();
    this.#copyWriter?.close();
    this.#tabs?.close();
    this.#parts.link.send({ kind: "leave", room: this.#parts.number });
    this.#parts.closed();
    this.onReply?.(undefined);
  }

  async #loadCopy(copy: LocalCopy): Promise<void> {
    // The content may have changes from before the room was opened. The copy lacks them.
    let isIncomplete = !isEmpty(this.#parts.content);
    try {
      this.#applyStored(await copy.load());
    } catch {
      // This happens in private windows, and when the disk is full. The server still has the document.
      isIncomplete = true;
    }
    this.#isCopyLoaded = true;
    if (isIncomplete) this.#copyWriter?.writeAll();
    this.#updateSaved();
    if (!copy.isWithheld) return;
    if (this.#user !== undefined || this.#status.isConnected) this.#showWithheld(this.#user);
    else if (this.#parts.link.isUnreachable) this.#showWithheld(undefined);
    else setTimeout(() => this.serverUnreachable(), COPY_TIMEOUT_MS);
  }

  /** Applies the withheld updates that belong to this user. */
  #showWithheld(user: User | undefined): void {
    const { copy } = this.#parts;
    if (copy?.isWithheld !== true || this.#isClosed || this.#isForbidden) return;
    this.#applyStored(copy.release(user));
    this.#switchTabs(copy.user);
  }

  #applyStored(updates: readonly StoredUpdate[]): void {
    const { copy } = this.#parts;
    let hasChanged = false;
    for (const found of updates) {
      const applied = this.#apply(found.update);
      hasChanged ||= applied === "changed";
      if (applied === "changed" || applied === "known") copy?.markApplied(found);
    }
    if (copy?.isOutdated) this.#copyWriter?.writeAll();
    if (updates.length === 0) return;
    // The copy was loaded after joining, so the server may lack some of its changes.
    if (hasChanged && this.#status.isConnected) this.#markBehind();
    this.#resolveLoaded();
  }

  /** Called when the server has let this page open the document. Applies the user's copy, and joins. */
  #accessGranted(): void {
    this.#isAccessQuery = false;
    this.#showWithheld(this.#user);
    void this.join();
  }

  /** Called when the server has named this page's user. */
  #identified(user: User): void {
    this.#user = user;
    const { copy } = this.#parts;
    if (copy === undefined || copy.isWithheld) return;
    if (!copy.identify(user)) {
      this.#isForbidden = true;
      this.#copyWriter?.stop();
      this.#parts.link.send({ kind: "leave", room: this.#parts.number });
      const reason = "While offline, this page showed another user's copy of the document. Reload the page.";
      return this.fail(new RefusedError("account", reason));
    }
    if (copy.isOutdated) this.#copyWriter?.writeAll();
    this.#switchTabs(user);
  }

  /** Exchanges updates with the tabs of this user from now on. */
  #switchTabs(user: User | undefined): void {
    if (!this.#tabs?.switchUser(user ?? "")) return;
    // Tabs lack each other's earlier changes, so this tab sends the whole document if it has written anything.
    const written = this.#hasWritten ? encodeAll(this.#parts.content) : undefined;
    if (written !== undefined) this.#tabs.send(written);
    this.#parts.copy?.load().then(
      (updates) => this.#isClosed || this.#applyStored(updates),
      () => {},
    );
  }

  #joined({ mayWrite, version, update }: ToPage & { readonly kind: "joined" }): void {
    this.#parts.link.resetBackoff();
    const applied = update.length > 0 ? this.#receiveUpdate(update, "server") : "known";
    const isApplied = applied !== "pending" || this.#hasRejoined;
    this.#hasRejoined = applied === "pending";
    // Joining again makes the server send the changes in a form that can be applied.
    if (!isApplied) return this.#rejoin();
    this.#send();
    this.#setStatus({ isConnected: true, mayWrite });
    this.#stored = this.#sent;
    this.#isBehind = !mayWrite && !this.#includesLocalChanges(version);
    // Sends changes that were made offline, in this tab or in another tab.
    const missing = mayWrite ? this.#source.since(version) : undefined;
    if (missing !== undefined) this.#write(missing);
    this.#sendPresence();
    this.#updateSaved();
    this.#resolveLoaded();
  }

  /** Whether a version includes all local changes; false if that is unknown. */
  #includesLocalChanges(version: Uint8Array): boolean {
    try {
      return this.#source.since(version) === undefined;
    } catch {
      return false;
    }
  }

  /** Sends all changes of the current task as one update. */
  #scheduleSend(): void {
    if (this.#isSendScheduled) return;
    this.#isSendScheduled = true;
    this.#updateSaved();
    queueMicrotask(() => this.#send());
  }

  #send(): void {
    if (!this.#isSendScheduled || this.#isClosed) return;
    this.#isSendScheduled = false;
    this.#hasWritten = true;
    const update = this.#source.take();
    if (update === undefined) {
      // The program, or another room with the same document, has already taken the update from the document.
      this.#copyWriter?.writeAll();
      this.#markBehind();
      return;
    }
    this.#tabs?.send(update);
    this.#copyWriter?.add(update);
    this.#write(update);
  }

  #write(update: Uint8Array): void {
    if (this.#status.isConnected && this.#status.mayWrite) {
      this.#sent++;
      this.#parts.link.send({ kind: "update", room: this.#parts.number, number: this.#sent, update });
    } else this.#isBehind = true;
    this.#updateSaved();
  }

  /** Applies an update from others. Also stores and forwards it: the tab that made the change may have been closed. */
  #receiveUpdate(update: Uint8Array, from: "server" | "tab"): Applied {
    const { pendingBytes } = this.#source;
    const applied = this.#apply(update);
    if (applied === "pending" && from === "tab") this.#isTabUpdatePending = true;
    if (applied !== "changed") return applied;
    // The update has also made pending updates applicable, which are not stored yet.
    if (this.#source.pendingBytes < pendingBytes) {
      this.#copyWriter?.writeAll();
      if (this.#isTabUpdatePending) this.#markBehind();
      this.#isTabUpdatePending = this.#source.pendingBytes > 0 && this.#isTabUpdatePending;
    } else this.#copyWriter?.add(update);
    if (from === "tab") this.#write(update);
    return applied;
  }

  #apply(update: Uint8Array): Applied {
    try {
      const { applied, held } = this.#parts.content.apply(update);
      if (held > 0) this.#scheduleRejoin();
      return applied > 0 ? "changed" : held > 0 ? "pending" : "known";
    } catch (error) {
      this.fail(error as Error);
      return "rejected";
    }
  }

  /** Called when the server may lack unknown changes. Joining again shows which changes are missing. */
  #markBehind(): void {
    this.#isBehind = true;
    this.#updateSaved();
    this.#scheduleRejoin();
  }

  /** Joins again later if updates are still pending: a program with an older schema may need the changes in another form. */
  #scheduleRejoin(): void {
    if (this.#isRejoinScheduled || !this.#parts.link.isOpen) return;
    this.#isRejoinScheduled = true;
    setTimeout(() => {
      this.#isRejoinScheduled = false;
      if (this.#isClosed || !this.#parts.link.isOpen) return;
      if (this.#source.pendingBytes > 0 || (this.#isBehind && this.#status.isConnected)) this.#rejoin();
    }, REJOIN_MS);
  }

  #rejoin(): void {
    this.#parts.link.send({ kind: "leave", room: this.#parts.number });
    void this.join();
  }

  #refused({ isFinal, code, reason }: ToPage & { readonly kind: "refused" }): void {
    // Servers of earlier versions reject an access query.
    if (this.#isAccessQuery && code === "invalid") return this.#accessGranted();
    this.#suspend();
    if (isFinal) {
      this.#isForbidden = code === "forbidden";
      this.#showWithheld(this.#user);
      this.fail(new RefusedError(code, reason));
    } else this.#joinLater();
  }

  /** Joins later, unless the page has joined in the meantime. The server rejects a page that joins twice. */
  #joinLater(): void {
    const joins = this.#joins;
    setTimeout(() => joins === this.#joins && void this.join(), UNAVAILABLE_RETRY_MS * (0.5 + Math.random()));
  }

  /** Called when the document becomes unavailable. */
  #suspend(): void {
    this.#isBehind ||= this.#sent !== this.#stored;
    this.#setStatus({ isConnected: false });
    this.#updateSaved();
    this.others.clear();
  }

  #sendPresence(): void {
    const { own: state } = this.others;
    if (this.#status.isConnected && state !== "")
      this.#parts.link.send({ kind: "present", room: this.#parts.number, state });
  }

  #updateSaved(): void {
    this.#setStatus({
      isStored: !this.#isSendScheduled && !this.#isBehind && this.#stored === this.#sent,
      isKept: !this.#isSendScheduled && this.#isCopyLoaded && this.#copyWriter?.isComplete === true,
    });
  }

  #setStatus(change: Partial<Status>): void {
    const next = { ...this.#status, ...change };
    if (Object.entries(next).every(([name, value]) => this.#status[name as keyof Status] === value)) return;
    this.#status = next;
    for (const listener of this.#statusListeners)
      try {
        listener(next);
      } catch (error) {
        // Reports the error as an uncaught error. The room and the other listeners are not affected.
        queueMicrotask(() => {
          throw error;
        });
      }
  }
}

const after = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
