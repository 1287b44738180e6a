import type { Socket } from "node:net";
import { lentBytesMin } from "../wire/lent.ts";
import {
  command,
  commandBody,
  commandData,
  FrameParser,
  type FrameSink,
  headerBytes,
  more,
  ProtocolError,
  writeHeader,
} from "./frames.ts";
import {
  type Cipher,
  checkGreeting,
  greetingBytes,
  greetingOf,
  greetingStartBytes,
  type Mechanism,
  readMetadata,
  type SocketType,
} from "./handshake.ts";

export interface SessionSettings {
  readonly type: SocketType;
  /** The limits of a received message. A peer that exceeds them loses its connection. */
  readonly messageBytesMax: number;
  readonly partsMax: number;
  /** Begins the handshake without waiting for the peer's greeting, which saves a round trip. For a known mechanism. */
  readonly isEager?: boolean;
}

export interface SessionUser {
  /** The handshake is complete. The peer's routing id may be empty. */
  ready(routingId: string): void;
  message(frame: Buffer, rest: readonly Buffer[]): void;
  /** The connection has ended, and not by `destroy`. `error` is set if the peer has broken the protocol. */
  ended(error?: ProtocolError): void;
}

/** The maximum length of a command in the handshake. The longest that a node sends has less than 600 bytes. */
const handshakeBytesMax = 4_096;
/** Up to this length, copying a frame behind its header is cheaper than a write from two buffers. */
const copiedBytesMax = 2_048;
/** If a peer leaves this many bytes unread, it gets no more replies. */
const unreadBytesMax = 64 * 1024;

/** The settings of an end that receives records. Messages that are too long but within its limit are counted and dropped. */
export function receivingSettings(type: SocketType, frameBytesMax: number): SessionSettings {
  const messageBytesMax = frameBytesMax * 2;
  return { type, messageBytesMax, partsMax: 16 + messageBytesMax / lentBytesMin };
}

export const noParts: readonly Buffer[] = [];

/** ZMTP 3.1 over one socket, for either end: greeting, handshake, messages and heartbeats. */
export class Session implements FrameSink {
  readonly #socket: Socket;
  readonly #settings: SessionSettings;
  readonly #user: SessionUser;
  readonly #parser = new FrameParser(this);
  readonly #greeting: Buffer;
  #theirGreeting = Buffer.alloc(0);
  /** Undefined after the handshake. */
  #mechanism: Mechanism | undefined;
  #cipher: Cipher | undefined;
  /** The parts of a message that is not complete yet. */
  #parts: Buffer[] = [];
  #partsBytes = 0;
  #ended = false;
  /** How many bytes of a reversed connection may be unread, in addition to replies. */
  carriedBytesMax = 0;

  /** The caller reads the socket, and passes its bytes to `receive`. */
  constructor(socket: Socket, mechanism: Mechanism, settings: SessionSettings, user: SessionUser) {
    this.#socket = socket;
    this.#mechanism = mechanism;
    this.#settings = settings;
    this.#user = user;
    this.#greeting = greetingOf(mechanism);
    const end = (): void => this.#end();
    socket.on("error", end).on("end", end).on("close", end);
    // With the whole greeting at once, a libzmq that has another mechanism would close before it has named its own.
    socket.write(settings.isEager ? this.#greeting : this.#greeting.subarray(0, greetingStartBytes));
    if (settings.isEager) this.#start();
  }

  /** How much of the next message has arrived. */
  get unfinishedBytes(): number {
    return this.#partsBytes + this.#parser.unfinishedBytes;
  }

  get frameBytesMax(): number {
    if (this.#mechanism !== undefined) return handshakeBytesMax;
    return this.#settings.messageBytesMax - this.#partsBytes + (this.#cipher?.overheadBytes ?? 0);
  }

  /** Whether the peer's greeting has arrived, but the handshake is not complete. */
  get isInHandshake(): boolean {
    return this.#mechanism !== undefined && this.#theirGreeting.length === greetingBytes;
  }

  /** Whether the peer has stopped reading, so that replies would only pile up. */
  get isCongested(): boolean {
    return this.#socket.writableLength > unreadBytesMax + this.carriedBytesMax;
  }

  /** Handles the first `length` bytes of `chunk`, and keeps no reference to it. */
  receive(chunk: Buffer, length: number): void {
    if (this.#ended) return;
    try {
      const at = this.#theirGreeting.length < greetingBytes ? this.#greet(chunk, length) : 0;
      this.#parser.push(chunk, at, length);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#end(error);
    }
  }

  /** Sends one message with one system call. The socket may read the parts until the peer has received them. */
  send(frame: Uint8Array, rest: readonly Uint8Array[]): void {
    if (rest.length === 0) return this.#write(0, frame);
    this.#socket.cork();
    this.#write(more, frame);
    for (let i = 0; i < rest.length; i++) this.#write(i < rest.length - 1 ? more : 0, rest[i]!);
    this.#socket.uncork();
  }

  destroy(): void {
    this.#ended = true;
    this.#socket.destroy();
  }

  frame(flags: number, body: Buffer): void {
    if (this.#ended) return;
    if (this.#mechanism !== undefined) return this.#shake(this.#mechanism, body);
    if (this.#cipher === undefined) return this.#take(flags, body);
    const opened = this.#cipher.open(body);
    this.#take(opened.flags, opened.body);
  }

  #take(flags: number, body: Buffer): void {
    if (flags & command) return this.#obey(body);
    const parts = this.#parts;
    if (flags === 0 && parts.length === 0) return this.#user.message(body, noParts);
    if (parts.push(body) > this.#settings.partsMax) throw new ProtocolError("a message has too many parts");
    this.#partsBytes += body.length;
    if (flags & more) return;
    this.#parts = [];
    this.#partsBytes = 0;
    this.#user.message(parts.shift()!, parts);
  }

  /** Answers ZMTP's heartbeats, and ignores all other commands. */
  #obey(body: Buffer): void {
    const ping = commandData("PING", body);
    // Two bytes with a time to live, and then a context of up to 16 bytes, which the answer repeats.
    if (ping !== undefined && !this.isCongested)
      this.#write(command, commandBody("PONG", ping.subarray(2, 18)));
  }

  /** Returns how many bytes belong to the greeting. */
  #greet(chunk: Buffer, length: number): number {
    const had = this.#theirGreeting.length;
    const taken = Math.min(length, greetingBytes - had);
    this.#theirGreeting = Buffer.concat([this.#theirGreeting, chunk.subarray(0, taken)]);
    const { isEager } = this.#settings;
    if (!isEager && had < greetingStartBytes && had + taken >= greetingStartBytes)
      this.#socket.write(this.#greeting.subarray(greetingStartBytes));
    checkGreeting(this.#theirGreeting, this.#greeting);
    if (!isEager && had + taken === greetingBytes) this.#start();
    return taken;
  }

  #start(): void {
    const first = this.#mechanism?.start();
    if (first !== undefined) this.#write(command, first);
  }

  #shake(mechanism: Mechanism, body: Buffer): void {
    const { reply, refused, metadata, cipher } = mechanism.step(body);
    if (reply !== undefined) this.#write(command, reply);
    if (refused) return this.#end();
    if (metadata === undefined) return;
    const routingId = readMetadata(metadata, this.#settings.type);
    this.#mechanism = undefined;
    this.#cipher = cipher;
    this.#user.ready(routingId);
  }

  #write(flags: number, plain: Uint8Array): void {
    const socket = this.#socket;
    const cipher = this.#cipher;
    const body = cipher === undefined ? plain : cipher.seal(flags, plain);
    const size = body.length;
    const isCopied = size <= copiedBytesMax;
    const head = Buffer.allocUnsafe(headerBytes(size) + (isCopied ? size : 0));
    const at = writeHeader(head, 0, cipher === undefined ? flags : 0, size);
    if (isCopied) {
      head.set(body, at);
      socket.write(head);
      return;
    }
    socket.cork();
    socket.write(head);
    socket.write(body);
    socket.uncork();
  }

  #end(error?: ProtocolError): void {
    if (this.#ended) return;
    this.destroy();
    this.#user.ended(error);
  }
}
