import {
  CrdtError,
  HistoryForgottenError,
  LimitExceededError,
  Reader,
  ReplicaReusedError,
} from "@coterie/crdt";
import { callAuthorize, Heartbeat, POLICY, RESTART } from "@coterie/node-kit/web-server";
import { missedHistory } from "../../catch-up.ts";
import { DocumentDeletedError, reusedReplica } from "../../errors.ts";
import { WIRE_VERSION } from "../../wire/handshake.ts";
import { clientMessages, laneOf, serverMessages, type ToClient, type ToServer } from "../../wire/messages.ts";
import { Inbox, type Later, Outbox, type Socket } from "../../wire/outbox.ts";
import type { Documents } from "../documents/documents.ts";
import type { Member, SharedDocument } from "../documents/shared-document.ts";
import { faultOfName } from "../names.ts";
import { type HeldMessage, HeldMessages } from "./held-messages.ts";
import { type Handlers, RequestQueue } from "./requests.ts";

/** A browser shows only whole messages, and waits 10 seconds for an answer. At 1 kB/s, a part arrives within that time. */
const PART_BYTES = 1 << 13;
/** A client's ping waits behind its upload. So the server sends a pong unasked whenever this many bytes have arrived. */
const PONG_BYTES = 1 << 11;

const NOT_APPLIED = "The server cannot apply this page's changes yet. The page sends what the server lacks.";

const DISK_FULL = "The server's disk is full. The page sends its changes later.";
const RIGHTS_CHANGED = "The page's rights must be checked again.";

/** A client's rights to a document, and its user. */
export interface AccessRights {
  readonly mayWrite: boolean;
  /** Default: `mayWrite`. */
  readonly mayReadHistory?: boolean;
  readonly user: string;
  /** After this time, the client must join again. */
  readonly expiresInMs?: number | undefined;
}

const readsHistory = (rights: AccessRights): boolean => rights.mayReadHistory ?? rights.mayWrite;

export interface ConnectionSettings {
  readonly later: Later;
  readonly documents: Documents;
  /** Returns the client's rights to a document; undefined if it may not open it. */
  readonly authorize: (document: string, token: string) => Promise<AccessRights | undefined>;
  /** The reason that a denied client gets, if more is known than that it has no rights. */
  readonly denial?: string | undefined;
  readonly handlers?: Handlers;
  readonly hasRoom?: () => boolean;
  readonly messageBytesMax: number;
  readonly outboxBytesMax: number;
  readonly presenceBytesMax: number;
  readonly roomsMax: number;
  readonly timeoutMs: number;
}

/** A document on this connection; `open` is undefined while it is being opened. */
interface Room {
  readonly document: string;
  readonly token: string;
  granted?: AccessRights;
  cancelExpiry?: () => void;
  /** Cancels the expiry that the last `reauthorize` has found, which may come before that of the join. */
  cancelNewExpiry?: () => void;
  open?: { readonly shared: SharedDocument; readonly member: Member; readonly mayWrite: boolean };
}

/** One client's connection. */
export class Connection {
  readonly #socket: Socket;
  readonly #settings: ConnectionSettings;
  readonly #inbox: Inbox;
  readonly #outbox: Outbox;
  #requests: RequestQueue | undefined;
  readonly #rooms = new Map<number, Room>();
  /** Rooms that get no updates for now because the client reads too slowly, with the last version sent to each room. */
  readonly #behind = new Map<number, Uint8Array>();
  /** The presence states that a client which reads too slowly has not been sent, by room and replica. */
  readonly #latePresences = new Map<number, Map<string, ToClient>>();
  /** The length of the discarded history that each room was sent, until it has joined again. */
  readonly #sentHistory = new Map<number, number>();
  readonly #held: HeldMessages;
  readonly #heartbeat: Heartbeat;
  /** `isCurrent` is false if the rights may have changed since `authorize` was called. */
  #runningUpload: { isCurrent: boolean } | undefined;
  #bytesSincePong = 0;
  #isClosed = false;

  constructor(socket: Socket, settings: ConnectionSettings) {
    this.#socket = socket;
    this.#settings = settings;
    this.#inbox = new Inbox(settings.messageBytesMax, (start, bytes) => this.#tooLarge(start, bytes));
    this.#outbox = new Outbox(socket, settings.later, PART_BYTES);
    this.#held = new HeldMessages(settings, (message) => this.#drop(message));
    this.#heartbeat = new Heartbeat(
      settings.later,
      settings.timeoutMs,
      () => socket.ping?.(),
      () => this.close(),
    );
  }

  /** Sends the first message. `offered` is the highest version of the messages that the client knows. */
  welcome(offered: number): void {
    const { presenceBytesMax } = this.#settings;
    this.#send({ kind: "welcome", version: Math.min(offered, WIRE_VERSION), presenceBytesMax });
  }

  /** Called when the browser has answered a ping frame. A hidden page may run no timers, and so send no pings of its own. */
  markAlive(): void {
    this.#heartbeat.markAlive();
  }

  /** Called for the bytes that arrive on the network, also if they do not complete a message. */
  noticeBytes(count: number): void {
    this.markAlive();
    this.#bytesSincePong += count;
    if (this.#bytesSincePong < PONG_BYTES) return;
    this.#bytesSincePong = 0;
    this.#send({ kind: "pong" });
  }

  receive(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    this.markAlive();
    try {
      const whole = this.#inbox.receive(bytes);
      if (whole !== undefined) this.#handle(clientMessages.decode(whole));
    } catch (error) {
      if (!(error instanceof CrdtError)) throw error;
      this.close(POLICY, "Invalid message.");
    }
  }

  /** Closes the connection, unless the client has closed it already. */
  close(code?: number, reason?: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#heartbeat.stop();
    this.#outbox.close();
    this.#requests?.close();
    for (const room of this.#rooms.keys()) this.#leave(room);
    this.#socket.close(code, reason);
  }

  restart(): void {
    this.close(RESTART, "The server stops.");
  }

  /**
   * Asks `authorize` again for the selected rooms. If the answer differs, the client must join again. It then brings a new token,
   * so a token that has only expired does not cost the client its rights.
   */
  async reauthorize(isSelected: (document: string, user: string | undefined) => boolean): Promise<void> {
    if (this.#runningUpload) this.#runningUpload.isCurrent = false;
    for (const [number, room] of [...this.#rooms]) {
      const { document, token, granted } = room;
      if (!isSelected(document, granted?.user)) continue;
      // A call of `authorize` that is still running may have read the old rights.
      const current = granted && (await this.#authorize(document, token).catch(() => undefined));
      const isSame =
        current &&
        current.mayWrite === granted.mayWrite &&
        current.user === granted.user &&
        readsHistory(current) === readsHistory(granted);
      if (this.#rooms.get(number) !== room) continue;
      room.cancelNewExpiry?.();
      if (!isSame) this.#endGrant(number);
      else if (current.expiresInMs !== undefined)
        room.cancelNewExpiry = this.#settings.later(current.expiresInMs, () => this.#endGrant(number));
    }
  }

  #endGrant(room: number): void {
    const { document, granted } = this.#rooms.get(room)!;
    if (granted !== undefined) this.#held.begin(room, document, granted.user);
    this.#refuse(room, false, "rights-changed", RIGHTS_CHANGED);
  }

  /** A client sends an update again when it joins, but waits for the reply to a request. */
  #drop(message: HeldMessage): void {
    if (message.kind === "update") return;
    const [{ room, id }, reason] = [message, "The document is not open at the moment."];
    this.#send({ kind: "reply", room, id, code: "unavailable", reason, body: new Uint8Array() });
  }

  #request(request: ToServer & { readonly kind: "request" }): void {
    const { room, id } = request;
    const { later, handlers = {}, documents, messageBytesMax, outboxBytesMax } = this.#settings;
    const found = this.#rooms.get(room);
    if (found?.open === undefined) return this.#held.add(request);
    this.#requests ??= new RequestQueue({
      later,
      handlers,
      bytesMax: messageBytesMax,
      hasRoom: () => this.#outbox.bytes <= outboxBytesMax,
      warn: (document, error) => documents.warn(document, error),
    });
    const { member, mayWrite } = found.open;
    this.#requests.add(
      request.method,
      {
        document: found.document,
        user: member.user,
        mayWrite,
        mayReadHistory: !member.isDeniedHistory,
        body: request.body,
      },
      {
        isWanted: () => this.#rooms.get(room) === found,
        send: (reply) => this.#send({ kind: "reply", room, id, ...reply }),
      },
    );
  }

  #handle(message: ToServer): void {
    if (message.kind === "join" || message.kind === "leave") this.#held.notice(message.kind, message.room);
    if (message.kind === "ping") this.#send({ kind: "pong" });
    else if (message.kind === "join") void this.#join(message);
    else if (message.kind === "leave") this.#leave(message.room);
    else if (message.kind === "request") this.#request(message);
    else if (message.kind === "upload") void this.#upload(message);
    else {
      // The room may have been closed in the meantime.
      const open = this.#rooms.get(message.room)?.open;
      if (message.kind === "update") {
        if (open === undefined) this.#held.add(message);
        else void this.#write(message, open);
      } else if (open !== undefined) {
        // A state that is too large removes the previous one, which is outdated. The document stays open.
        const fits = message.state.length <= this.#settings.presenceBytesMax;
        open.shared.setMemberPresence(open.member, fits ? message.state : "");
      }
    }
  }

  /** Rejects only what a message beyond the limit belongs to: a presence state, a request or a room. */
  #tooLarge(start: Uint8Array, bytes: number): void {
    const { kind, room, id = 0 } = clientMessages.decodeStart(start);
    const what =
      kind === "join"
        ? "The name, token and version have"
        : kind === "update" || kind === "upload"
          ? "The changes have"
          : "The request has";
    const reason = `${what} ${bytes} bytes. The server's messageBytesMax allows ${this.#settings.messageBytesMax}.`;
    if (kind === "present") this.#handle({ kind, room, state: "" });
    else if (kind === "request")
      this.#send({ kind: "reply", room, id, code: "too-large", reason, body: new Uint8Array() });
    else this.#refuse(room, true, "too-large", reason);
  }

  #authorize(document: string, token: string): Promise<AccessRights | undefined> {
    const { authorize, later } = this.#settings;
    return callAuthorize(later, () => authorize(document, token));
  }

  async #join(message: ToServer & { readonly kind: "join" }): Promise<void> {
    const { room, document, replica, token, version } = message;
    const { documents, roomsMax } = this.#settings;
    if (this.#rooms.has(room)) return this.close(POLICY, "This room is already open.");
    if (this.#rooms.size >= roomsMax)
      return this.#refuse(
        room,
        true,
        "limit",
        `A page may have at most ${roomsMax} documents open (roomsMax).`,
      );
    const nameFault = faultOfName(document);
    if (nameFault !== undefined) return this.#refuse(room, true, "invalid", nameFault);
    const opening: Room = { document, token };
    this.#rooms.set(room, opening);
    const isOpen = (): boolean => this.#rooms.get(room) === opening;
    let asked: SharedDocument | undefined;
    try {
      const granted = await this.#authorize(document, token);
      if (!isOpen()) return;
      if (granted === undefined) return this.#deny(room, document);
      const { mayWrite, user } = granted;
      this.#send({ kind: "present", room, replica, state: "", user });
      if (version.length === 0) {
        this.#rooms.delete(room);
        return this.#send({ kind: "joined", room, mayWrite, version, update: version });
      }
      opening.granted = granted;
      if (granted.expiresInMs !== undefined)
        opening.cancelExpiry = this.#settings.later(granted.expiresInMs, () => this.#endGrant(room));
      await documents.use(
        document,
        (shared) => {
          if (!isOpen()) return;
          asked = shared;
          const member = this.#createMember(message, granted, shared);
          const update = shared.join(member, version, message.summary) ?? new Uint8Array();
          opening.open = { shared, member, mayWrite };
          this.#sentHistory.delete(room);
          for (const held of this.#held.take(room, document, user, mayWrite)) this.#handle(held);
          if (!isOpen()) return;
          const joined = {
            kind: "joined",
            room,
            mayWrite,
            version: shared.source.version(),
            update,
            summary: mayWrite && shared.source.lacks(version) ? shared.source.summary() : undefined,
          } as const;
          // Waits for the disk, because the client treats everything in the server's version as stored.
          const storing = shared.whenStored();
          if (storing === undefined) this.#send(joined);
          else
            storing.then(
              () => isOpen() && this.#send(joined),
              // The document was closed, and the client has been notified.
              () => {},
            );
        },
        true,
      );
    } catch (error) {
      if (!isOpen()) return;
      // The archive has text that was deleted later. Only a writer needs it: a reader's page loads the document afresh.
      const { granted } = opening;
      if (!(error instanceof HistoryForgottenError && granted && (granted.mayWrite || readsHistory(granted))))
        return this.#refuseJoin(room, document, error);
      const content = asked?.content;
      await documents.discardedHistory(document).then(
        (history) => {
          if (!isOpen()) return;
          const [from, to] = missedHistory(message, content, history);
          if (to > (this.#sentHistory.get(room) ?? 0))
            this.#sendDiscardedHistory(room, to, history.slice(from, to));
          else this.#refuseJoin(room, document, error);
        },
        (failure: unknown) => isOpen() && this.#refuseJoin(room, document, failure),
      );
    }
  }

  async #upload({ room, document, token, updates }: ToServer & { readonly kind: "upload" }): Promise<void> {
    if (this.#runningUpload || this.#rooms.has(room))
      return this.close(POLICY, "An upload is not expected now.");
    const nameFault = faultOfName(document);
    if (nameFault !== undefined) return this.#refuse(room, true, "invalid", nameFault);
    const upload = { isCurrent: true };
    this.#runningUpload = upload;
    try {
      const granted = await this.#authorize(document, token);
      if (granted === undefined) return this.#deny(room, document);
      const sender = { replica: "", user: granted.user };
      this.#send({ kind: "present", room, state: "", ...sender });
      if (!granted.mayWrite)
        return this.#refuse(room, true, "forbidden", `This page may only read ${document}.`);
      if (this.#settings.hasRoom?.() === false) return this.#refuse(room, false, "unavailable", DISK_FULL);
      const all: Uint8Array[] = [];
      for (const reader = new Reader(updates); reader.left > 0;) all.push(reader.block());
      const store = async (shared: SharedDocument): Promise<void> => {
        if (!upload.isCurrent || this.#isClosed)
          return this.#refuse(room, false, "rights-changed", RIGHTS_CHANGED);
        // The tabs of a browser may have stored an update before one that it depends on.
        const isPending = (update: Uint8Array): boolean => shared.write(sender, update) === undefined;
        if (all.filter(isPending).some(isPending)) return this.#refuse(room, true, "not-stored", NOT_APPLIED);
        await shared.whenStored();
        this.#send({ kind: "stored", room, number: 0 });
      };
      if (all.length === 0) this.#send({ kind: "stored", room, number: 0 });
      else await this.#settings.documents.use(document, store, true);
    } catch (error) {
      this.#refuseJoin(room, document, error);
    } finally {
      this.#runningUpload = undefined;
    }
  }

  #deny(room: number, document: string): void {
    this.#refuse(room, true, "forbidden", this.#settings.denial ?? `This page may not open ${document}.`);
  }

  #refuseJoin(room: number, document: string, error: unknown): void {
    if (error instanceof DocumentDeletedError) this.#refuse(room, true, "deleted", error.message);
    else if (error instanceof ReplicaReusedError)
      this.#refuse(room, true, "replaced", reusedReplica(error.replica));
    else if (error instanceof CrdtError) this.#refuse(room, true, "invalid", contentMismatch(error));
    else {
      this.#refuse(room, false, "unavailable", "The document cannot be opened now.");
      this.#settings.documents.warn(document, error);
    }
  }

  /** Sends discarded history to a client, which then joins again. */
  #sendDiscardedHistory(room: number, length: number, missed: readonly Uint8Array[]): void {
    this.#sentHistory.set(room, length);
    for (const update of missed) this.#send({ kind: "update", room, update });
    this.#refuse(room, false, "unavailable", "The page was offline for a long time and joins again.");
  }

  #createMember(
    { room, replica, keepsHistory }: ToServer & { readonly kind: "join" },
    granted: AccessRights,
    shared: SharedDocument,
  ): Member {
    return {
      replica,
      user: granted.user,
      isDeniedHistory: !readsHistory(granted),
      keepsHistory: keepsHistory === true && readsHistory(granted),
      update: (update) => this.#forward(room, shared, update),
      presence: (replica, state, user) =>
        this.#forwardPresence({ kind: "present", room, replica, state, user }),
      refuse: (isFinal, code, reason) => this.#refuse(room, isFinal, code, reason),
    };
  }

  async #write(
    message: ToServer & { readonly kind: "update" },
    { shared, member, mayWrite }: NonNullable<Room["open"]>,
  ): Promise<void> {
    const { room, number, update } = message;
    if (!mayWrite) return this.#refuse(room, true, "forbidden", `This page may only read ${shared.name}.`);
    if (this.#settings.hasRoom?.() === false) return this.#refuse(room, false, "unavailable", DISK_FULL);
    let stored: Promise<void> | undefined;
    try {
      stored = shared.write(member, update);
    } catch (error) {
      if (!(error instanceof CrdtError)) throw error;
      return this.#refuseJoin(room, shared.name, error);
    }
    if (stored === undefined) return this.#refuse(room, false, "not-stored", NOT_APPLIED);
    // If storing fails, the document is closed for all clients. They join again, and send what the server lacks.
    await stored.then(
      () => this.#send({ kind: "stored", room, number }),
      () => {},
    );
  }

  /** Forwards an update from others. A client that reads too slowly gets all missed changes later, as one update. */
  #forward(room: number, shared: SharedDocument, update: Uint8Array): void {
    if (this.#behind.has(room)) return;
    this.#send({ kind: "update", room, update });
    if (this.#outbox.bytes <= this.#settings.outboxBytesMax) return;
    this.#behind.set(room, shared.source.version());
    this.#outbox.whenDrained(() => this.#catchUp());
  }

  /** A client that reads too slowly gets only the latest state of each other client. */
  #forwardPresence(message: ToClient & { readonly kind: "present" }): void {
    const late = this.#latePresences.get(message.room);
    if (late === undefined && this.#outbox.bytes <= this.#settings.outboxBytesMax) return this.#send(message);
    this.#latePresences.set(message.room, (late ?? new Map()).set(message.replica, message));
    this.#outbox.whenDrained(() => this.#catchUp());
  }

  #catchUp(): void {
    const behind = [...this.#behind];
    this.#behind.clear();
    for (const [room, version] of behind) {
      const open = this.#rooms.get(room)?.open;
      const update = open?.shared.since(open.member, version);
      if (update !== undefined) this.#send({ kind: "update", room, update });
    }
    for (const late of this.#latePresences.values()) for (const message of late.values()) this.#send(message);
    this.#latePresences.clear();
  }

  #leave(room: number): void {
    const found = this.#rooms.get(room);
    this.#rooms.delete(room);
    this.#behind.delete(room);
    this.#latePresences.delete(room);
    found?.cancelExpiry?.();
    found?.cancelNewExpiry?.();
    found?.open?.shared.leave(found.open.member);
  }

  #refuse(room: number, isFinal: boolean, code: string, reason: string): void {
    this.#leave(room);
    this.#send({ kind: "refused", room, isFinal, code, reason });
  }

  #send(message: ToClient): void {
    if (!this.#isClosed) this.#outbox.send(serverMessages.encode(message), laneOf(message));
  }
}

/** Explains why a document could not be read. Usually, the client, the server and the stored data disagree on the schema. */
function contentMismatch(error: CrdtError): string {
  const { message } = error;
  if (error instanceof HistoryForgottenError)
    return `The server lacks the discarded history that it needs to merge this page's copy, as after an import, or the page may not read that history. Save the page's changes elsewhere, call deleteKept(name), and open the document with new content. (${message})`;
  if (error instanceof LimitExceededError)
    return `The document has reached a limit on the server. ${message} Split it into several documents.`;
  return `The server cannot read this page's data or the stored document. Check that the server's option content matches what this page has opened. If it does, the data on the server or in this browser may have been stored with an incompatible schema. (${message})`;
}
