import type { Backlog } from "./backlog.ts";
import { flags, frameHeadBytes, frameOf, numbersFrame, frameTypes as types, writeHead } from "./frames.ts";
import { decompress } from "./gzip.ts";
import { type Headers, writeHeaders } from "./headers.ts";
import { statusOf } from "./status.ts";

/** Each message has a prefix of this size: a compression flag and the message's length. */
const messageHeadBytes = 5;
/** The flow-control window of each stream, for data from the client. */
export const streamWindow: number = 1 << 20;

const responseHeaders: Buffer = writeHeaders({ ":status": "200", "content-type": "application/grpc" });
const okTrailers: Buffer = writeHeaders({ "grpc-status": "0" });

/** The part of a connection that its calls use. */
export interface CallConnection {
  /** The client's flow-control windows and maximum frame size. */
  window: number;
  readonly initialWindow: number;
  readonly frameBytesMax: number;
  readonly isFull: boolean;
  readonly backlog: Backlog;
  send(frame: Buffer): void;
  /** Calls `flush` when the connection has room, in turn with the other calls. */
  enqueue(call: Call): void;
  removeCall(stream: number): void;
}

export interface CallSettings {
  readonly messageBytesMax: number;
  /** The common name in the client's certificate. */
  readonly certificate: string | undefined;
}

/** Percent-encodes a status message as gRPC requires. */
function percentEncoded(text: string): string {
  return text.replace(/[^\x20-\x24\x26-\x7e]/gu, (character) => encodeURIComponent(character));
}

/** A gRPC call, which is one HTTP/2 stream: messages in both directions, and a status at the end. */
export class Call {
  readonly headers: Headers;
  readonly certificate: string | undefined;
  /** Called with each message. */
  #onMessage: ((message: Buffer) => void) | undefined;
  /** Called once the client has sent its last message or has disconnected. */
  #onEnd: (() => void) | undefined;
  readonly #connection: CallConnection;
  readonly #stream: number;
  readonly #messageBytesMax: number;
  #chunks: Buffer[] = [];
  #bytes = 0;
  #unreported = 0;
  #window: number;
  #isOpened = false;
  #isEnded = false;
  #isPaused = false;
  isClosed = false;
  /** Messages that do not fit into the client's flow-control window yet. */
  #waiting: Buffer[] = [];
  #trailers: Buffer | undefined;
  #waiters: (() => void)[] = [];
  /** Called once the call has ended or was cancelled. */
  onClosed: (() => void) | undefined;

  constructor(connection: CallConnection, stream: number, headers: Headers, settings: CallSettings) {
    this.#connection = connection;
    this.#stream = stream;
    this.headers = headers;
    this.certificate = settings.certificate;
    this.#messageBytesMax = settings.messageBytesMax;
    this.#window = connection.initialWindow;
  }

  get backlog(): Backlog {
    return this.#connection.backlog;
  }

  listen(onMessage: (message: Buffer) => void, onEnd: () => void = () => {}): void {
    this.#onMessage = onMessage;
    this.#onEnd = onEnd;
  }

  /** `size`: how many bytes of the flow-control window the frame takes up, including padding. */
  receive(chunk: Buffer, size: number): void {
    if (this.isClosed || this.#trailers !== undefined) return;
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    this.#unreported += size;
    // Enlarges the flow-control window while a message is incomplete, because large messages exceed the initial window.
    this.#report();
    if (this.#unreported > streamWindow)
      return this.close(statusOf("ResourceExhausted"), "the client has ignored the flow-control window");
    while (!this.isClosed && this.#bytes >= messageHeadBytes) {
      const head = this.#chunks[0]!.length >= messageHeadBytes ? this.#chunks[0]! : this.#whole();
      const length = head.readUInt32BE(1);
      if (length > this.#messageBytesMax)
        return this.close(
          statusOf("ResourceExhausted"),
          `grpc: received message larger than max (${length} vs. ${this.#messageBytesMax})`,
        );
      if (this.#bytes < messageHeadBytes + length) return;
      const whole = this.#whole();
      const rest = whole.subarray(messageHeadBytes + length);
      this.#chunks = rest.length > 0 ? [rest] : [];
      this.#bytes = rest.length;
      const sent = whole.subarray(messageHeadBytes, messageHeadBytes + length);
      const message = whole[0] === 0 ? sent : decompress(this.headers, sent, this.#messageBytesMax);
      if (!(message instanceof Uint8Array)) return this.close(...message);
      this.#onMessage?.(message);
    }
  }

  #report(): void {
    if (this.#isPaused || this.isClosed || this.#unreported <= streamWindow / 2) return;
    this.#connection.send(numbersFrame(types.window, this.#stream, this.#unreported));
    this.#unreported = 0;
  }

  /** While a call is paused, the client can send only what its flow-control window still allows. */
  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    this.#report();
  }

  #whole(): Buffer {
    if (this.#chunks.length > 1) this.#chunks = [Buffer.concat(this.#chunks)];
    return this.#chunks[0]!;
  }

  end(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#onEnd?.();
  }

  /** Called when the client has disconnected or cancelled the call. */
  cancel(): void {
    this.#finish();
    this.end();
  }

  #finish(): void {
    this.isClosed = true;
    this.#waiting = [];
    this.#connection.removeCall(this.#stream);
    for (const go of this.#waiters.splice(0)) go();
    this.onClosed?.();
  }

  /** If the client reads too slowly, returns a promise that resolves once there is room for more messages. */
  write(message: Uint8Array): Promise<void> | undefined {
    if (this.isClosed) return undefined;
    this.#open();
    const framed = Buffer.allocUnsafe(messageHeadBytes + message.length);
    framed[0] = 0;
    framed.writeUInt32BE(message.length, 1);
    framed.set(message, messageHeadBytes);
    this.#waiting.push(framed);
    this.flush();
    if (this.#waiting.length === 0) return undefined;
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  #open(): void {
    if (this.#isOpened) return;
    this.#isOpened = true;
    this.#connection.send(frameOf(types.headers, flags.endHeaders, this.#stream, responseHeaders));
  }

  /** Sends as much as the flow-control windows and the socket allow. */
  flush(): void {
    while (this.#waiting.length > 0) {
      if (this.#window <= 0) return;
      if (this.#connection.isFull || this.#connection.window <= 0) return this.#connection.enqueue(this);
      const [next] = this.#waiting as [Buffer];
      const room = Math.min(this.#window, this.#connection.window, this.#connection.frameBytesMax);
      const part = next.subarray(0, room);
      const frame = Buffer.allocUnsafe(frameHeadBytes + part.length);
      frame.set(part, writeHead(frame, 0, part.length, types.data, 0, this.#stream));
      this.#connection.send(frame);
      this.#window -= part.length;
      this.#connection.window -= part.length;
      if (part.length === next.length) this.#waiting.shift();
      else this.#waiting[0] = next.subarray(part.length);
    }
    if (this.#trailers !== undefined) {
      this.#connection.send(
        frameOf(types.headers, flags.endHeaders | flags.end, this.#stream, this.#trailers),
      );
      // If the client is still sending, tells it to stop.
      if (!this.#isEnded) this.#connection.send(numbersFrame(types.reset, this.#stream, 0));
      this.#finish();
    } else for (const go of this.#waiters.splice(0)) go();
  }

  growWindow(bytes: number): void {
    this.#window += bytes;
    this.flush();
  }

  /** Ends the call after all written messages. */
  close(code: number = 0, text: string = ""): void {
    if (this.isClosed || this.#trailers !== undefined) return;
    this.#open();
    this.#trailers =
      code === 0
        ? okTrailers
        : writeHeaders({ "grpc-status": String(code), "grpc-message": percentEncoded(text) });
    this.flush();
  }
}
