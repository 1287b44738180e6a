import { type ApplyReport, type SyncSource, writeAccessOf } from "@coterie/crdt";
import { addListener, reportListenerError } from "@coterie/node-kit/web-client";
import { missingIn, updateFor } from "../catch-up.ts";
import { type Content, emptyVersion, onChange, sourceOf } from "../content.ts";
import { RefusedError, RequestError, reusedReplica, SyncProblemError } from "../errors.ts";
import { UnsentChanges } from "../unsent.ts";
import type { ToClient } from "../wire/messages.ts";
import { epochOf } from "./epochs.ts";
import type { RetryableRoom, Status } from "./interface.ts";
import { Joiner } from "./joiner.ts";
import type { Link } from "./link.ts";
import { Loading } from "./loading.ts";
import type { LocalCopy } from "./local-copy.ts";
import { encodeAll, isEmpty } from "./local-copy-writer.ts";
import { type Applied, type LocalParts, LocalSync } from "./local-sync.ts";
import { isIncluded, mayReload, type Reloadable } from "./outdated.ts";
import { OwnOperations } from "./own-operations.ts";
import { RemotePresences } from "./presences.ts";
import { StatusCell } from "./status.ts";
import { UnstoredUpdates } from "./unstored.ts";

export interface RoomParts {
  readonly number: number;
  readonly name: string;
  readonly content: Content;
  /** Whether an earlier room has stored all that the content has. */
  readonly wasStored?: boolean;
  readonly token: () => string | Promise<string>;
  readonly copy: LocalCopy | undefined;
  readonly channel?: LocalParts["channel"];
  /** Resolves with a function if the browser has a copy of 1.x. It imports that copy, given the user that the server has named. */
  readonly oldCopy?: Promise<((user: string) => Promise<void>) | undefined> | undefined;
  /** Called when the server has named this client's user. */
  readonly identified?: (user: string) => void;
  readonly link: Link;
  /** Called when the program has changed the document. */
  readonly written?: () => void;
  /** `unsent` has the changes that neither the server nor the browser has stored yet, if the server may accept them. */
  readonly closed: (unsent?: Uint8Array) => void;
}

/** Delay before joining again when updates are missing, because the updates often arrive by themselves. */
const REJOIN_MS = 500;
/** Sent in place of a version to ask only whether the client may open the document, and who the client's user is. */
const ACCESS_QUERY = new Uint8Array();

/** Synchronizes one document with the server. */
export class OpenRoom implements RetryableRoom {
  readonly others: RemotePresences = new RemotePresences(() => this.#sendPresence(true));
  /** Receives the server's replies, and undefined when the room is closed or the connection is lost. Set by `requestIn`. */
  onReply: ((reply: (ToClient & { readonly kind: "reply" }) | undefined) => void) | undefined;
  /** The number of connections that were lost. */
  losses = 0;
  /** Undefined if the browser keeps no copy. */
  readonly local: LocalSync | undefined;
  readonly #parts: RoomParts;
  readonly #source: SyncSource;
  readonly #status = new StatusCell();
  readonly #unstored = new UnstoredUpdates();
  readonly #unsent: UnsentChanges;
  readonly #own: OwnOperations;
  readonly #joiner: Joiner;
  readonly #stop: () => void;
  /** `joining`: the client fetches a token, or waits for the reply. `refused`: the server has closed the room. */
  #phase: "idle" | "joining" | "joined" | "refused" = "idle";
  /** Stays true while a connected client joins again. */
  #isConnected = false;
  #mayWrite: boolean | undefined;
  #error: Error | undefined;
  #joinProblem: SyncProblemError | undefined;
  #presenceProblem: SyncProblemError | undefined;
  /** Whether the server may still have this room open. */
  #hasSentJoin = false;
  /** Joins that had no reply when their connection was lost. Each may still arrive, and replace this client's later join. */
  #lostJoins = 0;
  readonly #loading = new Loading();
  /** Whether the server may lack changes that were not sent, or whose reply was lost. */
  #isBehind = true;
  /** Whether the program has made changes since the room was last stored. */
  #hasOwnChanges: boolean;
  /** The server's version at the last join. */
  #joinedAt: Uint8Array | undefined;
  #isSendScheduled = false;
  #isRejoinScheduled = false;
  /** Whether the client has joined again because the last reply to joining could not be applied yet. */
  #hasRejoined = false;
  /** The epoch to which the updates of the server, the copy and the tabs have led. */
  #epoch: number;
  /** Set until the server has granted access. The copy must be loaded before the server's document, which may be of a later epoch. */
  #importOldCopy: ((user: string) => Promise<void>) | undefined;
  #user = "";
  #isAccessQuery = false;
  /** The refusal of an outdated copy, while the client asks for the whole document. */
  #outdated: RefusedError | undefined;
  /** Whether the user may not see this document. */
  #isForbidden = false;
  #isClosed = false;

  constructor(parts: RoomParts) {
    this.#parts = parts;
    this.#source = sourceOf(parts.content);
    this.#unsent = new UnsentChanges(parts.content);
    this.#own = new OwnOperations(parts.content, parts.copy !== undefined);
    this.#epoch = epochOf(parts.content);
    this.#hasOwnChanges = !parts.wasStored && !isEmpty(parts.content);
    this.#stop = onChange(parts.content, () => this.#scheduleSend());
    const { copy } = parts;
    this.local =
      copy &&
      new LocalSync({
        ...parts,
        copy,
        apply: (update) => this.#apply(update),
        receiveFromTab: (update) => this.#receiveFromTab(update),
        loaded: (hasChanged) => {
          if (!this.#hasOwnChanges && !this.#unsent.exist) this.#own.markLoaded();
          // The copy was loaded after joining, so the server may lack some of its changes.
          this.#isBehind ||= hasChanged;
          if (hasChanged && this.#isConnected) this.#markBehind();
          else this.updateStatus();
          this.#loading.finish();
        },
        changed: () => this.updateStatus(),
        isConnected: () => this.#isConnected,
        isStored: () => this.status.isStored,
      });
    void parts.oldCopy?.then((importOldCopy) => {
      this.#importOldCopy = importOldCopy;
      // The browser's database was too slow for the first join.
      if (importOldCopy && this.#hasSentJoin) this.join();
    });
    this.#joiner = new Joiner({
      token: parts.token,
      ready: this.local?.ready,
      send: (token) => this.#sendJoin(token),
      failed: (problem) => {
        this.#joinProblem = problem;
        this.#suspend("joining");
      },
    });
    this.updateStatus();
  }

  /** Vue puts no proxy, which cannot reach private fields, around an object with its own tag. */
  get [Symbol.toStringTag](): string {
    return "Room";
  }

  get loaded(): Promise<void> {
    return this.#loading.promise;
  }

  get name(): string {
    return this.#parts.name;
  }

  get status(): Status {
    const { value } = this.#status;
    // The room may not have heard of a change: it is closed, its listener comes later, or the change had no event.
    if ((value.isStored || value.isKept) && this.#unsent.exist) {
      this.#status.correct({ isStored: false, isKept: false });
      queueMicrotask(() => this.#send());
    }
    // A listener hears of an update before the room has passed it on.
    const { receiving } = this.#unsent;
    if (receiving && this.#status.value.isKept) this.#status.correct({ isKept: false });
    if (receiving?.isLocal && this.#status.value.isStored) this.#status.correct({ isStored: false });
    return this.#status.value;
  }

  /** Whether closing the page would lose changes that were made in it. */
  get hasUnsaved(): boolean {
    const { isStored, isKept, error } = this.status;
    const isDeleted = (error as RefusedError | undefined)?.code === "deleted";
    return (this.#hasOwnChanges || this.#unsent.exist) && !isStored && !isKept && !isDeleted;
  }

  /** Called when the browser's copy may have been deleted. `isForGood`: the program has discarded it, with its changes. */
  storeLost(isForGood: boolean): void {
    if (isForGood) this.#hasOwnChanges = false;
    this.local?.storeLost(isForGood);
  }

  onStatus(listener: (status: Status) => void): () => void {
    return addListener(this.#status.listeners, listener);
  }

  /** Joins the document on the server, and asks for missing changes. */
  join(): void {
    if (this.#isClosed || this.#error !== undefined || !this.#parts.link.isOpen) return;
    this.#phase = "joining";
    this.#joiner.start();
  }

  retry(): void {
    const code = (this.#error as RefusedError | undefined)?.code;
    if (this.#isClosed || this.#isConnected || code === "deleted") return;
    // The room's requests have failed. A second `leave` tells the server not to run those that it still holds.
    if (this.#error !== undefined) this.#parts.link.send({ kind: "leave", room: this.#parts.number });
    this.#error = undefined;
    this.#isForbidden = false;
    this.join();
    this.#parts.link.wake();
    this.updateStatus();
  }

  disconnected(): void {
    this.#joiner.cancel();
    if (this.#phase === "joining" && this.#hasSentJoin) this.#lostJoins++;
    this.#hasSentJoin = false;
    this.#joinProblem = undefined;
    this.losses++;
    this.#suspend("idle");
    this.onReply?.(undefined);
  }

  receive(message: ToClient): void {
    if (this.#error !== undefined) return;
    if (message.kind === "joined") {
      // The refusal of an earlier join has already scheduled the next one.
      if (this.#phase === "refused") return;
      if (this.#isAccessQuery) void this.#accessGranted();
      else if (this.#outdated) this.#reload(message, this.#outdated);
      else this.#joined(message);
    } else if (message.kind === "update") this.#receiveUpdate(message.update, "server");
    else if (message.kind === "stored") {
      this.#unstored.stored(message.number);
      this.#noticeSuccess();
      this.updateStatus();
    } else if (message.kind === "present") {
      const { replica, state, user } = message;
      if (replica === this.#parts.content.replica) this.#identified(user);
      else this.others.update(replica, state, user);
    } else if (message.kind === "refused") this.#refused(message);
    else if (message.kind === "reply") this.onReply?.(message);
  }

  get content(): Content {
    return this.#parts.content;
  }

  get progress(): number {
    return this.#parts.link.progress;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get route(): Pick<RoomParts, "link" | "number"> {
    return this.#parts;
  }

  /** Closes the room on the server. The client still keeps its changes in the browser. */
  fail(error: Error): void {
    this.#error ??= error;
    this.#joinProblem = undefined;
    this.#joiner.cancel();
    this.#leave();
    this.#suspend("refused");
  }

  /** Resolves once the changes so far are written to the browser's copy, or have failed. */
  async finishWrites(): Promise<void> {
    // The program may be in a transaction or a listener.
    await Promise.resolve();
    this.#send();
    await this.local?.confirm();
  }

  setPersistent(isPersistent: boolean | undefined): void {
    this.#status.set({ isPersistent });
  }

  updateStatus(): void {
    const { problem } = this.#parts.link;
    const isRefusal = problem instanceof RefusedError;
    const isSent = !this.#isSendScheduled;
    const error = this.#error ?? (isRefusal ? problem : undefined);
    // The browser's copy may still load the document.
    if (error)
      void Promise.resolve(this.local?.ready).then(
        () => this.#status.value.error && this.#loading.fail(error),
      );
    else if (!this.#isClosed) this.#loading.resume();
    if (!this.#isClosed) writeAccessOf(this.content).report(this, this.#mayWrite);
    this.#status.set({
      isConnected: this.#isConnected,
      isStored: isSent && !this.#isBehind && this.#unstored.isEmpty,
      isKept: isSent && this.local?.isKept === true,
      mayWrite: this.#mayWrite,
      error,
      problem:
        (isRefusal ? undefined : problem) ??
        this.#joinProblem ??
        this.local?.writer.problem ??
        this.#presenceProblem ??
        this.local?.problem,
    });
    if (!this.#status.value.isStored) return;
    if (this.#hasOwnChanges && !this.#unsent.exist) this.#own.markVerified();
    this.#hasOwnChanges = false;
    this.local?.confirmLater();
  }

  [Symbol.dispose](): void {
    if (this.#isClosed) return;
    this.#send();
    // A status listener may have closed the room.
    if (this.#isClosed) return;
    const unsent =
      this.hasUnsaved && !this.#error && this.#mayWrite !== false ? this.#sinceJoin() : undefined;
    // The uploader sends it, so a later room may find it on the server.
    if (unsent || this.local) this.#own.markPassedOn();
    this.#isClosed = true;
    this.#stop();
    writeAccessOf(this.content).report(this, undefined);
    this.#joiner.cancel();
    this.local?.close();
    this.#leave();
    this.#parts.closed(unsent);
    this.#isConnected = false;
    this.#status.correct({ isConnected: false });
    this.#loading.fail(
      this.#error ?? new RequestError("closed", "The room was closed before it had loaded."),
    );
    this.onReply?.(undefined);
  }

  #sinceJoin(): Uint8Array | undefined {
    try {
      return this.#joinedAt ? updateFor({ version: this.#joinedAt }, this.content) : encodeAll(this.content);
    } catch {
      // History was discarded since then.
      return encodeAll(this.content);
    }
  }

  #sendJoin(token: string): void {
    const { link, number, name, content } = this.#parts;
    // The server closes the connection of a client that joins twice.
    this.#leave();
    this.#phase = "joining";
    this.#isAccessQuery = this.#importOldCopy !== undefined;
    const version = this.#isAccessQuery
      ? ACCESS_QUERY
      : this.#outdated
        ? emptyVersion(content)
        : this.#source.version();
    const summary = !this.#isAccessQuery && !this.#outdated ? this.#source.summary?.() : undefined;
    try {
      link.send({
        kind: "join",
        room: number,
        document: name,
        replica: content.replica,
        token,
        version,
        summary,
        keepsHistory: this.#source.keepsHistory?.(),
      });
      this.#hasSentJoin = true;
    } catch (error) {
      this.fail(new RefusedError("invalid", `The document's name or the token cannot be sent: ${error}`));
    }
  }

  #leave(): void {
    if (this.#hasSentJoin) this.#parts.link.send({ kind: "leave", room: this.#parts.number });
    this.#hasSentJoin = false;
  }

  /** Called when the server has let this client open the document. Loads the user's copy of 1.x, and joins. */
  async #accessGranted(): Promise<void> {
    this.#isAccessQuery = false;
    await this.#importOldCopy?.(this.#user);
    await this.local?.loadMore();
    this.#importOldCopy = undefined;
    this.join();
  }

  /** Replaces an outdated copy with the server's document, unless that would lose a change. */
  #reload({ version, update }: ToClient & { readonly kind: "joined" }, refusal: RefusedError): void {
    const content = this.content as Content & Reloadable;
    if (!isIncluded(content, version)) return this.fail(refusal);
    if (this.#apply(update, false, (bytes) => content.reload(bytes)) === "changed")
      this.local?.writer.writeAll();
    this.#outdated = undefined;
    this.join();
  }

  #identified(user: string): void {
    this.#user = user;
    this.#parts.identified?.(user);
  }

  #joined(server: ToClient & { readonly kind: "joined" }): void {
    const { mayWrite, version, update } = server;
    this.#parts.link.resetBackoff();
    if (this.#own.conflictsWith(version)) {
      this.#isBehind = true;
      return this.fail(new RefusedError("replaced", reusedReplica(this.content.replica)));
    }
    const isNewWriter = this.#own.count === 0;
    const applied = update.length > 0 ? this.#receiveUpdate(update, "server") : "known";
    if (isNewWriter && !this.#hasOwnChanges && !this.#unsent.exist) this.#own.markVerified();
    this.local?.retryStored();
    // A listener may have closed the room.
    if (this.#error !== undefined || this.#isClosed) return;
    const isApplied = applied !== "pending" || this.#hasRejoined;
    this.#hasRejoined = applied === "pending";
    // The reply depends on changes that this content lacks. The next one includes them.
    if (!isApplied) return this.join();
    this.#send();
    this.#joiner.forgetToken();
    this.#phase = "joined";
    this.#isConnected = true;
    this.#mayWrite = mayWrite;
    this.#joinedAt = version.slice();
    this.#unstored.clear();
    this.#isBehind = !mayWrite && !this.#includesLocalChanges(version);
    // Sends changes that were made offline, in this tab or in another tab.
    try {
      const missing = mayWrite
        ? (this.#own.toCompareWith(version) ?? missingIn(server, this.content))
        : undefined;
      if (missing !== undefined) this.#write(missing);
    } catch (error) {
      // The client has discarded history that the server lacks.
      this.#isBehind = true;
      return this.fail(error as Error);
    }
    // The token has worked, but a server that could not store the changes may fail again.
    if (this.#joinProblem?.code === "token") this.#joinProblem = undefined;
    this.#noticeSuccess();
    this.#sendPresence();
    this.updateStatus();
    this.#loading.finish();
  }

  /** A join has succeeded only once the changes are stored. Otherwise a full disk would make the client send them without a pause. */
  #noticeSuccess(): void {
    if (this.#phase !== "joined" || this.#unstored.hasFirst) return;
    this.#joiner.succeeded();
    this.#joinProblem = undefined;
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
    if (this.#isSendScheduled || !this.#unsent.exist) return;
    this.#isSendScheduled = true;
    this.updateStatus();
    queueMicrotask(() => this.#send());
  }

  #send(): void {
    if (this.#isClosed) return;
    const wasScheduled = this.#isSendScheduled;
    this.#isSendScheduled = false;
    if (!this.#unsent.exist) return wasScheduled ? this.updateStatus() : undefined;
    const update = this.#unsent.take();
    this.#hasOwnChanges = true;
    this.#parts.written?.();
    // The program itself has begun an epoch, without which the copy's later updates cannot be applied.
    if (this.#epoch !== epochOf(this.content)) this.local?.writer.writeAll();
    this.#epoch = epochOf(this.content);
    this.local?.addOwn(update);
    // Only a join tells a reader whether the server has these changes from another client.
    if (this.#mayWrite === false && !this.#isBehind) this.#scheduleRejoin();
    this.#write(update);
  }

  #write(update: Uint8Array): void {
    // While the client joins again, its rights are unknown.
    if (this.#phase === "joined" && this.#mayWrite) {
      const number = this.#unstored.add(update);
      this.#own.markSent(update);
      this.#parts.link.send({ kind: "update", room: this.#parts.number, number, update });
    } else this.#isBehind = true;
    this.updateStatus();
  }

  #receiveFromTab(update: Uint8Array): void {
    // A client that may only read could never learn that the change is stored. It gets the change from the server instead.
    if (!this.#isForbidden && (!this.#isConnected || this.#mayWrite)) this.#receiveUpdate(update, "tab");
  }

  /** Applies an update from others. Also stores and forwards it: the tab that made the change may have been closed. */
  #receiveUpdate(update: Uint8Array, from: "server" | "tab"): Applied {
    const { pendingBytes } = this.#source;
    const applied = this.#apply(update, from === "tab");
    // Another client has sent changes that this reader had before the server.
    if (applied === "known" && this.#isBehind && this.#phase === "joined") this.#scheduleRejoin();
    // If that tab is closed before it connects, the next page needs the stored updates of its epoch. So do not replace them.
    if (applied === "other-epoch" && from === "tab") this.#parts.copy?.forgetKeys();
    if (applied !== "changed") return applied;
    // The update has also made pending updates applicable, which are not stored yet.
    if (this.#source.pendingBytes < pendingBytes) this.local?.writer.writeAll();
    else this.local?.writer.add(update);
    if (from === "tab") this.#write(update);
    else {
      this.local?.retryStored();
      this.updateStatus();
    }
    return applied;
  }

  #apply(update: Uint8Array, isLocal = true, apply?: (update: Uint8Array) => ApplyReport): Applied {
    const { content } = this.#parts;
    const epoch = epochOf(content);
    try {
      const { applied, held } = this.#unsent.receive(update, isLocal, apply);
      // A document does not buffer an update whose abbreviated replica ids are ambiguous.
      if (held > 0 && content.pendingBytes === 0) this.#markBehind();
      else if (held > 0) this.#scheduleRejoin();
      // The update that begins an epoch may have no operations.
      return applied > 0 || epochOf(content) !== epoch ? "changed" : held > 0 ? "pending" : "known";
    } catch (error) {
      try {
        // An invalid update throws again. A valid one has been applied, and the error came from a listener.
        content.apply(update);
      } catch {
        // A tab in another epoch sends its changes again once it has joined.
        if (isLocal && (error as { code?: string }).code === "CRDT_HISTORY_FORGOTTEN") return "other-epoch";
        this.fail(error as Error);
        return "rejected";
      }
      reportListenerError(error);
      return "changed";
    } finally {
      this.#epoch += epochOf(content) - epoch;
      this.#scheduleSend();
    }
  }

  /** Called when the server may lack unknown changes. Joining again shows which changes are missing. */
  #markBehind(): void {
    this.#isBehind = true;
    this.updateStatus();
    this.#scheduleRejoin();
  }

  /** Joins again later if updates are still pending, to get the changes that they depend on. */
  #scheduleRejoin(): void {
    if (this.#isRejoinScheduled || !this.#parts.link.isOpen) return;
    this.#isRejoinScheduled = true;
    setTimeout(() => {
      this.#isRejoinScheduled = false;
      const isNeeded = this.#source.pendingBytes > 0 || this.#isBehind;
      if (this.#isClosed || !isNeeded || this.#phase === "refused") return;
      // The missing changes may be in a long message that is still arriving.
      if (this.#phase === "joining" || this.#parts.link.isReceiving) this.#scheduleRejoin();
      else this.join();
    }, REJOIN_MS);
  }

  #refused({ isFinal, code, reason }: ToClient & { readonly kind: "refused" }): void {
    // This join was sent before the history that came with the last refusal. The next one is already scheduled.
    if (this.#phase === "refused" && code === "invalid") return;
    if (!this.#outdated && mayReload(this.content, code, reason)) {
      this.#outdated = new RefusedError("invalid", reason);
      this.#suspend("joining");
      // Another tab's stored changes could not be read once the copy is replaced.
      return void Promise.resolve(this.local?.loadMore()).then(() => this.join());
    }
    const mayBeOwnJoin = code === "replaced" && this.#lostJoins > 0;
    if (mayBeOwnJoin) this.#lostJoins--;
    if (!isFinal || mayBeOwnJoin) {
      // The browser's copy may lack the same changes as the server.
      if (code === "not-stored") this.local?.writer.writeAll();
      const isProblem = code === "unavailable" || code === "not-stored";
      this.#joiner.startLater(code !== "unavailable");
      this.#joinProblem = isProblem ? new SyncProblemError("unavailable", reason) : undefined;
      return this.#suspend("refused");
    }
    if (code === "forbidden" && this.#joiner.retryIfStale()) return this.#suspend("joining");
    if (code === "replaced") this.#own.markRefused();
    this.#isForbidden = code === "forbidden" || code === "deleted";
    if (this.#isForbidden) this.#mayWrite = false;
    this.#isBehind ||= code === "deleted";
    this.#isConnected = false;
    this.#error = new RefusedError(code, reason);
    // If this fails, the next page that opens the document deletes the copy.
    if (code === "deleted") this.#parts.copy?.delete().catch(() => {});
    this.fail(this.#error);
  }

  /** Called when the document becomes unavailable. */
  #suspend(phase: "idle" | "joining" | "refused"): void {
    this.#phase = phase;
    if (phase !== "joining") this.#outdated = undefined;
    this.#isConnected = false;
    this.#isBehind ||= !this.#unstored.isEmpty;
    this.updateStatus();
    this.others.clear();
  }

  #sendPresence(isChanged = false): void {
    const { link, number } = this.#parts;
    const { own } = this.others;
    if (!this.#isConnected) return;
    const max = link.presenceBytesMax ?? own.length;
    const reason = `The presence state is not shared: the server's presenceBytesMax allows ${max} characters of JSON.`;
    this.#presenceProblem = own.length > max ? new SyncProblemError("presence-too-large", reason) : undefined;
    if (own !== "" || isChanged)
      link.send({ kind: "present", room: number, state: own.length > max ? "" : own });
    this.updateStatus();
  }
}
