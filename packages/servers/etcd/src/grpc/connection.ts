import type { Duplex } from "node:stream";
import { Backlog } from "./backlog.ts";
import { Call, type CallConnection, type CallSettings, streamWindow } from "./call.ts";
import {
  contentOf,
  type Frame,
  FrameReader,
  flags,
  frameOf,
  numbersFrame,
  readSettings,
  settingIds,
  settingsFrame,
  frameTypes as types,
} from "./frames.ts";
import { HeaderReader } from "./headers.ts";

const preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/** The default limits in RFC 9113. */
const defaultWindow = 65_535;
const defaultFrameBytes = 16_384;
/** The flow-control window of the whole connection, for data from the client. */
const ownWindow = 1 << 24;
const streamsMax = 10_000;
const headerBytesMax = 65_536;
const windowMax = 2 ** 31 - 1;
/** A call gives way to the next one after this many bytes, so that a large response does not hold back a lease's renewal. */
const turnBytes = 65_536;
/** A client is disconnected if it has not read more than this many bytes of frames without flow control, such as pings. */
const unreadMax = 1 << 26;

export interface ConnectionSettings extends CallSettings {
  serve(call: Call): void;
}

/**
 * A client connection. Implements the part of HTTP/2 that gRPC needs (RFC 9113). Node's own server rejects the `:authority`
 * that Go's clients send when an endpoint is a URL, and drops pending calls when a client sends GOAWAY.
 */
export class Connection implements CallConnection {
  readonly #socket: Duplex;
  readonly #settings: ConnectionSettings;
  readonly #frames: FrameReader = new FrameReader(defaultFrameBytes);
  readonly #headers: HeaderReader = new HeaderReader();
  readonly #calls: Map<number, Call> = new Map();
  /** Calls that wait for room in the socket or in the connection's window, in the order of their turns. */
  readonly #queue: Set<Call> = new Set();
  readonly backlog: Backlog = new Backlog();
  #greeting: number = preface.length;
  #lastStream = 0;
  /** Incomplete headers, which continue in the next frame. */
  #partialHeaders:
    | { readonly stream: number; readonly isLast: boolean; readonly parts: Buffer[]; bytes: number }
    | undefined;
  /** The client's flow-control windows and maximum frame size. */
  window: number = defaultWindow;
  initialWindow: number = defaultWindow;
  frameBytesMax: number = defaultFrameBytes;
  /** Bytes received since the last window update. */
  #received = 0;
  #out: Buffer[] = [];
  #outBytes = 0;

  constructor(socket: Duplex, settings: ConnectionSettings) {
    this.#socket = socket;
    this.#settings = settings;
    const own = [
      [settingIds.streamsMax, streamsMax],
      [settingIds.initialWindow, streamWindow],
      [settingIds.headerBytesMax, headerBytesMax],
    ] as const;
    this.send(settingsFrame(own));
    this.send(numbersFrame(types.window, 0, ownWindow - defaultWindow));
    socket.on("data", (chunk: Buffer) => this.#receive(chunk));
    socket.on("drain", () => this.#flush());
    socket.on("end", () => socket.end());
    socket.on("close", () => {
      for (const call of [...this.#calls.values()]) call.cancel();
    });
    // A broken connection is not a server error.
    socket.on("error", () => {});
  }

  get isFull(): boolean {
    return this.#outBytes >= turnBytes || this.#socket.writableNeedDrain;
  }

  /** Combines the frames of one turn of the event loop into one write. */
  send(frame: Buffer): void {
    this.#outBytes += frame.length;
    if (this.#out.push(frame) > 1) return;
    process.nextTick(() => {
      const out = this.#out;
      this.#out = [];
      this.#outBytes = 0;
      if (this.#socket.writable) this.#socket.write(out.length === 1 ? out[0] : Buffer.concat(out));
      if (this.#socket.writableLength > unreadMax) this.#socket.destroy();
      else this.#flush();
    });
  }

  enqueue(call: Call): void {
    this.#queue.add(call);
  }

  removeCall(stream: number): void {
    const call = this.#calls.get(stream);
    if (call === undefined) return;
    this.#queue.delete(call);
    this.backlog.remove(call);
    this.#calls.delete(stream);
  }

  #receive(chunk: Buffer): void {
    try {
      // Skips the connection preface, which the listener has already checked.
      const greeted = Math.min(this.#greeting, chunk.length);
      this.#greeting -= greeted;
      for (const frame of this.#frames.read(greeted > 0 ? chunk.subarray(greeted) : chunk)) this.#take(frame);
    } catch {
      const protocolError = 1;
      this.send(numbersFrame(types.goAway, 0, this.#lastStream, protocolError));
      process.nextTick(() => this.#socket.end());
      this.#socket.removeAllListeners("data").resume();
    }
  }

  #take(frame: Frame): void {
    const { type, flags: flag, stream, payload } = frame;
    if (this.#partialHeaders !== undefined && type !== types.continuation)
      throw new RangeError("another frame between the parts of headers");
    if (type === types.data) this.#data(frame);
    else if (type === types.headers) {
      this.#partialHeaders = { stream, isLast: (flag & flags.end) !== 0, parts: [], bytes: 0 };
      this.#head(contentOf(frame), flag);
    } else if (type === types.continuation) this.#head(payload, flag);
    else if (type === types.reset) this.#calls.get(stream)?.cancel();
    else if (type === types.window) this.#growWindow(stream, payload.readUInt32BE(0));
    else if (type === types.settings && !(flag & flags.ack)) this.#applySettings(payload);
    else if (type === types.ping && !(flag & flags.ack))
      this.send(frameOf(types.ping, flags.ack, 0, payload));
    // GOAWAY needs no action, because the client still waits for its pending calls. All other frame types can be ignored.
  }

  #head(part: Buffer, flag: number): void {
    const partial = this.#partialHeaders;
    if (partial === undefined) throw new RangeError("a continuation without headers");
    partial.parts.push(part);
    partial.bytes += part.length;
    if (partial.bytes > headerBytesMax || partial.parts.length > 100)
      throw new RangeError("headers that are too long");
    if (!(flag & flags.endHeaders)) return;
    this.#partialHeaders = undefined;
    const headers = this.#headers.read(
      partial.parts.length === 1 ? partial.parts[0]! : Buffer.concat(partial.parts),
    );
    const { stream, isLast } = partial;
    const known = this.#calls.get(stream);
    if (known === undefined && stream > this.#lastStream) this.#open(stream, headers);
    if (isLast) this.#calls.get(stream)?.end();
  }

  #open(stream: number, headers: ReadonlyMap<string, string>): void {
    if (stream % 2 === 0) throw new RangeError("a stream with the number of a server");
    this.#lastStream = stream;
    if (this.#calls.size >= streamsMax) {
      const refused = 7;
      this.send(numbersFrame(types.reset, stream, refused));
      return;
    }
    const call = new Call(this, stream, headers, this.#settings);
    this.#calls.set(stream, call);
    this.#settings.serve(call);
  }

  #data(frame: Frame): void {
    const { stream, payload, flags: flag } = frame;
    this.#received += payload.length;
    if (this.#received > ownWindow / 2) {
      this.send(numbersFrame(types.window, 0, this.#received));
      this.#received = 0;
    }
    const call = this.#calls.get(stream);
    call?.receive(contentOf(frame), payload.length);
    if (flag & flags.end) call?.end();
  }

  #growWindow(stream: number, bytes: number): void {
    if (stream !== 0) return this.#calls.get(stream)?.growWindow(bytes);
    this.window += bytes;
    if (this.window > windowMax) throw new RangeError("a flow-control window that is too large");
    this.#flush();
  }

  #applySettings(payload: Buffer): void {
    for (const [id, value] of readSettings(payload)) {
      // Some clients accept frames of several megabytes, which other calls would have to wait for.
      if (id === settingIds.frameBytesMax)
        this.frameBytesMax = Math.min(turnBytes, Math.max(defaultFrameBytes, value));
      if (id !== settingIds.initialWindow) continue;
      const more = value - this.initialWindow;
      this.initialWindow = value;
      for (const call of this.#calls.values()) call.growWindow(more);
    }
    this.send(frameOf(types.settings, flags.ack, 0, Buffer.alloc(0)));
  }

  #flush(): void {
    for (const call of this.#queue) {
      if (this.isFull || this.window <= 0) return;
      this.#queue.delete(call);
      call.flush();
    }
  }
}
