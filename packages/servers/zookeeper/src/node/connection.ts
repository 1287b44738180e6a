import { randomBytes } from "node:crypto";
import type { Socket } from "node:net";
import { costOfCall } from "@coterie/log-engine/internal";
import { allows, Perms } from "../core/acl.ts";
import { code, op } from "../core/codes.ts";
import type { ClientWrite, Operation, Reply } from "../core/commands.ts";
import { errorCodeOf } from "../core/machine.ts";
import type { Change } from "../core/tree.ts";
import { forgesReconfiguration } from "../core/writes.ts";
import { Frames, frameOf } from "../jute/frames.ts";
import { JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";
import { Authentication } from "./access/authentication.ts";
import { answerWord } from "./monitoring/four-letter-words.ts";
import { read } from "./reads.ts";
import type { ClientConnection, Server } from "./server.ts";
import { batchBytesMax } from "./write-batcher.ts";

const writes: ReadonlySet<number> = new Set([
  op.create,
  op.create2,
  op.createContainer,
  op.createTtl,
  op.delete,
  op.setData,
  op.setAcl,
  op.multi,
]);

/** A received frame and its time of arrival. */
interface ReceivedFrame {
  readonly frame: Uint8Array;
  readonly at: number;
  request?: Request;
}

interface Request {
  readonly xid: number;
  readonly type: number;
  readonly record: Uint8Array;
}

/** While more requests than this are pending, the server stops reading from the client. */
const requestsMax = 1_000;
/**
 * While more bytes of replies than this are unsent, the server processes no further request of the client. A socket reports
 * progress only when it is empty, which must happen several times in a session's timeout, also on a thin link.
 */
const unsentBytesMax = 65_536;
/** The largest number of operations per log entry. */
const operationsMax = 200;
const noRecord = new Uint8Array(0);
const eventXid = -1;
/** The header of a reply: xid, zxid and error. */
const headerBytes = 16;
const passwordBytes = 16;

/** Serves a new client, unless its address has too many connections. `subject`: the name in its verified certificate. */
export function admit(server: Server, socket: Socket, subject?: string): void {
  const { connectionsPerAddressMax: most } = server.settings;
  const connection = new Connection(server, socket, subject);
  const same = [...server.connections].filter(({ address }) => address === connection.address).length;
  if (most > 0 && same >= most) connection.close();
  else server.connections.add(connection);
}

/** A client connection. Requests are answered in order, and a watch fires before its client can see the change. */
class Connection implements ClientConnection {
  /** The name of the connection in the log. */
  readonly name: string;
  readonly address: string;
  readonly openedAt: number;
  session = 0n;
  timeoutMs = 0;
  received = 0;
  sent = 0;
  lastOperation: number | undefined;
  readonly #server: Server;
  readonly #socket: Socket;
  readonly #frames: Frames;
  readonly #waiting: ReceivedFrame[] = [];
  readonly #auth: Authentication;
  isReadOnly = false;
  #isServing = false;
  #isCorked = false;

  constructor(server: Server, socket: Socket, subject: string | undefined) {
    this.#server = server;
    this.#socket = socket;
    this.name = server.newName();
    this.address = (socket.remoteAddress ?? "").replace(/^::ffff:/, "");
    this.openedAt = server.now;
    this.#auth = new Authentication(this.address, server.settings, subject);
    this.#frames = new Frames(server.settings.requestBytesMax);
    socket.setNoDelay(true);
    socket.on("data", (chunk: Buffer) => this.#onData(chunk));
    socket.on("error", () => socket.destroy());
    socket.on("close", () => server.closed(this));
  }

  get port(): number {
    return this.#socket.remotePort ?? 0;
  }

  get isSecure(): boolean {
    return "encrypted" in this.#socket;
  }

  get queued(): number {
    return this.#waiting.length;
  }

  close(): void {
    this.#socket.destroy();
  }

  #onData(chunk: Buffer): void {
    if (this.#socket.writableEnded) return;
    this.#frames.add(chunk);
    if (this.session === 0n && !this.#isServing) {
      const word = this.#frames.head;
      if (word !== undefined && /^[a-z]{4}$/.test(word))
        return void this.#socket.end(answerWord(this.#server, word));
    }
    const at = this.#server.clock.now();
    try {
      for (let frame = this.#frames.next(); frame !== undefined; frame = this.#frames.next()) {
        this.received++;
        this.#waiting.push({ frame, at });
      }
    } catch {
      return this.close();
    }
    if (this.#waiting.length > requestsMax) this.#socket.pause();
    if (this.session !== 0n) this.#server.counters.received++;
    this.#renew();
    void this.#serve();
  }

  #renew(): void {
    if (this.session !== 0n) this.#server.sessionActive(this.session, this.timeoutMs);
  }

  /** Processes the pending requests one after the other. Consecutive writes go into the log together. */
  async #serve(): Promise<void> {
    if (this.#isServing) return;
    this.#isServing = true;
    try {
      while (this.#waiting.length > 0 && !this.#socket.destroyed && !this.#socket.writableEnded) {
        if (this.session === 0n) await this.#connect(new JuteReader(this.#waiting.shift()!.frame));
        else {
          const answering = this.#processNext();
          if (answering !== undefined) {
            await answering;
            // The client's pings are not read during a pause.
            if (this.#socket.isPaused()) this.#renew();
          }
        }
        if (this.#socket.writableLength > unsentBytesMax) await this.#drained();
        if (this.#socket.isPaused() && this.#waiting.length < requestsMax / 2) this.#socket.resume();
      }
    } catch {
      // There is no majority, or the request is invalid. The client reconnects to this server or to another one.
      this.close();
    } finally {
      this.#isServing = false;
    }
  }

  #drained(): Promise<void> {
    const socket = this.#socket;
    if (!socket.writableNeedDrain) return Promise.resolve();
    return new Promise((resolve) => {
      const done = (): void => {
        socket.off("drain", done).off("close", done);
        // A client that reads is alive. Its pings may wait behind its requests, and some clients send none while they read.
        if (!socket.destroyed) this.#renew();
        resolve();
      };
      socket.on("drain", done).on("close", done);
    });
  }

  // --- Sessions ----------------------------------------------------------------------------------------------------------

  async #connect(record: JuteReader): Promise<void> {
    record.int();
    const lastZxid = Number(record.long());
    const { shortest, longest } = this.#server.sessionMs;
    const timeoutMs = Math.min(longest, Math.max(shortest, record.int()));
    const asked = record.long();
    const given = record.buffer() ?? noRecord;
    // Old clients do not send the read-only flag, and do not expect this flag in the reply.
    const sendsReadOnly = record.left > 0;
    const acceptsReadOnly = sendsReadOnly && record.bool();
    const isNew = asked === 0n;
    const session = isNew ? this.#server.newSession() : asked;
    const password = isNew ? new Uint8Array(randomBytes(passwordBytes)) : given;
    if (this.#server.isReadOnly) {
      // Without a majority, the session cannot be checked. It is valid only at this server until there is a majority again.
      this.isReadOnly = acceptsReadOnly && lastZxid <= this.#server.zxid;
      return this.isReadOnly ? this.#confirm(session, password, timeoutMs, true) : this.close();
    }
    // Closes the connection early, so that the client can find another server before its session expires.
    if (this.#server.isCutOff(timeoutMs / 4)) return this.close();
    this.timeoutMs = timeoutMs;
    const connect = { type: "connect", session, password, timeoutMs, connection: this.name, isNew } as const;
    const { refused } = await this.#server.propose(connect, timeoutMs);
    const isReadOnly = sendsReadOnly ? false : undefined;
    if (refused) {
      this.#confirm(0n, new Uint8Array(passwordBytes), 0, isReadOnly);
      this.#socket.end();
    } else if (lastZxid > this.#server.zxid) {
      // The client has already seen a later state at another server, and must not see an earlier one.
      this.close();
    } else {
      this.#confirm(session, password, timeoutMs, isReadOnly);
      this.#server.bindSession(this, session);
    }
  }

  #confirm(session: bigint, password: Uint8Array, timeoutMs: number, isReadOnly: boolean | undefined): void {
    const reply = new JuteWriter().int(0).int(timeoutMs).long(session).buffer(password);
    if (isReadOnly !== undefined) reply.bool(isReadOnly);
    this.#send(frameOf(reply.finish()));
    this.session = session;
    this.timeoutMs = timeoutMs;
  }

  async #closeSession(xid: number): Promise<void> {
    const { session } = this;
    // Prevents `sessionChanged` from closing the connection, which is still needed for the reply.
    this.session = 0n;
    if (!this.isReadOnly) await this.#server.propose({ type: "close", session }, this.timeoutMs);
    this.#reply(xid, [code.ok, this.#server.zxid, noRecord]);
    this.#socket.end();
  }

  // --- Requests ----------------------------------------------------------------------------------------------------------

  #request(received: ReceivedFrame): Request {
    if (received.request !== undefined) return received.request;
    const header = new JuteReader(received.frame);
    received.request = { xid: header.int(), type: header.int(), record: header.rest() };
    return received.request;
  }

  /** Processes the next request. Returns undefined if the request was answered immediately, as reads are. */
  #processNext(): Promise<void> | undefined {
    const { at } = this.#waiting[0]!;
    const request = this.#request(this.#waiting[0]!);
    if (!this.#auth.isAdmitted && request.type !== op.auth && request.type !== op.sasl)
      return void this.#reject(request.xid, code.authRequired);
    if (writes.has(request.type) && !this.isReadOnly) return this.#write();
    this.#waiting.shift();
    const { xid, type, record } = request;
    this.lastOperation = type;
    if (type === op.closeSession) return this.#closeSession(xid);
    if (type === op.auth) return void this.#authenticate(xid, new JuteReader(record));
    if (type === op.sasl) return void this.#authenticateBySasl(xid, new JuteReader(record));
    if (type === op.reconfig && !this.isReadOnly) return this.#reconfigure(xid, record);
    if (type === op.sync && !this.isReadOnly)
      return this.#server.catchUp(this.timeoutMs).then(() => this.#read(request, at));
    return void this.#read(request, at);
  }

  #read({ xid, type, record }: Request, at: number): void {
    this.#reply(xid, this.#answer(type, record));
    this.#server.latency.add(this.#server.clock.now() - at);
    if (!known.has(type)) this.#socket.end();
  }

  #answer(type: number, record: Uint8Array): Reply {
    const { zxid, tree, watches } = this.#server;
    if (this.isReadOnly && (writes.has(type) || type === op.sync || type === op.reconfig))
      return [code.notReadOnly, zxid, noRecord];
    if (type === op.ping) return [code.ok, zxid, noRecord];
    if (type === op.sync) return [code.ok, zxid, record];
    if (!known.has(type)) return [code.unimplemented, -1, noRecord];
    try {
      const { configuration } = this.#server.settings;
      const client = { watcher: this, who: this.#auth.who, session: this.session };
      const context = { ...client, tree, watches, configuration };
      return [code.ok, zxid, read(type, new JuteReader(record), context).finish()];
    } catch (error) {
      return [errorCodeOf(error), zxid, noRecord];
    }
  }

  async #write(): Promise<void> {
    const asked: { readonly xid: number; readonly at: number }[] = [];
    const operations: Operation[] = [];
    const { writeShares } = this.#server;
    let bytes = 0;
    let cost = 0;
    while (this.#waiting.length > 0 && operations.length < operationsMax && bytes < batchBytesMax) {
      const { at } = this.#waiting[0]!;
      const { xid, type, record } = this.#request(this.#waiting[0]!);
      if (!writes.has(type) || (bytes > 0 && bytes + record.length > batchBytesMax)) break;
      this.#waiting.shift();
      asked.push({ xid, at });
      operations.push([forgesReconfiguration(type, record) ? op.reconfig : type, record]);
      bytes += record.length;
      cost += costOfCall(record.length);
      if (cost >= writeShares.costMax) break;
    }
    const written = this.#server.write(this.#clientWrite(operations), this.timeoutMs);
    const { replies, refused } = await writeShares.measure(cost, written);
    // The session has expired, or has moved to another connection.
    if (refused) return this.close();
    const now = this.#server.clock.now();
    for (const [i, reply] of replies.entries()) {
      this.#reply(asked[i]!.xid, reply);
      this.#server.latency.add(now - asked[i]!.at);
    }
  }

  #clientWrite(operations: readonly Operation[]): ClientWrite {
    const { session, name: connection } = this;
    const { who } = this.#auth;
    const { now, settings } = this.#server;
    return { session, connection, who, now, operations, hasQuotas: settings.quotas };
  }

  async #reconfigure(xid: number, record: Uint8Array): Promise<void> {
    const reply = await this.#server.reconfigure(this.#clientWrite([[op.reconfig, record]]));
    if (reply === undefined) return this.close();
    this.#reply(xid, reply);
  }

  #authenticate(xid: number, record: JuteReader): void {
    record.int();
    const isProved = this.#auth.authenticate(record.text(), record.buffer() ?? noRecord);
    if (isProved) this.#reply(xid, [code.ok, 0, noRecord]);
    else this.#reject(xid, code.authFailed);
  }

  #authenticateBySasl(xid: number, record: JuteReader): void {
    const token = this.#auth.saslStep(record.buffer() ?? noRecord);
    const isRequired = this.#server.settings.requiredSchemes.includes("sasl");
    // Java's client reads a token even from a reply with an error.
    const reply = new JuteWriter().buffer(token ?? null).finish();
    if (token === undefined) this.#reject(xid, isRequired ? code.authRequired : code.authFailed, reply);
    else this.#reply(xid, [code.ok, 0, reply]);
  }

  /** Ends the connection of a client that has failed to authenticate. Its further requests are dropped. */
  #reject(xid: number, error: number, record: Uint8Array = noRecord): void {
    this.#server.counters.authFailed++;
    this.#send(frameOf(new JuteWriter().int(xid).long(0).int(error).raw(record).finish()));
    this.#socket.end();
  }

  // --- To the client -----------------------------------------------------------------------------------------------------

  notify(type: number, path: string, { acl }: Change): void {
    if (acl.length > 0 && !allows(acl, Perms.read, this.#auth.who)) return;
    const connected = 3;
    const record = new JuteWriter().int(type).int(connected).text(path).finish();
    this.#reply(eventXid, [code.ok, -1, record]);
  }

  #reply(xid: number, [error, zxid, record]: Reply): void {
    const length = headerBytes + (error === code.ok ? record.length : 0);
    const frame = new JuteWriter(4 + length).int(length).int(xid).long(zxid).int(error);
    if (error === code.ok) frame.raw(record);
    this.#send(frame.finish());
  }

  /** Sends a complete frame. */
  #send(frame: Uint8Array): void {
    if (this.#socket.destroyed || this.#socket.writableEnded) return;
    this.sent++;
    this.#server.counters.sent++;
    if (!this.#isCorked) {
      this.#isCorked = true;
      this.#socket.cork();
      queueMicrotask(() => {
        this.#isCorked = false;
        this.#socket.uncork();
      });
    }
    this.#socket.write(frame);
  }
}

const known: ReadonlySet<number> = new Set(Object.values(op).filter((type) => type !== op.check));
