import { CorruptBytesError, Reader, Writer } from "@coterie/crdt";

/** A WebSocket, in the browser or on the server. */
export interface Socket {
  send(bytes: Uint8Array): void;
  /** Number of bytes in the socket's send buffer. */
  readonly bufferedBytes: number;
  close(code?: number, reason?: string): void;
  /** Sends a ping frame, which browsers answer without running the page's code. */
  ping?(): void;
}

/** Calls `run` after `ms` milliseconds; returns a function that cancels it. */
export type Later = (ms: number, run: () => void) => () => void;

/** First byte of a part. Whole messages begin with their kind. */
const PART = 0xff;
/** Longer messages are sent in parts, so that short ones of other lanes can overtake them. */
export const PART_BYTES: number = 1 << 16;
/** The socket is full with this many unsent bytes. */
const BUFFERED_BYTES = 2 * PART_BYTES;
/** A client answers a ping only after reading everything before it. So pings are spread over a long download. */
const PING_BYTES = 1 << 14;
/** How often to check whether the socket has room for the next part. */
const POLL_MS = 10;

/**
 * Sends messages over a socket: long ones in parts as the socket drains, and short ones at once. Messages of the same `lane` stay
 * in order.
 */
export class Outbox {
  readonly #socket: Socket;
  readonly #later: Later;
  readonly #partBytes: number;
  readonly #waiting: { readonly message: Uint8Array; readonly lane: number | undefined }[] = [];
  /** The last waiting message of each lane. */
  readonly #lastInLane = new Map<number | undefined, object>();
  #waitingBytes = 0;
  #bytesSincePing = 0;
  #sent = 0;
  #number = 0;
  #cancel: (() => void) | undefined;
  #drained: (() => void) | undefined;

  constructor(socket: Socket, later: Later, partBytes: number = PART_BYTES) {
    this.#partBytes = partBytes;
    this.#socket = socket;
    this.#later = later;
  }

  get bytes(): number {
    return this.#waitingBytes + this.#socket.bufferedBytes;
  }

  send(message: Uint8Array, lane?: number): void {
    if (message.length <= this.#partBytes && !this.#lastInLane.has(lane)) {
      this.#write(message);
      return;
    }
    const entry = { message, lane };
    this.#waiting.push(entry);
    if (lane !== undefined) this.#lastInLane.set(lane, entry);
    this.#waitingBytes += message.length;
    this.#flush();
  }

  /** Calls `run` once, when the socket has room again. */
  whenDrained(run: () => void): void {
    this.#drained = run;
    this.#flush();
  }

  /** Passes all waiting messages to the socket, which still sends them after it is closed. */
  finish(): void {
    while (this.#waiting.length > 0) this.#sendNext();
  }

  close(): void {
    this.#cancel?.();
    this.#waiting.length = 0;
    this.#lastInLane.clear();
    this.#waitingBytes = 0;
    this.#drained = undefined;
  }

  #flush(): void {
    if (this.#cancel !== undefined) return;
    while (this.#waiting.length > 0 && this.#socket.bufferedBytes < BUFFERED_BYTES) this.#sendNext();
    if (this.#waiting.length === 0 && this.#socket.bufferedBytes < BUFFERED_BYTES) {
      const drained = this.#drained;
      this.#drained = undefined;
      drained?.();
      if (this.#waiting.length === 0 && this.#drained === undefined) return;
    }
    this.#cancel = this.#later(POLL_MS, () => {
      this.#cancel = undefined;
      this.#flush();
    });
  }

  #sendNext(): void {
    const entry = this.#waiting[0]!;
    const { message, lane } = entry;
    const end = Math.min(this.#sent + this.#partBytes, message.length);
    this.#write(message.length <= this.#partBytes ? message : this.#partOf(message, end));
    this.#waitingBytes -= end - this.#sent;
    this.#sent = end;
    if (end < message.length) return;
    this.#waiting.shift();
    if (this.#lastInLane.get(lane) === entry) this.#lastInLane.delete(lane);
    this.#sent = 0;
    this.#number++;
  }

  #write(bytes: Uint8Array): void {
    this.#socket.send(bytes);
    this.#bytesSincePing += bytes.length;
    if (this.#bytesSincePing < PING_BYTES) return;
    this.#bytesSincePing = 0;
    this.#socket.ping?.();
  }

  #partOf(message: Uint8Array, end: number): Uint8Array {
    const writer = new Writer(end - this.#sent + 16);
    writer.byte(PART);
    writer.uint(this.#number);
    writer.uint(message.length);
    writer.raw(message.subarray(this.#sent, end));
    return writer.bytes();
  }
}

/** Reassembles messages that an outbox has sent in parts. */
export class Inbox {
  readonly #bytesMax: number;
  readonly #tooLarge: ((start: Uint8Array, bytes: number) => void) | undefined;
  #number = 0;
  #length = 0;
  #parts: Uint8Array[] = [];
  #bytes = 0;

  /** A message beyond `bytesMax` is discarded. `tooLarge` gets its start and length; without `tooLarge`, `receive` throws. */
  constructor(bytesMax: number, tooLarge?: (start: Uint8Array, bytes: number) => void) {
    this.#bytesMax = bytesMax;
    this.#tooLarge = tooLarge;
  }

  /** Whether parts of a message are still to come. */
  get isReceiving(): boolean {
    return this.#bytes > 0;
  }

  /** Returns a whole message once its last part has arrived. Throws CorruptBytesError if parts are missing or mixed. */
  receive(bytes: Uint8Array): Uint8Array | undefined {
    if (bytes[0] !== PART) return bytes.length > this.#bytesMax ? this.#discard(bytes, bytes.length) : bytes;
    const reader = new Reader(bytes, 1);
    const [number, length] = [reader.uint(), reader.uint()];
    const isFirst = this.#bytes === 0;
    if (isFirst) [this.#number, this.#length] = [number, length];
    const part = reader.raw(reader.left);
    this.#bytes += part.length;
    const fits =
      number === this.#number && length === this.#length && this.#bytes <= length && part.length > 0;
    if (!fits) throw new CorruptBytesError("a part is missing");
    if (length > this.#bytesMax) {
      if (this.#bytes === length) this.#bytes = 0;
      return isFirst ? this.#discard(part, length) : undefined;
    }
    this.#parts.push(part);
    if (this.#bytes < length) return undefined;
    const message = new Uint8Array(length);
    let at = 0;
    for (const one of this.#parts) {
      message.set(one, at);
      at += one.length;
    }
    [this.#parts, this.#bytes] = [[], 0];
    return message;
  }

  #discard(start: Uint8Array, bytes: number): undefined {
    if (this.#tooLarge === undefined) throw new CorruptBytesError(`a message has ${bytes} bytes`);
    this.#tooLarge(start, bytes);
  }
}
